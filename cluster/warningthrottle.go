package cluster

import (
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
)

// WarningThrottle decides when to log the reason for a problem that lasts. It
// allows the first message after warnAfter and another one soon after the
// reason changes. Otherwise the pauses grow. It is not safe for concurrent use.
type WarningThrottle struct {
	since  time.Time
	logged time.Time
	pause  time.Duration
	last   string
}

const (
	warnAfter    = 3 * time.Second
	warnPause    = 15 * time.Second // shortest pause between two messages
	maxWarnPause = 10 * time.Minute
)

// NewWarningThrottle returns a WarningThrottle for a problem that starts now.
func NewWarningThrottle() *WarningThrottle { return &WarningThrottle{since: time.Now()} }

// Due reports whether to log the reason now.
func (c *WarningThrottle) Due(reason string) bool { return c.due(time.Now(), reason) }

// due works like Due for a given time.
func (c *WarningThrottle) due(now time.Time, reason string) bool {
	switch {
	case c.logged.IsZero() && now.Sub(c.since) < warnAfter,
		!c.logged.IsZero() && now.Sub(c.logged) < warnPause,
		!c.logged.IsZero() && reason == c.last && now.Sub(c.logged) < c.pause:
		return false
	}
	if reason != c.last {
		c.pause = warnPause
	}
	c.pause = min(2*c.pause, maxWarnPause)
	c.logged, c.last = now, reason
	return true
}

// Brief returns the text of an error between nodes, without the parts that
// change with each attempt.
func Brief(err error) string {
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return fmt.Sprintf("%s: %v", op.Op, op.Err)
	}
	if answer, ok := errors.AsType[*peer.Error](err); ok {
		if answer.Code == codeNotLeader {
			return "its cluster has no leader"
		}
		return answer.Message
	}
	return err.Error()
}
