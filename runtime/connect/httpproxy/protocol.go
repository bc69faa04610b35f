// Package httpproxy lets guests use their own HTTP clients for connections of type http.
// The guest speaks HTTP/1.1 on its stream. The host adds the credentials and forwards
// each request to the system. Bodies of any size are streamed in both directions.
package httpproxy

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/runtime/connect"
)

// Protocol implements connect.Protocol.
type Protocol struct{ upstreams *Upstreams[*Login] }

// New returns a Protocol.
func New(o connect.Options) *Protocol {
	return &Protocol{NewUpstreams(o.Guard, o.Log, NewHTTPLogin)}
}

// Close implements connect.Protocol.
func (p *Protocol) Close() error {
	p.upstreams.Close()
	return nil
}

// Open implements connect.Protocol. It fails if the system is down.
func (p *Protocol) Open(ctx context.Context, to *connect.Target) (connect.Session, error) {
	base, err := url.Parse(to.BaseURL)
	if err != nil || base.Host == "" {
		return nil, &connect.Error{Kind: connect.Denied, Message: "the base_url of the connection is not a valid URL"}
	}
	up, login, err := p.upstreams.Get(to)
	if err != nil {
		return nil, err
	}
	release, err := up.early.reach(ctx, base)
	if err != nil {
		return nil, err
	}
	return &session{to: to, base: base, up: up, login: login, release: release}, nil
}

type session struct {
	to      *connect.Target
	base    *url.URL
	up      *Upstream
	login   *Login
	release func() // ends what Open has prepared
}

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	defer s.release()
	return Serve(ctx, guest, s, s.up.log)
}

// ServeHTTP forwards a request of the guest.
func (s *session) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	target, byName, err := s.locate(r)
	if err != nil {
		Refuse(w, r, err)
		return
	}
	x := &Exchange{}
	x.Prepare = func(out *http.Request) (err error) {
		out.URL, out.Host = new(*target), ""
		acceptEncoding(out.Header)
		for name := range out.Trailer { // order: each trailer is checked alone
			if isSet(s.to, name) {
				delete(out.Trailer, name)
			}
		}
		x.Hidden, err = s.login.Authorize(out)
		return err
	}
	x.Adapt = func(resp *http.Response) {
		s.login.Observe(resp)
		if byName {
			s.relocate(resp.Header, target)
		}
	}
	s.up.Forward(w, r, x)
}

// locate returns the URL in the system that a request is for. A guest that uses the name
// of the connection as the host sends a path below the connection's URL. One that uses
// the real host sends the whole path.
func (s *session) locate(r *http.Request) (target *url.URL, byName bool, err error) {
	path := r.URL.EscapedPath()
	if path != "" && path[0] != '/' {
		return nil, false, refusal(http.StatusBadRequest, "connections do not support requests for %q", path)
	}
	if r.URL.RawQuery != "" {
		path += "?" + r.URL.RawQuery
	}
	switch host := HostName(r.Host); {
	case strings.EqualFold(host, s.base.Hostname()):
		start := strings.TrimSuffix(s.base.EscapedPath(), "/")
		rest, ok := strings.CutPrefix(path, start)
		if !ok || rest != "" && rest[0] != '/' && rest[0] != '?' {
			shown := s.login.hidden.Bytes([]byte(s.to.BaseURL)) // that of a webhook is its credential
			return nil, false, refusal(http.StatusForbidden, "connection %s allows only URLs that start with %s", s.to.Name, shown)
		}
		path = rest
	case strings.EqualFold(host, s.to.Name):
		byName = true
		if s.to.IsWebhook && path == "/" {
			path = ""
		}
	default:
		return nil, false, refusal(http.StatusMisdirectedRequest, "connection %s leads to %s, not to %.200q", s.to.Name, s.base.Host, host)
	}
	target, err = Below(s.to.BaseURL, path)
	if err != nil {
		err = refusal(http.StatusForbidden, "connection %s: %s", s.to.Name, err)
	}
	return target, byName, err
}

