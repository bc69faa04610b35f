package hostcalls

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// clusterCalls implements capability.Cluster.
type clusterCalls struct {
	server    *server.Server
	submitter *submit.Submitter
	secrets   *secret.Store
	lacksKeys func() bool
}

// errNotCurrent refuses an attempt that was given up.
var errNotCurrent = errors.New("this attempt no longer has the task")

// attempt returns a task if the fence is that of its current attempt. A task that
// waits has the zero fence, which any worker could name.
func (c clusterCalls) attempt(task queue.ID, fence queue.Fence) (queue.View, bool) {
	t, ok := c.server.Machine().Task(task)
	return t, ok && !fence.IsZero() && t.Fence == fence
}

// maxLag limits the wait for an assignment. A server that is cut off, removed or far behind
// must let the worker try the next one.
const maxLag = time.Second

// sync waits until this server has applied an assignment, and can read at a level of consistency.
func (c clusterCalls) sync(ctx context.Context, fence queue.Fence, level endpoint.Consistency) error {
	node := c.server.Cluster()
	if fence.Index > c.server.Index() {
		limited, cancel := context.WithTimeout(ctx, maxLag)
		defer cancel()
		if node.WaitIndex(limited, fence.Index) != nil {
			return capability.ErrUnavailable
		}
	}
	if node.Complete() != nil && c.lacksKeys() { // it is about to fetch them
		return capability.ErrUnavailable
	}
	if _, err := c.server.Sync(ctx, fence.Index, level); err != nil {
		return capability.ErrUnavailable
	}
	return nil
}

// syncedAttempt works like attempt, but first waits until this server has applied the assignment.
func (c clusterCalls) syncedAttempt(ctx context.Context, task queue.ID, fence queue.Fence, level endpoint.Consistency) (queue.View, error) {
	if err := c.sync(ctx, fence, level); err != nil {
		return queue.View{}, err
	}
	if t, ok := c.attempt(task, fence); ok {
		return t, nil
	}
	return queue.View{}, errNotCurrent
}

// propose executes a command of an attempt. The call waits while the cluster has no leader
// or too little disk space, as a broker blocks its publishers.
func (c clusterCalls) propose(ctx context.Context, task queue.ID, what string, cmd command.Command) error {
	r, _, err := c.server.Propose(ctx, cmd)
	return c.refusal(task, what, cmd, &r, err)
}

// isOutage reports whether an HTTP status says that the cluster cannot answer at the moment.
func isOutage(status int) bool {
	return status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout
}

// markOutage wraps an error in capability.ErrUnavailable if the API would tell its clients to try again.
func markOutage(err error) error {
	if err != nil && isOutage(api.Problem(err).Status) {
		return fmt.Errorf("%w: %w", capability.ErrUnavailable, err)
	}
	return err
}

