package host

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	languages "github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/record"
	"github.com/windrow-dev/windrow/runtime/sandbox"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/unwind"
)

var (
	updateWaits = flag.Bool("update", false, "learn the lists of functions whose frames a wait can save")
	stepCount   = flag.Int("steps", 500, "number of waits in TestSnapshots_lateStepsCostLikeEarlyOnes")
)

var scriptLanguages = []string{"javascript", "python"}

func placesModule(t *testing.T, h *Host, language string) Module {
	t.Helper()
	entry, files := "places.js", map[string]string{"places.js": "testdata/places.js"}
	if language == "python" {
		entry, files = "places", map[string]string{"places.py": "testdata/places.py"}
	}
	m := sourceModule(t, source.Manifest{Language: language, Entry: entry}, files)
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	return m
}

func nameUnsaved(c *Config) { c.SandboxArgs = append(c.SandboxArgs, sandbox.NameUnsaved) }

var unsavedFunction = regexp.MustCompile(sandbox.NameUnsaved + ` (\d+)`)

// visit runs a task that must return true. It counts the snapshots and the logs after the first three waits.
func visit(t *testing.T, h *Host, a *Attempt) (snapshots, logs int, unsaved []int) {
	t.Helper()
	var last []byte
	input, o := a.Input, run(t, h, a)
	for ; o.Defer != nil; o = run(t, h, a) {
		var r record.Record
		if err := r.Decode(o.Record.Data); err != nil {
			t.Fatal(err)
		}
		switch {
		case a.Number <= 3:
		case bytes.Equal(r.Snapshot, last):
			logs++
		default:
			snapshots++
		}
		for _, match := range unsavedFunction.FindAllSubmatch(o.Log, -1) {
			n, _ := strconv.Atoi(string(match[1]))
			unsaved = append(unsaved, n)
		}
		a, last = continued(a, &o, `{}`), r.Snapshot
	}
	if string(o.Result) != "true" {
		t.Errorf("%s: attempt %d has returned %s %+v\n%s", input, a.Number, o.Result, o.Error, o.Log)
	}
	return snapshots, logs, unsaved
}

// visitPlaces returns the places with the wrong kind of record, and the functions that the list lacks.
func visitPlaces(t *testing.T, h *Host, language string) (wrong []string, missing []int) {
	t.Helper()
	m := placesModule(t, h, language)
	var places []string
	if o := run(t, h, call(m, "places", `{}`)); json.Unmarshal(o.Result, &places) != nil || len(places) == 0 {
		t.Fatalf("%s %+v", o.Result, o.Error)
	}
	for _, place := range places {
		right, other, unsaved := visit(t, h, call(m, "visit", fmt.Sprintf(`{"args":[%q]}`, place)))
		if strings.HasPrefix(place, "log: ") {
			right, other, unsaved = other, right, nil
		}
		if missing = append(missing, unsaved...); right == 0 || other > 0 {
			wrong = append(wrong, place)
		}
	}
	return wrong, missing
}

// learnWaits writes a list. The engine shows only 30 frames, so that can take several compilations.
func learnWaits(t *testing.T, language string) (wrong []string) {
	original, err := languages.Get(language)
	if err != nil {
		t.Fatal(err)
	}
	for list, known := []int{}, -1; len(list) > known; list = slices.Compact(list) {
		var text []byte
		for line := range slices.Chunk(list, 20) {
			text = fmt.Appendln(text, strings.Trim(fmt.Sprint(line), "[]"))
		}
		wasm, err := original.Wasm()
		if err != nil || os.WriteFile("../language/"+language+"/waits.txt", text, 0o600) != nil {
			t.Fatal("cannot write the list", err)
		}
		l := *original
		l.Digest = fmt.Sprintf("%x", sha256.Sum256(append([]byte(l.Digest), text...)))
		l.Wasm = func() ([]byte, error) { return unwind.AppendList(wasm, text), nil }
		h := newLanguageHost(t, nameUnsaved, func(c *Config) { c.Language = func(string) (*Language, error) { return &l, nil } })
		var missing []int
		wrong, missing = visitPlaces(t, h, language)
		known, list = len(list), append(list, missing...)
		slices.Sort(list)
	}
	return wrong
}

func TestSnapshots_areTakenInAllPlaces(t *testing.T) {
	for _, language := range scriptLanguages {
		t.Run(language, func(t *testing.T) {
			if *updateWaits {
				if wrong := learnWaits(t, language); wrong != nil {
					t.Errorf("no list helps in %q", wrong)
				}
			} else if wrong, missing := visitPlaces(t, newLanguageHost(t, nameUnsaved), language); wrong != nil {
				slices.Sort(missing)
				t.Errorf("%q have the wrong kind of record, and the functions %v are not listed: run this test with -update", wrong, slices.Compact(missing))
			}
		})
	}
}

func TestSnapshots_lateStepsCostLikeEarlyOnes(t *testing.T) {
	for _, language := range scriptLanguages {
		t.Run(language, func(t *testing.T) {
			h := newLanguageHost(t)
			a := call(placesModule(t, h, language), "steps", `{}`)
			var nanos []int64
			var sizes []int
			for range *stepCount {
				o := run(t, h, a)
				if o.Defer == nil {
					t.Fatalf("%s %+v", o.Result, o.Error)
				}
				a, nanos, sizes = continued(a, &o, `{}`), append(nanos, o.Usage.CPUNanos), append(sizes, len(o.Record.Data))
			}
			early, late := slices.Min(nanos[10:60]), slices.Min(nanos[len(nanos)-50:])
			t.Logf("early: %d µs, %d bytes; late: %d µs, %d bytes", early/1000, sizes[10], late/1000, len(a.Record))
			if late > 3*early || slices.Max(sizes) > 32<<10 {
				t.Errorf("too slow, or too large with %d bytes", slices.Max(sizes))
			}
		})
	}
}
