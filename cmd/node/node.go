package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/ui"
	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/blob/transfer"
	"github.com/windrow-dev/windrow/cluster/journal"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/cluster/tasklog"
	"github.com/windrow-dev/windrow/cmd/node/workernode"
	"github.com/windrow-dev/windrow/internal/connlimit"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/metrics"
	"github.com/windrow-dev/windrow/internal/tracing"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/sandbox/self"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// node holds and connects all parts of a process.
type node struct {
	cfg       Config
	log       *slog.Logger
	folder    *cluster.Folder
	net       *peer.Net
	replica   *replica.Replica
	cluster   *cluster.Node
	blobs     blobs
	backups   backups
	modules   *modules
	live      *tasklog.Live
	disk      diskWatch
	machine   machineWatch
	journal   *journal.Journal
	metrics   *metrics.Set
	tracer    *tracing.Tracer // nil without traces
	egress    egress.Guard
	own       ownAddresses
	secrets   *secret.Store
	keyFile   sync.Mutex          // held while this node changes the file with the keys for secrets
	rotating  sync.Mutex          // held while this node rotates the keys of all servers
	calls     *capability.Server  // for guests
	connect   *connect.Server     // for guests; nil on a worker node
	sessions  *connect.Limit      // of guests with external systems
	servers   *workernode.Servers // on a worker node
	voting    atomic.Pointer[cluster.Node]
	leader    *lead.Leader
	host      *host.Host
	opening   chan openedHost
	missing   []string // essential sandbox layers that this system lacks
	http      *api.Server
	submitter *submit.Submitter
	broken    chan error // errors that stop the node
	closers   []closer
	stop      context.CancelFunc
	tasks     sync.WaitGroup
}

// closer is one step of closing the node.
type closer struct {
	what  string
	close func(context.Context) error
}

// Time limits for closing. Supervisors usually kill a process after 30 s, so the total
// is less. Running attempts get most of it.
const (
	closeWithin  = 25 * time.Second
	closeGrace   = 2 * time.Second // for parts that exceed the limit
	drainWithin  = 18 * time.Second
	answerWithin = 3 * time.Second
)

// newNode returns a node that has not opened its parts.
func newNode(cfg Config, log *slog.Logger) *node {
	n := &node{cfg: cfg, log: log, broken: make(chan error, 8), live: tasklog.NewLive(), sessions: connect.NewLimit(mostSessions())}
	n.metrics = metrics.New(metricSource{n})
	n.submitter = submit.New(submit.Config{Cluster: n, Log: log, Builtin: n.installBuiltin, Limits: submit.Limits{Value: cfg.MaxValue, Memory: cfg.MaxMemory, TaskTimeout: cfg.MaxTimeout}})
	return n
}

// start opens all parts of a node, each after those that it needs.
func start(ctx context.Context, cfg Config, log *slog.Logger) (n *node, err error) {
	n = newNode(cfg, log)
	defer func() {
		if err != nil {
			err = errors.Join(err, n.close())
		}
	}()
	if files := connlimit.OpenFiles(); files < connlimit.FewFiles {
		log.Warn("the limit of open files is low, so this node can serve only a few clients", "limit", files, "connections", connlimit.Share(files),
			"fix", "raise the limit with ulimit -n, or LimitNOFILE= in its systemd unit")
	}
	if err := host.Protect(); err != nil {
		log.Warn("other processes of the same user can trace this process", "err", err)
	}
	ctx, n.stop = context.WithCancel(context.WithoutCancel(ctx))
	for _, step := range n.steps() {
		if err := step(ctx); err != nil {
			return n, err
		}
	}
	return n, nil
}

// steps returns the functions that open the parts, which depend on the role.
func (n *node) steps() []func(context.Context) error {
	if n.cfg.Role == roleWorker {
		return []func(context.Context) error{n.openFolder, n.openTracer, n.beginHost, n.openNet, n.openServers, n.openBlobs, n.sweepUnused, n.awaitHost, n.offerExamination, n.openProxy, n.openWorker, n.prepareLanguages}
	}
	return []func(context.Context) error{n.openFolder, n.openTracer, n.openSecrets, n.beginHost, n.openNet, n.openBlobs, n.openReplica, n.openLeader,
		n.openCluster, n.answerPeers, n.runLeader, n.sweepBlobs, n.runBackups, n.watchMemory, n.collectGarbage, n.awaitHost, n.offerExamination, n.openHTTP, n.openWorker, n.prepareLanguages}
}

func (n *node) onClose(what string, f func() error) {
	n.onCloseWithin(what, func(context.Context) error { return f() })
}

// onCloseWithin is like onClose, for steps that take long. The step must stop when ctx
// ends.
func (n *node) onCloseWithin(what string, f func(context.Context) error) {
	n.closers = append(n.closers, closer{what, f})
}

