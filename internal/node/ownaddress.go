package node

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/node/server"
)

// ownAddresses caches the addresses on which the nodes of this cluster listen.
type ownAddresses struct {
	mu   sync.Mutex
	at   time.Time
	list []netip.AddrPort
}

// Limits: the longest age of the cached list, and the longest time to update
// it.
const (
	ownAddressAge  = 10 * time.Second
	ownAddressTime = time.Second
)

// ownAddress reports whether a node of this cluster listens on an address.
// Webhooks and connections must never reach one, even if --egress-allow permits
// it, because the request would come from a trusted place.
func (n *Node) ownAddress(to netip.AddrPort) bool {
	o := &n.own
	o.mu.Lock()
	defer o.mu.Unlock()
	if time.Since(o.at) >= ownAddressAge {
		o.list, o.at = n.lookUpOwn(), time.Now()
	}
	return slices.Contains(o.list, to)
}

func (n *Node) lookUpOwn() []netip.AddrPort {
	ctx, cancel := context.WithTimeout(context.Background(), ownAddressTime)
	defer cancel()
	addrs := []string{n.cfg.HTTPAddr, n.cfg.RaftAddr, n.cfg.httpAddr(), n.cfg.RaftAddrForPeers()}
	if c := n.voting.Load(); c != nil {
		for _, m := range c.Members(ctx) {
			addrs = append(addrs, m.HTTPAddr, m.RaftAddr)
		}
	}
	for _, w := range n.server.Workers() { // workers pass requests on to the servers
		addrs = append(addrs, server.LabelOf(&w, server.AddrLabel), server.LabelOf(&w, server.HTTPLabel))
	}
	var list []netip.AddrPort
	for _, addr := range addrs {
		host, text, err := net.SplitHostPort(addr)
		port, perr := strconv.ParseUint(text, 10, 16)
		if err != nil || perr != nil {
			continue
		}
		for _, ip := range ipsOf(ctx, host) {
			list = append(list, netip.AddrPortFrom(ip.Unmap().WithZone(""), uint16(port)))
		}
	}
	return list
}

// ipsOf returns the IP addresses of a host. For an unspecified address it
// returns all addresses of this machine.
func ipsOf(ctx context.Context, host string) []netip.Addr {
	ip, err := netip.ParseAddr(host)
	switch {
	case host == "" || err == nil && ip.IsUnspecified():
		var list []netip.Addr
		all, _ := net.InterfaceAddrs() // after an error, the other addresses remain
		for _, a := range all {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				list = append(list, p.Addr())
			}
		}
		return list
	case err == nil:
		return []netip.Addr{ip}
	}
	list, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // an unknown name has no address
	return list
}
