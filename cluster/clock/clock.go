package clock

import (
	"sync"
	"time"
)

// Reading holds the values of both clocks at one moment, in nanoseconds.
// Boot runs evenly, even while the system is suspended. Wall can be set.
type Reading struct{ Boot, Wall int64 }

// readBoth reads the wall clock first. The process may be interrupted between
// the two reads. In the other order, T would then be advanced from an outdated
// boot time.
func readBoth(wall, boot func() int64) Reading {
	w := wall()
	return Reading{Boot: boot(), Wall: w}
}

// timeline computes the machine's time T from clock readings alone. T normally
// follows the boot clock and never goes back. While T is ahead of the wall
// clock, it runs at half speed. T jumps forward to the wall clock only if the
// servers have agreed on the difference between the wall clock and the boot
// clock.
type timeline struct {
	t     int64
	boot  int64 // boot time at which t was computed; 0 before the first reading
	agree int64 // agreed difference: wall minus boot
	given bool  // whether agree is set
}

// slack is the limit in nanoseconds by which the wall clock may exceed the
// agreed difference. Time services slew a clock by such amounts without setting
// it.
const slack = int64(50 * time.Millisecond)

// now advances T to a reading and returns it.
func (l *timeline) now(r Reading) int64 {
	passed := max(r.Boot-l.boot, 0)
	if l.boot == 0 {
		passed = 0
	}
	l.boot = max(l.boot, r.Boot)
	switch ahead := l.t + passed - r.Wall; {
	case ahead > 0:
		l.t = max(l.t+passed/2, min(r.Wall, l.t+passed))
	case l.follows(r):
		l.t = r.Wall
	default:
		l.t += passed
	}
	return l.t
}

// follows reports whether T may jump to a wall clock that is ahead of it.
func (l *timeline) follows(r Reading) bool {
	return l.given && r.Wall-r.Boot <= l.agree+slack
}

// agreed records that the servers agree with this reading's wall clock.
func (l *timeline) agreed(r Reading) { l.agree, l.given = r.Wall-r.Boot, true }

// seen raises T to a time from the log.
func (l *timeline) seen(t int64) { l.t = max(l.t, t) }

// Clock computes the machine's time on this node. The leader uses it for the
// time of log entries. On other nodes it is an estimate that follows the log.
type Clock struct {
	read         func() Reading
	synchronized func() bool // reports whether a time service synchronizes the wall clock

	mu          sync.Mutex
	line        timeline
	unconfirmed unconfirmedDate
}

// New returns a clock that takes its readings from read, which is System except in tests.
func New(read func() Reading) *Clock { return &Clock{read: read, synchronized: synchronized} }

// Read returns the current values of the node's own clocks.
func (c *Clock) Read() Reading { return c.read() }

// Now returns the machine's time in Unix nanoseconds. It never goes back.
func (c *Clock) Now() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.line.now(c.read())
}

// Seen raises T to a time from the log.
func (c *Clock) Seen(t int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.line.now(c.read())
	c.line.seen(t)
}

// Agreed records that the servers agree with this reading's wall clock.
func (c *Clock) Agreed(r Reading) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.line.agreed(r)
}

// Behind returns how far the wall clock is ahead of T.
func (c *Clock) Behind() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.read()
	ahead := r.Wall - c.line.now(r)
	if ahead <= 0 {
		c.unconfirmed = unconfirmedDate{} // the date is correct again
	}
	return time.Duration(ahead)
}

// tolerance is the largest difference in nanoseconds between two wall clocks
// that agree.
const tolerance = int64(time.Second)

// NoAnswer stands for the difference to a wall clock that could not be read.
const NoAnswer = int64(1) << 62

// Majority reports whether a majority of the servers agree with this server's
// wall clock. differ holds the differences of the other servers that have
// answered. This server is not in differ and counts as agreeing.
func Majority(differ []int64, servers int) bool {
	agree := 1
	for _, d := range differ {
		if -tolerance <= d && d <= tolerance {
			agree++
		}
	}
	return agree > servers/2
}

// A server that is the only voter cannot compare its wall clock with others. It
// immediately follows every date that a time service has synchronized. It
// follows any other date immediately only if the jump is small. After a larger
// jump, it waits until the date has lasted for confirmAfter, because a time
// service may correct a wrong date in the meantime. T never goes back. So after
// it has followed a wrong date, it would run at half speed for as long as the
// date was ahead.
const (
	JumpAtStart  = 30 * 24 * time.Hour // after the server was stopped
	JumpWhileUp  = time.Hour
	confirmAfter = 10 * time.Minute
	leastT       = int64(365 * 24 * time.Hour) // an earlier T means that the cluster is new
)

// unconfirmedDate stores since when the wall clock has shown a date that is not
// trusted yet.
type unconfirmedDate struct {
	since  int64 // boot time; 0 if there is no such date
	offset int64 // difference between wall and boot clock at that time
}

// mayFollow reports whether a single server may follow a reading that is ahead
// of t.
func (d *unconfirmedDate) mayFollow(r Reading, t int64, synchronized bool, jump time.Duration) bool {
	if synchronized || t < leastT || r.Wall-t <= int64(jump) {
		d.since = 0
		return true
	}
	if moved := r.Wall - r.Boot - d.offset; d.since == 0 || moved > tolerance || moved < -tolerance {
		d.since, d.offset = r.Boot, r.Wall-r.Boot
	}
	return r.Boot-d.since >= int64(confirmAfter)
}

// Trusts reports whether this server, as the only voter, may follow its wall
// clock now.
func (c *Clock) Trusts(jump time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.read()
	return c.unconfirmed.mayFollow(r, c.line.now(r), c.synchronized(), jump)
}
