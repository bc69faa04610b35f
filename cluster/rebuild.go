package cluster

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/peer"
)

// ErrStateDiffers reports that this server's state differs from the majority's.
// Nothing may be read from it until it is rebuilt.
var ErrStateDiffers = errors.New("this server's state differs from the majority's: rebuilding it")

// rebuildOrder tells a server that its state after an entry is wrong.
type rebuildOrder struct {
	Index uint64   `json:"index"`
	From  []string `json:"from"` // Raft addresses of servers with the right state
}

// Intact returns ErrStateDiffers while this server's state must not be read.
func (n *Node) Intact() error {
	if n.wrong.Load() {
		return ErrStateDiffers
	}
	return nil
}

// problem describes for operators how the states differ, as far as this node
// knows. It is empty if they do not.
func (n *Node) problem() string {
	if err := n.Intact(); err != nil {
		return err.Error()
	}
	if text := n.disputed.Load(); text != nil {
		return *text
	}
	return ""
}

// Differences returns how many times this node found or was told since its
// start that states differ.
func (n *Node) Differences() uint64 { return n.differences.Load() }

func (n *Node) serveRebuild(_ context.Context, o rebuildOrder) (struct{}, error) {
	n.rebuildFrom(o)
	return struct{}{}, nil
}

// rebuildFrom replaces this server's state by that of another server, in the
// background. A leader first transfers its leadership.
func (n *Node) rebuildFrom(o rebuildOrder) {
	if len(o.From) == 0 || n.wrong.Swap(true) {
		return
	}
	n.differences.Add(1)
	n.log.Error("this server's state differs from the majority's: rejecting reads until it is rebuilt", "index", o.Index, "from", o.From)
	n.work.Go(func() {
		n.stepAside()
		for i := 0; n.ctx.Err() == nil; i++ {
			err := n.fetchState(o.From[i%len(o.From)])
			if err == nil {
				break
			}
			n.log.Warn("failed to rebuild the state, retrying", "from", o.From[i%len(o.From)], "error", err)
			n.rest(time.Second)
		}
		if n.ctx.Err() != nil {
			return
		}
		n.wrong.Store(false)
		n.log.Info("rebuilt the state", "index", n.state.AppliedIndex())
		if n.raft.State() == raft.Leader { // no other server could lead
			select {
			case n.notify <- true:
			case <-n.ctx.Done():
			}
		}
	})
}

// stepAside transfers the leadership to another server if this one leads.
func (n *Node) stepAside() {
	if n.raft.State() != raft.Leader {
		return
	}
	n.proposer.close()
	n.follow()
	if err := n.raft.LeadershipTransfer().Error(); err != nil {
		n.log.Warn("failed to transfer leadership before rebuilding the state", "error", err)
	}
}

// fetchState receives and installs the state of the server at addr.
func (n *Node) fetchState(addr string) error {
	s, err := n.cfg.Net.Dial(n.ctx, addr, streamState)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close() }()
	stop := context.AfterFunc(n.ctx, func() { _ = s.Close() })
	defer stop()
	if err := s.Send(binary.AppendUvarint(nil, n.state.AppliedIndex())); err != nil {
		return err
	}
	f, err := os.CreateTemp(n.cfg.Folder.Path("raft", "snapshots"), "rebuild-*.data")
	if err != nil {
		return fmt.Errorf("store the state: %w", err)
	}
	defer func() { _ = errors.Join(f.Close(), os.Remove(f.Name())) }()
	if _, err := io.Copy(f, &frames{s: s}); err != nil {
		return fmt.Errorf("receive the state: %w", err)
	}
	b, err := s.Recv()
	index, size := binary.Uvarint(b)
	if err != nil || size <= 0 {
		return fmt.Errorf("receive the state's index: %w", errors.Join(errWire, err))
	}
	// Wait until this node has committed the state's newest entry. A server
	// whose state is ahead of its log could not restart, and entries that are
	// not committed may still be replaced.
	for n.raft.CommitIndex() < index {
		if n.ctx.Err() != nil {
			return ErrClosed
		}
		n.rest(10 * time.Millisecond)
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return n.machine.replace(bufio.NewReaderSize(f, 1<<20), n.logs)
}

// serveState sends this server's state once it has applied the requested index.
// An empty frame marks the end of a complete state, and the state's index
// follows.
func (n *Node) serveState(ctx context.Context, s peer.Stream) {
	b, err := s.Recv()
	if err != nil {
		return
	}
	index, size := binary.Uvarint(b)
	if size <= 0 || n.wrong.Load() {
		return
	}
	wait, cancel := context.WithTimeout(ctx, changeLimit)
	defer cancel()
	if err := n.applied.wait(wait, index); err != nil {
		return
	}
	w := bufio.NewWriterSize(sender{s}, 256<<10)
	at, _, err := n.state.WriteSnapshot(ctx, w)
	if err == nil && at < index {
		err = fmt.Errorf("the received state contains entries up to %d instead of %d", at, index)
	}
	if err = errors.Join(err, w.Flush()); err == nil {
		err = errors.Join(s.Send(nil), s.Send(binary.AppendUvarint(nil, at)))
	}
	if err != nil {
		n.log.Warn("failed to send the state to another server", "error", err)
	}
}

type sender struct{ s peer.Stream }

func (w sender) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	return len(b), w.s.Send(b)
}

// frames reads the data of a sender up to the empty frame.
type frames struct {
	s    peer.Stream
	rest []byte
}

func (r *frames) Read(b []byte) (int, error) {
	if len(r.rest) == 0 {
		next, err := r.s.Recv()
		switch {
		case errors.Is(err, io.EOF):
			return 0, io.ErrUnexpectedEOF
		case err != nil:
			return 0, err
		case len(next) == 0:
			return 0, io.EOF
		}
		r.rest = next
	}
	k := copy(b, r.rest)
	r.rest = r.rest[k:]
	return k, nil
}

// replace restores a state without Raft. It then applies the log entries after
// that state which Raft has already delivered.
func (f *fsm) replace(r io.Reader, log raft.LogStore) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fault != nil {
		return f.fault
	}
	if err := f.state.Restore(r); err != nil {
		return fmt.Errorf("restore the state: %w", err)
	}
	for i := f.state.AppliedIndex() + 1; i <= f.last; i++ {
		var l raft.Log
		if err := log.GetLog(i, &l); err != nil {
			return fmt.Errorf("read log entry %d: %w", i, err)
		}
		if l.Type != raft.LogCommand {
			continue
		}
		if _, err := f.try(&l); err != nil {
			f.fault = err
			f.failed(err)
			return err
		}
	}
	f.restored()
	return nil
}
