package tasks

import (
	"reflect"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Endpoints are the endpoints of tasks.
func (h *Handlers) Endpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "POST", Path: "/v1/tasks", Do: h.postTask, Tag: "tasks", Needs: auth.Submit, Summary: "Submit a task",
			About: "The task is accepted once a majority of servers has it on disk. " +
				"To send files, use multipart/form-data: the part call has the JSON, and the task finds each other part as /tmp/NAME. " +
				"With ?wait=, the response is the finished task, or 202 with its current state if it does not finish in time. " +
				"If the module declares a schema for the task's parameters, the arguments must match it. The module's defaults apply to options that the call leaves out.",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: append([]string{"direct", "wait", "reuse_ids"},
				endpoint.Freshness...), Body: endpoint.Of[wire.Call]().OrMsgpack().OrForm("call").WithExample(endpoint.Object{"task": "echo.main",
				"input": endpoint.Object{"hello": "world"}}),
			Replies: []endpoint.Reply{{Status: 202, About: "Accepted. With ?wait=: the current state of the unfinished task.", Body: endpoint.Of[wire.Submitted]()},
				{Status: 200, About: "With ?wait=: the finished task.", Body: endpoint.Of[wire.Task]()}}, Codes: endpoint.SubmitCodes},
		{Method: "POST", Path: "/v1/tasks/batch", Do: h.postBatch, Tag: "tasks", Needs: auth.Submit, Summary: "Submit up to 10,000 tasks in one request",
			About: "The request accepts all tasks or none. The body is NDJSON with one call per line, or a JSON array; " +
				"in MessagePack a sequence of calls, or an array. The ids are in the order of the calls. Calls in a batch cannot have an idempotency_key: use the header.",
			Traits: endpoint.Frequent | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: append([]string{"reuse_ids"}, endpoint.Freshness...),
			Body: &endpoint.Content{Types: endpoint.BatchTypes, JSON: reflect.TypeFor[wire.Call](), List: true,
				Example: []any{endpoint.Object{"task": "echo.main", "input": 1}, endpoint.Object{"task": "echo.main", "input": 2}}},
			Replies: endpoint.Replies(202, "Accepted.", endpoint.Of[wire.Batch]()), Codes: append([]string{"stage_expired"}, endpoint.SubmitCodes...)},
		{Method: "POST", Path: "/v1/tasks/:id/revoke", Do: h.revokeTask, Tag: "tasks", Needs: auth.Submit, Summary: "Revoke a task",
			About:   "Unless terminate is true, a running attempt continues, and a durable function can clean up.",
			Traits:  endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced,
			Body:    endpoint.Of[wire.Revoke]().AsOptional().WithExample(endpoint.Object{"terminate": true}),
			Replies: endpoint.Replies(200, "The task is revoked, or will be within moments.", endpoint.Of[wire.Submitted]()),
			Codes:   []string{wire.CodeNotFound, wire.CodeAlreadyEnded, wire.CodeRunning}},
		{Method: "POST", Path: "/v1/tasks/:id/signals/:name", Do: h.signalTask, Tag: "tasks", Needs: auth.Submit, Summary: "Send a signal to a task",
			About:  "Its function receives the body once, when it waits for this name. A task keeps up to 100 signals in their order.",
			Traits: endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Body: endpoint.Anything().WithExample(endpoint.Object{"amount": 25}),
			Replies: endpoint.Replies(200, "The task.", endpoint.Of[wire.Submitted]()),
			Codes:   []string{wire.CodeNotFound, wire.CodeConflict, wire.CodeAlreadyEnded, string(command.CodeQuota)}},
		{Method: "POST", Path: "/v1/tasks/revoke", Do: h.revokeTasks, Tag: "tasks", Needs: auth.Submit, Summary: "Revoke all tasks that match",
			About: "Revokes unfinished tasks that match all of the given filters. One request revokes up to limit tasks: if more is true, repeat it. " +
				"At least one of labels, queue and task is required. Running tasks are revoked only if terminate is true.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.RevokeMany]().WithExample(endpoint.Object{"labels": endpoint.Object{"customer": "4711"}}),
			Replies: endpoint.Replies(200, "The number of revoked tasks.", endpoint.Of[wire.RevokedMany]())},
		{Method: "DELETE", Path: "/v1/tasks/:id", Do: h.deleteTask, Tag: "tasks", Needs: auth.Operate, Summary: "Delete a finished task",
			About:   "Also deletes its input, result and log. To delete a task of a run, delete the run.",
			Traits:  endpoint.Reads | endpoint.Writes | endpoint.Namespaced,
			Replies: endpoint.Replies(204, "Deleted.", nil), Codes: []string{wire.CodeNotFound, wire.CodeRunning, wire.CodeConflict}},
		{Method: "POST", Path: "/v1/tasks/delete", Do: h.deleteTasks, Tag: "tasks", Needs: auth.Operate, Summary: "Delete finished tasks that match",
			About: "At least one of labels, queue, task and until is required. One request deletes up to limit tasks: if more is true, repeat it. " +
				"To delete tasks of runs, delete the runs.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.DeleteTasks]().WithExample(endpoint.Object{"queue": "mail", "states": []any{"success"}}),
			Replies: endpoint.Replies(200, "The number of deleted tasks.", endpoint.Of[wire.Deleted]())},
		{Method: "GET", Path: "/v1/tasks", Do: h.listTasks, Tag: "tasks", Needs: auth.Read, Summary: "List tasks",
			About:  "The newest call or run comes first. Steps are listed with their run, even if they were created much later.",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged,
			Query: append([]string{"state", "task", "task_version", "queue", "worker", "label", "q", "error", "cause", "open", "min_duration", "since", "until"},
				endpoint.Freshness...),
			Replies: endpoint.Replies(200, "A page of tasks.", endpoint.Of[wire.List[wire.Task]]())},
		{Method: "GET", Path: "/v1/tasks/:id", Do: h.getTask, Tag: "tasks", Needs: auth.Read, Summary: "Get a task",
			About:  "With ?wait=, the response comes when the task has finished, or with its current state if it does not finish in time.",
			Traits: endpoint.Reads | endpoint.SyncsItself | endpoint.Namespaced, Query: append([]string{"wait"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "The task.", endpoint.Of[wire.Task]()), Codes: []string{wire.CodeNotFound}},
		{Method: "GET", Path: "/v1/tasks/:id/files/:name", Do: h.getFile, Tag: "tasks", Needs: auth.Read, Summary: "Download an output of a task",
			About:  "A successful task keeps the files that its call lists in outputs.",
			Traits: endpoint.Reads | endpoint.SyncsItself | endpoint.Namespaced | endpoint.NestedName, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The content of the file.", endpoint.Raw(wire.TypeBinary)), Codes: []string{wire.CodeNotFound, wire.CodeRunning}},
		{Method: "GET", Path: "/v1/tasks/:id/stdout", Do: h.getStdout, Tag: "tasks", Needs: auth.Read, Summary: "Download the stdout of a command",
			About:  "These are the exact bytes of the last attempt, also if it has failed.",
			Traits: endpoint.Reads | endpoint.SyncsItself | endpoint.Namespaced, Query: endpoint.Freshness,
			Replies: endpoint.Replies(200, "The bytes of stdout.", endpoint.Raw(wire.TypeBinary)), Codes: []string{wire.CodeNotFound, wire.CodeRunning}},
	}
}

