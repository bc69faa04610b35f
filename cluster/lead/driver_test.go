package lead_test

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// dial simulates a state machine that has only timers and its own clock.
type dial struct {
	mu       sync.Mutex
	due      []int64 // sorted; 0 means remaining work
	epoch    time.Time
	ahead    int64 // lead of the timers' clock
	half     bool  // the clock runs at half speed
	proposed []time.Duration
	inFlight int
	peak     int
	refuse   bool
	stubborn bool // a Continue has no effect
	commit   time.Duration
	leader   *lead.Leader
	awaited  atomic.Bool
	checks   int
	busy     bool
	budgets  []uint32
}

func (d *dial) now() int64 {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.nowLocked()
}

func (d *dial) nowLocked() int64 {
	passed := int64(time.Since(d.epoch))
	if d.half {
		passed /= 2
	}
	return 1 + d.ahead + passed
}

func (d *dial) Workers() []queue.WorkerView { return nil }
func (d *dial) Version() uint32             { return state.Version }

func (d *dial) Task(queue.ID) (queue.View, bool) { return queue.View{}, false }

func (d *dial) UnsizedBlobs() []command.BlobSize { return nil }

func (d *dial) Variable(string, string) ([]byte, bool) { return nil, false }

func (d *dial) Deciding() []queue.View { return nil }

func (d *dial) LacksQuota(queue.ID, int64, int64) bool { return false }

func (d *dial) RunVersions(queue.ID) command.Versions { return nil }

func (d *dial) Outstanding(queue.Fence) ([]state.Assigned, []state.Kill) { return nil, nil }

func (d *dial) Movable(queue.Fence, []queue.AssignmentRef, []queue.Fence) []queue.AssignmentRef {
	return nil
}

func (d *dial) Due() (int64, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.checks++
	if len(d.due) == 0 {
		return 0, false
	}
	return d.due[0], true
}

func (d *dial) Schedule(workflow.ScheduleName) (workflow.ScheduleView, bool) {
	return workflow.ScheduleView{}, false
}

func (d *dial) Payload(queue.ID) ([]byte, bool, error) { return nil, false, nil }
func (d *dial) Labels(queue.ID) ([]byte, error)        { return nil, nil }

func (d *dial) FailedAttempt(*queue.View, *queue.Error) (json.RawMessage, error) {
	return json.RawMessage("null"), nil
}

func (d *dial) Propose(_ context.Context, cmds ...command.Command) ([]command.Result, error) {
	d.mu.Lock()
	d.inFlight++
	d.peak = max(d.peak, d.inFlight)
	d.mu.Unlock()
	pass(d.commit)
	d.mu.Lock()
	d.inFlight--
	d.proposed = append(d.proposed, time.Since(d.epoch))
	if c, ok := cmds[0].(*command.Continue); ok {
		d.budgets = append(d.budgets, c.Budget)
	}
	refuse := d.refuse
	if !refuse && !d.stubborn {
		d.ring()
	}
	d.mu.Unlock()
	if refuse {
		return nil, errors.New("no")
	}
	d.leader.Applied(&state.Effects{})
	return make([]command.Result, len(cmds)), nil
}

// waitIdle never returns before ctx ends while the disk is busy.
func (d *dial) waitIdle(ctx context.Context) {
	d.mu.Lock()
	busy := d.busy
	d.mu.Unlock()
	if busy {
		<-ctx.Done()
	}
}

// ring does one piece of remaining work, or fires all timers that are due.
func (d *dial) ring() {
	if len(d.due) > 0 && d.due[0] == 0 {
		d.due = d.due[1:]
		return
	}
	now := d.nowLocked()
	d.due = slices.DeleteFunc(d.due, func(at int64) bool { return at <= now })
}

// set adds a timer, as a real entry would.
func (d *dial) set(at int64) {
	d.mu.Lock()
	d.due = append(d.due, at)
	slices.Sort(d.due)
	d.mu.Unlock()
	d.leader.Applied(&state.Effects{})
}

func dialled(t *testing.T, test func(t *testing.T, d *dial)) {
	synctest.Test(t, func(t *testing.T) {
		d := &dial{epoch: time.Now(), commit: 300 * time.Microsecond}
		d.leader = lead.New(lead.Config{Machine: d, Proposer: d, Payloads: d, Now: d.now, Logger: logger(t), WaitIdle: d.waitIdle, Awaited: d.awaited.Load})
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			_ = d.leader.Run(ctx, 1)
		}()
		synctest.Wait()
		test(t, d)
		cancel()
		<-done
	})
}

// count returns the number of proposals so far.
func (d *dial) count() int {
	synctest.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.proposed)
}

func TestDriverRingsAtItsTime(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.set(int64(10 * time.Second))
		d.set(int64(3 * time.Second)) // earlier than the present alarm
		d.set(int64(20 * time.Second))
		pass(time.Hour)
		if d.count() != 3 {
			t.Fatalf("rang at %v", d.proposed)
		}
		for i, at := range []time.Duration{3 * time.Second, 10 * time.Second, 20 * time.Second} {
			if late := d.proposed[i] - at; late < 0 || late > time.Millisecond {
				t.Errorf("the timer of %s rang at %s", at, d.proposed[i])
			}
		}
		if d.peak != 1 {
			t.Errorf("%d entries under way at once", d.peak)
		}
	})
}

func TestDriverSleepsWithoutTimers(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		before := d.checks
		pass(24 * time.Hour)
		if d.count() != 0 || d.checks != before {
			t.Errorf("proposed %v and looked %d times", d.proposed, d.checks-before)
		}
	})
}

