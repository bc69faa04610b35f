package main

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// goldenResponses returns the responses of a busy cluster. The error message of a guest
// contains control characters for a terminal.
func goldenResponses() clitest.Canned {
	per := wire.Rate{N: 100, Per: time.Minute}
	done := wire.Task{ID: clitest.IDA, Task: "sums.main", Module: "sums", Version: 3, Queue: "default", Priority: 5, State: wire.StateSuccess,
		Attempt: 1, Delivery: 1, CreatedAt: clitest.Before(time.Minute), StartedAt: clitest.Before(59 * time.Second), FinishedAt: clitest.Before(58*time.Second - 250*time.Millisecond)}
	failed := wire.Task{ID: clitest.IDB, Task: "mail.render", Module: "mail", Version: 1, Queue: "mail", Priority: 9, State: wire.StateFailure,
		Attempt: 3, Delivery: 3, CreatedAt: clitest.Before(50 * time.Hour), StartedAt: clitest.Before(49 * time.Hour), FinishedAt: clitest.Before(49*time.Hour - 90*time.Second),
		Error: &wire.Error{Type: "exit_code", Message: "\x1b[31mno such\ntemplate\x1b[0m", ExitCode: 2}}
	detail := failed
	detail.Args = json.RawMessage(`["Ada"]`)
	detail.Kwargs = json.RawMessage(`{"draft":true}`)
	detail.Labels = map[string]string{"tenant": "b", "course": "a"}
	detail.Usage = &wire.Usage{WallMS: 90000, CPUMS: 12.5, MemoryBytes: 3 << 20}
	detail.Worker, detail.LogBytes = "node-2", 4096
	detail.Attempts = []wire.Attempt{
		{Number: 1, FinishedAt: clitest.Before(50 * time.Hour), Error: &wire.Error{Type: "timeout", Message: "killed after 30s"}},
		{Number: 2, FinishedAt: clitest.Before(49*time.Hour + 30*time.Minute), Error: &wire.Error{Type: "exit_code", ExitCode: 1}},
		{Number: 3, FinishedAt: clitest.Before(49 * time.Hour), Error: detail.Error}}
	waiting := wire.Task{ID: clitest.IDA, Task: "sums.main", Version: 3, Queue: "default", Priority: 5, State: wire.StatePending, WaitsFor: "pool database",
		Pool: "database", CreatedAt: clitest.Before(time.Second), ReadyAt: wire.Time{Time: clitest.Noon.Add(2 * time.Hour)}, Input: json.RawMessage(`[1,2]`)}
	module := wire.Module{Name: "mail", Version: 2, Digest: "sha256:23b403fd", Size: 722, Kind: "reactor", CreatedAt: clitest.Before(3 * time.Minute),
		Tasks:     []wire.ModuleTask{{Name: "render", Description: "fills a template\nwith \x1b[31mone recipient"}, {Name: "send"}},
		Workflows: []wire.ModuleWorkflow{{Name: "digest"}},
		Language:  "Go", Toolchain: "Go cmd/compile go1.26.8", Features: []string{"bulk-memory"}, MemoryMin: 1 << 20, InUseBy: 4, Versions: []uint32{1, 2}}
	return clitest.Canned{
		"GET /v1/tasks?limit=51":                       clitest.List(done, failed),
		"GET /v1/tasks?limit=51&state=failure%2Cretry": clitest.List(failed),
		"GET /v1/tasks?limit=2":                        wire.List[wire.Task]{Items: []wire.Task{done, failed}, NextCursor: "x"},
		"GET /v1/tasks?limit=51&queue=none":            clitest.List[wire.Task](),
		"GET /v1/tasks/" + clitest.IDB:                 detail,
		"GET /v1/tasks/" + clitest.IDA:                 waiting,
		"GET /v1/tasks/" + clitest.IDB + "/logs":       "started\n\x1b]0;owned\x07stopped\n",
		"POST /v1/tasks/" + clitest.IDA + "/revoke":    wire.Submitted{ID: clitest.IDA, State: wire.StateRevoked},
		"POST /v1/tasks/" + clitest.IDB + "/revoke": &wire.Problem{Status: 409, Code: wire.CodeAlreadyEnded, Title: "Already finished",
			Detail: "task " + clitest.IDB + " has already finished: failure"},
		"GET /v1/modules": clitest.List(module,
			wire.Module{Name: "sums", Version: 3, Kind: "command", Size: 5 << 20, Tasks: []wire.ModuleTask{{Name: "main"}}, CreatedAt: clitest.Before(26 * time.Hour)}),
		"GET /v1/modules/mail": module,
		"GET /v1/modules/none": &wire.Problem{Status: 404, Code: wire.CodeModuleNotFound, Title: "Module not found",
			Detail: `no module "none" in namespace "default"`},
		"DELETE /v1/modules/mail?version=1": nil,
		"DELETE /v1/modules/mail": &wire.Problem{Status: 409, Code: wire.CodeModuleInUse, Title: "Module in use",
			Detail: "4 unfinished tasks need it"},
		"GET /v1/queues": clitest.List(wire.Queue{Name: "default", Pending: 12034, Scheduled: 3, Running: 8, OldestSeconds: 75.5},
			wire.Queue{Name: "mail", Paused: true, Dead: 2, RateLimit: &per}),
		"GET /v1/queues/mail":        wire.Queue{Name: "mail", Paused: true, Dead: 2, RateLimit: &per},
		"POST /v1/queues/mail/pause": wire.Queue{Name: "mail", Pending: 4, Paused: true},
		"GET /v1/queues/nope": &wire.Problem{Status: 404, Code: wire.CodeNotFound, Title: "Not found",
			Detail: `no queue "nope" in namespace "default": a queue is created by its first task, or with PUT /v1/queues/nope`},
		"POST /v1/queues/nope/pause":  wire.Queue{Name: "nope", Paused: true},
		"POST /v1/queues/mail/resume": wire.Queue{Name: "mail", Pending: 4},
		"POST /v1/queues/mail/purge":  wire.Queue{Name: "mail", Running: 1},
		"PUT /v1/queues/mail":         wire.Queue{Name: "mail", RateLimit: &per},
		"GET /v1/queues/mail/dead": clitest.List(wire.Task{ID: clitest.IDB, Task: "mail.render", Delivery: 3, CreatedAt: clitest.Before(time.Hour),
			FinishedAt: clitest.Before(time.Minute), Error: &wire.Error{Type: "worker_lost", Message: "three workers were lost"}}),
		"GET /v1/variables": clitest.List(wire.Variable{Key: "limits", Value: json.RawMessage(`{"rows":1000}`), Description: "how much",
			Version: 2, UpdatedAt: clitest.Before(time.Minute)}, wire.Variable{Key: "region", Value: json.RawMessage(`"eu"`), Version: 1, UpdatedAt: clitest.Before(time.Hour)}),
		"GET /v1/variables/region": wire.Variable{Key: "region", Value: json.RawMessage(`"eu"`), Version: 1},
		"GET /v1/connections/api": wire.Connection{Name: "api", Type: "http", BaseURL: "https://api.example.com", Token: wire.Masked,
			Extra: map[string]json.RawMessage{"region": json.RawMessage(`"eu"`)}, UpdatedAt: clitest.Before(time.Hour)},
		"GET /v1/pools":                       clitest.List(wire.Pool{Name: "database", Slots: 8, Used: 8, Waiting: 120}),
		"PUT /v1/pools/database":              wire.Pool{Name: "database", Slots: 9, Used: 8},
		"DELETE /v1/pools/database":           nil,
		"POST /v1/workers/node-2/drain":       wire.Worker{ID: "node-2", Outstanding: 2, Drained: true, State: "draining"},
		"POST /v1/workers/node-2/concurrency": wire.Worker{ID: "node-2", Outstanding: 2, Concurrency: 3, Limit: 3, State: "ready"},
		"GET /v1/routes":                      wire.Routes{Routes: []wire.Route{{Match: "etl.*", Call: wire.Call{Queue: "heavy", Priority: new(3)}}}},
		"PUT /v1/routes": wire.Routes{Routes: []wire.Route{{Match: "etl.ping", Call: wire.Call{Queue: "fast"}},
			{Match: "etl.*", Call: wire.Call{Queue: "heavy", Priority: new(3), Timeout: new(wire.Duration(90e9))}}}},
		"GET /v1/schedules": clitest.List(nightly(),
			wire.Schedule{Name: "poll", Definition: json.RawMessage(`{"every":"15m","canvas":{"chain":[]}}`), Paused: true, Missed: 3}),
		"GET /v1/schedules/nightly":              nightly(),
		"PUT /v1/schedules/nightly?dry_run=true": nightly(),
		"PUT /v1/schedules/nightly":              nightly(),
		"POST /v1/schedules/nightly/pause":       wire.Schedule{Name: "nightly", Paused: true},
		"POST /v1/schedules/nightly/resume":      nightly(),
		"POST /v1/schedules/nightly/trigger":     wire.Started{ID: clitest.IDA, Kind: "task", State: "running"},
		"DELETE /v1/schedules/nightly":           nil,
		"GET /v1/cluster":                        cluster(),
		"POST /v1/cluster/join":                  cluster(),
		"POST /v1/cluster/transfer":              cluster(),
		"DELETE /v1/cluster/nodes/node-3":        nil,
		"GET /v1/workers": clitest.List(wire.Worker{ID: "node-1", Concurrency: 8, Outstanding: 3, State: "ready",
			ConnectedAt: clitest.Before(3 * time.Hour)},
			wire.Worker{ID: "node-2", Queues: []string{"mail"}, Labels: []string{"gpu=yes"}, Concurrency: 4, State: "draining", ConnectedAt: clitest.Before(5 * time.Second)}),
	}
}