// relocate changes the target of a redirect for a guest that uses the name of the
// connection as the host. Below the connection's URL, the target becomes a path that this
// guest can use. Others become full URLs.
func (s *session) relocate(h http.Header, from *url.URL) {
	to, err := from.Parse(h.Get("Location"))
	if err != nil || h.Get("Location") == "" {
		return
	}
	start := strings.TrimSuffix(s.base.EscapedPath(), "/")
	rest, below := strings.CutPrefix(to.EscapedPath(), start)
	if to.Scheme == s.base.Scheme && to.Host == s.base.Host && below && strings.HasPrefix(rest, "/") {
		to = &url.URL{Path: rest, RawQuery: to.RawQuery, Fragment: to.Fragment}
		if plain, err := url.PathUnescape(rest); err == nil {
			to.Path, to.RawPath = plain, rest
		}
	}
	h.Set("Location", to.String())
}

// acceptEncoding lets the system compress only what the host can read, because the host
// looks for credentials in texts. The host accepts gzip for itself.
func acceptEncoding(h http.Header) {
	if strings.Contains(h.Get("Accept-Encoding"), "gzip") {
		h.Del("Accept-Encoding")
	} else {
		h.Set("Accept-Encoding", "identity")
	}
}

// HostName returns the host of a Host header, without its port.
func HostName(host string) string {
	return (&url.URL{Host: host}).Hostname()
}

// Test implements connect.Tester. It requests the connection's URL.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, to.BaseURL, nil)
	if err != nil {
		return connect.Status{}, errors.New("base_url is not a valid URL")
	}
	up, login, err := p.upstreams.ForTest(to)
	if err == nil {
		_, err = login.Authorize(r)
	}
	if err != nil {
		return connect.Status{}, err
	}
	resp, err := up.Send(r)
	if err != nil {
		return connect.Status{}, err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode == http.StatusUnauthorized, resp.StatusCode == http.StatusForbidden:
		return connect.Status{}, fmt.Errorf("the system refuses the credentials with status %s: check token, login, password and headers", resp.Status)
	case resp.StatusCode >= http.StatusInternalServerError:
		return connect.Status{}, fmt.Errorf("the system responds with status %s", resp.Status)
	}
	return connect.Status{Version: resp.Proto + ", status " + resp.Status, TLS: resp.TLS != nil}, nil
}

const (
	// idleLimit is the time after which the host closes a stream without requests. The
	// guest's client then opens a new one.
	idleLimit = 5 * time.Minute
	// headerBytes limits the headers of a request or response.
	headerBytes = 64 << 10
)

// Serve serves HTTP on one stream until the guest or ctx ends it.
func Serve(ctx context.Context, guest net.Conn, h http.Handler, log *slog.Logger) error {
	conn := &reasonConn{Conn: guest}
	l := &single{conn: conn, ended: make(chan struct{})}
	var taken atomic.Bool // by a protocol such as WebSocket
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			defer func() {
				if taken.Load() {
					_ = l.Close()
				}
			}()
			h.ServeHTTP(w, r)
		}),
		ReadHeaderTimeout:            idleLimit,
		IdleTimeout:                  idleLimit,
		MaxHeaderBytes:               headerBytes,
		DisableGeneralOptionsHandler: true,
		ErrorLog:                     slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		BaseContext:                  func(net.Listener) context.Context { return context.WithValue(ctx, guestKey{}, conn) },
		ConnState: func(_ net.Conn, state http.ConnState) {
			switch state {
			case http.StateClosed:
				_ = l.Close()
			case http.StateHijacked:
				taken.Store(true)
			default:
			}
		},
	}
	defer context.AfterFunc(ctx, func() { _ = guest.Close() })()
	_ = server.Serve(l) // ends when the listener is closed
	_ = guest.Close()
	return nil
}

// guestKey is the key of the guest's stream in the context of a request.
type guestKey struct{}

// guestOf returns the stream on which a request has arrived.
func guestOf(r *http.Request) net.Conn {
	if c, ok := r.Context().Value(guestKey{}).(*reasonConn); ok {
		return c.Conn
	}
	return nil
}

// single is a listener with one connection. Accept then waits until the connection is no
// longer used.
type single struct {
	conn  net.Conn
	taken bool // only Accept uses it
	once  sync.Once
	ended chan struct{}
}

// Accept implements net.Listener.
func (l *single) Accept() (net.Conn, error) {
	if !l.taken {
		l.taken = true
		return l.conn, nil
	}
	<-l.ended
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (l *single) Close() error {
	l.once.Do(func() { close(l.ended) })
	return nil
}

// Addr implements net.Listener.
func (l *single) Addr() net.Addr { return l.conn.LocalAddr() }
