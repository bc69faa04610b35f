// Package hostcalls performs the host calls of tasks that need the cluster, credentials or the
// network. A server does so itself. A worker node has no credentials, and asks a server.
package hostcalls

import (
	"context"
	"errors"
	"time"

	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// hostCallRetry is the pause before a host call that no server could perform is tried
// again.
const hostCallRetry = 100 * time.Millisecond

// retryHostCall repeats a call until it returns false or ctx ends.
func retryHostCall(ctx context.Context, call func() (again bool)) {
	for call() {
		select {
		case <-time.After(hostCallRetry):
		case <-ctx.Done():
			return
		}
	}
}

// handle performs a host call, and repeats it while the cluster is unavailable.
func handle(ctx context.Context, q *worker.HostCall, do func(context.Context, *worker.HostCall) (capability.Reply, bool)) (int64, []byte) {
	var out capability.Reply
	retryHostCall(ctx, func() (again bool) {
		out, again = do(ctx, q)
		return again
	})
	return out.Code, out.Data
}

// open opens a session, and tries again while the cluster is unavailable.
func open(ctx context.Context, do func() (connect.Session, error)) (session connect.Session, err error) {
	retryHostCall(ctx, func() (again bool) {
		session, err = do()
		return errors.Is(err, capability.ErrUnavailable)
	})
	if errors.Is(err, capability.ErrUnavailable) {
		err = &connect.Error{Kind: connect.Unreachable, Message: "no server can connect the task at the moment"}
	}
	return session, err
}
