package placement

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// maxTries limits the workers that one request goes to.
const maxTries = 3

// Router runs code on this server if it serves the namespace, and otherwise on a worker that does.
// It implements upload.Host.
type Router struct {
	Local   *Runner
	Server  *server.Server
	Modules *blobs.Modules
	Uploads *submit.UploadQuota
}

// Compile implements upload.Host. Compiling a command runs none of its code, so any server does that.
func (r *Router) Compile(ctx context.Context, m host.Module) error {
	if m.Kind == host.KindCommand || r.Local.Serves(m.Namespace) {
		return r.Local.Sandboxes.Compile(ctx, m)
	}
	_, err := r.forwardUpload(ctx, m.Namespace, &uploadRequest{Name: m.Name, Digest: m.Digest, SDK: m.SDK, Env: m.Env})
	return err
}

// Describe implements upload.Host.
func (r *Router) Describe(ctx context.Context, m host.Module) ([]byte, error) {
	if r.Local.Serves(m.Namespace) {
		return r.Local.Sandboxes.Describe(ctx, m)
	}
	out, err := r.forwardUpload(ctx, m.Namespace, &uploadRequest{Name: m.Name, Digest: m.Digest, SDK: m.SDK, Env: m.Env, Describe: true})
	return out.Manifest, err
}

// Stack lets a copy of a function report its stack. It returns host.ErrBusy if no sandbox is ready in time.
func (r *Router) Stack(ctx context.Context, f *Function) (Stack, error) {
	if r.Local.Serves(f.Spec.Namespace) {
		return r.Local.stack(ctx, f)
	}
	out, err := r.forward(ctx, &request{Namespace: f.Spec.Namespace, Function: f}, nil)
	return out.Stack, err
}

func (r *Router) forwardUpload(ctx context.Context, namespace string, u *uploadRequest) (reply, error) {
	digests, err := r.Modules.Digests(ctx, u.Digest)
	if err != nil {
		return reply{}, err
	}
	if u.SDK != "" {
		digests = append(digests, u.SDK)
	}
	return r.forward(ctx, &request{Namespace: namespace, Upload: u}, digests)
}

// forward sends a request to the workers of its namespace until one carries it out. A worker with a limited
// certificate needs permission to fetch the blobs in unreferenced, which its namespace does not own yet.
func (r *Router) forward(ctx context.Context, q *request, unreferenced []string) (reply, error) {
	if err := r.Server.CatchUp(ctx); err != nil {
		return reply{}, err
	}
	workers := r.workersOf(q.Namespace)
	if len(workers) == 0 {
		return reply{}, refusal.New(wire.CodeConflict,
			"this request runs code of namespace %s, but no worker serves it: start one, or add it to --namespaces of this server", q.Namespace)
	}
	var failures []error
	reached := false
	for _, w := range workers[:min(len(workers), maxTries)] {
		for _, digest := range unreferenced {
			r.Uploads.OfWorker(w.Worker, w.Namespaces).Add(digest, 0)
		}
		out, err := call(ctx, r.Server.Net, server.LabelOf(&w, server.AddrLabel), q)
		if err == nil || host.IsModuleFault(err) {
			return out, err
		}
		reached = reached || !errors.Is(err, peer.ErrUnreachable)
		failures = append(failures, fmt.Errorf("worker %s: %w", w.Worker, err))
	}
	if !reached { // clients silently repeat a request while the cluster is busy, which would not help here
		return reply{}, refusal.New(wire.CodeConflict,
			"this request runs code of namespace %s, but server %s cannot reach its workers (%v): "+
				"let the servers connect to the --advertise-raft address of a worker, or add the namespace to --namespaces of this server",
			q.Namespace, r.Server.ID, errors.Join(failures...))
	}
	return reply{}, refusal.New(wire.CodeBusy, "no worker of namespace %s could run the code (%v): try again later", q.Namespace, errors.Join(failures...))
}

// workersOf returns the workers that accept work of a namespace. Their order is stable, so that the next upload
// finds the packages that the last one has compiled.
func (r *Router) workersOf(namespace string) []queue.WorkerView {
	return slices.DeleteFunc(r.Server.Workers(), func(w queue.WorkerView) bool {
		serves := len(w.Namespaces) == 0 || slices.Contains(w.Namespaces, namespace)
		return !serves || w.Silent || w.Drained || w.LostAt != 0
	})
}
