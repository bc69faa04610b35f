package main

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestDailyJobs(t *testing.T) {
	item := wire.Task{ID: clitest.IDA, Task: "billing.collect", Arguments: "customer_id=4711", State: wire.StateFailure, Queue: "default", Attempt: 1,
		CreatedAt: clitest.Before(time.Hour), Error: &wire.Error{Type: "KeyError", Message: "'code'"}}
	each := wire.RunTask{Node: "collect", WorkflowTaskFields: wire.WorkflowTaskFields{Runs: []string{"items"}}}
	clitest.Canned{
		"GET /v1/tasks?limit=51&q=4711":                          clitest.List(item),
		"GET /v1/runs/9c41e07b/tasks":                            clitest.List(wire.RunTask{Node: "report"}, each),
		"GET /v1/runs/9c41e07b":                                  wire.Run{},
		"GET /v1/runs/items":                                     wire.Run{},
		"GET /v1/runs/items/tasks":                               clitest.List(wire.RunTask{Node: "map-0", TaskID: clitest.IDA, Attempt: 1}),
		"GET /v1/tasks/" + clitest.IDA:                           item,
		"GET /v1/tasks/" + clitest.IDA + "/logs":                 "charging\n",
		"POST /v1/tasks/dismiss":                                 wire.Dismissed{Dismissed: 3},
		"POST /v1/runs/9c41e07b/tasks/ask/answer?approved=false": wire.Started{ID: clitest.IDB, State: wire.RunRunning},
	}.Serve(t)
	for name, args := range map[string][]string{
		"task-search":   {"task", "list", "--search", "4711"},
		"task-dismiss":  {"task", "dismiss", "--cause", cause},
		"run-logs":      {"run", "logs", "9c41e07b"},
		"run-logs-step": {"run", "logs", "9c41e07b", "colect"},
		"run-reject":    {"run", "approve", "--reject", "9c41e07b", "ask"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).Golden(t, name) })
	}
}

func TestFlags_refuseASecondValue(t *testing.T) {
	clitest.Canned{"GET /v1/tasks?limit=51&q=a%3D1+b%3D2": clitest.List[wire.Task]()}.Serve(t)
	invoke(t, "", "task", "list", "--search", "a=1", "--search=b=2").Says(t, "--search takes one value")
	invoke(t, "", "task", "retry", "--cause", cause, "--cause", "other").Says(t, "--cause takes one value")
	invoke(t, "", "task", "list", "--search", "a=1 b=2", "-o", "json", "-o", "table").Says(t, `--search "2"`)
}

func TestDismiss_saysWhereToLookIfNothingMatches(t *testing.T) {
	clitest.Canned{"POST /v1/tasks/dismiss": wire.Dismissed{}}.Serve(t)
	invoke(t, "", "task", "dismiss", "--cause", cause).Says(t, "windrow status")
}

func TestApprove_namesTheFix(t *testing.T) {
	clitest.Canned{"GET /v1/runs/9c41e07b": map[string]string{"id": clitest.IDB}}.Serve(t)
	invoke(t, "", "run", "approve", "9c41e07b").Says(t, "no step of this run is waiting")
	invoke(t, "", "run", "approve", "9c41e07b", "discount=10").Says(t, "form as JSON")
	invoke(t, "", "run", "approve", "--reject", "9c41e07b", "ask", "why=late").Says(t, "form as JSON")
}
