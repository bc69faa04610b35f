// Package hostcalls performs the host calls of tasks that need the cluster, credentials or the
// network. A server does so itself. A worker node has no credentials, and asks a server.
package hostcalls

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/node/workernode"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/remote"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// Remote forwards the host calls of a worker node to the servers.
type Remote struct {
	net      *peer.Net
	servers  *workernode.Servers
	sessions *connect.Limit
	public   egress.Guard
}

// NewRemote returns the host calls of a worker node. The guard applies to streams without a connection.
func NewRemote(net *peer.Net, servers *workernode.Servers, public egress.Guard) *Remote {
	return &Remote{net: net, servers: servers, sessions: connect.NewLimit(sessionLimit()), public: public}
}

// HandleHostCall implements worker.HostCallHandler.
func (r *Remote) HandleHostCall(ctx context.Context, q *worker.HostCall) (int64, []byte) {
	return handle(ctx, q, &r.public, r.forward)
}

// OpenStream implements worker.StreamOpener.
func (r *Remote) OpenStream(ctx context.Context, q *worker.HostCall) (connect.Session, error) {
	session, err := open(ctx, func() (connect.Session, error) {
		return r.sessions.Open(q.Namespace, func() (connect.Session, error) { return r.dialServers(ctx, q) })
	})
	if connect.IsKind(err, connect.Public) {
		return openPublic(ctx, &r.public, r.sessions, q)
	}
	return session, err
}

// callHostCall forwards a host call from a worker node to a server.
const callHostCall = "node.question"

// codeRetry is the error code of a server that cannot perform the call now.
const codeRetry = "again"

// forward sends a host call to the servers, the leader first.
func (r *Remote) forward(ctx context.Context, q *worker.HostCall) (out capability.Reply, again bool) {
	q.Trace = tracing.Of(ctx).Headers()
	raw, err := json.Marshal(q)
	if err != nil {
		return capability.Refused("the request cannot be encoded"), false
	}
	list := r.servers.List()
	if q.Op == abi.OpHTTP { // any server can do this
		list = relaysFor(q.ID, list)
	}
	for _, s := range list {
		reply, err := r.net.Call(ctx, s.RaftAddr, callHostCall, raw)
		var said *peer.Error
		switch {
		case err == nil && json.Unmarshal(reply, &out) == nil:
			return out, false
		case errors.As(err, &said) && said.Code != codeRetry && said.Code != peer.CodeUnknownMethod:
			return capability.Refused("the cluster could not respond"), false
		case ctx.Err() != nil:
			return capability.Refused("no server has responded in time"), false
		case q.Op == abi.OpHTTP && said == nil && !errors.Is(err, peer.ErrUnreachable):
			return capability.Reply{Code: worker.CodeRelayLost}, false // the request may have been sent
		}
	}
	_ = r.servers.RefreshSoon(ctx)
	return capability.Refused("no server responds"), true
}

// dialServers opens a session on the first server that accepts it.
func (r *Remote) dialServers(ctx context.Context, q *worker.HostCall) (connect.Session, error) {
	q.Trace = tracing.Of(ctx).Headers()
	request, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	for _, server := range relaysFor(q.ID, r.servers.List()) {
		stream, err := r.net.Dial(ctx, server.RaftAddr, remote.Kind)
		if err != nil {
			continue
		}
		session, err := remote.Open(ctx, stream, request)
		if !errors.Is(err, connect.ErrRelayLost) {
			return session, err
		}
	}
	_ = r.servers.RefreshSoon(ctx)
	return nil, capability.ErrUnavailable
}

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
func handle(ctx context.Context, q *worker.HostCall, public *egress.Guard,
	do func(context.Context, *worker.HostCall) (capability.Reply, bool),
) (int64, []byte) {
	var out capability.Reply
	retryHostCall(ctx, func() (again bool) {
		out, again = do(ctx, q)
		return again
	})
	if q.Op == abi.OpResolve && out.Code == 0 {
		out = resolve(ctx, public, out.Data)
	}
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
