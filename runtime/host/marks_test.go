package host

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

var attempts = flag.Int("attempts", 1000, "number of attempts that leave marks, for each language")

// TestMarks_areGoneInTheNextAttempt runs tasks that change everything they can. No
// attempt may find a change of another one, or draw the same random value.
func TestMarks_areGoneInTheNextAttempt(t *testing.T) {
	t.Run("c", func(t *testing.T) { leaveMarks(t, newHost(t), guest(t, "leave", KindReactor), *attempts) })
	t.Run("go", func(t *testing.T) {
		m := buildGuest(t, "goreactor", KindReactor)
		leaveMarks(t, newHost(t), m, *attempts)
	})
	h := newLanguageHost(t)
	for _, c := range []struct{ language, entry, file string }{{"javascript", "marks.js", "marks.js"}, {"python", "marks", "marks.py"}} {
		t.Run(c.language, func(t *testing.T) {
			m := sourceModule(t, source.Manifest{Language: c.language, Entry: c.entry}, map[string]string{c.file: "testdata/" + c.file})
			leaveMarks(t, h, m, *attempts)
		})
	}
}

// newLanguageHost starts a host for a test that needs a real language runtime.
func newLanguageHost(t testing.TB, change ...func(*Config)) *Host {
	t.Helper()
	checkout.OnlyFull(t) // it compiles a language runtime
	return newHost(t, change...)
}

// sourceModule creates a script module from files.
func sourceModule(t testing.TB, m source.Manifest, files map[string]string) Module {
	t.Helper()
	var b bytes.Buffer
	if err := source.Write(&b, m, files); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "source.tar.gz")
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(b.Bytes())
	return Module{Digest: hex.EncodeToString(sum[:]), Path: path, Kind: KindScript, Language: m.Language}
}

// markCheck checks the results of attempts that leave marks.
type markCheck struct {
	t     *testing.T
	first string // state that each attempt must find
	seen  map[string]int
}

func (m *markCheck) check(i int, r Result) {
	o := r.Outcome
	if i%31 == 0 {
		if o.OK || o.Error == nil || o.Error.Type != "ValueError" && o.Error.Type != "RangeError" {
			m.t.Fatalf("attempt %d: no error: %s %+v", i, o.Result, o.Error)
		}
		return
	}
	if i%101 == 0 && len(o.Result) == 0 || i%103 == 0 && o.Error != nil && o.Error.Type == queue.ErrTrap {
		return // it has ended in another way
	}
	var got []any
	if err := json.Unmarshal(o.Result, &got); err != nil || len(got) < 5 {
		m.t.Fatalf("attempt %d: %s %+v %s", i, o.Result, o.Error, o.Log)
	}
	if state, _ := got[0].(string); m.first == "" {
		m.first = state
		m.t.Log(state)
	} else if state != m.first {
		m.t.Fatalf("attempt %d found\n%s instead of\n%s", i, state, m.first)
	}
	if since, _ := got[1].(float64); since < -1 || since > 5 { // JavaScript's clock starts again with each attempt, and Python's follows the wall clock
		m.t.Errorf("attempt %d: the module was loaded %v s ago", i, since)
	}
	for _, v := range got[2:] {
		text, _ := v.(string)
		if before, ok := m.seen[text]; ok || text == "" {
			m.t.Fatalf("attempts %d and %d drew %q", before, i, text)
		}
		m.seen[text] = i
	}
}

// leaveMarks runs attempts of the task leave: some alone, after which the sandbox restores its
// memory in advance, and n with many of them waiting.
func leaveMarks(t *testing.T, h *Host, m Module, n int) {
	const ahead = 64
	type answer struct {
		i int
		r Result
	}
	answers := make(chan answer, ahead)
	submit := func(i int) {
		a := call(m, "leave", `{"args":[`+strconv.Itoa(i)+`]}`)
		h.Submit(a, func(r Result) { answers <- answer{i, r} })
	}
	check := markCheck{t: t, seen: map[string]int{}}
	for i := 1; i <= ahead; i++ {
		submit(i)
		a := <-answers
		check.check(a.i, a.r)
	}
	began := time.Now()
	for i := 1; i <= n+ahead; i++ {
		if i > ahead {
			a := <-answers
			check.check(a.i, a.r)
		}
		if i <= n {
			submit(i)
		}
	}
	t.Logf("%d attempts, %.0f a second", n, float64(n)/time.Since(began).Seconds())
}
