// Package aws lets guests use the SDKs of Amazon Web Services, and those of storage
// systems with the S3 protocol, for connections of type aws. The guest signs its requests
// with any key. The host signs them again with the key of the connection.
package aws

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
)

// Protocol implements connect.Protocol.
type Protocol struct {
	upstreams *httpproxy.Upstreams[*keys]
	log       *slog.Logger
	memory    *connect.Budget // for bodies
}

// New returns a Protocol.
func New(o connect.Options) *Protocol {
	node := sync.OnceValues(nodeIdentity)
	login := func(to *connect.Target, issuers httpproxy.Issuers) (*keys, error) {
		sts, err := issuers(to) // it is a part of the same system
		if err != nil {
			return nil, err
		}
		return newKeys(to, sts, node)
	}
	return &Protocol{httpproxy.NewUpstreams(o.Guard, o.Log, login), o.Log, connect.NewBudget(maxMemory)}
}

// Close implements connect.Protocol.
func (p *Protocol) Close() error {
	p.upstreams.Close()
	return nil
}

// Open implements connect.Protocol. The first request connects to the system.
func (p *Protocol) Open(_ context.Context, to *connect.Target) (connect.Session, error) {
	s, err := p.open(to)
	if err != nil {
		return nil, err
	}
	return s, nil
}

func (p *Protocol) open(to *connect.Target) (*session, error) {
	s, err := newSession(to)
	if err != nil {
		return nil, err
	}
	s.log, s.memory = p.log, p.memory
	s.up, s.keys, err = p.upstreams.Get(to)
	return s, err
}

// session forwards the requests of one stream.
type session struct {
	namespace, name string
	endpoint        *url.URL // nil for AWS itself
	region          string
	services        []string // that tasks can use
	keys            *keys
	up              *httpproxy.Upstream
	memory          *connect.Budget
	log             *slog.Logger
}

func newSession(to *connect.Target) (*session, error) {
	s := &session{namespace: to.Namespace, name: to.Name}
	if err := checkKeys(to); err != nil {
		return nil, err
	}
	var err error
	if s.services, err = to.List("services"); err != nil {
		return nil, err
	}
	if len(s.services) == 0 {
		s.services = []string{storage}
	}
	if s.region, err = to.Text("region"); err != nil {
		return nil, err
	}
	endpoint, err := to.Text("endpoint_url")
	if err != nil {
		return nil, err
	}
	if endpoint == "" && to.Host != "" {
		endpoint = address(to)
	}
	if endpoint == "" {
		if s.region != "" && !regionName.MatchString(s.region) { // it becomes a part of host names
			return nil, denied("extra.region is not a region of AWS, such as eu-central-1")
		}
		return s, nil
	}
	s.endpoint, err = url.Parse(endpoint)
	if err != nil || egress.CheckURL(s.endpoint) != nil || s.endpoint.RawQuery != "" {
		return nil, denied("extra.endpoint_url is not a valid URL: use https://HOST or https://HOST:PORT")
	}
	return s, nil
}

// address returns the URL of a system that the connection names by host and port.
func address(to *connect.Target) string {
	host := to.Host
	if !strings.Contains(host, "://") {
		host = "https://" + host
	}
	if to.Port != 0 {
		host += ":" + strconv.Itoa(to.Port)
	}
	return host
}

func denied(message string) error {
	return &connect.Error{Kind: connect.Denied, Message: message}
}

// Serve implements connect.Session.
func (s *session) Serve(ctx context.Context, guest net.Conn) error {
	return httpproxy.Serve(ctx, guest, s, s.log)
}

// ServeHTTP forwards a request of the guest.
func (s *session) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	scope := readScope(r)
	to, err := s.route(r, scope)
	if err != nil {
		httpproxy.Refuse(w, r, err)
		return
	}
	// The system receives a signature instead of the secret key. Errors can contain the
	// session token.
	x := &httpproxy.Exchange{Whole: true}
	x.Prepare = func(out *http.Request) error {
		err := s.sign(out, to)
		x.Hidden = s.keys.redactor(out.Header.Get(tokenHeader))
		return err
	}
	s.up.Forward(metadataWriter{w}, r, x)
}

// wrongKey lists the error codes for wrong access keys.
var wrongKey = []string{"InvalidAccessKeyId", "InvalidClientTokenId", "SignatureDoesNotMatch", "ExpiredToken", "AuthFailure"}

// Test implements connect.Tester. It asks AWS for the owner of the access key, and other
// systems for their buckets.
func (p *Protocol) Test(ctx context.Context, to *connect.Target) (connect.Status, error) {
	s, err := newSession(to)
	if err != nil {
		return connect.Status{}, err
	}
	if s.up, s.keys, err = p.upstreams.ForTest(to); err != nil {
		return connect.Status{}, err
	}
	region := cmp.Or(s.region, defaultRegion)
	ask := &destination{scope{"sts", region},
		&url.URL{Scheme: "https", Host: "sts." + region + domains[0], Path: "/", RawQuery: "Action=GetCallerIdentity&Version=2011-06-15"}}
	if s.endpoint != nil {
		ask, s.services = &destination{scope{storage, region}, s.endpoint.JoinPath("/")}, []string{storage}
	}
	r := (&http.Request{Method: http.MethodGet, Header: http.Header{}}).WithContext(ctx)
	if err := s.sign(r, ask); err != nil {
		return connect.Status{}, err
	}
	resp, err := s.up.Send(r)
	if err != nil {
		return connect.Status{}, err
	}
	defer resp.Body.Close()
	var answer struct {
		Arn   string `xml:"GetCallerIdentityResult>Arn"`
		Code  string
		Error struct{ Code string }
	}
	// A system that does not answer in XML is described by its status alone.
	_ = xml.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&answer)
	code := answer.Code + answer.Error.Code
	switch {
	case slices.Contains(wrongKey, code):
		return connect.Status{}, fmt.Errorf("wrong access key or secret key: the system says %s", code)
	case resp.StatusCode >= http.StatusBadRequest && code != "AccessDenied": // the key can be fine for other requests
		return connect.Status{}, fmt.Errorf("the system responds with status %s %s", resp.Status, code)
	}
	return connect.Status{Version: cmp.Or(answer.Arn, resp.Header.Get("Server"), "S3"), TLS: resp.TLS != nil}, nil
}

// metadataWriter passes on the names of an object's metadata in lower case, as S3 stores them. SDKs
// take them from the names of headers, whose case net/http changes.
type metadataWriter struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w metadataWriter) WriteHeader(status int) {
	h := w.Header()
	for name, values := range h { // order: each header is renamed alone
		if strings.HasPrefix(name, "X-Amz-Meta-") {
			delete(h, name)
			h[strings.ToLower(name)] = values
		}
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap returns the writer for an http.ResponseController.
func (w metadataWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
