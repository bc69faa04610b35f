package api

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/gofiber/fiber/v2"
	"github.com/valyala/fasthttp"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/reference"
	"github.com/windrow-dev/windrow/api/signin"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/connlimit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Config configures a Server. Backends, Submitter and Log are required.
type Config struct {
	Backends  Backends
	Submitter *submit.Submitter
	Log       *slog.Logger
	// Auth checks the token of each request. If it is nil, everybody may send requests, but
	// not from a web page of another site. Unless Insecure is set, requests
	// must then come from this machine.
	Auth     auth.Guard
	Insecure bool
	// Hosts lists names of this node, in lower case and without port. Insecure
	// requests may use them, besides IP addresses and names without a public
	// domain.
	Hosts []string
	// SignIn is the provider at which people sign in. It can be nil.
	SignIn *signin.Provider
	// TokenRotated receives the administrator's new token. It may be nil.
	TokenRotated func(token string)
	TLS          *tls.Config   // nil: plain HTTP
	Page         fiber.Handler // answers /; nil: a line of text
	// Answered is called after each answer, with the pattern of the route. It
	// may be nil.
	Answered func(method, route string, status int, took time.Duration)
	Tracer   *tracing.Tracer // nil without traces
	TraceURL string          // page with a trace, which replaces {trace_id}; may be empty
	Limits   Limits
	Timeouts endpoint.Timeouts
}

// Limits of requests. The Submitter has further limits.
type Limits struct {
	Module      int64 // bytes of an upload after decompression; default 64 MiB
	Batch       int64 // bytes of a batch's body; default 64 MiB
	Uploads     int   // simultaneous uploads of modules and blobs, further ones wait; default 4
	Streams     int   // simultaneous streams; default 1,000
	Connections int   // open connections; default 16,384, or less if the limit of open files is lower
}

func (c *Config) defaults() {
	l, t := &c.Limits, &c.Timeouts
	l.Module = cmp.Or(l.Module, 64<<20)
	l.Batch = cmp.Or(l.Batch, 64<<20)
	l.Uploads = cmp.Or(l.Uploads, 4)
	l.Streams = cmp.Or(l.Streams, 1000)
	l.Connections = cmp.Or(l.Connections, min(16<<10, connlimit.Share(connlimit.OpenFiles())))
	t.Header = cmp.Or(t.Header, 15*time.Second)
	t.Body = cmp.Or(t.Body, 10*time.Minute)
	t.Write = cmp.Or(t.Write, time.Minute)
	t.Idle = cmp.Or(t.Idle, 2*time.Minute)
	t.Answer = cmp.Or(t.Answer, 30*time.Second)
	t.Upload = cmp.Or(t.Upload, 15*time.Minute)
	t.Stream = cmp.Or(t.Stream, time.Hour)
	t.Probe = cmp.Or(t.Probe, 5*time.Second)
}

// Server serves the HTTP API of one node.
type Server struct {
	cfg       Config
	backends  Backends
	submitter *submit.Submitter
	log       *slog.Logger
	app       *fiber.App
	service   *endpoint.Service
	conns     *connlimit.Limiter
	// reference generates /openapi.json at the first request, because it would
	// delay the start of the server.
	reference func() ([]byte, error)

	mu        sync.Mutex
	listeners []*closedOnce

	// running is done when the server shuts down. Waiting requests answer then.
	running context.Context
	stop    context.CancelFunc
}

// New returns a server. Call Serve to start it.
func New(cfg Config) (*Server, error) {
	if cfg.Backends.State == nil || cfg.Log == nil {
		return nil, errors.New("api: a node and a log are required")
	}
	cfg.defaults()
	s := &Server{cfg: cfg, backends: cfg.Backends, submitter: cfg.Submitter, log: cfg.Log}
	s.conns = connlimit.New(cfg.Limits.Connections, max(cfg.Limits.Connections/2, 1))
	s.running, s.stop = context.WithCancel(context.Background())
	s.service = &endpoint.Service{Backend: s.backends.State, Log: s.log, Memory: s.submitter.Memory, Uploads: endpoint.NewUploadSlots(cfg.Limits.Uploads),
		Timeouts: cfg.Timeouts, Running: s.running, Auth: cfg.Auth, Audit: endpoint.NewAudit(s.backends.State, cfg.Auth, s.log),
		SessionCookie: cfg.SignIn.SessionCookie(), Tracer: cfg.Tracer, TraceURL: cfg.TraceURL}
	maxForm := cfg.Submitter.Limits().Value + cfg.Submitter.Limits().Files + endpoint.FormOverhead
	s.app = fiber.New(fiber.Config{
		Immutable:                    true,
		StrictRouting:                true,
		CaseSensitive:                true,
		StreamRequestBody:            true,
		DisablePreParseMultipartForm: true,
		DisableStartupMessage:        true,
		BodyLimit:                    int(max(cfg.Limits.Module, maxForm, cfg.Limits.Batch)) + 1<<20,
		Concurrency:                  2*cfg.Limits.Connections + 4096, // conns enforces the limit; closing connections need room, too
		ReadBufferSize:               endpoint.HeaderLimit,
		ReadTimeout:                  cfg.Timeouts.Header,
		WriteTimeout:                 cfg.Timeouts.Write,
		IdleTimeout:                  cfg.Timeouts.Idle,
		ErrorHandler:                 s.fail,
	})
	s.reference = sync.OnceValues(func() ([]byte, error) { return reference.JSON((&Server{}).endpoints(), tags) })
	s.registerEndpoints()
	s.harden(s.app.Server())
	return s, nil
}

