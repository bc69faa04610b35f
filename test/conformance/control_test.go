package conformance

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// TestCancelledCanvases cancels random canvases at random times. As in Celery,
// finished tasks keep their state, and all others are revoked. In addition,
// nothing new starts, including callbacks.
func TestCancelledCanvases(t *testing.T) {
	t.Parallel()
	r := startGated(t)
	rapid.Check(t, func(rt *rapid.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		c := drawCanvas(rt, 40)
		started, err := r.client.Runs.Submit(ctx, c)
		if err != nil {
			rt.Fatalf("%s: %v", show(c), err)
		}
		order := drawOrder(rt)
		r.advance(ctx, order, rapid.IntRange(0, 20).Draw(rt, "steps"), started.ID)
		paused := rapid.IntRange(0, 3).Draw(rt, "pause") == 0
		if paused {
			_, err = r.client.Runs.Pause(ctx, started.ID)
		}
		ended := isRefused(err)
		if _, err := r.client.Runs.Cancel(ctx, started.ID); isRefused(err) {
			ended = true
		} else if err != nil {
			rt.Fatal(err)
		}
		if drawRestart(rt) {
			r.restart(order)
		}
		r.advance(ctx, order, math.MaxInt, started.ID)
		if ended {
			if err := checkRun(ctx, r.client, started.ID, &c); err != nil {
				rt.Fatal(err)
			}
			return
		}
		if err := checkCancelled(ctx, r.client, started.ID, &c); err != nil {
			rt.Fatal(err)
		}
	})
}

func isRefused(err error) bool {
	var e *windrow.APIError
	return errors.As(err, &e) && e.Code == wire.CodeAlreadyEnded
}

// checkCancelled compares the tasks of a cancelled run with the model.
func checkCancelled(ctx context.Context, c *windrow.Client, id string, of *wire.Canvas) error {
	want := play(of)
	run, err := c.Runs.Get(ctx, id)
	if err != nil {
		return err
	}
	if run.State != "cancelled" {
		return fmt.Errorf("%s\nthe run: %s", show(of), run.State)
	}
	tasks, err := windrow.Collect(c.Runs.Tasks(ctx, id), 0)
	if err != nil {
		return err
	}
	names := map[string]string{}
	for _, t := range tasks {
		names[t.TaskID] = t.Node
	}
	for _, t := range tasks {
		e := want.Elements[t.Node]
		switch {
		case t.State == "revoked":
		case t.State != e.State:
			return fmt.Errorf("%s\n%s: %s, want %s or revoked", show(of), t.Node, t.State, e.State)
		case t.State == "success" && !reflect.DeepEqual(plain(names, t.Result), e.Result):
			return fmt.Errorf("%s\n%s gave %s, want %s", show(of), t.Node, t.Result, show(e.Result))
		}
	}
	if len(tasks) != len(want.order) {
		return fmt.Errorf("%s\n%d tasks, want %d", show(of), len(tasks), len(want.order))
	}
	return nil
}

// TestLabels verifies that all tasks in a canvas inherit its labels, including
// callbacks. A task's own labels take precedence.
func TestLabels(t *testing.T) {
	t.Parallel()
	client := newClient(t)
	own := canvas.Sig(wire.Call{Task: "echo.main", Labels: map[string]string{"a": "own", "b": "2"}, Link: []wire.Canvas{echo}})
	c := link(chain(group(own, canvas.Map(echo, []int{1})), echo), echo)
	c.Labels = map[string]string{"a": "1"}
	started, err := client.Runs.SubmitWait(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	outer, inner := map[string]string{"a": "1"}, map[string]string{"a": "own", "b": "2"}
	want := map[string]map[string]string{"chain-0-group-0": inner, "chain-0-group-0-link-0": inner, "chain-0-group-1-map-0": outer, "chain-1": outer,
		"chain-link-0": outer}
	for x, err := range client.Runs.Tasks(t.Context(), started.ID) {
		if err != nil {
			t.Fatal(err)
		}
		task, err := client.Tasks.Get(t.Context(), x.TaskID)
		if err != nil {
			t.Fatal(err)
		}
		if !maps.Equal(task.Labels, want[x.Node]) {
			t.Errorf("%s has %v, want %v", x.Node, task.Labels, want[x.Node])
		}
		delete(want, x.Node)
	}
	if len(want) > 0 {
		t.Errorf("missing: %v", want)
	}
}

// TestRefusals submits invalid canvases.
func TestRefusals(t *testing.T) {
	t.Parallel()
	client := newClient(t)
	deep := one
	for range 70 {
		deep = group(deep)
	}
	for name, c := range map[string]wire.Canvas{
		"an empty chain":           chain(),
		"an empty chain inside":    group(one, chain()),
		"an unknown task":          chain(one, canvas.S("echo.other")),
		"a starmap with an input":  canvas.Starmap(one, [][]any{{1}}),
		"a starmap of no lists":    {Starmap: canvas.Map(echo, []int{1}).Map},
		"chunks of nothing":        canvas.Chunks(echo, [][]any{{1}}, 0),
		"callbacks of a map's own": canvas.Map(link(echo, echo), []int{1}),
		"too deep a nesting":       deep,
	} {
		_, err := client.Runs.Submit(t.Context(), c)
		var e *windrow.APIError
		if !errors.As(err, &e) || e.Status/100 != 4 {
			t.Errorf("%s: %v", name, err)
		}
	}
}
