package wasi

import (
	"cmp"
	"io"
	"time"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

// tcpSocket is a client socket. The node owns the real one.
type tcpSocket struct {
	canon.Resource `wit:"wasi:sockets/tcp#tcp-socket"`
	host           *Host
	family         addressFamily
	state          tcpState
	remote         socketAddress
	conn           *conn
	outcome        netError // of start-connect, which finish-connect reports
	users          int      // the socket and its streams, until they are dropped

	noReceive, noSend bool // after shutdown

	// WASI lets a host clamp these hints. They are kept, but the node's socket uses its own settings.
	keepAlive                                                   bool
	keepAliveIdle, keepAliveInterval, receiveBuffer, sendBuffer uint64
	keepAliveCount                                              uint32
	hopLimit                                                    uint8
}

type tcpState uint8

const (
	tcpNew tcpState = iota
	tcpConnecting
	tcpConnected
	tcpFailed
)

type tcpStreams struct {
	canon.Tuple
	In  *inputStream
	Out *outputStream
}

type acceptedSocket struct {
	canon.Tuple
	Socket *tcpSocket
	In     *inputStream
	Out    *outputStream
}

type shutdownType string

func (shutdownType) Cases() string { return "receive send both" }

const tcpMethod = "wasi:sockets/tcp#[method]tcp-socket."

func (h *Host) addTCP(all canon.Functions) {
	all["wasi:sockets/tcp-create-socket#create-tcp-socket"] = h.newTCPSocket
	all.Add(tcpMethod, canon.Functions{
		"start-connect":      (*tcpSocket).startConnect,
		"finish-connect":     (*tcpSocket).finishConnect,
		"shutdown":           (*tcpSocket).shutdown,
		"local-address":      (*tcpSocket).localAddress,
		"remote-address":     func(s *tcpSocket) (socketAddress, netError) { return s.remote, s.checkConnected() },
		"address-family":     func(s *tcpSocket) addressFamily { return s.family },
		"subscribe":          func(*tcpSocket) *pollable { return &pollable{event: immediate{}} },
		"keep-alive-enabled": func(s *tcpSocket) (bool, netError) { return s.keepAlive, "" },
		"set-keep-alive-enabled": func(s *tcpSocket, enabled bool) netError {
			s.keepAlive = enabled
			return ""
		},

		"start-bind":              func(s *tcpSocket, _ *network, _ socketAddress) netError { return s.refuseListening() },
		"start-listen":            (*tcpSocket).refuseListening,
		"finish-bind":             func(*tcpSocket) netError { return errNotInProgress },
		"finish-listen":           func(*tcpSocket) netError { return errNotInProgress },
		"set-listen-backlog-size": func(*tcpSocket, uint64) netError { return errNotSupported },
		"accept":                  func(*tcpSocket) (*acceptedSocket, netError) { return nil, errState },
		"is-listening":            func(*tcpSocket) bool { return false },
	})
	addHint(all, "keep-alive-idle-time", func(s *tcpSocket) *uint64 { return &s.keepAliveIdle })
	addHint(all, "keep-alive-interval", func(s *tcpSocket) *uint64 { return &s.keepAliveInterval })
	addHint(all, "keep-alive-count", func(s *tcpSocket) *uint32 { return &s.keepAliveCount })
	addHint(all, "hop-limit", func(s *tcpSocket) *uint8 { return &s.hopLimit })
	addHint(all, "receive-buffer-size", func(s *tcpSocket) *uint64 { return &s.receiveBuffer })
	addHint(all, "send-buffer-size", func(s *tcpSocket) *uint64 { return &s.sendBuffer })
}

// addHint adds the getter and the setter of a positive number.
func addHint[T uint8 | uint32 | uint64](all canon.Functions, name string, field func(*tcpSocket) *T) {
	all[tcpMethod+name] = func(s *tcpSocket) (T, netError) { return *field(s), "" }
	all[tcpMethod+"set-"+name] = func(s *tcpSocket, value T) netError {
		if value == 0 {
			return errArgument
		}
		*field(s) = value
		return ""
	}
}

func (h *Host) newTCPSocket(family addressFamily) (*tcpSocket, netError) {
	return &tcpSocket{
		host: h, family: family, users: 1, receiveBuffer: chunkSize, sendBuffer: chunkSize,
		keepAliveIdle: uint64(2 * time.Hour), keepAliveInterval: uint64(75 * time.Second), keepAliveCount: 9, hopLimit: 64, // as on Linux
	}, ""
}

// Drop is called for the socket, and for each of its streams.
func (s *tcpSocket) Drop() {
	s.users--
	if s.users == 0 && s.conn != nil {
		s.conn.closeAfterSending()
	}
}

func (s *tcpSocket) refuseListening() netError {
	s.host.refuse("tasks cannot bind or listen on a port: connect to the other side instead, or let it send a signal to the task")
	return errDenied
}

func (s *tcpSocket) startConnect(_ *network, to socketAddress) netError {
	if s.state != tcpNew {
		return errState
	}
	ip, port := to.split()
	isUnicast := ip.IsGlobalUnicast() || ip.IsLoopback() || ip.IsLinkLocalUnicast()
	if ip.Is4() != (s.family == ipv4) || ip.Is4In6() || !isUnicast || port == 0 {
		return errArgument
	}
	s.state, s.remote = tcpConnecting, to
	s.conn, s.outcome = s.host.connect(cmp.Or(s.host.names[ip], ip.String()), port)
	return ""
}

func (s *tcpSocket) finishConnect() (*tcpStreams, netError) {
	if s.state != tcpConnecting {
		return nil, errNotInProgress
	}
	if s.outcome != "" {
		s.state = tcpFailed
		return nil, s.outcome
	}
	s.state = tcpConnected
	s.users += 2
	shared := stream{host: s.host, release: s.Drop}
	return &tcpStreams{In: &inputStream{stream: shared, source: tcpSource{s}}, Out: &outputStream{stream: shared, sink: tcpSink{s}}}, ""
}

func (s *tcpSocket) checkConnected() netError {
	if s.state != tcpConnected {
		return errState
	}
	return ""
}

// localAddress returns the unspecified address, because the node does not reveal its own.
func (s *tcpSocket) localAddress() (socketAddress, netError) {
	if s.family == ipv4 {
		return socketAddress{IPv4: &ipv4SocketAddress{}}, s.checkConnected()
	}
	return socketAddress{IPv6: &ipv6SocketAddress{}}, s.checkConnected()
}

// shutdown closes the stream once both directions have ended. The node cannot close only one. Drivers end the sending side just
// before they close, which is harmless. But the peer does not learn of it, so reading its answer afterwards is refused.
func (s *tcpSocket) shutdown(direction shutdownType) netError {
	if s.state != tcpConnected {
		return errState
	}
	s.noReceive = s.noReceive || direction != "send"
	s.noSend = s.noSend || direction != "receive"
	if s.noReceive && s.noSend {
		s.conn.closeAfterSending()
	}
	return ""
}

type tcpSource struct{ *tcpSocket }

func (s tcpSource) ready(w *waitSet) bool {
	return s.noReceive || s.noSend || len(s.conn.in) > 0 || s.conn.readErr != nil || s.conn.receive(w)
}

func (s tcpSource) Read(p []byte) (int, error) {
	switch c := s.conn; {
	case s.noReceive:
		return 0, io.EOF
	case len(c.in) > 0:
		n := copy(p, c.in)
		c.in = c.in[n:]
		return n, nil
	case c.readErr != nil:
		return 0, c.readErr
	}
	s.host.refuse("half-closed streams are not supported: read the answer before you shut down the sending side of a socket")
	return 0, errNotSupported
}

type tcpSink struct{ *tcpSocket }

func (s tcpSink) ready(*waitSet) bool { return len(s.conn.out) == 0 }

func (s tcpSink) Write(p []byte) (int, error) {
	s.conn.write(p)
	return len(p), s.conn.writeErr
}

func (s tcpSink) failure() error {
	if s.noSend {
		return io.EOF
	}
	return s.conn.writeErr
}
