package windrow

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/url"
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
	// brief marks a key that only protects the client's own retries.
	brief bool
	// wait is the time for which the server may delay its response on request,
	// in addition to attemptTime.
	wait time.Duration
	// slow removes the time limit of an attempt, for uploads.
	slow bool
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
