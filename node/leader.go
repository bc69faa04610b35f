package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/lead/poison"
	"github.com/windrow-dev/windrow/cluster/lead/workerstream"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/scheduler"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/webhook"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/builtin"
	"github.com/windrow-dev/windrow/workflow"
)

// openLeader creates the leader, which works only while this node leads. It must exist
// before the cluster node, which passes all log entries to it.
func (n *Node) openLeader(context.Context) error {
	detector, err := poison.Open(n.folder.Path("leader"), n.log)
	if err != nil {
		return fmt.Errorf("read what the leader was working on: %w", err)
	}
	machine, proposer, sender := n.currentMachine(), n.server.AsLeader(), n.httpSender()
	now := func() int64 { return n.cluster.Clock().Now() }
	schedules := &scheduler.Config{Machine: machine, Runs: n.replica, Proposer: proposer, Now: now, Tracer: n.tracer}
	webhooks := &webhook.Config{Outboxes: machine, Sender: sender, Proposer: proposer, Now: now,
		Attempted: func(end command.DeliveryOutcome, age time.Duration) { n.metrics.Attempted(end.String(), age) }}
	n.leader = lead.New(lead.Config{
		Machine: machine, Proposer: proposer, Payloads: n.replica,
		Submitter: n.submitter, Runs: n.replica, Nodes: n.replica, Values: n.blobs,
		WorkerTimeout: n.cfg.WorkerTimeout,
		Confirm:       func(ctx context.Context) error { return n.cluster.ConfirmLeader(ctx) },
		BlobSize:      n.blobs.Size,
		CurrentModule: n.currentModule,
		WaitIdle:      func(ctx context.Context) { n.replica.Store().WaitIdle(ctx) },
		Awaited:       n.replica.Awaited,
		Now:           now, Logger: n.log, Traces: n.taskTraces(machine, now), Poison: detector,
		Services: func(log *slog.Logger) []lead.Service {
			return []lead.Service{scheduler.New(schedules, log), scheduler.NewBackfiller(schedules, log), webhook.NewDispatcher(webhooks, log)}
		},
	})
	return nil
}

// currentModule implements lead.Config.CurrentModule.
func (n *Node) currentModule(code workerproto.Code) (sdk string, ok bool) {
	namespace := code.Namespace
	settings, _ := n.server.Document(command.KindNamespace, "", namespace, 0)
	if settings.Attributes.Paused || n.server.Machine().ModuleStopped(namespace, code.Module) { // an import would run its code
		return "", false
	}
	if code.Module == queue.Builtin {
		if code.Digest == builtin.BashDigest() {
			return "", true
		}
		namespace = "" // all share this module
	}
	d, ok := n.server.Document(command.KindModule, namespace, code.Module, 0)
	return d.Attributes.SDK, ok && d.Digest == code.Digest
}

// runLeader does the work of the leader whenever this node leads.
func (n *Node) runLeader(ctx context.Context) error {
	n.net.Serve(peer.ToWorkers, workerstream.Kind)
	n.net.Handle(workerstream.Kind, func(ctx context.Context, s peer.Stream) {
		if err := workerstream.Serve(ctx, s, n.scopes.Limit(n.leader, peer.ScopeFrom(ctx))); err != nil {
			n.log.Debug("worker stream ended", "worker", s.Peer(), "err", err)
		}
	})
	n.runUntilClose(ctx, "leader", func(ctx context.Context) {
		for ctx.Err() == nil {
			l, changed := n.cluster.Leadership()
			if l.Self {
				n.lead(ctx, l.Term, changed)
				continue
			}
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	})
	return nil
}

// lead works until another node leads.
func (n *Node) lead(ctx context.Context, term uint64, changed <-chan struct{}) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := make(chan struct{})
	defer close(stop)
	n.run(func() {
		select {
		case <-changed:
			cancel()
		case <-stop:
		}
	})
	n.run(func() {
		n.server.RaiseVersion(ctx)
		n.upgradeBuiltin(ctx)
	})
	if n.guard != nil {
		n.run(func() {
			retryUntilDone(ctx, n.guard.CreateAdminToken, func(err error) { n.log.Error("failed to read the administrator's token, retrying", "err", err) })
		})
	}
	n.run(func() { n.keys.Reencrypt(ctx) })
	n.run(func() { n.server.WatchFollowerMemory(ctx) })
	if err := n.leader.Run(ctx, term); err != nil && !errors.Is(err, context.Canceled) {
		n.log.Error("leader tasks stopped", "term", term, "err", err)
	}
}

