package inprocess

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// Assignment is a task that a test has taken as its worker. The test must end it within two minutes,
// because it sends no heartbeats.
type Assignment struct {
	t       testing.TB
	n       *Node
	id      queue.ID
	fence   queue.Fence
	session queue.Fence
}

// Assign waits until a task is ready, and takes it. No real worker may serve its queue. The other
// ready tasks of the queue are assigned, too, until the assignment ends.
func (n *Node) Assign(t testing.TB, id queue.ID) *Assignment {
	t.Helper()
	a := &Assignment{t: t, n: n, id: id}
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(readyWithin); time.Now().Before(deadline); <-tick.C {
		v, ok := n.Server().Machine().Task(id)
		if !ok || v.State != queue.Pending && v.State != queue.Retrying {
			continue
		}
		a.session = a.do(&command.OpenSession{
			Worker: "test-" + id.String(), Queues: []string{v.Spec.Queue}, Namespaces: []string{v.Spec.Namespace}, Timeout: int64(readyWithin),
		}).Session
		a.do(&command.SetLimit{Session: a.session, Seq: 1, Running: 1000})
		v, _ = n.Server().Machine().Task(id)
		if v.State == queue.Received {
			a.fence = v.Fence
			return a
		}
		a.do(&command.EndSession{Session: a.session, Reason: command.ReasonLeft})
	}
	t.Fatalf("task %s was not assigned", id)
	return nil
}

// Complete reports the outcome of the attempt.
func (a *Assignment) Complete(o queue.Outcome) {
	a.t.Helper()
	result := command.TaskResult{ID: a.id, Fence: a.fence, Outcome: o}
	if o.Blob != "" {
		result.Blobs = []string{o.Blob}
	}
	a.do(&command.Complete{Session: a.session, Results: []command.TaskResult{result}})
	a.do(&command.EndSession{Session: a.session, Reason: command.ReasonLeft})
}

// Lose ends the session during the attempt. A task with max_deliveries 1 becomes a dead letter.
func (a *Assignment) Lose() {
	a.t.Helper()
	a.do(&command.EndSession{Session: a.session, Begun: []queue.Fence{a.fence}, Reason: command.ReasonLeft})
}

func (a *Assignment) do(c command.Command) command.Result {
	a.t.Helper()
	r, _, err := a.n.Server().Propose(a.t.Context(), c)
	if err != nil || r.Code != command.OK || len(r.Refused) > 0 {
		a.t.Fatalf("%T: %+v, %v", c, r, err)
	}
	return r
}
