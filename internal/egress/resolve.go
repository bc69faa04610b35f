package egress

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
)

// Addresses returns the IP addresses of a host for a user. It returns none both for an unknown name and for one
// with a refused address, so that the answer does not reveal which names exist in the internal network.
func (g *Guard) Addresses(ctx context.Context, host string) ([]string, error) {
	found, err := g.lookUp(ctx, net.JoinHostPort(host, "0"))
	if errors.Is(err, ErrRefused) || isNotFound(err) {
		return nil, nil
	}
	addresses := make([]string, len(found))
	for i, to := range found {
		addresses[i] = to.Addr().String()
	}
	return addresses, err
}

// Names returns the host names of an address for a user. For a refused address, it returns ErrRefused without asking DNS.
func (g *Guard) Names(ctx context.Context, address netip.Addr) ([]string, error) {
	if err := g.checkPort(netip.AddrPortFrom(address, 0)); err != nil {
		return nil, err
	}
	names, err := g.Resolver.LookupAddr(ctx, address.String())
	if isNotFound(err) {
		return nil, nil
	}
	for i, name := range names {
		names[i] = strings.TrimSuffix(name, ".")
	}
	return names, err
}

func isNotFound(err error) bool {
	e, ok := errors.AsType[*net.DNSError](err)
	return ok && e.IsNotFound
}
