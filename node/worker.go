package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// handBack is the time after which the host hands back waiting tasks, if the running
// ones have not ended by then.
const handBack = 10 * time.Millisecond

// openWorker starts this node's worker, unless the node is a server only.
func (n *Node) openWorker(ctx context.Context) error {
	if n.cfg.Role == RoleServer {
		return nil
	}
	var leader workerproto.Connector = leaderConnector{n}
	if n.servers != nil {
		leader = n.servers
	}
	scope, namespaces := n.net.Scope(), n.cfg.Namespaces
	if scope != nil && len(namespaces) == 0 {
		namespaces = scope.Namespaces
	}
	if err := scope.Check(n.folder.NodeID(), namespaces); err != nil {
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
	w := worker.New(worker.Config{
		Name: n.folder.NodeID(), Incarnation: uint64(time.Now().UnixNano()), Queues: n.cfg.Queues, Namespaces: namespaces,
		Labels: append(labels, n.cfg.Labels...), Concurrency: n.cfg.concurrency(), MaxConcurrency: limit, Leader: leader, Host: n.host,
		Modules: n.modules, Blobs: blobs.Values{Store: n.blobs}, HostCalls: n.hostCalls, Streams: n.hostCalls,
		Logs: n.live, MaxLog: n.cfg.MaxLog, MaxResult: n.cfg.MaxValue, Logger: n.log, Tracer: n.tracer, Waiting: waiting,
	})
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	n.run(func() {
		defer close(done)
		if err := w.Run(ctx); err != nil && ctx.Err() == nil && !errors.Is(err, context.Canceled) {
			n.fail(err)
		}
	})
	n.onCloseWithin("worker", func(ctx context.Context) error {
		defer func() { cancel(); <-done }()
		ctx, stop := context.WithTimeout(ctx, drainWithin)
		defer stop()
		return w.Drain(ctx)
	})
	return nil
}
