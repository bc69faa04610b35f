package cluster

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/clock"
)

// clockEvery is the interval at which the leader checks whether its wall clock
// was set. clockLimit is the time for other servers to send theirs.
// clockAtStart is the time for which a new leader waits for them before it
// continues from the last T. A new cluster has none and would begin in 1970, so its
// first leader waits for clockAtBootstrap. clockWarn is the interval between warnings.
const (
	clockEvery       = time.Second
	clockLimit       = 500 * time.Millisecond
	clockAtStart     = 150 * time.Millisecond
	clockAtBootstrap = 10 * time.Second
	clockWarn        = time.Minute
)

// keepTime lets the leader's T follow the wall clock if the servers agree on
// it.
func (n *Node) keepTime() {
	ticker := time.NewTicker(clockEvery)
	defer ticker.Stop()
	var warned time.Time
	for {
		select {
		case <-ticker.C:
		case <-n.ctx.Done():
			return
		}
		l, _ := n.Leadership()
		if !l.Self || n.clock.Behind() < time.Millisecond {
			continue
		}
		text := "the wall clock is ahead of the cluster's time, and no majority of servers agrees with it"
		if n.alone() {
			text = unconfirmedLogText
		}
		if n.checkClock(n.ctx, clockLimit, clock.JumpWhileUp) {
			n.cfg.ClockJumped()
		} else if time.Since(warned) > clockWarn {
			warned = time.Now()
			n.log.Warn(text, "ahead", n.clock.Behind()) //nolint:sloglint // the text is one of few constants
		}
	}
}

// startTime sets T for a new leader. T is at least the last one in the log, and
// the wall clock's time if that can be trusted.
func (n *Node) startTime() {
	last, limit := n.state.Time(), clockAtStart
	if last == 0 {
		limit = clockAtBootstrap
	}
	n.clock.Seen(last)
	if n.clock.Behind() > 0 {
		n.checkClock(n.ctx, limit, clock.JumpAtStart)
	}
}

// checkClock asks the other voters for their wall clocks. If a majority agrees
// with this server's wall clock, T may follow it. If there are no other voters,
// jump limits how far T may follow immediately.
func (n *Node) checkClock(ctx context.Context, limit, jump time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers := make(chan int64, 16)
	voters, asked := 0, 0
	for _, s := range n.servers() {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == n.id {
			continue
		}
		asked++
		n.work.Go(func() { answers <- n.difference(ctx, string(s.Address)) })
	}
	if voters == 1 && !n.clock.Trusts(jump) {
		return false
	}
	differ := make([]int64, 0, asked)
	for {
		if clock.Majority(differ, voters) {
			n.clock.Agreed(n.clock.Read())
			return true
		}
		if len(differ) == asked {
			return false
		}
		differ = append(differ, <-answers)
	}
}

// difference returns how far another node's wall clock is ahead of this one's,
// in nanoseconds.
func (n *Node) difference(ctx context.Context, addr string) int64 {
	before := n.clock.Read().Wall
	b, err := n.cfg.Net.Call(ctx, addr, callClock, nil)
	after := n.clock.Read().Wall
	if err != nil || len(b) != 8 {
		return clock.NoAnswer
	}
	return int64(binary.BigEndian.Uint64(b)) - (before + (after-before)/2)
}

func (n *Node) serveClock(context.Context, []byte) ([]byte, error) {
	return binary.BigEndian.AppendUint64(nil, uint64(n.clock.Read().Wall)), nil
}

const unconfirmedLogText = "the date is far ahead of the cluster's time and not synchronized; it will be used after ten minutes"
