package host

import (
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

const (
	// patience is the time limit for a child to load its module, to start the
	// next attempt, or to send the results of finished attempts. It is long
	// enough for a busy machine. Honest children need milliseconds.
	patience = 20 * time.Second
	// progressLeast is the minimum interval between two forwarded progress
	// reports. Honest children wait longer.
	progressLeast = 20 * time.Millisecond
	// stopWithin is the time that a child has to end an attempt after its deadline.
	// Copying the largest memory within a guest takes 0.1 s, if no other work uses
	// the core.
	stopWithin = time.Second
	// startTries is the number of consecutive children that can end before any
	// result.
	startTries = 3
	// maxGrowth is the memory in bytes that an idle child can use in addition to what
	// it used after it had loaded its module.
	maxGrowth = 72 << 20
	// measureComputing is the interval for measuring the memory of a child whose attempt computes.
	measureComputing = 15 * time.Millisecond
	// measureWaiting is that interval while the attempt waits. There can be hundreds of them.
	measureWaiting = 250 * time.Millisecond
	// lookEvery is the minimum interval between two checks of an idle child's
	// memory, in nanoseconds.
	lookEvery = int64(time.Second)
)

// tick checks every busy child.
func (l *loop) tick() {
	working, slow, waiting := l.starting, 0, 0
	l.soonest = 0
	for _, c := range slices.Clone(l.children) {
		if len(c.sent) == 0 {
			continue
		}
		working++
		if c.dying == "" {
			l.look(c)
		}
		if l.headTime(c) >= l.h.cfg.HandBack {
			slow++
		}
		if c.waitsSince != 0 && time.Duration(l.now-c.waitsSince) >= turn {
			waiting++
		}
	}
	l.h.waiting.Store(int32(waiting))
	l.enforceMemory()
	l.reportColdStarts()
	if l.h.cfg.HandBack > 0 && working > 0 && working == slow && l.saturated(working) {
		l.handBackOlder(l.h.cfg.HandBack)
	}
}

// saturated reports whether no waiting attempt could start in addition to the
// running ones.
func (l *loop) saturated(working int) bool {
	return working >= l.concurrency || !slices.ContainsFunc(l.waitingModules, func(m *module) bool {
		if len(m.waiting) == 0 {
			return false
		}
		_, ok := l.evictable(m.expected(m.waiting[0]), nil)
		return ok
	})
}

// look checks the status page of a child: its current attempt, the start of
// that attempt, and its memory.
func (l *loop) look(c *child) {
	begun, at := c.page.Begun()
	if c.waitsSince != 0 {
		c.wokeAt = l.now // or later
	}
	if !c.page.Waiting() || begun != c.began || begun < c.first {
		c.waitsSince = 0
	} else if c.waitsSince == 0 {
		c.waitsSince = l.now
	}
	if begun > c.last() || begun < c.began {
		l.violation(c, "it started an unexpected attempt")
		return
	}
	if begun < c.first {
		if since := max(c.started, c.beganAt); time.Duration(l.now-since) > l.h.cfg.patience {
			l.kill(c, errCrashed, "the sandbox did not start its next attempt")
		}
		return
	}
	if begun != c.began {
		c.began, c.beganAt = begun, min(max(at, c.beganAt), l.now)
		c.cpuThen = max(0, processorTime(c.Pid)-(l.now-c.beganAt)) // processor time used since then belongs to the attempt
		if j := c.at(begun); j != nil && j.a.OnBegin != nil {
			j.a.OnBegin(time.Now().Add(-time.Duration(l.now - c.beganAt)))
		}
	}
	if begun == c.first {
		c.lagging = 0
	} else if c.lagging == 0 {
		c.lagging = l.now
	}
	if c.lagging > 0 && !c.answering && time.Duration(l.now-c.lagging) > l.h.cfg.patience {
		l.violation(c, "it did not send all messages")
		return
	}
	l.lookAtHead(c, c.at(begun))
}

func (l *loop) lookAtHead(c *child, j *job) {
	ran := l.headTime(c)
	ended := c.answering && c.began == c.first
	if j != nil && ran >= j.a.timeout() {
		l.endHostCall(c)
	}
	if j != nil && ran >= j.a.timeout()+l.h.cfg.stopWithin && !ended {
		l.killFor(c, c.began, queue.ErrTimeout, tooLate(j.a))
		return
	}
	if j != nil && !ended && j.graceEnds != 0 && l.now >= j.graceEnds {
		l.endGrace(c)
		return
	}
	if j != nil && !ended && j.a.CPUTimeout > 0 && ran >= j.a.CPUTimeout && c.exceedsCPU(j.a) {
		l.killFor(c, c.began, queue.ErrCPUTimeout, tooMuchCPU(j.a))
		return
	}
	if j != nil {
		l.soonest = earlier(l.soonest, c.beganAt+int64(j.a.timeout()+l.h.cfg.stopWithin))
	}
	if ran < slowHead {
		return
	}
	if c.live > 1 {
		l.requeue(c.m, l.recall(c))
	}
	if age := time.Duration(l.now - c.measured); age < measureComputing || c.waitsSince != 0 && age < measureWaiting {
		return
	}
	c.resident, c.measured = c.memoryUse(), l.now
	if c.resident > c.memory+mapSlack {
		l.kill(c, errOutOfMemory, "the sandbox exceeded its memory limit: raise it with the option memory")
	}
}

// endGrace kills a cancelled attempt. If that cuts its clean-up short, people must see a failure.
func (l *loop) endGrace(c *child) {
	if !c.page.CleansUp(c.began) {
		l.killFor(c, c.began, queue.ErrRevoked, "the attempt was cancelled")
		return
	}
	reason := fmt.Sprintf("the task was cancelled, and its clean-up took longer than %s: start a long clean-up with sleep(0)", frame.CancelGrace)
	l.killFor(c, c.began, queue.ErrTimeout, reason)
}

// exceedsCPU reports whether the child should have ended its attempt because of
// CPUTimeout. Only the guest's thread counts for that limit, but the host sees the
// time of all threads. The others can use as much as that one.
func (c *child) exceedsCPU(a *Attempt) bool {
	used := time.Duration(processorTime(c.Pid) - c.cpuThen)
	return (used-stopWithin)/2 >= a.CPUTimeout
}

// earlier returns the earlier of two times. 0 means that the first one is not
// set.
func earlier(a, b int64) int64 {
	if a == 0 {
		return b
	}
	return min(a, b)
}

// recall takes back the jobs that a child has not started and returns them in
// order.
func (l *loop) recall(c *child) []*job {
	if c.live == 0 || c.dying != "" {
		return nil
	}
	c.recalled = c.last()
	begun := c.page.Recall(c.recalled)
	var back []*job
	for i, j := range c.sent {
		if j != nil && c.first+uint64(i) > begun {
			back = append(back, j)
			c.sent[i] = nil
			c.live--
		}
	}
	return back
}

// kill kills a child. Its running attempt fails with errType. Results that
// arrive before its end still count, and the jobs that it has not started run
// elsewhere.
func (l *loop) kill(c *child, errType, reason string) {
	l.killFor(c, 0, errType, reason)
}

// killFor kills a child because of one attempt. If another attempt is running
// when the child dies, that one does not fail. 0 means any attempt.
func (l *loop) killFor(c *child, blame uint64, errType, reason string) {
	if c.dying != "" {
		return
	}
	c.recalled = c.last()
	c.page.Recall(c.recalled) // no other attempt starts before the signal arrives
	c.dying, c.reason, c.blame = errType, reason, blame
	close(c.killed)
	if err := c.Kill(); err != nil {
		l.h.log.Debug("failed to kill a sandbox", "pid", c.Pid, "error", err)
	}
}

// violation kills a child that broke the protocol, because a guest may have
// taken it over.
func (l *loop) violation(c *child, what string) {
	l.h.log.Warn("protocol violation by a sandbox", "module", c.m.Digest, "pid", c.Pid, "what", what)
	l.kill(c, errCrashed, "protocol violation by the sandbox: "+what)
	c.hostile = true
}

// retire ends an idle child.
func (l *loop) retire(c *child) { l.kill(c, errCrashed, "retired") }
