// Package node connects the parts of a Windrow node, opens them in order and closes them.
// windrowd runs one node. Tests can run many in one process, and replace the Parts that reach
// outside of it.
//
// A program that starts real sandboxes must be able to start itself as one. Importing this package
// is enough for that.
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/blob/transfer"
	"github.com/windrow-dev/windrow/cluster/clock"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cluster/journal"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/cluster/tasklog"
	"github.com/windrow-dev/windrow/internal/connlimit"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/node/backups"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/connectiontest"
	"github.com/windrow-dev/windrow/node/doctor"
	"github.com/windrow-dev/windrow/node/guard"
	"github.com/windrow-dev/windrow/node/hostcalls"
	"github.com/windrow-dev/windrow/node/keys"
	"github.com/windrow-dev/windrow/node/metrics"
	"github.com/windrow-dev/windrow/node/placement"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/node/workernode"
	"github.com/windrow-dev/windrow/node/workerscope"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Parts replaces what a node uses of its machine. The zero value uses the real thing.
type Parts struct {
	// Network carries HTTP and the connections between nodes.
	Network peer.Network
	// Internet carries the connections to external systems.
	Internet egress.Network
	// Clocks reads the boot clock and the wall clock, from which the cluster's time follows.
	Clocks func() clock.Reading
	// Sandboxes compiles modules and runs attempts. The node closes it.
	Sandboxes Sandboxes
	// FreeSpace reads the free space of the disk.
	FreeSpace func() (store.Space, error)
	// WriteFault is called before each write to the Raft log. If it returns an error, the write fails.
	WriteFault func() error
	// CommandFault imitates a bug of the state machine. See state.Machine.Fault.
	CommandFault func(command.Command) (ignore bool)
	// SandboxProgram is the program of real sandboxes, instead of this one.
	SandboxProgram string
	// ShareCode lets nodes use the code that others have compiled.
	ShareCode host.ShareCode
	// Language replaces the language runtimes of the program.
	Language func(name string) (*language.Runtime, error)
	// LockID replaces that of the data directory. See folder.Folder.LockID.
	LockID string

	// LogSizes, MemTable and Reserve make files smaller. See cluster.Config and store.Options.
	LogSizes          cluster.LogSizes
	MemTable, Reserve int64
}

// Node is a running node.
type Node struct {
	cfg   Config
	parts Parts
	log   *slog.Logger

	// Every node has these parts.
	folder    *folder.Folder
	disk      *resources.Disk
	net       *peer.Net
	blobs     *blobs.Store
	modules   *blobs.Modules
	live      *tasklog.Live
	metrics   *metrics.Set
	tracer    *tracing.Tracer // nil without traces
	doctor    *doctor.Doctor
	host      Sandboxes
	runner    *placement.Runner
	opening   chan openedHost
	missing   []string     // essential sandbox layers that this system lacks
	egress    egress.Guard // for connections and webhooks
	public    egress.Guard // for tasks without a connection
	own       ownAddresses
	hostCalls *hostcalls.Handler            // nil if the node runs no tasks
	worker    atomic.Pointer[worker.Worker] // the same

	// Only a worker node has this part.
	servers *workernode.Servers

	// Only a server has these parts.
	replica   *replica.Replica
	journal   *journal.Journal
	server    *server.Server
	cluster   *cluster.Node
	voting    atomic.Pointer[cluster.Node] // cluster, for goroutines that run before it is set
	submitter *submit.Submitter
	scopes    *workerscope.Guard
	leader    *lead.Leader
	secrets   *secret.Store
	calls     *hostcalls.Service
	tester    *connectiontest.Tester
	keys      *keys.Manager
	backups   *backups.Service
	guard     *guard.Guard // nil without authentication

	broken      chan error            // errors that stop the node
	drainWorker func(context.Context) // nil without a worker
	closers     []closer
	stop        context.CancelFunc
	tasks       sync.WaitGroup
}

// Start opens a node. It returns when the node listens, which can be before its cluster has a
// leader. If ctx ends, Start gives up on a part that hangs. A started node runs until Close.
func Start(ctx context.Context, cfg Config, parts Parts, log *slog.Logger) (*Node, error) {
	limit, giveUp := context.WithCancel(context.Background())
	defer giveUp()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(closeWithin, giveUp) })()
	n := newNode(cfg, parts, log)
	if err := within(limit, func() error { return n.open(context.WithoutCancel(ctx)) }); err != nil {
		return nil, err
	}
	return n, nil
}

func newNode(cfg Config, parts Parts, log *slog.Logger) *Node {
	if parts.Network == nil {
		parts.Network = peer.TCP{}
	}
	if parts.FreeSpace == nil {
		disk := store.Options{Dir: cfg.DataDir, LowBytes: cfg.MinFreeBytes, LowPercent: cfg.MinFreePercent, MinFree: resources.MinFree}
		parts.FreeSpace = disk.FreeSpace
	}
	n := &Node{cfg: cfg, parts: parts, log: log, broken: make(chan error, 8), live: tasklog.NewLive()}
	var state metrics.Source
	if cfg.Role != RoleWorker {
		state = metricSource{n}
	}
	n.metrics = metrics.New(n.figures, state)
	return n
}

