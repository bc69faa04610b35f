package hostcalls

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"

	"github.com/windrow-dev/windrow/api"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/connlimit"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/aws"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
	"github.com/windrow-dev/windrow/runtime/connect/mysql"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/postgres"
	"github.com/windrow-dev/windrow/runtime/connect/redis"
	"github.com/windrow-dev/windrow/runtime/connect/remote"
	"github.com/windrow-dev/windrow/runtime/connect/smtp"
	"github.com/windrow-dev/windrow/runtime/connect/tcp"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Local performs host calls on a server, for its own worker and for worker nodes.
type Local struct {
	cluster  clusterCalls
	server   *server.Server
	secrets  *secret.Store
	tracer   *tracing.Tracer
	http     *capability.HTTP
	calls    *capability.Server
	connect  *connect.Server
	sessions *connect.Limit
	relayed  relayed
	public   egress.Guard
	api      atomic.Pointer[api.TaskAPI]
}

// NewLocal returns the host calls of a started server, and answers worker nodes from then on.
// guard applies to connections, and public to tasks without one. The tracer may be nil.
func NewLocal(s *server.Server, submitter *submit.Submitter, secrets *secret.Store, guard, public egress.Guard, tracer *tracing.Tracer, peers Peers) *Local {
	options := connect.Options{Guard: guard, Log: connect.QuietLog(s.Log)}
	l := &Local{
		cluster: clusterCalls{server: s, submitter: submitter, secrets: secrets, aws: aws.New(options), lacksKeys: peers.LacksKeys},
		server:  s, secrets: secrets, tracer: tracer, http: capability.NewHTTP(guard, public), sessions: connect.NewLimit(sessionLimit()), public: public,
	}
	l.calls = &capability.Server{Cluster: l.cluster, Settings: l.cluster, Workflows: workflowCalls{l.cluster}, API: l, HTTP: l.http, Log: s.Log,
		Records: &recordCalls{clusterCalls: l.cluster, Peers: peers}}
	l.connect = &connect.Server{Protocols: protocols(options, l.cluster.aws), Log: connect.QuietLog(s.Log)}
	s.Net.Serve(peer.ToWorkers, callHostCall, remote.Kind)
	s.Net.HandleCall(callHostCall, l.serveHostCall)
	s.Net.Handle(remote.Kind, l.serveStream)
	return l
}

// Drain sends new sessions of worker nodes to other servers, and waits for the open ones until ctx ends.
func (l *Local) Drain(ctx context.Context) error {
	if left := l.relayed.drain(ctx); left > 0 {
		l.server.Log.Warn("attempts still use connections through this server, and will count as lost", "attempts", left)
	}
	return nil
}

// Close closes the connections to external systems.
func (l *Local) Close() error {
	l.http.Close()
	return l.connect.Close()
}

// HandleHostCall implements worker.HostCallHandler.
func (l *Local) HandleHostCall(ctx context.Context, q *worker.HostCall) (int64, []byte) {
	return handle(ctx, q, &l.public, l.calls.Handle)
}

// OpenStream implements worker.StreamOpener.
func (l *Local) OpenStream(ctx context.Context, q *worker.HostCall) (connect.Session, error) {
	session, err := open(ctx, func() (connect.Session, error) { return l.openStream(ctx, q) })
	if connect.IsKind(err, connect.Public) {
		return openPublic(ctx, &l.public, l.sessions, q)
	}
	return session, err
}

// protocols returns the protocols that connect tasks to external systems, by the type of
// the connection.
func protocols(o connect.Options, cloud *aws.Protocol) map[string]connect.Protocol {
	return map[string]connect.Protocol{
		wire.ConnectionAWS:      cloud,
		wire.ConnectionHTTP:     httpproxy.New(o),
		wire.ConnectionMySQL:    mysql.New(o),
		wire.ConnectionPostgres: postgres.New(o),
		wire.ConnectionRedis:    redis.New(o),
		wire.ConnectionSMTP:     smtp.New(o),
		wire.ConnectionTCP:      tcp.New(o),
	}
}

// maxSessions limits the memory for the streams of tasks. Each one can need half a MiB.
const maxSessions = 10_000

// sessionLimit returns how many streams of tasks a node can have. Each one needs a file for
// the guest, and one for the external system.
func sessionLimit() int { return min(connlimit.Share(connlimit.OpenFiles())/4, maxSessions) }

// serveStream connects a task on a worker node.
func (l *Local) serveStream(ctx context.Context, s peer.Stream) {
	var admitted *queue.Fence
	err := remote.Serve(ctx, s, func(ctx context.Context, request []byte) (connect.Session, error) {
		var q worker.HostCall
		if err := json.Unmarshal(request, &q); err != nil {
			return nil, err
		}
		if !l.relayed.begin(q.Fence) {
			return nil, connect.ErrRelayLost
		}
		admitted = &q.Fence
		session, err := l.openStream(l.tracer.In(ctx, tracing.FromHeaders(q.Trace)), &q)
		if errors.Is(err, capability.ErrUnavailable) {
			err = fmt.Errorf("%w: %w", connect.ErrRelayLost, err)
		}
		return session, err
	})
	if admitted != nil {
		l.relayed.end(*admitted)
	}
	if err != nil {
		l.server.Log.Debug("a stream of a task ended with an error", "worker", s.Peer(), "err", err)
	}
}

