package node

import (
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/cluster/peer/peertest"
)

// TestTransport_usesAReplacedAuthority replaces the authority of a server while a worker node runs.
func TestTransport_usesAReplacedAuthority(t *testing.T) {
	old, next := peertest.NewAuthority(t), peertest.NewAuthority(t)
	files := next.Issue("127.0.0.1")
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, 0)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12}
	server.StartTLS()
	defer server.Close()

	name := filepath.Join(t.TempDir(), "ca.pem")
	write := func(text []byte) {
		t.Helper()
		if err := os.WriteFile(name, text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	read := func(name string) []byte {
		t.Helper()
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	write(read(old.File))
	transport, err := (&Node{cfg: Config{TLSCA: name}}).transport()
	if err != nil {
		t.Fatal(err)
	}
	defer transport.CloseIdleConnections()
	get := func() error {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
		if err != nil {
			return err
		}
		resp, err := transport.RoundTrip(req)
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, resp.Body)
		transport.CloseIdleConnections()
		return err
	}
	if err := get(); err == nil {
		t.Error("an unknown authority is accepted")
	}
	write(append(read(next.File), read(old.File)...))
	if err := get(); err != nil {
		t.Errorf("the new authority is refused: %v", err)
	}
	write(nil) // somebody is copying the file
	if err := get(); err != nil {
		t.Errorf("while the file is empty: %v", err)
	}
}
