package host

import (
	"cmp"
	"errors"
	"maps"
	"runtime"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

const (
	// ahead is the amount of work that a child receives in advance. It keeps
	// the child busy, but is small enough that other children can take over
	// waiting work.
	ahead = 5 * time.Millisecond
	// maxAhead limits the number of attempts that a child receives in advance.
	maxAhead = 512
	// fullFrame is the number of jobs that justify a frame to a child that
	// still has enough work.
	fullFrame = 32
	// quick is the mean duration below which one child is better than two. The
	// switch between processes then costs as much as the attempt.
	quick = 100 * time.Microsecond
	// slowHead is the time after which a running attempt counts as slow. The
	// host then recalls the jobs after it and starts more children.
	slowHead = 5 * time.Millisecond
	// turn is the time for which a running attempt can delay new ones while
	// every core is busy. After that, the operating system shares the cores
	// among all of them. A short attempt must not wait until two long ones end.
	turn = 10 * time.Millisecond
	// startsAtOnce limits how many children of a module start concurrently.
	startsAtOnce = 2
	// childOverhead is the least memory of a child in addition to its linear memory,
	// in bytes.
	childOverhead = 32 << 20
	// mapSlack is the address space that a child can map in addition to its
	// linear memory, in bytes. The deepest stack of a guest takes 170 MiB, and
	// the largest input and output three times 64 MiB.
	mapSlack = 512 << 20
	// maxIdle limits the number of idle children, however much memory is free, unless the concurrency is higher.
	maxIdle = 64
)

// dispatchAll assigns waiting jobs to children. Modules without a busy child
// come first.
func (l *loop) dispatchAll() {
	if len(l.waitingModules) == 0 {
		return
	}
	starved := false
	for _, m := range l.waitingModules {
		if l.working(m) == 0 {
			l.dispatch(m, false)
			starved = starved || len(m.waiting) > 0 && m.state == stateCompiled && m.starting == 0
		}
	}
	for _, m := range l.waitingModules {
		if l.working(m) > 0 {
			l.dispatch(m, starved)
		}
	}
	l.waitingModules = slices.DeleteFunc(l.waitingModules, func(m *module) bool { return len(m.waiting) == 0 })
}

// working returns the number of busy children of m.
func (l *loop) working(m *module) int {
	n := 0
	for _, c := range m.children {
		if len(c.sent) > 0 {
			n++
		}
	}
	return n
}

// dispatch assigns waiting jobs of m to its children. With yield, busy children
// get no more jobs, because another module waits for one of them to become
// idle.
func (l *loop) dispatch(m *module, yield bool) {
	if m.state != stateCompiled {
		l.compile(m)
		return
	}
	if l.fillsCores(m) {
		return
	}
	for len(m.waiting) > 0 {
		c := l.pick(m, yield)
		if c == nil {
			break
		}
		if j := m.waiting[0]; !c.hasCodeFor(j) { // the module has been imported again
			m.waiting = m.waiting[1:]
			l.enqueue(l.module(j.a.Module), j)
			continue
		}
		l.give(c)
	}
	if len(m.waiting) > 0 {
		l.maybeStart(m, yield)
	}
}

// fillsCores reports whether the attempts of m mostly wait and end in quick succession, but need all cores between their waits.
// More of them would only interrupt each other, and need more children. Attempts that compute for long do not count,
// because short ones must not wait for them.
func (l *loop) fillsCores(m *module) bool {
	if m.mean < int64(longAttempt) || m.mean > int64(len(m.children))*int64(2*turn) {
		return false
	}
	computing, waiting := m.starting, 0
	for _, c := range m.children {
		switch {
		case len(c.sent) == 0:
		case c.waitsSince != 0:
			waiting++
		case l.now-max(c.beganAt, c.wokeAt) < int64(longAttempt):
			computing++
		}
	}
	return waiting > computing && computing >= 3*runtime.NumCPU()
}

// pick chooses the child for the next jobs of m. It returns nil if none can
// take them now.
func (l *loop) pick(m *module, yield bool) *child {
	need := m.waiting[0].a.memory()
	var busy, idle *child
	for _, c := range m.children {
		switch {
		case c.dying != "" || c.writes || c.memory < need:
		case len(c.sent) == 0:
			if idle == nil || c.ready && !idle.ready {
				idle = c
			}
		case !yield && l.acceptsMore(c) && c.hasRoomFor(m.waiting[0]) && (busy == nil || len(c.sent) < len(busy.sent)):
			busy = c
		}
	}
	if busy != nil && (m.mean > 0 && m.mean < int64(quick) || idle == nil) {
		return busy
	}
	if idle != nil && l.mayBegin(m.expected(m.waiting[0])-idle.reserve(), idle) {
		return idle
	}
	return busy
}

// acceptsMore reports whether a busy child should get more jobs.
func (l *loop) acceptsMore(c *child) bool {
	have := len(c.sent)
	if have >= window(c.m) || c.recalled >= c.first {
		return false
	}
	if have >= frame.MaxAttempts && len(c.m.waiting) < fullFrame {
		return false // it has enough work, so wait until a frame is full
	}
	return l.headTime(c) < slowHead
}

// window returns the maximum number of unanswered jobs for a child of m.
func window(m *module) int {
	if m.mean <= 0 {
		return 1
	}
	return int(min(max(int64(ahead)/m.mean, 1), maxAhead))
}

// headTime returns how long a child's current attempt has been running, as far
// as the host knows.
func (l *loop) headTime(c *child) time.Duration {
	if c.began < c.first {
		return 0
	}
	return time.Duration(l.now - c.beganAt)
}

// give sends a frame of jobs to a child.
func (l *loop) give(c *child) {
	m := c.m
	n := min(len(m.waiting), frame.MaxAttempts, max(1, window(m)-len(c.sent)))
	if len(c.sent) == 0 {
		c.beganAt, c.expected = l.now, m.expected(m.waiting[0])
	}
	c.out = frame.Begin(c.out, frame.KindAttempts)
	sent := 0
	for _, j := range m.waiting[:n] {
		msg := message(j)
		if sent > 0 && (len(c.out)+msg.Size() > frame.SoftFrame || !c.hasRoomFor(j) || !c.hasCodeFor(j)) {
			break
		}
		msg.Seq = c.first + uint64(len(c.sent))
		c.out = msg.Append(c.out)
		c.sent = append(c.sent, j)
		c.live++
		sent++
	}
	m.waiting = m.waiting[sent:]
	if len(m.waiting) == 0 {
		m.waiting = nil
	}
	frame.End(c.out)
	c.write(l.h)
}

// message encodes a job for its child.
func message(j *job) frame.Attempt {
	a := j.a
	return frame.Attempt{
		Task: a.Task, Args: a.args(), ID: a.ID, Number: int64(a.Number), Input: a.Input,
		Timeout: int64(a.timeout()), Soft: int64(a.SoftTimeout), CPU: int64(a.CPUTimeout),
		Memory: a.memory(), MaxOutput: a.maxOutput(), MaxLog: a.maxLog(),
		Describe: j.describe, StreamLog: a.OnLog != nil, Progress: a.OnProgress != nil, Flush: a.AtMostOnce, Answered: a.OnHostCall != nil,
		Shares: a.SharesFiles, Record: a.Record, Inspect: a.Inspect,
		Files: a.UsesFiles, OwnDirectory: a.OwnDirectory, Env: encodeEnv(a.Env), ExitCodes: a.ExitCodes,
	}
}

// args encodes the guest's arguments for its sandbox.
func (a *Attempt) args() []byte {
	b := append([]byte(cmp.Or(a.Module.Name, unnamed)), 0)
	for _, arg := range a.Args {
		b = append(append(b, arg...), 0)
	}
	return b
}

// encodeEnv encodes a command's environment variables for its sandbox, ordered by name.
func encodeEnv(env map[string]string) (b []byte) {
	if len(env) == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(env)) {
		b = append(b, name+"="+env[name]+"\x00"...)
	}
	return b
}

