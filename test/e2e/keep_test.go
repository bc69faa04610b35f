package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// keepSource is a job that never ends, unless a later attempt continues it.
const keepSource = `package main

import (
	"errors"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
)

type done struct{ Steps int }

// count counts until its attempt is lost. The next attempt returns the number from which it
// continues.
var _ = guest.Handle("count", func(ctx *guest.Context, _ any) (int, error) {
	var d done
	if ok, err := ctx.LoadCheckpoint(&d); ok || err != nil {
		return d.Steps, err
	}
	for {
		time.Sleep(time.Millisecond)
		d.Steps++
		if err := ctx.Checkpoint(d); err != nil {
			return 0, err
		}
		if err := ctx.Progress(d); err != nil {
			return 0, err
		}
	}
})

// limits finds out what may be kept, and forgets it.
var _ = guest.Handle("limits", func(ctx *guest.Context, _ any) (string, error) {
	var text string
	switch ok, err := ctx.LoadCheckpoint(&text); {
	case err != nil:
		return "", err
	case ok:
		if err := ctx.Checkpoint(nil); err != nil {
			return "", err
		}
		if ok, err := ctx.LoadCheckpoint(&text); ok || err != nil {
			return "", errors.New("it is not forgotten")
		}
		return text, nil
	}
	if err := ctx.Checkpoint(strings.Repeat("x", 64<<10)); !errors.Is(err, guest.ErrTooLarge) {
		return "", guest.Fatal(errors.New("too much is kept"))
	}
	if err := ctx.Checkpoint("small"); err != nil {
		return "", err
	}
	return "", guest.Retry(errors.New("once more"), 0)
})
`

// counting starts a long job and waits until it has reported some progress. It
// returns that progress.
func counting(t *testing.T, c *windrow.Client) (id, worker string, told int) {
	t.Helper()
	if _, _, err := c.Modules.PushFile(t.Context(), "keeper", sharedGuest(t)); err != nil {
		t.Fatal(err)
	}
	s, err := c.Tasks.Submit(t.Context(), wire.Call{Task: "keeper.count"})
	if err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "the job to come some way", func() error {
		task, err := c.Tasks.Get(t.Context(), s.ID)
		if err != nil {
			return err
		}
		var d struct{ Steps int }
		if task.Progress != nil {
			if err := json.Unmarshal(task.Progress, &d); err != nil {
				return err
			}
		}
		if d.Steps < 50 {
			return fmt.Errorf("it is at step %d", d.Steps)
		}
		worker, told = task.Worker, d.Steps
		return nil
	})
	return s.ID, worker, told
}

func wentOn(t *testing.T, c *windrow.Client, id string, told int) {
	t.Helper()
	got, err := c.Tasks.Wait(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	var from int
	if err := json.Unmarshal(got.Result, &from); err != nil || from < told {
		t.Errorf("%s: it continued from %s after it had reported step %d: %+v", got.State, got.Result, told, got.Error)
	}
}

// TestKeptOutlivesTheNode kills the only node while an attempt saves
// checkpoints.
func TestKeptOutlivesTheNode(t *testing.T) {
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client()
	id, _, told := counting(t, c)
	n.Kill()
	n.Start()
	wentOn(t, c, id, told)
	got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "keeper.limits", Retry: &wire.Retry{Max: 2}})
	if err != nil || string(got.Result) != `"small"` {
		t.Errorf("%+v, %v", got, err)
	}
}

// TestKeptOutlivesTheWorker kills a worker while an attempt on it saves
// checkpoints.
func TestKeptOutlivesTheWorker(t *testing.T) {
	t.Parallel()
	cluster := testnode.NewCluster(t, 1, "--role", "server")
	workers := []*testnode.Node{cluster.AddWorker(), cluster.AddWorker()}
	c := cluster.Client()
	id, worker, told := counting(t, c)
	i := slices.Index([]string{"w1", "w2"}, worker)
	if i < 0 {
		t.Fatalf("the job runs on %q", worker)
	}
	workers[i].Kill()
	wentOn(t, c, id, told)
}
