package workernode

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"time"

	"github.com/windrow-dev/windrow/internal/connlimit"
)

// connKey is the context key for the connection of a request.
type connKey struct{}

// NewHTTPServer returns a server with at most so many connections. A worker cannot check
// tokens, so any connection gives way to new ones until its whole request has arrived.
func NewHTTPServer(h http.Handler, limit int) *http.Server {
	conns := connlimit.New(limit, max(limit/2, 1))
	return &http.Server{
		ReadHeaderTimeout: 15 * time.Second, IdleTimeout: 2 * time.Minute,
		ConnContext: func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) },
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			c, _ := r.Context().Value(connKey{}).(net.Conn)
			r = r.WithContext(r.Context()) // a copy: the server needs its own body for Expect: 100-continue
			limitBody(w, r, bodyTime(r), func() { conns.Busy(c) })
			h.ServeHTTP(w, r)
		}),
		ConnState: func(c net.Conn, state http.ConnState) {
			switch state {
			case http.StateNew:
				conns.Opened(c)
			case http.StateActive:
				conns.Receives(c)
			case http.StateIdle:
				conns.Waits(c)
			case http.StateHijacked, http.StateClosed:
				conns.Closed(c)
			}
		},
	}
}

// Time limits for receiving a body, as on a server.
const (
	smallBody     = 64 << 10
	smallBodyTime = 15 * time.Second
	largeBodyTime = 10 * time.Minute
)

func bodyTime(r *http.Request) time.Duration {
	if r.ContentLength >= 0 && r.ContentLength <= smallBody {
		return smallBodyTime
	}
	return largeBodyTime
}

// limitBody limits the time for receiving the body. The response can take longer.
// It calls arrived when the whole request is there.
func limitBody(w http.ResponseWriter, r *http.Request, limit time.Duration, arrived func()) {
	if r.Body == nil || r.Body == http.NoBody {
		arrived()
		return
	}
	c := http.NewResponseController(w)
	if c.SetReadDeadline(time.Now().Add(limit)) != nil {
		return // the connection is closed
	}
	r.Body = &timedBody{ReadCloser: r.Body, control: c, arrived: arrived}
}

// timedBody removes the time limit after the whole body has arrived.
type timedBody struct {
	io.ReadCloser
	control *http.ResponseController
	arrived func()
}

// Read implements io.Reader.
func (b *timedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, io.EOF) {
		_ = b.control.SetReadDeadline(time.Time{})
		b.arrived()
	}
	return n, err
}
