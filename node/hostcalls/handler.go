package hostcalls

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strconv"
	"sync"

	"github.com/windrow-dev/windrow/internal/connlimit"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/aws"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
	"github.com/windrow-dev/windrow/runtime/connect/mysql"
	"github.com/windrow-dev/windrow/runtime/connect/pool"
	"github.com/windrow-dev/windrow/runtime/connect/postgres"
	"github.com/windrow-dev/windrow/runtime/connect/redis"
	"github.com/windrow-dev/windrow/runtime/connect/smtp"
	"github.com/windrow-dev/windrow/runtime/connect/tcp"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Config configures a Handler.
type Config struct {
	Client *Client
	// Egress applies to connections, and Public to tasks without one.
	Egress, Public egress.Guard
	// BlockWorkers receives the addresses of all workers when they have changed. Both guards must refuse them from then on.
	BlockWorkers func(addrs []string)
	Log          *slog.Logger
}

// Handler performs the host calls of the attempts on this node, and opens their connections.
type Handler struct {
	cfg      Config
	http     *capability.HTTP
	aws      *aws.Protocol
	connect  *connect.Server
	sessions *connect.Limit

	mu           sync.Mutex
	knownWorkers string // digest of the last list for BlockWorkers
}

// NewHandler returns a handler, which the caller must close.
func NewHandler(cfg Config) *Handler {
	options := connect.Options{Guard: cfg.Egress, Log: connect.QuietLog(cfg.Log)}
	cloud := aws.New(options)
	return &Handler{
		cfg: cfg, http: capability.NewHTTP(cfg.Egress, cfg.Public), aws: cloud,
		connect:  &connect.Server{Protocols: protocols(options, cloud), Log: connect.QuietLog(cfg.Log)},
		sessions: connect.NewLimit(sessionLimit()),
	}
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

// Close closes the connections to external systems.
func (h *Handler) Close() error {
	h.http.Close()
	return h.connect.Close()
}

// HandleHostCall implements worker.HostCallHandler.
func (h *Handler) HandleHostCall(ctx context.Context, q *worker.HostCall) (int64, []byte) {
	var reply capability.Reply
	switch q.Op {
	case abi.OpHTTP:
		r, body, err := capability.ReadRequest(q.Data)
		if err != nil {
			return abi.CodeArgument, []byte(err.Error())
		}
		reply = capability.ReplyOf(h.sendHTTP(ctx, q, &r, body))
	case abi.OpPresign:
		reply = capability.ReplyOf(h.presign(ctx, q))
	case worker.OpTestConnection:
		reply = capability.ReplyOf(json.Marshal(h.testConnection(ctx, q)))
	default:
		reply = h.cfg.Client.call(ctx, &request{HostCall: *q})
	}
	if q.Op == abi.OpResolve && reply.Code == 0 {
		reply = resolve(ctx, &h.cfg.Public, reply.Data)
	}
	return reply.Code, reply.Data
}

// fetchGrant asks the servers whether an attempt may perform a call. The call's data stays on this node.
func (h *Handler) fetchGrant(ctx context.Context, q *worker.HostCall, to grantRequest) (g grant, err error) {
	h.mu.Lock()
	to.KnownWorkers = h.knownWorkers
	h.mu.Unlock()
	reply := h.cfg.Client.call(ctx, &request{HostCall: worker.HostCall{ID: q.ID, Fence: q.Fence, Op: q.Op}, Grant: &to})
	switch {
	case reply.Code == frame.CodeNoConnection, reply.LacksKey:
		return g, &connect.Error{Kind: connect.Missing, Message: string(reply.Data)}
	case reply.Code != 0:
		return g, &connect.Error{Kind: connect.Denied, Message: string(reply.Data)}
	case json.Unmarshal(reply.Data, &g) != nil: // that error could quote credentials
		return g, errors.New("the server's grant cannot be read")
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if g.Workers != nil && g.Workers.Digest != h.knownWorkers {
		h.cfg.BlockWorkers(g.Workers.List)
		h.knownWorkers = g.Workers.Digest
	}
	return g, nil
}

// OpenStream implements worker.StreamOpener.
func (h *Handler) OpenStream(ctx context.Context, q *worker.HostCall) (connect.Session, error) {
	var to destination
	if json.Unmarshal(q.Data, &to) != nil || to.Host == "" {
		return nil, &connect.Error{Kind: connect.Denied, Message: `CONNECT accepts {"host": NAME, "port": NUMBER}`}
	}
	g, err := h.fetchGrant(ctx, q, grantRequest{Host: to.Host, Port: to.Port})
	if err != nil {
		return nil, err
	}
	return h.sessions.Open(q.Namespace, func() (connect.Session, error) {
		if g.Target == nil {
			return h.openPublic(ctx, to)
		}
		return h.openConnection(ctx, g.Target, to.HostTLS)
	})
}

func (h *Handler) openPublic(ctx context.Context, to destination) (connect.Session, error) {
	host, err := egress.CanonicalHost(to.Host) // the spelling that the server has checked
	if err != nil {
		return nil, &connect.Error{Kind: connect.Denied, Message: err.Error()}
	}
	return tcp.OpenPublic(ctx, &h.cfg.Public, host, to.Port)
}

func (h *Handler) openConnection(ctx context.Context, target *connect.Target, hostTLS bool) (connect.Session, error) {
	target.HostTLS = hostTLS
	for _, other := range target.Others {
		other.HostTLS = hostTLS
	}
	session, err := h.connect.Open(ctx, target)
	if size, _ := pool.Size(target); err == nil && size > 0 && wire.ConnectionTypeOf(target.Type).Pooled {
		session = connect.WithPool(session, connect.Pool{Name: target.Name, Size: size})
	}
	return session, err
}

// sendHTTP performs abi.OpHTTP.
func (h *Handler) sendHTTP(ctx context.Context, q *worker.HostCall, r *capability.Request, body []byte) ([]byte, error) {
	if r.URL != "" && r.Connection == "" {
		return h.http.DoPublic(ctx, q.Namespace, r, body, func(host string) error {
			_, err := h.fetchGrant(ctx, q, grantRequest{Host: host})
			return err
		})
	}
	g, err := h.fetchGrant(ctx, q, grantRequest{Connection: r.Connection})
	if err != nil {
		return nil, err
	}
	answer, err := h.http.Do(ctx, g.Target, r, body)
	if err == nil {
		return answer, nil
	}
	if fault, ok := errors.AsType[*capability.UnreachableError](err); ok {
		h.cfg.Log.Warn("the connection's system is unreachable", "task", q.ID, "connection", r.Connection, "err", fault.Cause)
	}
	if e := connect.Explain(err); e.IsDenial() {
		err = g.Target.Deny(e.Message)
	}
	return nil, fmt.Errorf("connection %s: %w", r.Connection, err)
}

// presign performs abi.OpPresign.
func (h *Handler) presign(ctx context.Context, q *worker.HostCall) (_ []byte, err error) {
	ctx, span := tracing.Start(ctx, tracing.Internal, "presign URL")
	defer func() { span.EndWith(err) }()
	var ask aws.Presigning
	if err := json.Unmarshal(q.Data, &ask); err != nil {
		return nil, fmt.Errorf("PRESIGN accepts {method, url, headers, expires}: %w", err)
	}
	u, err := url.Parse(ask.URL)
	if err != nil {
		return nil, fmt.Errorf("%.200q is not a valid URL", ask.URL)
	}
	port, _ := strconv.Atoi(cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])) // 0 matches no connection
	g, err := h.fetchGrant(ctx, q, grantRequest{Host: u.Hostname(), Port: port})
	if err != nil {
		return nil, err
	}
	if g.Target == nil {
		return json.Marshal(map[string]string{"no_connection": g.NoConnection})
	}
	signed, err := h.aws.Presign(ctx, g.Target, &ask)
	if err != nil {
		return nil, err
	}
	return json.Marshal(map[string]string{"url": signed})
}
