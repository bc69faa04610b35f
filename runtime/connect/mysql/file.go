package mysql

import (
	"errors"
	"net"
	"sync/atomic"

	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// answerFile is the first byte of the packet with which a server asks for the file of LOAD DATA LOCAL.
const answerFile = 0xfb

var (
	errFileOrder     = errors.New("the driver sent a part of a file out of order, or after the server had stopped reading it")
	errAmbiguousFile = errors.New("the start of a file cannot be told from a command: send LOAD DATA LOCAL as a statement of its own")
)

// fileRequest is a packet of the server that asks for a file. A row that starts with NULL looks the same.
type fileRequest struct{ sequence byte }

// fileRequests is a connection to a server that notes whether the server waits for a file.
type fileRequests struct {
	net.Conn
	last atomic.Pointer[fileRequest] // nil unless the newest packet asks for a file

	// Only Read uses the following.
	header header
	filled int   // bytes of the header that have arrived
	left   int64 // bytes of the payload that have not
}

// pending returns the request for a file if the server has sent no packet after it, or else nil.
func (s *fileRequests) pending() *fileRequest {
	if s == nil {
		return nil
	}
	return s.last.Load()
}

// Read implements net.Conn.
func (s *fileRequests) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	for b := p[:n]; len(b) > 0; {
		if s.left == 0 {
			s.last.Store(nil)
			copied := copy(s.header[s.filled:], b)
			b, s.filled = b[copied:], s.filled+copied
			if s.filled == headerBytes {
				s.filled, s.left = 0, s.header.length()
			}
			continue
		}
		if s.left == s.header.length() && b[0] == answerFile {
			s.last.Store(&fileRequest{s.header[3]})
		}
		skipped := min(s.left, int64(len(b)))
		b, s.left = b[skipped:], s.left-skipped
	}
	return n, err
}

// copyFile sends the packets of a file, up to the empty one that ends it.
//
// Sequence numbers wrap, so each 256th packet has the number 0, as commands do. The server must
// never take one for a command, because nobody has checked it. So a file must start with another
// number: a server that has not asked for a file then closes the connection. It must also
// continue without a gap, and only while the server is silent.
func (f *filter) copyFile(request *fileRequest) error {
	next := request.sequence + 1
	if next == 0 {
		return errAmbiguousFile
	}
	f.Expect()
	for continued := false; ; next++ {
		start, err := f.In.Peek(headerBytes)
		if err != nil {
			return relay.ErrUnanswered
		}
		h := header(start)
		if h[3] != next || f.server.pending() != request {
			return errFileOrder
		}
		if err := f.Copy(headerBytes + h.length()); err != nil {
			return err
		}
		if h.length() == 0 && !continued {
			f.server.last.CompareAndSwap(request, nil)
			return nil
		}
		continued = h.length() == maxFrame
	}
}
