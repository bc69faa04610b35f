package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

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

// commitListener is the follower's side: it receives the leader's hints and
// passes them to Raft.
type commitListener struct {
	hints     *hints
	net       *peer.Net
	raft      *raft.Raft
	logs      raft.LogStore
	transport *transport
	log       *slog.Logger
	work      *sync.WaitGroup
}

// listen keeps a stream open to the current leader, until ctx ends.
func (c *commitListener) listen(ctx context.Context, leadership leadershipFunc) {
	for {
		var retry <-chan time.Time
		l, changed := leadership()
		if !l.Self && l.Addr != "" {
			c.hear(ctx, l, changed)
			retry = time.After(retryPause)
		}
		select {
		case <-changed:
		case <-retry:
		case <-ctx.Done():
			return
		}
	}
}

// hear receives the hints of one leader until the leadership changes.
func (c *commitListener) hear(ctx context.Context, l Leadership, changed <-chan struct{}) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c.work.Go(func() {
		select {
		case <-changed:
			cancel()
		case <-ctx.Done():
		}
	})
	s, err := c.net.Dial(ctx, l.Addr, streamCommits)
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
			c.log.Warn("commit of another node", "error", err)
			return
		}
		c.hints.hear(commitHint{leader: l, term: term, index: index})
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
func (c *commitListener) passHintsToRaft(ctx context.Context) {
	for {
		select {
		case <-c.hints.wake:
		case <-ctx.Done():
			return
		}
		h := c.hints.take()
		if err := c.commitUpTo(h); err != nil && ctx.Err() == nil {
			c.log.Debug("forward a commit", "index", h.index, "error", err)
		}
	}
}

var (
	errHintTerm   = errors.New("the entry here has another term")
	errHintLeader = errors.New("the leader has changed")
)

func (c *commitListener) commitUpTo(h commitHint) error {
	if h.term == 0 || c.raft.CommitIndex() >= h.index || c.raft.State() != raft.Follower {
		return nil
	}
	var l raft.Log
	if err := c.logs.GetLog(h.index, &l); err != nil {
		return err
	}
	if l.Term != h.term {
		return errHintTerm
	}
	addr, id := c.raft.LeaderWithID() // Raft's id has the incarnation; with another one, it would see a new leader
	if nodeOf(id) != h.leader.ID {
		return errHintLeader
	}
	request := &raft.AppendEntriesRequest{
		RPCHeader:    raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(addr)},
		Term:         h.term,
		PrevLogEntry: h.index, PrevLogTerm: h.term, LeaderCommitIndex: h.index,
	}
	return c.transport.toSelf(request)
}
