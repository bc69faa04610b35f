package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/command"
)

// TestCheckKeepsForwardedCommandsOut checks that the leader refuses only the
// commands that it could not apply, if several commands are forwarded together.
func TestCheckKeepsForwardedCommandsOut(t *testing.T) {
	c := mustCluster(t, 3, Config{Check: func(cmd []byte) command.Result {
		if bytes.HasPrefix(cmd, []byte("bad")) {
			return command.Result{Code: command.CodeVersion, Detail: "no"}
		}
		return command.Result{}
	}})
	from := c.follower()
	eventually(t, "the follower knows the leader", func() bool { return from.forwarding() != nil })
	for _, want := range []struct {
		cmds  []string
		codes []command.Code
	}{
		{[]string{"bad 1"}, []command.Code{command.CodeVersion}},
		{[]string{"good 1", "bad 2", "good 2"}, []command.Code{command.OK, command.CodeVersion, command.OK}},
	} {
		var raw [][]byte
		for _, cmd := range want.cmds {
			raw = append(raw, []byte(cmd))
		}
		_, results, err := from.forwarding().ask(raw, 0)
		if err != nil {
			t.Fatalf("%v: %v", want.cmds, err)
		}
		for i, r := range results {
			if r.Code != want.codes[i] {
				t.Errorf("%s came to %+v", want.cmds[i], r)
			}
		}
	}
	if got := c.same(); fmt.Sprint(got) != "[good 1 good 2]" {
		t.Errorf("the log has %q", got)
	}
}

// fullDisk is a log whose disk can be full.
type fullDisk struct {
	raft.LogStore
	full atomic.Bool
}

func (d *fullDisk) StoreLogs(logs []*raft.Log) error {
	if d.full.Load() {
		return fmt.Errorf("write segment: %w", syscall.ENOSPC)
	}
	return d.LogStore.StoreLogs(logs)
}

// TestShutdownEndsInTime checks that Shutdown waits for a hanging disk no
// longer than the caller's deadline.
func TestShutdownEndsInTime(t *testing.T) {
	t.Parallel()
	disk := &hungDisk{free: make(chan struct{})}
	s := mustStart(t, t.TempDir(), Config{wrapLog: func(_ string, log raft.LogStore) raft.LogStore {
		disk.LogStore = log
		return disk
	}})
	s.fill("x", 3, 100<<10) // a snapshot is due, too
	disk.hang.Store(true)
	go func() { _, _, _ = s.Propose(within(t), []byte("stuck")) }()
	eventually(t, "the write hangs", func() bool { return s.logs.WriteTime() > 0 })
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	begun := time.Now()
	if err := s.Shutdown(ctx); err == nil {
		t.Error("a node whose disk hangs closed as if it did not")
	}
	if took := time.Since(begun); took >= shutdownLimit {
		t.Errorf("it took %v", took)
	}
	close(disk.free)
	eventually(t, "the write is over", func() bool { return s.logs.WriteTime() == 0 })
	s.work.Wait()
	err := errors.Join(s.closeFiles(), s.net.Close(), s.folder.Close())
	s.Node = nil
	if err != nil {
		t.Error(err)
	}
}

// TestFullDiskIsTold checks that NoSpace is called, and that the log continues
// once there is space.
func TestFullDiskIsTold(t *testing.T) {
	t.Parallel()
	var disk *fullDisk
	s := mustStart(t, t.TempDir(), Config{
		NoSpace: func() { disk.full.Store(false) },
		wrapLog: func(_ string, log raft.LogStore) raft.LogStore {
			disk = &fullDisk{LogStore: log}
			return disk
		},
	})
	s.mustPropose("before")
	disk.full.Store(true)
	if _, _, err := s.Propose(within(t), []byte("during")); err == nil {
		t.Error("a full disk acknowledged")
	}
	s.mustPropose("after")
}

// TestJoin_refusesTooOldServers checks this because such a server could not
// read the cluster's log.
func TestJoin_refusesTooOldServers(t *testing.T) {
	c := mustCluster(t, 1, Config{Version: 3, Program: "v3", Running: func() uint32 { return 2 }})
	old := &server{t: t, dir: t.TempDir(), name: "old", cfg: Config{Version: 1, Join: []string{c[0].addr}}}
	if err := old.start(); err != nil {
		t.Fatal(err)
	}
	defer old.stop()
	select {
	case <-old.Failed():
		if err := old.Err(); !strings.Contains(err.Error(), "Upgrade it to v3") {
			t.Error(err)
		}
	case <-time.After(patience):
		t.Error("the old server was not refused")
	}
}

// TestAnotherClustersFolder checks that a cluster refuses a node whose folder
// belongs to another cluster.
func TestAnotherClustersFolder(t *testing.T) {
	a := mustStart(t, t.TempDir(), Config{})
	b := mustStart(t, t.TempDir(), Config{})
	a.waitLead()
	b.waitLead()
	if _, err := b.net.Call(within(t), a.addr, callWhoami, nil); err == nil || !strings.Contains(err.Error(), "another cluster") {
		t.Fatalf("b talks to a: %v", err)
	}
}
