package e2e

import (
	"errors"
	"fmt"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// bombSource is a part of sharedGuest whose task creates many more tasks of the same kind.
const bombSource = `package main

import (
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

var _ = guest.Handle("bomb", func(ctx *guest.Context, _ int) (int, error) {
	var all []wire.Canvas
	for range 100 {
		all = append(all, canvas.S(".bomb", 1))
	}
	_, err := ctx.Spawn(canvas.Group(all...))
	return 0, err
})
`

// TestNamespace_stopsRunawayTasks runs a task that multiplies itself. A stop of
// its namespace must end it and survive a crash of the node. After the
// namespace is resumed, the task must end at its quota.
func TestNamespace_stopsRunawayTasks(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client()
	bad := c.WithNamespace("bad")
	if _, _, err := bad.Modules.PushFile(t.Context(), "bomb", sharedGuest(t)); err != nil {
		t.Fatal(err)
	}
	testnode.Push(t, c, guests.Noop)
	const limit = 600
	if _, err := c.Namespaces.Update(t.Context(), "bad", wire.NamespaceSettings{Quotas: map[string]*int64{"descendants": new(int64(limit))}}); err != nil {
		t.Fatal(err)
	}
	call := wire.Call{Task: "bomb.bomb", Input: windrow.JSON(1)}
	if _, err := bad.Tasks.Submit(t.Context(), call); err != nil {
		t.Fatal(err)
	}
	tasks := func() int64 {
		v, err := c.Namespaces.Get(t.Context(), "bad")
		if err != nil {
			t.Fatal(err)
		}
		return *v.Quotas["tasks"].Used
	}
	testnode.Poll(t, "tasks that create tasks", func() error {
		if n := tasks(); n < 100 {
			return fmt.Errorf("%d tasks", n)
		}
		return nil
	})
	if _, err := c.Namespaces.Stop(t.Context(), "bad", false); err != nil {
		t.Fatal(err)
	}
	var refused *windrow.APIError
	if _, err := bad.Tasks.Submit(t.Context(), call); !errors.As(err, &refused) || refused.Code != wire.CodeNamespaceStopped {
		t.Errorf("a stopped namespace answers %v", err)
	}
	running := func() error {
		v, err := c.Namespaces.Get(t.Context(), "bad")
		if err == nil && *v.Quotas["running"].Used > 0 {
			err = fmt.Errorf("%d tasks run", *v.Quotas["running"].Used)
		}
		return err
	}
	testnode.Poll(t, "the end of all attempts", running)
	before := tasks()
	n.Kill()
	n.Start()
	c = n.Client()
	if _, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "noop.main"}); err != nil {
		t.Errorf("another namespace: %v", err)
	}
	if err := running(); err != nil || tasks() != before {
		t.Errorf("after a restart: %v, %d tasks, before %d", err, tasks(), before)
	}
	if _, err := c.Namespaces.Resume(t.Context(), "bad"); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the end of the tasks at their quota", func() error {
		if n := tasks(); n > limit+1 {
			t.Fatalf("%d tasks, though the quota is %d", n, limit)
		} else if n > 0 {
			return fmt.Errorf("%d tasks", n)
		}
		return nil
	})
}

// TestNamespace_stopRevokes verifies that a stop with revoke leaves no
// unfinished work.
func TestNamespace_stopRevokes(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t)
	c := n.Client().WithNamespace("bad")
	testnode.Push(t, c, guests.Sleep)
	later := wire.Call{Task: "sleep.main", Countdown: windrow.After(3600e9)}
	if _, err := c.Tasks.SubmitBatch(t.Context(), []wire.Call{later, later, {Task: "sleep.main", Input: windrow.JSON("60000")}}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Runs.Submit(t.Context(), canvas.Chain(canvas.Sig(later), canvas.S("sleep.main"))); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Namespaces.Stop(t.Context(), "bad", true); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the end of all tasks", func() error {
		v, err := c.Namespaces.Get(t.Context(), "bad")
		if err == nil && *v.Quotas["tasks"].Used > 0 {
			err = fmt.Errorf("%d tasks are left", *v.Quotas["tasks"].Used)
		}
		return err
	})
}
