package httpproxy

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"unicode"
)

// reasonConn is a guest's stream that restores the system's reason phrase, as in "400 Unknown Customer".
// The server of net/http can only write the standard one.
type reasonConn struct {
	net.Conn
	// next is the status line of the response that is about to be written, or nil. The server flushes
	// after each response, so its own line is at the start of a write.
	next atomic.Pointer[string]
}

// keepReason lets the guest receive the reason phrase of a response, without credentials.
func (t *trip) keepReason(resp *http.Response) {
	c, ok := t.guest.Context().Value(guestKey{}).(*reasonConn)
	_, reason, _ := strings.Cut(resp.Status, " ")
	if ok && reason != http.StatusText(resp.StatusCode) && !strings.ContainsFunc(reason, unicode.IsControl) {
		c.next.Store(new(fmt.Sprintf("HTTP/1.1 %03d %s", resp.StatusCode, t.x.Hidden.Bytes([]byte(reason)))))
	}
}

// Write implements net.Conn.
func (c *reasonConn) Write(p []byte) (int, error) {
	line := c.next.Swap(nil)
	if line == nil {
		return c.Conn.Write(p)
	}
	end := bytes.IndexByte(p, '\r')
	if end < 0 || !bytes.HasPrefix(p, []byte(*line)[:len("HTTP/1.1 200")]) {
		return c.Conn.Write(p)
	}
	if _, err := c.Conn.Write(append([]byte(*line), p[end:]...)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// CloseWrite lets the server end a response while the guest is still sending.
func (c *reasonConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
