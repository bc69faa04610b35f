package hostcalls

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// specOf returns the task of an attempt, once this server has the state of its assignment or a
// newer one.
func (c clusterCalls) specOf(ctx context.Context, task queue.ID, fence queue.Fence, level endpoint.Consistency) (*queue.Spec, error) {
	t, err := c.syncedAttempt(ctx, task, fence, level)
	if err != nil {
		return nil, err
	}
	return &t.Spec, nil
}

// Secret implements capability.Settings.
func (c clusterCalls) Secret(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error) {
	spec, err := c.specOf(ctx, task, fence, endpoint.Linearizable)
	if err != nil {
		return nil, err
	}
	value, err := c.secrets.SecretForTask(spec, name)
	return []byte(value), err
}

// Variable implements capability.Settings.
func (c clusterCalls) Variable(ctx context.Context, task queue.ID, fence queue.Fence, name string) ([]byte, error) {
	spec, err := c.specOf(ctx, task, fence, endpoint.Linearizable)
	if err != nil {
		return nil, err
	}
	return c.secrets.Variable(spec.Namespace, name), nil
}

// declaring returns the task of an attempt if its manifest has a capability.
func (c clusterCalls) declaring(ctx context.Context, task queue.ID, fence queue.Fence, name string) (*queue.Spec, error) {
	spec, err := c.specOf(ctx, task, fence, endpoint.Linearizable)
	if err != nil {
		return nil, err
	}
	return spec, c.secrets.CheckCapability(spec, name)
}

// SetVariable implements capability.Settings.
func (c clusterCalls) SetVariable(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) error {
	var ask struct {
		Name     string `json:"name"`
		IfAbsent bool   `json:"if_absent"`
		wire.VariableSettings
	}
	if err := json.Unmarshal(request, &ask); err != nil {
		return fmt.Errorf("SET_VARIABLE accepts {name, value, description, if_absent}: %w", err)
	}
	spec, err := c.declaring(ctx, task, fence, "variables")
	switch {
	case err != nil:
		return err
	case ask.Value == nil && ask.IfAbsent:
		return errors.New("SET_VARIABLE with if_absent needs a value")
	case ask.Value == nil && c.secrets.Variable(spec.Namespace, ask.Name) == nil:
		return nil
	case ask.Value == nil:
		remove := &command.DeleteDocument{Kind: command.KindVariable, Namespace: spec.Namespace, Name: ask.Name, Idem: idempotencyOf(ctx)}
		return c.propose(ctx, task, "variable", remove)
	case !submit.IsName(ask.Name):
		return fmt.Errorf("%.200q is not the name of a variable: %s", ask.Name, submit.NameRules["variable"])
	case len(ask.Value) > queue.MaxInline:
		return fmt.Errorf("variable %s is larger than %d KiB: store the data elsewhere, and its place here", ask.Name, queue.MaxInline>>10)
	}
	if err := endpoint.CheckDescription(ask.Description); err != nil {
		return err
	}
	v := command.Variable{Value: ask.Value, Description: ask.Description}
	put := &command.PutDocument{Kind: command.KindVariable, Namespace: spec.Namespace, Name: ask.Name, Body: v.Body(), Idem: idempotencyOf(ctx)}
	if ask.IfAbsent {
		put.IfVersion = command.NoVersion
	}
	r, _, err := c.server.Propose(ctx, put)
	if ask.IfAbsent && r.Code == command.CodeConflict {
		return nil // the existing value stays
	}
	return c.refusal(task, "variable", put, &r, err)
}

// Environment implements capability.Settings.
func (c clusterCalls) Environment(ctx context.Context, task queue.ID, fence queue.Fence) ([]byte, error) {
	spec, err := c.specOf(ctx, task, fence, endpoint.Stale)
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
func (s *Service) UploadEnvironment(ctx context.Context, namespace, module string, env map[string]string) (map[string]string, []string, error) {
	if err := s.server.CatchUp(ctx); err != nil {
		return nil, nil, err
	}
	e, err := s.secrets.Environment(namespace, module, env)
	if err != nil {
		return nil, nil, refusal.New(wire.CodeInvalidModule, "%v", err)
	}
	return e.Values, e.Secrets, nil
}

// UploadSettings returns the settings with which a DAG folder is imported. See upload.Receiver.
func (s *Service) UploadSettings(namespace, module string) (json.RawMessage, error) {
	return s.secrets.UploadSettings(namespace, module)
}

// destination is the argument of CONNECT and RESOLVE.
type destination struct {
	Host    string `json:"host"`
	Port    int    `json:"port"`
	HostTLS bool   `json:"host_tls"`
}

// denial returns the error for a task that has no access to a host. It fails the attempt, unless the task can do without the host.
func (c clusterCalls) denial(task *queue.Spec, host string, cause error) error {
	if errors.Is(cause, keyring.ErrUnknownKey) { // it says nothing about the task
		return cause
	}
	if c.secrets.IsOptional(task, host) {
		return &connect.Error{Kind: connect.Denied, Message: cause.Error()}
	}
	message := cause.Error()
	if task.Module != queue.Builtin {
		message += fmt.Sprintf(". If the task can do without this host, add %.255q to the project's optional-hosts", host)
	}
	return &connect.Error{Kind: connect.Missing, Message: message}
}
