package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"runtime/debug"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/raftstore"
)

// fsm connects Raft to the state machine. Raft calls all its methods from one
// goroutine, except Persist.
type fsm struct {
	state     StateMachine
	snapshots *raftstore.Snapshots
	// prepare, if set, is called before each entry is applied. It may block.
	prepare func(l *raft.Log) error
	// applied is called after each applied entry, with its results.
	applied func(l *raft.Log, results []command.Result)
	// restored is called after a restore has changed the state machine's applied index.
	restored func()
	// failed is called with the reason why the state machine cannot continue. Nothing
	// is applied afterwards.
	failed func(error)
	fault  error
	last   uint64 // newest entry that Raft has delivered
	// mu prevents replace from running concurrently with Raft's calls.
	mu sync.Mutex
}

var _ raft.BatchingFSM = (*fsm)(nil)

// Apply implements raft.FSM. It passes the results to applied, because this
// wakes the proposer earlier than Raft's future.
func (f *fsm) Apply(l *raft.Log) any {
	if l.Type == raft.LogCommand {
		f.apply(l)
	}
	return nil
}

// ApplyBatch implements raft.BatchingFSM.
func (f *fsm) ApplyBatch(logs []*raft.Log) []any {
	for _, l := range logs {
		f.Apply(l)
	}
	return make([]any, len(logs))
}

func (f *fsm) apply(l *raft.Log) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last = l.Index
	if f.fault != nil {
		return
	}
	results, err := f.try(l)
	if err != nil {
		f.fault = err
		f.failed(err)
		return
	}
	f.applied(l, results)
}

// try applies an entry and converts a panic of the state machine to an error.
func (f *fsm) try(l *raft.Log) (results []command.Result, err error) {
	defer func() {
		switch fault := recover().(type) {
		case nil:
		case error:
			err = fault
		default:
			err = fmt.Errorf("apply log entry %d of term %d: %v\n%s", l.Index, l.Term, fault, debug.Stack())
		}
	}()
	if f.prepare != nil {
		if err := f.prepare(l); err != nil {
			return nil, err
		}
	}
	return f.state.Apply(l.Index, l.Term, l.Data), nil
}

// Snapshot implements raft.FSM.
func (f *fsm) Snapshot() (raft.FSMSnapshot, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fault != nil {
		return nil, f.fault
	}
	return &checkpoint{fsm: f, index: f.state.AppliedIndex()}, nil
}

// Restore implements raft.FSM.
func (f *fsm) Restore(r io.ReadCloser) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.state.Restore(r); err != nil {
		return fmt.Errorf("restore snapshot: %w", err)
	}
	if err := f.snapshots.Restored(f.state.AppliedIndex()); err != nil {
		return err
	}
	f.restored()
	return nil
}

// checkpoint is a local snapshot without data: the state machine's own files contain
// everything up to index.
type checkpoint struct {
	fsm   *fsm
	index uint64
}

// Persist implements raft.FSMSnapshot.
func (c *checkpoint) Persist(sink raft.SnapshotSink) error {
	return c.fsm.snapshots.Checkpoint(sink, c.index)
}

// Release implements raft.FSMSnapshot.
func (*checkpoint) Release() {}

// StateMachine is the state to which the log is applied. The current state is in
// memory. Its files may be older, and the log keeps the entries that they lack.
type StateMachine interface {
	// Apply applies a log entry and returns a result for each of its commands.
	// One goroutine calls it in log order. It returns nil for entries at or
	// below AppliedIndex. It keeps no references to the entry's bytes, except
	// those of command.DecodeBatch. It panics, and so stops the node, only if
	// the servers would otherwise differ, for example at a command of a newer
	// program.
	Apply(index, term uint64, entry []byte) []command.Result
	// UseLog gives the state machine access to the log entries after its newest
	// checkpoint. It is called once, before Apply. read returns nil for Raft's
	// own entries.
	UseLog(read func(index uint64) (entry []byte, term uint64, err error))
	// Skips returns as JSON which parts of entries, from an index on, the state machine skips because
	// they panic. It is safe for concurrent use.
	Skips(from uint64) json.RawMessage
	// Follow reports that another program wrote the entries of a term. The state machine skips of them what
	// it has skipped before and what the Skips of other servers name. If anything else panics, so
	// does Apply. It never runs concurrently with Apply.
	Follow(term uint64, skips ...json.RawMessage) error
	// AppliedIndex returns the newest entry that Apply has finished. It is
	// cheap and safe for concurrent use.
	AppliedIndex() uint64
	// Checksum returns the checksum of the state after an entry. It is the same
	// on all servers. It is 0 if the entry is too old or the state has no
	// checksum.
	Checksum(index uint64) uint64
	// Time returns the newest time T that Apply has seen. It ensures that the
	// machine's time never goes back, even after a restart that applies no
	// entries.
	Time() int64
	// DurableIndex returns the newest entry that would survive a crash without
	// the log. It never decreases.
	DurableIndex() uint64
	// Checkpoint stores everything durably that was applied before the call.
	Checkpoint(ctx context.Context) error
	// WriteSnapshot writes a consistent state while Apply continues. It returns
	// the index and term of the state's newest entry.
	WriteSnapshot(ctx context.Context, w io.Writer) (index, term uint64, err error)
	// Restore replaces the state durably by the output of WriteSnapshot. If it
	// fails, the state does not change. It never runs concurrently with Apply.
	Restore(r io.Reader) error
}
