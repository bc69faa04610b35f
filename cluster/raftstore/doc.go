// Package raftstore stores what Raft needs on disk: the log, the term and vote, and snapshots. It detects
// damage. The log, the term and the vote are in one bbolt file, which raft-boltdb writes.
package raftstore
