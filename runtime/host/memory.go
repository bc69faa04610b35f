package host

import (
	"cmp"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// idleEach limits the memory of all idle children, in bytes for each unit of the concurrency.
const idleEach = 128 << 20

// Attempts that wait need a child each, and often come in waves. Between two waves, the worker lowers the concurrency.
const (
	// longAttempt is the mean duration of a module's attempts from which its children linger.
	longAttempt = 100 * time.Millisecond
	// linger is the time for which such a child does not count towards the limits of idle children.
	linger = time.Minute
	// sweepEvery is the interval at which the loop looks for children that have lingered for long enough.
	sweepEvery = 10 * time.Second
)

// mayBegin reports whether another attempt can start in a child that adds the
// given amount of memory, in bytes. It retires idle children to make room, but
// not keep.
func (l *loop) mayBegin(more int64, keep *child) bool {
	working, young := l.starting, l.starting
	for _, c := range l.children {
		if len(c.sent) == 0 {
			continue
		}
		working++
		if !c.page.Waiting() && l.headTime(c) < turn {
			young++
		}
	}
	if working >= l.concurrency || young >= maxYoung(int(l.h.waiting.Load())) {
		return false
	}
	return l.fits(more, keep) || working == 0
}

// maxYoung returns how many attempts can be in their first turn, while the given number of others wait. If many do, new
// ones will probably wait soon, too. The loop only notices that at its next tick, so each core needs a second attempt.
func maxYoung(waiting int) int {
	cores := runtime.NumCPU()
	if waiting >= 4*cores {
		return 2 * cores
	}
	return cores
}

// fits reports whether the given amount of memory is available, in bytes. It
// retires idle children other than keep to make room.
func (l *loop) fits(more int64, keep *child) bool {
	out, ok := l.evictable(more, keep)
	if ok {
		for _, c := range out {
			l.retire(c)
		}
	}
	return ok
}

// evictable returns the idle children that must end to free the given amount of
// memory, longest idle first. It also reports whether that is enough.
func (l *loop) evictable(more int64, keep *child) (out []*child, ok bool) {
	total := more + int64(l.starting)*childOverhead
	var idle []*child
	spare, spareMemory := 0, int64(0) // of the idle children that do not linger
	for _, c := range l.children {
		total += c.reserve()
		if !c.isIdle() || c == keep {
			continue
		}
		idle = append(idle, c)
		if !l.lingers(c) {
			spare, spareMemory = spare+1, spareMemory+c.reserve()
		}
	}
	slices.SortFunc(idle, func(a, b *child) int { return cmp.Compare(a.idle, b.idle) })
	for _, c := range idle {
		lingers := l.lingers(c)
		tooMany := spare > max(maxIdle, l.concurrency) || spareMemory > int64(l.concurrency)*idleEach
		if total <= l.memory && (lingers || !tooMany) {
			continue
		}
		out, total = append(out, c), total-c.reserve()
		if !lingers {
			spare, spareMemory = spare-1, spareMemory-c.reserve()
		}
	}
	if total > l.memory {
		return nil, false
	}
	return out, true
}

func (c *child) isIdle() bool { return len(c.sent) == 0 && c.ready && c.dying == "" }

// lingers reports whether an idle child stays for the next wave of its module's attempts, as long as memory is free.
func (l *loop) lingers(c *child) bool {
	return c.m.mean > int64(longAttempt) && l.now-c.idle < int64(linger)
}

// retireSpare ends the idle children that are no longer needed, and reports whether others still linger.
func (l *loop) retireSpare() bool {
	l.fits(0, nil)
	return slices.ContainsFunc(l.children, func(c *child) bool { return c.isIdle() && l.lingers(c) })
}

// enforceMemory ends an attempt if all children together use more than the node has for them.
func (l *loop) enforceMemory() {
	total := int64(0)
	for _, c := range l.children {
		if c.dying == "" {
			total += c.resident
		}
	}
	if total <= l.memory {
		return
	}
	var busy []*child
	for _, c := range slices.Clone(l.children) {
		switch {
		case c.dying != "", c.resident == 0: // ending it would free nothing
		case len(c.sent) > 0:
			busy = append(busy, c)
		case c.ready && total > l.memory:
			total -= c.resident
			l.retire(c)
		}
	}
	if total <= l.memory || len(busy) == 0 {
		return
	}
	slices.SortFunc(busy, func(a, b *child) int { return cmp.Compare(b.resident, a.resident) })
	// A guest's stack and tables have limits of their own, which are higher than that of the attempt.
	if i := slices.IndexFunc(busy, func(c *child) bool { return c.resident > c.memory+overhead(c.loaded) }); i >= 0 {
		l.kill(busy[i], errOutOfMemory, "killed because the node ran out of sandbox memory and this attempt exceeded its share: "+
			"raise the option memory, or the node's --memory")
		return
	}
	if busy[0].resident > l.memory {
		l.kill(busy[0], errOutOfMemory, fmt.Sprintf("the node has %s for all sandboxes, which is not enough: start it with a larger --memory", size(l.memory)))
		return
	}
	victim := slices.MinFunc(busy, func(a, b *child) int { return cmp.Compare(a.evictionCost(), b.evictionCost()) }) // the first is the largest
	if j := victim.at(victim.began); j != nil {
		l.h.log.Warn("evicted an attempt because memory is short", "task_id", j.a.ID.String(), "module", victim.m.Name, "namespace", victim.m.Namespace,
			"bytes", victim.resident, "side_effects", j.sideEffects)
	}
	l.kill(victim, errOutOfMemory, fmt.Sprintf("the node has %s for all sandboxes, which was not enough for its attempts together: "+
		"start it with a larger --memory or a lower --concurrency", size(l.memory)))
	victim.evicted = true
}

// evictionCost orders the candidates for an eviction by the harm that it does.
type evictionCost int

const (
	losesWork evictionCost = iota
	repeatsSideEffects
	starvesTask // it was evicted so often that others must give way now
	failsTask
)

// evictionCost returns the highest cost among the attempts that a child has received.
func (c *child) evictionCost() evictionCost {
	cost := losesWork
	for _, j := range c.sent {
		switch {
		case j == nil:
		case j.sideEffects && j.a.FailsIfLost, j.a.Evictions.Count >= queue.MaxEvictions:
			return failsTask
		case j.a.Evictions.Count >= queue.MaxEvictions/2:
			cost = max(cost, starvesTask)
		case j.sideEffects:
			cost = max(cost, repeatsSideEffects)
		}
	}
	return cost
}

// describeEviction adds what the cluster needs to decide about a repeat. The task's next attempts reserve more memory.
func (c *child) describeEviction(j *job, o *queue.Outcome) {
	o.Error.Loss, o.Error.NoSideEffects = queue.LossMemory, !j.sideEffects
	o.Usage.MemoryBytes = min(max(o.Usage.MemoryBytes, c.resident-c.loaded), j.a.memory())
	c.m.learnMemory(j.a.Task, min(2*o.Usage.MemoryBytes, j.a.memory()))
}

// overhead returns the memory of a child in addition to the linear memory of its
// attempts, in bytes. loaded is what the process uses after it has loaded the module. The
// compiled code of a large module has more than 60 MiB.
func overhead(loaded int64) int64 { return max(childOverhead, loaded) }

// expected returns the memory that a child will probably use for a job of m, in bytes. A job that
// cannot start again counts with its limit until its task has run here.
func (m *module) expected(j *job) int64 {
	peak, known := m.peaks[j.a.Task]
	if !known && j.a.AtMostOnce {
		peak = j.a.memory()
	}
	return max(peak, min(2*j.a.Evictions.MemoryBytes, j.a.memory())) + overhead(m.loaded)
}

// learnMemory records what an attempt of a task has used, in bytes.
func (m *module) learnMemory(task string, used int64) {
	if peak, known := m.peaks[task]; !known || used != peak {
		m.peaks[task] = max(peak-peak/16, used)
	}
}

// hasRoomFor reports whether a busy child can get a job without more memory being reserved.
func (c *child) hasRoomFor(j *job) bool {
	return j.a.memory() <= c.memory && c.m.expected(j) <= c.expected+childOverhead/2
}

// reserve returns the memory that counts for a child, in bytes.
func (c *child) reserve() int64 {
	if len(c.sent) > 0 {
		return max(c.resident, c.expected)
	}
	if c.dying != "" {
		return 0
	}
	return max(c.resident, childOverhead/2)
}

// memoryUse returns the memory of a child's process in bytes. All children of a
// language runtime map the same files, whose memory the kernel can take back. So
// they do not count.
func (c *child) memoryUse() int64 {
	all, files := c.residentBytes()
	if c.language != nil {
		all -= files
	}
	return all + int64(len(c.kept.text)) // the host holds these for it
}
