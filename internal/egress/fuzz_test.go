package egress

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/peakmem"
)

// FuzzLookUp verifies that no URL passes the checks with an address that is not public.
func FuzzLookUp(f *testing.F) {
	for _, s := range []string{"http://93.184.1.1", "https://[::ffff:10.0.0.1%25eth0]:1", "http://0x7f.1", "http://localhost.:80", "http://a@b:99999"} {
		f.Add(s)
	}
	g := &Guard{Network: Network{Resolver: &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.ErrUnsupported
	}}}}
	f.Fuzz(func(t *testing.T, text string) {
		peakmem.Check(t, 1<<20+16*int64(len(text)), func() {
			u, err := url.Parse(text)
			if err != nil || g.CheckTarget(u) != nil {
				return
			}
			list, _ := g.lookUp(t.Context(), addressOf(u))
			for _, to := range list {
				if !to.Addr().IsGlobalUnicast() || to.Addr().IsPrivate() {
					t.Errorf("%q leads to %s", text, to)
				}
			}
		})
	})
}

// recorded is a proxy whose response is known.
type recorded struct {
	net.Conn
	response io.Reader
}

func (r recorded) Read(p []byte) (int, error)  { return r.response.Read(p) }
func (r recorded) Write(p []byte) (int, error) { return len(p), nil }

// FuzzAskProxy verifies that the memory for the response of a proxy is limited, and that the tunnel loses no byte.
func FuzzAskProxy(f *testing.F) {
	f.Add("HTTP/1.1 200 OK\r\n", "", uint16(0))
	f.Add("HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n", "a:\r\n", uint16(20_000))
	f.Fuzz(func(t *testing.T, start, header string, repeat uint16) {
		const tunnel = "bytes of the system"
		text := start + strings.Repeat(header[:min(len(header), 100)], int(repeat)) + "\r\n\r\n" + tunnel
		peakmem.Check(t, 64*headerBytes, func() {
			response := strings.NewReader(text)
			if askProxy(recorded{response: response}, nil, netip.MustParseAddrPort("93.184.1.1:443")) == nil && response.Len() < len(tunnel) {
				t.Errorf("only %d bytes of the tunnel are left", response.Len())
			}
		})
	})
}
