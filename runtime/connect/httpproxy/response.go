package httpproxy

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strings"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/runtime/connect/redact"
)

// readAhead is the maximum size of a response body that the host checks before it passes on the
// status. It can then refuse the whole response.
const readAhead = 256 << 10

// IsData reports whether the body of a response is data, which must never be changed. The bodies
// of errors and redirects are messages.
func IsData(resp *http.Response) bool { return resp.StatusCode < http.StatusMultipleChoices }

// redact keeps credentials from the guest. It overwrites them in headers and messages, and refuses
// data that contains one. In the body, it only looks at text.
func (t *trip) redact(resp *http.Response) error {
	t.x.Hidden.Header(resp.Header)
	if resp.StatusCode == http.StatusSwitchingProtocols {
		return nil
	}
	body := &responseBody{Reader: resp.Body, origin: resp.Body, t: t, resp: resp}
	resp.Body = body
	switch {
	case !isText(resp.Header) || t.x.Whole && resp.StatusCode < http.StatusBadRequest:
	case !IsData(resp):
		body.Reader = t.x.Hidden.Reader(body.origin)
	case resp.ContentLength < 0 || resp.ContentLength > readAhead || !t.ended.Load():
		body.Reader = t.x.Hidden.StrictReader(body.origin)
	default:
		text, err := io.ReadAll(body.origin)
		if t.x.Hidden.Contains(text) {
			return refusal(http.StatusBadGateway, "connection %s: %v", t.name, redact.ErrFound)
		}
		body.Reader = bytes.NewReader(text)
		return err
	}
	return nil
}

// isBuffered reports whether redact has read the whole body.
func isBuffered(resp *http.Response) bool {
	body, ok := resp.Body.(*responseBody)
	if ok {
		_, ok = body.Reader.(*bytes.Reader)
	}
	return ok
}

// responseBody is the body of a response as the guest receives it.
type responseBody struct {
	io.Reader
	origin io.ReadCloser
	t      *trip
	resp   *http.Response
}

// Read implements io.Reader.
func (b *responseBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if errors.Is(err, redact.ErrFound) {
		b.t.withheld = b.resp
	}
	return n, err
}

// Close implements io.Closer. The trailers are complete after it.
func (b *responseBody) Close() error {
	err := b.origin.Close()
	b.t.x.Hidden.Header(b.resp.Trailer)
	return err
}

// explainAbort resets the stream if a body has ended before a credential. The status has been sent
// by then. So the reason takes the place of the next chunk's size, which most clients quote in
// their error.
func (t *trip) explainAbort(w http.ResponseWriter) {
	if t.withheld == nil {
		return
	}
	t.log.Warn("aborted a response that contains a credential", "connection", t.name)
	connect.Refuse(guestOf(t.guest), fmt.Sprintf("connection %s: %v", t.name, redact.ErrFound))
	guest, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return // the server closes the stream
	}
	if t.withheld.ContentLength < 0 && t.guest.ProtoAtLeast(1, 1) {
		_, _ = fmt.Fprintf(guest, "windrow: connection %s: %v\r\n", t.name, redact.ErrFound)
	}
	connect.Reset(guest)
}

// isText reports whether a response is text that is not compressed.
func isText(h http.Header) bool {
	if encoding := h.Get("Content-Encoding"); encoding != "" && encoding != "identity" {
		return false
	}
	kind, _, err := mime.ParseMediaType(h.Get("Content-Type"))
	if err != nil {
		return true // it can be anything
	}
	_, format, _ := strings.Cut(kind, "/")
	if at := strings.LastIndexByte(format, '+'); at >= 0 {
		format = format[at+1:]
	}
	switch format {
	case "json", "xml", "yaml", "javascript", "x-ndjson", "x-www-form-urlencoded":
		return true
	}
	return strings.HasPrefix(kind, "text/")
}
