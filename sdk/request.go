package windrow

import (
	"bytes"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// request is one request to the cluster, which may take several attempts.
type request struct {
	method string
	path   string // relative to /v1, escaped
	query  url.Values
	accept string
	body   *body
	// key is the idempotency key. If it is empty, a POST request gets a
	// generated one.
	key  string
	user string // person who answers an approval
	// ifVersion is the version that the object must have; see IfVersion.
	ifVersion *uint32
	// brief marks a key that only protects the client's own retries.
	brief bool
	// wait is the time for which the server may delay its response on request,
	// in addition to attemptTime.
	wait time.Duration
	// slow removes the time limit of an attempt, for uploads.
	slow bool
	// once forbids another attempt after one that may have been carried out.
	once bool
	// stream leaves the response body open for the caller. The time limit then
	// covers the header only.
	stream bool
}

// attemptTime limits the time to a response, apart from a delay that the client
// asked for. A server that takes longer counts as failed.
const attemptTime = 30 * time.Second

// body is a request body. Every attempt opens it again and reads the same
// bytes.
type body struct {
	invalid     error // why it could not be encoded
	open        func() (io.ReadCloser, error)
	size        int64 // -1 if unknown
	contentType string
}

// expectContinue is the size in bytes from which the client waits for the
// server's consent before it sends a body. A refusal then arrives as a response
// and not as a connection that breaks during the upload.
const expectContinue = 1 << 20

func bytesBody(contentType string, b []byte) *body {
	return &body{
		open:        func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(b)), nil },
		size:        int64(len(b)),
		contentType: contentType,
	}
}

func jsonBody(v any) *body {
	b, err := encode(v)
	if err != nil {
		return &body{invalid: fmt.Errorf("encode the request: %w", err)}
	}
	return bytesBody(wire.TypeJSON, b)
}

// answer is the response of a server. A streamed response has a stream and no
// body.
type answer struct {
	status int
	header http.Header
	body   []byte
	stream io.ReadCloser
}

// answerLimit is the maximum size in bytes of a response that is read into
// memory. It fits a task with the largest input and result in escaped form.
const answerLimit = 1 << 28

// NewIdempotencyKey returns a new random key for [IdempotencyKey]. If you set
// no key, the client generates one for each request.
func NewIdempotencyKey() string { return rand.Text() }

// again reports whether a response with this status justifies a retry: the
// server was unable to process the request, but the request itself may be
// valid.
func again(status int) bool {
	switch status {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	}
	return false
}

func escape(segment string) string { return url.PathEscape(segment) }

// list iterates over a paged list of the API. A page may be short or even empty
// although more pages follow.
func list[T any](ctx context.Context, c *Client, path string, query url.Values) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		var zero T
		q := maps.Clone(query)
		if q == nil {
			q = url.Values{}
		}
		for {
			var page wire.List[T]
			if _, err := c.do(ctx, &request{method: http.MethodGet, path: path, query: q}, &page); err != nil {
				yield(zero, err)
				return
			}
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			if page.NextCursor == "" {
				return
			}
			if page.NextCursor == q.Get("cursor") {
				yield(zero, fmt.Errorf("GET %s: the server returned the same cursor again", path))
				return
			}
			q.Set("cursor", page.NextCursor)
		}
	}
}

// Collect returns the first items of a list, at most limit; 0 means all.
func Collect[T any](items iter.Seq2[T, error], limit int) ([]T, error) {
	all := []T{}
	for item, err := range items {
		if err != nil {
			return all, err
		}
		all = append(all, item)
		if len(all) == limit {
			break
		}
	}
	return all, nil
}

// nonEmpty returns a query with the parameters that have a value.
func nonEmpty(params map[string]string) url.Values {
	q := url.Values{}
	for name, value := range params {
		if value != "" {
			q.Set(name, value)
		}
	}
	return q
}

// exchange sends in as JSON, unless it is nil, and decodes the response.
func exchange[T any](ctx context.Context, c *Client, method, path string, in any, options ...WriteOption) (*T, error) {
	r := &request{method: method, path: path}
	if in != nil {
		r.body = jsonBody(in)
	}
	return ask[T](ctx, c, r.with(options))
}

// ask sends a request and decodes the response.
func ask[T any](ctx context.Context, c *Client, r *request) (*T, error) {
	out := new(T)
	if _, err := c.do(ctx, r, out); err != nil {
		return nil, err
	}
	return out, nil
}

// remove sends a DELETE request for a path.
func (c *Client) remove(ctx context.Context, path string, options ...WriteOption) error {
	r := &request{method: http.MethodDelete, path: path}
	_, err := c.do(ctx, r.with(options), nil)
	return err
}

// numbers returns a query with one numeric parameter, or an empty one if n is
// 0.
func numbers(name string, n int) url.Values {
	q := url.Values{}
	if n != 0 {
		q.Set(name, strconv.Itoa(n))
	}
	return q
}

func (c *Client) deleteAll(ctx context.Context, path string, which any, limit int) (int, error) {
	sum := 0
	for {
		part, err := exchange[wire.Deleted](ctx, c, http.MethodPost, path, which)
		if err != nil {
			return sum, err
		}
		sum += part.Deleted
		if !part.More || limit > 0 || part.Deleted == 0 {
			return sum, nil
		}
	}
}
