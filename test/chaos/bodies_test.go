package chaos

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster/state"
)

// Random values rarely form a valid workflow, canvas or schedule. These bodies
// are valid and together contain every kind of node.
var nodeKinds = []string{
	`{"task":"echo.main","input":{"a":1}}`,
	`{"task":"echo.main","input":"${params.text}"}`,
	`{"task":"fail.main","retry":{"max":2,"backoff":"50ms"}}`,
	`{"task":"sleep.main","input":300,"deadline":"100ms"}`,
	`{"wait":{"for":"300ms"},"deadline":"100ms"}`,
	`{"wait":{"for":"1h"},"deadline":"1s"}`,
	`{"map":{"over":"${params.items}","do":{"task":"echo.main","input":"${item}"}}}`,
	`{"loop":{"do":{"task":"echo.main","input":1},"until":"index >= 2","max":5}}`,
	`{"branch":{"choose":"params.flag ? 'n0' : 'n1'"}}`,
	`{"short_circuit":{"if":"params.flag"}}`,
	`{"signal":{"name":"go","timeout":"2s","soft_fail":true}}`,
	`{"approve":{"subject":"${params.text}","form":{},"timeout":"2s","default":{"yes":true}}}`,
	`{"sensor":{"asset":"n1","timeout":"1s","soft_fail":true}}`,
	`{"workflow":{"name":"n5"}}`,
	`{"task":"echo.main","depends_on_past":true}`,
	`{"task":"noop.main","outlets":["n1"],"trigger_rule":"all_done"}`,
}

// lastingWorkflow is never replaced, so that it can always be started and
// backfilled. Its runs wait for an answer.
const lastingWorkflow = `{"schedule":"@daily","params":` + paramsSchema + `,` +
	`"tasks":{"n0":{"task":"echo.main","input":1},"ask":{"approve":{"subject":"Continue?"}},"go":{"signal":{"name":"go","timeout":"2s","soft_fail":true}}}}`

// workflowBody returns a definition with up to limit nodes in random order.
func workflowBody(r *rand.Rand, limit int) string {
	count := 1 + r.IntN(limit)
	nodes := make([]string, count)
	for i := range nodes {
		kind := nodeKinds[r.IntN(len(nodeKinds))]
		if i > 0 && r.IntN(3) > 0 {
			kind = fmt.Sprintf(`%s,"after":["n%d"]}`, strings.TrimSuffix(kind, "}"), r.IntN(i))
		}
		nodes[i] = fmt.Sprintf(`"n%d":%s`, i, kind)
	}
	if r.IntN(2) == 0 { // so that there is an approval to answer
		nodes = append(nodes, `"ask":{"approve":{"subject":"Continue?"}}`) //nolint:makezero // all others are set
	}
	options := []string{"", `"max_active_runs":1,`, `"max_active_runs":3,`, `"fail_fast":true,`, `"timeout":"5s",`, `"run_state":"leaves",`}[r.IntN(6)]
	options += []string{"", `"schedule":"@every 3s",`, `"schedule":"@daily",`}[r.IntN(3)]
	return fmt.Sprintf(`{%s"params":%s,"tasks":{%s}}`, options, paramsSchema, strings.Join(nodes, ","))
}

// canvasBody returns a canvas that is nested at most depth levels deep.
func canvasBody(r *rand.Rand, depth, limit int) string {
	calls := []string{`{"task":"echo.main","input":{"a":1}}`, `{"task":"noop.main"}`, `{"task":"fail.main"}`, `{"task":"sleep.main","input":50}`,
		`{"task":"flaky.main","retry":{"max":3,"backoff":"10ms"}}`, `{"task":"logger.main","input":200}`}
	if depth == 0 {
		return calls[r.IntN(len(calls))]
	}
	list := func() string {
		var parts []string
		for range 1 + r.IntN(limit) {
			parts = append(parts, canvasBody(r, depth-1, max(limit/4, 1)))
		}
		return "[" + strings.Join(parts, ",") + "]"
	}
	items := "[" + strings.TrimSuffix(strings.Repeat("[1],", 1+r.IntN(limit*10)), ",") + "]"
	switch r.IntN(6) {
	case 0:
		return `{"chain":` + list() + `}`
	case 1:
		return `{"group":` + list() + `}`
	case 2:
		return `{"chord":{"header":` + list() + `,"body":{"task":"echo.main"}}}`
	case 3:
		return `{"map":{"task":"noop.main","items":` + items + `}}`
	case 4:
		return `{"chunks":{"task":"noop.main","items":` + items + `,"size":7}}`
	}
	return calls[r.IntN(len(calls))]
}

func scheduleBody(r *rand.Rand) string {
	when := []string{`"every":"1s"`, `"every":"2s","overlap":"skip"`, `"every":"1s","overlap":"cancel"`, `"every":"1s","overlap":"buffer"`, `"cron":"* * * * *"`,
		`"at":"` + time.Now().UTC().Format(time.RFC3339) + `"`, `"assets":["n1"]`}[r.IntN(7)]
	what := []string{`"task":"noop.main"`, `"task":"sleep.main","input":1500`, `"workflow":"n` + string(rune('1'+r.IntN(5))) + `"`, `"canvas":` + canvasBody(r, 1, 3)}[r.IntN(4)]
	return "{" + when + "," + what + "}"
}

