package host

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// TestQuestions makes host calls while further attempts are already queued in
// the child. The replies are late, so that the child must set aside attempts
// that arrive meanwhile.
func TestQuestions(t *testing.T) {
	h := newHost(t)
	m := buildGuest(t, "goreactor", KindReactor)
	m.Reusable = false
	var asked atomic.Int64
	var waits []<-chan Result
	var want []string
	for i := range 60 {
		if i%3 > 0 {
			waits, want = append(waits, submit(h, call(m, "sum", fmt.Sprintf(`{"args":[%d,1]}`, i)))), append(want, fmt.Sprint(i+1))
			continue
		}
		a := call(m, "ask", `{"args":[9,3]}`)
		a.OnHostCall = func(op int32, data []byte, reply func(int64, []byte)) {
			n := asked.Add(1)
			time.AfterFunc(time.Duration(n%5)*time.Millisecond, func() { reply(0, fmt.Appendf(nil, `[%d,%s,%d]`, op, data, i)) })
		}
		waits, want = append(waits, submit(h, a)), append(want, fmt.Sprintf(`[9,"hello",%d]`, i))
	}
	for i, w := range waits {
		if r := await(t, w); string(r.Outcome.Result) != want[i] {
			t.Errorf("attempt %d gives %s %+v, want %s", i, r.Outcome.Result, r.Outcome.Error, want[i])
		}
	}
	if n := asked.Load(); n != 60 {
		t.Errorf("%d questions were asked", n)
	}
}

// TestQuestionsEnd tests host calls that are refused or that nobody handles. An
// attempt that waits for a reply must be killed at its deadline, and the late
// reply must have no effect.
func TestQuestionsEnd(t *testing.T) {
	h := newHost(t)
	m := buildGuest(t, "goreactor", KindReactor)
	m.Reusable = false
	if o := run(t, h, call(m, "ask", `{"args":[9,1]}`)); !strings.Contains(string(o.Result), "only on a node") {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
	no := call(m, "ask", `{"args":[9,1]}`)
	no.OnHostCall = func(_ int32, _ []byte, reply func(int64, []byte)) { reply(-7, []byte("no")) }
	if o := run(t, h, no); string(o.Result) != `"no"` {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
	late := make(chan func(int64, []byte), 1)
	never := within(300*time.Millisecond, call(m, "ask", `{"args":[9,1]}`))
	never.OnHostCall = func(_ int32, _ []byte, reply func(int64, []byte)) { late <- reply }
	if o := run(t, h, never); o.OK || o.Error.Type != "timeout" {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
	(<-late)(0, []byte("too late"))
	if o := run(t, h, call(m, "sum", `{"args":[2,3]}`)); string(o.Result) != "5" {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
}
