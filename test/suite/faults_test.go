package suite

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// faultyServer passes requests on to a server, and causes a fault for each of
// the first ones:
//
//   - "hang up" closes the connection before the server sees the request.
//   - "lose the response" closes it after the server has processed the request.
//   - "cut the response" and "cut the stream" close it in the middle.
//   - "do not wait" lets the server answer immediately, although the task is
//     not finished.
//   - "redirect" sends the client to the same address again.
//   - "bad gateway" is the page of a proxy.
//   - All others are codes of errors. The server does not see the request, except
//     for "unknown_outcome".
type faultyServer struct {
	target string
	mu     sync.Mutex
	faults []string
}

// downServer is an address without a server. The port of a closed server would not do, because
// the system gives it to the next one.
const downServer = "http://127.0.0.1:4"

// faultyServers starts the servers of a case and returns their addresses.
func faultyServers(t *testing.T, target string, c clientCase) []string {
	t.Helper()
	s := httptest.NewServer(&faultyServer{target: target, faults: c.Faults})
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	var servers []string
	for _, state := range c.Servers {
		servers = append(servers, map[string]string{"up": s.URL, "down": downServer}[state])
	}
	if servers == nil {
		servers = []string{s.URL}
	}
	return servers
}

func (s *faultyServer) next() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.faults) == 0 {
		return ""
	}
	fault := s.faults[0]
	s.faults = s.faults[1:]
	return fault
}

func (s *faultyServer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	fault := s.next()
	switch fault {
	case "", "cut the stream":
		s.pass(w, r, fault != "")
	case "do not wait":
		q := r.URL.Query()
		q.Del("wait")
		r.URL.RawQuery = q.Encode()
		s.pass(w, r, false)
	case "hang up":
		panic(http.ErrAbortHandler)
	case "lose the response":
		s.pass(httptest.NewRecorder(), r, false)
		panic(http.ErrAbortHandler)
	case "cut the response":
		whole := httptest.NewRecorder()
		s.pass(whole, r, false)
		w.Header().Set("Content-Length", fmt.Sprint(whole.Body.Len()))
		_, _ = w.Write(whole.Body.Bytes()[:whole.Body.Len()/2]) // the client can be gone
		panic(http.ErrAbortHandler)
	case "redirect":
		w.Header().Set("Location", r.URL.RequestURI())
		w.WriteHeader(http.StatusTemporaryRedirect)
	case "bad gateway":
		http.Error(w, "<html>Bad gateway</html>", http.StatusBadGateway)
	default:
		status := http.StatusServiceUnavailable
		if fault == wire.CodeUnknownOutcome {
			s.pass(httptest.NewRecorder(), r, false)
			status = http.StatusGatewayTimeout
		}
		w.Header().Set("Content-Type", wire.TypeProblem)
		w.WriteHeader(status)
		fmt.Fprintf(w, `{"status": %d, "code": %q, "title": "Title", "detail": "What to do."}`, status, fault)
	}
}

// pass sends a request to the server and the response to the client. With cut,
// it closes the connection after the first message of a stream.
func (s *faultyServer) pass(w http.ResponseWriter, r *http.Request, cut bool) {
	ask, err := http.NewRequestWithContext(r.Context(), r.Method, s.target+r.URL.RequestURI(), r.Body)
	if err != nil {
		panic(err)
	}
	ask.Header, ask.ContentLength = r.Header, r.ContentLength
	resp, err := http.DefaultTransport.RoundTrip(ask)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	defer resp.Body.Close()
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	part := make([]byte, 1<<16)
	for {
		n, err := resp.Body.Read(part)
		message, _, found := bytes.Cut(part[:n], []byte("\n\n"))
		if cut && found {
			_, _ = w.Write(append(message, "\n\n"...)) // the client can be gone
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
		_, _ = w.Write(part[:n])
		_ = http.NewResponseController(w).Flush()
		if err == io.EOF {
			return
		}
		if err != nil {
			panic(http.ErrAbortHandler)
		}
	}
}
