package hostcalls

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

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
