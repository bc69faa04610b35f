package reference

import (
	"slices"
	"strings"
	"sync"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/openapi"
	"github.com/windrow-dev/windrow/api/runs"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// whole returns the schema of an integer in [lowest, highest].
func whole(lowest, highest float64, usual any) *openapi.Schema {
	s := within(lowest, highest, usual)
	s.Type = "integer"
	return s
}

// since returns the schema of a time, or of a duration before now.
func since() *openapi.Schema {
	return &openapi.Schema{Type: "string", AnyOf: []*openapi.Schema{{Format: "date-time"}, {Pattern: patternSpan, MaxLength: 64}},
		Examples: []any{"1h", "2026-01-31T09:30:00Z"}}
}

func named(in, name, about string, s *openapi.Schema) *openapi.Parameter {
	return &openapi.Parameter{Name: name, In: in, Description: about, Schema: s, Required: in == "path"}
}

// stateList returns the schema of states that are separated by commas.
func stateList(names []string, examples ...any) *openapi.Schema {
	one := "(" + strings.Join(names, "|") + ")"
	return &openapi.Schema{Type: "string", Pattern: "^" + one + "(," + one + ")*$", Examples: examples}
}

// parameters returns all parameters that routes refer to, except those in
// paths.
func parameters() openapi.Members[*openapi.Parameter] {
	flag := openapi.Texts("true", "false", "1", "0", "")
	flag.Type = "string"
	level := openapi.Texts(wire.Stale, wire.Linearizable)
	level.Type = "string"
	span := text(patternSpan+"|^$", "30s", "1m")
	span.MaxLength = 64
	states := stateList(append(slices.Clone(states), wire.RunFailed), queue.Pending.String(), "success,failure")
	runStateParam := stateList(append(slices.Clone(runStates), wire.StateFailure), wire.RunFailed)
	kinds := openapi.Texts(runs.Kinds()...)
	kinds.Type = "string"
	token := text(`^[A-Za-z0-9_-]{2,342}$`)
	idem := &openapi.Schema{Type: "string", MaxLength: submit.MaxKey, Examples: []any{"order-4711"}}
	list := openapi.Members[*openapi.Parameter]{}
	for name, p := range map[string]*openapi.Parameter{
		"direct": named("query", "task", "MODULE.TASK. With this parameter, the body is the task's input instead of a call, and can have any content type. "+
			"JSON and MessagePack are passed as values, text as a string. "+
			"All other bytes reach a command unchanged on its stdin, and a reactor as base64. The other fields of a call are parameters, too; "+
			"write nested fields with a dot, such as retry.max=3.",
			text(patternTask, "echo.main")),

		"namespace": named("query", "namespace", "The namespace; default if not given. The header "+wire.HeaderNamespace+
			" has the same meaning; if both are given, they must be equal.", text(patternName+"|^$", queue.DefaultNamespace)),
		"header": named("header", wire.HeaderNamespace, "The namespace. ?namespace= has the same meaning.",
			text(patternName+"|^$", queue.DefaultNamespace)),
		"idempotency": named("header", wire.HeaderIdempotencyKey, "Makes the request safe to repeat for 24 hours. "+
			"The same key and body get the same response. The same key with another body fails with 409 idempotency_conflict.", idem),
		"min_index": named("query", "min_index", "Waits until the node has applied this log index, the value of "+wire.HeaderIndex+" in an earlier response.",
			whole(0, 1<<53, nil)),
		"consistency": named("query", "consistency", "stale reads the node's current data; linearizable reads data at least as new as the request. "+
			"The default is stale for lists and linearizable for single objects.", level),
		"wait":      named("query", "wait", "How long to wait until it has finished, at most 1h; 30s without a value.", span),
		"limit":     named("query", "limit", "The maximum number of items in a page.", whole(1, 1000, 100)),
		"cursor":    named("query", "cursor", "The next_cursor value from the previous page.", token),
		"state":     named("query", "state", "One or more states, separated by commas or as repeated parameters.", states),
		"run_state": named("query", "state", "One or more states, separated by commas or as repeated parameters.", runStateParam),
		"kind":      named("query", "kind", "The kind of run.", kinds),
		"modules":   named("query", "modules", "Include the code and the rejected approvals of finished workflow runs.", flag),
		"top_level": named("query", "top_level", "Omit runs that a task has started, such as child workflows.", flag),
		"approved": named("query", "approved", "Approves or rejects by setting the field approved of the answer. "+
			"If the approval has a form without this field, a rejection skips the step.", flag),
		"open":   named("query", "open", "Only failed tasks that nobody has retried or dismissed.", flag),
		"closed": named("query", "closed", "Group all failures of the time range, also retried and dismissed ones, instead of the open ones of any age.", flag),
		"task":   named("query", "task", "The name of a task, or of a module for all of its tasks.", text(patternTask+"|^$", "echo.main", "echo")),
		"queue":  named("query", "queue", "The name of the queue.", text(patternLine+"|^$", "default")),
		"worker": named("query", "worker", "The worker that has the task, or had it last.", &openapi.Schema{Type: "string", MaxLength: 255}),
		"label": named("query", "label", "A label of the task, as NAME=VALUE. Repeat it to require several labels.",
			text("^[^=]{1,256}=.{0,256}$", "customer=4711")),
		"since": named("query", "since", "Only those accepted at or after this time. A duration such as 1h means that long ago.", since()),
		"until": named("query", "until", "Only those accepted before this time. A duration such as 1h means that long ago.", since()),
		"module_argv": named("query", "argv", "A default argument for the program of a command module, after the program's name. "+
			"Repeat it for several arguments. The default is no arguments.", &openapi.Schema{Type: "string", MaxLength: queue.MaxArgvBytes, Examples: []any{"-c"}}),
		"module_connection": named("query", "connection", "A connection that all tasks of a component can use. Repeatable.", &openapi.Schema{Type: "string"}),
		"module_secret":     named("query", "secret", "A secret that all tasks of a component can read. Repeatable.", &openapi.Schema{Type: "string"}),
		"module_network": named("query", "network", "A public host that all tasks of a component can reach, or public for all. Repeatable.",
			&openapi.Schema{Type: "string"}),
		"commit":          named("query", "commit", "The id of the commit from which the module was built.", text("^[0-9a-f]{7,64}$", "9261d492")),
		"commit_author":   named("query", "commit_author", "The author of that commit. Only its first 200 bytes are kept.", &openapi.Schema{Type: "string"}),
		"commit_subject":  named("query", "commit_subject", "The first line of its message. Only its first 200 bytes are kept.", &openapi.Schema{Type: "string"}),
		"commit_modified": named("query", "commit_modified", "The module contains changes that are not in that commit.", flag),
		"task_version":    named("query", "version", "Only tasks with this version of their module.", whole(1, 1<<31-1, nil)),
		"version":         named("query", "version", "The version; the newest if not given.", whole(1, 1<<31-1, nil)),
		"follow":          named("query", "follow", "Keep the response open and stream new text.", flag),
		"attempt":         named("query", "attempt", "Only the log of this attempt.", whole(1, 1<<31-1, nil)),
		"reuse_ids": named("query", "reuse_ids", "Pass the ids that the calls choose on to the new tasks, if the earlier tasks with these ids have ended.",
			flag),
		"dry_run": named("query", "dry_run", "Only check the definition and show the result, without saving it.", flag),
		"test_queue": named("query", "queue", "The queue whose workers test connections. By default, it is default, or another one if no worker serves that.",
			text(patternLine+"|^$", "default")),
		"state_task": named("query", "task", "The task that the key belongs to. Without it, the key is shared by all tasks of the namespace. "+
			"Lists then contain the keys of all tasks.", text("", "orders.sync")),
		"path":   named("query", "path", "The absolute path of the file.", text("", "/tmp/report.csv")),
		"prefix": named("query", "prefix", "Only keys that start with this text.", text("", "customer/")),
	} {
		p.AllowEmpty = name == "wait" || p.Schema == flag
		list.Add(name, p)
	}
	for _, more := range []map[string]*openapi.Parameter{nameParameters(), streamParameters(), workflowParameters(), summaryParameters(), clusterParameters()} {
		for name, p := range more { // order: sorted below
			list.Add(name, p)
		}
	}
	list.Sort()
	return list
}

// knownParameters returns the result of parameters, which the caller must not change.
var knownParameters = sync.OnceValue(parameters)

// QueryNames returns the names of an endpoint's query parameters, as they appear in a URL.
func QueryNames(e *endpoint.Endpoint) []string {
	known := knownParameters()
	var names []string
	for _, key := range (*operation)(e).paramNames() {
		p, ok := known.Get(key)
		if ok && p.In == "query" {
			names = append(names, p.Name)
		}
	}
	return names
}

// streamParameters returns the parameters of events and logs.
func streamParameters() map[string]*openapi.Parameter {
	return map[string]*openapi.Parameter{
		"after": named("query", "after", "The id of the last event received; Last-Event-ID takes precedence. "+
			"An id that is not valid starts at the present, after the event reset.", text("", "4711-0")),
		"last_event_id": named("header", "Last-Event-ID", "The id of the last event received.", text("", "4711-0")),
		"log_after": named("query", "after", "The id of the last event received; Last-Event-ID takes precedence.",
			text(`^([1-9][0-9]{0,8}-[0-9]{1,15}-[ -~]{0,255})?$`, "1-512-n1")),
		"log_event_id": named("header", "Last-Event-ID", "The id of the last event received.", text(`^([1-9][0-9]{0,8}-[0-9]{1,15}-[ -~]{0,255})?$`, "1-512-n1")),
		"event_task":   named("query", "task", "The id of a task, or its name.", &openapi.Schema{Type: "string"}),
		"event_queue":  named("query", "queue", "Events of tasks in this queue.", &openapi.Schema{Type: "string"}),
		"event_type": named("query", "type", "Event types, separated by commas: full types such as task.success, or prefixes such as task.",
			&openapi.Schema{Type: "string", Examples: []any{"task.success,task.failure"}}),
		"event_run": named("query", "run", "Events of this run and of its tasks.", &openapi.Schema{Type: "string"}),
	}
}

// nameParameters returns the parameters that name an object in a path.
func nameParameters() map[string]*openapi.Parameter {
	return map[string]*openapi.Parameter{
		"Name.workers": named("path", "id", "The id of a worker, which is the id of its node.", &openapi.Schema{Type: "string", MinLength: 1, MaxLength: 255}),
		"Name.id": named("path", "id", "The id of the task. Its short form also works, such as the last 8 characters.",
			&openapi.Schema{Type: "string", Format: "uuid"}),
		"Name.run": named("path", "id", "The id of the run. Its short form also works: the 8 characters before the final zeros.",
			&openapi.Schema{Type: "string", Format: "uuid"}),
		"Name.node":        named("path", "id", "The id of the node.", &openapi.Schema{Type: "string", MinLength: 1, MaxLength: 255}),
		"Name.digest":      named("path", "digest", "The digest of the blob: sha256: and 64 hexadecimal digits.", text(patternDigest)),
		"Name.modules":     named("path", "name", "The name of the module.", text(patternName, "echo")),
		"Name.namespaces":  named("path", "name", "The name of the namespace.", text(patternName, "default")),
		"Name.queues":      named("path", "name", "The name of the queue.", text(patternLine, "default")),
		"Name.schedules":   named("path", "name", "The name of the schedule.", text(patternLine, "nightly")),
		"Name.webhooks":    named("path", "name", "The name of the webhook.", text(patternLine, "alerts")),
		"Name.variables":   named("path", "name", "The name of the variable.", text(patternLine, "limits")),
		"Name.secrets":     named("path", "name", "The name of the secret.", text(patternLine, "github")),
		"Name.connections": named("path", "name", "The name of the connection.", text(patternLine, "github")),
		"Name.key": named("path", "key", "The key. Encode / as %2F.",
			&openapi.Schema{Type: "string", MinLength: 1, MaxLength: queue.MaxStateKey, Examples: []any{"cursor"}}),
		"Name.files": named("path", "name", "The name of the file below /tmp. It can contain slashes.",
			&openapi.Schema{Type: "string", MinLength: 1, MaxLength: queue.MaxFileName, Examples: []any{"out.png"}}),
		"Name.pools": named("path", "name", "The name of the pool.", text(patternLine, "database")),
	}
}

// clusterParameters returns the parameters of backups, tokens and the audit log.
func clusterParameters() map[string]*openapi.Parameter {
	return map[string]*openapi.Parameter{
		"backup_after": named("query", "after", "Continues an interrupted download: the digest of the last complete blob. "+
			"Append the response to the file after this blob. Also needs since.", text(patternDigest)),
		"backup_since": named("query", "since", "The created_at of the interrupted backup.", since()),
		"audit_q": named("query", "q", "Only entries that contain this text: the name of a token, an address, or a part of the path.",
			&openapi.Schema{Type: "string"}),
		"audit_since": named("query", "since", "Only entries at or after this time. A duration such as 1h means that long ago.", since()),
		"audit_until": named("query", "until", "Only entries before this time. A duration such as 1h means that long ago.", since()),
		"Name.tokens": named("path", "id", "The id of the token.", text("^([0-9a-f]{16}|admin)$", "0123456789abcdef")),
	}
}

// Path returns a path in the form of OpenAPI, such as /v1/tasks/{id} for /v1/tasks/:id.
func Path(path string) string {
	documented, _ := pathParams(path)
	return documented
}

// pathParams returns the names of the parameters in a path, and the path in the
// form of OpenAPI.
func pathParams(path string) (documented string, names []string) {
	parts := strings.Split(path, "/")
	for i, part := range parts {
		name, ok := strings.CutPrefix(part, ":")
		if !ok {
			continue
		}
		kind := name
		switch {
		case name == "name":
			kind = parts[i-1]
		case name == "node":
			kind = "step"
		case name == "id" && parts[i-1] == "nodes":
			kind = "node"
		case name == "id" && parts[i-1] == "runs":
			kind = "run"
		case name == "id" && parts[i-1] == "tokens":
			kind = "tokens"
		case name == "id" && parts[i-1] == "backfills":
			kind = "backfill"
		}
		names = append(names, "Name."+kind)
		parts[i] = "{" + name + "}"
	}
	return strings.Join(parts, "/"), names
}
