package api

import (
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/gofiber/fiber/v2"
	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// checkWithoutAuth checks requests to a node without authentication. A request
// must not come from a web page of another site. Its Host header must be one
// that only the node's own users send, which protects against DNS rebinding.
func (s *Server) checkWithoutAuth(c *fiber.Ctx) error {
	head := &c.Request().Header
	host := head.Host()
	if err := s.ownHost(string(host), string(c.Request().URI().Host())); err != nil {
		return err
	}
	if !s.cfg.Insecure && !probe(c.Path()) {
		if err := Direct(head.IsHTTP11(), func(name string) bool { return len(head.Peek(name)) > 0 }); err != nil {
			return err
		}
	}
	if origin := head.Peek(fiber.HeaderOrigin); len(origin) > 0 && !endpoint.OwnOrigin(origin, host) {
		return refusal.New(wire.CodeForbiddenOrigin,
			"cross-origin requests need authentication: start windrowd with --auth token. If this is the web UI behind a proxy, let the proxy pass on the Host header")
	}
	switch site := string(head.Peek("Sec-Fetch-Site")); site {
	case "", "same-origin", "none":
		return nil
	}
	if isNavigation(c) {
		return nil
	}
	return refusal.New(wire.CodeForbiddenOrigin, "cross-site requests from browsers need authentication: start windrowd with --auth token")
}

// isNavigation reports whether a user follows a link to the web UI. The page
// with the link cannot read the response, and a GET changes nothing.
func isNavigation(c *fiber.Ctx) bool {
	head := &c.Request().Header
	return head.IsGet() && string(head.Peek("Sec-Fetch-Mode")) == "navigate" && string(head.Peek("Sec-Fetch-Dest")) == "document"
}

// probe reports whether a path is a health check. Some load balancers send
// these over HTTP/1.0.
func probe(path string) bool { return path == "/livez" || path == "/readyz" }

// proxyHeaders lists the headers in which a proxy names its client.
var proxyHeaders = [...]string{"X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "X-Real-Ip", "Forwarded", "Via"}

// Direct returns an error if a request came through a proxy while
// authentication is off. The proxy runs on this machine, but its clients may
// not. By default nginx adds no header, but it sends HTTP/1.0, which other
// clients hardly use.
func Direct(http11 bool, has func(header string) bool) error {
	sign := ""
	if !http11 {
		sign = "HTTP/1.0"
	}
	for _, name := range proxyHeaders {
		if has(name) {
			sign = "header " + name
		}
	}
	if sign == "" {
		return nil
	}
	return refusal.New(wire.CodeForbiddenHost,
		"requests through a proxy (%s) need authentication: start windrowd with --auth token, or with --insecure if the proxy authenticates its users", sign)
}

func (s *Server) ownHost(names ...string) error {
	for _, host := range names {
		switch {
		case loopbackHost(host):
		case !s.cfg.Insecure:
			return refusal.New(wire.CodeForbiddenHost,
				"without authentication, only requests to localhost, 127.0.0.1 or [::1] are accepted: use one of these addresses, or start windrowd with --auth token")
		case !privateHost(host, s.cfg.Hosts):
			return refusal.New(wire.CodeForbiddenHost, "without authentication, only requests to the node's IP address and its own names are accepted, "+
				"not to %q: start windrowd with --advertise-http %s, or with --auth token", endpoint.Clip(host), endpoint.Clip(host))
		}
	}
	return nil
}

// reservedDomains lists the top-level domains in which nobody can register a
// name. Therefore no stranger's web page can have such a name.
var reservedDomains = []string{"local", "localhost", "internal", "lan", "home", "corp", "mail", "arpa", "test", "example", "invalid", "svc"}

// privateHost reports whether a Host header contains an IP address, a name
// without a public domain, or a name from the configuration. No stranger's web
// page can have such a host.
func privateHost(host string, own []string) bool {
	host = strings.ToLower(strings.TrimSuffix(bareHost(host), "."))
	if _, err := netip.ParseAddr(host); err == nil || slices.Contains(own, host) {
		return true
	}
	top := host[strings.LastIndexByte(host, '.')+1:]
	return top == host || slices.Contains(reservedDomains, top)
}

// bareHost returns a Host header without port and brackets.
func bareHost(host string) string {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	if len(host) > 2 && host[0] == '[' && host[len(host)-1] == ']' {
		host = host[1 : len(host)-1]
	}
	return host
}

// loopbackHost reports whether a Host header, with or without a port, names the
// loopback interface.
func loopbackHost(host string) bool {
	host = bareHost(host)
	if strings.EqualFold(host, "localhost") {
		return true
	}
	a, err := netip.ParseAddr(host)
	return err == nil && a.Unmap().IsLoopback()
}
