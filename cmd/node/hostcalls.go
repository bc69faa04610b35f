package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/internal/tracing"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// callHostCall forwards a host call from a worker node to a server.
const callHostCall = "node.question"

// hostCallRetry is the pause before a host call that no server could perform is tried
// again.
const hostCallRetry = 100 * time.Millisecond

// hostCalls implements worker.HostCallHandler. A server performs the calls itself, a
// worker node forwards them to one.
type hostCalls struct{ n *node }

// HandleHostCall implements worker.HostCallHandler.
func (a hostCalls) HandleHostCall(ctx context.Context, q *worker.HostCall) (int64, []byte) {
	handle := a.n.calls.Handle
	if a.n.servers != nil {
		handle = a.forward
	}
	var out capability.Reply
	retryHostCall(ctx, func() (again bool) {
		out, again = handle(ctx, q)
		return again
	})
	return out.Code, out.Data
}

// retryHostCall repeats a call until it returns false or ctx ends.
func retryHostCall(ctx context.Context, call func() (again bool)) {
	for call() {
		timer := time.NewTimer(hostCallRetry)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
	}
}

// forward sends a host call to the servers, the leader first.
func (a hostCalls) forward(ctx context.Context, q *worker.HostCall) (out capability.Reply, again bool) {
	q.Trace = tracing.Of(ctx).Headers()
	raw, err := json.Marshal(q)
	if err != nil {
		return capability.Refused("the request cannot be encoded"), false
	}
	list := a.n.servers.List()
	if q.Op == abi.OpHTTP && len(list) > 1 { // any server can do this; spare the leader
		list = append(list[1:], list[0])
	}
	for _, s := range list {
		reply, err := a.n.net.Call(ctx, s.RaftAddr, callHostCall, raw)
		var said *peer.Error
		switch {
		case err == nil && json.Unmarshal(reply, &out) == nil:
			return out, false
		case errors.As(err, &said) && said.Code != codeRetry && said.Code != peer.CodeUnknownMethod:
			return capability.Refused("the cluster could not respond"), false
		case q.Op == abi.OpHTTP && said == nil && !errors.Is(err, peer.ErrUnreachable):
			return capability.Refused("the server that sent the request was lost, so it may or may not have been sent"), false
		}
	}
	_ = a.n.servers.RefreshSoon(ctx)
	return capability.Refused("no server responds"), true
}

// codeRetry is the error code of a server that cannot perform the call now.
const codeRetry = "again"

// serveHostCall performs the host call of a worker node.
func (n *node) serveHostCall(ctx context.Context, raw []byte) ([]byte, error) {
	var q worker.HostCall
	if err := json.Unmarshal(raw, &q); err != nil {
		return nil, err
	}
	out, again := n.calls.Handle(n.tracer.In(ctx, tracing.FromHeaders(q.Trace)), &q)
	if again {
		return nil, &peer.Error{Code: codeRetry, Message: string(out.Data)}
	}
	return json.Marshal(&out)
}

// clusterCalls implements capability.Cluster.
type clusterCalls struct{ n *node }

// errNotCurrent refuses an attempt that was given up.
var errNotCurrent = errors.New("this attempt no longer has the task")

// attempt returns a task if the fence is that of its current attempt. A task that
// waits has the zero fence, which any worker could name.
func (c clusterCalls) attempt(task queue.ID, fence queue.Fence) (queue.View, bool) {
	t, ok := c.n.replica.Machine().Task(task)
	return t, ok && !fence.IsZero() && t.Fence == fence
}

// propose executes a command of an attempt. The call waits while the cluster has no leader
// or too little disk space, as a broker blocks its publishers.
func (c clusterCalls) propose(ctx context.Context, task queue.ID, what string, cmd command.Command) error {
	r, _, err := c.n.Propose(ctx, cmd)
	_, changesState := cmd.(*command.ChangeState)
	switch {
	case errors.Is(err, command.ErrNoLeader), errors.Is(err, command.ErrUnknownOutcome):
		return capability.ErrUnavailable
	case err != nil:
		c.n.log.Error("a command of a task cannot be stored", "task", task, "what", what, "err", err)
		return fmt.Errorf("the %s cannot be stored", what)
	case r.Code == wire.CodeDiskFull:
		return fmt.Errorf("%w: %s", capability.ErrUnavailable, r.Detail)
	case r.Code == command.CodeConflict && changesState:
		return fmt.Errorf("%w: %s", capability.ErrConflict, r.Detail)
	case r.Code != command.OK:
		return errors.New(r.Detail)
	}
	return nil
}

