package node

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/internal/egress"
)

// openEgress creates the guards for external systems.
func (n *Node) openEgress(context.Context) error {
	allow, err := egress.ParseAllow(n.cfg.EgressAllow)
	n.own.lookUp = n.lookUpOwn
	n.public = egress.Guard{Own: n.own.isMachine, Proxy: egress.NewProxy(n.cfg.Proxy), Network: n.parts.Internet}
	n.egress = egress.Guard{Own: n.own.isNode, Proxy: n.public.Proxy, Network: n.parts.Internet, Allow: allow}
	// Without a login, all users are on this machine, and can use the proxy themselves. The --auth of a worker node says nothing about that.
	n.egress.TrustProxy = n.cfg.EgressTrustProxy || n.cfg.Auth == "off" && !n.cfg.Insecure && n.cfg.Role != RoleWorker
	if n.cfg.servesOnlyThisMachine() {
		n.egress.Loopback = func() bool { return n.own.current().servers == 1 }
	}
	return err
}

// servesOnlyThisMachine reports whether the options are those of a node for development, whose
// connections can reach the same machine. An operator who lists addresses, or whose node has users
// on other machines, decides alone.
func (c *Config) servesOnlyThisMachine() bool {
	return len(c.Join) == 0 && loopback(c.HTTPAddr) && loopback(c.RaftAddr) && c.AdvertiseHTTP == "" && !c.Insecure && len(c.EgressAllow) == 0
}

// ownAddresses caches the addresses of this cluster. Tasks, webhooks and connections must never
// reach a node, even if --egress-allow permits it, because the request would come from a trusted place.
type ownAddresses struct {
	lookUp func(listening []string) *clusterAddresses

	mu        sync.Mutex
	listening []string // as the listeners of this node report them, so never with port 0
	workers   []string // as a server has last reported them
	at        time.Time
	known     *clusterAddresses
}

// clusterAddresses is the result of a lookup.
type clusterAddresses struct {
	nodes   []netip.AddrPort
	machine []netip.Addr // of this one
	servers int
}

// Limits: the longest age of the cached list, and the longest time to update
// it.
const (
	ownAddressAge  = 10 * time.Second
	ownAddressTime = time.Second
)

// add adds the address of a listener.
func (o *ownAddresses) add(addr net.Addr) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.listening, o.known = append(o.listening, addr.String()), nil
}

// setWorkers replaces the addresses of the cluster's workers.
func (o *ownAddresses) setWorkers(addrs []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.workers, o.known = addrs, nil
}

func (o *ownAddresses) current() *clusterAddresses {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.known == nil || time.Since(o.at) >= ownAddressAge {
		o.known, o.at = o.lookUp(slices.Concat(o.listening, o.workers)), time.Now()
	}
	return o.known
}

// isNode reports whether a node of this cluster can listen on an address. One that listens on all
// addresses does so on each of loopback.
func (o *ownAddresses) isNode(to netip.AddrPort) bool {
	isLocal := to.Addr().IsLoopback() || to.Addr().IsUnspecified()
	return slices.ContainsFunc(o.current().nodes, func(node netip.AddrPort) bool {
		return node == to || isLocal && node.Addr().IsLoopback() && node.Port() == to.Port()
	})
}

// isMachine reports whether an address, with any port, belongs to the machine of a node. A firewall
// that protects its ports from the internet does not see connections from the machine itself.
func (o *ownAddresses) isMachine(to netip.AddrPort) bool {
	known := o.current()
	return slices.Contains(known.machine, to.Addr()) || slices.ContainsFunc(known.nodes, func(node netip.AddrPort) bool { return node.Addr() == to.Addr() })
}

func (n *Node) lookUpOwn(listening []string) *clusterAddresses {
	ctx, cancel := context.WithTimeout(context.Background(), ownAddressTime)
	defer cancel()
	found := &clusterAddresses{machine: ipsOf(ctx, "")}
	addrs := append([]string{n.cfg.HTTPAddr, n.cfg.RaftAddr, n.cfg.httpAddr(), n.cfg.RaftAddrForPeers()}, listening...)
	if n.servers != nil {
		for _, s := range n.servers.List() {
			addrs = append(addrs, s.HTTPAddr, s.RaftAddr)
		}
	}
	if c := n.voting.Load(); c != nil {
		for _, m := range c.Members(ctx) {
			addrs = append(addrs, m.HTTPAddr, m.RaftAddr)
			found.servers++
		}
		addrs = append(addrs, n.server.WorkerListeners()...) // workers pass requests on to the servers
	}
	for _, addr := range slices.Compact(slices.Sorted(slices.Values(addrs))) {
		host, text, err := net.SplitHostPort(addr)
		port, perr := strconv.ParseUint(text, 10, 16)
		if err != nil || perr != nil {
			continue
		}
		for _, ip := range ipsOf(ctx, host) {
			found.nodes = append(found.nodes, netip.AddrPortFrom(ip.Unmap().WithZone(""), uint16(port)))
		}
	}
	return found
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
