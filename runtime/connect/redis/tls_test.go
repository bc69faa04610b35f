package redis

import (
	"crypto/tls"
	"encoding/json"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

func testTLS(t *testing.T, s *testservice.Server) {
	authority := testnode.NewAuthority(t)
	pair, err := tls.LoadX509KeyPair(authority.Issue("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", s.Addr())
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(server, c) }()
			go func() { _, _ = io.Copy(c, server) }()
		}
	}()
	ca, err := os.ReadFile(authority.File)
	if err != nil {
		t.Fatal(err)
	}
	to := target(s)
	to.Port = l.Addr().(*net.TCPAddr).Port
	to.Extra = map[string]json.RawMessage{"tls": json.RawMessage(`"verify"`)}
	to.Extra["ca"], _ = json.Marshal(string(ca))
	p := protocol(t)
	ids := map[string]bool{}
	for range 3 {
		a := begin(t, p, to)
		r := a.raw()
		ids[r.ask("CLIENT", "ID")] = true
		_ = r.Close()
		a.wait()
	}
	if len(ids) != 1 {
		t.Errorf("connections were not kept: %v", ids)
	}
	if status, err := p.Test(t.Context(), to); err != nil || !status.TLS || !strings.HasPrefix(status.Version, "Redis ") {
		t.Errorf("%+v, %v", status, err)
	}
	delete(to.Extra, "ca")
	if _, err := p.Test(t.Context(), to); err == nil || !strings.Contains(err.Error(), "certificate") {
		t.Errorf("unknown authority: %v", err)
	}
}
