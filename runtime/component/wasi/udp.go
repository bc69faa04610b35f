package wasi

import "github.com/windrow-dev/windrow/runtime/component/canon"

type udpSocket struct {
	canon.Resource `wit:"wasi:sockets/udp#udp-socket"`
}

type incomingDatagrams struct {
	canon.Resource `wit:"wasi:sockets/udp#incoming-datagram-stream"`
}

type outgoingDatagrams struct {
	canon.Resource `wit:"wasi:sockets/udp#outgoing-datagram-stream"`
}

type datagramStreams struct {
	canon.Tuple
	In  *incomingDatagrams
	Out *outgoingDatagrams
}

type datagram[Address any] struct {
	Data          []byte
	RemoteAddress Address
}

// addUDP declares UDP, which the C library imports together with TCP. Creating a socket is refused.
func (h *Host) addUDP(all canon.Functions) {
	all["wasi:sockets/udp-create-socket#create-udp-socket"] = func(addressFamily) (*udpSocket, netError) {
		h.refuse("tasks cannot use UDP: use TCP or HTTP, and the standard library's resolver for DNS")
		return nil, errDenied
	}
	all.Add("wasi:sockets/udp#[method]", canon.Functions{
		"udp-socket.start-bind":               unobtainable[func(*udpSocket, *network, socketAddress) netError](),
		"udp-socket.finish-bind":              unobtainable[func(*udpSocket) netError](),
		"udp-socket.stream":                   unobtainable[func(*udpSocket, canon.Option[socketAddress]) (datagramStreams, netError)](),
		"udp-socket.local-address":            unobtainable[func(*udpSocket) (socketAddress, netError)](),
		"udp-socket.remote-address":           unobtainable[func(*udpSocket) (socketAddress, netError)](),
		"udp-socket.address-family":           unobtainable[func(*udpSocket) addressFamily](),
		"udp-socket.unicast-hop-limit":        unobtainable[func(*udpSocket) (uint8, netError)](),
		"udp-socket.set-unicast-hop-limit":    unobtainable[func(*udpSocket, uint8) netError](),
		"udp-socket.receive-buffer-size":      unobtainable[func(*udpSocket) (uint64, netError)](),
		"udp-socket.set-receive-buffer-size":  unobtainable[func(*udpSocket, uint64) netError](),
		"udp-socket.send-buffer-size":         unobtainable[func(*udpSocket) (uint64, netError)](),
		"udp-socket.set-send-buffer-size":     unobtainable[func(*udpSocket, uint64) netError](),
		"udp-socket.subscribe":                unobtainable[func(*udpSocket) *pollable](),
		"incoming-datagram-stream.receive":    unobtainable[func(*incomingDatagrams, uint64) ([]datagram[socketAddress], netError)](),
		"incoming-datagram-stream.subscribe":  unobtainable[func(*incomingDatagrams) *pollable](),
		"outgoing-datagram-stream.check-send": unobtainable[func(*outgoingDatagrams) (uint64, netError)](),
		"outgoing-datagram-stream.send":       unobtainable[func(*outgoingDatagrams, []datagram[canon.Option[socketAddress]]) (uint64, netError)](),
		"outgoing-datagram-stream.subscribe":  unobtainable[func(*outgoingDatagrams) *pollable](),
	})
}