// SaveCheckpoint implements capability.Cluster.
func (c clusterCalls) SaveCheckpoint(ctx context.Context, task queue.ID, fence queue.Fence, value []byte) error {
	return c.propose(ctx, task, "task checkpoint", &command.SaveTaskCheckpoint{ID: task, Fence: fence, Value: value})
}

// Checkpoint implements capability.Cluster.
func (c clusterCalls) Checkpoint(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error) {
	// This server must have applied what earlier attempts have saved.
	if _, err := c.n.Sync(ctx, fence.Index, api.Linearizable); err != nil {
		return nil, capability.ErrUnavailable
	}
	value, current, err := c.n.replica.TaskCheckpoint(task, fence)
	switch {
	case err != nil:
		c.n.log.Error("the task checkpoint cannot be read", "task", task, "err", err)
		return nil, errors.New("the task checkpoint cannot be read")
	case !current:
		return nil, errNotCurrent
	}
	return value, nil
}

// StateEntry implements capability.Cluster.
func (c clusterCalls) StateEntry(ctx context.Context, task queue.ID, fence queue.Fence, shared bool, key string) ([]byte, uint64, error) {
	if _, err := c.n.Sync(ctx, fence.Index, api.Linearizable); err != nil {
		return nil, 0, capability.ErrUnavailable
	}
	t, ok := c.attempt(task, fence)
	if !ok {
		return nil, 0, errNotCurrent
	}
	name := ""
	if !shared {
		name = t.Spec.Name()
	}
	e, _, err := c.n.replica.StateEntry(t.Spec.Namespace, name, key)
	if err != nil {
		c.n.log.Error("a state key cannot be read", "task", task, "err", err)
		return nil, 0, errors.New("the state key cannot be read")
	}
	return e.Value, e.Version, nil
}

// ChangeState implements capability.Cluster.
func (c clusterCalls) ChangeState(ctx context.Context, task queue.ID, fence queue.Fence, id string, changes []queue.StateChange) error {
	if task.IsZero() { // the command would count as one of the API
		return errNotCurrent
	}
	return c.propose(ctx, task, "state", &command.ChangeState{ID: task, Fence: fence, Changes: changes,
		Idem: &command.Idempotency{Route: "commit", Key: id, Brief: true}})
}

// DescribeConnection implements capability.Cluster.
func (c clusterCalls) DescribeConnection(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error) {
	spec, err := c.user(ctx, task, fence, name)
	if err != nil {
		return nil, err
	}
	d, err := c.n.secrets.Describe(spec, name)
	if err != nil {
		return nil, err
	}
	return json.Marshal(d)
}

// Connection implements capability.Cluster.
func (c clusterCalls) Connection(ctx context.Context, task queue.ID, fence queue.Fence, name string) (*connect.Target, error) {
	spec, err := c.user(ctx, task, fence, name)
	if err != nil {
		return nil, err
	}
	conn, err := c.n.secrets.ForTask(spec, name)
	if err != nil {
		return nil, err
	}
	return targetOf(conn), nil
}

// user returns the task of an attempt that uses a connection. A built-in task can use all
// connections. If another task has started it, it can use only those of that task.
func (c clusterCalls) user(ctx context.Context, task queue.ID, fence queue.Fence, connection string) (*queue.Spec, error) {
	if _, err := c.n.Sync(ctx, fence.Index, api.Stale); err != nil {
		return nil, capability.ErrUnavailable
	}
	t, ok := c.attempt(task, fence)
	if !ok {
		return nil, errNotCurrent
	}
	if t.Spec.Module != queue.Builtin {
		return &t.Spec, nil
	}
	starter, err := c.starter(&t)
	if err == nil && starter != nil {
		err = c.n.secrets.CheckStarter(starter, connection)
	}
	return &t.Spec, err
}

// errNoStarter refuses a built-in task if its rights are unknown.
var errNoStarter = errors.New("the task that started this one was deleted, so its connections are unknown: let it wait for this task, or increase its result_ttl")

// starter returns the task that has started a built-in task. It returns nil if a user or a
// stored workflow has done so.
func (c clusterCalls) starter(t *queue.View) (*queue.Spec, error) {
	for !t.Run.IsZero() {
		run, ok, err := c.n.replica.Run(t.Spec.Namespace, t.Run)
		if err != nil || !ok {
			return nil, errNoStarter
		}
		if run.Parent.IsZero() || run.Workflow != "" {
			return nil, nil //nolint:nilnil // no task has started it
		}
		parent, ok, err := c.n.replica.TaskState(t.Spec.Namespace, run.Parent)
		if err != nil || !ok {
			return nil, errNoStarter
		}
		if parent.Spec.Module != queue.Builtin {
			return &parent.Spec, nil
		}
		t = &parent
	}
	return nil, nil //nolint:nilnil // as above
}
