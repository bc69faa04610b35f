package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/peer"
)

// Raft tells followers that an entry is committed together with the next entry,
// or after 50 to 100 ms if there is none. This is a long time for the clients
// of a follower. So an idle leader sends this information immediately, on a
// stream that every follower opens. The follower then passes it to its own Raft
// in the same form as the leader's Raft would have: "the entry at this index,
// of my term, is committed".

// commitFeed holds the newest committed entry to announce.
type commitFeed struct {
	listeners atomic.Int32

	mu      sync.Mutex
	term    uint64
	index   uint64
	changed chan struct{}
}

func newCommitFeed() *commitFeed { return &commitFeed{changed: make(chan struct{})} }

func (f *commitFeed) notify(term, index uint64) {
	if f.listeners.Load() == 0 {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.term, f.index = term, index
	close(f.changed)
	f.changed = make(chan struct{})
}

func (f *commitFeed) newest() (term, index uint64, changed <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.term, f.index, f.changed
}

// serveCommits sends the newest committed entry to one follower whenever it
// changes.
func (n *Node) serveCommits(ctx context.Context, s peer.Stream) {
	n.feed.listeners.Add(1)
	defer n.feed.listeners.Add(-1)
	ended := make(chan struct{})
	n.cfg.Net.Go(func() { // detects that the follower has disconnected
		defer close(ended)
		_, _ = s.Recv()
	})
	var sent uint64
	for {
		term, index, changed := n.feed.newest()
		if index > sent {
			sent = index
			if s.Send(binary.AppendUvarint(binary.AppendUvarint(nil, term), index)) != nil {
				return
			}
		}
		select {
		case <-changed:
		case <-ended:
			return
		case <-ctx.Done():
			return
		case <-n.ctx.Done():
			return
		}
	}
}

// commitHint is the newest entry that the leader has announced as committed.
type commitHint struct {
	leader      Leadership
	term, index uint64
}

// hints passes the newest hint to the goroutine that informs Raft.
type hints struct {
	mu     sync.Mutex
	newest commitHint
	stored uint64 // newest entry in this node's log
	wake   chan struct{}
}

func (h *hints) poke() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

func (h *hints) hear(c commitHint) {
	h.mu.Lock()
	h.newest = c
	ready := h.stored >= c.index
	h.mu.Unlock()
	if ready {
		h.poke()
	}
}

// logged records that the log has grown. A hint may have arrived before its
// entry.
func (h *hints) logged(index uint64) {
	h.mu.Lock()
	ready := h.newest.index <= index && h.newest.index > h.stored
	h.stored = index
	h.mu.Unlock()
	if ready {
		h.poke()
	}
}

func (h *hints) take() commitHint {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.newest
}

// listenCommits keeps a stream open to the current leader.
func (n *Node) listenCommits() {
	for {
		l, changed := n.Leadership()
		if !l.Self && l.Addr != "" {
			n.hearCommits(l, changed)
		}
		if l.Self || l.Addr == "" {
			select {
			case <-changed:
			case <-n.ctx.Done():
				return
			}
			continue
		}
		if n.waitLeader(n.ctx, changed) != nil {
			return
		}
	}
}

// hearCommits receives the hints of one leader until the leadership changes.
func (n *Node) hearCommits(l Leadership, changed <-chan struct{}) {
	ctx, cancel := context.WithCancel(n.ctx)
	defer cancel()
	n.work.Go(func() {
		select {
		case <-changed:
			cancel()
		case <-ctx.Done():
		}
	})
	s, err := n.cfg.Net.Dial(ctx, l.Addr, streamCommits)
	if err != nil {
		return
	}
	defer func() { _ = s.Close() }()
	stop := context.AfterFunc(ctx, func() { _ = s.Close() })
	defer stop()
	for {
		b, err := s.Recv()
		if err != nil {
			return
		}
		term, index, err := readHint(b)
		if err != nil {
			n.log.Warn("commit of another node", "error", err)
			return
		}
		n.hints.hear(commitHint{leader: l, term: term, index: index})
	}
}

func readHint(b []byte) (term, index uint64, err error) {
	term, n := binary.Uvarint(b)
	if n <= 0 {
		return 0, 0, errWire
	}
	index, m := binary.Uvarint(b[n:])
	if m <= 0 || n+m != len(b) {
		return 0, 0, errWire
	}
	return term, index, nil
}

// passHintsToRaft passes hints to this node's Raft as a request of the leader. The
// leader could have sent the same request itself. It has the leader's term, and
// the entry in this log must have the same term. So everything up to this entry
// is equal to the leader's log.
func (n *Node) passHintsToRaft() {
	for {
		select {
		case <-n.hints.wake:
		case <-n.ctx.Done():
			return
		}
		h := n.hints.take()
		if err := n.commitUpTo(h); err != nil && n.ctx.Err() == nil {
			n.log.Debug("forward a commit", "index", h.index, "error", err)
		}
	}
}

var (
	errHintTerm   = errors.New("the entry here has another term")
	errHintLeader = errors.New("the leader has changed")
)

func (n *Node) commitUpTo(h commitHint) error {
	if h.term == 0 || n.raft.CommitIndex() >= h.index || n.raft.State() != raft.Follower {
		return nil
	}
	var l raft.Log
	if err := n.logs.GetLog(h.index, &l); err != nil {
		return err
	}
	if l.Term != h.term {
		return errHintTerm
	}
	addr, id := n.raft.LeaderWithID() // Raft's id has the incarnation; with another one, it would see a new leader
	if nodeOf(id) != h.leader.ID {
		return errHintLeader
	}
	request := &raft.AppendEntriesRequest{
		RPCHeader:    raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(addr)},
		Term:         h.term,
		PrevLogEntry: h.index, PrevLogTerm: h.term, LeaderCommitIndex: h.index,
	}
	return n.transport.toSelf(request)
}