// unnamed is the program name for a module without a name. Many programs crash
// if their first argument is missing.
const unnamed = "module"

// compile starts the compilation of a module unless it is already running.
func (l *loop) compile(m *module) {
	if m.state == stateCompiling {
		return
	}
	h, mod, language, damaged := l.h, m.Module, m.ready.language, m.damaged
	m.state, m.damaged, m.compileStart = stateCompiling, false, l.now
	h.work.Go(func() {
		if damaged {
			h.compiler.forget(mod, language)
		}
		ready, err := h.compiler.ensure(h.compiler.ctx, mod)
		h.post(compiledEvent{m: m, ready: ready, err: err})
	})
}

type compiledEvent struct {
	m     *module
	ready ready
	err   error
}

func (e compiledEvent) apply(l *loop) {
	if e.err == nil {
		l.setReady(e.m, e.ready)
		e.m.state = stateCompiled
		l.h.warm.add(&e.m.Module, e.ready.code)
		e.m.setCold(false)
		l.markWaiting(e.m)
		if len(e.m.waiting) == 0 {
			time.AfterFunc(keepPrepared, func() { l.h.post(unusedEvent{e.m}) })
		}
		return
	}
	l.h.warm.remove(e.m.codeName())
	e.m.state = stateUnknown
	switch _, refused := errors.AsType[refusal](e.err); {
	case refused:
		l.failAll(e.m, queue.ErrUnavailable, e.err.Error())
	case len(e.m.waiting) > 0:
		l.passOn(e.m, e.err.Error())
	case l.closing == nil: // no attempt is left to report why this node stays cold
		l.h.log.Warn("failed to prepare a module; its next task tries again", "namespace", e.m.Namespace, "module", e.m.Name, "error", e.err)
	}
	l.forget(e.m)
}
