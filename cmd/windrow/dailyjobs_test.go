package main

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestDailyJobs(t *testing.T) {
	item := wire.Task{ID: idA, Task: "billing.collect", Arguments: "customer_id=4711", State: wire.StateFailure, Queue: "default", Attempt: 1,
		CreatedAt: before(time.Hour), Error: &wire.Error{Type: "KeyError", Message: "'code'"}}
	each := wire.RunTask{Node: "collect", WorkflowTaskFields: wire.WorkflowTaskFields{Runs: []string{"items"}}}
	canned{
		"GET /v1/tasks?limit=51&q=4711":                          list(item),
		"GET /v1/runs/9c41e07b/tasks":                            list(wire.RunTask{Node: "report"}, each),
		"GET /v1/runs/9c41e07b":                                  wire.Run{},
		"GET /v1/runs/items":                                     wire.Run{},
		"GET /v1/runs/items/tasks":                               list(wire.RunTask{Node: "map-0", TaskID: idA, Attempt: 1}),
		"GET /v1/tasks/" + idA:                                   item,
		"GET /v1/tasks/" + idA + "/logs":                         "charging\n",
		"POST /v1/tasks/dismiss":                                 wire.Dismissed{Dismissed: 3},
		"POST /v1/runs/9c41e07b/tasks/ask/answer?approved=false": wire.Started{ID: idB, State: wire.RunRunning},
	}.serve(t)
	for name, args := range map[string][]string{
		"task-search":   {"task", "list", "--search", "4711"},
		"task-dismiss":  {"task", "dismiss", "--cause", cause},
		"run-logs":      {"run", "logs", "9c41e07b"},
		"run-logs-step": {"run", "logs", "9c41e07b", "colect"},
		"run-reject":    {"run", "reject", "9c41e07b", "ask"},
	} {
		t.Run(name, func(t *testing.T) { invoke(t, "", args...).golden(t, name) })
	}
}

func TestFlags_refuseASecondValue(t *testing.T) {
	canned{"GET /v1/tasks?limit=51&q=a%3D1+b%3D2": list[wire.Task]()}.serve(t)
	invoke(t, "", "task", "list", "--search", "a=1", "--search=b=2").says(t, "--search takes one value")
	invoke(t, "", "task", "retry", "--cause", cause, "--cause", "other").says(t, "--cause takes one value")
	invoke(t, "", "task", "list", "--search", "a=1 b=2", "-o", "json", "-o", "table").says(t, `--search "2"`)
}

func TestDismiss_saysWhereToLookIfNothingMatches(t *testing.T) {
	canned{"POST /v1/tasks/dismiss": wire.Dismissed{}}.serve(t)
	invoke(t, "", "task", "dismiss", "--cause", cause).says(t, "windrow status")
}

func TestApprove_namesTheFix(t *testing.T) {
	canned{"GET /v1/runs/9c41e07b": map[string]string{"id": idB}}.serve(t)
	invoke(t, "", "run", "approve", "9c41e07b").says(t, "no step of this run waits")
	invoke(t, "", "run", "approve", "9c41e07b", "discount=10").says(t, "form as JSON")
	invoke(t, "", "run", "reject", "9c41e07b", "ask", "why=late").says(t, "form as JSON")
}

func TestTimeline_keepsStepsFromBeforeARetryInTheirPlace(t *testing.T) {
	run := wire.Run{CreatedAt: before(8 * time.Second), FinishedAt: before(0)}
	run.StartedAt, run.Cleared = before(4*time.Second), true
	chart := newChart(&run, time.Time{}, 8)
	for want, step := range map[string]wire.RunTask{
		"░█":       {StartedAt: before(7 * time.Second), FinishedAt: before(6 * time.Second)},
		"    ░███": {StartedAt: before(3 * time.Second), FinishedAt: before(0)},
	} {
		if got := chart.bar(&step, readyAt(&run, &step)); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
