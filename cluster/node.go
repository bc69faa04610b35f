package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/clock"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/raftstore"
)

// Node is this process's node in the cluster.
type Node struct {
	cfg   Config
	id    raft.ServerID // node id and incarnation
	log   *slog.Logger
	state StateMachine

	disk      *raftstore.Disk
	logs      *raftstore.Log
	terms     *raftstore.Terms
	snapshots *raftstore.Snapshots
	transport *transport
	raft      *raft.Raft
	machine   *fsm
	authors   *authors
	notify    chan bool // receives Raft's notifications about this node's leadership

	clock    *clock.Clock
	proposer *proposer
	applied  *watermark
	reads    *readRounds // for the callers on this node
	confirms *readRounds // for all nodes, while this one leads
	feed     *commitFeed
	hints    *hints
	admitted atomic.Bool // the node has a log, or the leader has added it
	complete atomic.Bool // see Complete

	timekeeper *timekeeper
	compactor  *compactor
	commits    *commitListener

	wrong    atomic.Bool            // this node's state differs from the majority's
	disputed atomic.Pointer[string] // how the states differ if none has a majority; set on the leader

	differences atomic.Uint64 // see Differences

	ctx    context.Context // ends when Close stops the node's goroutines
	cancel context.CancelCauseFunc
	work   sync.WaitGroup
	closed sync.Once
	result error // result of Close

	mu           sync.Mutex
	leadership   Leadership
	changed      chan struct{} // closed when leadership changes
	failure      error         // why the node cannot continue
	failed       chan struct{}
	forwarder    *forwarder        // to the leader, if another node leads
	retired      *forwarder        // to the previous leader, which may still owe it responses
	known        map[string]Member // last known values by id
	bootstrapper *bootstrapper     // set until the node is admitted
}

// Start opens the node's log and takes part in a cluster: the one it belongs
// to, or one that it must join or create. It returns before there is a leader;
// see Leadership. If the node cannot continue, Failed is closed.
func Start(cfg Config) (*Node, error) {
	if err := cfg.defaults(); err != nil {
		return nil, err
	}
	n := &Node{
		cfg: cfg, log: cfg.Log, state: cfg.StateMachine,
		notify:  make(chan bool, 16),
		clock:   clock.New(cfg.Clocks),
		applied: &watermark{current: cfg.StateMachine.AppliedIndex},
		changed: make(chan struct{}),
		failed:  make(chan struct{}),
		feed:    newCommitFeed(),
		hints:   &hints{wake: make(chan struct{}, 1)},
		known:   map[string]Member{},
	}
	n.ctx, n.cancel = context.WithCancelCause(context.Background())
	n.authors = &authors{node: n, own: authorIDOf(cfg.Program)}
	n.proposer = newProposer(n.applyLog, n.clock)
	n.reads = newReadRounds(n, n.readIndex)
	n.confirms = newReadRounds(n, n.confirmed)
	if err := n.open(); err != nil {
		n.cancel(ErrClosed)
		return nil, errors.Join(err, n.closeFiles())
	}
	n.timekeeper = &timekeeper{
		id: n.id, clock: n.clock, net: cfg.Net, log: n.log, work: &n.work,
		servers: n.servers, jumped: cfg.ClockJumped,
	}
	n.compactor = &compactor{
		raft: n.raft, logs: n.logs, snapshots: n.snapshots, log: n.log,
		snapshotBytes: cfg.SnapshotBytes, trailingBytes: cfg.TrailingBytes,
	}
	n.commits = &commitListener{
		hints: n.hints, net: cfg.Net, raft: n.raft, logs: n.logs, transport: n.transport,
		log: n.log, work: &n.work,
	}
	n.proposer.run(n.ctx, &n.work)
	n.work.Go(n.watchLeadership)
	n.work.Go(func() { n.compactor.run(n.ctx) })
	n.work.Go(func() { n.timekeeper.run(n.ctx, n.Leadership) })
	n.work.Go(func() { n.commits.listen(n.ctx, n.Leadership) })
	n.work.Go(func() { n.commits.passHintsToRaft(n.ctx) })
	n.serve()
	n.work.Go(n.ensureMembership)
	n.work.Go(n.watchMembership)
	n.work.Go(n.watchComplete)
	n.work.Go(n.inviteLost)
	n.work.Go(n.watchDisk)
	n.work.Go(n.watchStates)
	return n, nil
}