// harden changes settings of fasthttp that Fiber does not offer.
func (s *Server) harden(h *fasthttp.Server) {
	inner := s.app.Handler()
	known := map[string]bool{}
	for _, m := range fiber.DefaultMethods {
		known[m] = true
	}
	h.Handler = func(c *fasthttp.RequestCtx) {
		// Fiber would answer unknown methods with its own text.
		if !known[string(c.Method())] {
			c.Request.Header.SetMethod(fiber.MethodOptions)
		}
		inner(c)
	}
	h.CloseOnShutdown = true
	h.ConnState = s.follow
	h.ExpectHandler = func(c *fasthttp.RequestCtx) int {
		if c.Request.Header.ContentLength() <= h.MaxRequestBodySize {
			return fasthttp.StatusContinue
		}
		f := s.app.AcquireCtx(c)
		defer s.app.ReleaseCtx(f)
		if err := s.fail(f, fiber.ErrRequestEntityTooLarge); err != nil {
			s.log.Error("failed to answer a request", slog.Any("error", err))
		}
		return fasthttp.StatusRequestEntityTooLarge
	}
}

// follow counts the connections.
func (s *Server) follow(c net.Conn, state fasthttp.ConnState) {
	switch state {
	case fasthttp.StateNew:
		s.conns.Opened(c)
	case fasthttp.StateActive: // it becomes busy when enter admits the request
		s.conns.Receives(c)
	case fasthttp.StateIdle:
		s.conns.Waits(c)
	case fasthttp.StateHijacked, fasthttp.StateClosed:
		s.conns.Closed(c)
	}
}

// Serve answers requests on a listener until Shutdown. It may be called for
// several listeners. After Shutdown it returns immediately.
func (s *Server) Serve(ln net.Listener) error {
	once := &closedOnce{Listener: connlimit.RetryAccept(ln, s.log)}
	s.mu.Lock()
	s.listeners = append(s.listeners, once)
	down := s.running.Err() != nil
	s.mu.Unlock()
	if down {
		return once.Close()
	}
	ln = once
	if s.cfg.TLS != nil {
		ln = tls.NewListener(ln, s.cfg.TLS)
	}
	if err := s.app.Server().Serve(ln); err != nil {
		return fmt.Errorf("serve http: %w", err)
	}
	return nil
}

// Shutdown accepts no new requests, and waiting requests answer immediately. It
// returns when all requests are answered or ctx is done.
func (s *Server) Shutdown(ctx context.Context) error {
	s.mu.Lock()
	s.stop()
	// fasthttp closes only the listeners that it already serves. A call of
	// Serve may be just about to start.
	for _, ln := range s.listeners {
		if err := ln.Close(); err != nil {
			s.log.Warn("failed to close the listener", slog.Any("error", err))
		}
	}
	s.mu.Unlock()
	err := s.app.Server().ShutdownWithContext(ctx)
	s.service.Audit.WriteCounts(true)
	if err != nil {
		return fmt.Errorf("shut down HTTP: %w", err)
	}
	return nil
}

// CountRequests writes the numbers of frequent requests to the audit log, until ctx is done.
func (s *Server) CountRequests(ctx context.Context) {
	tick := time.NewTicker(time.Minute)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			s.service.Audit.WriteCounts(false)
		case <-ctx.Done():
			return
		}
	}
}

// closedOnce is a listener that can be closed several times.
type closedOnce struct {
	net.Listener
	once sync.Once
	err  error
}

// Close implements net.Listener.
func (l *closedOnce) Close() error {
	l.once.Do(func() { l.err = l.Listener.Close() })
	return l.err
}

// observe reports each answer to Answered. It handles errors itself, because
// their status is not known before.
func (s *Server) observe(c *fiber.Ctx) error {
	begun := time.Now()
	if err := c.Next(); err != nil {
		if err := s.fail(c, err); err != nil {
			return err
		}
	}
	route := c.Route().Path
	if route == "/" && c.Path() != "/" {
		route = "none"
	}
	s.cfg.Answered(c.Method(), route, c.Response().StatusCode(), time.Since(begun))
	return nil
}

// enter handles every request first. It checks the permission, catches panics
// and sets the index header.
func (s *Server) enter(c *fiber.Ctx) (err error) {
	defer catch(&err)
	if s.cfg.Auth == nil {
		if err := s.checkWithoutAuth(c); err != nil {
			return err
		}
	}
	if s.cfg.Auth != nil && !open[c.Path()] {
		access, err := s.service.Identify(c)
		if access == nil {
			return s.refuseToken(c, err)
		}
		endpoint.SetAccess(c, access)
	}
	if !open[c.Path()] { // otherwise strangers could keep all connections
		s.conns.Busy(c.Context().Conn())
	}
	if err := c.Next(); err != nil {
		endpoint.Drain(c)
		return err
	}
	s.service.SetIndex(c, 0)
	if err := s.encodeMsgpack(c); err != nil {
		return err
	}
	return compress(c)
}

// refuseToken returns the error for a request without a valid token. err is the reason, if
// one is known. The client of a new cluster must try again.
func (s *Server) refuseToken(c *fiber.Ctx, err error) error {
	if err == nil && s.cfg.Auth.Empty() {
		return refusal.New(wire.CodeNoLeader, "the cluster has no tokens yet: it stores the first one as soon as it has a leader")
	}
	if err == nil {
		err = endpoint.Unauthorized()
	}
	s.service.Audit.Refused(c, err)
	return err
}

// open lists the paths that need no token: probes, the web UI, which asks for one
// itself, and the API description.
var open = func() map[string]bool {
	paths := map[string]bool{}
	for _, e := range (&Server{}).endpoints() {
		paths[e.Path] = e.Traits&endpoint.Open != 0
	}
	return paths
}()
