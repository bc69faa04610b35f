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
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// callHostCall sends a request to a server. The response is a capability.Reply.
const callHostCall = "node.host_call"

// codeRetry is the error code of a server that cannot perform the call now.
const codeRetry = "again"

// request is a host call on its way to a server.
type request struct {
	worker.HostCall
	// Key is the same in all tries of a call, so that it takes effect once. Repeated is set from the second try on.
	Key      string `json:"key"`
	Repeated bool   `json:"repeated,omitempty"`
	// Grant asks for permission to perform the call, instead of for its answer. No guest can set it.
	Grant *grantRequest `json:"grant,omitempty"`
	// Trace is the place of the attempt in a trace, in the format of a task's headers.
	Trace json.RawMessage `json:"trace,omitempty"`
}

// requestKey is the context key for the request that a server answers.
type requestKey struct{}

func requestOf(ctx context.Context) request {
	q, _ := ctx.Value(requestKey{}).(request)
	return q
}

// idempotencyOf returns the idempotency key for the command of the request in ctx.
func idempotencyOf(ctx context.Context) *command.Idempotency {
	return &command.Idempotency{Route: "host call", Key: requestOf(ctx).Key, Brief: true}
}

// Service answers host calls on a server, for its own worker and for those of other nodes.
type Service struct {
	cluster clusterCalls
	server  *server.Server
	secrets *secret.Store
	tracer  *tracing.Tracer
	calls   *capability.Server
	api     atomic.Pointer[api.TaskAPI]
	closed  atomic.Bool
}

// NewService returns the service of a started server, and answers other nodes from then on. The tracer may be nil.
func NewService(of *server.Server, submitter *submit.Submitter, secrets *secret.Store, tracer *tracing.Tracer, peers Peers) *Service {
	s := &Service{
		cluster: clusterCalls{server: of, submitter: submitter, secrets: secrets, lacksKeys: peers.LacksKeys},
		server:  of, secrets: secrets, tracer: tracer,
	}
	records := &recordCalls{clusterCalls: s.cluster, Peers: peers}
	s.calls = &capability.Server{Cluster: s.cluster, Settings: s.cluster, Workflows: workflowCalls{s.cluster}, API: s, Records: records,
		Storage: s.cluster}
	of.Net.Serve(peer.ToWorkers, callHostCall)
	of.Net.HandleCall(callHostCall, s.serve)
	of.Net.HandleCall(callRecordKey, records.serveKey)
	return s
}

// Close sends callers to other servers. It must precede the shutdown of the server, whose errors would otherwise reach guests.
func (s *Service) Close() error {
	s.closed.Store(true)
	return nil
}

// serve answers the request of another node.
func (s *Service) serve(ctx context.Context, raw []byte) ([]byte, error) {
	var q request
	if err := json.Unmarshal(raw, &q); err != nil {
		return nil, err
	}
	reply, err := s.answer(s.tracer.In(ctx, tracing.FromHeaders(q.Trace)), peer.CallerFrom(ctx), &q)
	if err != nil {
		return nil, &peer.Error{Code: codeRetry, Message: err.Error()}
	}
	return json.Marshal(&reply)
}

// answer performs a request of the worker with the id caller. After an error, the request may or may not have taken
// effect, and must be repeated.
func (s *Service) answer(ctx context.Context, caller string, q *request) (capability.Reply, error) {
	if s.closed.Load() {
		return capability.Reply{}, capability.ErrUnavailable
	}
	reply, retry := s.perform(context.WithValue(ctx, requestKey{}, *q), caller, q)
	if retry || ctx.Err() != nil || s.closed.Load() {
		return capability.Reply{}, capability.ErrUnavailable
	}
	return reply, nil
}

func (s *Service) perform(ctx context.Context, caller string, q *request) (reply capability.Reply, retry bool) {
	if q.Op == worker.OpReserve { // the blobs of a revoked attempt take space, too
		return s.calls.Handle(ctx, &q.HostCall)
	}
	if err := s.checkCaller(ctx, caller, q); err != nil {
		return capability.ReplyOf(nil, err), errors.Is(err, capability.ErrUnavailable)
	}
	if q.Grant == nil {
		return s.calls.Handle(ctx, &q.HostCall)
	}
	data, err := s.cluster.grant(ctx, q)
	return capability.ReplyOf(data, err), errors.Is(err, capability.ErrUnavailable)
}

// checkCaller refuses a request unless its attempt is assigned to the caller, and the caller's certificate allows the namespace.
func (s *Service) checkCaller(ctx context.Context, caller string, q *request) error {
	t, err := s.cluster.syncedAttempt(ctx, q.ID, q.Fence, endpoint.Stale)
	if err != nil {
		return err
	}
	if t.Worker != caller || !peer.ScopeFrom(ctx).Allows(t.Spec.Namespace) {
		return errNotCurrent
	}
	return nil
}

// SetAPI lets tasks call the API, which opens after the host calls.
func (s *Service) SetAPI(a *api.TaskAPI) { s.api.Store(a) }

// CallAPI implements capability.API.
func (s *Service) CallAPI(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error) {
	line, body, _ := bytes.Cut(request, []byte("\n"))
	method, target, _ := strings.Cut(string(line), " ")
	if !strings.HasPrefix(target, "/v1/") {
		return nil, errors.New("API accepts a line such as GET /v1/tasks/ID, followed by the body")
	}
	spec, err := s.cluster.specOf(ctx, task, fence, endpoint.Stale)
	if err != nil {
		return nil, err
	}
	if err := s.secrets.CheckAPI(spec); err != nil {
		return nil, err
	}
	endpoints := s.api.Load()
	if endpoints == nil {
		return nil, capability.ErrUnavailable
	}
	q := requestOf(ctx)
	status, response, err := endpoints.Call(ctx, spec.Namespace, q.Key, method, target, body)
	switch {
	case isOutage(status):
		err = capability.ErrUnavailable
	case q.Repeated && method == http.MethodDelete && status == http.StatusNotFound: // an earlier try may have deleted it
		status, response = http.StatusNoContent, nil
	}
	return fmt.Appendf(nil, "%d\n%s", status, response), err
}
