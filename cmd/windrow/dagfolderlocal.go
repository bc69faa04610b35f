//go:build linux || darwin

package main

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"os"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	receiver "github.com/windrow-dev/windrow/runtime/upload"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// uploadLocally imports DAG files in a sandbox on this machine, and returns the module that a new node would store.
func uploadLocally(ctx context.Context, c *code, name string) (*wire.Module, error) {
	env := map[string]string{}
	for name := range c.script.References() {
		env[name] = cmp.Or(os.Getenv(name), "placeholder")
	}
	m := host.Module{Digest: module.Digest(c.script.Bytes), Name: name, Kind: host.KindScript, Language: c.script.Language,
		Env: host.NewEnvironment(env, len(env) > 0).WithImport("local", []byte("{}"))}
	var err error
	if m.Path, err = writeTemporary(c.script.Bytes); err != nil {
		return nil, err
	}
	defer func() { _ = os.Remove(m.Path) }() // the system deletes it later
	h, closeHost, err := startLocalHost()
	if err != nil {
		return nil, err
	}
	defer closeHost()
	found := wire.Module{Name: name, Kind: m.Kind, Language: m.Language, Network: c.script.Network, Import: &wire.ModuleImport{}}
	manifest, err := h.Describe(ctx, m)
	if err == nil {
		err = receiver.ReadManifest(manifest, name, &found)
	}
	if err == nil {
		found, err = submit.New(submit.Config{Cluster: emptyCluster{}, Log: slog.New(slog.DiscardHandler)}).CheckModule(ctx, "default", &found)
	}
	if err != nil {
		return nil, cmp.Or[error](ctx.Err(), &scriptRefused{path: c.path, script: c.script, detail: err.Error()})
	}
	return &found, nil
}

// emptyCluster is a submit.Cluster that contains and stores nothing.
type emptyCluster struct{}

func (emptyCluster) Document(_, _, _ string, _ uint32) (d command.Document, ok bool) { return d, false }
func (emptyCluster) Schedule(workflow.ScheduleName) (v workflow.ScheduleView, ok bool) {
	return v, false
}
func (emptyCluster) ClientTask(_, _ string) (v queue.View, ok bool, err error) { return v, false, nil }
func (emptyCluster) Namespace(string) (v command.NamespaceView)                { return v }
func (emptyCluster) TaskModule(_, _ string) string                             { return "" }
func (emptyCluster) BlobCounted(_, _ string) bool                              { return false }
func (emptyCluster) CatchUp(context.Context) error                             { return nil }

func (emptyCluster) Put(_ context.Context, body io.Reader, _ string) (digest string, size int64, err error) {
	b, err := io.ReadAll(body)
	return module.Digest(b), int64(len(b)), err
}
