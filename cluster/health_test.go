package cluster

import (
	"context"
	"sync/atomic"
	"testing"
)

// TestComplete_waitsForData starts a server with an empty disk that still lacks blobs. It follows
// the leader, but must not count as complete before it has them.
func TestComplete_waitsForData(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{})
	for _, s := range c {
		eventually(t, s.name+" is complete", func() bool { return s.Complete() == nil })
	}
	s := c[2]
	s.wipe()
	var ready atomic.Bool
	var asked atomic.Int32
	s.cfg.Ready = func() bool { asked.Add(1); return ready.Load() }
	s.mustRestart()
	// It asks after each consistent read, so it has caught up with the log by then.
	eventually(t, "the server wants to vote", func() bool { return asked.Load() >= 3 })
	if s.Complete() == nil {
		t.Error("the server is complete, although it lacks blobs")
	}
	ready.Store(true)
	eventually(t, "the server is complete", func() bool { return s.Complete() == nil })
}

func TestComplete_waitsForTheDataOfARestartedVoter(t *testing.T) {
	t.Parallel()
	s := mustCluster(t, 3, Config{})[2]
	s.stop()
	fetching, fetched := make(chan struct{}), make(chan struct{})
	s.cfg.CatchUp = func(context.Context) {
		close(fetching)
		<-fetched
	}
	s.mustRestart()
	<-fetching
	if s.Complete() == nil {
		t.Error("the server is complete, although it lacks blobs")
	}
	close(fetched)
	eventually(t, "the server is complete", func() bool { return s.Complete() == nil })
}
