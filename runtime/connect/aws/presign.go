package aws

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/smithy-go/encoding/httpbinding"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/httpproxy"
)

// Presigning describes a request to S3 that somebody without a key can send later.
type Presigning struct {
	Method  string            `json:"method"`
	URL     string            `json:"url"`     // with any host that the task can use for the connection
	Headers map[string]string `json:"headers"` // that the request must have
	Region  string            `json:"region"`  // empty for that of the connection
	Expires int               `json:"expires"` // in seconds
}

// maxExpires is the longest life of a presigned URL that AWS accepts, in seconds.
const maxExpires = 7 * 24 * 60 * 60

// Presign returns a URL of the real system with a signature. The text of an error is for the guest.
func (p *Protocol) Presign(ctx context.Context, to *connect.Target, ask *Presigning) (string, error) {
	if ask.Expires < 1 || ask.Expires > maxExpires {
		return "", errors.New("a presigned URL must expire within 1 second to 7 days")
	}
	u, err := url.Parse(ask.URL)
	if err != nil {
		return "", errors.New("the URL is not valid")
	}
	signed, err := p.presign(ctx, to, ask, u)
	if _, refused := errors.AsType[*httpproxy.Refusal](err); err != nil && !refused {
		p.log.Warn("failed to presign a URL", "namespace", to.Namespace, "connection", to.Name, "err", err)
		err = connect.Explain(err)
	}
	return signed, err
}

func (p *Protocol) presign(ctx context.Context, to *connect.Target, ask *Presigning, u *url.URL) (string, error) {
	s, err := p.open(to)
	if err != nil {
		return "", err
	}
	wanted := scope{service: storage}
	if regionName.MatchString(ask.Region) {
		wanted.region = ask.Region
	}
	r := &http.Request{Method: ask.Method, URL: u, Host: u.Host, Header: http.Header{}}
	found, err := s.route(r, wanted)
	if err == nil {
		err = s.allow(r, found)
	}
	if err != nil {
		return "", err
	}
	r.URL, r.Host = found.url, ""
	r.URL.RawPath = httpbinding.EscapePath(r.URL.Path, false)
	key, err := s.keys.get(ctx)
	if err != nil || key.AccessKeyID == "" {
		return r.URL.String(), err
	}
	for name, value := range ask.Headers { // order: the signer sorts them
		r.Header.Set(name, value)
	}
	r.ContentLength, _ = strconv.ParseInt(r.Header.Get("Content-Length"), 10, 64) // 0 if it is missing
	query := r.URL.Query()
	query.Set("X-Amz-Expires", strconv.Itoa(ask.Expires))
	r.URL.RawQuery = query.Encode()
	signed, _, err := v4.NewSigner().PresignHTTP(ctx, key, r, unsigned, storage, found.region, time.Now(), func(o *v4.SignerOptions) {
		o.DisableURIPathEscaping, o.DisableHeaderHoisting = true, true
	})
	return signed, err
}