// Pauses of retryUntilDone.
const (
	minPause = 100 * time.Millisecond
	maxPause = 10 * time.Second
)

// retryUntilDone calls a function until it succeeds or ctx ends, and passes on each
// error.
func retryUntilDone(ctx context.Context, do func(context.Context) error, failed func(error)) {
	for pause := minPause; ; pause = min(2*pause, maxPause) {
		err := do(ctx)
		if err == nil || ctx.Err() != nil {
			return
		}
		failed(err)
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// currentMachine reads the current state machine for the leader. It does not keep the
// machine, because a snapshot can replace it. Methods that the API has, too, are those
// of the embedded state.
type currentMachine struct{ server.State }

func (n *Node) currentMachine() currentMachine { return currentMachine{n.server.State} }

// Version implements lead.Machine.
func (p currentMachine) Version() uint32 { return p.Machine().Version() }

// Outstanding implements lead.Machine.
func (p currentMachine) Outstanding(session queue.Fence) ([]state.Assigned, []state.Kill) {
	return p.Machine().Outstanding(session)
}

// Movable implements lead.Machine.
func (p currentMachine) Movable(from queue.Fence, assignments []queue.AssignmentRef, to []queue.Fence) []queue.AssignmentRef {
	return p.Machine().Movable(from, assignments, to)
}

// Task implements lead.Machine.
func (p currentMachine) Task(id queue.ID) (queue.View, bool) { return p.Machine().Task(id) }

// Deciding implements lead.Machine.
func (p currentMachine) Deciding() []queue.View { return p.Machine().Deciding() }

// RunVersions implements lead.Machine.
func (p currentMachine) RunVersions(task queue.ID) command.Versions {
	return p.Machine().RunVersions(task)
}

// LacksQuota implements lead.Machine.
func (p currentMachine) LacksQuota(node queue.ID, tasks, bytes int64) bool {
	return p.Machine().LacksQuota(node, tasks, bytes)
}

// UnsizedBlobs implements lead.Machine.
func (p currentMachine) UnsizedBlobs() []command.BlobSize {
	return p.Machine().UnsizedBlobs()
}

// Variable implements lead.Machine.
func (p currentMachine) Variable(namespace, key string) ([]byte, bool) {
	return p.Machine().Variable(namespace, key)
}

// Asset implements scheduler.Machine.
func (p currentMachine) Asset(name workflow.AssetName) (workflow.AssetView, bool) {
	return p.Machine().Asset(name)
}

// Due implements lead.Machine. It includes the expiry of records, on disk and in the quotas.
func (p currentMachine) Due() (int64, bool) {
	due, ok := p.Machine().Due()
	for _, at := range [...]int64{p.Store().NextExpiry(), p.Machine().NextExpiry()} {
		if at != 0 && (!ok || at < due) {
			due, ok = at, true
		}
	}
	return due, ok
}

// leaderConnector connects a worker to the leader, on this node or over the network.
type leaderConnector struct{ n *Node }

// Connect implements workerproto.Connector.
func (r leaderConnector) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	l, _ := r.n.cluster.Leadership()
	switch {
	case l.Self:
		return r.n.leader.Connect(ctx, h)
	case l.Addr == "":
		return nil, errors.New("no known leader")
	}
	c := workerstream.Client{Dial: func(ctx context.Context) (workerstream.Stream, error) {
		return r.n.net.Dial(ctx, l.Addr, workerstream.Kind)
	}}
	return c.Connect(ctx, h)
}

// ChildrenTakeNewCode implements lead.Machine.
func (p currentMachine) ChildrenTakeNewCode(task queue.ID) bool {
	return p.Machine().ChildrenTakeNewCode(task)
}

// HasStage implements lead.Machine.
func (p currentMachine) HasStage(id queue.ID) bool { return p.Machine().HasStage(id) }
