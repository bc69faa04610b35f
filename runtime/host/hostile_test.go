package host

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// hostileChild is a sandbox that a guest has taken over. It follows the
// protocol until it is loaded, and then the script.
func hostileChild(script string) int {
	r := frame.NewReader(os.NewFile(frame.FDToChild, "orders"), true)
	out := os.NewFile(frame.FDFromChild, "answers")
	page, err := frame.MapStatusPage(frame.FDStatusPage)
	if err != nil {
		return 9
	}
	_, body, err := r.Next(frame.MaxFrame)
	load, lerr := frame.DecodeLoad(body)
	if err != nil || lerr != nil {
		return 9
	}
	if !load.Probe && script == "die" {
		fmt.Fprintln(os.Stderr, "cannot go on")
		return 3
	}
	h := hostile{r: r, out: out, page: page}
	if script != "early" || load.Probe {
		h.send(frame.KindReady, (&frame.Ready{}).Append)
	}
	if load.Probe {
		return 0
	}
	if script == "blame" {
		h.send(frame.KindFailed, func(b []byte) []byte { return frame.AppendFailed(b, "the code is damaged") })
		return 1
	}
	_, body, err = r.Next(frame.MaxFrame)
	attempts, aerr := frame.DecodeAttempts(body, nil)
	if err != nil || aerr != nil {
		return 9
	}
	h.play(script, attempts)
	return 4
}

type hostile struct {
	r    *frame.Reader
	out  *os.File
	page *frame.StatusPage
}

func (h *hostile) send(k frame.Kind, body func([]byte) []byte) {
	h.write(frame.End(body(frame.Begin(nil, k))))
}

func (h *hostile) write(b []byte) {
	_, _ = h.out.Write(b) // fails after the parent has closed the pipe; it kills this process next
}

func (h *hostile) answer(results ...frame.Result) {
	h.send(frame.KindMessages, func(b []byte) []byte {
		for _, r := range results {
			b = r.Append(b)
		}
		return b
	})
}

func (h *hostile) play(script string, attempts []frame.Attempt) {
	ok := frame.Result{Seq: 1, Exit: frame.ExitOK, Output: []byte("1")}
	word, rest, _ := strings.Cut(script, " ")
	switch word {
	case "garbage":
		h.write([]byte("what is this?"))
	case "kind":
		h.send(77, func(b []byte) []byte { return b })
	case "ready": // would raise the memory that the host allows it
		h.send(frame.KindReady, (&frame.Ready{}).Append)
		h.answer(ok)
	case "borrow": // makes a host call in the name of an attempt that is not running
		h.send(frame.KindMessages, (&frame.HostCall{Seq: 2, Op: abi.OpSecret}).Append)
	case "huge":
		h.write([]byte{0xff, 0xff, 0xff, 0x03, byte(frame.KindMessages)})
	case "seq":
		ok.Seq = 99
		h.answer(ok)
	case "spin": // after its result
		h.answer(ok)
		for {
			runtime.Gosched()
		}
	case "grow": // after its result
		h.answer(ok)
		defer runtime.KeepAlive(slices.Repeat([]byte{1}, 2*maxGrowth))
	case "twice":
		h.answer(ok, ok)
	case "early":
		h.answer(ok)
	case "skip":
		if rest == "ahead" {
			h.skipAhead(ok)
			break
		}
		ok.Exit = frame.ExitSkipped
		h.answer(ok)
	case "long":
		ok.Output = make([]byte, 2000)
		h.answer(ok)
	case "unasked":
		h.send(frame.KindMessages, (&frame.Chunk{Seq: 1, Data: []byte("x")}).AppendLog)
	case "question":
		h.send(frame.KindMessages, (&frame.HostCall{Seq: 1, Op: 9}).Append)
	case "stream": // without a number
		h.send(frame.KindMessages, (&frame.HostCall{Seq: 1, Op: abi.OpConnect}).Append)
	case "leave": // ends although a stream is on its way
		h.page.Begin(1, frame.Now())
		h.send(frame.KindMessages, (&frame.HostCall{Seq: 1, Op: abi.OpConnect, Stream: 1}).Append)
		h.answer(ok)
	case "keepstream":
		h.keepStream(ok)
	case "flood":
		for {
			h.send(frame.KindMessages, (&frame.Chunk{Seq: 1, Data: make([]byte, 60000)}).AppendLog)
		}
	case "chatter": // a long frame without a result
		h.send(frame.KindMessages, func(b []byte) []byte {
			for range 10 {
				b = (&frame.Chunk{Seq: 1, Data: make([]byte, 60000)}).AppendProgress(b)
			}
			return b
		})
	case "stall": // the head of a long frame without the rest
		h.page.Begin(1, frame.Now())
		h.write([]byte{0, 0, 0x20, 0, byte(frame.KindMessages)})
	case "future":
		h.page.Begin(1<<40, frame.Now())
	case "late": // always claims that the attempt has just started
		for range time.Tick(time.Millisecond) {
			h.page.Begin(1, frame.Now()+int64(time.Hour))
		}
	case "crash":
		h.page.Begin(1, frame.Now())
		os.Exit(3)
	case "memory":
		h.page.Begin(1, frame.Now())
		fmt.Fprintln(os.Stderr, "fatal error: runtime: out of memory")
		os.Exit(2)
	case "random":
		seed, _ := strconv.ParseUint(rest, 10, 64)
		h.random(rand.New(rand.NewPCG(seed, 1)), attempts)
		return
	}
	<-time.After(time.Hour)
}

