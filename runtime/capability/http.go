// Package capability performs the host calls that need the cluster, credentials or the network. Server answers
// those that need the cluster's state. HTTP sends requests from the node that runs the task, with credentials
// that the guest never sees.
package capability

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

// Limits of a request.
const (
	// MaxBody is the maximum size of a response body that a guest receives, in
	// bytes.
	MaxBody = 1 << 20
	// MaxTime is the time limit of a request including its response.
	MaxTime = time.Minute
	// maxMemory limits all large response bodies that the node holds.
	maxMemory = 128 << 20
)

// Request is the JSON description of a request by a guest. A line break and the
// body follow it.
type Request struct {
	Connection string            `json:"connection"`
	Method     string            `json:"method"`
	Path       string            `json:"path"` // relative to the connection's URL, with an optional query
	Headers    map[string]string `json:"headers"`
	// URL replaces Connection and Path in a request to the public internet.
	URL string `json:"url"`
}

// Response is the JSON description of a response for the guest. A line break
// and the body follow it.
type Response struct {
	Status  int               `json:"status"`
	Headers map[string]string `json:"headers"`
}

// ReadRequest decodes a request and its body.
func ReadRequest(raw []byte) (a Request, body []byte, err error) {
	head, body, _ := bytes.Cut(raw, []byte{'\n'})
	d := json.NewDecoder(bytes.NewReader(head))
	d.DisallowUnknownFields()
	if err := d.Decode(&a); err != nil {
		return a, nil, fmt.Errorf("the request must be {connection, method, path, headers}: %w", err)
	}
	return a, body, nil
}

// HTTP makes requests. It does not follow redirects, so that the credentials
// are only sent to the host of the connection. The guest sees the target of a
// redirect.
type HTTP struct {
	systems *httpproxy.Upstreams[*httpproxy.Login]
	public  *http.Client    // for requests without a connection
	memory  *connect.Budget // for response bodies
}

// NewHTTP returns an HTTP with one guard for connections, and one for the public internet.
func NewHTTP(guard, public egress.Guard) *HTTP {
	return &HTTP{
		systems: httpproxy.NewUpstreams(guard, slog.New(slog.DiscardHandler), httpproxy.NewHTTPLogin), // only streams log
		public:  egress.Client(egress.Options{Guard: public, Timeout: MaxTime, Body: MaxBody, Tunnel: true}),
		memory:  connect.NewBudget(maxMemory),
	}
}

// Close closes idle connections.
func (h *HTTP) Close() {
	h.systems.Close()
	h.public.CloseIdleConnections()
}

// UnreachableError reports that the external system sent no response or only a
// part of one. Its text is for guests. The cause can contain addresses and
// belongs into the node's log.
type UnreachableError struct {
	Cause error
	Begun bool // a part of the response has arrived
}

func (e *UnreachableError) Error() string {
	if timeout, ok := errors.AsType[net.Error](e.Cause); ok && timeout.Timeout() {
		return "no response in time"
	}
	if e.Begun {
		return "the response ended too early: see the node's log"
	}
	return "unreachable: see the node's log"
}

// Unwrap returns the cause.
func (e *UnreachableError) Unwrap() error { return e.Cause }

// Do makes a request through a connection. The text of an error is for the
// guest.
func (h *HTTP) Do(ctx context.Context, to *connect.Target, a *Request, body []byte) ([]byte, error) {
	if a.URL != "" {
		return nil, errors.New("a request through a connection has a path, not a URL")
	}
	target, err := httpproxy.Below(to.BaseURL, a.Path)
	if err != nil {
		return nil, to.Deny(err.Error())
	}
	r, err := newRequest(ctx, to, target, a, body)
	if err != nil {
		return nil, err
	}
	system, login, err := h.systems.Get(to)
	if err != nil {
		return nil, err
	}
	hidden, err := login.Authorize(r)
	if _, refused := errors.AsType[*httpproxy.Refusal](err); refused {
		return nil, err
	} else if err != nil {
		return nil, &UnreachableError{Cause: err}
	}
	return h.send(r, to.Namespace, hidden, func(r *http.Request) (*http.Response, error) {
		resp, err := system.Send(r)
		if err == nil {
			login.Observe(resp)
		}
		return resp, err
	})
}

