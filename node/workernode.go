package node

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/internal/connlimit"
	"github.com/windrow-dev/windrow/node/workernode"
)

// A node with the role worker has no state. It runs attempts for the servers, and
// forwards API requests to them.

// openServers finds the servers of the cluster.
func (n *Node) openServers(ctx context.Context) error {
	n.servers = workernode.NewServers(workernode.Config{Net: n.net, Log: n.log, Join: n.cfg.Join, Resolve: n.resolve, Explain: n.explain})
	if err := n.servers.Refresh(ctx); err != nil {
		n.log.Info("the cluster is not reachable yet", "err", err)
	}
	n.runUntilClose(ctx, "list of servers", n.servers.Follow)
	return nil
}

// openProxy serves HTTP by forwarding API requests to a server.
func (n *Node) openProxy(context.Context) error {
	tlsConfig, err := n.serverTLS()
	if err != nil {
		return err
	}
	transport, err := n.transport()
	if err != nil {
		return err
	}
	ln, err := n.parts.Network.Listen(n.cfg.HTTPAddr)
	if err != nil {
		return fmt.Errorf("listen for HTTP (--http-addr): %w", err)
	}
	n.own.add(ln.Addr())
	ln = connlimit.RetryAccept(ln, n.log)
	if tlsConfig != nil {
		ln = tls.NewListener(ln, tlsConfig)
	}
	proxy := &workernode.Proxy{Servers: n.servers, Log: n.log, Scheme: n.cfg.scheme(), Local: loopback(n.cfg.HTTPAddr), Insecure: n.cfg.Insecure,
		WriteMetrics: n.metrics.Write, WarmingUp: n.warmingUp}
	srv := workernode.NewHTTPServer(proxy.Forward(transport), connlimit.Share(connlimit.OpenFiles())/2) // each needs a second one to a server
	n.run(func() {
		if err := srv.Serve(ln); err != http.ErrServerClosed {
			n.fail(err)
		}
	})
	n.onCloseWithin("HTTP", func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, answerWithin)
		defer cancel()
		return srv.Shutdown(ctx)
	})
	n.log.Info("ready", "http", n.cfg.scheme()+"://"+ln.Addr().String(), "node", n.folder.NodeID(), "role", n.cfg.Role)
	return nil
}

// transport returns the transport for HTTP requests to servers. It reads --tls-ca for each
// connection, so that people can replace the authority without a restart.
func (n *Node) transport() (*http.Transport, error) {
	t := &http.Transport{MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute,
		TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12}}
	if n.cfg.TLSCA == "" {
		t.DialContext = func(ctx context.Context, _, addr string) (net.Conn, error) { return n.parts.Network.Dial(ctx, addr) }
		return t, nil
	}
	first, err := readAuthorities(n.cfg.TLSCA)
	if err != nil {
		return nil, err
	}
	var last atomic.Pointer[x509.CertPool] // of the last valid file, because somebody may be writing it
	last.Store(first)
	t.DialTLSContext = func(ctx context.Context, network, addr string) (net.Conn, error) {
		if roots, err := readAuthorities(n.cfg.TLSCA); err == nil {
			last.Store(roots)
		}
		d := tls.Dialer{Config: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: last.Load()}}
		return d.DialContext(ctx, network, addr)
	}
	return t, nil
}

func readAuthorities(name string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("read --tls-ca: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("--tls-ca %s contains no PEM certificate", name)
	}
	return roots, nil
}
