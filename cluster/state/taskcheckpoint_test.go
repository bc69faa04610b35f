package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

func TestWhatATaskKeeps(t *testing.T) {
	r := newRig(t)
	s := r.worker("w", 1)
	first := r.submit(1, func(q *queue.Spec, _ *command.Call) {
		q.Retry = queue.Retry{Given: true, Max: 2, Backoff: 1e9, FactorMil: 1000, MaxBackoff: 1e9, Jitter: queue.JitterNone}
	}).Effects.Assigned[0]
	kept := func() string { return string(r.sink[string(keys.TaskCheckpoint(id(1)))]) }
	r.do(&command.SaveTaskCheckpoint{ID: id(1), Fence: first.Fence, Value: []byte("1")})
	r.do(&command.SaveTaskCheckpoint{ID: id(1), Fence: first.Fence, Value: []byte("2")})
	r.complete(s, first, failed(queue.ErrTrap))
	r.now += 1e9
	second := r.entry(&command.Continue{}).Effects.Assigned
	if len(second) != 1 || kept() != "2" {
		t.Fatalf("%d attempts follow, and %q is kept", len(second), kept())
	}
	if x := r.entry(&command.SaveTaskCheckpoint{ID: id(1), Fence: first.Fence, Value: []byte("3")}).Results[0]; x.Code != command.CodeSession || kept() != "2" {
		t.Errorf("an attempt that has ended is heard: %+v", x)
	}
	r.m.WriteChanges()
	loaded := New(r.sink)
	if err := loaded.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	for _, m := range []*Machine{r.m, loaded} {
		if keeps, present := m.HasTaskCheckpoint(id(1), second[0].Fence); !keeps || !present {
			t.Errorf("keeps %v, present %v", keeps, present)
		}
		if keeps, present := m.HasTaskCheckpoint(id(1), first.Fence); keeps || present {
			t.Errorf("an attempt that has ended reads")
		}
	}
	r.complete(s, second[0], queue.Outcome{OK: true, Started: 1, Finished: 2})
	if kept() != "" {
		t.Errorf("%s outlives the task", kept())
	}
}
