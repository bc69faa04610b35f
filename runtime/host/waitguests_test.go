package host

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// takeSteps runs a task that returns what it has logged between its waits, on the hosts in turn. It reports whether it had a snapshot.
func takeSteps(t *testing.T, a *Attempt, place string, hosts ...*Host) bool {
	t.Helper()
	var logged string
	var r record.Continuation
	o := run(t, hosts[0], a)
	for i := 1; o.Defer != nil; i++ {
		if err := r.Decode(o.Record.Data); err != nil || time.Duration(o.Defer.After) < 59*time.Minute || len(o.Defer.Signals) > 1 {
			t.Fatalf("%+v: %v", o.Defer, err)
		}
		logged += string(o.Log)
		a = continued(a, &o, `{}`)
		a.Timeout += time.Minute
		h, inspect := hosts[i/2%len(hosts)], *a
		inspect.Inspect = true
		o = run(t, h, &inspect)
		if !strings.Contains(string(o.Result), place) {
			t.Fatalf("the stack at wait %d is %s %+v", i, o.Result, o.Error)
		}
		o = run(t, h, a)
	}
	t.Logf("the last record has %d bytes", len(a.Record))
	var kept []string
	if err := json.Unmarshal(o.Result, &kept); err != nil || len(kept) != 7 || strings.Join(kept, "\n") != strings.TrimSpace(logged) {
		t.Fatalf("returned %s %+v after it logged:\n%s%s", o.Result, o.Error, logged, o.Log)
	}
	return r.HasSnapshot()
}

func TestWait_inGo(t *testing.T) {
	m, hosts := buildGuest(t, "gowaits", KindReactor), []*Host{newHost(t), newHost(t)}
	for _, h := range hosts {
		if err := h.Compile(t.Context(), m); err != nil {
			t.Fatal(err)
		}
	}
	for with, snapshot := range map[string]bool{"plain": true, "timers": true, "garbage": true, "stat": true, "files": false} {
		t.Run(with, func(t *testing.T) {
			a := call(m, "steps", `{"input":"`+with+`"}`)
			run(t, hosts[1], a) // it then has another initialization
			if takeSteps(t, a, `"function":"main.init.func1","line":41}]`, hosts...) != snapshot {
				t.Errorf("want a snapshot: %v", snapshot)
			}
		})
	}
	t.Run("no image", func(t *testing.T) {
		a, other := call(m, "steps", `{"input":""}`), newHost(t)
		a.Args = []string{"loud"}
		if takeSteps(t, a, "main.go", newHost(t), other) || !strings.HasPrefix(string(run(t, other, a).Log), "\n") {
			t.Error("a replay has created an image, so new tasks lack the log of the initialization")
		}
	})
	t.Run("initializations in turn", func(t *testing.T) {
		a, h := call(m, "steps", `{"input":""}`), newHost(t)
		first := []queue.Outcome{run(t, h, a), run(t, hosts[0], a)}
		for i := range 8 {
			run(t, h, continued(a, &first[i%2], `{}`))
		}
		a.Args = []string{"new instance"}
		if !takeSteps(t, a, "main.go", h) {
			t.Error("the sandbox has stopped taking images")
		}
	})
	t.Run("shared files", func(t *testing.T) {
		a, shared := call(m, "steps", `{"input":"files"}`), make(chan string, 10)
		a.SharesFiles = true
		a.OnHostCall = func(op int32, data []byte, reply func(int64, []byte)) {
			var answer []byte
			if op == abi.OpShare {
				shared <- string(data)
			} else if string(data) == "0" {
				answer = []byte(`{"path":"/tmp/old","size":1}` + "\nx")
			}
			reply(0, answer)
		}
		takeSteps(t, a, "main.go", hosts...)
		if len(shared) != 1 || strings.Count(<-shared, `"path"`) != 7 {
			t.Error("the task has not shared its 7 files once")
		}
		copied := continued(a, new(run(t, hosts[0], a)), `{}`)
		copied.Inspect, copied.SharesFiles, copied.OnHostCall = true, false, nil
		if o := run(t, hosts[0], copied); !strings.Contains(string(o.Result), "main.go") {
			t.Errorf("a copy has not found the files in its record: %+v", o.Error)
		}
	})
}

func TestWait_inJavaScript(t *testing.T) {
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "javascript", Entry: "waits.js"}, map[string]string{"waits.js": "testdata/waits.js"})
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if !takeSteps(t, call(m, "steps", `{}`), `{"file":"waits.js","line":9,"function":"steps"}`, h) {
		t.Error("no snapshot")
	}
	a := call(m, "timer", `{}`)
	o := run(t, h, a)
	if o.Defer == nil || time.Duration(o.Defer.After).Round(time.Minute) != time.Minute {
		t.Fatalf("the timer does not limit the wait: %+v %+v", o.Defer, o.Error)
	}
	o = run(t, h, continued(a, &o, `{"signal":{"name":"a","value":5}}`))
	if string(o.Result) != "5" {
		t.Errorf("%s %+v", o.Result, o.Error)
	}
	a = call(m, "background", `{}`)
	o = run(t, h, continued(a, new(run(t, h, a)), `{"cancelled":true}`))
	if o.Defer == nil || time.Duration(o.Defer.After) < time.Minute {
		t.Errorf("no clean-up after a revoke: %+v", o.Error)
	}
}

func TestWait_inCWithOnlyTheLog(t *testing.T) {
	hosts, wait := []*Host{newHost(t), newHost(t)}, op(abi.OpWait, `{"after":1}`)
	a := script(guest(t, "stream", KindReactor), echo, wait, wait, wait, wait, wait, op(abi.OpWait, `{}`))
	o := run(t, hosts[0], a)
	for ; o.Defer != nil; o = run(t, hosts[a.Number%2], a) {
		a = continued(a, &o, `{}`)
	}
	if got := answers(t, o); a.Number != 6 || !strings.HasPrefix(got[4], `{"resume":{}`) || got[5] != "-5" {
		t.Errorf("attempt %d: %q", a.Number, got)
	}
	a.Module = guest(t, "ping", KindReactor)
	o = run(t, hosts[0], a)
	if o.OK || o.Error.Type != "diverged" {
		t.Errorf("other code has continued the record: %+v", o.Error)
	}
}

// Records outlive releases, so never replace these files: add others for a new format. The guest is a copy of stream.wasm.
// It has exchanged "before" with a system, received a signal, and waits for the second time.
func TestWait_continuesAGoldenRecord(t *testing.T) {
	golden, err := os.ReadFile("testdata/golden/log.record")
	if err != nil {
		t.Fatal(err)
	}
	a := call(guest(t, "golden/log", KindReactor), "script", `{"resume":{}}`)
	a.Number, a.Record = 3, golden
	got := answers(t, run(t, newHost(t), a))
	if len(got) != 6 || got[2] != "before" || got[3] != "-5" || !strings.Contains(got[4], `"value":4711`) || !strings.HasPrefix(got[5], `{"resume":{}`) {
		t.Errorf("the function has seen %q", got)
	}
}
