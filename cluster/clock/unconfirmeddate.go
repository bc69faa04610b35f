package clock

import "time"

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
