package host

import (
	"bytes"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

func (e messageEvent) apply(l *loop) {
	c := e.c
	<-c.frameSlots
	if e.claim != nil {
		c.answering = false
	}
	if c.hostile || !e.handle(l) {
		e.claim.release()
		return
	}
	if len(c.sent) == 0 && c.dying == "" {
		l.rest(c)
	}
}

// handle processes a message of a child. It returns false if the message breaks
// the protocol.
func (e messageEvent) handle(l *loop) bool {
	c := e.c
	switch {
	case e.failed != "" && c.dying == "":
		c.dying, c.reason, c.damaged = errCrashed, e.failed, true
		close(c.killed)
		_ = c.Kill() // the child is about to end anyway
	case e.ready:
		c.ready = true
		c.loaded = c.memoryUse()
		c.m.loaded = c.loaded
	}
	for _, a := range e.answers {
		if !c.ready {
			l.violation(c, "it sent a message before it was ready")
			return false
		}
		ok := false
		switch {
		case a.Result != nil:
			ok = l.result(c, a.Result, e.claim)
		case a.Log != nil:
			ok = l.logged(c, a.Log)
		case a.LogEnd != nil:
			ok = l.logEnd(c, a.LogEnd)
		case a.Progress != nil:
			ok = l.progress(c, a.Progress)
		case a.HostCall != nil:
			ok = l.handleHostCall(c, a.HostCall)
		}
		if !ok {
			l.violation(c, "it sent an unexpected message")
			return false
		}
	}
	return true
}

// rest handles a child that has become idle.
func (l *loop) rest(c *child) {
	if l.now-c.idle > lookEvery || c.resident == 0 {
		c.resident = c.memoryUse()
	}
	c.idle = l.now
	c.logged = nil
	if c.resident > c.loaded+maxGrowth {
		l.retire(c)
	}
}

// result processes the result of the oldest unanswered attempt. It returns
// false if an honest child could not have sent it. The claim is the memory of
// the result's frame.
func (l *loop) result(c *child, r *frame.Result, cl *claim) bool {
	// An attempt that waits for a host call cannot end. The next attempt would receive the
	// reply, and the stream with it.
	if len(c.sent) == 0 || r.Seq != c.first || r.Seq == c.asking {
		return false
	}
	c.endStreams()
	c.kept = keptChildren{}
	j := c.sent[0]
	c.sent = c.sent[1:]
	c.first++
	c.lagging = 0
	if len(c.sent) == 0 {
		c.sent = nil
	}
	skipped := r.Exit == frame.ExitSkipped
	if j == nil || skipped {
		if j != nil {
			c.live--
			l.requeue(c.m, []*job{j})
		}
		cl.release()
		return skipped && r.Seq <= c.recalled
	}
	c.lastProgress(j, r.Seq)
	c.live--
	if int64(len(r.Output)) > max(j.a.maxOutput(), 0) {
		l.fail(j, true, errCrashed, "the sandbox sent more output than allowed")
		return false
	}
	plausible(r, l.now-c.started)
	l.learn(c.m, r)
	c.m.learnMemory(j.a.Task, min(r.Memory, j.a.memory()))
	c.beganAt = l.now
	c.m.failures = 0
	if len(r.Record) > 0 {
		c.reportCode(j)
	}
	if cl != nil {
		h := l.h
		h.work.Go(func() { h.post(checkedEvent{j, outcome(j.a, r), cl}) })
		return true
	}
	l.finish(j, Result{Began: true, Outcome: outcome(j.a, r)})
	return true
}

// checkedEvent is an attempt whose output was validated outside the loop.
type checkedEvent struct {
	j *job
	o queue.Outcome
	c *claim
}

func (e checkedEvent) apply(l *loop) { l.finish(e.j, Result{Began: true, Outcome: e.o, claim: e.c}) }

// plausible limits the times that a child reports to what the parent has
// measured.
func plausible(r *frame.Result, age int64) {
	now := time.Now().UnixNano()
	r.Wall = min(r.Wall, max(age, 0))
	r.CPU = min(r.CPU, 2*max(age, 0))
	r.Started = min(max(r.Started, now-max(age, 0)), now-r.Wall)
}

// learn updates the mean duration of a module's attempts.
func (l *loop) learn(m *module, r *frame.Result) {
	if m.mean == 0 {
		m.mean = max(r.Wall, 1)
		return
	}
	m.mean = max(m.mean+(r.Wall-m.mean)/8, 1)
}

func (l *loop) logged(c *child, k *frame.Chunk) bool {
	j := c.at(k.Seq)
	if j == nil || j.a.OnLog == nil {
		return false
	}
	g := c.logOf(k.Seq)
	g.bytes += int64(len(k.Data))
	if g.bytes > j.a.maxLog() || g.cut || g.ended {
		return false
	}
	j.a.OnLog(k.Data)
	return true
}

// logState is the part of an attempt's log that the host has forwarded.
type logState struct {
	bytes int64
	cut   bool // followers know that bytes are missing
	ended bool
}

func (c *child) logOf(seq uint64) *logState {
	if c.logged == nil {
		c.logged = map[uint64]*logState{}
	}
	if c.logged[seq] == nil {
		c.logged[seq] = &logState{}
	}
	return c.logged[seq]
}

func (l *loop) logEnd(c *child, e *frame.LogEnd) bool {
	j := c.at(e.Seq)
	if j == nil || j.a.OnLog == nil || c.logOf(e.Seq).ended {
		return false
	}
	g := c.logOf(e.Seq)
	if len(e.Data) == 0 {
		known := g.cut
		g.logTruncation(j.a)
		return !known
	}
	if g.bytes+int64(len(e.Data)) > j.a.maxLog() {
		return false
	}
	g.end(j.a, e)
	return true
}

// logTruncation adds a line to the log that says that the following bytes are missing
// for now.
func (g *logState) logTruncation(a *Attempt) {
	if !g.cut {
		g.cut = true
		a.OnLog([]byte("\n" + truncatedTag + " the log is longer than " + size(a.maxLog()) + "; its end follows after the attempt\n"))
	}
}

// end adds the end of a long log, after a line with the number of missing
// bytes.
func (g *logState) end(a *Attempt, e *frame.LogEnd) {
	g.ended = true
	if e.Missing > 0 {
		g.logTruncation(a)
		a.OnLog([]byte(truncatedTag + " " + strconv.FormatInt(e.Missing, 10) + " bytes omitted\n"))
	}
	a.OnLog(e.Data)
}

func (l *loop) progress(c *child, k *frame.Chunk) bool {
	j := c.at(k.Seq)
	if j == nil || j.a.OnProgress == nil {
		return false
	}
	if time.Duration(l.now-c.progressAt) < progressLeast {
		c.late = k // forwarded later if it is the attempt's last report
		return true
	}
	c.progressAt, c.late = l.now, nil
	j.a.OnProgress(k.Data)
	return true
}

// lastProgress forwards a delayed progress report after the attempt has ended.
func (c *child) lastProgress(j *job, seq uint64) {
	if c.late != nil && c.late.Seq == seq && j.a.OnProgress != nil {
		j.a.OnProgress(c.late.Data)
	}
	c.late = nil
}

// truncatedTag starts each notice that a part of a log is missing. The web UI looks for it, so only the rest of a notice may change.
const truncatedTag = "[windrow:truncated]"

// LogGap returns the place of the notices that stand for the missing part of a log, if there are any.
func LogGap(log []byte) (start, end int, found bool) {
	tag := []byte("\n" + truncatedTag)
	if start = bytes.Index(log, tag); start < 0 {
		return 0, 0, false
	}
	_, after, _ := bytes.Cut(log[bytes.LastIndex(log, tag)+1:], []byte{'\n'})
	return start, len(log) - len(after), true
}
