package cluster

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/raftstore"
)

// authorID identifies the program of the leader that wrote a log entry. DESIGN.md explains why
// only this program may skip a part of the entry.
type authorID [raftstore.AuthorSize]byte

func authorIDOf(program string) authorID {
	sum := sha256.Sum256([]byte(program))
	return authorID(sum[:])
}

// skipsRequest asks a server what it has skipped from an entry on.
type skipsRequest struct {
	Index  uint64   `json:"index"`
	Author authorID `json:"author"`
}

type skipsAnswer struct {
	Applied uint64          `json:"applied"` // Skips is complete up to this entry
	Skips   json.RawMessage `json:"skips"`
	Author  bool            `json:"author"` // the server runs the program that wrote the entry
}

// skipsLimit is the time for which a server with the entry's program delays its answer until it
// has applied the entry.
const skipsLimit = 2 * time.Second

// authors makes a server apply the entries of other programs as these do.
type authors struct {
	node *Node
	own  authorID
	// The state machine knows all skips of term, up to the entry known. Only the goroutine that applies
	// entries uses both.
	term, known uint64
}

// serveSkips answers a skipsRequest.
func (a *authors) serveSkips(ctx context.Context, q skipsRequest) (skipsAnswer, error) {
	n := a.node
	if q.Author == a.own {
		ctx, cancel := context.WithTimeout(ctx, skipsLimit)
		defer cancel()
		_ = n.applied.wait(ctx, q.Index) // the answer shows how far it is
	}
	answer := skipsAnswer{Applied: n.state.AppliedIndex(), Author: q.Author == a.own}
	answer.Skips = n.state.Skips(q.Index)
	return answer, n.Intact()
}

// prepare blocks until the state machine can apply an entry with the same result as the other servers.
func (a *authors) prepare(l *raft.Log) error {
	n := a.node
	if len(l.Extensions) < len(a.own) || authorID(l.Extensions) == a.own || l.Index <= n.state.AppliedIndex() {
		return nil
	}
	for tries := 1; l.Term != a.term || l.Index > a.known; tries++ {
		if n.ctx.Err() != nil {
			return ErrClosed
		}
		known, err := a.learn(l)
		if err != nil {
			return fmt.Errorf("read what other servers have skipped of log entry %d: %w", l.Index, err)
		}
		a.term, a.known = l.Term, known
		if known < l.Index {
			if tries == 10 {
				n.log.Warn("waiting for other servers to apply a log entry that another version of windrowd wrote", "index", l.Index)
			}
			n.rest(min(time.Duration(tries)*5*time.Millisecond, time.Second))
		}
	}
	return nil
}

// learn passes the skips of the other servers to the state machine. It returns the entry up to which they
// are complete, or 0.
func (a *authors) learn(l *raft.Log) (known uint64, err error) {
	n := a.node
	r := n.transport.guard.raft.Load()
	if r == nil { // the node is starting
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(n.ctx, skipsLimit+time.Second)
	defer cancel()
	committed, deposed := r.CommitIndex(), r.CurrentTerm() > l.Term
	servers := n.servers()
	if addr, id := r.LeaderWithID(); id != "" && !slices.ContainsFunc(servers, func(s raft.Server) bool { return s.ID == id }) {
		servers = append(slices.Clip(servers), raft.Server{ID: id, Address: addr, Suffrage: raft.Nonvoter}) // a new server has old members
	}
	type reply struct {
		skipsAnswer
		voter bool
		err   error
	}
	replies, q := make(chan reply, len(servers)), skipsRequest{l.Index, authorID(l.Extensions)}
	for _, s := range servers {
		n.cfg.Net.Go(func() {
			x := reply{voter: s.Suffrage == raft.Voter}
			if s.ID != n.id {
				x.skipsAnswer, x.err = ask[skipsAnswer](ctx, n, string(s.Address), callSkips, q)
			}
			replies <- x
		})
	}
	var waiting []json.RawMessage // skips that servers have noted before a restart
	lead := 0                     // voters that wait like this one, minus the others
	for range servers {
		x := <-replies
		if x.err == nil && x.Applied >= l.Index {
			return x.Applied, n.state.Follow(l.Term, x.Skips)
		}
		if x.err == nil {
			waiting = append(waiting, x.Skips)
		}
		if x.voter && x.err == nil && !x.Author {
			lead++
		} else if x.voter {
			lead--
		}
	}
	if lead <= 0 || !deposed {
		return 0, nil
	}
	return committed, n.state.Follow(l.Term, waiting...)
}
