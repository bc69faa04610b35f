package guesttest_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/canvas"
	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/guest/guesttest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

type progress struct {
	Round int `json:"round"`
}

var _ = guest.Handle("sum_of_halves", func(ctx *guest.Context, in []int) (int, error) {
	var p progress
	if r := ctx.Resume(); r != nil {
		if err := r.Load(&p); err != nil {
			return 0, err
		}
		halves, err := guest.ResultOf[[]int](r.Runs[0])
		var failed *guest.RunError
		if errors.As(err, &failed) && failed.Type == "odd" && p.Round < 2 {
			return 0, guest.Await(progress{p.Round + 1}, guest.After(time.Minute))
		}
		sum := 0
		for _, n := range halves {
			sum += n
		}
		return sum, err
	}
	run, err := ctx.Spawn(canvas.Map(canvas.S(".half"), in))
	if err != nil {
		return 0, err
	}
	return 0, guest.Await(progress{1}, guest.Runs(run), guest.After(time.Hour))
})

var _ = guest.Handle("half_of_it", func(ctx *guest.Context, how string) (int, error) {
	switch how {
	case "wrong":
		return 0, guest.Replace(wire.Canvas{Chain: []wire.Canvas{{Map: &wire.Mapped{Size: 3}}}})
	case "empty":
		return 0, guest.Await(nil)
	case "twice":
		_, err := ctx.Spawn(canvas.Group())
		return 1, err
	}
	return 0, guest.Replace(canvas.S(".half", 8))
})

func TestWaiting(t *testing.T) {
	a := guesttest.Run(t, "sum_of_halves", []int{2, 4})
	if a.Failure != nil || a.Output != nil || len(a.Spawned) != 1 || a.Spawned[0].Canvas.Map == nil || string(a.Spawned[0].Canvas.Map.Items[1]) != "4" {
		t.Fatalf("%+v", a)
	}
	w := a.Waiting
	if w == nil || w.Replaced || string(w.State) != `{"round":1}` || len(w.Runs) != 1 || w.Runs[0] != a.Spawned[0].ID || w.After != time.Hour {
		t.Fatalf("%+v", w)
	}
	a = guesttest.Run(t, "sum_of_halves", []int{2, 4}, guesttest.Resumed(w.State, guesttest.Success(w.Runs[0], []int{1, 2})))
	if got := guesttest.Output[int](t, a); got != 3 || a.Waiting != nil {
		t.Errorf("%d, %+v", got, a)
	}
	a = guesttest.Run(t, "sum_of_halves", []int{3}, guesttest.Resumed(w.State, guesttest.Failed(w.Runs[0], "odd", "3 is odd")))
	if a.Failure != nil || a.Waiting == nil || string(a.Waiting.State) != `{"round":2}` {
		t.Errorf("%+v", a)
	}
	a = guesttest.Run(t, "sum_of_halves", []int{3}, guesttest.Resumed(progress{2}, guesttest.Failed(w.Runs[0], "odd", "3 is odd")))
	if !a.FailedWith("error") || !strings.Contains(a.Failure.Message, "odd: 3 is odd") {
		t.Errorf("%+v", a.Failure)
	}
	a = guesttest.Run(t, "sum_of_halves", []int{3}, guesttest.Resumed(nil, guest.Run{ID: "r", State: "unknown"}))
	if a.Failure == nil || !strings.Contains(a.Failure.Message, "run r ") {
		t.Errorf("%+v", a.Failure)
	}
}

func TestReplace(t *testing.T) {
	a := guesttest.Run(t, "half_of_it", "")
	if a.Failure != nil || a.Waiting == nil || !a.Waiting.Replaced || a.Waiting.Runs[0] != a.Spawned[0].ID || a.Spawned[0].Canvas.Call.Task != ".half" {
		t.Errorf("%+v", a)
	}
	for how, want := range map[string]string{"wrong": "invalid_canvas", "empty": "invalid_wait"} {
		if a := guesttest.Run(t, "half_of_it", how); !a.FailedWith(want) || a.Waiting != nil || a.Spawned != nil {
			t.Errorf("%s: %+v, %+v", how, a, a.Failure)
		}
	}
	if a := guesttest.Run(t, "half_of_it", "twice"); len(a.Spawned) != 1 || guesttest.Output[int](t, a) != 1 {
		t.Errorf("%+v", a)
	}
}

var _ = guest.Handle("late", func(ctx *guest.Context, how string) (string, error) {
	for limit, _ := ctx.Deadline(); time.Now().Before(limit); { // ignores the context
	}
	switch how {
	case "looks":
		if ctx.Err() == nil {
			return "", errors.New("there is time left")
		}
	case "waits":
		<-ctx.Done()
	case "defers":
		return "", guest.Await("the rest", guest.After(time.Second))
	}
	id, err := ctx.Spawn(canvas.S(".half", 8))
	if how == "goes on" && errors.Is(err, guest.ErrSoftTimeout) {
		id, err = ctx.Spawn(canvas.S(".half", 8))
	}
	return id, err
})

// TestSoftTimeout verifies that a handler that ignores its soft time limit is
// refused its next child run. After that, or if it knows of the limit, it can
// finish.
func TestSoftTimeout(t *testing.T) {
	late := func(how string) *guesttest.Attempt {
		return guesttest.Run(t, "late", how, guesttest.Timeout(10*time.Millisecond))
	}
	if a := late("blind"); !a.FailedWith("soft_timeout") || a.Spawned != nil {
		t.Errorf("a handler that did not look: %+v, %+v", a.Failure, a.Spawned)
	}
	for _, how := range []string{"looks", "waits", "goes on"} {
		if a := late(how); a.Failure != nil || len(a.Spawned) != 1 {
			t.Errorf("%s: %+v, %+v", how, a.Failure, a.Spawned)
		}
	}
	if a := late("defers"); a.Failure != nil || a.Waiting == nil {
		t.Errorf("a handler that waits in the end: %+v", a.Failure)
	}
}
