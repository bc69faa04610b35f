// Package raftstore stores what Raft needs on disk: the log, the term and vote, and snapshots. It detects
// damage, and repairs what a crash leaves behind. No other package knows the files of raft-wal.
package raftstore
