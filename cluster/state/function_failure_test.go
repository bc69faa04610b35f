package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// commits reports the number of exactly_once commits since the last wait, and returns their series.
func (r *functionRig) commits(n uint32) uint32 {
	v, _ := r.m.Task(r.id)
	a := r.do(&command.SaveRecord{ID: r.id, Fence: v.Fence, Record: queue.OpaqueRecord{Data: []byte("place"), Commits: n}})
	r.reload()
	return a.Results[0].Version
}

func (r *functionRig) sleeps() {
	r.waits(queue.Deferral{After: minSleep})
	r.after(minSleep)
}

func TestFunction_countsLostSandboxesFromItsLastProgress(t *testing.T) {
	r := newFunctionRig(t)
	for _, progress := range []func(){func() { r.commits(1) }, r.sleeps, func() { r.commits(1) }, func() { r.commits(2) }} {
		progress()
		r.fails(queue.Error{Type: queue.ErrCrashed})
		r.want("0 of 0")
	}
	r.commits(1)
	r.commits(2) // it crashes at the same commit again
	r.fails(queue.Error{Type: queue.ErrCrashed})
	if v := r.state(1); !v.Dead || v.Retries != 0 || v.Error.Type != queue.ErrWorkerLost {
		t.Fatalf("%+v", v)
	}
}

func TestFunction_isRetriedOnlyIfNothingWouldRepeat(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*functionRig)
		want   string
	}{
		"waited":        {(*functionRig).sleeps, "failure"},
		"committed":     {func(r *functionRig) { r.commits(1) }, "failure"},
		"commit failed": {func(r *functionRig) { r.commits(1); r.commits(0) }, "first line"},
		"restartable":   {func(r *functionRig) { r.waits(queue.Deferral{After: 1, Restartable: true}); r.after(minSleep) }, "first line"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newFunctionRig(t)
			c.before(r)
			r.fails(queue.Error{Type: "E", Message: "down"})
			if e := r.state(1).Error; c.want == "failure" && (e.Type != "E" || e.Reason.Code != "not_retried" || !strings.HasPrefix(e.Message, "down\n")) {
				t.Errorf("%+v", e)
			}
			r.after(60e9)
			r.want(c.want)
		})
	}
}

func TestFunction_waitsForItsDatabaseForALimitedTime(t *testing.T) {
	r := newFunctionRig(t)
	for range 2 {
		r.sleeps()
		for range queue.OutageBackoff().Max {
			r.fails(queue.Error{Type: queue.ErrOutage})
			r.after(60e9)
			r.want("0 of 0")
		}
	}
	r.fails(queue.Error{Type: queue.ErrOutage})
	r.want("failure")
}

func TestFunction_numbersOnlySeriesWithCommits(t *testing.T) {
	r := newFunctionRig(t)
	for want := range uint32(3) {
		if got := r.commits(1); got != want {
			t.Fatalf("series %d, want %d", got, want)
		}
		r.sleeps()
		r.sleeps()
	}
}
