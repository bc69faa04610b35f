package runs

import (
	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of runs.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return append([]endpoint.Endpoint{
		{Method: "POST", Path: "/v1/canvas", Do: h.postCanvas, Tag: "runs", Needs: auth.Submit, Summary: "Submit a canvas",
			About: "A canvas is a call, or a nested combination of chain, group, chord, map, starmap and chunks with up to 250,000 tasks. " +
				"It is accepted as a whole and becomes a run. " +
				"With ?wait=, the response is the finished run, or 202 with its current state if it does not finish in time.",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Query:  append([]string{"wait", "reuse_ids"}, endpoint.Freshness...),
			Body: endpoint.Of[wire.Canvas]().OrMsgpack().WithExample(endpoint.Object{"chain": []any{
				endpoint.Object{"group": []any{endpoint.Object{"task": "etl.load", "args": []any{1}}, endpoint.Object{"task": "etl.load", "args": []any{2}}}},
				endpoint.Object{"task": "etl.report"}}}),
			Replies: []endpoint.Reply{{Status: 202, About: "Accepted. With ?wait=: the current state of the unfinished run.", Body: endpoint.Of[wire.Started]()},
				{Status: 200, About: "With ?wait=: the finished run.", Body: endpoint.Of[wire.Run]()}}, Codes: append([]string{"stage_expired"}, endpoint.SubmitCodes...)},
		{Method: "GET", Path: "/v1/runs", Do: h.listRuns, Tag: "runs", Needs: auth.Read, Summary: "List runs, newest first",
			About:   "The items of maps and loops belong to their workflow run. Only ?kind=items lists their runs.",
			Traits:  endpoint.Reads | endpoint.Namespaced | endpoint.Paged,
			Query:   append([]string{"run_state", "kind", "workflow", "top_level", "modules", "since", "until"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "A page of runs.", endpoint.Of[wire.List[wire.Run]]())},
		{Method: "GET", Path: "/v1/runs/:id", Do: h.getRun, Tag: "runs", Needs: auth.Read, Summary: "Get a run",
			About:  "With ?wait=, the response comes when the run has finished, or with its current state if it does not finish in time.",
			Traits: endpoint.Reads | endpoint.SyncsItself | endpoint.Namespaced, Query: append([]string{"wait"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The run.", endpoint.Of[wire.Run]()), Codes: []string{wire.CodeNotFound}},
		{Method: "DELETE", Path: "/v1/runs/:id", Do: h.deleteRun, Tag: "runs", Needs: auth.Operate, Summary: "Delete a finished run",
			About:   "Also deletes its tasks, and the runs that these tasks started.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeNotFound, wire.CodeRunning}},
		{Method: "POST", Path: "/v1/runs/delete", Do: h.deleteRunsFound, Tag: "runs", Needs: auth.Operate, Summary: "Delete finished runs that match",
			About: "At least one of workflow and until is required. The workflow filter includes runs that were started by tasks of its runs. " +
				"One request deletes up to limit runs: if more is true, repeat it.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.DeleteRuns]().WithExample(endpoint.Object{"workflow": "nightly", "until": "2026-01-31T00:00:00Z"}),
			Replies: endpoint.Replies(200, "The number of deleted runs.", endpoint.Of[wire.Deleted]())},
		{Method: "GET", Path: "/v1/runs/:id/tasks", Do: h.listRunTasks, Tag: "runs", Needs: auth.Read, Summary: "List the tasks of a run",
			About:  "The tasks are in the order of the canvas. A map lists each of its tasks.",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "A page of tasks.", endpoint.Of[wire.List[wire.RunTask]]()), Codes: []string{wire.CodeNotFound}},
		{Method: "POST", Path: "/v1/runs/:id/cancel", Do: h.cancelRun, Tag: "runs", Needs: auth.Submit, Summary: "Cancel a run",
			About:  "Waiting tasks never start. Running tasks are interrupted, and killed after a grace period. Durable functions clean up.",
			Traits: endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "The run is cancelled, or will be within moments.", endpoint.Of[wire.Started]()),
			Codes:   []string{wire.CodeNotFound, wire.CodeAlreadyEnded}},
		{Method: "POST", Path: "/v1/runs/:id/pause", Do: h.pauseRun, Tag: "runs", Needs: auth.Submit, Summary: "Pause a run",
			About:  "Starts no new tasks of the run. Running tasks continue.",
			Traits: endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "Paused.", endpoint.Of[wire.Started]()), Codes: []string{wire.CodeNotFound, wire.CodeAlreadyEnded}},
		{Method: "POST", Path: "/v1/runs/:id/resume", Do: h.resumeRun, Tag: "runs", Needs: auth.Submit, Summary: "Resume a paused run",
			Traits: endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Nothing(),
			Replies: endpoint.Replies(200, "Resumed.", endpoint.Of[wire.Started]()), Codes: []string{wire.CodeNotFound, wire.CodeAlreadyEnded}},
		{Method: "PUT", Path: "/v1/runs/:id/note", Do: h.putNote, Tag: "runs", Needs: auth.Submit, Summary: "Set the note of a workflow run",
			About: "The note is free text for people who look at the run. It replaces the previous note. " +
				"The preconditions refer to the run's note_version.",
			Query:   endpoint.Preconditions,
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Namespaced,
			Body:    endpoint.Of[wire.RunNote]().WithExample(endpoint.Object{"note": "the supplier had sent last month's file"}),
			Replies: endpoint.Replies(204, "The note is saved.", nil), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/runs/:id/clear", Do: h.clearRun, Tag: "runs", Needs: auth.Submit, Summary: "Clear a workflow run",
			About: "Runs all steps again, or with failed_only the failed ones and those that did not run because of them. A finished run continues. " +
				"Steps that have not run yet stay as they are. The run continues with the current code, unless the body names a version.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Body:    endpoint.Of[wire.Clear]().AsOptional().WithExample(endpoint.Object{"failed_only": true}),
			Replies: endpoint.Replies(200, "The cleared steps.", endpoint.Of[wire.Cleared]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
	}, h.nodeEndpoints()...)
}

// nodeEndpoints returns the endpoints for the nodes of workflow runs.
func (h *Handlers) nodeEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/runs/:id/states", Do: h.getRunStates, Tag: "runs", Needs: auth.Read, Summary: "Get the state of every step of a workflow run",
			About:  "Returns only step names, grouped by state, so that the response stays small for large runs.",
			Traits: endpoint.Reads | endpoint.AnyNode | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The steps by state.", endpoint.Of[wire.RunStates]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "GET", Path: "/v1/runs/:id/files", Do: h.listFiles, Tag: "runs", Needs: auth.Read, Summary: "List the files of a workflow run",
			About:  "These are the files with which it was started and, if its workflow has share_files, those that its steps have written.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The files.", endpoint.Of[wire.RunFiles]()), Codes: []string{wire.CodeNotFound, wire.CodeTooLarge}},
		{Method: "GET", Path: "/v1/runs/:id/file", Do: h.getFile, Tag: "runs", Needs: auth.Read, Summary: "Download a file of a workflow run",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: append([]string{"path"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The content of the file.", endpoint.Raw(wire.TypeBinary)), Codes: []string{wire.CodeNotFound, wire.CodeTooLarge}},
		{Method: "GET", Path: "/v1/runs/:id/tasks/:node", Do: h.getRunTask, Tag: "runs", Needs: auth.Read, Summary: "Get a step of a workflow run",
			About:  "Includes the tasks that the step had before it was cleared, newest first, and the items of a map, failed ones first.",
			Traits: endpoint.Reads | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The step.", endpoint.Of[wire.RunNode]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/runs/:id/tasks/:node/clear", Do: h.clearNode, Tag: "runs", Needs: auth.Submit, Summary: "Clear a step of a workflow run",
			About: "Runs the step again, with its setups and teardowns and everything downstream, unless downstream is false. " +
				"Earlier results stay with their tasks. With dry_run, the response only lists the steps.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Body:    endpoint.Of[wire.Clear]().AsOptional().WithExample(endpoint.Object{"downstream": true}),
			Replies: endpoint.Replies(200, "The cleared steps.", endpoint.Of[wire.Cleared]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/runs/:id/tasks/:node/mark", Do: h.markNode, Tag: "runs", Needs: auth.Operate, Summary: "Set the state of a step",
			About:   "Overrides the step's state. Downstream steps use the new state. Only an assignee can mark an approval that has assignees.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Body:    endpoint.Of[wire.Mark]().WithExample(endpoint.Object{"state": "success"}),
			Replies: endpoint.Replies(200, "The step, and the state of the run.", endpoint.Of[wire.Cleared]()),
			Codes:   []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeNotAssigned}},
		{Method: "POST", Path: "/v1/runs/:id/tasks/:node/answer", Do: h.answerNode, Tag: "runs", Needs: auth.Submit, Summary: "Answer an approval",
			About: "The body is the answer, which becomes the step's result. It must match the approval's form. " +
				`Without a form, send {"approved": true} or {"approved": false}. If the approval has assignees, ` +
				"only they can answer. With the administrator's token or without authentication, the header X-Windrow-User must name one of them.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: []string{"approved"},
			Body:    endpoint.Anything().WithExample(endpoint.Object{"approved": true}),
			Replies: endpoint.Replies(200, "The run.", endpoint.Of[wire.Started]()),
			Codes:   []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeAlreadyEnded, wire.CodeNotAssigned}},
		{Method: "POST", Path: "/v1/runs/:id/signals/:name", Do: h.signalRun, Tag: "runs", Needs: auth.Submit, Summary: "Send a signal to a run",
			About:   "The first step that waits for the signal gets the body as its result. If none waits yet, the signal is kept for the first one that will.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Body:    endpoint.Anything().WithExample(endpoint.Object{"file": "a.csv"}),
			Replies: endpoint.Replies(200, "The run.", endpoint.Of[wire.Started]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeAlreadyEnded}},
	}
}

// RetryEndpoints are the endpoints that retry failed tasks. They are here because a task can
// belong to a run.
func (h *Handlers) RetryEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "POST", Path: "/v1/tasks/:id/retry", Do: h.retryTask, Tag: "tasks", Needs: auth.Submit, Summary: "Retry a failed task",
			About: "The result of a task never changes, so a new task runs the same call. The failed one shows it as retried_as. Also replays a dead letter. " +
				"If the task belongs to a workflow run, its step is cleared with everything downstream, and the run continues. " +
				"The retry runs the current version of the module, unless the body names another. " +
				"A durable function that has waited or committed needs resume or from_start.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.RetryOne]().AsOptional().WithExample(endpoint.Object{}),
			Replies: endpoint.Replies(202, "The new task.", endpoint.Of[wire.TaskRetry]()),
			Codes:   append([]string{wire.CodeNotFound, wire.CodeChoiceRequired, "stage_expired"}, endpoint.SubmitCodes...)},
		{Method: "POST", Path: "/v1/tasks/retry", Do: h.retryTasks, Tag: "tasks", Needs: auth.Submit, Summary: "Retry all failed tasks that match",
			About: "Retries failed tasks and dead letters that match all of the given filters and were not retried yet, newest first. " +
				"One request retries up to limit tasks: if more is true, repeat it. " +
				"With dry_run, the response only lists the tasks.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.RetryMany]().WithExample(endpoint.Object{"task": "etl.load", "since": "12h"}),
			Replies: endpoint.Replies(200, "The retried tasks.", endpoint.Of[wire.RetriedMany]()),
			Codes:   append([]string{wire.CodeNotFound, wire.CodeChoiceRequired, "stage_expired"}, endpoint.SubmitCodes...)},
		{Method: "POST", Path: "/v1/tasks/dismiss", Do: h.dismissFailures, Tag: "tasks", Needs: auth.Submit, Summary: "Dismiss failures",
			About: "Dismissed failures leave the overview, and retries by a filter omit them. The tasks stay, and can be retried by their ids. " +
				"One request dismisses up to 10,000: if more is true, repeat it.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.Dismiss]().WithExample(endpoint.Object{"cause": "5d1f0c9a2b7e4438"}),
			Replies: endpoint.Replies(200, "The number of dismissed failures.", endpoint.Of[wire.Dismissed]()), Codes: []string{wire.CodeNotFound, wire.CodeConflict}},
	}
}