// send sends a request with a function, and returns the response for the guest.
func (h *HTTP) send(r *http.Request, namespace string, hidden *redact.Redactor, do func(*http.Request) (*http.Response, error)) ([]byte, error) {
	ctx, span := httpproxy.StartSpan(r)
	ctx, cancel := context.WithTimeout(ctx, MaxTime)
	defer cancel()
	resp, err := do(r.WithContext(ctx))
	span.End(resp, err)
	if err != nil {
		if fault, ok := errors.AsType[*url.Error](err); ok {
			err = fault.Err // the other part of the error contains the URL
		}
		return nil, &UnreachableError{Cause: err}
	}
	defer resp.Body.Close()
	text, free, err := h.memory.ReadAll(ctx, namespace, resp.Body, MaxBody+1)
	defer free()
	switch {
	case errors.Is(err, egress.ErrTooLarge), len(text) > MaxBody:
		return nil, fmt.Errorf("the response is larger than %d KiB: for larger ones, use an ordinary HTTP client, such as requests in Python", MaxBody>>10)
	case errors.Is(err, connect.ErrBusy):
		return nil, err
	}
	if err != nil {
		return nil, &UnreachableError{Cause: err, Begun: true}
	}
	if httpproxy.IsData(resp) && hidden.Contains(text) {
		return nil, redact.ErrFound
	}
	hidden.Header(resp.Header)
	head, err := json.Marshal(&Response{Status: resp.StatusCode, Headers: joined(resp.Header)})
	if err != nil {
		return nil, err
	}
	return append(append(head, '\n'), hidden.Bytes(text)...), nil
}

// joined returns headers with one value each.
func joined(all http.Header) map[string]string {
	out := map[string]string{}
	for name, values := range all {
		out[name] = strings.Join(values, ", ")
	}
	return out
}

var methods = []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}

func newRequest(ctx context.Context, to *connect.Target, target *url.URL, a *Request, body []byte) (*http.Request, error) {
	if !slices.Contains(methods, a.Method) {
		return nil, fmt.Errorf("invalid method %q: use %s", a.Method, strings.Join(methods, ", "))
	}
	r, err := http.NewRequestWithContext(ctx, a.Method, target.String(), bytes.NewReader(body))
	if err != nil {
		return nil, errors.New("the URL is not valid")
	}
	r.URL = target
	if len(body) == 0 {
		r.Body, r.ContentLength = http.NoBody, 0
	}
	for name, value := range a.Headers {
		if why := notForGuests(name, value); why != "" {
			return nil, fmt.Errorf("the header %.80q %s", name, why)
		}
		if httpproxy.IsTwin(to, name) {
			return nil, fmt.Errorf("the header %.80q is set by the connection: leave it out", name)
		}
		r.Header.Set(name, value)
	}
	if r.Header.Get("User-Agent") == "" {
		r.Header.Set("User-Agent", "windrow")
	}
	return r, nil
}

// notForGuests returns the reason why a guest cannot set a header, or "".
func notForGuests(name, value string) string {
	for i := range len(name) {
		if c := name[i]; c|0x20 < 'a' || c|0x20 > 'z' {
			if (c < '0' || c > '9') && c != '-' && c != '_' {
				return "is not a valid header name"
			}
		}
	}
	if strings.ContainsFunc(value, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }) {
		return "must not contain control characters"
	}
	small := strings.ToLower(name)
	switch {
	case name == "":
		return "is not a valid header name"
	case slices.Contains(
		[]string{"host", "content-length", "transfer-encoding", "connection", "te", "trailer", "upgrade", "keep-alive", "accept-encoding", "range", "expect"}, small),
		strings.HasPrefix(small, "proxy-"):
		return "is set by the host: leave it out"
	}
	return ""
}

// DoPublic makes a request to the public internet, for guests that have no streams. check returns an error unless the task may reach a host.
func (h *HTTP) DoPublic(ctx context.Context, namespace string, a *Request, body []byte, check func(host string) error) ([]byte, error) {
	u, err := url.Parse(a.URL)
	if err != nil || egress.CheckURL(u) != nil || a.Path != "" {
		return nil, errors.New("the URL must start with https:// or http:// and a host, without a password")
	}
	host, err := egress.CanonicalHost(u.Hostname())
	if err != nil {
		return nil, err
	}
	u.Host = strings.TrimSuffix(net.JoinHostPort(host, u.Port()), ":")
	if err := check(u.Hostname()); err != nil {
		return nil, err
	}
	r, err := newRequest(ctx, &connect.Target{}, u, a, body)
	if err != nil {
		return nil, err
	}
	answer, err := h.send(r, namespace, redact.New(), h.public.Do)
	if fault, ok := errors.AsType[*UnreachableError](err); ok {
		return nil, connect.ExplainPublic(u.Hostname(), fault.Cause)
	}
	return answer, err
}
