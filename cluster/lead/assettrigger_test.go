package lead_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// waitFor creates a schedule that runs a workflow after events of assets.
func (f *flows) waitFor(name, flow, rule string, overlap command.Overlap) {
	f.t.Helper()
	var r workflow.AssetRule
	if err := json.Unmarshal([]byte(rule), &r); err != nil {
		f.t.Fatal(err)
	}
	plan := command.NewRun{Kind: command.KindWorkflow, Workflow: flow,
		Meta: []byte(`{"workflow":"` + flow + `","type":"scheduled","params":{"n":9007199254740993}}`), Assets: r.Names()}
	body := `{"workflow":"` + flow + `","assets":` + rule + `}`
	f.do(&command.PutDocument{Kind: command.KindSchedule, Namespace: "default", Name: name, Digest: body, Body: []byte(body),
		Attributes: command.Attributes{Overlap: overlap, RunTemplate: codec.Encode(&plan)}})
}

func (f *flows) tell(asset, extra string) {
	f.t.Helper()
	f.do(&command.RecordAssetEvent{Namespace: "default", Name: asset, Extra: []byte(extra)})
}

// begun returns the runs of a workflow, newest first, with the events that
// started them.
func (f *flows) begun(flow string) (list []decide.Meta, events [][]event) {
	f.t.Helper()
	runs, _, err := f.replica.Runs(context.Background(), workflow.Filter{Namespace: "default", Workflow: flow, Limit: 1000})
	if err != nil {
		f.t.Fatal(err)
	}
	for i := range runs {
		var m decide.Meta
		var told []event
		if err := json.Unmarshal(runs[i].Meta, &m); err != nil {
			f.t.Fatal(err)
		}
		if err := json.Unmarshal(m.Events, &told); err != nil {
			f.t.Fatalf("%s: %v", runs[i].Meta, err)
		}
		list, events = append(list, m), append(events, told)
	}
	return list, events
}

type event struct {
	Asset  string
	Number uint64
	Extra  json.RawMessage
	RunID  string `json:"run_id"`
}

// until waits until is returns true.
func until(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !is(); pass(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("in a minute there was no ", what)
		}
	}
}

func (f *flows) heard(name string) int64 {
	v, _ := f.replica.Machine().Schedule(workflow.ScheduleName{Namespace: "default", Name: name})
	return v.EventsSince
}

// A run that needs events of two assets starts once, even if the leader changes
// between the events.
func TestAssetsBeginARunAfterAChangeOfLeader(t *testing.T) {
	f := newFlows(t)
	f.put("report", step{name: "a", rules: `{"call":{"input":"${run.events.map(e, e.extra)}"}}`, own: true})
	f.waitFor("both", "report", `{"all":["sales","stock"]}`, command.OverlapAllow)
	f.tell("sales", "1")
	f.tell("sales", "2")
	f.stop()
	f.tell("stock", `{"rows":3}`)
	f.begin()
	until(t, "run", func() bool { runs, _ := f.begun("report"); return len(runs) == 1 })
	runs, events := f.begun("report")
	m := runs[0]
	if m.Type != "asset" || string(m.Params) != `{"n":9007199254740993}` || m.DataIntervalStart.Equal(m.DataIntervalEnd) ||
		!m.LogicalDate.Equal(m.DataIntervalEnd) || len(events[0]) != 3 {
		t.Errorf("%+v %+v", m, events)
	}
	v, _ := f.replica.Machine().Schedule(workflow.ScheduleName{Namespace: "default", Name: "both"})
	if _, nodes := f.await(v.LastRun); nodes != `a success [1,2,{"rows":3}]` {
		t.Error(nodes)
	}
	f.tell("stock", "4") // not enough without the other asset
	f.stop()
	f.begin()
	f.tell("sales", "5")
	until(t, "second run", func() bool { runs, _ := f.begun("report"); return len(runs) == 2 })
}

// Each event belongs to one run, even if the leader changes.
func TestEachEventIsForOneRun(t *testing.T) {
	f := newFlows(t)
	f.put("report", step{name: "a", input: "1"})
	f.waitFor("any", "report", `{"any":["sales","stock"]}`, command.OverlapBuffer)
	const rounds = 60
	for i := range rounds {
		f.tell([]string{"sales", "stock"}[i%2], fmt.Sprint(i))
		if i%7 == 0 {
			f.stop()
			f.begin()
		}
	}
	v, _ := f.replica.Machine().Asset(workflow.AssetName{Namespace: "default", Name: "stock"})
	until(t, "run for the last event", func() bool { return f.heard("any") > v.LastAt })
	count := func() map[string]int {
		seen := map[string]int{}
		_, events := f.begun("report")
		for _, run := range events {
			for _, e := range run {
				seen[fmt.Sprint(e.Asset, e.Number)]++
			}
		}
		return seen
	}
	until(t, "run for each event", func() bool { return len(count()) == rounds })
	for e, n := range count() {
		if n != 1 {
			t.Errorf("event %s is for %d runs", e, n)
		}
	}
}