func cluster() wire.Cluster {
	return wire.Cluster{Leader: "node-1", Term: 7, Index: 4711, Node: "node-2", StateMachineVersion: 1, Nodes: []wire.Node{
		{ID: "node-1", Role: "all", State: "leader", Voter: true, HTTPAddr: "10.0.0.1:8080", RaftAddr: "10.0.0.1:8090", Version: "0.2.0", StateMachineVersion: 2,
			Index: 4711},
		{ID: "node-2", Role: "all", State: "follower", Voter: true, HTTPAddr: "10.0.0.2:8080", RaftAddr: "10.0.0.2:8090", Version: "0.1.0", StateMachineVersion: 1,
			Index: 4710},
		{ID: "node-3", Role: "server", State: "unreachable", HTTPAddr: "10.0.0.3:8080", RaftAddr: "10.0.0.3:8090"}}}
}

func nightly() wire.Schedule {
	return wire.Schedule{Name: "nightly", Version: 3,
		Definition: json.RawMessage(`{"cron":"0 2 * * *","timezone":"Europe/Berlin","task":"mail.render","args":["\u001b[31m"]}`),
		NextFires:  []wire.Time{clitest.Before(-13 * time.Hour), clitest.Before(-37 * time.Hour)}, LastTick: clitest.Before(11 * time.Hour), LastRun: clitest.IDB,
		Fired: 40, Skipped: 2, Missed: 1, Failed: 1, LastError: "module_not_found: module \x1b[31m is not in namespace", UpdatedAt: clitest.Before(50 * time.Hour)}
}

