package hostcalls

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/tcp"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// destination is the argument of CONNECT.
type destination struct {
	Host    string `json:"host"`
	Port    int    `json:"port"`
	HostTLS bool   `json:"host_tls"`
}

func readDestination(q *worker.HostCall) (to destination, err error) {
	if json.Unmarshal(q.Data, &to) != nil || to.Host == "" {
		return to, &connect.Error{Kind: connect.Denied, Message: `CONNECT accepts {"host": NAME, "port": NUMBER}`}
	}
	return to, nil
}

// isPublic reports whether a server has allowed a stream that needs no connection.
func isPublic(err error) bool {
	e, ok := errors.AsType[*connect.Error](err)
	return ok && e.Kind == connect.Public
}

// openPublic opens such a stream on this node. It needs no credentials, so its bytes pass no server.
func openPublic(ctx context.Context, guard *egress.Guard, sessions *connect.Limit, q *worker.HostCall) (connect.Session, error) {
	to, err := readDestination(q)
	if err != nil {
		return nil, err
	}
	host, err := egress.CanonicalHost(to.Host) // the spelling that the server has checked
	if err != nil {
		return nil, &connect.Error{Kind: connect.Denied, Message: err.Error()}
	}
	return sessions.Open(q.Namespace, func() (connect.Session, error) { return tcp.OpenPublic(ctx, guard, host, to.Port) })
}

// CheckPublic implements capability.Settings.
func (c clusterCalls) CheckPublic(ctx context.Context, task queue.ID, fence queue.Fence, host string) (namespace string, err error) {
	spec, err := c.specOf(ctx, task, fence, endpoint.Stale)
	if err != nil {
		return "", err
	}
	return spec.Namespace, c.secrets.CheckPublic(spec, host)
}