// startBody starts a run for the present or a past date, with values of any
// size.
func startBody(r *rand.Rand, s size) string {
	start := map[string]any{"params": map[string]any{"text": strings.Repeat("t", []int{1, 200, 62_000}[s]), "items": make([]int, []int{2, 50, 5000}[s]), "flag": r.IntN(2) == 0}}
	if r.IntN(3) == 0 {
		start["logical_date"] = time.Now().UTC().AddDate(0, 0, -r.IntN(30)).Format(time.RFC3339)
	}
	b, _ := json.Marshal(start)
	return string(b)
}

func backfillBody(r *rand.Rand) string {
	end := time.Now().UTC().AddDate(0, 0, -r.IntN(10))
	span := []time.Duration{time.Minute, 80 * time.Hour}[r.IntN(2)] // for schedules with intervals of seconds and of days
	return fmt.Sprintf(`{"start":%q,"end":%q,"max_active_runs":%d,"reprocess":"completed"}`, end.Add(-span).Format(time.RFC3339), end.Format(time.RFC3339), 1+r.IntN(3))
}

// taskBody returns a call with an input in one of three sizes. Random calls are
// rarely valid, because the schema has so many options.
func taskBody(r *rand.Rand, s size) string {
	input := `"` + strings.Repeat("i", []int{1, 2000, maxValue - 2}[s]) + `"`
	return `{"task":"` + []string{"echo.main", "logger.main", "fail.main", "noop.main"}[r.IntN(4)] + `","input":` + input + "}"
}

// batchBody returns a batch with up to the maximum number of calls.
func batchBody(r *rand.Rand, s size) string {
	call := fmt.Sprintf(`{"task":"noop.main","queue":"n%d","priority":%d}`, 1+r.IntN(5), r.IntN(10))
	return "[" + strings.Repeat(call+",", []int{1, 100, 10_000}[s]-1) + call + "]"
}

// prepared returns a valid body for an operation whose random bodies are rarely
// valid.
func prepared(r *rand.Rand, op string, s size) (body string, ok bool) {
	fill := func(small, typical, largest int) string {
		return `"` + strings.Repeat("s", []int{small, typical, largest}[s]) + `"`
	}
	name := `"n` + string(rune('1'+r.IntN(5))) + `"`
	switch op {
	case "post_tasks":
		return taskBody(r, s), r.IntN(4) > 0
	case "post_tasks_batch":
		return batchBody(r, s), r.IntN(4) > 0
	case "put_workflows_name":
		return workflowBody(r, []int{4, 20, 800}[s]), true
	case "post_canvas":
		return canvasBody(r, 1+r.IntN(2), []int{3, 12, 60}[s]), true
	case "put_schedules_name":
		return scheduleBody(r), true
	case "post_workflows_name_runs":
		return startBody(r, s), true
	case "post_workflows_name_backfill":
		return backfillBody(r), true
	case "put_webhooks_name":
		return `{"url":"task:noop.main","events":["task.failure","run.success","task.late"]}`, true
	case "put_connections_name":
		return `{"type":"http","base_url":"https://example.com","password":` + fill(1, 50, 4000) + `}`, true
	case "put_secrets_name":
		return `{"value":` + fill(1, 500, 60_000) + `}`, true
	case "put_variables_name":
		return `{"value":` + fill(1, 500, 64<<10-2) + `}`, r.IntN(2) > 0
	case "put_state_key":
		return `{"value":` + fill(1, 500, 64<<10-2) + `}`, r.IntN(2) > 0
	case "post_state":
		return `{"changes":[{"key":` + name + `,"add":1},{"key":"text","value":` + fill(1, 500, 64<<10-2) + `,"ttl":"2s"}]}`, r.IntN(2) > 0
	case "post_runs_id_tasks_node_answer":
		return `{"approved":true,"comment":` + fill(1, 500, 63<<10) + `}`, true
	case "post_runs_id_signals_name":
		return fill(1, 500, 64<<10-2), true
	case "put_runs_id_note":
		return `{"note":` + fill(0, 100, 4<<10) + `}`, true
	case "put_routes":
		route := `{"match":"other.*","queue":` + name + `,"priority":3}`
		return `{"routes":[` + strings.Repeat(route+",", []int{1, 10, 256}[s]-1) + route + `]}`, true
	case "post_tasks_revoke", "post_tasks_delete":
		return `{"queue":` + name + `}`, true
	case "post_tasks_dismiss":
		return `{"cause":"5d1f0c9a2b7e4438"}`, true
	case "post_runs_delete":
		return `{"workflow":` + name + `}`, true
	case "post_tokens_admin_rotate":
		return `{"token":"wrt_` + strings.Repeat("t", []int{43, 60, 1000}[s]) + `"}`, true
	case "post_restore_check":
		return `{` + restorable + `}`, true
	case "post_restore": // other requests upload this blob, which is not a backup
		return `{` + restorable + `,"state":["` + digest(blob(r, s)) + `"]}`, r.IntN(4) > 0
	case "post_tokens":
		return fmt.Sprintf(`{"token":"wrt_%043d","name":"t%d","role":"viewer","namespaces":["n1"]}`, r.Int64(), r.Int64()), true
	case "post_cluster_join":
		return `{"id":"x1","raft_addr":"127.0.0.1:1"}`, true
	}
	return "", false
}

// restorable has the fields of a request that this cluster accepts for a restore.
var restorable = fmt.Sprintf(`"backup":{"created_at":"2026-12-24T03:00:00Z","node":"n1","state_machine_version":%d},"replace":true`, state.Version)

// paramsSchema declares the parameters that the steps of the workflows use.
const paramsSchema = `{"properties":{"text":{"default":"t"},"flag":{"default":true},"items":{"default":[1,2,3]}}}`
