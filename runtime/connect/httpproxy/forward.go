package httpproxy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptrace"
	"net/http/httputil"
	"net/textproto"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

// repeatable is the maximum size of a request body that the host reads before it sends
// the request. It can then send the request again if the system has just closed a kept
// connection.
const repeatable = 64 << 10

// Exchange says what a protocol changes in a request and its response.
type Exchange struct {
	// Prepare sets the URL, the headers and the credentials of a request.
	Prepare func(out *http.Request) error
	// Adapt changes a response. It can be nil.
	Adapt func(*http.Response)
	// Whole lets the bodies of successful responses pass unchanged.
	Whole bool
	// Hidden finds the credentials that responses can contain. Prepare sets it.
	Hidden *redact.Redactor
}

// Forward sends a guest's request to the system, and the response to the guest.
func (u *Upstream) Forward(w http.ResponseWriter, r *http.Request, x *Exchange) {
	if strings.EqualFold(r.Method, http.MethodConnect) || strings.EqualFold(r.Method, http.MethodTrace) {
		Refuse(w, r, refusal(http.StatusMethodNotAllowed, "connections do not support the method %s", r.Method))
		return
	}
	if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
		r.Header.Del("Upgrade") // the request then continues without another protocol
	}
	_ = http.NewResponseController(w).EnableFullDuplex() // HTTP/1 supports it
	t := &trip{Upstream: u, x: x, guest: r}
	var proxy httputil.ReverseProxy
	proxy = httputil.ReverseProxy{
		Rewrite:       keepRequest,
		Transport:     t,
		FlushInterval: -1, // pass on what arrives
		BufferPool:    &copyBuffers,
		ErrorLog:      slog.NewLogLogger(u.log.Handler(), slog.LevelDebug),
		ModifyResponse: func(resp *http.Response) error {
			w.Header()["Content-Type"] = nil // or the server guesses one if the system has sent none
			if x.Adapt != nil {
				x.Adapt(resp)
			}
			if err := t.redact(resp); err != nil {
				return err
			}
			t.keepReason(resp)
			if isBuffered(resp) {
				proxy.FlushInterval = 0 // so the headers and the body wake the guest only once
			}
			if !t.ended.Load() && resp.StatusCode != http.StatusSwitchingProtocols {
				closeAfter(resp.Header)
			}
			return nil
		},
		ErrorHandler: u.fail,
	}
	defer t.explainAbort(w) // the proxy panics if it cannot read the body
	proxy.ServeHTTP(w, r)
}

var copyBuffers bufferPool

// bufferPool implements httputil.BufferPool.
type bufferPool struct{ pool sync.Pool }

type copyBuffer = [32 << 10]byte

// Get implements httputil.BufferPool.
func (p *bufferPool) Get() []byte {
	if b, ok := p.pool.Get().(*copyBuffer); ok {
		return b[:]
	}
	return new(copyBuffer)[:]
}

// Put implements httputil.BufferPool.
func (p *bufferPool) Put(b []byte) { p.pool.Put((*copyBuffer)(b)) }

// keepRequest restores what a reverse proxy removes from a request.
func keepRequest(p *httputil.ProxyRequest) {
	p.Out.URL.RawQuery = p.In.URL.RawQuery
	for _, name := range []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Proto"} { // X-Forwarded-Host could lead to another host
		if values, ok := p.In.Header[name]; ok {
			p.Out.Header[name] = values
		}
	}
}

// closeAfter ends the stream after a response that comes before the end of the request.
// The server of net/http cannot read another request then.
func closeAfter(h http.Header) { h.Set("Connection", "close") }

// trip sends one request. It changes the request as the last step, so that the guest's
// headers cannot remove those of the connection.
type trip struct {
	*Upstream
	x     *Exchange
	guest *http.Request
	ended atomic.Bool // the body of the guest's request was read to its end
	// withheld is the response whose body has ended before a credential, or nil.
	withheld *http.Response
}

// RoundTrip implements http.RoundTripper.
func (t *trip) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := t.readBody(r); err != nil {
		return nil, err
	}
	if err := t.x.Prepare(r); err != nil {
		return nil, err
	}
	hints := &httptrace.ClientTrace{Got1xxResponse: func(_ int, h textproto.MIMEHeader) error {
		t.x.Hidden.Header(http.Header(h)) // before the proxy passes them on
		return nil
	}}
	ctx, span := StartSpan(r)
	resp, err := t.transport.RoundTrip(r.WithContext(httptrace.WithClientTrace(ctx, hints)))
	span.End(resp, err)
	return resp, err
}

