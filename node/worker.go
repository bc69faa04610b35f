package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/hostcalls"
	"github.com/windrow-dev/windrow/node/placement"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// handBack is the time after which the host hands back waiting tasks, if the running
// ones have not ended by then.
const handBack = 10 * time.Millisecond

// warmUpWithin limits the time in which a new worker prepares the modules in use. A worker node is not ready before that.
const warmUpWithin = 2 * time.Minute

// openHostCalls lets the attempts on this node reach the cluster and external systems.
func (n *Node) openHostCalls(context.Context) error {
	if n.cfg.Role == RoleServer {
		return nil
	}
	n.hostCalls = hostcalls.NewHandler(hostcalls.Config{
		Client: hostcalls.NewClient(n.calls, n.net, n.otherServers), Egress: n.egress, Public: n.public, BlockWorkers: n.own.setWorkers, Log: n.log,
	})
	n.onClose("connections", n.hostCalls.Close)
	return nil
}

// openWorker starts this node's worker, unless the node is a server only.
func (n *Node) openWorker(ctx context.Context) error {
	if n.cfg.Role == RoleServer {
		return nil
	}
	var leader workerproto.Connector = leaderConnector{n}
	if n.servers != nil {
		leader = n.servers
	}
	namespaces := n.namespaces()
	if err := n.net.Scope().Check(n.folder.NodeID(), namespaces); err != nil {
		return fmt.Errorf("--tls-cert: %w", err)
	}
	limit := n.cfg.concurrencyLimit()
	labels := []string{fmt.Sprintf("%s%d-%d", nodes.ConcurrencyLabel, n.cfg.concurrency(), limit), server.AddrLabel + n.cfg.RaftAddrForPeers()}
	if n.cfg.Role == RoleWorker {
		labels = append(labels, server.HTTPLabel+n.cfg.httpAddr())
	}
	labels = append(labels, n.missingLabel()...)
	var waiting func() int
	if h, ok := n.host.(interface{ Waiting() int }); ok && n.cfg.Concurrency == 0 {
		waiting = h.Waiting
	}
	cache, _ := n.host.(worker.CodeCache) // the sandboxes of tests may have none
	var warmUp time.Duration
	if n.cfg.PrepareLanguages {
		warmUp = warmUpWithin
	}
	w := worker.New(worker.Config{
		Name: n.folder.NodeID(), Incarnation: uint64(time.Now().UnixNano()), LockID: cmp.Or(n.parts.LockID, n.folder.LockID()),
		Queues: n.cfg.Queues, Namespaces: namespaces,
		Labels: append(labels, n.cfg.Labels...), Concurrency: n.cfg.concurrency(), MaxConcurrency: limit, Leader: leader, Host: n.host,
		Modules: n.modules, Blobs: blobs.Values{Store: n.blobs}, HostCalls: n.hostCalls, Streams: n.hostCalls,
		Files: blobs.Values{Store: n.blobs}, MaxFiles: n.cfg.MaxFiles,
		Logs: n.live, MaxLog: n.cfg.MaxLog, MaxResult: n.cfg.MaxValue, Logger: n.log, Tracer: n.tracer, Waiting: waiting,
		Cache: cache, WarmUp: warmUp,
	})
	n.worker.Store(w)
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	n.run(func() {
		defer close(done)
		if err := w.Run(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, context.Canceled) {
			n.fail(err)
		}
	})
	n.drainWorker = func(ctx context.Context) {
		defer func() { cancel(); <-done }()
		_ = w.Drain(ctx) // the worker logs the attempts that it had to kill, and the cluster repeats them
	}
	return nil
}

// warmingUp reports whether the worker of a worker node has yet to prepare the modules in use.
func (n *Node) warmingUp() bool {
	if w := n.worker.Load(); w != nil {
		return w.WarmingUp()
	}
	return n.cfg.PrepareLanguages // HTTP opens first
}

// namespaces returns the namespaces to which the node's options or its certificate limit it, or nil.
func (n *Node) namespaces() []string {
	if scope := n.net.Scope(); scope != nil && len(n.cfg.Namespaces) == 0 {
		return scope.Namespaces
	}
	return n.cfg.Namespaces
}

// serves reports whether the code of a namespace may run on this node. A server without a worker runs no
// tenant's code unless it is told to. Without tokens, there are no tenants: every client is the administrator.
func (n *Node) serves(namespace string) bool {
	if listed := n.namespaces(); len(listed) > 0 {
		return slices.Contains(listed, namespace)
	}
	return n.cfg.Role != RoleServer || n.cfg.Auth == "off"
}

// openRunner lets servers use this node to import modules and to show stacks.
func (n *Node) openRunner(context.Context) error {
	n.runner = &placement.Runner{Sandboxes: n.host, Modules: n.modules, Blobs: blobs.Values{Store: n.blobs}, Serves: n.serves}
	n.net.Handle(placement.Kind, n.runner.Serve)
	n.net.ServedByWorkers(placement.Kind)
	return nil
}
