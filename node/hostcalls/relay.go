package hostcalls

import (
	"bytes"
	"context"
	"crypto/sha256"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/node/workernode"
	"github.com/windrow-dev/windrow/queue"
)

// relaysFor sorts servers into the order in which a task tries them as its relay. Rendezvous hashing spreads the
// tasks evenly, and gives all sessions of one task the same server, whichever one leads. That matters because a
// server knows only its own sessions, for example when it is asked to cancel a query.
func relaysFor(task queue.ID, servers []workernode.Server) []workernode.Server {
	weight := func(s workernode.Server) []byte {
		sum := sha256.Sum256(append(task[:], s.RaftAddr...))
		return sum[:]
	}
	slices.SortFunc(servers, func(a, b workernode.Server) int { return bytes.Compare(weight(a), weight(b)) })
	return servers
}

// untilLeaderless returns a context that ends with the cause command.ErrNoLeader once this server knows no leader. The other
// servers may have elected one that it cannot reach, so a worker must not wait here. The parent must end after the call.
func untilLeaderless(parent context.Context, knowsLeader func() bool) context.Context {
	ctx, cancel := context.WithCancelCause(parent)
	go func() {
		defer cancel(command.ErrNoLeader)
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(maxLag):
				if !knowsLeader() {
					return
				}
			}
		}
	}()
	return ctx
}

// relayed counts the sessions and HTTP requests that a server relays for worker nodes, so that it can let them
// finish before it stops. The zero value is ready for use.
type relayed struct {
	mu      sync.Mutex
	open    map[queue.Fence]int // by attempt
	drained chan struct{}       // nil until drain is called; closed once open is empty
}

// begin admits a session, and the caller must then call end. A draining server admits only attempts that already have a
// session here: they may need a second one to finish the first, and there may be no other server.
func (r *relayed) begin(attempt queue.Fence) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.drained != nil && r.open[attempt] == 0 {
		return false
	}
	if r.open == nil {
		r.open = map[queue.Fence]int{}
	}
	r.open[attempt]++
	return true
}

func (r *relayed) end(attempt queue.Fence) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.open[attempt]--
	if r.open[attempt] == 0 {
		delete(r.open, attempt)
	}
	if r.drained != nil && len(r.open) == 0 {
		close(r.drained)
	}
}

// drain waits until all sessions have ended, or ctx has. It returns the number of attempts that still have one.
func (r *relayed) drain(ctx context.Context) int {
	drained := make(chan struct{})
	r.mu.Lock()
	r.drained = drained
	if len(r.open) == 0 {
		close(drained)
	}
	r.mu.Unlock()
	select {
	case <-drained:
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.open)
}