// open opens all parts. After an error, it closes them again.
func (n *Node) open(ctx context.Context) error {
	if files := connlimit.OpenFiles(); files < connlimit.FewFiles {
		n.log.Warn("the limit of open files is low, so this node can serve only a few clients", "limit", files, "connections", connlimit.Share(files),
			"fix", "raise the limit with ulimit -n, or LimitNOFILE= in its systemd unit")
	}
	ctx, n.stop = context.WithCancel(ctx)
	for _, step := range n.steps() {
		if err := step(ctx); err != nil {
			return errors.Join(err, n.Close())
		}
	}
	return nil
}

// steps returns the functions that open the parts, each after those that it needs.
func (n *Node) steps() []func(context.Context) error {
	steps := []func(context.Context) error{n.checkEngine, n.openFolder, n.openTracer, n.beginHost, n.openEgress, n.openNet}
	if n.cfg.Role == RoleWorker {
		steps = append(steps, n.openServers, n.openBlobs, n.sweepBlobs, n.awaitHost, n.openRunner, n.openDoctor, n.openProxy)
	} else {
		steps = append(steps, n.openBlobs, n.openReplica, n.openSecrets, n.openLeader, n.openCluster, n.openServices,
			n.runLeader, n.sweepBlobs, n.watchMemory, n.awaitHost, n.openRunner, n.openDoctor, n.openHTTP)
	}
	return append(steps, n.openHostCalls, n.openWorker, n.prepareLanguages)
}

// Server returns the node's access to its cluster, nil on a worker node.
func (n *Node) Server() *server.Server { return n.server }

// closer is one step of closing the node.
type closer struct {
	what  string
	close func(context.Context) error
}

// Time limits for closing, which follows the drain. The systemd unit, Compose and the chart allow a minute for it.
const (
	closeWithin  = 25 * time.Second
	closeGrace   = 2 * time.Second // for parts that exceed the limit
	answerWithin = 3 * time.Second
)

func (n *Node) onClose(what string, f func() error) {
	n.onCloseWithin(what, func(context.Context) error { return f() })
}

// onCloseWithin is like onClose, for steps that take long. The step must stop when ctx
// ends.
func (n *Node) onCloseWithin(what string, f func(context.Context) error) {
	n.closers = append(n.closers, closer{what, f})
}

// drain lets the attempts finish that run on this node. All other parts still work meanwhile.
func (n *Node) drain(ctx context.Context) error {
	if n.drainWorker == nil {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, n.cfg.DrainTimeout, errors.New("--drain-timeout has passed"))
	defer cancel()
	limit, giveUp := context.WithCancel(context.Background())
	defer giveUp()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(closeWithin, giveUp) })()
	return within(limit, func() error { n.drainWorker(ctx); return nil })
}

// Close calls Shutdown with the whole Config.DrainTimeout.
func (n *Node) Close() error { return n.Shutdown(context.Background()) }

// Shutdown lets running attempts finish until Config.DrainTimeout has passed or patience ends. Then it closes the parts in
// reverse order. It abandons a part that hangs, for example because its disk has failed. No data is lost: the log has everything.
func (n *Node) Shutdown(patience context.Context) error {
	faults := []error{n.drain(patience)}
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	last, stop := context.WithTimeout(context.Background(), closeWithin+closeGrace)
	defer stop()
	for i := len(n.closers) - 1; i >= 0; i-- {
		c := n.closers[i]
		err := within(last, func() error { return c.close(ctx) })
		if err != nil {
			faults = append(faults, fmt.Errorf("close %s: %w", c.what, err))
		}
		if errors.Is(err, errStuck) {
			return errors.Join(faults...) // the process ends anyway
		}
	}
	n.closers = nil
	if n.stop != nil {
		n.stop()
	}
	return errors.Join(errors.Join(faults...), within(last, func() error { n.tasks.Wait(); return nil }))
}

// errStuck reports that Close has abandoned a part.
var errStuck = errors.New("timed out; its disk may have failed")

// within calls a function, and waits for it until ctx ends.
func within(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return errStuck
	}
}

// Wait returns when ctx ends, or with the reason why the node has failed.
func (n *Node) Wait(ctx context.Context) error {
	var failed <-chan struct{}
	if n.cluster != nil {
		failed = n.cluster.Failed()
	}
	select {
	case <-ctx.Done():
		return nil
	case err := <-n.broken:
		return err
	case <-failed:
		return n.cluster.Err()
	}
}

// run starts a goroutine. The node waits for it when it closes.
func (n *Node) run(f func()) {
	n.tasks.Go(f)
}

// runUntilClose starts a goroutine. Closing the node ends its context at this step, and waits for it.
func (n *Node) runUntilClose(ctx context.Context, what string, f func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	n.run(func() {
		defer close(done)
		f(ctx)
	})
	n.onClose(what, func() error { cancel(); <-done; return nil })
}

