package cluster

import (
	"testing"
	"time"
)

// mustOutgrow returns a single server whose log no longer has its first
// entries. So a new server needs a snapshot, which is small.
func mustOutgrow(t *testing.T) *server {
	t.Helper()
	s := mustCluster(t, 1, small())[0]
	s.fill("x", 30, 100<<10)
	eventually(t, "the log has shrunk", func() bool { return s.Stats().First > 10 })
	s.mustPropose(forget)
	return s
}

// TestInstallSnapshot_slowDisk lets a new server restore a small snapshot for
// longer than the time limit of other Raft requests.
func TestInstallSnapshot_slowDisk(t *testing.T) {
	t.Parallel()
	first := mustOutgrow(t)
	late := &server{t: t, dir: t.TempDir(), name: "late", cfg: small(), restoring: func() { <-time.After(testTimeoutFactor*raftTimeout + time.Second) }}
	late.cfg.Join = []string{first.addr}
	late.mustRestart()
	t.Cleanup(late.stop)
	servers{first, late}.waitVoters(2)
}

// TestClose_whileASnapshotIsSent uses a receiver that does not answer.
func TestClose_whileASnapshotIsSent(t *testing.T) {
	first := mustOutgrow(t)
	begun, free := make(chan struct{}, 100), make(chan struct{})
	late := &server{t: t, dir: t.TempDir(), name: "late", cfg: small(), restoring: func() { begun <- struct{}{}; <-free }}
	late.cfg.Join = []string{first.addr}
	late.mustRestart()
	t.Cleanup(late.stop)
	t.Cleanup(func() { close(free) })
	<-begun
	first.stop()
}