// close closes the parts in reverse order. It abandons a part that hangs, for example
// because its disk has failed. No data is lost: the log has everything.
func (n *node) close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeWithin)
	defer cancel()
	last, stop := context.WithTimeout(context.Background(), closeWithin+closeGrace)
	defer stop()
	var faults []error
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

// errStuck reports that close has abandoned a part.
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

// wait returns when ctx ends, or with the reason why the node has failed.
func (n *node) wait(ctx context.Context) error {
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
func (n *node) run(f func()) {
	n.tasks.Go(f)
}

func (n *node) openFolder(context.Context) (err error) {
	n.folder, err = cluster.OpenFolder(n.cfg.DataDir, n.cfg.NodeID)
	if err != nil {
		return fmt.Errorf("open the data directory %s: %w", n.cfg.DataDir, err)
	}
	n.onClose("data directory", n.folder.Close)
	return n.protectSecrets()
}

func (n *node) openNet(context.Context) (err error) {
	secrets, err := n.peerSecrets()
	if err != nil {
		return err
	}
	role := peer.RoleServer
	if n.cfg.Role == roleWorker {
		role = peer.RoleWorker
	}
	n.net, err = peer.Listen(peer.Config{
		Secrets: secrets, AllowOld: n.cfg.AllowOldPeers, Role: role,
		Addr: n.cfg.RaftAddr, Advertise: n.cfg.AdvertiseRaft, NodeID: n.folder.NodeID(), Log: n.log, Cluster: n.folder.Cluster,
		TLS: peer.Files{Cert: n.cfg.TLSCert, Key: n.cfg.TLSKey, CA: n.cfg.TLSCA},
	})
	if err != nil {
		return fmt.Errorf("listen for the other nodes (--raft-addr): %w", err)
	}
	n.onClose("node-to-node listener", n.net.Close)
	return nil
}

func (n *node) openBlobs(context.Context) error {
	local, err := blob.OpenStore(n.folder.Path("blobs"))
	if err != nil {
		return err
	}
	most := max(n.cfg.MaxModule, n.cfg.MaxValue, wire.RestorePart)
	peers := &transfer.Peers{Net: n.net, Votes: n.votes, Addrs: n.otherServers}
	n.blobs = blobs{Replicator: blob.NewReplicator(local, peers, most, n.log), most: most}
	n.modules = &modules{blobs: n.blobs, limits: n.cfg.moduleLimits(), known: map[string]*knownModule{}}
	n.net.Handle(transfer.Kind, func(ctx context.Context, s peer.Stream) { transfer.Serve(ctx, s, local, most) })
	n.net.Handle(tasklog.Kind, n.live.Serve)
	n.net.Serve(peer.ToWorkers, transfer.Kind)
	n.net.ServedByWorkers(tasklog.Kind, callExamine)
	n.onClose("blobs", func() error { n.blobs.Close(); return nil })
	return nil
}

func (n *node) openReplica(ctx context.Context) (err error) {
	// The store writes a last checkpoint to the journal, so it must close first.
	n.onClose("events", func() error {
		if n.journal == nil {
			return nil
		}
		return n.journal.Close()
	})
	n.replica, err = replica.Open(replica.Options{
		Shard: shard, Logger: n.log, Values: n.blobs, MaxValue: n.cfg.MaxValue,
		Store:     store.Options{Dir: n.folder.Path("state"), Logger: n.log, Failed: n.fail, LowBytes: n.cfg.MinFreeBytes, LowPercent: n.cfg.MinFreePercent},
		Observers: n.observers(), Panicked: n.metrics.Panicked,
		Loaded: n.loaded, Isolated: n.folder.Path("isolated"), Program: release,
	})
	if err != nil {
		return fmt.Errorf("open the state machine: %w", err)
	}
	n.onClose("state", n.replica.Close)
	n.watchDisk(n.replica.Store().FreeSpace)
	n.journal, err = journal.Open(journal.Options{Dir: n.folder.Path("events"), Logger: n.log}, n.replica.AppliedIndex())
	return err
}

// loaded is called when a state machine was loaded, at start or from another node.
func (n *node) loaded(index uint64, m *state.Machine) {
	n.blobs.Want(m.Blobs()...)
	if n.journal != nil {
		n.journal.Restart(index)
	}
}

// fail stops the node after an error that it cannot recover from.
func (n *node) fail(err error) {
	n.log.Error("node failed", "err", err)
	select {
	case n.broken <- err:
	default:
	}
}

// openedHost is the result of beginHost.
type openedHost struct {
	host *host.Host
	err  error
}

// beginHost starts the host of the sandboxes while the other parts open, because it
// takes half of the time of a start.
func (n *node) beginHost(context.Context) error {
	program, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this executable: %w", err)
	}
	opened := make(chan openedHost, 1)
	n.run(func() {
		h, err := host.New(host.Config{
			Executable: program, SandboxArgs: []string{self.RunArg}, CompileArgs: []string{self.CompileArg},
			CacheDir: n.folder.Path("compiled"), Concurrency: n.cfg.Concurrency, Memory: n.cfg.Memory,
			HandBack: handBack, CompileLimits: n.cfg.ModuleLimits, CheckDisk: n.checkSpaceForData, Logger: n.log,
		})
		opened <- openedHost{h, err}
	})
	n.opening = opened
	n.onClose("starting sandboxes", func() error {
		if n.host != nil {
			return nil
		}
		if o := <-opened; o.host != nil {
			return o.host.Close(context.Background())
		}
		return nil
	})
	return nil
}

