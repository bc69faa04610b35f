package peer

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/internal/connlimit"
)

// Config configures a node's connections to other nodes.
type Config struct {
	Addr string // host:port to listen on
	// Advertise is the host:port to which other nodes connect. The default is
	// Addr.
	Advertise string
	NodeID    string // at most 255 bytes
	TLS       Files  // without TLS, every address must be loopback
	// Secrets returns the peer secrets, each at least MinSecret bytes. It is required
	// without TLS and unused with it. The node calls others with the first one that
	// they know, and accepts all. It is called for each connection, so that secrets can
	// be replaced while the node runs.
	Secrets func() [][]byte
	// Role is this node's role. Its certificate must allow it.
	Role    Role
	Log     *slog.Logger
	Cluster func() ClusterID // returns the node's cluster, or zero if it has none
	// Network opens the connections. The default is TCP.
	Network Network
	// TimeoutFactor multiplies the times after which a silent node counts as unreachable. 0 means 1.
	TimeoutFactor int
}

// Network opens connections. Addresses have the form host:port.
type Network interface {
	Listen(addr string) (net.Listener, error)
	Dial(ctx context.Context, addr string) (net.Conn, error)
}

// TCP is the network of this machine.
type TCP struct{}

// Listen implements Network.
func (TCP) Listen(addr string) (net.Listener, error) { return net.Listen("tcp", addr) }

// Dial implements Network.
func (TCP) Dial(ctx context.Context, addr string) (net.Conn, error) {
	dialer := net.Dialer{Control: limitUnsent}
	return dialer.DialContext(ctx, "tcp", addr)
}

// maxUnsent is the number of bytes that the kernel accepts ahead of the network. By default it takes megabytes, so on a
// slow link a write would return long before its data leaves, and say nothing about progress.
const maxUnsent = 64 << 10

func limitUnsent(_, _ string, conn syscall.RawConn) error {
	return conn.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent) // some emulated kernels lack it
	})
}

// Net handles all connections between this node and others. It has one
// listener, and up to two connections to each node that it has called.
type Net struct {
	cfg   Config
	log   *slog.Logger
	creds *credentials // nil without TLS, which allows only loopback addresses
	ln    net.Listener
	raft  *raftListener
	// greeting limits the accepted connections that have not finished the
	// handshake.
	greeting *connlimit.Limiter

	ctx    context.Context // ends when Close starts
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu      sync.Mutex
	closed  bool
	streams map[string]func(context.Context, Stream)
	calls   map[string]func(context.Context, []byte) ([]byte, error)
	access  map[string]Access
	// byWorkers holds the kinds of streams that workers serve.
	byWorkers map[string]bool
	conns     map[net.Conn]struct{} // accepted connections, which Close closes
	peerConns map[route]*peerConn
	warned    time.Time // used by mayWarn
}

// ErrClosed reports that this node is shutting down.
var ErrClosed = errors.New("node is shutting down")

// Listen opens the node's listener. Calls and streams are served once their
// handlers are registered. Until then they are refused, and callers retry.
func Listen(cfg Config) (*Net, error) {
	if cfg.Network == nil {
		cfg.Network = TCP{}
	}
	limit := min(maxGreeting, connlimit.OpenFiles()/8)
	n := &Net{
		cfg: cfg, log: cfg.Log,
		streams: map[string]func(context.Context, Stream){},
		calls:   map[string]func(context.Context, []byte) ([]byte, error){},
		access:  map[string]Access{callKind: ToWorkers}, byWorkers: map[string]bool{callKind: true},
		conns:     map[net.Conn]struct{}{},
		peerConns: map[route]*peerConn{},
		greeting:  connlimit.New(limit, limit/2),
	}
	if err := n.loadCredentials(); err != nil {
		return nil, err
	}
	ln, err := cfg.Network.Listen(cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("listen for other nodes: %w", err)
	}
	n.ln = connlimit.RetryAccept(ln, n.log)
	n.raft = newRaftListener(ln.Addr())
	n.ctx, n.cancel = context.WithCancel(context.Background())
	n.streams[callKind] = n.serveCalls
	n.work.Go(n.accept)
	return n, nil
}

