package hostcalls

import (
	"context"
	"encoding/json"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// specOf returns the task of an attempt, once this server has the state of its assignment or a
// newer one.
func (c clusterCalls) specOf(ctx context.Context, task queue.ID, fence queue.Fence, level api.Consistency) (*queue.Spec, error) {
	if _, err := c.server.Sync(ctx, fence.Index, level); err != nil {
		return nil, capability.ErrUnavailable
	}
	t, ok := c.attempt(task, fence)
	if !ok {
		return nil, errNotCurrent
	}
	return &t.Spec, nil
}

// Secret implements capability.Settings.
func (c clusterCalls) Secret(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error) {
	spec, err := c.specOf(ctx, task, fence, api.Linearizable)
	if err != nil {
		return nil, err
	}
	value, err := c.secrets.SecretForTask(spec, name)
	return []byte(value), err
}

// Variable implements capability.Settings.
func (c clusterCalls) Variable(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error) {
	spec, err := c.specOf(ctx, task, fence, api.Linearizable)
	if err != nil {
		return nil, err
	}
	return c.secrets.Variable(spec.Namespace, name), nil
}

// Environment implements capability.Settings.
func (c clusterCalls) Environment(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error) {
	spec, err := c.specOf(ctx, task, fence, api.Stale)
	if err != nil {
		return nil, err
	}
	e, err := c.secrets.EnvironmentForTask(spec)
	if err != nil {
		return nil, err
	}
	return json.Marshal(worker.Environment(*e))
}

// UploadEnvironment returns the environment with which an upload is imported. See upload.Receiver.
func (l *Local) UploadEnvironment(ctx context.Context, namespace, module string, env map[string]string) (map[string]string, []string, error) {
	if err := l.server.CatchUp(ctx); err != nil {
		return nil, nil, err
	}
	e, err := l.secrets.Environment(namespace, module, env)
	if err != nil {
		return nil, nil, submit.Refuse(wire.CodeInvalidModule, "%v", err)
	}
	return e.Values, e.Secrets, nil
}

// UploadSettings returns the settings with which a DAG folder is imported. See upload.Receiver.
func (l *Local) UploadSettings(namespace, module string) (json.RawMessage, error) {
	return l.secrets.UploadSettings(namespace, module)
}