func (n *Node) openFolder(context.Context) (err error) {
	n.folder, err = folder.Open(n.cfg.DataDir, n.cfg.NodeID)
	if err != nil {
		return fmt.Errorf("open the data directory %s: %w", n.cfg.DataDir, err)
	}
	n.onClose("data directory", n.folder.Close)
	n.disk = resources.NewDisk(n.folder.NodeID(), n.parts.FreeSpace, n.log)
	return n.protectSecrets()
}

func (n *Node) openNet(context.Context) (err error) {
	secrets, err := n.peerSecrets()
	if err != nil {
		return err
	}
	role := peer.RoleServer
	if n.cfg.Role == RoleWorker {
		role = peer.RoleWorker
	}
	n.net, err = peer.Listen(peer.Config{
		Network: n.parts.Network, Secrets: secrets, Role: role, TimeoutFactor: n.cfg.TimeoutFactor,
		Addr: n.cfg.RaftAddr, Advertise: n.cfg.AdvertiseRaft, NodeID: n.folder.NodeID(), Log: n.log, Cluster: n.folder.Cluster,
		TLS: peer.Files{Cert: n.cfg.TLSCert, Key: n.cfg.TLSKey, CA: n.cfg.TLSCA},
	})
	if err != nil {
		return fmt.Errorf("listen for the other nodes (--raft-addr): %w", err)
	}
	n.own.add(n.net.Addr())
	n.onClose("node-to-node listener", n.net.Close)
	return nil
}

// fail stops the node after an error that it cannot recover from.
func (n *Node) fail(err error) {
	n.log.Error("node failed", "err", err)
	select {
	case n.broken <- err:
	default:
	}
}

func (n *Node) openBlobs(context.Context) error {
	local, err := blob.OpenStore(n.folder.Path("blobs"))
	if err != nil {
		return err
	}
	uploader := func(ctx context.Context) string { return submit.SenderOf(ctx).Namespace }
	n.blobs = blobs.New(local, &transfer.Peers{Net: n.net, Votes: n.votes, Addrs: n.otherServers, Namespace: uploader}, n.cfg.maxBlob(), n.log)
	n.modules = blobs.NewModules(n.blobs, n.cfg.moduleLimits())
	n.net.Handle(tasklog.Kind, n.live.Serve)
	n.net.ServedByWorkers(tasklog.Kind, doctor.CallExamine, doctor.CallHealth)
	n.onClose("blobs", func() error { n.blobs.Close(); return nil })
	return nil
}

// readBlob returns the content of a blob. Parts that start before openBlobs can keep this method for later.
func (n *Node) readBlob(ctx context.Context, digest string) ([]byte, error) {
	return blobs.Values{Store: n.blobs}.Get(ctx, digest)
}

// maxBlob returns the size of the largest blob in bytes.
func (c *Config) maxBlob() int64 { return max(c.MaxModule, c.MaxValue, c.MaxFiles, wire.RestorePart) }

// sweepBlobs regularly deletes blobs without references. A worker node deletes those that it has not
// used for a while: the servers still have them, and running attempts have loaded theirs.
func (n *Node) sweepBlobs(ctx context.Context) error {
	needed := n.modules.Keep
	if n.server != nil {
		needed = n.server.Referenced
	}
	n.run(func() { n.blobs.Sweep(ctx, needed) })
	return nil
}

// otherServers returns the addresses of the other servers, which store blobs, too.
func (n *Node) otherServers() []string {
	if n.servers != nil {
		return n.servers.RaftAddrs()
	}
	c := n.voting.Load()
	if c == nil { // the node is starting
		return nil
	}
	var out []string
	for _, m := range c.Voters() {
		if m.ID != c.ID() {
			out = append(out, m.RaftAddr)
		}
	}
	return out
}

// votes reports whether this node is one of the servers that count for a majority.
func (n *Node) votes() bool {
	c := n.voting.Load()
	if c == nil { // a worker, or a starting server, which does not know the size of a majority yet
		return false
	}
	return slices.ContainsFunc(c.Voters(), func(m cluster.Member) bool { return m.ID == c.ID() })
}

// openDoctor starts to answer the doctors of other nodes. It needs all parts that it examines.
func (n *Node) openDoctor(context.Context) error {
	n.doctor = &doctor.Doctor{
		ID: n.folder.NodeID(), Release: n.cfg.Release, DataDir: n.folder.Path(),
		HTTPAddr: n.cfg.HTTPAddr, Loopback: loopback(n.cfg.HTTPAddr), Guarded: n.cfg.Auth != "off", TLS: n.cfg.TLSCert != "",
		MissingLayers: n.missing, Net: n.net, Disk: n.disk, Server: n.server,
	}
	if n.server != nil {
		n.doctor.Checks = []func(*doctor.Report){n.keys.Examine, n.backups.Check}
		n.doctor.Parts = []func(*doctor.Report){n.backups.Examine}
		n.doctor.Connections = n.tester.ExamineConnections
	}
	n.doctor.Serve()
	return nil
}
