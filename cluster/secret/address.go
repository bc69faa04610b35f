package secret

import (
	"encoding/json"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// awsDomains are the domains of AWS. A connection of type aws is for all their hosts.
var awsDomains = []string{"amazonaws.com", "amazonaws.com.cn", "api.aws"}

// address is what a guest asks for.
type address struct {
	host string // see egress.CanonicalHost
	port int
}

func newAddress(host string, port int) address {
	if canonical, err := egress.CanonicalHost(host); err == nil { // an invalid host matches no pattern
		host = canonical
	}
	return address{host, port}
}

func (a address) String() string { return net.JoinHostPort(a.host, strconv.Itoa(a.port)) }

// meansHost reports whether a guest that asks for one host means another. Python resolves localhost itself.
func meansHost(asked, host string) bool {
	return strings.EqualFold(asked, host) || asked == "127.0.0.1" && host == "localhost"
}

// isOf reports whether a connection is for this address.
func (a address) isOf(c *command.Connection) bool {
	t, ok := wire.FindConnectionType(c.Type)
	switch {
	case !ok:
		return false
	case t.Name == wire.ConnectionHTTP:
		return a.isOfURL(c.BaseURL)
	case t.Name == wire.ConnectionAWS:
		return a.isOfAWS(c)
	case !meansHost(a.host, newAddress(c.Host, 0).host):
		return false
	case c.Port == 0:
		return slices.Contains(t.Ports, uint32(a.port))
	}
	return int(c.Port) == a.port
}

// isOfURL reports whether a URL has this address.
func (a address) isOfURL(text string) bool {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" {
		return false
	}
	port := map[string]int{"http": 80, "https": 443}[u.Scheme]
	if given, err := strconv.Atoi(u.Port()); err == nil {
		port = given
	}
	return port == a.port && meansHost(a.host, newAddress(u.Hostname(), port).host)
}

// hostOf returns the host of a connection.
func hostOf(c *command.Connection) string {
	if u, err := url.Parse(c.BaseURL); err == nil && u.Hostname() != "" {
		return newAddress(u.Hostname(), 0).host
	}
	return newAddress(c.Host, 0).host
}

// isOfAWS reports whether a connection of type aws is for this address: its endpoint, or
// any host of AWS. Clients put the name of a bucket before the host of the endpoint.
func (a address) isOfAWS(c *command.Connection) bool {
	var endpoint string
	if json.Unmarshal(c.Extra["endpoint_url"], &endpoint) == nil && endpoint != "" {
		_, parent, _ := strings.Cut(a.host, ".")
		if a.isOfURL(endpoint) || (address{parent, a.port}).isOfURL(endpoint) {
			return true
		}
	}
	return a.isAWS()
}

// isAWS reports whether this is an address of AWS itself.
func (a address) isAWS() bool {
	return (a.port == 443 || a.port == 80) && slices.ContainsFunc(awsDomains, func(domain string) bool { return strings.HasSuffix(a.host, "."+domain) })
}