// skipAhead answers one attempt quickly, so that the parent then sends several. It
// starts the first of them, and claims to start the next one once it is recalled.
func (h *hostile) skipAhead(ok frame.Result) {
	h.answer(ok)
	_, _, _ = h.r.Next(frame.MaxFrame) // fails if the parent has closed the pipe; it kills this process next
	for h.page.Begin(2, frame.Now()) {
		runtime.Gosched()
	}
	h.page.Begin(3, frame.Now())
}

// keepStream opens a stream, and uses it in the next attempt. The result of that one is
// whether it has failed to do so.
func (h *hostile) keepStream(ok frame.Result) {
	h.page.Begin(1, frame.Now())
	h.send(frame.KindMessages, (&frame.HostCall{Seq: 1, Op: abi.OpConnect, Stream: 1, Data: []byte(`{"host":"cache"}`)}).Append)
	_, _, _ = h.r.Next(frame.MaxFrame)
	oob := make([]byte, unix.CmsgSpace(4))
	_, n, _, _, _ := unix.Recvmsg(frame.FDPassed, make([]byte, 1), oob, 0)
	message, err := unix.ParseSocketControlMessage(oob[:n])
	if err != nil || len(message) != 1 {
		return
	}
	files, _ := unix.ParseUnixRights(&message[0])
	_, _ = unix.Write(files[0], []byte("during"))
	h.answer(ok)
	_, _, _ = h.r.Next(frame.MaxFrame)
	h.page.Begin(2, frame.Now())
	_, err = unix.Write(files[0], []byte("after"))
	h.answer(frame.Result{Seq: 2, Exit: frame.ExitOK, Output: strconv.AppendBool(nil, err != nil)})
}

// random sends frames that are almost valid.
func (h *hostile) random(r *rand.Rand, attempts []frame.Attempt) {
	for i := range attempts {
		if r.IntN(2) == 0 {
			h.page.Begin(uint64(r.IntN(len(attempts)+2)), frame.Now()-int64(r.IntN(1e9)))
		}
		res := frame.Result{
			Seq: uint64(i + 1), Exit: frame.Exit(1 + r.IntN(10)), Output: []byte(`"x"`), Message: []byte(`{"type":5`),
			Wall: r.Int64(), CPU: r.Int64(), Memory: r.Int64(), Started: r.Int64(), LogLen: r.Int64(),
		}
		b := frame.End(res.Append(frame.Begin(nil, frame.KindMessages)))
		for range r.IntN(3) {
			switch r.IntN(3) {
			case 0:
				b[r.IntN(len(b))] ^= byte(1 << r.IntN(8))
			case 1:
				b = b[:r.IntN(len(b)+1)]
				b = append(b, 0)
			case 2:
				b = slices.Insert(b, r.IntN(len(b)), byte(r.Uint32()))
			}
		}
		h.write(b)
	}
}

// fallsSilent reports whether only the end of the host's patience ends a script.
func fallsSilent(script string) bool {
	return slices.Contains([]string{"huge", "nothing", "stall"}, script) || strings.HasPrefix(script, "random")
}

func hostileHost(t *testing.T, script string, change ...func(*Config)) *Host {
	return newHost(t, append([]func(*Config){func(c *Config) {
		// This test binary, whatever program real children use.
		c.Executable, _ = os.Executable()
		c.SandboxArgs = []string{"hostile-child", script}
		if fallsSilent(script) {
			c.patience = time.Second
		}
		c.Logger = nil
	}}, change...)...)
}

