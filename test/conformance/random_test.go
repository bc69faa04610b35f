package conformance

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"pgregory.net/rapid"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// drawing generates random canvases with a limited number of tasks.
type drawing struct {
	t    *rapid.T
	left int
}

func drawCanvas(t *rapid.T, tasks int) wire.Canvas {
	d := &drawing{t: t, left: tasks}
	return d.canvas(4)
}

func (d *drawing) pick(label string, options ...string) string {
	return rapid.SampledFrom(options).Draw(d.t, label)
}

func (d *drawing) canvas(depth int) wire.Canvas {
	kind := "task"
	if depth > 0 && d.left > 2 {
		kind = d.pick("kind", "task", "task", "chain", "chain", "group", "group", "chord", "map", "starmap", "chunks")
	}
	var c wire.Canvas
	switch kind {
	case "task":
		c = canvas.Sig(d.call())
	case "chain":
		c = canvas.Chain(d.list(1, depth)...)
	case "group":
		c = canvas.Group(d.list(0, depth)...)
	case "chord":
		c = canvas.Chord(d.list(0, depth), d.canvas(depth-1))
	default:
		c = d.mapped(kind)
	}
	if depth > 0 && d.left > 0 && d.pick("linked", "no", "no", "no", "yes") == "yes" {
		c = canvas.Link(c, d.canvas(depth-2))
	}
	if depth > 0 && d.left > 0 && d.pick("error linked", "no", "no", "yes") == "yes" {
		c = canvas.LinkError(c, d.canvas(depth-2))
	}
	return c
}

func (d *drawing) list(least, depth int) []wire.Canvas {
	var of []wire.Canvas
	for range rapid.IntRange(least, 4).Draw(d.t, "length") {
		if d.left > 0 || len(of) < least {
			of = append(of, d.canvas(depth-1))
		}
	}
	return of
}

func (d *drawing) mapped(kind string) wire.Canvas {
	n := rapid.IntRange(0, min(4, d.left)).Draw(d.t, "items")
	d.left -= n
	call := d.plainCall(d.pick("mapped task", "echo", "echo", "echo", "trap", "noop"))
	if kind != "map" {
		call.Input = nil // otherwise it would be refused
	}
	s := canvas.Sig(call)
	if kind == "map" {
		items := make([]any, n)
		for i := range items {
			items[i] = []any{i, "x", nil, []any{i}}[i]
		}
		return canvas.Map(s, items)
	}
	items := make([][]any, n)
	for i := range items {
		items[i] = [][]any{{i}, {}, {"x", nil}, {[]any{}}}[i]
	}
	if kind == "starmap" {
		return canvas.Starmap(s, items)
	}
	return canvas.Chunks(s, items, rapid.IntRange(1, 5).Draw(d.t, "size"))
}

// call returns a random task.
func (d *drawing) call() wire.Call {
	d.left--
	switch d.pick("task", "echo", "echo", "echo", "echo", "echo", "noop", "trap", "trap", "fail", "flaky", "flaky", "expires") {
	case "noop":
		return d.plainCall("noop")
	case "trap":
		return d.plainCall("trap")
	case "fail":
		return failing
	case "flaky":
		return flaky(rapid.IntRange(1, 3).Draw(d.t, "fails"), 2)
	case "expires":
		return expiring
	}
	return d.plainCall("echo")
}

// plainCall returns a call that passes its arguments in a random way.
func (d *drawing) plainCall(module string) wire.Call {
	c := wire.Call{Task: module + ".main"}
	switch d.pick("given", "nothing", "nothing", "nothing", "no args", "args", "kwargs", "input", "immutable") {
	case "no args":
		c.Args = windrow.Args()
	case "args":
		c.Args = windrow.Args("own", d.left)
	case "kwargs":
		c.Kwargs = windrow.JSON(map[string]int{"left": d.left})
	case "input":
		c.Input = windrow.JSON(d.left)
	case "immutable":
		c.Immutable = true
	}
	return c
}

var (
	failing  = wire.Call{Task: "fail.main", Args: windrow.Args(3), Immutable: true}
	expiring = wire.Call{Task: "echo.main", Countdown: duration(time.Hour), Expires: &wire.Expires{In: wire.Duration(time.Millisecond)}}
)

func duration(d time.Duration) *wire.Duration { return (*wire.Duration)(&d) }

// flaky returns a call that fails the given number of times, with the given
// number of retries.
func flaky(fails, retries int) wire.Call {
	return wire.Call{Task: "flaky.main", Args: windrow.Args(fails), Immutable: true,
		Retry: &wire.Retry{Max: retries, Backoff: duration(time.Millisecond), Jitter: "none"}}
}

// drawOrder returns a source for the order of attempts. Its draws are not those of rapid, because
// their number depends on timing.
func drawOrder(t *rapid.T) *rand.Rand {
	return rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "order"), 0))
}

// drawRestart reports whether to restart the node. It is rare, because it takes time.
func drawRestart(t *rapid.T) bool { return rapid.IntRange(0, 20).Draw(t, "restart") == 7 }

// TestRandomCanvases runs several random canvases concurrently. Their tasks end
// in random order, and the node restarts in between.
func TestRandomCanvases(t *testing.T) {
	t.Parallel()
	r := startGated(t)
	rapid.Check(t, func(rt *rapid.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		var canvases []wire.Canvas
		var ids []string
		for range rapid.IntRange(1, 12).Draw(rt, "canvases") {
			c := drawCanvas(rt, 40)
			s, err := r.client.Runs.Submit(ctx, c)
			if err != nil {
				rt.Fatalf("%s: %v", show(c), err)
			}
			canvases, ids = append(canvases, c), append(ids, s.ID)
		}
		order := drawOrder(rt)
		if drawRestart(rt) {
			r.advance(ctx, order, rapid.IntRange(0, 40).Draw(rt, "steps"), ids...)
			r.restart(order)
		}
		r.advance(ctx, order, math.MaxInt, ids...)
		for i := range canvases {
			if err := checkRun(ctx, r.client, ids[i], &canvases[i]); err != nil {
				rt.Fatal(err)
			}
		}
	})
}

// checkRun compares a finished run with the model.
func checkRun(ctx context.Context, c *windrow.Client, id string, of *wire.Canvas, revoked ...string) error {
	want := play(of, revoked...)
	run, err := c.Runs.Get(ctx, id)
	if err != nil {
		return err
	}
	tasks, err := windrow.Collect(c.Runs.Tasks(ctx, id), 0)
	if err != nil {
		return err
	}
	if d := want.differences(run, tasks); len(d) > 0 {
		text := show(of) + "\n"
		for _, x := range d {
			text += "\n" + x
		}
		return fmt.Errorf("%s", text)
	}
	return nil
}
