package api

import (
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// told contains the text of docs/reference/events.md for the event of each task state.
// silent contains the reason for each state without an event.
var told = map[queue.State]string{
	queue.Pending: "The task waits for its start time, its turn, a limit or a slot. " +
		"Sent after the submission, after the delay before a retry, and if a worker was lost or returned the task.",
	queue.Received:       "The task was assigned to a worker.",
	queue.Retrying:       "An attempt failed, and another one follows. `error` is the error type.",
	queue.Success:        "The task succeeded, and its result is available.",
	queue.Failure:        "The task failed or became a dead letter. `error` is the error type.",
	queue.Deferred:       "The task waits without a slot, for its children or for a time. It continues as `task.pending`.",
	queue.Revoked:        "The task was revoked, or did not start before its `expires`.",
	queue.Skipped:        "In a run: the task was skipped, for example by its trigger rule.",
	queue.LateEvent:      "In a workflow run: the step missed its `deadline`, and continues.",
	queue.ApprovalEvent:  "In a workflow run: an approval waits for a person. `subject` is the question.",
	queue.UpstreamFailed: "In a run: the task cannot run because an upstream task failed.",
}

// runTold contains the text of docs/reference/events.md for the event of each run state.
var runTold = map[workflow.RunState]string{
	workflow.Queued:    "A workflow run was accepted and waits for its turn.",
	workflow.Running:   "The run was accepted, and its first tasks start.",
	workflow.Success:   "The run succeeded, and its result is available.",
	workflow.Failed:    "The run has ended and failed.",
	workflow.Cancelled: "The run was cancelled, and all of its tasks have ended.",
}

// scheduleTold contains the text of docs/reference/events.md for the events of schedules.
var scheduleTold = map[entry.ScheduleEvent]string{
	entry.EventFired:   "A run started, for a tick or by hand.",
	entry.EventSkipped: "The rule in `overlap` skipped a tick. `run_id` is the run that is still running.",
	entry.EventMissed:  "Ticks were missed, and no runs follow for them.",
	entry.EventFailed:  "The run of a tick could not start. `error` is the error code.",
}

var silent = map[queue.State]string{
	queue.Started: "an observation of the leader, which is not committed",
	queue.Removed: "of workflows, which this version has not",
}

const eventsFile = "../docs/reference/events.md"

// TestEventsDoc compares docs/reference/events.md with the states in the code and with
// wire.Event.
func TestEventsDoc(t *testing.T) {
	var types strings.Builder
	types.WriteString("| Type | Meaning |\n| --- | --- |\n")
	for s := queue.Pending; s.String() != ""; s++ {
		says, why := told[s], silent[s]
		if (says == "") == (why == "") {
			t.Errorf("%s is to be either told or silent", s)
		}
		if says != "" {
			fmt.Fprintf(&types, "| `task.%s` | %s |\n", s, says)
		}
	}
	for s := workflow.Queued; s.String() != "" && s <= workflow.Cancelled; s++ {
		fmt.Fprintf(&types, "| `run.%s` | %s |\n", s, runTold[s])
	}
	fmt.Fprintf(&types, "| `run.%s` | A workflow run missed its `deadline`, and continues. |\n", workflow.EventLate)
	for e := entry.EventFired; e <= entry.EventFailed; e++ {
		fmt.Fprintf(&types, "| `schedule.%s` | %s |\n", e, scheduleTold[e])
	}
	fmt.Fprintf(&types, "| `%s` | Events after the requested id are no longer stored. `after` is the id to continue from. |\n", wire.EventReset)

	found, err := comments("../sdk/wire") // not the embedded ones, which -update changes
	if err != nil {
		t.Fatal(err)
	}
	var about map[string]string
	if err := json.Unmarshal(found, &about); err != nil {
		t.Fatal(err)
	}
	var fields strings.Builder
	fields.WriteString("| Field | Meaning |\n| --- | --- |\n")
	event := reflect.TypeFor[wire.Event]()
	for i := range event.NumField() {
		name, options, _ := strings.Cut(event.Field(i).Tag.Get("json"), ",")
		says := about["Event."+name]
		if options == "omitempty" {
			says += " (optional)"
		}
		fmt.Fprintf(&fields, "| `%s` | %s |\n", name, says)
	}

	have, err := os.ReadFile(eventsFile)
	if err != nil {
		t.Fatal(err)
	}
	page := string(have)
	for part, want := range map[string]string{"types": types.String(), "fields": fields.String()} {
		begin, end := "<!-- "+part+": go test ./api -update -->\n", "<!-- end -->\n"
		head, rest, found := strings.Cut(page, begin)
		_, tail, closed := strings.Cut(rest, end)
		if !found || !closed {
			t.Fatalf("%s has no place for the %s", eventsFile, part)
		}
		page = head + begin + want + end + tail
	}
	current(t, eventsFile, []byte(page))
}