// open opens the log, the snapshots and the transport, and starts Raft.
func (n *Node) open() error {
	logger := newRaftLogger(n.log)
	var err error
	n.disk, err = raftstore.OpenDisk(n.cfg.Folder.Path("raft"))
	if err != nil {
		return err
	}
	if n.snapshots, err = raftstore.OpenSnapshots(n.ctx, n.cfg.Folder.Path("raft", "snapshots"), n.state); err != nil {
		return err
	}
	if err := n.snapshots.Recover(); err != nil {
		return err
	}
	disk := raft.LogStore(n.disk)
	if n.cfg.WriteFault != nil {
		disk = faultyLog{disk, n.cfg.WriteFault}
	}
	if n.cfg.wrapLog != nil {
		disk = n.cfg.wrapLog(n.ID(), disk)
	}
	if n.logs, err = raftstore.NewLog(disk, n.cfg.CacheBytes, n.cfg.SnapshotBytes); err != nil {
		return err
	}
	n.logs.Dispensable, n.logs.Stored, n.logs.Full = n.dispensable, n.hints.logged, n.cfg.NoSpace
	n.logs.Applied, n.logs.Damaged = n.state.AppliedIndex, func(error) {} // errors are returned until Raft runs
	if n.hints.stored, err = n.logs.LastIndex(); err != nil {
		return fmt.Errorf("read log: %w", err)
	}
	n.state.UseLog(n.logs.Command)
	if err := n.alignLog(); err != nil {
		return err
	}
	if err := n.identify(); err != nil {
		return err
	}
	if err := n.checkState(); err != nil {
		return err
	}
	n.transport = newTransport(n, logger)
	n.openTerms()
	conf := raft.DefaultConfig()
	conf.LocalID = n.id
	conf.Logger = logger
	conf.HeartbeatTimeout, conf.ElectionTimeout = n.cfg.scaled(heartbeatTimeout), n.cfg.scaled(electionTimeout)
	conf.LeaderLeaseTimeout, conf.CommitTimeout = n.cfg.scaled(leaseTimeout), n.cfg.commitTimeout
	conf.MaxAppendEntries, conf.BatchApplyCh = appendEntries, true
	conf.NoSnapshotRestoreOnStart = true
	conf.SnapshotThreshold, conf.SnapshotInterval = ^uint64(0), neverInterval // the compactor takes the snapshots instead
	conf.ShutdownOnRemove = false
	conf.NotifyCh = n.notify
	conf.NoLegacyTelemetry = true
	if err := n.bootstrapAlone(conf); err != nil {
		return err
	}
	n.machine = &fsm{state: n.state, snapshots: n.snapshots, applied: n.onApplied, restored: n.onRestored, failed: n.halt}
	if err := n.recoverServers(conf, n.machine); err != nil {
		return err
	}
	n.logs.Damaged, n.machine.prepare = n.fail, n.authors.prepare
	// Raft reads all entries after the snapshot here, which detects damaged
	// ones
	n.raft, err = raftstore.Guarded(func() (*raft.Raft, error) {
		return raft.NewRaft(conf, n.machine, raftLog{n.logs, n.snapshotIndex}, n.terms, n.snapshots, n.transport)
	})
	if err != nil {
		return fmt.Errorf("start raft on %s: %w", n.cfg.Folder.Path("raft"), err)
	}
	n.transport.guard.raft.Store(n.raft)
	return nil
}

// openTerms prepares the store of Raft's term and vote.
func (n *Node) openTerms() {
	store := raft.StableStore(n.disk)
	if n.cfg.wrapTerms != nil {
		store = n.cfg.wrapTerms(n.ID(), store)
	}
	n.terms = &raftstore.Terms{StableStore: store, Log: n.log, Ctx: n.ctx, Full: n.cfg.NoSpace, Fail: n.fail,
		Leave: func() { _ = n.transport.mute() }}
}

// neverInterval disables Raft's own snapshot timer.
const neverInterval = 10 * 365 * 24 * time.Hour

// alignLog empties a log that ends before the snapshot. This happens if a crash
// interrupts the installation of a snapshot. The log does not allow gaps.
func (n *Node) alignLog() error {
	meta, ok := n.snapshots.Newest()
	last, err := n.logs.LastIndex()
	if err != nil || !ok || last == 0 || last >= meta.Index {
		return err
	}
	first, err := n.logs.FirstIndex()
	if err != nil {
		return err
	}
	n.log.Info("delete a log that ends before the snapshot", "last", last, "snapshot", meta.Index)
	return n.logs.DeleteRange(first, last)
}

// snapshotIndex returns the last index of the snapshot that the state contains, or 0.
func (n *Node) snapshotIndex() uint64 {
	if meta, ok := n.snapshots.Newest(); ok && meta.File == "" {
		return meta.Index
	}
	return 0
}

// dispensable returns an error unless the log up to an entry can be deleted
// without loss.
func (n *Node) dispensable(index uint64) error {
	meta, ok := n.snapshots.Newest()
	if !ok || meta.File != "" {
		return errors.New("there is no snapshot")
	}
	if durable := n.state.DurableIndex(); durable < meta.StateIndex {
		return fmt.Errorf("the store contains entries up to %d, but the snapshot up to %d", durable, meta.StateIndex)
	}
	if last, err := n.logs.LastIndex(); err == nil && index > meta.Index && index != last {
		return fmt.Errorf("the snapshot contains entries only up to %d", meta.Index)
	}
	return nil
}

