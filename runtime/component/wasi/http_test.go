package wasi

import (
	"encoding/binary"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// slowPeer is a System whose only stream moves a few bytes at a time, and nothing at every other call.
type slowPeer struct {
	System
	piece          int
	response, sent []byte
	stalls, closed bool
	held           int64
}

func (p *slowPeer) Charge(n int64) { p.held += n }

func (p *slowPeer) Call(op int32, arg []byte) (answer []byte, code int64) {
	switch op {
	case abi.OpConnect:
		return []byte{1, 0, 0, 0, abi.StreamSecure, 0, 0, 0}, 0
	case abi.OpTrySend:
		n := min(p.piece, len(arg)-4)
		p.sent = append(p.sent, arg[4:][:n]...)
		return binary.LittleEndian.AppendUint32(nil, uint32(n)), 0
	case abi.OpReceive:
		p.stalls = !p.stalls
		if p.stalls {
			return nil, abi.CodeAgain
		}
		n := min(p.piece, len(p.response))
		answer, p.response = p.response[:n], p.response[n:]
	case abi.OpClose:
		p.closed = true
	}
	return answer, 0
}

func newRequest(h *Host, m method) canon.Own[*outgoingRequest] {
	r := &outgoingRequest{method: m, authority: canon.Some("a"), path: canon.Some("/")}
	r.headers = &fields{host: h}
	return canon.Own[*outgoingRequest]{Value: r}
}

func startGet(h *Host) *futureResponse {
	future, _ := h.handle(newRequest(h, method{Get: true}), none[canon.Own[*requestOptions]]())
	return future
}

// readBody returns the body of a response, followed by its error.
func readBody(h *Host, future *futureResponse) (text string) {
	in := &inputStream{stream: stream{host: h}, source: future.exchange}
	b, err := in.blockingRead(chunkSize)
	for ; err == nil; b, err = in.blockingRead(chunkSize) {
		text += string(b)
	}
	if !err.Closed {
		text += " " + err.LastOperationFailed.cause.Error()
	}
	future.Drop()
	return text
}

func get(t *testing.T, response string, piece int) string {
	peer := &slowPeer{piece: piece, response: []byte(response)}
	h := NewHost(peer, nil)
	text := readBody(h, startGet(h))
	h.await(eventFunc(func(*waitSet) bool { return h.unsent() == 0 }))
	if peer.held != 0 || !peer.closed {
		t.Errorf("%d bytes are still held; closed: %v", peer.held, peer.closed)
	}
	return text
}

const okLine, chunked = "HTTP/1.1 200 OK\r\n", "transfer-encoding: chunked\r\n\r\n"

var responses = map[string]string{
	okLine + "Content-Length: 2\r\n\r\nabc":                       "ab",
	okLine + "Content-Length: 4\r\n\r\nabc":                       "abc HTTPResponseIncomplete",
	okLine + "Content-Length: 2\r\nContent-Length: 3\r\n\r\nabc":  " HTTPProtocolError",
	okLine + chunked + "1;x\r\na\r\n2\r\nbc\r\n0\r\nA: b\r\n\r\n": "abc",
	okLine + chunked + "1\r\na\r\n":                               "a HTTPResponseIncomplete",
	okLine + chunked + "1\r\nab\r\n":                              "a HTTPProtocolError",
	okLine + "Transfer-Encoding: gzip\r\n\r\nabc":                 " HTTPResponseTransferCoding",
	"HTTP/1.1 100 Continue\r\n\r\n" + okLine + "\r\nabc":          "abc",
	"HTTP/1.1 304 \r\nContent-Length: 4\r\n\r\n":                  "",
}

func TestResponse_isCompleteOrFails(t *testing.T) {
	for response, want := range responses {
		if got := get(t, response, 1); got != want {
			t.Errorf("%q: got %q, want %q", response, got, want)
		}
	}
}

// slowServer is a System with a slowPeer for each stream, which all send the same response.
type slowServer struct {
	slowPeer
	streams []slowPeer
}

func (*slowServer) MonotonicClock() int64 { return 0 }

func (s *slowServer) Call(op int32, arg []byte) (answer []byte, code int64) {
	switch op {
	case abi.OpConnect:
		s.streams = append(s.streams, s.slowPeer)
		return []byte{byte(len(s.streams)), 0, 0, 0, abi.StreamSecure, 0, 0, 0}, 0
	case abi.OpPoll, abi.OpLog:
		return nil, 0
	}
	return s.streams[arg[0]-1].Call(op, arg)
}

func TestRequests_canOutnumberTheStreams(t *testing.T) {
	for response, want := range responses {
		server := &slowServer{slowPeer: slowPeer{piece: 7, response: []byte(response)}}
		h := NewHost(server, nil)
		var futures []*futureResponse
		for range 3 * abi.MaxStreams {
			futures = append(futures, startGet(h))
		}
		for i, future := range futures {
			if got := readBody(h, future); got != want {
				t.Fatalf("%q, request %d: got %q, want %q", response, i, got, want)
			}
		}
		if server.held != 0 {
			t.Errorf("%q: %d bytes are still held", response, server.held)
		}
	}
}

func TestRequests_withLargeResponsesKeepTheirStreams(t *testing.T) {
	body := strings.Repeat("abc", maxReadAhead/2)
	h := NewHost(&slowServer{slowPeer: slowPeer{piece: chunkSize, response: []byte(okLine + "\r\n" + body)}}, nil)
	first := startGet(h)
	for range abi.MaxStreams - 1 {
		startGet(h)
	}
	if got := readBody(h, startGet(h)); got != " ConnectionLimitReached" {
		t.Errorf("one too many: got %.80q", got)
	}
	if got := readBody(h, first); got != body {
		t.Errorf("the first has %d bytes, want %d", len(got), len(body))
	}
}

func FuzzResponse(f *testing.F) {
	for response := range responses {
		f.Add(response, byte(2))
	}
	f.Fuzz(func(t *testing.T, response string, piece byte) {
		if split, whole := get(t, response, 1+int(piece)), get(t, response, chunkSize); split != whole {
			t.Errorf("in pieces %q, at once %q", split, whole)
		}
	})
}

func TestRequest_framingFollowsTheBody(t *testing.T) {
	for steps, want := range map[string]string{
		"handle finish":       "content-length: 0\r\n\r\n",
		"finish handle":       "content-length: 0\r\n\r\n",
		"handle write finish": chunked + "1\r\nx\r\n0\r\n\r\n",
		"write finish handle": chunked + "1\r\nx\r\n0\r\n\r\n",
		"handle poll finish":  chunked + "0\r\n\r\n",
		"write handle drop":   chunked + "1\r\nx\r\n",
	} {
		peer := &slowPeer{piece: chunkSize}
		h := NewHost(peer, nil)
		request := newRequest(h, method{Post: true})
		body, _ := request.Value.openBody()
		var future *futureResponse
		actions := map[string]func(){
			"handle": func() { future, _ = h.handle(request, none[canon.Own[*requestOptions]]()) },
			"write":  func() { _, _ = body.Write([]byte("x")) },
			"finish": func() { _ = body.finish(nil) },
			"poll":   func() { h.isReady(future) },
			"drop":   body.Drop,
		}
		for step := range strings.FieldsSeq(steps) {
			actions[step]()
		}
		if string(peer.sent) != "POST / HTTP/1.1\r\nhost: a\r\n"+want || peer.closed != strings.HasSuffix(steps, "drop") {
			t.Errorf("%s: sent %q; closed: %v", steps, peer.sent, peer.closed)
		}
	}
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// Each case makes a resource large, and then gets rid of most of its charge.
func TestResources_keepNoMoreThanIsCharged(t *testing.T) {
	const large = 4 << 20
	for name, create := range map[string]func(*Host) any{
		"deleted fields": func(h *Host) any {
			f := h.copyFields(slices.Repeat(fieldList{{Name: "a"}}, large/32))
			_ = f.set("a", nil)
			return f
		},
		"the method of a sent request": func(h *Host) any {
			future, _ := h.handle(newRequest(h, method{Other: new(strings.Repeat("A", large))}), none[canon.Own[*requestOptions]]())
			future.exchange.fail(errProtocol)
			return future
		},
		"the end of a write": func(h *Host) any {
			c, _ := h.connect("a", 1)
			c.write(make([]byte, large))
			h.await(eventFunc(func(*waitSet) bool { return len(c.out) <= 2*chunkSize }))
			h.await(eventFunc(c.receive))
			return c.out
		},
	} {
		peer := &slowPeer{piece: chunkSize / 4, response: []byte("x")}
		before := liveHeap()
		resource := create(NewHost(peer, nil))
		peer.sent = nil
		if kept := liveHeap() - before; kept > peer.held+large/4 {
			t.Errorf("%s: %d bytes are kept, and %d are charged", name, kept, peer.held)
		}
		runtime.KeepAlive(resource)
	}
}