// loadCredentials checks the peer secret or loads the TLS certificates.
func (n *Net) loadCredentials() error {
	if !n.cfg.TLS.Given() {
		if n.cfg.Secrets == nil || len(n.cfg.Secrets()) == 0 {
			return errors.New("nodes without TLS need a peer secret")
		}
		for _, secret := range n.cfg.Secrets() {
			if len(secret) < MinSecret {
				return fmt.Errorf("the peer secret has %d bytes, but nodes without TLS need at least %d", len(secret), MinSecret)
			}
		}
		return CheckPlain(n.cfg.Addr)
	}
	if err := n.checkTLS(); err != nil {
		return err
	}
	creds, err := openCredentials(n.cfg.TLS)
	if err != nil {
		return err
	}
	n.creds = creds
	return creds.checkRole(n.cfg.Role, n.log)
}

// Addr returns the address of the listener.
func (n *Net) Addr() net.Addr { return n.ln.Addr() }

// Handle registers the handler for a kind of stream. The stream is closed when
// serve returns. ctx ends when the node closes.
func (n *Net) Handle(kind string, serve func(ctx context.Context, s Stream)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.streams[kind] = serve
}

// HandleCall registers the handler for a method. The caller receives an error
// of type *Error unchanged, and the text of any other error. The handler's context
// ends when the reply is sent, unless the call times out or its connection breaks first.
func (n *Net) HandleCall(method string, answer func(ctx context.Context, request []byte) ([]byte, error)) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.calls[method] = answer
}

// Close closes all connections and waits for the handlers.
func (n *Net) Close() error {
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		n.work.Wait()
		return nil
	}
	n.closed = true
	n.cancel()
	err := n.ln.Close()
	for c := range n.conns {
		_ = c.Close()
	}
	links := n.peerConns
	n.peerConns = map[route]*peerConn{}
	n.mu.Unlock()
	for _, l := range links {
		l.close()
	}
	_ = n.raft.Close()
	n.work.Wait()
	return err
}

// maxGreeting is the limit of connections in the handshake, at most half of
// them from one address. A new connection replaces the oldest one, because
// nodes need only milliseconds.
const maxGreeting = 256

func (n *Net) accept() {
	for {
		conn, err := n.ln.Accept()
		if err != nil {
			return // the listener is closed
		}
		if !n.track(conn) {
			_ = conn.Close()
			return
		}
		n.greeting.Opened(conn)
		n.work.Go(func() { n.serve(conn) })
	}
}

func (n *Net) track(conn net.Conn) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return false
	}
	n.conns[conn] = struct{}{}
	return true
}

func (n *Net) forget(conn net.Conn) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.conns, conn)
}

// serve performs the handshake of an accepted connection and serves it. A Raft
// connection is passed to Raft's transport, which then owns it.
func (n *Net) serve(raw net.Conn) {
	defer n.forget(raw)
	conn, hello, role, err := n.identifyCaller(raw)
	n.greeting.Closed(raw)
	if err != nil {
		n.logRefusal(raw.RemoteAddr().String(), hello.node, err)
		_ = raw.Close()
		return
	}
	if hello.kind == raftStream {
		n.raft.offer(conn)
		return
	}
	n.serveSession(conn, hello.kind, identity{node: hello.node, cluster: hello.cluster, role: role, scope: peerScope(conn)})
}

// identifyCaller performs the handshake and returns the caller's preamble and
// role.
func (n *Net) identifyCaller(raw net.Conn) (net.Conn, preamble, Role, error) {
	rules := rules{own: n.cfg.Cluster()}
	if n.creds == nil {
		rules.secrets = n.cfg.Secrets()
		hello, err := receive(raw, rules)
		return raw, hello, RoleServer, err
	}
	conn, role, err := n.creds.server(raw)
	if err != nil {
		return raw, preamble{}, role, err
	}
	rules.role = role
	hello, err := receive(conn, rules)
	return conn, hello, role, err
}

