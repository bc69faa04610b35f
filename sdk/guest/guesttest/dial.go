package guesttest

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest"
)

// Dial sets functions that open the connections of guest.Context.Dial, by the name of the
// connection. For example, a function can connect to a database on your computer, or
// return one end of a net.Pipe.
func Dial(connections map[string]func() (net.Conn, error)) Option {
	return func(h *host) { maps.Copy(h.streams.dial, connections) }
}

// serveStreams lets the host answer the operations on streams.
func (h *host) serveStreams() {
	s := &streams{dial: map[string]func() (net.Conn, error){}, changed: make(chan struct{}, 1), open: map[uint32]*stream{}}
	h.streams = s
	for op, answer := range map[int32]func([]byte) ([]byte, error){
		guest.OpConnect: s.connect, guest.OpSend: s.send, guest.OpTrySend: s.send,
		guest.OpReceive: s.receive, guest.OpClose: s.close, guest.OpPoll: s.poll,
	} {
		Answer(op, answer)(h)
	}
}

// streams contains the open connections of an attempt.
type streams struct {
	dial    map[string]func() (net.Conn, error)
	changed chan struct{} // receives a value when bytes or the end have arrived

	mu   sync.Mutex
	last uint32
	open map[uint32]*stream
}

// stream is a connection whose bytes are read in advance.
type stream struct {
	net.Conn

	mu  sync.Mutex
	buf []byte
	err error // of the last Read
}

func (s *streams) connect(arg []byte) ([]byte, error) {
	arg, first, _ := bytes.Cut(arg, []byte{0})
	var to struct{ Host string }
	if err := json.Unmarshal(arg, &to); err != nil {
		return nil, err
	}
	dial := s.dial[to.Host]
	if dial == nil {
		return nil, &guest.HostError{Code: abi.CodeRefused, Message: "no connection " + to.Host + ": add it to guesttest.Dial or guesttest.HTTP"}
	}
	conn, err := dial()
	if err != nil {
		return nil, &guest.HostError{Code: abi.CodeUnreachable, Message: err.Error()}
	}
	if len(first) > 0 {
		if _, err := conn.Write(first); err != nil {
			_ = conn.Close()
			return nil, &guest.HostError{Code: abi.CodeUnreachable, Message: err.Error()}
		}
	}
	c := &stream{Conn: conn}
	go c.fill(s.changed) // ends when the connection is closed
	s.mu.Lock()
	defer s.mu.Unlock()
	s.last++
	s.open[s.last] = c
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(nil, s.last), abi.StreamSecure), nil
}

// maxAhead is the number of bytes that are read in advance.
const maxAhead = 64 << 10

func (c *stream) fill(changed chan<- struct{}) {
	for err := error(nil); err == nil; {
		b := make([]byte, maxAhead)
		var n int
		n, err = c.Read(b)
		c.mu.Lock()
		c.buf, c.err = append(c.buf, b[:n]...), err
		c.mu.Unlock()
		select {
		case changed <- struct{}{}:
		default:
		}
	}
}

// find returns the connection whose number is at the start of an argument.
func (s *streams) find(arg []byte) (*stream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(arg) >= 4 {
		if c := s.open[binary.LittleEndian.Uint32(arg)&^abi.PollSend]; c != nil {
			return c, nil
		}
	}
	return nil, &guest.HostError{Code: abi.CodeArgument, Message: "the stream is not open"}
}

func (s *streams) send(arg []byte) ([]byte, error) {
	c, err := s.find(arg)
	if err != nil {
		return nil, err
	}
	n, err := c.Write(arg[4:])
	if err != nil {
		return nil, &guest.HostError{Code: abi.CodeReset, Message: err.Error()}
	}
	return binary.LittleEndian.AppendUint32(nil, uint32(n)), nil
}

func (s *streams) close(arg []byte) ([]byte, error) {
	c, err := s.find(arg)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	delete(s.open, binary.LittleEndian.Uint32(arg))
	s.mu.Unlock()
	return nil, c.Close()
}

// take returns at most limit bytes that have arrived.
func (c *stream) take(limit int) ([]byte, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	b := c.buf[:min(limit, len(c.buf))]
	c.buf = c.buf[len(b):]
	switch {
	case len(b) > 0, errors.Is(c.err, io.EOF):
		return b, nil
	case c.err != nil:
		return nil, &guest.HostError{Code: abi.CodeReset, Message: c.err.Error()}
	}
	return nil, &guest.HostError{Code: abi.CodeAgain, Message: "no bytes have arrived in this time"}
}

func (s *streams) receive(arg []byte) ([]byte, error) {
	c, err := s.find(arg)
	if err != nil {
		return nil, err
	}
	limit, wait := int(binary.LittleEndian.Uint32(arg[4:])), int32(binary.LittleEndian.Uint32(arg[8:]))
	b, err := c.take(limit)
	if !errors.Is(err, &guest.HostError{Code: abi.CodeAgain}) {
		return b, err
	}
	s.await(time.Duration(wait) * time.Millisecond)
	return c.take(limit)
}

// await waits until something has arrived.
func (s *streams) await(limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-s.changed:
	case <-timer.C:
	}
}

// poll reports all streams as ready. A task that then finds no bytes asks again.
func (s *streams) poll(arg []byte) ([]byte, error) {
	s.await(time.Duration(binary.LittleEndian.Uint32(arg)) * time.Millisecond)
	return bytes.Repeat([]byte{1}, len(arg)/4-1), nil
}

// closeAll closes the connections that the task has left open.
func (s *streams) closeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.open {
		_ = c.Close()
	}
}

// answerHTTP serves the requests of Context.HTTP.
func answerHTTP(connections map[string]http.Handler) Option {
	return Answer(guest.OpHTTP, func(arg []byte) ([]byte, error) {
		head, body, _ := bytes.Cut(arg, []byte{'\n'})
		var ask struct {
			Connection, Method, Path string
			Headers                  map[string]string
		}
		if err := json.Unmarshal(head, &ask); err != nil {
			return nil, err
		}
		handler := connections[ask.Connection]
		if handler == nil {
			return nil, &guest.HostError{Code: abi.CodeRefused, Message: "no connection " + ask.Connection}
		}
		if ask.Path == "" || ask.Path[0] != '/' {
			ask.Path = "/" + ask.Path
		}
		r, err := http.NewRequest(ask.Method, ask.Path, bytes.NewReader(body))
		if err != nil {
			return nil, &guest.HostError{Code: abi.CodeRefused, Message: err.Error()}
		}
		for name, value := range ask.Headers {
			r.Header.Set(name, value)
		}
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r)
		headers := map[string]string{}
		for name := range w.Header() {
			headers[name] = w.Header().Get(name)
		}
		out, err := json.Marshal(map[string]any{"status": w.Code, "headers": headers})
		return append(append(out, '\n'), w.Body.Bytes()...), err
	})
}