func (n *node) openCluster(context.Context) (err error) {
	n.cluster, err = cluster.Start(cluster.Config{
		Folder: n.folder, Net: n.net, Shard: n.replica, Log: n.log,
		RaftAddr: n.cfg.AdvertiseRaft, HTTPAddr: n.httpAddr(), Role: n.cfg.Role,
		Version: state.Version, Program: release, Running: func() uint32 { return n.replica.Machine().Version() },
		Join: n.cfg.Join, BootstrapExpect: n.cfg.BootstrapExpect, Resolve: n.resolve, Explain: n.explain,
		Ready: func() bool { return len(n.missingBlobs()) == 0 }, Usage: n.usage,
		Check: n.check, NoSpace: func() { n.replica.Store().ReleaseReserve() }, ClockJumped: n.leader.ClockChanged,
	})
	if err != nil {
		return fmt.Errorf("start the cluster node: %w", err)
	}
	n.voting.Store(n.cluster)
	n.onCloseWithin("cluster node", n.cluster.Shutdown)
	return nil
}

// raftAddr returns the address for other nodes.
func (n *node) raftAddr() string {
	if n.cfg.AdvertiseRaft != "" {
		return n.cfg.AdvertiseRaft
	}
	return n.cfg.RaftAddr
}

// httpAddr returns the HTTP address for other nodes. If the node listens on all
// addresses, it is on the host of the Raft address.
func (n *node) httpAddr() string {
	if n.cfg.AdvertiseHTTP != "" {
		return n.cfg.AdvertiseHTTP
	}
	if !isUnspecified(n.cfg.HTTPAddr) {
		return n.cfg.HTTPAddr
	}
	host, _, _ := net.SplitHostPort(n.raftAddr()) // both addresses were checked
	_, port, _ := net.SplitHostPort(n.cfg.HTTPAddr)
	return net.JoinHostPort(host, port)
}

func (n *node) openHTTP(ctx context.Context) error {
	tlsConfig, err := n.serverTLS()
	if err != nil {
		return err
	}
	guard, err := n.guard(ctx)
	if err != nil {
		return err
	}
	provider, err := n.signInProvider(ctx)
	if err != nil {
		return err
	}
	n.http, err = api.New(api.Config{
		Node: n.apiNode(), Submitter: n.submitter, Log: n.log, Answered: n.metrics.Answered, Tracer: n.tracer, TraceURL: n.cfg.TraceURL, Auth: guard, SignIn: provider, TokenRotated: n.updateTokenFile, Insecure: n.cfg.Insecure, Hosts: n.cfg.hosts(), TLS: tlsConfig, Page: ui.Page,
		Limits: api.Limits{Module: n.cfg.MaxModule},
	})
	if err != nil {
		return err
	}
	n.run(func() { n.http.CountRequests(ctx) })
	var listen net.ListenConfig
	ln, err := listen.Listen(ctx, "tcp", n.cfg.HTTPAddr)
	if err != nil {
		return fmt.Errorf("listen for HTTP (--http-addr): %w", err)
	}
	n.run(func() {
		if err := n.http.Serve(ln); err != nil {
			n.fail(err)
		}
	})
	n.onCloseWithin("HTTP", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, answerWithin)
		defer cancel()
		err := n.http.Shutdown(ctx)
		if errors.Is(err, context.DeadlineExceeded) { // the remaining clients must use another node
			n.log.Info("some requests were still running at shutdown")
			return nil
		}
		return err
	})
	n.run(func() {
		n.announce(ctx, ln.Addr().String())
		if n.cfg.Auth != "off" {
			n.compareToken(ctx)
		}
	})
	return nil
}

// announce logs when the node is ready.
func (n *node) announce(ctx context.Context, addr string) {
	for {
		l, changed := n.cluster.Leadership()
		if l.Self || l.ID != "" {
			break
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
	scheme := "http"
	if n.cfg.TLSCert != "" {
		scheme = "https"
	}
	n.log.Info("ready", "http", scheme+"://"+addr, "node", n.cluster.ID(), "data", filepath.Clean(n.cfg.DataDir))
}
