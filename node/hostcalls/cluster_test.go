package hostcalls

import (
	"errors"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
)

func TestHostCalls_needAnAttempt(t *testing.T) {
	r, err := replica.Open(replica.Options{Store: store.Options{Dir: t.TempDir()}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	module := &command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00", Attributes: command.Attributes{Tasks: []string{"main"}}}
	waiting := queue.ID{1}
	submit := &command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")},
		List: []command.Call{{ID: waiting, Payload: (&queue.Payload{}).Append(nil)}}}}
	r.Apply(1, 1, command.EncodeBatch(1e18, command.Encode(module), command.Encode(submit)))

	calls := clusterCalls{server: server.New(server.Config{Replica: r})}
	if task, ok := calls.attempt(waiting, queue.Fence{}); ok || task.ID != waiting {
		t.Errorf("a worker acts for the waiting task %v: %v", task.ID, ok)
	}
	if err := calls.ChangeState(t.Context(), queue.ID{}, queue.Fence{}, "a", nil); !errors.Is(err, errNotCurrent) {
		t.Errorf("a change of the state without a task: %v", err)
	}
}
