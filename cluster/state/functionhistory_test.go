package state

import (
	"fmt"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

func TestFunctionHistory_isBoundedAndOutlivesTheTask(t *testing.T) {
	r := newFunctionRig(t)
	for range queue.MaxHistory {
		r.waits(queue.Deferral{After: 1e9})
		r.after(2e9)
	}
	r.waits(queue.Deferral{Signals: []string{"stop", "paid"}})
	r.do(&command.SignalTask{Namespace: r.state(1).Spec.Namespace, ID: r.id, Name: "paid", Value: []byte("1")})
	r.waits(queue.Deferral{After: 1e9}, 7)
	r.after(2e9)
	r.waits(queue.Deferral{Wait: []queue.ID{childID(7)}})
	r.finish(childID(7).Plus(1), queue.Outcome{OK: true})
	r.finish(r.id, queue.Outcome{OK: true})

	h := r.state(1).History
	var got []string
	for _, e := range h.Events[queue.MaxHistory-5:] {
		got = append(got, fmt.Sprintf("%s(%s) %s", e.Kind, e.Signal, e.Outcome))
	}
	want := []string{"sleep() done", "wait_signal(paid) done", "start_children() done", "wait_children() timeout", "wait_children() done"}
	if !slices.Equal(got, want) || h.Omitted != 4 || h.Waits != queue.MaxHistory+3 {
		t.Errorf("got %q after %d waits, with %d omitted", got, h.Waits, h.Omitted)
	}
}
