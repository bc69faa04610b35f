package wasi

import (
	"bytes"
	"cmp"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/canon"
)

type method struct {
	canon.Variant
	Get, Head, Post, Put, Delete, Connect, Options, Trace, Patch bool
	Other                                                        *string
}

func (m method) String() string {
	if m.Other != nil {
		return *m.Other
	}
	return strings.ToUpper(canon.CaseName(&m))
}

type scheme struct {
	canon.Variant
	HTTP, HTTPS bool
	Other       *string
}

// outgoingMessage holds what a request and a response of the guest have in common.
type outgoingMessage struct {
	headers *fields
	body    *outgoingBody // nil until the guest asks for it
}

func (m *outgoingMessage) showHeaders() *fields { return m.headers.host.showFields(m.headers.list) }

func (m *outgoingMessage) openBody() (*outgoingBody, canon.Failed) {
	length, ok := m.headers.list.contentLength()
	if m.body != nil || !ok {
		return nil, true
	}
	m.body = &outgoingBody{host: m.headers.host, length: length}
	return m.body, false
}

// Drop releases a message that was not sent.
func (m *outgoingMessage) Drop() {
	m.headers.Drop()
	if m.body != nil {
		m.body.discard()
	}
}

type outgoingRequest struct {
	canon.Resource `wit:"wasi:http/types#outgoing-request"`
	outgoingMessage
	method          method
	scheme          canon.Option[scheme]
	authority, path canon.Option[string]
}

// requestOptions has timeouts in nanoseconds.
type requestOptions struct {
	canon.Resource                   `wit:"wasi:http/types#request-options"`
	connect, firstByte, betweenBytes canon.Option[uint64]
}

func (h *Host) addRequests(all canon.Functions) {
	all["wasi:http/outgoing-handler#handle"] = h.handle
	all.Add(httpTypes, canon.Functions{
		"[constructor]outgoing-request": func(headers canon.Own[*fields]) *outgoingRequest {
			return &outgoingRequest{outgoingMessage: outgoingMessage{headers: headers.Value}, method: method{Get: true}}
		},
		"[constructor]request-options": func() *requestOptions { return &requestOptions{} },
		"[method]outgoing-body.write":  (*outgoingBody).openStream,
		"[static]outgoing-body.finish": finishBody,
		"http-error-code":              errorCode[*httpError],
	})
	all.Add(httpTypes+"[method]outgoing-request.", canon.Functions{
		"headers":             (*outgoingRequest).showHeaders,
		"body":                (*outgoingRequest).openBody,
		"method":              func(r *outgoingRequest) method { return r.method },
		"scheme":              func(r *outgoingRequest) canon.Option[scheme] { return r.scheme },
		"authority":           func(r *outgoingRequest) canon.Option[string] { return r.authority },
		"path-with-query":     func(r *outgoingRequest) canon.Option[string] { return r.path },
		"set-method":          (*outgoingRequest).setMethod,
		"set-scheme":          (*outgoingRequest).setScheme,
		"set-authority":       (*outgoingRequest).setAuthority,
		"set-path-with-query": (*outgoingRequest).setPath,
	})
	addTimeout(all, "connect-timeout", func(o *requestOptions) *canon.Option[uint64] { return &o.connect })
	addTimeout(all, "first-byte-timeout", func(o *requestOptions) *canon.Option[uint64] { return &o.firstByte })
	addTimeout(all, "between-bytes-timeout", func(o *requestOptions) *canon.Option[uint64] { return &o.betweenBytes })
}

func addTimeout(all canon.Functions, name string, timeout func(*requestOptions) *canon.Option[uint64]) {
	all.Add(httpTypes+"[method]request-options.", canon.Functions{
		name: func(o *requestOptions) canon.Option[uint64] { return *timeout(o) },
		"set-" + name: func(o *requestOptions, value canon.Option[uint64]) canon.Failed {
			*timeout(o) = value
			return false
		},
	})
}

// charge counts a part of the request line together with the headers.
func (r *outgoingRequest) charge(text string) {
	r.headers.host.hold(&r.headers.held, r.headers.held+len(text))
}

func (r *outgoingRequest) setMethod(m method) canon.Failed {
	if !isToken(m.String()) {
		return true
	}
	r.charge(m.String())
	r.method = m
	return false
}

func (r *outgoingRequest) setScheme(s canon.Option[scheme]) canon.Failed {
	if other := s.Value.Other; other != nil {
		if !consistsOf(*other, alphanumeric+"+-.") {
			return true
		}
		r.charge(*other)
	}
	r.scheme = s
	return false
}

func (r *outgoingRequest) setAuthority(authority canon.Option[string]) canon.Failed {
	if _, _, ok := splitAuthority(authority.Value, 0); authority.IsSome && !ok {
		return true
	}
	r.charge(authority.Value)
	r.authority = authority
	return false
}

func (r *outgoingRequest) setPath(path canon.Option[string]) canon.Failed {
	if hasSpaceOrControl(path.Value) {
		return true
	}
	r.charge(path.Value)
	r.path = path
	return false
}

// splitAuthority parses "host", "host:port" and "[address]:port". HTTP does not allow a user name there.
func splitAuthority(authority string, defaultPort uint16) (host string, port uint16, ok bool) {
	host, port = authority, defaultPort
	if at := strings.LastIndexByte(authority, ':'); at > strings.LastIndexByte(authority, ']') {
		n, err := strconv.ParseUint(authority[at+1:], 10, 16)
		if err != nil {
			return "", 0, false
		}
		host, port = authority[:at], uint16(n)
	}
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		ip, err := netip.ParseAddr(host[1 : len(host)-1])
		return ip.String(), port, err == nil && ip.Is6() && ip.Zone() == ""
	}
	return host, port, consistsOf(host, alphanumeric+"-._~")
}

// head returns the request line and the headers, without those that depend on the body.
func (r *outgoingRequest) head() []byte {
	target, _, _ := strings.Cut(r.path.Value, "#")
	if !strings.HasPrefix(target, "/") && target != "*" {
		target = "/" + target
	}
	b := fmt.Appendf(nil, "%s %s HTTP/1.1\r\nhost: %s\r\n", r.method, target, r.authority.Value)
	return bytes.TrimSuffix(r.headers.list.appendTo(b), []byte("\r\n"))
}

// handle starts a request on a stream of its own. The node keeps the connections to a connection's system alive.
func (h *Host) handle(request canon.Own[*outgoingRequest], given canon.Option[canon.Own[*requestOptions]]) (*futureResponse, *httpError) {
	r, options := request.Value, cmp.Or(given.Value.Value, &requestOptions{})
	defer r.Drop()
	secure, defaultPort := true, uint16(443)
	if r.scheme.Value.HTTP {
		secure, defaultPort = false, 80
	}
	host, port, ok := splitAuthority(r.authority.Value, defaultPort)
	switch {
	case r.scheme.Value.Other != nil, r.method.String() == "CONNECT":
		return nil, errProtocol
	case !ok || !r.path.IsSome:
		return nil, &httpError{HTTPRequestURIInvalid: true}
	}
	if r.body == nil {
		if _, failed := r.openBody(); failed {
			return nil, errProtocol
		}
		_ = r.body.finish(nil) // it keeps its error
	}
	if r.body.err != nil {
		return nil, r.body.err
	}
	x := &exchange{host: h, request: r.body, betweenBytes: options.betweenBytes}
	x.response.headOnly = r.method.String() == "HEAD"
	x.connect(host, port, secure, options)
	r.body.attach(x, r.method.String(), r.head())
	return &futureResponse{exchangeOwner: exchangeOwner{x}}, nil
}
