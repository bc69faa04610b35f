package workflows

import (
	"reflect"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of workflows.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/workflows", Do: h.listWorkflows, Tag: "workflows", Needs: auth.Read, Summary: "List workflows",
			About:  "Returns the newest version of each workflow, by name, without its definition.",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: append([]string{"tag"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "A page of workflows.", endpoint.Of[wire.List[wire.Workflow]]())},
		{Method: "GET", Path: "/v1/workflows/:name", Do: h.getWorkflow, Tag: "workflows", Needs: auth.Read, Summary: "Get a workflow",
			About:  "Includes the definition as it was submitted.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: append([]string{"version"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The workflow.", endpoint.Of[wire.Workflow]()), Codes: []string{wire.CodeNotFound}},
		{Method: "GET", Path: "/v1/runs/:id/workflow", Do: h.getRunWorkflow, Tag: "runs", Needs: auth.Read, Summary: "Get the workflow of a run",
			About:  "Returns the version that the run uses, with its definition.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The workflow.", endpoint.Of[wire.Workflow]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "PUT", Path: "/v1/workflows/:name", Do: h.putWorkflow, Tag: "workflows", Needs: auth.Configure, Summary: "Create or update a workflow",
			About: "Creates a new version for future runs; unfinished runs keep theirs. Submitting the newest definition again changes nothing. " +
				"The workflow's schedule has the workflow's name. " +
				"With ?dry_run=true, the definition is only checked. With If-Match: \"3\", the request fails unless version 3 is the newest.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: []string{"dry_run", "if_match", "if_none_match"},
			Body: &endpoint.Content{Types: append([]string{wire.TypeJSON}, yamlTypes...), JSON: reflect.TypeFor[wire.WorkflowDefinition](),
				Example: endpoint.Object{"tasks": endpoint.Object{
					"extract": endpoint.Object{"task": "echo.main", "input": endpoint.Object{"rows": 3}},
					"report":  endpoint.Object{"task": "echo.main", "input": "${tasks.extract.result}"}}}},
			Replies: []endpoint.Reply{{Status: 201, About: "A new version.", Body: endpoint.Of[wire.Workflow]()}, {Status: 200, About: "No change, or a dry run.",
				Body: endpoint.Of[wire.Workflow]()}}, Codes: []string{wire.CodeModuleNotFound, wire.CodeTaskNotFound, wire.CodePoolNotFound, wire.CodePoolTooSmall,
				wire.CodeTooManySchedules, wire.CodeNameTaken, wire.CodeConflict}},
		{Method: "DELETE", Path: "/v1/workflows/:name", Do: h.deleteWorkflow, Tag: "workflows", Needs: auth.Configure,
			Summary: "Delete a workflow or one of its versions",
			About:   "Also deletes its schedule. Finished runs are kept until they expire.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: []string{"version"},
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeNotFound, wire.CodeRunning}},
		{Method: "GET", Path: "/v1/workflows/:name/diff", Do: h.diffWorkflow, Tag: "workflows", Needs: auth.Read, Summary: "Compare two versions of a workflow",
			About:  "Returns one change per field. Without from and to, compares the newest version with the previous one.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: append([]string{"from", "to"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The differences.", endpoint.Of[wire.WorkflowDiff]()), Codes: []string{wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/workflows/:name/runs", Do: h.startWorkflow, Tag: "workflows", Needs: auth.Submit, Summary: "Start a run of a workflow",
			About: "The parameters must match the workflow's params, whose defaults apply. If max_active_runs are already running, the run is queued. " +
				"With ?wait=, the response is the finished run, or 202 with its current state if it does not finish in time.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: append([]string{"wait"}, endpoint.Freshness...),
			Body: endpoint.Of[wire.WorkflowStart]().OrForm("run").AsOptional().WithExample(endpoint.Object{"params": endpoint.Object{"day": "2027-01-31"}}),
			Replies: []endpoint.Reply{{Status: 202, About: "Accepted. With ?wait=: the current state of the unfinished run.", Body: endpoint.Of[wire.Started]()},
				{Status: 200, About: "With ?wait=: the finished run.", Body: endpoint.Of[wire.Run]()}}, Codes: []string{wire.CodeNotFound, wire.CodeModuleNotFound,
				wire.CodeTaskNotFound, wire.CodePoolNotFound, wire.CodePoolTooSmall, wire.CodeConflict, wire.CodeNamespaceStopped}},
		{Method: "POST", Path: "/v1/workflows/:name/pause", Do: h.pauseWorkflow, Tag: "workflows", Needs: auth.Configure, Summary: "Pause a workflow",
			About:  "Running runs continue. The schedule pauses, and new runs are queued.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The workflow.", endpoint.Of[wire.Workflow]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/workflows/:name/resume", Do: h.resumeWorkflow, Tag: "workflows", Needs: auth.Configure, Summary: "Resume a paused workflow",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The workflow.", endpoint.Of[wire.Workflow]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
	}
}
