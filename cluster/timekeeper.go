package cluster

import (
	"context"
	"encoding/binary"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/clock"
	"github.com/windrow-dev/windrow/cluster/peer"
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

// timekeeper lets the leader's T follow the wall clock if the servers agree on
// it. One server with a wrong date must not expire every lease and result.
type timekeeper struct {
	id      raft.ServerID
	clock   *clock.Clock
	net     *peer.Net
	log     *slog.Logger
	work    *sync.WaitGroup
	servers func() []raft.Server
	jumped  func() // called after T has followed the wall clock
}

// run checks the wall clock while this node leads, until ctx ends.
func (k *timekeeper) run(ctx context.Context, leadership leadershipFunc) {
	ticker := time.NewTicker(clockEvery)
	defer ticker.Stop()
	var warned time.Time
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		l, _ := leadership()
		if !l.Self || k.clock.Behind() < time.Millisecond {
			continue
		}
		text := "the wall clock is ahead of the cluster's time, and no majority of servers agrees with it"
		if len(k.voters()) == 1 {
			text = unconfirmedLogText
		}
		if k.checkClock(ctx, clockLimit, clock.JumpWhileUp) {
			k.jumped()
		} else if time.Since(warned) > clockWarn {
			warned = time.Now()
			k.log.Warn(text, "ahead", k.clock.Behind()) //nolint:sloglint // the text is one of few constants
		}
	}
}

// start sets T for a new leader. T is at least the last one in the log, and
// the wall clock's time if that can be trusted.
func (k *timekeeper) start(ctx context.Context, last int64) {
	limit := clockAtStart
	if last == 0 {
		limit = clockAtBootstrap
	}
	k.clock.Seen(last)
	if k.clock.Behind() > 0 {
		k.checkClock(ctx, limit, clock.JumpAtStart)
	}
}

// checkClock asks the other voters for their wall clocks. If a majority agrees
// with this server's wall clock, T may follow it. If there are no other voters,
// jump limits how far T may follow immediately.
func (k *timekeeper) checkClock(ctx context.Context, limit, jump time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	answers := make(chan int64, 16)
	voters, asked := k.voters(), 0
	for _, s := range voters {
		if s.ID == k.id {
			continue
		}
		asked++
		k.work.Go(func() { answers <- k.difference(ctx, string(s.Address)) })
	}
	if len(voters) == 1 && !k.clock.Trusts(jump) {
		return false
	}
	differ := make([]int64, 0, asked)
	for {
		if clock.Majority(differ, len(voters)) {
			k.clock.Agreed(k.clock.Read())
			return true
		}
		if len(differ) == asked {
			return false
		}
		differ = append(differ, <-answers)
	}
}

func (k *timekeeper) voters() []raft.Server {
	var voters []raft.Server
	for _, s := range k.servers() {
		if s.Suffrage == raft.Voter {
			voters = append(voters, s)
		}
	}
	return voters
}

// difference returns how far another node's wall clock is ahead of this one's,
// in nanoseconds.
func (k *timekeeper) difference(ctx context.Context, addr string) int64 {
	before := k.clock.Read().Wall
	b, err := k.net.Call(ctx, addr, callClock, nil)
	after := k.clock.Read().Wall
	if err != nil || len(b) != 8 {
		return clock.NoAnswer
	}
	return int64(binary.BigEndian.Uint64(b)) - (before + (after-before)/2)
}

func (k *timekeeper) serveClock(context.Context, []byte) ([]byte, error) {
	return binary.BigEndian.AppendUint64(nil, uint64(k.clock.Read().Wall)), nil
}

const unconfirmedLogText = "the date is far ahead of the cluster's time and not synchronized; it will be used after ten minutes"
