package host

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// operation is an operation that the task "script" of the guest "stream" performs.
type operation struct {
	op       int32
	argument []byte
}

// op returns an operation. Numbers in its argument have four bytes.
func op(number int32, argument ...any) operation {
	o := operation{op: number}
	for _, a := range argument {
		switch a := a.(type) {
		case int:
			o.argument = binary.LittleEndian.AppendUint32(o.argument, uint32(a))
		case string:
			o.argument = append(o.argument, a...)
		}
	}
	return o
}

var openCache = op(abi.OpConnect, `{"host":"cache"}`)

// script returns an attempt that performs operations. Each serve handles the other end
// of a stream.
func script(m Module, serve func(guest net.Conn), list ...operation) *Attempt {
	var b []byte
	for _, o := range list {
		b = binary.LittleEndian.AppendUint32(b, uint32(o.op))
		b = binary.LittleEndian.AppendUint32(b, uint32(len(o.argument)))
		b = append(b, o.argument...)
	}
	a := call(m, "script", `{"input":"`+hex.EncodeToString(b)+`"}`)
	return served(a, serve)
}

func served(a *Attempt, serve func(guest net.Conn)) *Attempt {
	a.OnHostCall = func(_ int32, _ []byte, reply func(int64, []byte)) { reply(abi.CodeRefused, nil) }
	a.OnStream = func(r StreamRequest) {
		go func() {
			if !strings.Contains(string(r.Data()), `"cache"`) {
				r.Refuse(abi.CodeUnreachable, "no such system")
				return
			}
			guest := r.Accept(abi.StreamSecure)
			defer guest.Close()
			serve(guest)
		}()
	}
	return a
}

// answers decodes the result of a script: for each operation, its error code or the
// answer, of which at most 64 bytes are known.
func answers(t *testing.T, o queue.Outcome) (list []string) {
	t.Helper()
	b, err := hex.DecodeString(strings.Trim(string(o.Result), `"`))
	if err != nil || !o.OK {
		t.Fatalf("%s %+v %v", o.Result, o.Error, err)
	}
	for len(b) > 0 {
		code, n := int32(binary.LittleEndian.Uint32(b)), binary.LittleEndian.Uint32(b[4:])
		known := min(n, 64)
		if code < 0 {
			list = append(list, fmt.Sprint(code))
		} else {
			list = append(list, string(b[8:8+known]))
		}
		b = b[8+known:]
	}
	return list
}

// echo returns everything that it receives.
func echo(guest net.Conn) { _, _ = io.Copy(guest, guest) }

