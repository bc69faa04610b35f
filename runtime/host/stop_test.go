package host

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/source"
)

// processes returns the ids of the host's sandbox processes.
func processes(h *Host) (pids []int) {
	look(h, func(l *loop) {
		for _, c := range l.children {
			pids = append(pids, c.Pid)
		}
	})
	slices.Sort(pids)
	return pids
}

// neverKills lets a sandbox end its attempt itself, even if a busy machine does not run it for a second.
func neverKills(c *Config) { c.stopWithin = time.Minute }

// TestStop_endsEveryKindOfEndlessGuest verifies that an attempt ends at its
// deadline, and that its process then runs the next one.
func TestStop_endsEveryKindOfEndlessGuest(t *testing.T) {
	h := newHost(t, neverKills)
	m := guest(t, "endless", KindCommand)
	if o := run(t, h, attempt(m, "-")); !o.OK {
		t.Fatalf("%+v", o.Error)
	}
	before := processes(h)
	for _, how := range []string{"loop", "table", "value", "direct", "indirect", "memory", "host call", "clock"} {
		a := within(30*time.Millisecond, attempt(m, how))
		a.MemoryLimit = DefaultMemoryLimit
		o := run(t, h, a)
		if o.OK || o.Error.Type != queue.ErrTimeout || !strings.HasPrefix(o.Error.Message, "the attempt exceeded its timeout of 30ms: raise it with the option timeout. To pause") {
			t.Errorf("%s: %+v", how, o.Error)
		}
		if o.Usage.WallNanos < int64(a.Timeout) || o.Usage.CPUNanos == 0 || o.Usage.MemoryBytes == 0 {
			t.Errorf("%s: the attempt has cost %+v", how, o.Usage)
		}
		if o := run(t, h, attempt(m, "-")); !o.OK {
			t.Errorf("after %s: %+v", how, o.Error)
		}
	}
	if after := processes(h); !slices.Equal(before, after) {
		t.Errorf("the sandbox processes were %v, and are now %v", before, after)
	}
}

// TestStop_endsStartFunction covers code that runs before the entry point.
func TestStop_endsStartFunction(t *testing.T) {
	h := newHost(t, neverKills)
	m := guest(t, "endlessstart", KindCommand)
	var pids []int
	for range 2 {
		if o := run(t, h, within(30*time.Millisecond, attempt(m, ""))); o.OK || o.Error.Type != queue.ErrTimeout {
			t.Errorf("%+v", o.Error)
		}
		pids = append(pids, processes(h)...)
	}
	if len(slices.Compact(pids)) != 1 {
		t.Errorf("it ran in the processes %v", pids)
	}
}

// TestStop_limitsProcessorTime verifies that only time in which the guest computes
// counts towards CPUTimeout.
func TestStop_limitsProcessorTime(t *testing.T) {
	h := newHost(t, neverKills)
	acts := guest(t, "acts", KindCommand)
	for _, c := range []struct{ input, want string }{
		{"spin", queue.ErrCPUTimeout},
		{"sleep 40", ""},
		{"spin", queue.ErrCPUTimeout},
		{"count", ""},
	} {
		a := attempt(acts, c.input)
		a.CPUTimeout = 20 * time.Millisecond
		o := run(t, h, a)
		got := ""
		if o.Error != nil {
			got = o.Error.Type
		}
		if got != c.want {
			t.Errorf("%s: %+v, want %q", c.input, o.Error, c.want)
		}
		if c.want != "" && o.Usage.CPUNanos < int64(a.CPUTimeout) {
			t.Errorf("%s: stopped after %s", c.input, time.Duration(o.Usage.CPUNanos))
		}
	}
	if n := len(processes(h)); n != 1 {
		t.Errorf("there are %d processes", n)
	}
}

// TestStop_leavesCleanInstance stops reactors again and again. Their next attempt
// starts from the image.
func TestStop_leavesCleanInstance(t *testing.T) {
	h := newHost(t, neverKills)
	m := guest(t, "react", KindReactor)
	for i := range 20 {
		if o := run(t, h, within(time.Duration(i+1)*time.Millisecond, call(m, "spin", "{}"))); o.OK || o.Error.Type != queue.ErrTimeout {
			t.Errorf("%+v", o.Error)
		}
		if o := run(t, h, call(m, "count", "{}")); string(o.Result) != "1" {
			t.Errorf("%s %+v", o.Result, o.Error)
		}
	}
}

// TestStop_endsScripts verifies that a task in Python or JavaScript ends at its
// deadline, even if it catches every error, and that its process continues.
func TestStop_endsScripts(t *testing.T) {
	h := newLanguageHost(t, neverKills)
	for _, c := range []struct {
		language, entry, file string
		tasks                 []string
	}{
		{"javascript", "endless.js", "endless.js", []string{"loop", "match"}},
		{"python", "endless", "endless.py", []string{"loop", "catch", "match"}},
	} {
		m := sourceModule(t, source.Manifest{Language: c.language, Entry: c.entry}, map[string]string{c.file: "testdata/" + c.file})
		if o := run(t, h, call(m, "count", "{}")); !o.OK {
			t.Fatalf("%s: %+v", c.language, o.Error)
		}
		before := processes(h)
		for _, task := range c.tasks {
			o := run(t, h, within(100*time.Millisecond, call(m, task, "{}")))
			if o.OK || o.Error.Type != queue.ErrTimeout || o.Usage.CPUNanos == 0 {
				t.Errorf("%s, %s: %+v, it has cost %+v", c.language, task, o.Error, o.Usage)
			}
			if o := run(t, h, call(m, "count", "{}")); string(o.Result) != "1" {
				t.Errorf("%s, after %s: %s %+v", c.language, task, o.Result, o.Error)
			}
		}
		if after := processes(h); !slices.Equal(before, after) {
			t.Errorf("%s: the sandbox processes were %v, and are now %v", c.language, before, after)
		}
	}
}

func TestInterrupt_killsOnlyAfterTheGracePeriod(t *testing.T) {
	h := newLanguageHost(t)
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "endless"}, map[string]string{"endless.py": "testdata/endless.py"})
	if o := run(t, h, call(m, "count", "{}")); !o.OK {
		t.Fatalf("%+v", o.Error)
	}
	for _, c := range []struct{ task, errType, interruption string }{
		{"sleeps", "", queue.ErrRevoked},
		{"loop", queue.ErrRevoked, ""},
		{"cleans_up", queue.ErrTimeout, queue.ErrRevoked},
	} {
		a := within(time.Minute, call(m, c.task, "{}"))
		a.OnBegin = func(time.Time) { go h.Interrupt(a.ID) }
		o := run(t, h, a)
		killedEarly := !o.OK && o.Usage.WallNanos < int64(frame.CancelGrace)
		if cmp.Or(o.Error, &queue.Error{}).Type != c.errType || o.Interruption != c.interruption || killedEarly {
			t.Errorf("%s: %+v, %+v", c.task, o, o.Error)
		}
	}
}