// refusal returns the error for the guest if a command has not taken effect.
func (c clusterCalls) refusal(task queue.ID, what string, cmd command.Command, r *command.Result, err error) error {
	_, changesState := cmd.(*command.ChangeState)
	switch {
	case errors.Is(markOutage(err), capability.ErrUnavailable):
		return capability.ErrUnavailable
	case err != nil:
		c.server.Log.Error("a command of a task cannot be stored", "task", task, "what", what, "err", err)
		return fmt.Errorf("the %s cannot be stored", what)
	case r.Code == wire.CodeDiskFull, r.Code == wire.CodeMemoryFull:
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
	return c.propose(ctx, task, "task checkpoint", &command.SaveTaskCheckpoint{ID: task, Fence: fence, Value: value, Idem: idempotencyOf(ctx)})
}

// Checkpoint implements capability.Cluster.
func (c clusterCalls) Checkpoint(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error) {
	// This server must have applied what earlier attempts have saved.
	if err := c.sync(ctx, fence, endpoint.Linearizable); err != nil {
		return nil, err
	}
	value, current, err := c.server.TaskCheckpoint(task, fence)
	switch {
	case err != nil:
		c.server.Log.Error("the task checkpoint cannot be read", "task", task, "err", err)
		return nil, errors.New("the task checkpoint cannot be read")
	case !current:
		return nil, errNotCurrent
	}
	return value, nil
}

// StateEntry implements capability.Cluster.
func (c clusterCalls) StateEntry(ctx context.Context, task queue.ID, fence queue.Fence, shared bool, key string) ([]byte, uint64, error) {
	t, err := c.syncedAttempt(ctx, task, fence, endpoint.Linearizable)
	if err != nil {
		return nil, 0, err
	}
	name := ""
	if !shared {
		name = t.Spec.Name()
	}
	e, _, err := c.server.StateEntry(t.Spec.Namespace, name, key)
	if err != nil {
		c.server.Log.Error("a state key cannot be read", "task", task, "err", err)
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
	t, err := c.syncedAttempt(ctx, task, fence, endpoint.Stale)
	if err == nil {
		err = c.checkStarter(&t, name)
	}
	if err != nil {
		return nil, err
	}
	d, err := c.secrets.Describe(&t.Spec, name)
	if err != nil {
		return nil, err
	}
	return json.Marshal(d)
}

// checkStarter limits the connections of a built-in task. It can use all of them, unless the code of a
// module has started it. It can then use only those of that code.
func (c clusterCalls) checkStarter(t *queue.View, connection string) error {
	if t.Spec.Module != queue.Builtin {
		return nil
	}
	starter, err := c.starter(t)
	if err != nil || starter == nil {
		return err
	}
	if err := c.secrets.CheckStarter(t.Spec.Namespace, starter, connection); err != nil {
		return c.denial(&t.Spec, connection, err)
	}
	return nil
}

// errNoStarter refuses a built-in task if its rights are unknown.
var errNoStarter = errors.New(
	"the task that started this one was deleted, so its connections are unknown: let it wait for this task, or increase its result_ttl")

// starter returns the code that has started a built-in task. It returns nil if a user has done
// so, or a workflow or schedule that a user has stored.
func (c clusterCalls) starter(t *queue.View) (*submit.Starter, error) {
	for !t.Run.IsZero() {
		run, ok, err := c.server.Run(t.Spec.Namespace, t.Run)
		switch {
		case err != nil || !ok:
			return nil, errNoStarter
		case run.Workflow != "":
			return c.secrets.WorkflowStarter(run.Namespace, run.Workflow, run.Version)
		case run.Parent.IsZero():
			return submit.StarterOfRun(run.Meta)
		}
		parent, ok, err := c.server.TaskState(t.Spec.Namespace, run.Parent)
		if err != nil || !ok {
			return nil, errNoStarter
		}
		if s := &parent.Spec; s.Module != queue.Builtin {
			return &submit.Starter{Module: s.Module, Task: s.Task, Version: s.Version}, nil
		}
		t = &parent
	}
	return nil, nil //nolint:nilnil // a user has called it
}

// eventsForTasks limits the events that a task can read of an asset, like the API.
const eventsForTasks = 100

// asset returns the asset that an attempt names, in the namespace of its task.
func (c clusterCalls) asset(ctx context.Context, task queue.ID, fence queue.Fence, name string) (workflow.AssetName, error) {
	if !submit.IsName(name) {
		return workflow.AssetName{}, fmt.Errorf("%q is not the name of an asset: %s", name, submit.NameRules["asset"])
	}
	t, err := c.syncedAttempt(ctx, task, fence, endpoint.Linearizable)
	if err != nil {
		return workflow.AssetName{}, err
	}
	return workflow.AssetName{Namespace: t.Spec.Namespace, Name: name}, nil
}

// EmitAsset implements capability.Cluster.
func (c clusterCalls) EmitAsset(ctx context.Context, task queue.ID, fence queue.Fence, id, name string, extra []byte) error {
	of, err := c.asset(ctx, task, fence, name)
	if err != nil {
		return err
	}
	return c.propose(ctx, task, "asset event", &command.RecordAssetEvent{Namespace: of.Namespace, Name: of.Name, Extra: extra,
		Idem: &command.Idempotency{Route: "emit", Key: id, Brief: true}})
}

// AssetEvents implements capability.Cluster.
func (c clusterCalls) AssetEvents(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error) {
	of, err := c.asset(ctx, task, fence, name)
	if err != nil {
		return nil, err
	}
	found, err := c.server.AssetEvents(of, eventsForTasks)
	if err != nil {
		c.server.Log.Error("the events of an asset cannot be read", "task", task, "err", err)
		return nil, errors.New("the events of the asset cannot be read")
	}
	events := make([]wire.AssetEvent, 0, len(found))
	for _, e := range slices.Backward(found) {
		w := wire.AssetEvent{Number: e.Number, At: endpoint.TimeAt(e.At), Extra: e.Extra}
		if !e.Task.IsZero() {
			w.TaskID = e.Task.String()
		}
		events = append(events, w)
	}
	return json.Marshal(events)
}

// StartRun implements capability.Cluster. The run is not a child of the task: it starts now,
// whatever becomes of the attempt.
func (c clusterCalls) StartRun(ctx context.Context, task queue.ID, fence queue.Fence, id queue.ID, canvas []byte) error {
	t, err := c.syncedAttempt(ctx, task, fence, endpoint.Stale)
	if err != nil {
		return err
	}
	labels, err := c.server.Labels(task)
	if err != nil {
		return fmt.Errorf("read the labels of the task: %w", err)
	}
	run, err := c.submitter.Detached(ctx, &t, labels, &queue.ChildRun{ID: id, Canvas: canvas})
	if err != nil || run == nil {
		return markOutage(err)
	}
	for cmd, err := range run.Commands(&command.Idempotency{Route: "start", Key: id.String(), Brief: true}) {
		if err != nil {
			return markOutage(err)
		}
		switch cmd := cmd.(type) {
		case *command.Submit:
			cmd.Holder = task
		case *command.SubmitStaged:
			cmd.Holder = task
		}
		if err := c.propose(ctx, task, "run", cmd); err != nil {
			return err
		}
	}
	return nil
}
