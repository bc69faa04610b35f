package main

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/lead/workerstream"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/scheduler"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/webhook"
	"github.com/windrow-dev/windrow/cmd/node/workernode"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/connect/remote"
	"github.com/windrow-dev/windrow/workflow"
)

// openLeader creates the leader, which works only while this node leads. It must exist
// before the cluster node, which passes all log entries to it.
func (n *node) openLeader(context.Context) error {
	machine, proposer, sender := currentMachine{n}, leaderProposer{n}, n.httpSender()
	now := func() int64 { return n.cluster.Clock().Now() }
	schedules := &scheduler.Config{Machine: machine, Runs: n.replica, Proposer: proposer, Now: now, Tracer: n.tracer}
	webhooks := &webhook.Config{Outboxes: machine, Sender: sender, Proposer: proposer, Now: now,
		Attempted: func(end command.DeliveryOutcome, age time.Duration) { n.metrics.Attempted(end.String(), age) }}
	n.leader = lead.New(lead.Config{
		Machine: machine, Proposer: proposer, Payloads: n.replica,
		Submitter: n.submitter, Runs: n.replica, Nodes: n.replica, Values: n.blobs,
		BlobSize: n.blobSize,
		Settle:   func(ctx context.Context) { n.replica.Store().Settle(ctx) },
		Awaited:  n.replica.Awaited,
		Now:      now, Logger: n.log, Traces: n.taskTraces(machine, now),
		Services: func(log *slog.Logger) []lead.Service {
			return []lead.Service{scheduler.New(schedules, log), scheduler.NewBackfiller(schedules, log), webhook.NewDispatcher(webhooks, log)}
		},
	})
	return nil
}

// answerPeers starts to serve other nodes. It needs the cluster node. Until then,
// callers get an error and try again.
func (n *node) answerPeers(context.Context) error {
	n.net.Serve(peer.ToWorkers, workernode.CallServers, callHostCall, workerstream.Kind, remote.Kind)
	n.net.HandleCall(workernode.CallServers, n.answerServers)
	n.net.HandleCall(callObserved, n.answerObserved)
	n.net.HandleCall(callLowDisk, n.answerLowDisk)
	n.net.HandleCall(callRestore, n.answerRestore)
	n.net.HandleCall(callKeyFile, n.answerKeyFile)
	n.net.HandleCall(callSecretsKey, n.answerSecretsKey)
	n.net.HandleCall(callHostCall, n.serveHostCall)
	n.net.Handle(remote.Kind, n.serveStream)
	n.net.Handle(workerstream.Kind, func(ctx context.Context, s peer.Stream) {
		if err := workerstream.Serve(ctx, s, n.leader); err != nil {
			n.log.Debug("worker stream ended", "worker", s.Peer(), "err", err)
		}
	})
	return nil
}

// runLeader does the work of the leader whenever this node leads.
func (n *node) runLeader(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	n.run(func() {
		defer close(done)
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
	n.onClose("leader", func() error {
		cancel()
		<-done
		return nil
	})
	return nil
}

// lead works until another node leads.
func (n *node) lead(ctx context.Context, term uint64, changed <-chan struct{}) {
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
		n.raiseVersion(ctx)
		n.upgradeBuiltin(ctx)
	})
	n.run(func() {
		retryUntilDone(ctx, n.createAdminToken, func(err error) { n.log.Error("failed to read the administrator's token, retrying", "err", err) })
	})
	n.run(func() { n.reencryptSecrets(ctx) })
	if err := n.leader.Run(ctx, term); err != nil && !errors.Is(err, context.Canceled) {
		n.log.Error("leader tasks stopped", "term", term, "err", err)
	}
}

// Pauses of retryUntilDone.
const (
	leastPause = 100 * time.Millisecond
	mostPause  = 10 * time.Second
)

// retryUntilDone calls a function until it succeeds or ctx ends, and passes on each
// error.
func retryUntilDone(ctx context.Context, do func(context.Context) error, failed func(error)) {
	for pause := leastPause; ; pause = min(2*pause, mostPause) {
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
// of the node.
type currentMachine struct{ *node }

// Version implements lead.Machine.
func (p currentMachine) Version() uint32 { return p.replica.Machine().Version() }

// Outstanding implements lead.Machine.
func (p currentMachine) Outstanding(session queue.Fence) ([]state.Assigned, []state.Kill) {
	return p.replica.Machine().Outstanding(session)
}

// Task implements lead.Machine.
func (p currentMachine) Task(id queue.ID) (queue.View, bool) { return p.replica.Machine().Task(id) }

// Deciding implements lead.Machine.
func (p currentMachine) Deciding() []queue.View { return p.replica.Machine().Deciding() }

// LacksRoom implements lead.Machine.
func (p currentMachine) LacksRoom(node queue.ID, tasks, bytes int64) bool {
	return p.replica.Machine().LacksRoom(node, tasks, bytes)
}

// UnsizedBlobs implements lead.Machine.
func (p currentMachine) UnsizedBlobs() []command.BlobSize {
	return p.replica.Machine().UnsizedBlobs()
}

// Variable implements lead.Machine.
func (p currentMachine) Variable(namespace, key string) ([]byte, bool) {
	return p.replica.Machine().Variable(namespace, key)
}

// Asset implements scheduler.Machine.
func (p currentMachine) Asset(name workflow.AssetName) (workflow.AssetView, bool) {
	return p.replica.Machine().Asset(name)
}

// Due implements lead.Machine. It includes the expiry of records on disk.
func (p currentMachine) Due() (int64, bool) {
	due, ok := p.replica.Machine().Due()
	if at := p.replica.Store().NextExpiry(); at != 0 && (!ok || at < due) {
		return at, true
	}
	return due, ok
}

// leaderProposer implements submit.Proposer.
type leaderProposer struct{ n *node }

// Propose implements submit.Proposer.
func (p leaderProposer) Propose(ctx context.Context, cmds ...command.Command) ([]command.Result, error) {
	if err := p.n.checkSpaceToLead(cmds); err != nil {
		return nil, err
	}
	raw := make([][]byte, len(cmds))
	for i, c := range cmds {
		if r := p.n.tooNew(c); r.Code != command.OK {
			return nil, errors.New(r.Detail)
		}
		raw[i] = command.Encode(shard, c)
	}
	results, _, err := p.n.cluster.ProposeAll(ctx, raw)
	return results, err
}

// leaderConnector connects a worker to the leader, on this node or over the network.
type leaderConnector struct{ n *node }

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