// TestStream_example runs the example of docs/reference/abi.md.
func TestStream_example(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/abi.md")
	code, cerr := os.ReadFile("testdata/ping.c")
	if err != nil || cerr != nil || !strings.Contains(string(page), "```c\n"+string(code)+"```\n") {
		t.Errorf("docs/reference/abi.md does not contain testdata/ping.c: copy it (%v, %v)", err, cerr)
	}
	h := newHost(t)
	m := guest(t, "ping", KindReactor)
	o := run(t, h, served(call(m, "ping", "{}"), func(guest net.Conn) {
		b := make([]byte, 6)
		if _, err := io.ReadFull(guest, b); err != nil || string(b) != "PING\r\n" {
			t.Errorf("received %q, %v", b, err)
		}
		_, _ = io.WriteString(guest, "+PO")
		_, _ = io.WriteString(guest, "NG\r\n")
	}))
	if string(o.Result) != `"+PONG"` {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
}

func TestStream_operations(t *testing.T) {
	h := newHost(t)
	m := guest(t, "stream", KindReactor)
	secure := string([]byte{1, 0, 0, 0, abi.StreamSecure, 0, 0, 0})
	read := op(abi.OpReceive, 1, 100, -1)
	for name, c := range map[string]struct {
		serve func(net.Conn)
		ops   []operation
		want  []string
	}{
		"echo": {echo, []operation{openCache, op(abi.OpSend, 1, "hello"), op(abi.OpPoll, -1, 1), op(abi.OpReceive, 1, 2, -1), read},
			[]string{secure, "", "\x01", "he", "llo"}},
		"first bytes": {echo, []operation{op(abi.OpConnect, "{\"host\":\"cache\"}\x00hello"), op(abi.OpReceive, 1, 9, 0), op(abi.OpSend, 1, "more"), read},
			[]string{secure, "hello", "", "more"}},
		"unanswered first bytes": {func(guest net.Conn) {
			b := make([]byte, 4)
			_, _ = io.ReadFull(guest, b)
			_, _ = guest.Write(b)
		}, []operation{op(abi.OpConnect, "{\"host\":\"cache\"}\x00ab"), op(abi.OpSend, 1, "cd"), read}, []string{secure, "", "abcd"}},
		"long answer to first bytes": {func(guest net.Conn) { _, _ = guest.Write(make([]byte, 1<<20)) },
			[]operation{op(abi.OpConnect, "{\"host\":\"cache\"}\x00a"), op(abi.OpReceive, 1, 1, -1)}, []string{secure, "\x00"}},
		"nothing arrives": {echo, []operation{openCache, op(abi.OpReceive, 1, 9, 0), op(abi.OpReceive, 1, 9, 5), op(abi.OpPoll, 5, 1), op(abi.OpPoll, 0, 1|abi.PollSend)},
			[]string{secure, "-8", "-8", "\x00", "\x01"}},
		"try to send": {echo, []operation{openCache, op(abi.OpTrySend, 1, "abc"), read}, []string{secure, "\x03\x00\x00\x00", "abc"}},
		"the end":     {func(net.Conn) {}, []operation{openCache, read, read, op(abi.OpSend, 1, "abc")}, []string{secure, "", "", "-13"}},
		"lost": {func(guest net.Conn) {
			_, _ = io.WriteString(guest, "half")
			guest.(interface{ Reset() }).Reset()
		}, []operation{openCache, op(abi.OpPoll, -1, 1), read, read, op(abi.OpClose, 1), openCache}, []string{secure, "\x01", "half", "-13", "", secure}},
		"closed": {echo, []operation{openCache, op(abi.OpClose, 1), op(abi.OpClose, 1), read, op(abi.OpSend, 1, "x"), op(abi.OpPoll, 0, 1)},
			[]string{secure, "", "-5", "-5", "-5", "-5"}},
		"wrong arguments": {echo, []operation{op(abi.OpClose), op(abi.OpSend, 0, "x"), op(abi.OpSend, 33, "x"),
			op(abi.OpSend, -1, "x"), op(abi.OpPoll), op(abi.OpPoll, "abc"), openCache, op(abi.OpReceive, 1), op(abi.OpReceive, 1, 0, 0)},
			[]string{"-5", "-5", "-5", "-5", "-5", "-5", secure, "-5", "-5"}},
		"unreachable": {echo, []operation{op(abi.OpConnect, `{"host":"other"}`), openCache}, []string{"-9", secure}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := answers(t, run(t, h, script(m, c.serve, c.ops...))); fmt.Sprint(got) != fmt.Sprint(c.want) {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
	if n := len(processes(h)); n != 1 {
		t.Errorf("%d sandboxes", n)
	}
}

// TestStream_endsWithTheAttempt verifies that the next attempt in the same sandbox has
// nothing of the streams of the previous one, and that its last bytes arrive.
func TestStream_endsWithTheAttempt(t *testing.T) {
	h := newHost(t)
	m := guest(t, "stream", KindReactor)
	for range 20 {
		last := make(chan string, 1)
		o := run(t, h, script(m, func(guest net.Conn) {
			b, err := io.ReadAll(guest)
			last <- fmt.Sprint(string(b), err)
		}, openCache, op(abi.OpSend, 1, "bye")))
		if got := answers(t, o); len(got) != 2 {
			t.Errorf("%q", got)
		}
		if got := <-last; got != "bye<nil>" {
			t.Errorf("the system received %s", got)
		}
		if got := answers(t, run(t, h, script(m, echo, op(abi.OpSend, 1, "x")))); got[0] != "-5" {
			t.Errorf("the next attempt can send: %q", got)
		}
	}
}

// TestStream_numberIsLimited lets a guest open too many streams. It leaves them open.
func TestStream_numberIsLimited(t *testing.T) {
	h := newHost(t)
	m := guest(t, "stream", KindReactor)
	ops := make([]operation, abi.MaxStreams+1)
	for i := range ops {
		ops[i] = openCache
	}
	for range 3 {
		got := answers(t, run(t, h, script(m, echo, ops...)))
		for i, a := range got {
			if i < abi.MaxStreams && a[0] != byte(i+1) || i == abi.MaxStreams && a != "-7" {
				t.Errorf("stream %d: %q", i+1, a)
			}
		}
		files, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", processes(h)[0]))
		if err == nil && len(files) >= abi.MaxStreams {
			t.Errorf("the sandbox has %d open files", len(files))
		}
	}
}

// TestStream_endsAtTheDeadline blocks a guest in operations that wait, because the system
// neither reads nor writes. The sandbox must survive.
func TestStream_endsAtTheDeadline(t *testing.T) {
	h := newHost(t)
	m := guest(t, "stream", KindReactor)
	ended := make(chan struct{})
	defer close(ended)
	silent := func(net.Conn) { <-ended }
	for name, a := range map[string]*Attempt{
		"receive": script(m, silent, openCache, op(abi.OpReceive, 1, 100, -1)),
		"poll":    script(m, silent, openCache, op(abi.OpPoll, -1, 1)),
		"send":    served(call(m, "flood", `{"input":1000}`), silent),
	} {
		if o := run(t, h, within(50*time.Millisecond, a)); o.OK || o.Error.Type != queue.ErrTimeout {
			t.Errorf("%s: %s %+v", name, o.Result, o.Error)
		}
	}
	if n := len(processes(h)); n != 1 {
		t.Errorf("%d sandboxes", n)
	}
}

// TestStream_unreadBytes lets a system send to a guest that reads nothing. It must learn
// that the attempt has ended.
func TestStream_unreadBytes(t *testing.T) {
	h := newHost(t)
	m := guest(t, "stream", KindReactor)
	for _, wait := range []operation{op(abi.OpRemaining), op(abi.OpPoll, -1)} { // ends at once, and at the deadline
		ended := make(chan error, 1)
		run(t, h, within(50*time.Millisecond, script(m, func(guest net.Conn) {
			for {
				if _, err := guest.Write(make([]byte, 100_000)); err != nil {
					ended <- err
					return
				}
			}
		}, openCache, wait)))
		if err := <-ended; !errors.Is(err, syscall.EPIPE) && !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("the system sees %v", err)
		}
	}
}

// TestStream_endsWithAKilledAttempt cancels an attempt that waits for a system.
func TestStream_endsWithAKilledAttempt(t *testing.T) {
	h := newHost(t)
	m := guest(t, "stream", KindReactor)
	opened, ended := make(chan struct{}), make(chan error, 1)
	a := script(m, func(guest net.Conn) {
		close(opened)
		_, err := guest.Read(make([]byte, 1))
		ended <- err
	}, openCache, op(abi.OpReceive, 1, 100, -1))
	result := submit(h, a)
	<-opened
	h.Kill(a.ID, queue.ErrRevoked)
	if o := await(t, result).Outcome; o.OK || o.Error.Type != queue.ErrRevoked {
		t.Errorf("%+v", o.Error)
	}
	if err := <-ended; !errors.Is(err, io.EOF) {
		t.Errorf("the system sees %v", err)
	}
}

// TestStream_openedTooLate accepts a stream after the deadline of its attempt.
func TestStream_openedTooLate(t *testing.T) {
	h := newHost(t)
	m := guest(t, "stream", KindReactor)
	late := make(chan StreamRequest, 1)
	a := within(50*time.Millisecond, script(m, nil, openCache))
	a.OnStream = func(r StreamRequest) { late <- r }
	if o := run(t, h, a); o.OK || o.Error.Type != queue.ErrTimeout {
		t.Errorf("%+v", o.Error)
	}
	guest := (<-late).Accept(0)
	defer guest.Close()
	if _, err := guest.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the stream is open: %v", err)
	}
	if got := answers(t, run(t, h, script(m, echo, openCache, op(abi.OpSend, 1, "x"), op(abi.OpReceive, 1, 9, -1)))); got[2] != "x" {
		t.Errorf("%q", got)
	}
}

// TestStream_isRefusedWhileLoading verifies that the image of an instance contains no
// stream, and that a node can support none.
func TestStream_isRefusedWhileLoading(t *testing.T) {
	h := newHost(t)
	if o := run(t, h, served(call(guest(t, "early", KindReactor), "main", "{}"), echo)); string(o.Result) != "1" {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
	a := script(guest(t, "stream", KindReactor), nil, openCache)
	a.OnStream = nil
	if got := answers(t, run(t, h, a)); got[0] != "-7" {
		t.Errorf("%q", got)
	}
}

// TestStream_hostileSandbox verifies that a sandbox that has been taken over cannot use
// a stream after its attempt.
func TestStream_hostileSandbox(t *testing.T) {
	h := hostileHost(t, "keepstream")
	got := make(chan string, 1)
	m := guest(t, "tiny", KindCommand)
	if o := run(t, h, served(attempt(m, ""), func(guest net.Conn) {
		b, err := io.ReadAll(guest)
		got <- fmt.Sprint(string(b), err)
	})); !o.OK {
		t.Fatalf("%+v", o.Error)
	}
	if s := <-got; s != "during<nil>" {
		t.Errorf("the system received %q", s)
	}
	if o := run(t, h, attempt(m, "")); string(o.Result) != "true" {
		t.Errorf("the next attempt could use the stream: %s %+v", o.Result, o.Error)
	}
}

// BenchmarkStream measures the time in which a guest sends 100 bytes and receives as
// many, and an attempt that opens a stream and does so once. It compares them with a
// socket between two threads.
func BenchmarkStream(b *testing.B) {
	b.Run("guest", func(b *testing.B) {
		h := newHost(b)
		m := guest(b, "stream", KindReactor)
		run(b, h, served(call(m, "exchange", `{"input":1}`), echo))
		parent, child := processorTimes(h)
		b.ResetTimer()
		if o := run(b, h, served(call(m, "exchange", fmt.Sprintf(`{"input":%d}`, b.N)), echo)); !o.OK {
			b.Fatalf("%+v", o.Error)
		}
		p, c := processorTimes(h)
		b.ReportMetric(float64((p-parent).Nanoseconds())/1e3/float64(b.N), "parent-us")
		b.ReportMetric(float64((c-child).Nanoseconds())/1e3/float64(b.N), "child-us")
	})
	b.Run("attempt", func(b *testing.B) {
		h := newHost(b)
		a := served(call(guest(b, "stream", KindReactor), "exchange", `{"input":1}`), echo)
		run(b, h, a)
		parent, child := processorTimes(h)
		for b.Loop() {
			if o := run(b, h, a); !o.OK {
				b.Fatalf("%+v", o.Error)
			}
		}
		p, c := processorTimes(h)
		b.ReportMetric(float64((p-parent).Nanoseconds())/1e3/float64(b.N), "parent-us")
		b.ReportMetric(float64((c-child).Nanoseconds())/1e3/float64(b.N), "child-us")
	})
	b.Run("socket", func(b *testing.B) {
		s, theirs, err := newStream(1)
		if err != nil {
			b.Fatal(err)
		}
		defer func() { _ = s.Close() }()
		other, err := net.FileConn(theirs)
		if err != nil {
			b.Fatal(err)
		}
		go echo(s)
		defer other.Close()
		buf := make([]byte, 100)
		for b.Loop() {
			_, _ = other.Write(buf)
			if _, err := io.ReadFull(other, buf); err != nil {
				b.Fatal(err)
			}
		}
	})
	b.Run("flood", func(b *testing.B) {
		h := newHost(b)
		b.SetBytes(64 << 10)
		sink := func(guest net.Conn) { _, _ = io.Copy(io.Discard, guest) }
		if o := run(b, h, served(call(guest(b, "stream", KindReactor), "flood", fmt.Sprintf(`{"input":%d}`, b.N)), sink)); !o.OK {
			b.Fatalf("%+v", o.Error)
		}
	})
}

func TestStream_isClosedIfItsSandboxHasCrashed(t *testing.T) {
	h := newHost(t)
	a, asked := script(guest(t, "stream", KindReactor), echo, openCache), make(chan StreamRequest, 1)
	a.OnStream = func(r StreamRequest) {
		if own, ok := r.(*streamRequest); ok {
			_ = own.c.Kill() // without the loop's knowledge
		}
		asked <- r
	}
	if o := run(t, h, a); o.OK || !o.Error.IsLoss() {
		t.Fatalf("%+v", o.Error)
	}
	late := (<-asked).Accept(0)
	defer late.Close()
	if _, err := io.ReadAll(late); err != nil {
		t.Error(err)
	}
}