// DeadEndpoints are the endpoints of dead letters.
func (h *Handlers) DeadEndpoints() []endpoint.Endpoint {
	return []endpoint.Endpoint{
		{Method: "GET", Path: "/v1/queues/:name/dead", Do: h.listDead, Tag: "queues", Needs: auth.Read, Summary: "List a queue's dead-lettered tasks",
			Traits: endpoint.Reads | endpoint.Namespaced | endpoint.Paged, Query: append([]string{"state", "task", "since", "until"}, endpoint.Freshness...),
			Replies: endpoint.Replies(200, "A page of tasks.", endpoint.Of[wire.List[wire.Task]]())},
		{Method: "POST", Path: "/v1/queues/:name/dead/replay", Do: h.replayDead, Tag: "queues", Needs: auth.Submit, Summary: "Replay dead-lettered tasks",
			About: "Replays the given tasks, or the newest ones. Each becomes a new task with a new id. " +
				"For durable functions that have waited or committed, use POST /v1/tasks/retry instead.",
			Traits: endpoint.Reads | endpoint.Writes | endpoint.Idempotent | endpoint.Namespaced, Query: endpoint.Freshness,
			Body:    endpoint.Of[wire.Replay]().AsOptional().WithExample(endpoint.Object{"limit": 10}),
			Replies: endpoint.Replies(200, "The replayed tasks and their new ids.", endpoint.Of[wire.Replayed]()),
			Codes:   append([]string{wire.CodeNotFound, wire.CodeChoiceRequired, "stage_expired"}, endpoint.SubmitCodes...)},
	}
}