// applyLog passes an entry to Raft. It does not block, because Raft's channel
// has room for more entries than the proposer sends at a time.
func (n *Node) applyLog(data []byte) raft.ApplyFuture {
	return n.raft.ApplyLog(raft.Log{Data: data, Extensions: n.authors.own[:]}, 0)
}

// onApplied is called after each applied entry, on the applying goroutine.
func (n *Node) onApplied(l *raft.Log, results []command.Result) {
	if len(l.Data) > 1 {
		if t, size := binary.Varint(l.Data[1:]); size > 0 { // T follows the format byte
			n.clock.Seen(t)
		}
	}
	if n.proposer.applied(l, results) {
		n.feed.notify(l.Term, l.Index)
	}
	n.applied.advance()
}

// halt stops the node because its state machine cannot continue.
func (n *Node) halt(err error) {
	n.proposer.close()
	n.fail(err)
}

// onRestored is called after a restore of the state, on the applying goroutine.
func (n *Node) onRestored() {
	n.clock.Seen(n.state.Time())
	n.applied.advance()
}

// AppliedIndex returns the newest entry whose effects can be read on this node.
func (n *Node) AppliedIndex() uint64 { return n.state.AppliedIndex() }

// ID returns this node's id.
func (n *Node) ID() string { return n.cfg.Folder.NodeID() }

// Clock returns the clock of the machine's time.
func (n *Node) Clock() *clock.Clock { return n.clock }

// Failed returns a channel that is closed when the node cannot continue. Err
// returns the reason.
func (n *Node) Failed() <-chan struct{} { return n.failed }

// Err returns the reason why the node cannot continue, or nil.
func (n *Node) Err() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.failure
}

func (n *Node) fail(err error) {
	if n.ctx.Err() != nil {
		return // the node is closing anyway
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.failure == nil {
		n.failure = err
		close(n.failed)
	}
}

// closeLimit is the time limit for each stage of Close.
const closeLimit = 2 * time.Second

// Close shuts the node down in order. A leader first transfers its leadership.
// Then running proposals finish, and all applied entries are stored durably.
// The node remains a member of the cluster.
func (n *Node) Close() error { return n.Shutdown(context.Background()) }

// Shutdown works like Close, but waits for a hanging disk at most until ctx
// ends.
func (n *Node) Shutdown(ctx context.Context) error {
	n.closed.Do(func() { n.result = n.close(ctx) })
	return n.result
}

func (n *Node) close(patience context.Context) error {
	n.handOver()
	n.proposer.close()
	n.confirms.close()
	n.reads.close()
	n.quiesce()
	if err := inTime(func() error { return n.compactor.snapshot(finalSnapshot) }); err != nil {
		n.log.Warn("final snapshot", "error", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeLimit)
	defer cancel()
	err := n.state.Checkpoint(ctx)
	n.cancel(ErrClosed)
	n.publish(Leadership{}) // stops forwarding
	ended := make(chan error, 1)
	go func() {
		n.transport.stream.mute() // otherwise Raft would wait for a follower that restores a snapshot
		err := n.raft.Shutdown().Error()
		n.work.Wait()
		ended <- err
	}()
	limit := shutdownLimit
	if d, ok := patience.Deadline(); ok {
		limit = min(max(time.Until(d), leastShutdown), limit)
	}
	select {
	case e := <-ended:
		return errors.Join(err, e, n.closeFiles())
	case <-time.After(limit):
		return errors.Join(err, errors.New("the log's disk does not respond: closed without it"))
	}
}

// inTime runs do and waits at most closeLimit for it. Raft needs longer only if
// its disk hangs.
func inTime(do func() error) error {
	done := make(chan error, 1)
	go func() { done <- do() }()
	select {
	case err := <-done:
		return err
	case <-time.After(closeLimit):
		return errors.New("no response")
	}
}

// shutdownLimit is the longest time for Raft to stop. It is longer than any
// normal write, but limited because of hanging disks. leastShutdown is the time
// that Raft gets in any case.
const (
	shutdownLimit = 20 * time.Second
	leastShutdown = time.Second
)

// quiesce waits for running proposals and reads, because Raft answers neither
// after its shutdown.
func (n *Node) quiesce() {
	deadline := time.After(closeLimit)
	poll := time.NewTicker(time.Millisecond)
	defer poll.Stop()
	for !n.proposer.idle() || !n.confirms.idle() {
		select {
		case <-poll.C:
		case <-deadline:
			return
		}
	}
}

func (n *Node) closeFiles() error {
	var err error
	if n.transport != nil {
		n.transport.CloseStreams()
		err = n.transport.Close()
	}
	if n.disk != nil {
		err = errors.Join(err, n.disk.Close())
	}
	return err
}
