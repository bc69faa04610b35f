package sandbox

import (
	"errors"
	"math"
	"runtime"
	"sync"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/module"
)

// Reasons why the stopper ends an attempt.
var (
	errDeadline = errors.New("the attempt has reached its deadline")
	errCPU      = errors.New("the attempt has reached its limit of processor time")
)

// stopper ends attempts that reach a time limit. Go cannot interrupt a guest, so
// the guest's code reads a variable in each loop, which the stopper sets from
// another thread (see module.Prepare). If an attempt does not end in time, the
// parent kills the process.
//
// The other thread sleeps in the kernel. Go's timers are not reliable here: if the
// thread that has set a timer then runs a guest, sometimes no other thread looks at
// it.
type stopper struct {
	thread int // thread that runs the attempts

	mu       sync.Mutex
	wakes    time.Time // when the other thread looks at the attempt; zero if it need not
	changes  uint32    // number of changes of wakes, for sleep
	deadline time.Time // of the running attempt; zero between attempts
	maxCPU   int64     // processor time of the thread at which the attempt ends; 0 means no limit
	reason   error     // why the last attempt was stopped, or nil

	mod  api.Module        // instance that flag belongs to
	flag api.MutableGlobal // the variable that the guest reads; nil if it has none
}

// start starts the other thread, which runs until the process ends.
func (s *stopper) start() {
	started := make(chan struct{})
	go func() {
		runtime.LockOSThread()
		close(started)
		for {
			s.sleep()
		}
	}()
	<-started
}

// sleep waits until the attempt may have reached a limit, and looks at it.
func (s *stopper) sleep() {
	// If the lock were waited for, Go could wake this thread too late.
	for !s.mu.TryLock() {
		waitForChange(new(uint32), 0, 10*time.Microsecond)
	}
	now := time.Now()
	if !s.wakes.IsZero() && !now.Before(s.wakes) {
		s.wakes = time.Time{}
		s.look(now)
	}
	wait := time.Duration(math.MaxInt64)
	if !s.wakes.IsZero() {
		wait = s.wakes.Sub(now)
	}
	changes := s.changes
	s.mu.Unlock()
	waitForChange(&s.changes, changes, wait)
}

// begin starts to watch an attempt, which can use the given times. cpu can be 0
// for no limit. used is the processor time of the thread so far.
func (s *stopper) begin(now time.Time, timeout time.Duration, cpu, used int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deadline, s.reason, s.maxCPU = now.Add(timeout), nil, 0
	if cpu > 0 {
		s.maxCPU = used + cpu
	}
	s.arm(now, used)
}

// shorten ends the attempt after d, unless its deadline is earlier. Only the guest's thread calls it.
func (s *stopper) shorten(d time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if end := now.Add(d); end.Before(s.deadline) {
		s.deadline = end
		s.look(now)
	}
}

// use sets the instance that runs the attempt.
func (s *stopper) use(mod api.Module) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if mod != s.mod {
		s.mod = mod
		s.flag, _ = mod.ExportedGlobal(module.StopExport).(api.MutableGlobal)
	}
	s.show(s.reason != nil)
}

// end stops watching. If the guest ended by itself in the same moment, its
// instance can run again.
func (s *stopper) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.deadline = time.Time{}
	if s.reason != nil {
		s.show(false)
	}
}

// show lets the guest know whether it must end. The caller holds the lock.
func (s *stopper) show(stop bool) {
	switch {
	case s.flag == nil:
	case stop:
		s.flag.Set(1)
	default:
		s.flag.Set(0)
	}
}

// minLook is the minimum time between two looks at a thread's processor time.
const minLook = 200 * time.Microsecond

// arm sets the time of the next look at the attempt. It keeps an earlier time, so
// that a sequence of small attempts wakes the other thread only once. The caller
// holds the lock.
func (s *stopper) arm(now time.Time, used int64) {
	next := s.deadline
	if s.maxCPU > 0 {
		// A thread uses at most one second of processor time in a second.
		if at := now.Add(max(time.Duration(s.maxCPU-used), minLook)); at.Before(next) {
			next = at
		}
	}
	if s.wakes.IsZero() || next.Before(s.wakes) {
		s.wakes = next
		change(&s.changes)
	}
}

// look stops the attempt if it has reached a limit, and sets the time of the next
// look otherwise. The caller holds the lock.
func (s *stopper) look(now time.Time) {
	if s.deadline.IsZero() || s.reason != nil {
		return
	}
	used := int64(0)
	if s.maxCPU > 0 {
		used = threadTime(s.thread)
	}
	switch {
	case !now.Before(s.deadline):
		s.reason = errDeadline
	case s.maxCPU > 0 && used >= s.maxCPU:
		s.reason = errCPU
	default:
		s.arm(now, used)
		return
	}
	s.show(true)
}

// left returns the time until the deadline. Only the guest's thread calls it.
func (s *stopper) left() time.Duration { return max(0, time.Until(s.deadline)) }

// check ends the guest if it has reached a limit. Host functions that wait call it
// afterwards, because the guest may take long until its next loop.
func (s *stopper) check() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.look(time.Now())
	if s.reason != nil {
		panic(s.reason) // wazero returns it to the caller of the guest
	}
}
