package api_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// arguments fails to read the arguments of tasks while it has an error.
type arguments struct {
	tasks.Backend
	err error
}

func (a *arguments) Arguments(ctx context.Context, id queue.ID) (queue.Payload, error) {
	if a.err != nil {
		return queue.Payload{}, a.err
	}
	return a.Backend.Arguments(ctx, id)
}

// A replayed task of a run has the arguments that its run gave it. If they are
// no longer stored, it is not replayed.
func TestReplayOfARunsTask(t *testing.T) {
	t.Parallel()
	var given arguments
	b := start(t, func(c *api.Config) { given.Backend, c.Backends.Tasks = c.Backends.Tasks, &given })
	id := b.canvas(`{"chain":[{"task":"etl.load"},{"task":"etl.load","args":[1],"max_deliveries":1}]}`).Plus(2)
	b.succeed(id.Run().Plus(1), "7")
	b.node.Assign(t, id).Lose()
	body := fmt.Sprintf(`{"ids":["%s"]}`, id)
	for _, c := range []struct {
		err    error
		status int
		code   string
	}{
		{errors.New("the result of a task is not here"), 409, "conflict"},
		{&queue.PermanentError{Err: &queue.Error{Type: queue.ErrInputTooLarge}}, 409, "conflict"},
		{fmt.Errorf("%w: large values", endpoint.ErrBusy), 503, "busy"},
		{fmt.Errorf("keep: %w", endpoint.ErrDiskFull), 507, "disk_full"},
	} {
		given.err = c.err
		b.do("POST", "/v1/queues/default/dead/replay", body).problem(c.status, c.code)
	}
	if n := len(b.tasks()); n != 2 {
		t.Fatalf("%d tasks", n)
	}
	given.err = nil
	var done wire.Replayed
	b.do("POST", "/v1/queues/default/dead/replay", body).ok(200, &done)
	if len(done.Replayed) != 1 {
		t.Fatalf("%+v", done)
	}
	again, _ := queue.ParseID(done.Replayed[0])
	if p := b.stored(again).Payload; string(p.Args) != "[7,1]" {
		t.Errorf("it is given %+v", p)
	}
}
