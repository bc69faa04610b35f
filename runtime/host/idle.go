package host

import "time"

// A child without attempts has no deadline. If a guest has taken it over, it could go on computing and allocating after its
// result. So the loop looks at idle children, too. Retiring an honest one costs only the start of another.
const (
	// watchIdleEvery is the interval between two looks.
	watchIdleEvery = time.Second
	// maxIdleCPU is the processor time that a child can use between two attempts, to restore and free its memory.
	maxIdleCPU = 500 * time.Millisecond
)

// idleUsage is the processor time of an idle child, in nanoseconds.
type idleUsage struct {
	before      uint64 // number of the attempt for which it waits
	first, last int64  // at the first and the last look since then
}

// watchIdle retires the idle children that compute or have grown.
func (l *loop) watchIdle() {
	for _, c := range l.children {
		if !c.isIdle() {
			continue
		}
		used := processorTime(c.Pid)
		if c.idleUsage.before != c.first {
			c.idleUsage = idleUsage{before: c.first, first: used}
		}
		if used == c.idleUsage.last {
			continue // it cannot have grown either
		}
		c.idleUsage.last, c.resident = used, c.memoryUse()
		if time.Duration(used-c.idleUsage.first) > maxIdleCPU || c.resident > c.loaded+maxGrowth {
			l.retire(c)
		}
	}
}
