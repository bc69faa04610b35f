// Package egress connects to external systems on behalf of users, who must not
// reach the nodes' internal network. It checks the address when a connection
// is made, after the name was resolved. So a name, a redirect or a second
// lookup cannot bypass the check.
package egress

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
)

// ErrRefused reports an address that users must not reach.
var ErrRefused = errors.New("address not allowed")

// special lists the addresses that are not part of the public internet, with
// the reason.
var special = func() (list []reserved) {
	for prefix, why := range map[string]string{
		"0.0.0.0/8": "this network", "10.0.0.0/8": "private", "100.64.0.0/10": "shared (CGNAT)", "127.0.0.0/8": "loopback",
		"169.254.0.0/16": "link-local", "172.16.0.0/12": "private", "192.0.0.0/24": "reserved", "192.0.2.0/24": "documentation",
		"192.88.99.0/24": "6to4 relay", "192.168.0.0/16": "private", "198.18.0.0/15": "benchmarks", "198.51.100.0/24": "documentation",
		"203.0.113.0/24": "documentation", "224.0.0.0/4": "multicast", "240.0.0.0/4": "reserved", "168.63.129.16/32": "the platform of Azure",
		"::/96": "unspecified, loopback or IPv4-compatible", "::ffff:0:0:0/96": "IPv4-translated", "64:ff9b::/96": "NAT64", "64:ff9b:1::/48": "NAT64",
		"100::/64": "discarded", "2001::/23": "reserved, Teredo", "2001:db8::/32": "documentation", "2002::/16": "6to4", "3fff::/20": "documentation",
		"5f00::/16": "reserved", "fc00::/7": "private (ULA)", "fe80::/10": "link-local", "fec0::/10": "site-local", "ff00::/8": "multicast",
	} {
		list = append(list, reserved{netip.MustParsePrefix(prefix), why})
	}
	return list
}()

type reserved struct {
	netip.Prefix
	why string
}

// global contains all IPv6 addresses that are routed on the public internet.
var global = netip.MustParsePrefix("2000::/3")

// Guard decides which addresses can be reached. The zero Guard only allows the
// public internet.
type Guard struct {
	// Allow lists further addresses that can be reached.
	Allow []netip.Prefix
	// Own reports whether an address belongs to the cluster itself. Such an
	// address is refused even if Allow contains it. Own can be nil.
	Own func(to netip.AddrPort) bool
	// Loopback reports whether this machine itself can be reached at the moment. It can be nil.
	Loopback func() bool
	// Proxy can be nil.
	Proxy *Proxy
	// TrustProxy lets the proxy resolve the hosts of HTTP requests. It must then refuse private addresses itself.
	TrustProxy bool
	Network
}

// Network replaces the internet in tests. The zero value is the real one.
type Network struct {
	Resolver *net.Resolver
	// Dial replaces d.DialContext.
	Dial func(ctx context.Context, d *net.Dialer, address string) (net.Conn, error)
	// Roots replaces the certificate authorities of the operating system.
	Roots *x509.CertPool
}

// ParseAllow parses prefixes such as 10.1.0.0/16, or single addresses. The word none adds nothing.
func ParseAllow(list []string) ([]netip.Prefix, error) {
	var out []netip.Prefix
	for _, s := range list {
		if s == "none" {
			continue
		}
		if a, err := netip.ParseAddr(s); err == nil && a.Zone() == "" {
			a = a.Unmap()
			out = append(out, netip.PrefixFrom(a, a.BitLen()))
			continue
		}
		p, err := netip.ParsePrefix(s)
		if err != nil || p.Addr().Is4In6() {
			return nil, fmt.Errorf("%q is not an address or a CIDR such as 10.1.0.0/16", s)
		}
		out = append(out, p.Masked())
	}
	return out, nil
}

// Check returns an error if an address must not be reached.
func (g *Guard) Check(a netip.Addr) error {
	a = a.Unmap() // ::ffff:10.0.0.1 is the same as 10.0.0.1
	bare := a.WithZone("")
	for _, p := range g.Allow {
		if p.Contains(bare) {
			return nil
		}
	}
	if !a.IsValid() || a.Zone() != "" {
		return fmt.Errorf("%w: %s belongs to a local network", ErrRefused, a)
	}
	if a.IsLoopback() && g.Loopback != nil && g.Loopback() {
		return nil
	}
	for i := range special {
		if special[i].Contains(a) {
			return fmt.Errorf("%w: %s is %s: to allow it, start windrowd with --egress-allow %s", ErrRefused, a, special[i].why, a)
		}
	}
	if a.Is6() && !global.Contains(a) {
		return fmt.Errorf("%w: %s is not a public address", ErrRefused, a)
	}
	return nil
}

// Control is the Control function for a net.Dialer. It checks the final address
// just before the connection is made.
func (g *Guard) Control(network, address string, _ syscall.RawConn) error {
	switch network {
	case "tcp4", "tcp6":
	default:
		return fmt.Errorf("%w: network %s", ErrRefused, network)
	}
	to, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("%w: %q is not an address", ErrRefused, address)
	}
	return g.checkPort(to)
}

// checkPort is like Check, and also refuses the nodes of the cluster.
func (g *Guard) checkPort(to netip.AddrPort) error {
	if err := g.Check(to.Addr()); err != nil {
		return err
	}
	if g.Own != nil && g.Own(netip.AddrPortFrom(to.Addr().Unmap().WithZone(""), to.Port())) {
		return fmt.Errorf("%w: %s is the HTTP or Raft address of a node of this cluster: give your service another port", ErrRefused, to)
	}
	return nil
}