// logRefusal logs a refused connection. If the operator can fix the cause, it
// logs a warning, at most once in warnEvery.
func (n *Net) logRefusal(remote, node string, err error) {
	advice := map[error]string{
		errNoRole:       "give every node a certificate with the name windrow://server or windrow://worker",
		errCallerSecret: "start all nodes with the same --peer-secret-file",
		errRaftWorker:   "give servers certificates with the name windrow://server",
	}
	for cause, fix := range advice {
		if errors.Is(err, cause) && n.mayWarn() {
			n.log.Warn("rejected a connection from another node", "remote", remote, "node", node, "err", err, "fix", fix)
			return
		}
	}
	n.log.Debug("rejected a connection from another node", "remote", remote, "node", node, "err", err)
}

// warnEvery prevents strangers from filling the log.
const warnEvery = 10 * time.Second

func (n *Net) mayWarn() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Since(n.warned) < warnEvery {
		return false
	}
	n.warned = time.Now()
	return true
}

// connect connects to addr for a kind of connection. The limit covers
// connecting, the TLS handshake and the greeting.
func (n *Net) connect(ctx context.Context, addr string, kind byte, limit time.Duration) (net.Conn, identity, error) {
	hello := preamble{kind: kind, version: protocol, cluster: n.cfg.Cluster(), node: n.cfg.NodeID}
	secrets := [][]byte{nil}
	if n.creds == nil {
		hello.version, secrets = protocolSecret, n.cfg.Secrets()
	}
	var conn net.Conn
	var role Role
	err := ErrOtherSecret
	for i := 0; i < len(secrets) && errors.Is(err, ErrOtherSecret); i++ {
		conn, role, err = n.greet(ctx, addr, hello, secrets[i], limit)
	}
	if errors.Is(err, ErrOtherSecret) && n.mayWarn() {
		n.log.Warn("failed to connect to another node", "addr", addr, "err", err)
	}
	return conn, identity{node: addr, cluster: hello.cluster, role: role, scope: peerScope(conn)}, err
}

func (n *Net) greet(ctx context.Context, addr string, hello preamble, secret []byte, limit time.Duration) (net.Conn, Role, error) {
	conn, role, err := n.dial(ctx, addr, limit)
	if err != nil {
		return nil, role, err
	}
	if err := greet(conn, hello, secret, limit); err != nil {
		_ = conn.Close()
		return nil, role, err
	}
	return conn, role, nil
}

func (n *Net) dial(ctx context.Context, addr string, limit time.Duration) (net.Conn, Role, error) {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, 0, fmt.Errorf("address %q: %w", addr, err)
	}
	if n.creds == nil {
		if err := CheckPlain(addr); err != nil {
			return nil, 0, err
		}
	}
	within, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	conn, err := n.cfg.Network.Dial(within, addr)
	if err != nil || n.creds == nil {
		return conn, RoleServer, err
	}
	secure, role, err := n.creds.client(conn, host, limit)
	if err != nil {
		_ = conn.Close()
		return nil, role, err
	}
	return secure, role, nil
}

// Go runs a goroutine for a stream's handler. Close waits for it, as for
// handlers.
func (n *Net) Go(f func()) { n.work.Go(f) }

// CheckPlain refuses an address that would send unencrypted data of the cluster
// to other machines.
func CheckPlain(addr string) error {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return fmt.Errorf("address %q: %w", addr, err)
	}
	if host == "localhost" {
		return nil
	}
	if ip := net.ParseIP(host); ip != nil && ip.IsLoopback() {
		return nil
	}
	return fmt.Errorf("the Raft address %s is not loopback: nodes on a network need --tls-cert, --tls-key and --tls-ca", addr)
}
