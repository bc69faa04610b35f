package cluster

import (
	"errors"
	"fmt"
	"net"
	"strings"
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

// logNoCluster logs why this server has no cluster yet, and how to fix it.
func (n *Node) logNoCluster(g *bootstrapper, r *joinRound) {
	own := g.message()
	var known []string
	for _, f := range own.Known {
		known = append(known, f.ID)
	}
	attrs := []any{"servers", strings.Join(known, ",")}
	text := "waiting for a cluster"
	switch {
	case r.members > 0:
		text = "waiting to be admitted to the cluster"
		attrs = append(attrs, "fix", "if most of its servers have lost their data, see \"Recover a lost majority\" in docs/cluster.md")
	case g.existing.Load():
		text = "waiting for the existing cluster"
		attrs = append(attrs, "fix", "start its servers and list them in --join. To create a new cluster instead, empty the data directory and restart this server")
	case own.Expect == 1:
		text = "waiting for the other servers in --join, which may have a cluster"
		attrs = append(attrs, "others", strings.Join(r.others, ","), "fix", "start their cluster, or remove them from --join to create a cluster alone")
	case own.Expect > 0:
		attrs = append(attrs, "expected", own.Expect)
		text = "waiting for more servers to create a cluster"
	case len(r.faults) == 0:
		attrs = append(attrs, "fix", "set --bootstrap-expect to the number of servers on one of them")
	}
	var problems []string
	for _, f := range r.faults {
		problems = append(problems, f.addr+": "+Brief(f.err)+n.cfg.Explain(n.ctx, f.addr))
	}
	if len(problems) > 0 {
		attrs = append(attrs, "problems", strings.Join(problems, "; "))
	}
	n.log.Warn(text, attrs...) //nolint:sloglint // the text is one of few constants
}
