package host

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/durable/unwind"
	languages "github.com/windrow-dev/windrow/runtime/language"
	"github.com/windrow-dev/windrow/runtime/sandbox"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

var (
	updateWaits = flag.Bool("update", false, "learn the lists of functions whose frames a wait can save")
	stepCount   = flag.Int("steps", 500, "number of waits in TestSnapshots_lateStepsCostLikeEarlyOnes")
)

var scriptLanguages = []string{"javascript", "python"}

// callerLibrary exports f, which calls PyObject_CallOneArg. It traps if that returns 0, as it does when it saves its frame.
const callerLibrary = "\x00asm\x01\x00\x00\x00" + "\x00\x0f\x08dylink.0\x01\x04\x00\x02\x00\x00" + "\x01\x07\x01\x60\x02\x7f\x7f\x01\x7f" +
	"\x02\x1b\x01\x03env\x13PyObject_CallOneArg\x00\x00" + "\x03\x02\x01\x00" + "\x07\x05\x01\x01f\x00\x01" +
	"\x0a\x11\x01\x0f\x00\x20\x00\x20\x01\x10\x00\x22\x00\x20\x00\x0d\x00\x00\x0b"

func placesModule(t *testing.T, h *Host, language string) Module {
	t.Helper()
	entry, files := "places.js", map[string]string{"places.js": "testdata/places.js"}
	if language == "python" {
		entry, files = "places", map[string]string{"places.py": "testdata/places.py", "caller.so": filepath.Join(t.TempDir(), "so")}
		if err := os.WriteFile(files["caller.so"], []byte(callerLibrary), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	m := sourceModule(t, source.Manifest{Language: language, Entry: entry}, files)
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	return m
}

func nameUnsaved(c *Config) { c.SandboxArgs = append(c.SandboxArgs, sandbox.NameUnsaved) }

var unsavedFunction = regexp.MustCompile(sandbox.NameUnsaved + ` (\d+)`)

// visit runs a task that must return true. It counts the snapshots and the logs after the first four waits.
func visit(t *testing.T, h *Host, a *Attempt) (snapshots, logs int, unsaved []int) {
	t.Helper()
	var last []byte
	input, o := a.Input, run(t, h, a)
	for ; o.Defer != nil; o = run(t, h, a) {
		var r record.Continuation
		if err := r.Decode(o.Record.Data); err != nil {
			t.Fatal(err)
		}
		switch {
		case a.Number <= 4:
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
		right-- // the last wait is in a plain call
		if strings.HasPrefix(place, "log: ") {
			right, other, unsaved = other, right, nil
		}
		missing = append(missing, unsaved...)
		if right <= 0 || other != 0 {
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
		h := newLanguageHost(t, nameUnsaved, func(c *Config) { c.Language = func(string) (*languages.Runtime, error) { return &l, nil } })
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

func TestSnapshots_limitsHoldAfterThem(t *testing.T) {
	h := newLanguageHost(t)
	a := call(placesModule(t, h, "python"), "endless", `{}`)
	for range 4 {
		o := run(t, h, a)
		a = continued(a, &o, `{}`)
	}
	a.CPUTimeout = time.Second
	if o := run(t, h, a); o.OK || o.Error.Type != queue.ErrCPUTimeout || string(o.Log) != "loops\n" {
		t.Errorf("%+v %s", o.Error, o.Log)
	}
}

func TestSnapshots_areTakenInCeleryTasks(t *testing.T) {
	h := newLanguageHost(t, nameUnsaved)
	if exec.CommandContext(t.Context(), "python3", "-m", "pip", "--version").Run() != nil {
		t.Skip("needs pip: apt-get install python3-pip")
	}
	t.Setenv("PIP_CONSTRAINT", filepath.Join(checkout.Root(t), "tools", "constraints.txt"))
	archive, err := project.Build(t.Context(), "testdata/celeryplaces", project.Options{Entry: "application:app", CacheDir: checkout.Shared(t, "python/places")})
	m := Module{Digest: "celery-places", Path: filepath.Join(t.TempDir(), "archive"), Kind: KindScript, Language: "python"}
	if err == nil {
		err = errors.Join(os.WriteFile(m.Path, archive.Bytes, 0o600), h.Compile(t.Context(), m))
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, task := range []string{"plain", "bound"} {
		if snapshots, logs, unsaved := visit(t, h, call(m, task, `{}`)); snapshots == 0 || logs > 0 {
			t.Errorf("%s: %d snapshots and %d logs; places.py needs a place with the functions %v", task, snapshots, logs, unsaved)
		}
	}
}
