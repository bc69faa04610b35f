package cluster

import (
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
)

// TestClose_waitsForForwardedCommands delays a forwarded command while the leader shuts
// down. The leader must wait for it until its time limit, and then stop nevertheless.
func TestClose_waitsForForwardedCommands(t *testing.T) {
	t.Parallel()
	arrived, free := make(chan struct{}), make(chan struct{})
	var once sync.Once
	c := mustCluster(t, 3, Config{Check: func([]byte) command.Result {
		once.Do(func() { close(arrived) })
		<-free
		return command.Result{}
	}})
	leader, follower := c.leader(), c.follower()
	proposed := make(chan error, 1)
	go func() {
		_, _, err := follower.Propose(within(t), []byte("x"))
		proposed <- err
	}()
	<-arrived

	begun := time.Now()
	if err := leader.Close(); err != nil {
		t.Error(err)
	}
	if took := time.Since(begun); took < closeLimit {
		t.Errorf("the leader stopped after %v, although it owed a response", took)
	}
	close(free)
	if err := <-proposed; err != nil {
		t.Errorf("the next leader did not get the command: %v", err)
	}
}
