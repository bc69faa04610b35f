package transfer

import (
	"context"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/windrow-dev/windrow/cluster/blob"
	"github.com/windrow-dev/windrow/cluster/peer"
)

// If a server accepts a stream but sends nothing, the call ends with the
// caller's context.
func TestSilentServer(t *testing.T) {
	here, there := listen(t, nil), listen(t, nil)
	taken := make(chan struct{})
	there.Handle(Kind, func(ctx context.Context, s peer.Stream) {
		if _, err := s.Recv(); err != nil {
			t.Error(err)
		}
		taken <- struct{}{}
		<-ctx.Done()
	})
	p := &Peers{Net: here}
	for name, ask := range map[string]func(context.Context) error{
		"push": func(ctx context.Context) error {
			return p.Push(ctx, there.Addr().String(), "sha256:x", 1, strings.NewReader("x"))
		},
		"fetch": func(ctx context.Context) error {
			_, err := p.Fetch(ctx, there.Addr().String(), "sha256:x")
			return err
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			<-taken
			cancel()
		}()
		if err := ask(ctx); err == nil {
			t.Errorf("%s: no error", name)
		}
		cancel()
	}
}

func listen(t *testing.T, network peer.Network) *peer.Net {
	t.Helper()
	n, err := peer.Listen(peer.Config{
		Addr: "127.0.0.1:0", NodeID: "n", Network: network, Log: slog.New(slog.DiscardHandler), TimeoutFactor: 20,
		Secrets: func() [][]byte { return [][]byte{make([]byte, peer.MinSecret)} }, Cluster: func() peer.ClusterID { return peer.ClusterID{} },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = n.Close() })
	return n
}

// uplink counts the bytes that a node sends on the connections that it opens.
type uplink struct {
	peer.TCP
	sent atomic.Int64
}

func (u *uplink) Dial(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := u.TCP.Dial(ctx, addr)
	return countedConn{conn, u}, err
}

type countedConn struct {
	net.Conn
	link *uplink
}

func (c countedConn) Write(p []byte) (int, error) {
	c.link.sent.Add(int64(len(p)))
	return c.Conn.Write(p)
}

// readable is a Policy that allows all pushes, and all fetches or none.
type readable bool

func (r readable) CanFetch(context.Context, string) bool { return bool(r) }
func (readable) AdmitPush(context.Context) error         { return nil }
func (readable) Pushed(Origin, blob.Info)                {}

func replicator(t *testing.T, peers *Peers) *blob.Replicator {
	t.Helper()
	local, err := blob.OpenStore(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	r := blob.NewReplicator(local, peers, 1<<30, slog.New(slog.DiscardHandler))
	t.Cleanup(r.Close)
	return r
}

func TestPush_ofAWorkerReachesAMajorityWithOneUpload(t *testing.T) {
	const size = 1 << 20
	for policy, uploads := range map[readable]int64{true: 1, false: 2} {
		nets := []*peer.Net{listen(t, nil), listen(t, nil)}
		addrs := []string{nets[0].Addr().String(), nets[1].Addr().String()}
		var servers []*blob.Replicator
		for i, n := range nets {
			server := replicator(t, &Peers{Net: n, Votes: func() bool { return true }, Addrs: func() []string { return []string{addrs[1-i]} }})
			n.Handle(Kind, func(ctx context.Context, s peer.Stream) { Serve(ctx, s, server, size, policy) })
			servers = append(servers, server)
		}
		var link uplink
		worker := replicator(t, &Peers{Net: listen(t, &link), Addrs: func() []string { return addrs }})
		for range 2 {
			info, err := worker.Put(t.Context(), strings.NewReader(strings.Repeat("x", size)), "", size)
			if err != nil || !servers[0].Local.Has(info.Digest) || !servers[1].Local.Has(info.Digest) {
				t.Fatalf("a server lacks the blob; error: %v", err)
			}
		}
		if got := link.sent.Load() / size; got != uploads {
			t.Errorf("a worker that can read blobs: %v; it has sent the content %d times, want %d", policy, got, uploads)
		}
	}
}