// Entries that change no timer cost one call of Due each.
func TestDriverIsNotWokenInVain(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.set(int64(500 * time.Millisecond))
		synctest.Wait()
		before := d.checks
		for range 100 {
			d.leader.Applied(&state.Effects{})
			synctest.Wait()
		}
		if checks := d.checks - before; checks != 100 {
			t.Errorf("100 entries made %d looks", checks)
		}
	})
}

func TestDriverCarriesWorkOn(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.mu.Lock()
		d.due = make([]int64, 50)
		d.mu.Unlock()
		d.leader.Applied(&state.Effects{})
		pass(50*d.commit + time.Millisecond)
		if d.count() != 50 || d.peak != 1 {
			t.Errorf("%d entries, %d at once", len(d.proposed), d.peak)
		}
	})
}

// The driver leaves three quarters of the time to others while somebody waits for single
// tasks.
func TestDriver_yieldsToOthers(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.awaited.Store(true)
		d.mu.Lock()
		d.due = make([]int64, 1000)
		d.mu.Unlock()
		for range 100 * 3 {
			d.leader.Applied(&state.Effects{})
			pass(d.commit / 3)
		}
		if n := d.count(); n < 20 || n > 30 {
			t.Errorf("%d entries for the backlog in the time of 100", n)
		}
	})
}

// Work that fits one entry is done at once, also soon after other such work.
func TestDriver_smallWorkDoesNotRest(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.awaited.Store(true)
		for range 10 {
			d.mu.Lock()
			d.due = make([]int64, 1)
			d.mu.Unlock()
			d.leader.Applied(&state.Effects{})
			pass(d.commit + d.commit/10)
		}
		if n := d.count(); n != 10 {
			t.Errorf("%d of 10 entries in the time of 11", n)
		}
	})
}

// The backlog waits while the disk is busy, but not forever.
func TestDriver_waitsForTheDisk(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.awaited.Store(true)
		d.mu.Lock()
		d.due, d.busy = make([]int64, 10), true
		d.mu.Unlock()
		d.leader.Applied(&state.Effects{})
		pass(100 * time.Millisecond)
		if n := d.count(); n != 0 {
			t.Errorf("%d entries for the backlog while the disk is behind", n)
		}
		for range 10 {
			d.leader.Applied(&state.Effects{})
			pass(100 * time.Millisecond)
		}
		if n := d.count(); n < 4 || n > 6 {
			t.Errorf("%d entries in a second", n)
		}
	})
}

// If nobody waits for single tasks, the backlog does not wait for the disk.
func TestDriver_hurriesAlone(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.mu.Lock()
		d.due, d.busy = make([]int64, 10), true
		d.mu.Unlock()
		d.leader.Applied(&state.Effects{})
		pass(20 * d.commit)
		if n := d.count(); n != 10 {
			t.Errorf("%d of 10 entries for the backlog", n)
		}
	})
}

// Entries for the backlog are short while a user waits for single tasks.
func TestDriver_budgets(t *testing.T) {
	for name, c := range map[string]struct {
		awaited bool
		want    func(uint32) bool
	}{
		"alone":        {false, func(b uint32) bool { return b >= 2000 }},
		"beside tasks": {true, func(b uint32) bool { return b > 0 && b <= 200 }},
	} {
		t.Run(name, func(t *testing.T) {
			dialled(t, func(t *testing.T, d *dial) {
				d.mu.Lock()
				d.due = make([]int64, 1)
				d.mu.Unlock()
				d.awaited.Store(c.awaited)
				d.leader.Applied(&state.Effects{})
				pass(20 * d.commit)
				if d.count() != 1 || len(d.budgets) != 1 || !c.want(d.budgets[0]) {
					t.Errorf("budgets %d", d.budgets)
				}
			})
		})
	}
}

func TestDriverWithASlowClock(t *testing.T) {
	dialled(t, func(t *testing.T, d *dial) {
		d.mu.Lock()
		d.half = true
		d.mu.Unlock()
		d.set(int64(5 * time.Second))
		pass(time.Minute)
		if d.count() != 1 || !about(d.proposed[0], 10*time.Second-10) {
			t.Errorf("rang at %v, wanted once at 10 s", d.proposed)
		}
	})
}

// After the computer was suspended, the time of the state machine has
// continued, but Go's timers have not.
func TestDriverAfterASuspension(t *testing.T) {
	for _, told := range []bool{false, true} {
		dialled(t, func(t *testing.T, d *dial) {
			d.set(int64(time.Hour))
			pass(10 * time.Second)
			d.mu.Lock()
			d.ahead = int64(2 * time.Hour)
			d.mu.Unlock()
			if told {
				d.leader.ClockChanged()
			} else {
				pass(1100 * time.Millisecond)
			}
			pass(d.commit)
			if d.count() != 1 {
				t.Errorf("told: %v; rang %d times", told, len(d.proposed))
			}
		})
	}
}

func TestDriverGoesEasyOnFailure(t *testing.T) {
	for _, stubborn := range []bool{false, true} {
		dialled(t, func(t *testing.T, d *dial) {
			d.mu.Lock()
			d.refuse, d.stubborn = !stubborn, stubborn
			d.mu.Unlock()
			d.set(int64(time.Second))
			pass(61 * time.Second)
			if n := d.count(); n < 60 || n > 75 {
				t.Errorf("stubborn: %v; %d tries in a minute", stubborn, n)
			}
			d.mu.Lock()
			d.refuse, d.stubborn = false, false
			d.mu.Unlock()
			pass(1100 * time.Millisecond)
			if due, ok := d.Due(); ok {
				t.Errorf("%d is still due", due)
			}
		})
	}
}

func (*dial) ChildrenTakeNewCode(queue.ID) bool { return false }
func (*dial) HasStage(queue.ID) bool            { return false }

func (*dial) Paused() bool { return false }
