// Package state implements the replicated state machine. Apply executes the
// commands of one log entry; nothing else changes a task or a run.
//
// Apply is deterministic and bounded. It uses no clock, random source, disk or
// map order: the time comes from the log entry. One call makes about
// maxTransitions transitions. Work beyond that stays in the state, and the next
// entry continues it; the leader proposes command.Continue for that.
//
// All data that Apply decides from is in memory. Data that must survive a
// restart goes to the keys.Sink. A machine loaded from there decides exactly as the
// machine that wrote it.
package state
