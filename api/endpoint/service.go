package endpoint

import (
	"context"
	"log/slog"
	"time"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue/tracing"
)

// HeaderLimit is the limit of request line and headers together, in bytes.
const HeaderLimit = 16 << 10

// Timeouts of connections and responses.
type Timeouts struct {
	Header time.Duration // for the request line, headers and a small body; default 15 s
	Body   time.Duration // for a large body; default 10 min
	Write  time.Duration // for a response, or the next piece of a stream; 1 min
	Idle   time.Duration // between requests; default 2 min
	Answer time.Duration // for the cluster to accept or answer a request; 30 s
	Upload time.Duration // for an upload to be received and compiled; default 15 min
	Stream time.Duration // for an open stream; then the client connects again; 1 h
	Probe  time.Duration // between checks whether the client of a stream is still there; 5 s
}

// Service contains the parts of a server that all endpoints use.
type Service struct {
	Backend  Backend
	Log      *slog.Logger
	Memory   *submit.MemoryBudget // for large requests and responses
	Uploads  *UploadSlots
	Timeouts Timeouts
	Running  context.Context // done when the server stops
	Auth     auth.Guard      // nil without authentication
	Audit    *Audit          // nil without authentication
	// SessionCookie is the name of the cookie with the token of a person who has signed in,
	// empty if nobody can.
	SessionCookie string
	Tracer        *tracing.Tracer // nil without traces
	TraceURL      string          // page with a trace, which replaces {trace_id}; may be empty
}

// Serve returns the Fiber handler of an endpoint. query lists the names of its query parameters, as they appear in a URL.
func (s *Service) Serve(e *Endpoint, query []string) fiber.Handler {
	p := pathOf(e)
	return func(c *fiber.Ctx) error {
		req := &Request{HTTP: c, Context: s.Running, running: s.Running, service: s, endpoint: e, path: p, declared: query, Access: accessOf(c)}
		defer req.release()
		if s.Tracer != nil {
			req.startSpan()
		}
		err := req.fill()
		if err == nil {
			err = req.readPrecondition(e)
		}
		if err == nil {
			err = req.withProgress(e.Do(req))
		}
		s.Audit.record(req, err)
		if req.span != nil {
			req.endSpan(err)
		}
		return err
	}
}
