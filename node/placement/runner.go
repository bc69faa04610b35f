// Package placement runs a tenant's code outside of attempts: to import a module at its upload, and to show
// the stack of a durable function. Any server can receive such a request, but the code may run only on a
// node that serves its namespace. Router finds such a node, and its Runner does the work.
package placement

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/upload"
	"github.com/windrow-dev/windrow/runtime/worker"
)

const (
	stackWithin = 10 * time.Second // for running the copy of a function
	maxStack    = 2 << 20          // bytes
)

// Sandboxes compiles modules and runs attempts on this node.
type Sandboxes interface {
	upload.Host
	worker.Host
}

// Runner runs the code of the namespaces that this node serves.
type Runner struct {
	Sandboxes Sandboxes
	Modules   worker.Modules
	Blobs     host.Blobs
	// Serves reports whether the code of a namespace may run on this node.
	Serves func(namespace string) bool

	code host.CodeStore
}

// Function describes a waiting durable function, from which a sandbox can make a copy.
type Function struct {
	Spec   queue.Spec
	Digest string // of its module, if Code is empty
	Args   []string
	Record []byte         // decrypted
	Code   []string       // digests of its saved code
	Keys   recordkey.Ring // decrypt that code
}

// Stack is the outcome of such a copy.
type Stack struct {
	Output []byte // written by the guest, and not checked
	// Interrupted is the type of the error that ended the copy from outside, such as a timeout.
	Interrupted string
}

// stack resumes a copy of a function, which reports its stack and ends. The copy can make no host
// calls, and has an id of its own, so that killing it does not end the real attempt.
func (r *Runner) stack(ctx context.Context, f *Function) (Stack, error) {
	m, err := r.moduleOf(ctx, f)
	if err != nil {
		return Stack{}, err
	}
	m.Namespace, m.Name, m.Version = f.Spec.Namespace, f.Spec.Module, f.Spec.Version
	a := &host.Attempt{
		ID: submit.NewID(), Module: m, Task: f.Spec.Task, Number: 1, Args: f.Args, Input: []byte(`{"args":[]}`),
		Record: f.Record, Inspect: true, Timeout: stackWithin, MemoryLimit: f.Spec.Memory, MaxOutput: maxStack,
	}
	ended := make(chan host.Result, 1)
	r.Sandboxes.Submit(a, func(res host.Result) { ended <- res })
	defer context.AfterFunc(ctx, func() { r.Sandboxes.Kill(a.ID, queue.ErrRevoked) })()
	res := <-ended
	switch e := res.Outcome.Error; {
	case ctx.Err() != nil, !res.Began && e == nil:
		return Stack{}, host.ErrBusy
	case e != nil && e.IsFromOutside():
		return Stack{Interrupted: e.Type}, nil
	}
	return Stack{Output: res.Outcome.Result}, nil
}

func (r *Runner) moduleOf(ctx context.Context, f *Function) (host.Module, error) {
	if len(f.Code) == 0 {
		return r.Modules.Fetch(ctx, f.Digest)
	}
	return r.code.Load(ctx, r.Blobs, f.Keys, host.Module{}, f.Code)
}

// perform carries out the request of another node.
func (r *Runner) perform(ctx context.Context, q *request) (out reply, err error) {
	if !r.Serves(q.Namespace) {
		return out, fmt.Errorf("the node does not serve namespace %s", q.Namespace)
	}
	if q.Function != nil {
		out.Stack, err = r.stack(ctx, q.Function)
		return out, err
	}
	if q.Upload == nil {
		return out, errors.New("the node does not support this request: upgrade it")
	}
	m, err := r.Modules.Fetch(ctx, q.Upload.Digest)
	if err != nil {
		return out, err
	}
	m.Namespace, m.Name, m.SDK, m.Env = q.Namespace, q.Upload.Name, q.Upload.SDK, q.Upload.Env
	if !q.Upload.Describe {
		return out, r.Sandboxes.Compile(ctx, m)
	}
	out.Manifest, err = r.Sandboxes.Describe(ctx, m)
	return out, err
}
