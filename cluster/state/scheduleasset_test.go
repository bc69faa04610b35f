package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/workflow"
)

func (r *scheduleRig) putAssets(digest string, names ...string) {
	plan, err := codec.Decode[command.NewRun](planOf("mod"))
	if err != nil {
		r.t.Fatal(err)
	}
	plan.Assets = names
	r.entry(&command.PutDocument{Kind: command.KindSchedule, Namespace: "default", Name: "s", Digest: digest, Body: []byte("{}"),
		Attributes: command.Attributes{Next: 1000, RunTemplate: codec.Encode(&plan)}})
}

func (r *scheduleRig) tell(name string) int64 {
	r.t.Helper()
	if got := r.entry(&command.RecordAssetEvent{Namespace: "default", Name: name}).Results[0]; got.Code != command.OK {
		r.t.Fatal(got)
	}
	v, _ := r.m.Asset(workflow.AssetName{Namespace: "default", Name: name})
	return v.LastAt
}

// An event starts only one run, however many proposals there are for it. The
// schedule's own ticks continue.
func TestEventsOfAssetsCountOnce(t *testing.T) {
	r := &scheduleRig{rig: newRig(t)}
	before := r.tell("a")
	r.putAssets("1", "a", "b")
	heard := r.view().EventsSince
	if heard <= before {
		t.Fatalf("events from %d on count, one came at %d before the schedule", heard, before)
	}
	first, last := r.tell("a"), r.tell("b")
	if first < heard || last <= first {
		t.Fatalf("events at %d and %d, waited for from %d on", first, last, heard)
	}
	events := func(from, to int64) command.Result {
		got, _ := r.fire(func(c *command.Fire) { c.EventsSince, c.Tick, c.Expected, c.Next = from, to, 0, 0 })
		return got
	}
	if got := events(heard, last); got.Code != command.OK || len(got.IDs) != 1 {
		t.Fatal(got)
	}
	if got := events(heard, last); got.Code != command.CodeConflict {
		t.Errorf("the same events again: %+v", got)
	}
	if got := events(last+1, last+1); got.Code != command.CodeConflict {
		t.Errorf("an event that was not: %+v", got)
	}
	if v := r.view(); v.Fired != 1 || v.Next != 1000 || v.EventsSince != last+1 {
		t.Errorf("%+v", v)
	}
}

// A change of a schedule determines whether earlier events still count.
func TestEventsOfAssetsThatCount(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(*scheduleRig)
		kept bool
	}{
		"another definition with the same assets": {func(r *scheduleRig) { r.putAssets("2", "a", "b") }, true},
		"other assets": {func(r *scheduleRig) { r.putAssets("2", "a") }, false},
		"a pause": {func(r *scheduleRig) {
			r.entry(&command.ControlSchedule{Namespace: "default", Name: "s", Pause: true})
			r.entry(&command.ControlSchedule{Namespace: "default", Name: "s", Keep: true})
		}, false},
		"another asset is dropped": {func(r *scheduleRig) {
			r.entry(&command.DeleteDocument{Kind: command.KindAsset, Namespace: "default", Name: "b"})
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := &scheduleRig{rig: newRig(t)}
			r.putAssets("1", "a", "b")
			at := r.tell("a")
			c.do(r)
			if v := r.view(); (v.EventsSince <= at) != c.kept {
				t.Errorf("an event at %d, those from %d on count", at, v.EventsSince)
			}
		})
	}
}

// New events are later than all earlier ones, including those of deleted
// assets.
func TestEventsGoOnAfterADrop(t *testing.T) {
	r := newScheduleRig(t, command.OverlapAllow)
	var last int64
	for range 2 * asset.KeptEvents {
		last = r.tell("a")
	}
	drop := &command.DeleteDocument{Kind: command.KindAsset, Namespace: "default", Name: "a"}
	if got := r.entry(drop).Results[0]; got.Code != command.OK {
		t.Fatal(got)
	}
	if got := r.entry(drop).Results[0]; got.Code != command.CodeNotFound {
		t.Errorf("dropped twice: %+v", got)
	}
	r.m.WriteChanges()
	r.m = emptyLike(r.m, r.sink)
	if err := r.m.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	if at := r.tell("a"); at <= last {
		t.Errorf("an event at %d after one at %d", at, last)
	}
}
