package cluster

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/clock"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cluster/peer"
)

// Config configures a node. Folder, Net, StateMachine and Log are required. The caller
// must close Folder and Net after the node.
type Config struct {
	Folder       *folder.Folder
	Net          *peer.Net
	StateMachine StateMachine
	Log          *slog.Logger

	// RaftAddr is the address at which other nodes reach this one. The default
	// is the address of Net.
	RaftAddr string
	// HTTPAddr and Role are shown to the other members.
	HTTPAddr string
	Role     string
	// Version is the newest machine version that this node supports.
	Version uint32
	// Program is the version of this program. Programs that differ must have different
	// versions: see authorID.
	Program string
	// Running returns the machine version that the cluster runs. Servers that
	// do not support it are refused. Nil means 0.
	Running func() uint32

	// Join lists nodes of the cluster to join, or of the cluster to create if
	// BootstrapExpect is set. Elements are Raft addresses or values that
	// Resolve accepts.
	Join []string
	// BootstrapExpect is the number of servers that create a cluster together.
	// 0 means that this server creates one alone, unless Join is set. It is
	// ignored once a cluster exists.
	BootstrapExpect int
	// Resolve converts an element of Join to a Raft address.
	Resolve func(ctx context.Context, target string) (string, error)
	// Explain returns a hint why an address of Join does not answer, such as ";
	// it is …". It is appended to the log message. It may be nil.
	Explain func(ctx context.Context, target string) string
	// Ready reports whether this node may ask for a vote. Nil means always.
	Ready func() bool
	// CatchUp fetches the data that the log only refers to, as far as other servers have it. Complete waits for it. It may be nil.
	CatchUp func(context.Context)
	// Usage returns how busy this node's machine is, for Members. Nil means that it is unknown.
	Usage func() Usage
	// Check checks every command that another node proposes through this
	// leader, because a command in the log cannot be removed. If the result is
	// not command.OK, the command is refused with this result. Nil accepts all
	// commands.
	Check func(cmd []byte) command.Result
	// NoSpace is called each time the log cannot be written because the disk is
	// full. It must not block. It may be nil.
	NoSpace func()
	// ClockJumped is called when the machine's time has jumped forward on the
	// leader. It must not block. It may be nil.
	ClockJumped func()

	// Clocks reads the clocks. Nil means those of this machine.
	Clocks func() clock.Reading
	// WriteFault is called before each write to the log, which fails with its error. It may be nil.
	WriteFault func() error
	// TimeoutFactor multiplies the times after which a silent leader or majority counts as lost. 0 means 1.
	TimeoutFactor int
	LogSizes

	// Only tests set the following fields.
	wrapLog       func(node string, log raft.LogStore) raft.LogStore
	wrapTerms     func(node string, terms raft.StableStore) raft.StableStore
	diskLimit     time.Duration
	commitTimeout time.Duration
	compareEvery  time.Duration
}

// LogSizes are the sizes of the Raft log. Zero selects the default.
type LogSizes struct {
	SnapshotBytes int64 // log bytes between snapshots; 16 MiB
	TrailingBytes int64 // log bytes kept for slow followers; 64 MiB
	CacheBytes    int   // newest log entries in memory; 32 MiB
}

// Timeouts of Raft. A leader that hears nothing from a majority for
// leaseTimeout steps down before the others elect a new one. With 250 ms
// instead of 350 ms, three idle nodes on two busy cores (load 10 to 18) changed
// their leader about once a minute without need. Failover takes less than 1.5
// seconds with the present values.
const (
	heartbeatTimeout = 350 * time.Millisecond
	electionTimeout  = 350 * time.Millisecond
	leaseTimeout     = 250 * time.Millisecond
	commitTimeout    = 50 * time.Millisecond
	// appendEntries limits a request to a follower to 4 MiB.
	appendEntries = 16
	// raftTimeout ends an exchange between two Raft nodes that makes no progress.
	raftTimeout = 3 * time.Second
	// snapshotTimeout applies to every snapshotScale bytes of a compressed snapshot, and
	// at least once. The follower answers after it has restored the snapshot,
	// which takes many seconds on a slow disk. If the timeout were too short,
	// the leader would send the snapshot again and again.
	snapshotTimeout = time.Minute
	snapshotScale   = 512 << 10
)

// scaled applies TimeoutFactor to a time limit.
func (c *Config) scaled(d time.Duration) time.Duration {
	return time.Duration(max(c.TimeoutFactor, 1)) * d
}

func (c *Config) defaults() error {
	if c.Folder == nil || c.Net == nil || c.StateMachine == nil || c.Log == nil {
		return errors.New("cluster: Folder, Net, StateMachine and Log are required")
	}
	if c.RaftAddr == "" {
		c.RaftAddr = c.Net.Addr().String()
	}
	if c.Running == nil {
		c.Running = func() uint32 { return 0 }
	}
	if c.Ready == nil {
		c.Ready = func() bool { return true }
	}
	if c.Explain == nil {
		c.Explain = func(context.Context, string) string { return "" }
	}
	if c.Check == nil {
		c.Check = func([]byte) command.Result { return command.Result{} }
	}
	if c.NoSpace == nil {
		c.NoSpace = func() {}
	}
	if c.ClockJumped == nil {
		c.ClockJumped = func() {}
	}
	if c.Clocks == nil {
		c.Clocks = clock.System
	}
	c.diskLimit = cmp.Or(c.diskLimit, diskLimit)
	c.commitTimeout = cmp.Or(c.commitTimeout, commitTimeout)
	c.compareEvery = cmp.Or(c.compareEvery, compareEvery)
	c.SnapshotBytes = cmp.Or(c.SnapshotBytes, 16<<20)
	c.TrailingBytes = cmp.Or(c.TrailingBytes, 64<<20)
	c.CacheBytes = cmp.Or(c.CacheBytes, 32<<20)
	return nil
}

// faultyLog lets writes to the log fail.
type faultyLog struct {
	raft.LogStore
	fault func() error
}

// StoreLogs implements raft.LogStore.
func (l faultyLog) StoreLogs(logs []*raft.Log) error {
	if err := l.fault(); err != nil {
		return err
	}
	return l.LogStore.StoreLogs(logs)
}
