// Package cluster replicates an ordered log of commands on a majority of
// servers and applies it to a StateMachine. It proposes, replicates, applies, reads,
// and manages the list of members. No other package imports Raft.
//
// The package does not interpret commands (see cluster/state), and it does not
// do the leader's work (see cluster/lead). DESIGN.md describes the design.
package cluster