func TestHostileChild(t *testing.T) {
	for _, c := range []struct{ script, want string }{
		{"garbage", queue.ErrCrashed}, {"kind", queue.ErrCrashed}, {"huge", queue.ErrCrashed}, {"seq", queue.ErrCrashed},
		{"skip", queue.ErrCrashed}, {"long", queue.ErrCrashed}, {"unasked", queue.ErrCrashed}, {"question", queue.ErrCrashed},
		{"stream", queue.ErrCrashed}, {"leave", queue.ErrCrashed}, {"future", queue.ErrCrashed},
		{"late", queue.ErrTimeout}, {"crash", queue.ErrCrashed}, {"memory", queue.ErrOutOfMemory}, {"nothing", queue.ErrCrashed},
		{"stall", queue.ErrCrashed}, {"chatter", queue.ErrCrashed}, {"ready", queue.ErrCrashed}, {"borrow", queue.ErrCrashed},
		{"early", queue.ErrUnavailable}, {"die", queue.ErrUnavailable},
	} {
		t.Run(c.script, func(t *testing.T) {
			h := hostileHost(t, c.script)
			a := within(200*time.Millisecond, attempt(guest(t, "tiny", KindCommand), "x"))
			a.MaxOutput = 1000
			switch c.script {
			case "stream":
				served(a, echo)
			case "borrow":
				a.OnHostCall = func(int32, []byte, func(int64, []byte)) { t.Error("the host call was performed") }
			case "leave":
				a.OnHostCall = func(int32, []byte, func(int64, []byte)) {}
				a.OnStream = func(StreamRequest) {} // later
			}
			r := await(t, submit(h, a))
			// On a busy machine, a short patience can end before the child has started.
			if e := r.Outcome.Error; e == nil || e.Type != c.want && (!fallsSilent(c.script) || e.Type != queue.ErrUnavailable) {
				t.Errorf("%+v", e)
			}
		})
	}
	t.Run("twice", func(t *testing.T) {
		// The first result counts. After the second one, the child is killed.
		h := hostileHost(t, "twice")
		for range 2 {
			if o := run(t, h, attempt(guest(t, "tiny", KindCommand), "x")); !o.OK {
				t.Errorf("%+v", o.Error)
			}
		}
	})
	t.Run("flood", func(t *testing.T) {
		h := hostileHost(t, "flood")
		a := attempt(guest(t, "tiny", KindCommand), "x")
		got := 0
		a.OnLog = func(b []byte) { got += len(b) }
		if r := await(t, submit(h, a)); r.Outcome.Error == nil || r.Outcome.Error.Type != queue.ErrCrashed {
			t.Errorf("%+v", r.Outcome.Error)
		}
		if got > startTries*DefaultMaxLog {
			t.Errorf("%d bytes of log were passed on", got)
		}
	})
}

// TestHostileChild_cannotAvoidKill covers a child that claims to run an attempt that
// the parent has recalled.
func TestHostileChild_cannotAvoidKill(t *testing.T) {
	h := hostileHost(t, "skip ahead", func(c *Config) { c.Concurrency, c.patience = 1, time.Hour })
	m := guest(t, "tiny", KindCommand)
	if o := run(t, h, attempt(m, "x")); !o.OK {
		t.Fatalf("%+v", o.Error)
	}
	var results []<-chan Result
	look(h, func(*loop) { // it receives all of them in its next round, and sends them together
		for range 3 {
			results = append(results, submit(h, attempt(m, "x")))
		}
	})
	eventually(t, "the child skips an attempt", func() (skipped bool) {
		look(h, func(l *loop) {
			for _, c := range l.children {
				begun, _ := c.page.Begun()
				skipped = skipped || begun == 3 && c.at(begun) == nil
			}
		})
		return skipped
	})
	h.KillAll(queue.ErrRevoked)
	for _, c := range results {
		if r := await(t, c); r.Outcome.Error == nil || r.Outcome.Error.Type != queue.ErrRevoked {
			t.Errorf("%+v, %+v", r, r.Outcome.Error)
		}
	}
}

// TestHostileFrames verifies that every attempt ends once and the host
// continues, whatever a child sends.
func TestHostileFrames(t *testing.T) {
	seeds := 60
	if testing.Short() {
		seeds = 5
	}
	m := guest(t, "tiny", KindCommand)
	for seed := range seeds {
		h := hostileHost(t, "random "+strconv.Itoa(seed))
		var results []<-chan Result
		for range 5 {
			a := within(50*time.Millisecond, attempt(m, "x"))
			a.OnLog = func([]byte) {}
			results = append(results, submit(h, a))
		}
		for i, c := range results {
			r := await(t, c)
			if r.Outcome.OK && string(r.Outcome.Result) != `"x"` && len(r.Outcome.Result) > 100 {
				t.Errorf("seed %d, %d: %s", seed, i, r.Outcome.Result)
			}
			if !r.Outcome.OK && r.Outcome.Error == nil {
				t.Errorf("seed %d, %d: neither result nor error", seed, i)
			}
		}
	}
}
