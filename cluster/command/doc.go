// Package command defines the commands that change the replicated state, and
// their encoding in the Raft log. Package cluster/state executes them.
//
// A log entry is a batch. It has the machine's time T, which the leader sets, and
// commands. Each command is a verb and a struct in the encoding of internal/codec,
// which has the rule for adding a field. Since names the machine version that a new
// field needs.
package command
