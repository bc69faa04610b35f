package aws

import (
	"cmp"
	"context"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/windrow-dev/windrow/runtime/connect"
)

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
