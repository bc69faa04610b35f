package host

import (
	"cmp"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// apply handles the jobs of a child that has ended.
func (e exitEvent) apply(l *loop) {
	c, m := e.c, e.c.m
	c.endStreams()
	l.children = slices.DeleteFunc(l.children, func(o *child) bool { return o == c })
	m.children = slices.DeleteFunc(m.children, func(o *child) bool { return o == c })
	errType, reason := c.dying, c.reason
	if errType == "" {
		errType, reason = e.why()
		c.dying = errType // so that a late reply to a host call does not touch the unmapped status page
		l.h.log.Warn("a sandbox stopped unexpectedly", "module", m.Digest, "pid", c.Pid, "ready", c.ready, "reason", reason)
	}
	begun, at := c.page.Begun()
	hit := c.evicted
	var back []*job
	for i, j := range c.sent {
		seq := c.first + uint64(i)
		switch {
		case j == nil:
		case seq == cmp.Or(c.blame, begun), c.evicted && j.sideEffects:
			hit = true
			if seq == begun {
				c.saveLog(j, seq)
			}
			r := l.killedResult(j, e.usage(seq), min(max(at, c.started), l.now), errType, reason)
			if c.evicted {
				c.describeEviction(j, &r.Outcome)
			}
			r.Outcome.Children = c.kept.of(seq, j.a, r.Outcome.Started)
			if j.graceEnds != 0 && c.page.CleansUp(seq) {
				r.Outcome.Interruption = queue.ErrRevoked
			}
			l.finish(j, r)
		case j.killed != "":
			l.fail(j, true, j.killed, "the attempt was cancelled")
		case j.sideEffects, seq <= begun && j.a.AtMostOnce: // only the cluster may repeat it
			l.fail(j, true, errCrashed, "a sandbox was lost with the attempt's result")
		default:
			back = append(back, j)
		}
	}
	c.close()
	l.requeueOrFail(m, c, back, hit, reason)
}

// usage returns the resources that an attempt had used when its child died: its
// processor time since the host saw it run, and its memory. The status page
// must still be mapped.
func (e exitEvent) usage(seq uint64) queue.Usage {
	u := queue.Usage{MemoryBytes: e.c.page.Memory()}
	if e.state == nil {
		return u
	}
	u.CPUNanos = int64(e.state.UserTime() + e.state.SystemTime())
	if e.c.began == seq {
		u.CPUNanos -= e.c.cpuThen
	}
	return u
}

// saveLog forwards the end of the log of a killed attempt, which is on the
// status page.
func (c *child) saveLog(j *job, seq uint64) {
	before, end := c.page.LogEnd()
	if j.a.OnLog == nil || c.hostile || len(end) == 0 || c.logOf(seq).ended {
		return
	}
	limit := max(0, j.a.maxLog()-c.logOf(seq).bytes)
	cut := max(0, int64(len(end))-limit)
	c.logOf(seq).end(j.a, &frame.LogEnd{Missing: before + cut, Data: end[cut:]})
}

// killedResult describes the attempt that a child was running when it died. It limits
// the reported usage to plausible values.
func (l *loop) killedResult(j *job, used queue.Usage, at int64, errType, reason string) Result {
	r := Result{Began: true}
	now := time.Now().UnixNano()
	wall := l.now - at
	r.Outcome = queue.Outcome{
		Error: &queue.Error{Type: errType, Message: reason},
		Usage: queue.Usage{
			WallNanos: wall, CPUNanos: min(max(used.CPUNanos, 0), wall), MemoryBytes: min(max(used.MemoryBytes, 0), j.a.memory()),
		},
		Started: now - wall, Finished: now,
	}
	return r
}

// requeueOrFail decides what happens to the jobs that a dead child had not started.
func (l *loop) requeueOrFail(m *module, c *child, back []*job, hit bool, reason string) {
	if l.closing != nil {
		select {
		case <-l.closing.now:
			for _, j := range back {
				l.handBack(j)
			}
			return
		default:
		}
	}
	for _, j := range back {
		if j.a.OnRestart != nil {
			j.a.OnRestart()
		}
	}
	l.requeue(m, back)
	switch {
	case !c.ready:
		l.startFailed(m, reason, c.damaged)
	case !hit && (len(back) > 0 || c.hostile):
		// No single job caused this, but it must not repeat forever.
		m.failures++
		if m.failures >= startTries {
			m.failures = 0
			l.failAll(m, errCrashed, reason)
		}
	}
	l.forget(m)
}

// startFailed handles a child that failed to start. If its compiled code is damaged
// or belongs to another version, the module is compiled again. Other failures, such
// as too many open files, say nothing about the code, which may serve all namespaces.
func (l *loop) startFailed(m *module, reason string, damaged bool) {
	if m.state != stateCompiled {
		return // another child has failed before, and the module is being compiled
	}
	m.failures++
	if m.failures >= startTries {
		m.failures = 0
		l.passOn(m, "failed to start the sandbox: "+reason)
		l.forget(m)
		return
	}
	l.h.log.Warn("failed to start a sandbox", "module", m.Digest, "reason", reason)
	m.state, m.damaged = stateUnknown, damaged
	if len(m.waiting) > 0 {
		l.markWaiting(m)
	}
}
