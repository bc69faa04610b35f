package tcp

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// fetch requests a page as a guest does. With a request for TLS, it returns the answer to that first.
func fetch(t *testing.T, guard *egress.Guard, host string, port int, askTLS string) string {
	t.Helper()
	began := time.Now()
	s, err := OpenPublic(t.Context(), guard, host, port)
	if d, ok := s.(*dialing); ok && time.Since(began) >= connect.DownWithin { // on a busy machine, the error can come later
		if <-d.done; d.err != nil {
			d.cancel()
			err = connect.ExplainPublic(host, d.err)
		}
	}
	if err != nil {
		return err.Error()
	}
	guest, end := net.Pipe()
	done := make(chan struct{})
	go func() { defer close(done); _ = s.Serve(t.Context(), end) }()
	defer func() { _ = guest.Close(); <-done }()
	in := bufio.NewReader(guest)
	if askTLS != "" {
		_, _ = io.WriteString(guest, abi.TLSRequest+askTLS+"\n")
		if answer, _ := in.ReadString('\n'); answer != abi.TLSAnswer+abi.TLSDone+"\n" {
			return answer
		}
	}
	_, _ = io.WriteString(guest, "GET / HTTP/1.0\r\n\r\n")
	page, _ := io.ReadAll(in)
	return string(page)
}

var scheme = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
	_, _ = io.WriteString(w, map[bool]string{true: "with TLS", false: "plain"}[r.TLS != nil])
})

func TestOpenPublic_startsTLSOnRequest(t *testing.T) {
	internet := egresstest.New(t)
	internet.Name("other.example", internet.Serve("shop.example", scheme))
	guard := &egress.Guard{Network: internet.Network()}
	for _, x := range []struct {
		host      string
		port      int
		ask, want string
	}{
		{"shop.example", 80, "", "plain"},
		{"shop.example", 443, "verify shop.example", "with TLS"},
		{"shop.example", 8443, "verify ", "with TLS"},
		{"other.example", 443, "verify other.example", "certificate x509: certificate is valid for shop.example"},
		{"other.example", 443, "unknown other.example", "certificate x509"},
		{"other.example", 443, "require other.example", "with TLS"},
		{"shop.example", 80, "verify shop.example", "failed tls: first record"},
		{"shop.example", 81, "", "shop.example refused the connection"},
		{"none.example", 80, "", "the host name none.example is unknown"},
	} {
		if got := fetch(t, guard, x.host, x.port, x.ask); !strings.Contains(got, x.want) {
			t.Errorf("%+v: %q", x, got)
		}
	}
	guard.Roots = nil
	if got := fetch(t, guard, "shop.example", 443, "verify "); !strings.Contains(got, "certificate x509") {
		t.Errorf("an unknown authority gives %q", got)
	}
}

func TestOpenPublic_reachesOnlyPublicAddresses(t *testing.T) {
	internet := egresstest.New(t)
	internet.Name("shop.example", internet.Serve("shop.example", scheme), "127.0.0.1")
	guard := &egress.Guard{Network: internet.Network()}
	if first, second := fetch(t, guard, "shop.example", 80, ""), fetch(t, guard, "shop.example", 80, ""); !strings.HasSuffix(first, "plain") ||
		!strings.Contains(second, "not a public address") {
		t.Errorf("with a changing DNS answer: %q, then %q", first, second)
	}
	for _, address := range []string{"127.0.0.1", "0.0.0.0", "10.1.2.3", "169.254.169.254", "168.63.129.16", "100.100.100.200", "::1", "fd00:ec2::254",
		"::ffff:127.0.0.1", "::ffff:169.254.169.254", "64:ff9b::a9fe:a9fe", "64:ff9b:1::a00:1", "2002:a9fe:a9fe::"} {
		internet.Name("evil.example", address)
		for _, host := range []string{address, "evil.example"} {
			// A machine without IPv6 fails before the check.
			if got := fetch(t, guard, host, 80, ""); got != host+" is not a public address: a system in a private network needs a connection" && got != host+" is unreachable" {
				t.Errorf("%s as %s: %q", address, host, got)
			}
		}
	}
	if got := internet.Connected(); len(got) != 1 {
		t.Errorf("connected to %v", got)
	}
}

func TestOpenPublic_doesNotWaitForASlowHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard := &egress.Guard{Network: egress.Network{Dial: func(ctx context.Context, _ *net.Dialer, _ string) (net.Conn, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}}}
		s, err := OpenPublic(t.Context(), guard, "slow.example", 443)
		if err != nil || connect.IsSecure(s) {
			t.Fatalf("%v, %v", s, err)
		}
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		_, host := net.Pipe()
		end := &guestEnd{Conn: host}
		if err := s.Serve(ended, end); !errors.Is(err, context.Canceled) || !end.reset {
			t.Errorf("%v, reset %v", err, end.reset)
		}
	})
}
