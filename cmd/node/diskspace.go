package main

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// diskWatch caches the free disk space of the data directory, so that commands need no
// system call. It logs when the space becomes low.
type diskWatch struct {
	log  *slog.Logger
	node string
	look func() (store.Space, error)

	mu   sync.Mutex
	at   time.Time // of the last check
	last store.Space
}

// watchDisk sets the function that reads the free disk space.
func (n *node) watchDisk(look func() (store.Space, error)) {
	n.disk.log, n.disk.node, n.disk.look = n.log, n.folder.NodeID(), look
}

// lookEvery is the longest age of the cached value.
const lookEvery = 100 * time.Millisecond

// space returns the free disk space. If it cannot be read, the disk does not count as
// low: later writes report the problem.
func (w *diskWatch) space() store.Space {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if now.Sub(w.at) < lookEvery {
		return w.last
	}
	was := w.last.Low
	w.at = now
	var err error
	if w.last, err = w.look(); err != nil {
		w.last = store.Space{}
	}
	switch {
	case w.last.Low && !was:
		w.log.Warn("low disk space: rejecting new work", "free", mib(w.last.Free), "needed", mib(w.last.Limit))
	case was && !w.last.Low:
		w.log.Info("enough disk space again: accepting new work", "free", mib(w.last.Free))
	}
	return w.last
}

// full returns the reason why the node refuses new work, or an empty text.
func (w *diskWatch) full() string {
	s := w.space()
	if !s.Low {
		return ""
	}
	return fmt.Sprintf("node %s has %s of free disk space, but new work needs %s: free some space, or lower --min-free-disk", w.node, mib(s.Free), mib(s.Limit))
}

func mib(bytes int64) string { return fmt.Sprintf("%d MiB", bytes>>20) }

// LowDisk implements api.Probes.
func (n *node) LowDisk() string { return n.disk.full() }

// checkDiskSpace refuses commands with new work or data while this node's disk is low.
// Commands that finish work are accepted.
func (n *node) checkDiskSpace(c command.Command) command.Result {
	if !command.IsNewWork(c) || isOfAttempt(c) {
		return command.Result{}
	}
	if why := n.disk.full(); why != "" {
		return command.Result{Code: wire.CodeDiskFull, Detail: "nothing was changed: " + why}
	}
	return command.Result{}
}

// isOfAttempt reports whether a command stores data that a running task needs to finish.
func isOfAttempt(c command.Command) bool {
	switch c := c.(type) {
	case *command.SaveTaskCheckpoint:
		return true
	case *command.ChangeState:
		return !c.ID.IsZero()
	}
	return false
}

// checkSpaceForData checks this node's disk space for files outside of the log.
func (n *node) checkSpaceForData() error { return refuseData(n.disk.full()) }

func refuseData(why string) error {
	if why == "" {
		return nil
	}
	return &api.Error{Code: wire.CodeDiskFull, Detail: "nothing was stored: " + why}
}

// callLowDisk asks a server why it refuses new work. The answer is empty if it does not.
const callLowDisk = "node.lowdisk"

// checkSpaceForUpload checks the disk space of this server and of the leader, which
// receives a copy. A leader that does not answer in time counts as having space.
func (n *node) checkSpaceForUpload(ctx context.Context) error {
	if err := n.checkSpaceForData(); err != nil {
		return err
	}
	c := n.voting.Load()
	if c == nil { // the node is starting
		return nil
	}
	l, _ := c.Leadership()
	if l.Self || l.ID == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	why, _ := n.net.Call(ctx, l.Addr, callLowDisk, nil)
	return refuseData(string(why))
}

func (n *node) answerLowDisk(context.Context, []byte) ([]byte, error) {
	return []byte(n.disk.full()), nil
}

// checkSpaceToLead checks the disk space for commands of the leader. Parts of accepted
// runs always pass. After an error, ticks and backfills wait until there is enough
// space.
func (n *node) checkSpaceToLead(cmds []command.Command) error {
	for _, c := range cmds {
		if _, part := c.(*command.Stage); !part && command.IsNewWork(c) && n.disk.space().Low {
			return submit.ErrLowDisk
		}
	}
	return nil
}

// check checks a command of another node on the leader.
func (n *node) check(cmd []byte) command.Result {
	if to, err := command.Shard(cmd); err != nil || to != shard {
		return command.Result{Code: command.CodeVersion, Detail: fmt.Sprintf("the leader %s does not have the command's shard", n.folder.NodeID())}
	}
	c, err := command.Decode(cmd)
	if err != nil {
		return command.Result{Code: command.CodeVersion, Detail: fmt.Sprintf("the leader %s cannot read the command: %v", n.folder.NodeID(), err)}
	}
	if r := n.tooNew(c); r.Code != command.OK {
		return r
	}
	return n.checkDiskSpace(c)
}