// openStream connects a task to the system that its CONNECT names.
func (l *Local) openStream(ctx context.Context, q *worker.HostCall) (connect.Session, error) {
	to, err := readDestination(q)
	if err != nil {
		return nil, err
	}
	task, err := l.cluster.user(ctx, q.ID, q.Fence, to.Host)
	if err == nil {
		err = l.checkScope(ctx, q)
	}
	if errors.Is(err, capability.ErrUnavailable) || connect.IsKind(err, connect.Missing) {
		return nil, err
	}
	if err != nil {
		return nil, &connect.Error{Kind: connect.Denied, Message: err.Error()}
	}
	found, err := l.secrets.ForStream(task, to.Host, to.Port)
	if errors.Is(err, secret.ErrPublic) {
		return nil, &connect.Error{Kind: connect.Public, Message: err.Error()}
	}
	if err != nil {
		return nil, l.cluster.denial(task, to.Host, err)
	}
	target := l.cluster.targetOf(found)
	target.Optional = l.secrets.IsOptional(task, to.Host)
	for _, t := range append([]*connect.Target{target}, target.Others...) {
		t.HostTLS, t.Attempt, t.Module = to.HostTLS, fmt.Sprint(q.ID, q.Fence), task.Module
	}
	session, err := l.sessions.Open(target.Namespace, func() (connect.Session, error) { return l.connect.Open(ctx, target) })
	if size, _ := pool.Size(target); err == nil && size > 0 && wire.ConnectionTypeOf(target.Type).Pooled {
		session = connect.WithPool(session, connect.Pool{Name: target.Name, Size: size})
	}
	return session, err
}

// targetOf converts a connection for the protocols that connect tasks.
func (c clusterCalls) targetOf(t *secret.Target) *connect.Target {
	to := &connect.Target{
		Namespace: t.Namespace, Name: t.Name, Version: t.Version, Type: t.Type,
		BaseURL: t.BaseURL, IsWebhook: t.IsWebhook, Host: t.Host, Port: t.Port, Schema: t.Schema,
		Login: t.Login, Password: t.Password, Token: t.Token, Headers: t.Headers, Extra: t.Extra, Hide: t.Hide,
		NodeIdentity: t.Type == wire.ConnectionAWS && c.secrets.Access(t.Namespace).NodeIdentity,
	}
	for _, other := range t.Others {
		to.Others = append(to.Others, c.targetOf(other))
	}
	return to
}

// serveHostCall performs the host call of a worker node.
func (l *Local) serveHostCall(ctx context.Context, raw []byte) ([]byte, error) {
	var q worker.HostCall
	if err := json.Unmarshal(raw, &q); err != nil {
		return nil, err
	}
	if err := l.checkScope(ctx, &q); errors.Is(err, capability.ErrUnavailable) {
		return nil, &peer.Error{Code: codeRetry, Message: err.Error()}
	} else if err != nil {
		return nil, &peer.Error{Code: peer.CodeForbidden, Message: err.Error()}
	}
	call := l.tracer.In(ctx, tracing.FromHeaders(q.Trace))
	if q.Op == abi.OpHTTP {
		if !l.relayed.begin(q.Fence) {
			return nil, &peer.Error{Code: codeRetry, Message: "the server is stopping"}
		}
		context.AfterFunc(ctx, func() { l.relayed.end(q.Fence) }) // once the reply is sent
	} else { // the worker can repeat all other calls on another server
		call = untilLeaderless(call, l.knowsLeader)
	}
	out, again := l.calls.Handle(call, &q)
	if again || out.Code != 0 && errors.Is(context.Cause(call), command.ErrNoLeader) {
		return nil, &peer.Error{Code: codeRetry, Message: string(out.Data)}
	}
	if out.Code != 0 && errors.Is(ctx.Err(), context.Canceled) { // this server stops
		out.Code = worker.CodeRelayLost
	}
	return json.Marshal(&out)
}

func (l *Local) knowsLeader() bool {
	leader, _ := l.server.Cluster().Leadership()
	return leader.ID != ""
}

// checkScope refuses the host call of a worker whose certificate does not allow the task's namespace.
func (l *Local) checkScope(ctx context.Context, q *worker.HostCall) error {
	scope := peer.ScopeFrom(ctx)
	if scope == nil {
		return nil
	}
	if err := l.cluster.sync(ctx, q.Fence, endpoint.Stale); err != nil {
		return err
	}
	if t, ok := l.cluster.attempt(q.ID, q.Fence); !ok || !scope.Allows(t.Spec.Namespace) {
		return errNotCurrent
	}
	return nil
}

// SetAPI lets tasks call the API, which opens after the host calls.
func (l *Local) SetAPI(a *api.TaskAPI) { l.api.Store(a) }

// CallAPI implements capability.API.
func (l *Local) CallAPI(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error) {
	line, body, _ := bytes.Cut(request, []byte("\n"))
	method, target, _ := strings.Cut(string(line), " ")
	if !strings.HasPrefix(target, "/v1/") {
		return nil, errors.New("API accepts a line such as GET /v1/tasks/ID, followed by the body")
	}
	spec, err := l.cluster.specOf(ctx, task, fence, endpoint.Stale)
	if err != nil {
		return nil, err
	}
	if err := l.secrets.CheckAPI(spec); err != nil {
		return nil, err
	}
	endpoints := l.api.Load()
	if endpoints == nil {
		return nil, capability.ErrUnavailable
	}
	status, response, err := endpoints.Call(spec.Namespace, method, target, body)
	if status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout {
		err = capability.ErrUnavailable
	}
	return fmt.Appendf(nil, "%d\n%s", status, response), err
}
