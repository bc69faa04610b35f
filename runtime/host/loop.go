package host

import (
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// Short names for error types that this package uses often.
const (
	errCrashed     = queue.ErrCrashed
	errOutOfMemory = queue.ErrOutOfMemory
)

// loop is the goroutine that owns all jobs and children. Other goroutines send
// it events through the inbox, and it never waits for them. While there is
// work, a timer wakes it to check status pages, deadlines and memory. A host
// without children sleeps.
type loop struct {
	h              *Host
	concurrency    int
	memory         int64
	modules        map[sandboxKey]*module
	imported       map[sandboxKey]*module // script modules, by the key of a module with their saved code
	waitingModules []*module              // modules with waiting jobs, in order of their first job
	children       []*child
	starting       int // children that the spawner is starting
	jobs           int // number of unfinished jobs

	now     int64 // current time of frame.Now, read once per round
	timer   *time.Timer
	ticking bool
	soonest int64            // earliest deadline of the running attempts at the last tick; 0 if there is none
	sweep   <-chan time.Time // fires when it is time for retireSpare; nil while the host sleeps
	idle    <-chan time.Time // the same for watchIdle
	closing *closing
	spare   []event // events of the previous round, whose memory is reused
}

// module is a module with its jobs and children.
type module struct {
	Module
	waiting  []*job
	children []*child
	starting int
	state    moduleState
	damaged  bool // the compiled code must be deleted before the next compilation
	ready    ready
	mean     int64 // mean duration of its attempts in nanoseconds; 0 before the first
	failures int   // consecutive children that ended before any result
	memory   int64 // highest memory limit that was requested, in bytes
	loaded   int64 // memory of its last child after loading, in bytes

	compileStart int64            // when it last entered stateCompiling
	peaks        map[string]int64 // by task: the memory that its recent attempts have used at most, in bytes
}

type moduleState int

const (
	stateUnknown   moduleState = iota // may need compilation
	stateCompiling                    // being compiled
	stateCompiled                     // children can start
)

// tickEvery is the interval at which a busy host checks its children.
const tickEvery = 5 * time.Millisecond

func newLoop(h *Host) *loop {
	l := &loop{h: h, concurrency: h.cfg.Concurrency, memory: h.cfg.Memory, modules: map[sandboxKey]*module{}, timer: time.NewTimer(time.Hour)}
	l.imported = map[sandboxKey]*module{}
	l.timer.Stop()
	return l
}

func (l *loop) run() {
	defer close(l.h.stopped)
	for {
		l.now = frame.Now()
		l.take()
		l.dispatchAll()
		if l.closing != nil && l.close() {
			return
		}
		l.arm()
		select {
		case <-l.h.wake:
		case <-l.timer.C:
			l.ticking = false
			l.now = frame.Now()
			l.tick()
		case <-l.idle:
			l.idle = nil
			l.watchIdle()
		case <-l.sweep:
			l.sweep = nil
			l.now = frame.Now()
			if l.retireSpare() {
				l.sweep = time.After(sweepEvery)
			}
		}
	}
}

// arm starts the timer while there is work. It fires at the next tick, or at an
// earlier deadline.
func (l *loop) arm() {
	if l.jobs == 0 {
		l.h.waiting.Store(0)
	}
	if l.idle == nil && len(l.children) > 0 {
		l.idle = time.After(watchIdleEvery)
	}
	if l.ticking || l.jobs == 0 && l.starting == 0 {
		return
	}
	if l.sweep == nil {
		l.sweep = time.After(sweepEvery)
	}
	l.ticking = true
	wait := tickEvery
	if l.soonest > 0 {
		wait = min(wait, max(0, time.Duration(l.soonest-l.now)))
	}
	l.timer.Reset(wait)
}

// take processes the events in the inbox.
func (l *loop) take() {
	l.h.mu.Lock()
	events := l.h.in.events
	l.h.in.events = l.spare[:0]
	l.h.mu.Unlock()
	for _, e := range events {
		e.apply(l)
	}
	clear(events)
	l.spare = events
}

func (j *job) apply(l *loop) { l.accept(j) }

// accept queues a new job, or ends it if it cannot run.
func (l *loop) accept(j *job) {
	l.jobs++
	j.since = l.now
	switch {
	case l.closing != nil:
		l.handBack(j)
	case len(j.a.Input) > MaxInput:
		l.fail(j, false, queue.ErrInputTooLarge, fmt.Sprintf("the input is larger than the fixed limit of %s: send it as a file", size(MaxInput)))
	case j.a.Module.saved != nil && l.imported[j.a.Module.key()] != nil:
		l.enqueue(l.imported[j.a.Module.key()], j)
	default:
		l.enqueue(l.module(j.a.Module), j)
	}
}

func (l *loop) enqueue(m *module, j *job) {
	m.memory = max(m.memory, j.a.memory())
	m.waiting = append(m.waiting, j)
	l.markWaiting(m)
}

func (l *loop) module(mod Module) *module {
	key := mod.key()
	m := l.modules[key]
	if m == nil {
		m = &module{peaks: map[string]int64{}}
		l.modules[key] = m
	}
	m.Module = mod
	return m
}

// markWaiting records that m has waiting jobs.
func (l *loop) markWaiting(m *module) {
	if !slices.Contains(l.waitingModules, m) {
		l.waitingModules = append(l.waitingModules, m)
	}
}

// requeue puts recalled jobs back in front of all waiting ones.
func (l *loop) requeue(m *module, jobs []*job) {
	if len(jobs) == 0 {
		return
	}
	m.waiting = append(jobs, m.waiting...)
	l.markWaiting(m)
}

// finish ends a job.
func (l *loop) finish(j *job, r Result) {
	l.jobs--
	j.done(r)
	if r.claim != nil && !r.claim.held {
		r.claim.release()
	}
}

// handBack ends a job that has not started, so that another node can run it.
func (l *loop) handBack(j *job) { l.finish(j, Result{}) }

// fail ends a job with an error that the host itself determined.
func (l *loop) fail(j *job, began bool, errType, message string) {
	r := Result{Began: began}
	r.Outcome.Error = &queue.Error{Type: errType, Message: message}
	r.Outcome.Finished = time.Now().UnixNano()
	l.finish(j, r)
}

// failAll fails all waiting jobs of m.
func (l *loop) failAll(m *module, errType, message string) {
	jobs := m.waiting
	m.waiting = nil
	for _, j := range jobs {
		l.fail(j, false, errType, message)
	}
}

// passOn ends all waiting jobs of m, because this node cannot start them.
func (l *loop) passOn(m *module, why string) {
	jobs := m.waiting
	m.waiting = nil
	for _, j := range jobs {
		l.finish(j, Result{LocalFault: true, Outcome: queue.Outcome{
			Error: &queue.Error{Type: queue.ErrUnavailable, Message: why}, Finished: time.Now().UnixNano(),
		}})
	}
}

// forget removes a module without jobs and children.
func (l *loop) forget(m *module) {
	if len(m.waiting) == 0 && len(m.children) == 0 && m.starting == 0 && m.state != stateCompiling {
		delete(l.modules, m.key())
		l.setReady(m, ready{})
	}
}

// setReady replaces the code of a module.
func (l *loop) setReady(m *module, r ready) {
	if old := m.ready.code; old != nil && m.saved == nil {
		delete(l.imported, m.keyWithCode(old.ID))
	}
	if r.code != nil && m.saved == nil {
		l.imported[m.keyWithCode(r.code.ID)] = m
	}
	m.ready.close()
	m.ready = r
}

// close continues to stop the host and reports whether it has stopped.
func (l *loop) close() bool {
	select {
	case <-l.closing.now:
		for _, m := range l.waitingModules {
			for _, j := range m.waiting {
				l.handBack(j)
			}
			m.waiting = nil
		}
		for _, c := range l.children {
			l.kill(c, queue.ErrWorkerLost, "the node stopped during the attempt")
		}
	default:
	}
	if l.jobs > 0 || l.starting > 0 {
		return false
	}
	for _, c := range l.children {
		l.retire(c)
	}
	if len(l.children) > 0 {
		return false
	}
	l.timer.Stop()
	l.h.mu.Lock()
	l.h.in.closed = true
	l.h.mu.Unlock()
	l.take() // hand back what has arrived in the meantime
	for _, m := range l.modules {
		m.ready.close()
	}
	return true
}

// concurrencyEvent changes the maximum number of concurrent attempts.
type concurrencyEvent int

func (e concurrencyEvent) apply(l *loop) { l.concurrency = int(e) }

// killEvent kills attempts.
type killEvent struct {
	match   func(*Attempt) bool
	errType string
}

func (e killEvent) apply(l *loop) {
	message := "the attempt was cancelled"
	if e.errType == queue.ErrWorkerLost {
		message = "the worker lost its connection to a server during the attempt"
	}
	for _, c := range l.withdraw(e.match, func(j *job) { l.fail(j, false, e.errType, message) }) {
		for _, j := range c.sent {
			if j != nil && e.match(j.a) {
				j.killed = e.errType
			}
		}
		running, _ := c.page.Begun()
		if c.at(running) == nil {
			running = c.first // the child claims to skip recalled attempts, but owes this result
		}
		if j := c.at(running); j != nil && e.match(j.a) {
			l.killFor(c, running, e.errType, message)
		}
	}
}

// dropEvent hands back a waiting attempt.
type dropEvent struct{ id queue.ID }

func (e dropEvent) apply(l *loop) {
	l.withdraw(func(a *Attempt) bool { return a.ID == e.id }, l.handBack)
}

// interruptEvent cancels an attempt.
type interruptEvent struct{ id queue.ID }

func (e interruptEvent) apply(l *loop) {
	for _, c := range l.withdraw(func(a *Attempt) bool { return a.ID == e.id }, l.handBack) {
		for i, j := range c.sent {
			if j == nil || j.a.ID != e.id || j.graceEnds != 0 {
				continue
			}
			c.page.Cancel(c.first + uint64(i))
			c.wake(l.h)
			j.graceEnds = l.now
			if j.a.Module.Kind != KindCommand { // a command has no way to find out
				j.graceEnds += int64(frame.CancelGrace)
			}
		}
	}
}

// withdraw ends the waiting jobs that match. It returns the children that had a
// matching job, running or not.
func (l *loop) withdraw(match func(*Attempt) bool, end func(*job)) (had []*child) {
	for _, m := range l.modules {
		m.waiting = slices.DeleteFunc(m.waiting, func(j *job) bool {
			if !match(j.a) {
				return false
			}
			end(j)
			return true
		})
	}
	for _, c := range l.children {
		if !slices.ContainsFunc(c.sent, func(j *job) bool { return j != nil && match(j.a) }) {
			continue
		}
		had = append(had, c)
		for i, j := range c.sent { // the end of a dying child would let these wait again
			begun, _ := c.page.Begun()
			if c.dying != "" && j != nil && match(j.a) && c.first+uint64(i) > begun {
				c.sent[i], c.live = nil, c.live-1
				end(j)
			}
		}
		var others []*job
		for _, j := range l.recall(c) {
			if match(j.a) {
				end(j)
			} else {
				others = append(others, j)
			}
		}
		l.requeue(c.m, others)
	}
	return had
}

// takeBackEvent hands back waiting attempts.
type takeBackEvent struct{ olderThan time.Duration }

func (e takeBackEvent) apply(l *loop) {
	for _, c := range slices.Clone(l.children) {
		l.requeue(c.m, l.recall(c))
	}
	l.handBackOlder(e.olderThan)
}

// handBackOlder hands back jobs that have waited for longer than the given
// time.
func (l *loop) handBackOlder(than time.Duration) {
	for _, m := range l.modules {
		m.waiting = slices.DeleteFunc(m.waiting, func(j *job) bool {
			if time.Duration(l.now-j.since) < than || j.describe {
				return false
			}
			l.handBack(j)
			return true
		})
	}
}
