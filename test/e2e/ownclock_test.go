package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// clockSource is a module whose tasks return the ticks of schedules. "uneven"
// returns intervals of 300, 500 and 200 ms in turn, and "once" a single tick.
// "moody" first fails and returns invalid values.
const clockSource = `package main

import (
	"errors"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
)

type question struct {
	Schedule string     ` + "`json:\"schedule\"`" + `
	LastTick *time.Time ` + "`json:\"last_tick\"`" + `
	Now      time.Time  ` + "`json:\"now\"`" + `
}

var _ = guest.Handle("next", func(_ *guest.Context, q question) (any, error) {
	if q.LastTick == nil {
		return q.Now.Truncate(time.Second).Add(time.Second), nil
	}
	switch last := *q.LastTick; {
	case q.Schedule == "once":
		return nil, nil
	case q.Schedule == "moody" && q.Now.UnixMicro()%4 == 0:
		return nil, errors.New("not in the mood")
	case q.Schedule == "moody" && q.Now.UnixMicro()%4 == 1:
		return "tomorrow", nil
	case last.Nanosecond() == 0:
		return last.Add(300 * time.Millisecond), nil
	case last.Nanosecond() == 3e8:
		return last.Add(500 * time.Millisecond), nil
	default:
		return last.Truncate(time.Second).Add(time.Second), nil
	}
})

var _ = guest.Handle("work", func(*guest.Context, any) (any, error) { return nil, nil })

func main() {}
`

// TestTaskSaysWhenDue runs a schedule whose ticks come from a Wasm task, while
// the node is killed repeatedly. Every tick must have exactly one run.
func TestTaskSaysWhenDue(t *testing.T) {
	checkout.OnlyFull(t) // it builds Go guests
	t.Parallel()
	n := testnode.Start(t)
	c := n.Client()
	if _, _, err := c.Modules.PushFile(t.Context(), "clock", buildGuest(t, clockSource, "-buildmode=c-shared")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"uneven", "once", "moody"} {
		if _, err := c.Schedules.Put(t.Context(), name, wire.ScheduleDefinition{Next: &wire.Call{Task: "clock.next"}, Call: &wire.Call{Task: "clock.work"}}); err != nil {
			t.Fatal(err)
		}
	}
	fired := func(name string, count int) wire.Schedule {
		t.Helper()
		var s *wire.Schedule
		testnode.Poll(t, fmt.Sprintf("schedule %s to fire %d times", name, count), func() (err error) {
			if s, err = c.Schedules.Get(t.Context(), name); err == nil && s.Fired < uint64(count) {
				err = fmt.Errorf("%+v", *s)
			}
			return err
		})
		return *s
	}
	kills := size(2, 10)
	for kill := range kills {
		fired("uneven", 4*(kill+1))
		n.Kill()
		n.Start()
	}
	fired("uneven", 4*(kills+1))
	for s := fired("moody", 3); s.Failed < 2; { // it fails at random, half of the time
		s = fired("moody", int(s.Fired)+1)
	}
	if s := fired("once", 1); s.Fired != 1 || len(s.NextFires) != 0 || s.Failed != 0 {
		t.Errorf("there is no tick after the first: %+v", s)
	}
	checkOwnTicks(t, c, "uneven")
}

// checkOwnTicks compares the runs of a schedule with the intervals that its
// task returns.
func checkOwnTicks(t *testing.T, c *windrow.Client, name string) {
	t.Helper()
	s, err := c.Schedules.Pause(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	var ticks []time.Time
	for r, err := range c.Runs.List(t.Context(), windrow.RunFilter{}) {
		if err != nil {
			t.Fatal(err)
		}
		if r.Schedule == name && !r.Tick.IsZero() { // the other runs return the next tick
			ticks = append(ticks, r.Tick.UTC())
		}
	}
	slices.SortFunc(ticks, time.Time.Compare)
	for i, tick := range ticks[1:] {
		want := map[int]time.Duration{0: 300 * time.Millisecond, 3e8: 500 * time.Millisecond, 8e8: 200 * time.Millisecond}[ticks[i].Nanosecond()]
		if got := tick.Sub(ticks[i]); got != want {
			t.Errorf("%s after the tick at %s came the next, not %s", got, ticks[i], want)
		}
	}
	if uint64(len(ticks)) != s.Fired || s.Missed+s.Skipped > 0 {
		t.Errorf("%d runs, %+v", len(ticks), s)
	}
}