func TestGolden(t *testing.T) {
	goldenResponses().Serve(t)
	for _, c := range []struct {
		name string
		args []string
	}{
		{"task-list", []string{"task", "list"}},
		{"task-list-json", []string{"task", "list", "-o", "json"}},
		{"task-list-states", []string{"task", "list", "--state", "failure", "--state", "retry"}},
		{"task-list-more", []string{"task", "list", "--limit", "1"}},
		{"task-list-failed", []string{"task", "list", "--state", "failed,retry"}},
		{"task-list-empty", []string{"task", "list", "--queue", "none"}},
		{"task-list-empty-json", []string{"task", "list", "--queue", "none", "-o", "json"}},
		{"task-show", []string{"task", "show", clitest.IDB}},
		{"task-show-waiting", []string{"task", "show", clitest.IDA}},
		{"task-show-json", []string{"task", "show", clitest.IDA, "-o", "json"}},
		{"task-logs", []string{"task", "logs", clitest.IDB}},
		{"task-revoke", []string{"task", "revoke", clitest.IDA}},
		{"task-revoke-ended", []string{"task", "revoke", clitest.IDB, clitest.IDA}},
		{"module-list", []string{"module", "list"}},
		{"module-show", []string{"module", "show", "mail"}},
		{"module-show-none", []string{"module", "show", "none"}},
		{"module-delete", []string{"module", "delete", "mail", "--version", "1"}},
		{"module-delete-json", []string{"module", "delete", "mail", "--version", "1", "-o", "json"}},
		{"module-delete-in-use", []string{"module", "delete", "mail"}},
		{"queue-list", []string{"queue", "list"}},
		{"queue-pause", []string{"queue", "pause", "mail"}},
		{"queue-pause-unknown", []string{"queue", "pause", "nope"}},
		{"queue-pause-create", []string{"queue", "pause", "nope", "--create"}},
		{"queue-resume", []string{"queue", "resume", "mail"}},
		{"queue-purge", []string{"queue", "purge", "mail"}},
		{"queue-set", []string{"queue", "set", "mail", "--rate-limit", "100/m"}},
		{"queue-dead", []string{"task", "list", "--dead", "--queue", "mail"}},
		{"pool-list", []string{"queue", "pool", "list"}},
		{"pool-set", []string{"queue", "pool", "set", "database", "--slots", "9"}},
		{"pool-delete", []string{"queue", "pool", "delete", "database"}},
		{"variable-list", []string{"variable", "list"}},
		{"variable-show", []string{"variable", "show", "region"}},
		{"connection-show", []string{"connection", "show", "api"}},
		{"worker-drain", []string{"cluster", "worker", "drain", "node-2"}},
		{"worker-concurrency", []string{"cluster", "worker", "set", "node-2", "--concurrency", "3"}},
		{"route-set", []string{"queue", "route", "set", "etl.*", "--queue", "heavy", "--priority", "3", "--timeout", "90s"}},
		{"route-first", []string{"queue", "route", "set", "etl.ping", "--queue", "fast", "--first"}},
		{"route-list-json", []string{"queue", "route", "list", "-o", "json"}},
		{"route-delete", []string{"queue", "route", "delete", "etl.*"}},
		{"cluster-status", []string{"cluster", "status"}},
		{"cluster-status-json", []string{"cluster", "status", "-o", "json"}},
		{"cluster-join", []string{"cluster", "join", "node-3", "--http-addr", "10.0.0.3:8080", "--raft-addr", "10.0.0.3:8090"}},
		{"cluster-transfer", []string{"cluster", "transfer", "node-1"}},
		{"cluster-remove", []string{"cluster", "remove", "node-3"}},
		{"worker-list", []string{"cluster", "worker", "list"}},
		{"schedule-list", []string{"schedule", "list"}},
		{"schedule-show", []string{"schedule", "show", "nightly"}},
		{"schedule-set", []string{"schedule", "set", "nightly", "mail.render", "--cron", "0 2 * * *", "--timezone", "Europe/Berlin"}},
		{"schedule-dry", []string{"schedule", "set", "nightly", "mail.render", "--cron", "0 2 * * *", "--dry-run"}},
		{"schedule-neither", []string{"schedule", "set", "hourly", "--cron", "0 2 * * *"}},
		{"schedule-pause", []string{"schedule", "pause", "nightly"}},
		{"schedule-resume", []string{"schedule", "resume", "nightly"}},
		{"schedule-trigger", []string{"schedule", "trigger", "nightly"}},
		{"schedule-delete", []string{"schedule", "delete", "nightly"}},
		{"help", []string{"--help"}},
		{"help-run", []string{"task", "run", "--help"}},
		{"unknown-command", []string{"tasks"}},
		{"unknown-subcommand", []string{"task", "lst"}},
		{"wrong-flags", []string{"task", "run", "a.b", "--countdown", "soon", "--kwarg", "x", "--kwarg", "y=[", "--option", "rate_limit=10"}},
		{"unknown-flag", []string{"task", "list", "--colour"}},
		{"missing-argument", []string{"task", "run"}},
	} {
		t.Run(c.name, func(t *testing.T) { invoke(t, "", c.args...).Golden(t, c.name) })
	}
	for _, path := range [][]string{{"task"}, {"module"}, {"queue"}, {"schedule"}, {"cluster", "worker"}} {
		name := path[len(path)-1]
		t.Run(name+" on a terminal", func(t *testing.T) {
			invokeOn(t.Context(), clitest.TerminalOf(80), "", append(path, "list")...).Golden(t, name+"-list-80")
		})
	}
}
