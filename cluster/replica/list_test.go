package replica

import (
	"encoding/binary"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// A page ends after a number of records. So a list that has its old tasks on the first page, and no cursor, has not read the newer ones.
func TestTasks_needOnePageBehindManyOthers(t *testing.T) {
	r := newRig(t)
	var last queue.ID
	submit := func(namespace, name string, n int) {
		spec := queue.DefaultSpec(namespace, "mod", "main")
		spec.Queue = name
		calls := command.Calls{Specs: []queue.Spec{spec}}
		for range n {
			binary.BigEndian.PutUint32(last[:], binary.BigEndian.Uint32(last[:])+1)
			calls.List = append(calls.List, command.Call{ID: last, Payload: (&queue.Payload{}).Append(nil)})
		}
		r.do(&command.Submit{Namespace: namespace, Calls: calls})
	}
	want := func(n int, namespace, name string, states ...queue.State) {
		t.Helper()
		if err := r.Checkpoint(t.Context()); err != nil {
			t.Fatal(err)
		}
		items, next, err := r.Tasks(t.Context(), queue.Filter{Namespace: namespace, Queue: name, States: states, Limit: 10})
		if err != nil || len(items) != n || !next.IsZero() {
			t.Errorf("%s/%s %v: %d tasks instead of %d, cursor %s, error %v", namespace, name, states, len(items), n, next, err)
		}
	}
	for _, namespace := range []string{"large", "small"} {
		r.do(&command.PutDocument{Kind: command.KindModule, Namespace: namespace, Name: "mod", Digest: "sha256:00",
			Attributes: command.Attributes{Tasks: []string{"main"}}})
		submit(namespace, "served", 2)
		submit(namespace, "rare", 3)
	}
	r.do(&command.OpenSession{Worker: "w", Queues: []string{"served"}})
	r.do(&command.SetLimit{Session: r.Machine().Workers()[0].Session, Seq: 1, Running: 10})

	const batch = 500
	for range visits/batch + 1 {
		submit("large", "backlog", batch)
	}
	want(2, "large", "", queue.Received, queue.Started)
	want(3, "large", "rare", queue.Pending)
	want(5, "small", "", queue.Pending, queue.Received)

	backlog, _ := r.Machine().TasksIfFew("large", "backlog", 2*visits)
	for i := range backlog {
		r.do(&command.Revoke{Namespace: "large", ID: backlog[i].ID})
	}
	want(5, "large", "", queue.Pending, queue.Received, queue.Retrying, queue.Deferred)
}
