package connect_test

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// sessionMemory is the budget for the buffers of a session and of its login.
const sessionMemory = 4 << 20

// FuzzSession lets a tenant choose everything: the settings of a connection, the bytes of the guest, and those of the system.
// The session must end, and stay within its memory.
func FuzzSession(f *testing.F) {
	const signed = "POST /b/k?a=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Credential=k/20270131/eu-west-1/sts/aws4_request,\r\nContent-Length: 999999999\r\n\r\nAction="
	const huge = "HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n\r\n{"
	names := []string{"aws", "http", "mysql", "postgres", "redis", "smtp", "tcp"}
	for _, x := range []struct{ protocol, extra, guest, system string }{
		{"aws", `{}`, signed, huge},
		{"aws", `{"role_arn": "arn:aws:iam::123456789012:role/x"}`, requests["aws"], huge + "<a><a>"},
		{"http", `{"query": {"key": "sesame"}}`, requests["http"], huge},
		{"http", `{"keyfile_dict": "{}"}`, requests["http"], ""},
		{"mysql", `{}`, requests["mysql"] + "\xff\xff\xff\x00\x03", string(new(packets).add([]byte(mysqlGreeting)...).b) + "\xff\xff\xff\x02"},
		{"postgres", `{}`, requests["postgres"] + "Q\x7f\xff\xff\xff", "R\x00\x00\x00\x08\x00\x00\x00\x00" + ready + "S\x7f\xff\xff\xff"},
		{"postgres", `{}`, requests["postgres"], "E\x7f\xff\xff\xff"},
		{"redis", `{}`, "*2147483647\r\n$6\r\nCONFIG\r\n$2147483647\r\n", "+OK\r\n+OK\r\n$2147483647\r\n"},
		{"smtp", `{"tls": "none"}`, "EHLO x\r\nAUTH LOGIN\r\na\r\nb\r\nMAIL FROM:<a>\r\nDATA\r\n.\r\n", "220 a\r\n250-a\r\n250 AUTH PLAIN\r\n235 a\r\n250 a\r\n354 a\r\n250-a"},
		{"tcp", `{}`, abi.TLSRequest + abi.TLSRequire + " x\n", "\x16\x03\x03\x00\x04\x02\xff\xff\xff"},
	} {
		f.Add(uint8(slices.Index(names, x.protocol)), x.extra, x.guest, x.system)
	}
	f.Fuzz(func(t *testing.T, protocol uint8, extra, guest, system string) {
		var settings map[string]json.RawMessage
		_ = json.Unmarshal([]byte(extra), &settings)
		delete(settings, "endpoint_url") // so that nothing leaves this machine
		delete(settings, "token_url")
		to := brokenSystem(t, func(c net.Conn) {
			go func() {
				_, _ = io.WriteString(c, system)
				_ = c.(*net.TCPConn).CloseWrite()
				_, _ = io.Copy(io.Discard, c)
				_ = c.Close()
			}()
		})
		maps.Copy(to.Extra, settings)
		name := names[int(protocol)%len(names)]
		peakmem.Check(t, sessionMemory+64*int64(len(extra)+len(guest)+len(system)), func() { sendAll(t, protocols(t, loopback)[name], to, guest) })
	})
}

// sendAll sends a text to a new session, and reads its answers for some time. Only the coverage depends on that time.
func sendAll(t *testing.T, p connect.Protocol, to *connect.Target, text string) {
	s, err := p.Open(t.Context(), to)
	if err != nil {
		return
	}
	guest, host := net.Pipe()
	_ = guest.SetDeadline(time.Now().Add(50 * time.Millisecond))
	ctx, end := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() { _ = s.Serve(ctx, host) })
	work.Go(func() { _, _ = io.WriteString(guest, text) })
	_, _ = io.Copy(io.Discard, guest)
	_ = guest.Close()
	end()
	work.Wait()
}
