package wasi

import (
	"encoding/binary"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// netError is the error-code of wasi:sockets.
type netError string

const (
	errDenied        netError = "access-denied"
	errArgument      netError = "invalid-argument"
	errTimeout       netError = "timeout"
	errNotInProgress netError = "not-in-progress"
	errState         netError = "invalid-state"
	errSocketLimit   netError = "new-socket-limit"
	errUnreachable   netError = "remote-unreachable"
	errRefused       netError = "connection-refused"
	errReset         netError = "connection-reset"
	errNotSupported  netError = "not-supported"
	errUnresolvable  netError = "name-unresolvable"
	errResolverDown  netError = "temporary-resolver-failure"
	errNoResolver    netError = "permanent-resolver-failure"
)

func (netError) Cases() string {
	return `unknown access-denied not-supported invalid-argument out-of-memory timeout concurrency-conflict not-in-progress would-block
		invalid-state new-socket-limit address-not-bindable address-in-use remote-unreachable connection-refused connection-reset
		connection-aborted datagram-too-large name-unresolvable temporary-resolver-failure permanent-resolver-failure`
}

func (e netError) Error() string { return string(e) }

type network struct {
	canon.Resource `wit:"wasi:sockets/network#network"`
}

type addressFamily string

const ipv4 addressFamily = "ipv4"

func (addressFamily) Cases() string { return "ipv4 ipv6" }

type ipAddress struct {
	canon.Variant
	IPv4 *[4]uint8
	IPv6 *[8]uint16
}

func ipAddressOf(a netip.Addr) ipAddress {
	if a = a.Unmap(); a.Is4() {
		return ipAddress{IPv4: new(a.As4())}
	}
	var groups [8]uint16
	for i := range groups {
		groups[i] = binary.BigEndian.Uint16(a.AsSlice()[2*i:])
	}
	return ipAddress{IPv6: &groups}
}

type socketAddress struct {
	canon.Variant
	IPv4 *ipv4SocketAddress
	IPv6 *ipv6SocketAddress
}

type ipv4SocketAddress struct {
	Port    uint16
	Address [4]uint8
}

type ipv6SocketAddress struct {
	Port     uint16
	FlowInfo uint32
	Address  [8]uint16
	ScopeID  uint32
}

func (a socketAddress) split() (netip.Addr, uint16) {
	if a.IPv4 != nil {
		return netip.AddrFrom4(a.IPv4.Address), a.IPv4.Port
	}
	var b [16]byte
	for i, group := range a.IPv6.Address {
		binary.BigEndian.PutUint16(b[2*i:], group)
	}
	return netip.AddrFrom16(b), a.IPv6.Port
}

// addressStream has the outcome of a lookup.
type addressStream struct {
	canon.Resource `wit:"wasi:sockets/ip-name-lookup#resolve-address-stream"`
	left           []netip.Addr
	err            netError
}

func (s *addressStream) next() (next canon.Option[ipAddress], _ netError) {
	if len(s.left) > 0 {
		next, s.left = canon.Some(ipAddressOf(s.left[0])), s.left[1:]
	}
	return next, s.err
}

func (h *Host) addNetwork(all canon.Functions) {
	all.Add("wasi:sockets/", canon.Functions{
		"instance-network#instance-network": func() *network { return &network{} },
		"network#network-error-code":        errorCode[netError],
		"ip-name-lookup#resolve-addresses":  h.resolve,
	})
	all.Add("wasi:sockets/ip-name-lookup#[method]resolve-address-stream.", canon.Functions{
		"resolve-next-address": (*addressStream).next,
		"subscribe":            func(*addressStream) *pollable { return &pollable{event: immediate{}} },
	})
}

const (
	maxHostName  = 253 // in bytes
	maxAddresses = 16  // of one lookup, so that the cost of a handle covers them
)

func (h *Host) resolve(_ *network, name string) (*addressStream, netError) {
	if literal, err := netip.ParseAddr(strings.Trim(name, "[]")); err == nil && literal.Zone() == "" {
		return &addressStream{left: []netip.Addr{literal}}, ""
	}
	if name == "" || len(name) > maxHostName || hasSpaceOrControl(name) || strings.ContainsAny(name, `#%/:<>?@[\]^|`) {
		return nil, errArgument
	}
	found, err := h.lookUp(name)
	return &addressStream{left: found, err: err}, ""
}

func hasSpaceOrControl(s string) bool {
	return strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r == 0x7f })
}

// lookUp asks the node for the addresses of a host. A socket can only connect to an address, but the node grants connections and
// listed hosts by name. So the names of such addresses are kept.
func (h *Host) lookUp(name string) ([]netip.Addr, netError) {
	var found struct {
		Found  []netip.Addr
		Hidden bool
		ByName bool `json:"by_name"`
	}
	request, _ := json.Marshal(map[string]string{"host": name}) // strings cannot fail
	switch answer, code := h.system.Call(abi.OpResolve, request); {
	case code == abi.CodeUnreachable:
		return nil, errResolverDown
	case code < 0 || json.Unmarshal(answer, &found) != nil:
		h.explain(answer)
		return nil, errNoResolver
	case found.Hidden:
		found.Found = []netip.Addr{h.placeholder(name)}
	case len(found.Found) == 0:
		return nil, errUnresolvable
	}
	addresses := slices.Clone(found.Found[:min(len(found.Found), maxAddresses)])
	if found.Hidden || found.ByName {
		for _, a := range addresses {
			h.remember(a.Unmap(), name)
		}
	}
	return addresses, ""
}

// placeholder returns the address that stands for a connection. Its range, 198.18.0.0/15, is reserved for benchmarks.
func (h *Host) placeholder(name string) netip.Addr {
	a := netip.AddrFrom4([4]byte{198, 18, 0, 1})
	for h.names[a] != "" && h.names[a] != name {
		a = a.Next()
	}
	return a
}

func (h *Host) remember(a netip.Addr, name string) {
	if h.names == nil {
		h.names = map[netip.Addr]string{}
	}
	if h.names[a] == "" {
		h.system.Charge(2 * maxHostName)
	}
	h.names[a] = name
}
