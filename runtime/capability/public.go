package capability

import (
	"context"
	"errors"
	"net"
	"net/url"
	"strings"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
	"github.com/windrow-dev/windrow/runtime/worker"
)

// requestPublic makes an HTTP request to the public internet, for guests that have no streams.
func (s *Server) requestPublic(ctx context.Context, c *worker.HostCall, a *Request, body []byte) ([]byte, error) {
	u, err := url.Parse(a.URL)
	if err != nil || egress.CheckURL(u) != nil || a.Path != "" {
		return nil, errors.New("the URL must start with https:// or http:// and a host, without a password")
	}
	host, err := egress.CanonicalHost(u.Hostname())
	if err != nil {
		return nil, err
	}
	u.Host = strings.TrimSuffix(net.JoinHostPort(host, u.Port()), ":")
	namespace, err := s.Settings.CheckPublic(ctx, c.ID, c.Fence, u.Hostname())
	if err != nil {
		return nil, err
	}
	r, err := newRequest(ctx, &connect.Target{}, u, a, body)
	if err != nil {
		return nil, err
	}
	answer, err := s.HTTP.send(r, namespace, redact.New(), s.HTTP.public.Do)
	if fault, ok := errors.AsType[*UnreachableError](err); ok {
		return nil, connect.ExplainPublic(u.Hostname(), fault.Cause)
	}
	return answer, err
}
