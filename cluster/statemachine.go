package cluster

import (
	"context"
	"encoding/json"
	"io"

	"github.com/windrow-dev/windrow/cluster/command"
)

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
