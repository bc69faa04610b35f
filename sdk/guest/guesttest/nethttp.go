package guesttest

import (
	"bufio"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"

	"github.com/windrow-dev/windrow/sdk/guest/internal/running"
)

// While a task runs, http.DefaultTransport reaches only the task's connections, as on a node.
func init() { //nolint:gochecknoinits // later, it would race with the requests of other tests
	if t, ok := http.DefaultTransport.(*http.Transport); ok {
		t.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{} // HTTP/2 would register "https", too
		ofTasks := taskTransport{&http.Transport{DialContext: running.Dial, DialTLSContext: running.DialTLS, DisableKeepAlives: true}}
		t.RegisterProtocol("http", ofTasks)
		t.RegisterProtocol("https", ofTasks)
	}
}

type taskTransport struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (t taskTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if _, err := running.Find(r.Context()); errors.Is(err, running.ErrNone) {
		return nil, http.ErrSkipAltProtocol
	}
	return t.next.RoundTrip(r)
}

// HTTP sets handlers for the requests that a task makes with Context.HTTP or with net/http. A key is the name of a
// connection, or the host of the URLs without a port.
func HTTP(connections map[string]http.Handler) Option {
	dialers := map[string]func() (net.Conn, error){}
	for name, handler := range connections {
		dialers[name] = func() (net.Conn, error) {
			client, server := net.Pipe()
			go serveOne(server, handler)
			return client, nil
		}
	}
	return func(h *host) {
		Dial(dialers)(h)
		answerHTTP(connections)(h)
	}
}

// serveOne answers one request, and closes the connection.
func serveOne(conn net.Conn, handler http.Handler) {
	defer conn.Close()
	r, err := http.ReadRequest(bufio.NewReader(conn))
	if err != nil {
		return
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	_, _ = io.Copy(io.Discard, r.Body)
	response := w.Result()
	defer response.Body.Close()
	response.Request, response.Close = r, true
	_ = response.Write(conn) // the client sees the error, too
}
