package windrow

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

// DefaultServer is the address on which a node listens by default.
const DefaultServer = "http://127.0.0.1:8080"

// DefaultRetryFor is the default of [Config.RetryFor]. It is longer than a
// change of leader or the restart of a node takes.
const DefaultRetryFor = 15 * time.Second

// Config describes how to reach a cluster. The zero value connects to a node on
// this machine and uses the namespace "default".
type Config struct {
	// Servers lists the addresses of one or more nodes of the same cluster,
	// such as "https://a.example:8080". Without a scheme, http is used, or
	// https if CAFile or TLS is set. Any node answers any request, so the
	// client uses one server until it fails and then the next. The default is
	// [DefaultServer].
	Servers []string
	// Namespace applies to all requests. If empty, the server uses "default".
	Namespace string
	// Token is the access token. It is sent as a bearer token.
	Token string
	// CAFile names a PEM file with the certificate authorities to trust instead
	// of the system's. Verification cannot be turned off.
	CAFile string
	// TLS replaces CAFile if you need more control, such as a client
	// certificate.
	TLS *tls.Config
	// RetryFor is the time for which a failed request is repeated. 0 means
	// [DefaultRetryFor]. With a negative value, the client tries every server
	// once.
	// The upload of a module waits for up to ten minutes while others keep the servers busy.
	RetryFor time.Duration
	// UserAgent is the User-Agent header of the requests. The default is
	// "windrow-go".
	UserAgent string
	// Transport replaces the HTTP transport, for example in tests. TLS and
	// CAFile do not apply to it.
	Transport http.RoundTripper
	// Propagate adds headers to each request. Use it to let tasks continue the OpenTelemetry trace
	// of your program:
	//
	//	Propagate: func(ctx context.Context, h http.Header) {
	//		otel.GetTextMapPropagator().Inject(ctx, propagation.HeaderCarrier(h))
	//	}
	Propagate func(ctx context.Context, h http.Header)
}

// withDefaults fills in default values and reports every invalid field.
func (c Config) withDefaults() (Config, error) {
	var faults []error
	if len(c.Servers) == 0 {
		c.Servers = []string{DefaultServer}
	}
	secure := c.CAFile != "" || c.TLS != nil
	servers := make([]string, 0, len(c.Servers))
	for _, s := range c.Servers {
		base, err := serverURL(s, secure)
		if err != nil {
			faults = append(faults, err)
			continue
		}
		servers = append(servers, base)
	}
	c.Servers = servers
	c.RetryFor = cmp.Or(c.RetryFor, DefaultRetryFor)
	c.UserAgent = cmp.Or(c.UserAgent, "windrow-go")
	if strings.ContainsAny(c.Token, "\r\n") {
		faults = append(faults, errors.New("the token contains a line break: use only the token, not the text of the whole file"))
	}
	if c.TLS == nil && c.CAFile != "" {
		pool, err := readAuthorities(c.CAFile)
		if err != nil {
			faults = append(faults, err)
		}
		c.TLS = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	return c, errors.Join(faults...)
}

// serverURL converts an address as users write it into a base URL without a
// trailing slash.
func serverURL(s string, secure bool) (string, error) {
	text := strings.TrimSpace(s)
	if !strings.Contains(text, "://") {
		scheme := "http"
		if secure {
			scheme = "https"
		}
		text = scheme + "://" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return "", fmt.Errorf("server address %q: %w", s, err)
	}
	isHTTP := u.Scheme == "http" || u.Scheme == "https"
	hasExtras := u.RawQuery != "" || u.Fragment != "" || u.User != nil
	if !isHTTP || u.Host == "" || hasExtras {
		return "", fmt.Errorf("server address %q: use http://HOST:PORT or https://HOST:PORT", s)
	}
	return strings.TrimRight(u.Scheme+"://"+u.Host+u.EscapedPath(), "/"), nil
}

func readAuthorities(file string) (*x509.CertPool, error) {
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read certificate authorities: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s contains no PEM certificate", file)
	}
	return pool, nil
}