// readBody reads a small body, and lets the trailers of others follow.
func (t *trip) readBody(r *http.Request) error {
	if r.Body == nil {
		if r.Header.Get("Content-Length") != "" { // net/http would leave it out for methods such as DELETE
			r.Body, r.TransferEncoding = http.NoBody, []string{"identity"}
		}
		t.ended.Store(true)
		return nil
	}
	r.Body = &guestBody{r.Body, t, r.Trailer}
	if r.ContentLength < 0 || r.ContentLength > repeatable || r.Header.Get("Expect") != "" {
		return nil
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
	r.Body, err = r.GetBody()
	return err
}

// guestBody is the body of the guest's request. At its end, it copies the trailers, which
// arrive after the body.
type guestBody struct {
	io.ReadCloser
	t        *trip
	trailers http.Header
}

// Read implements io.Reader.
func (b *guestBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		for name := range b.trailers { // order: each trailer is copied alone
			b.trailers[name] = b.t.guest.Trailer[name]
		}
		b.t.ended.Store(true)
	} else if err != nil {
		err = failure(http.StatusBadRequest, "the body of the request is broken: %v", err)
	}
	return n, err
}

// Refusal is an error that the guest receives with its own status.
type Refusal struct {
	Status  int
	Message string
	// Transient marks a failure that can also happen without Windrow, and that the task may therefore handle.
	// All other refusals fail the attempt: see connect.Refuse.
	Transient bool
}

// Error implements error.
func (r *Refusal) Error() string { return r.Message }

func refusal(status int, format string, args ...any) error {
	return &Refusal{Status: status, Message: fmt.Sprintf(format, args...)}
}

func failure(status int, format string, args ...any) error {
	return &Refusal{Status: status, Message: fmt.Sprintf(format, args...), Transient: true}
}

// Refuse answers a request that the host does not forward.
func Refuse(w http.ResponseWriter, r *http.Request, err error) {
	status := http.StatusBadGateway
	if refused, ok := errors.AsType[*Refusal](err); ok {
		status = refused.Status
		if !refused.Transient {
			connect.Refuse(guestOf(r), refused.Message)
		}
	}
	http.Error(w, "windrow: "+err.Error(), status)
}

// closedIdle is the text of an error that net/http does not export. It also means that the
// system closed a new connection.
const closedIdle = "http: server closed idle connection"

// fail ends the stream of a request to which the system did not respond, so that the guest's client
// reports a connection error. Unless the system has closed the connection itself, the reason takes the
// place of the status line, which most clients quote in their error.
func (u *Upstream) fail(w http.ResponseWriter, r *http.Request, err error) {
	if _, ok := errors.AsType[*Refusal](err); ok {
		closeAfter(w.Header())
		Refuse(w, r, err)
		return
	}
	if r.Context().Err() != nil {
		panic(http.ErrAbortHandler) // the guest has left
	}
	u.log.Warn("the connection's system is unreachable", "connection", u.name, "err", err)
	connect.RefuseIfDenied(guestOf(r), u.name, err)
	guest, _, hijackErr := http.NewResponseController(w).Hijack()
	if hijackErr != nil {
		panic(http.ErrAbortHandler)
	}
	defer guest.Close()
	if !connect.IsClosed(err) && !strings.HasSuffix(err.Error(), closedIdle) {
		_, _ = fmt.Fprintf(guest, "windrow: connection %s: %s\r\n\r\n", u.name, connect.Explain(err).Message)
	}
}

// Span is the span of a request to an external system.
type Span struct{ span *tracing.Span }

// StartSpan starts the span of a request. The system can continue the trace, unless the guest has
// sent it another place. The span has neither path nor query, because they can contain arguments.
func StartSpan(r *http.Request) (context.Context, Span) {
	ctx, span := tracing.Start(r.Context(), tracing.Client, r.Method,
		tracing.String(tracing.HTTPMethod, r.Method), tracing.String(tracing.ServerAddress, r.URL.Hostname()))
	if span != nil && r.Header.Get("Traceparent") == "" {
		tracing.Of(ctx).Each(r.Header.Set)
	}
	return ctx, Span{span}
}

// End ends the span when the header of the response has arrived, or with an error.
func (s Span) End(resp *http.Response, err error) {
	if err == nil {
		s.span.Set(tracing.Int(tracing.HTTPStatus, resp.StatusCode))
		if resp.StatusCode >= http.StatusBadRequest {
			s.span.Fail(strconv.Itoa(resp.StatusCode))
		}
	}
	s.span.EndWith(err)
}
