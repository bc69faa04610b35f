package cluster

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/raftstore"
)

// maxTermJump is the limit by which another server's term may be ahead. Each
// election increases the term by one, so this number of elections takes
// decades. Raft accepts any higher term, and after the highest one it could
// hold no more elections.
const maxTermJump = 1 << 32

// requestFilter refuses Raft requests that no correct server would send, and
// passes on all others. It also keeps late requests from harming Raft.
type requestFilter struct {
	raft atomic.Pointer[raft.Raft] // nil while Raft starts
	logs raft.LogStore
	// snapshot returns the last index of the snapshot that the state contains, or 0.
	snapshot func() uint64
	out      chan raft.RPC
	stop     chan struct{}
	once     sync.Once
	done     sync.WaitGroup
}

func newRequestFilter(logs raft.LogStore, snapshot func() uint64) *requestFilter {
	return &requestFilter{logs: logs, snapshot: snapshot, out: make(chan raft.RPC), stop: make(chan struct{})}
}

var errStarting = errors.New("this server is starting")

// pass forwards requests until close.
func (p *requestFilter) pass(in <-chan raft.RPC) {
	for {
		select {
		case rpc := <-in:
			if err := p.check(rpc.Command); err != nil {
				rpc.Respond(nil, err)
				continue
			}
			switch request := rpc.Command.(type) {
			case *raft.InstallSnapshotRequest:
				if p.answerIfRedundant(rpc, request) {
					continue
				}
			case *raft.AppendEntriesRequest:
				skipSnapshot(request, p.snapshot())
			}
			p.send(rpc)
		case <-p.stop:
			return
		}
	}
}

// send returns when Raft has finished the previous request and takes this one.
func (p *requestFilter) send(rpc raft.RPC) {
	select {
	case p.out <- rpc:
	case <-p.stop:
	}
}

// answerIfRedundant confirms a snapshot whose entries this server already has, without installing it.
// hashicorp/raft would delete all later entries, which the server has acknowledged, and then panic.
// A leader sends such a snapshot when it tries one last time to reach the previous server at this address.
func (p *requestFilter) answerIfRedundant(rpc raft.RPC, request *raft.InstallSnapshotRequest) bool {
	// Raft ignores a request of term 0. After it, no earlier request can change the log any more.
	p.send(raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: request.RPCHeader}, RespChan: make(chan raft.RPCResponse, 1)})
	var own raft.Log
	has := request.LastLogIndex <= p.snapshot() || p.logs.GetLog(request.LastLogIndex, &own) == nil && own.Term == request.LastLogTerm
	if !has || request.Term < p.raft.Load().CurrentTerm() {
		return false
	}
	go func() { // it ends with the connection at the latest
		_, err := io.Copy(io.Discard, rpc.Reader)
		// The leader takes the response as a confirmation for reads, and this server can have voted for another one meanwhile.
		rpc.Respond(&raft.InstallSnapshotResponse{Term: max(request.Term, p.raft.Load().CurrentTerm()), Success: err == nil}, err)
	}()
	return true
}

// skipSnapshot removes the entries of a snapshot from a request. They are committed, so they equal the
// leader's. Raft could not compare them, and would ask for a snapshot again and again.
func skipSnapshot(a *raft.AppendEntriesRequest, snapshot uint64) {
	if len(a.Entries) == 0 || a.PrevLogEntry > snapshot {
		return
	}
	a.Entries = a.Entries[min(snapshot-a.PrevLogEntry, uint64(len(a.Entries))):]
	a.PrevLogEntry, a.PrevLogTerm = 0, 0
	if len(a.Entries) == 0 { // the request says nothing about the entries after the snapshot
		a.LeaderCommitIndex = 0
	}
}

// raftLog is the log as Raft sees it. hashicorp/raft empties the log after it has installed a snapshot,
// but remembers its end. If that was after the snapshot, Raft would refuse all entries up to there.
type raftLog struct {
	*raftstore.Log
	snapshot func() uint64
}

// GetLog implements raft.LogStore. The deleted entries have term 0, so Raft replaces them with the leader's.
func (s raftLog) GetLog(index uint64, l *raft.Log) error {
	err := s.Log.GetLog(index, l)
	if errors.Is(err, raft.ErrLogNotFound) && index > s.snapshot() {
		if last, lastErr := s.LastIndex(); last == 0 {
			*l, err = raft.Log{Index: index}, lastErr
		}
	}
	return err
}

func (p *requestFilter) close() {
	p.once.Do(func() { close(p.stop) })
	p.done.Wait()
}

// check refuses a request that would harm this server.
func (p *requestFilter) check(request any) error {
	r := p.raft.Load()
	if r == nil {
		return errStarting
	}
	if term := termOf(request); term > r.CurrentTerm()+maxTermJump {
		return fmt.Errorf("rejected term %d: this server's term is %d", term, r.CurrentTerm())
	}
	if a, ok := request.(*raft.AppendEntriesRequest); ok {
		return p.checkEntries(a, r.CommitIndex())
	}
	return nil
}

func termOf(request any) uint64 {
	switch q := request.(type) {
	case *raft.AppendEntriesRequest:
		return q.Term
	case *raft.RequestVoteRequest:
		return q.Term
	case *raft.RequestPreVoteRequest:
		return q.Term
	case *raft.InstallSnapshotRequest:
		return q.Term
	}
	return 0
}

// checkEntries refuses gaps, and entries that would replace committed ones.
func (p *requestFilter) checkEntries(a *raft.AppendEntriesRequest, committed uint64) error {
	for i, entry := range a.Entries {
		if entry.Index != a.PrevLogEntry+1+uint64(i) || entry.Term > a.Term {
			return fmt.Errorf("rejected entry %d of term %d after entry %d", entry.Index, entry.Term, a.PrevLogEntry)
		}
		var own raft.Log
		if entry.Index <= committed && p.logs.GetLog(entry.Index, &own) == nil && own.Term != entry.Term {
			return fmt.Errorf("rejected entry %d of term %d: the committed one has term %d", entry.Index, entry.Term, own.Term)
		}
	}
	return nil
}
