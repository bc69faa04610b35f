package host

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/source"
)

func waitsModule(t *testing.T, h *Host) Module {
	t.Helper()
	m := sourceModule(t, source.Manifest{Language: "python", Entry: "waits"}, map[string]string{"waits.py": "testdata/waits.py"})
	if err := h.Compile(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	return m
}

// continued returns the attempt after a wait, with the member resume of its envelope.
func continued(a *Attempt, o *queue.Outcome, resume string) *Attempt {
	next := *a
	next.Number, next.Record, next.Input = a.Number+1, o.Record.Data, []byte(`{"resume":`+resume+`}`)
	return &next
}

func TestWait_keepsVariablesAndRepeatsNothing(t *testing.T) {
	h := newLanguageHost(t)
	a := call(waitsModule(t, h), "steps", `{"args":[12]}`)
	var logged []byte
	o := run(t, h, a)
	for ; o.Defer != nil; o = run(t, h, a) {
		t.Log(len(o.Record.Data), o.Usage)
		logged = append(logged, o.Log...)
		a = continued(a, &o, `{}`)
	}
	var kept []string
	if err := json.Unmarshal(o.Result, &kept); err != nil || len(kept) != 12 || strings.Join(kept, "\n")+"\n" != string(logged) {
		t.Fatalf("returned %s %+v after it logged:\n%s", o.Result, o.Error, logged)
	}
}

func TestWait_failsWithAWrongRecord(t *testing.T) {
	h := newLanguageHost(t)
	a := call(waitsModule(t, h), "steps", `{"args":[6]}`)
	var records [5]record.Continuation // the last has a snapshot, and on a slow machine all do
	for i := range records {
		o := run(t, h, a)
		a = continued(a, &o, `{}`)
		if records[i].Decode(a.Record) != nil {
			t.Fatalf("wait %d: %+v", i, o)
		}
	}
	var fromStart record.Log
	fromStart.Reset(true)
	fromStart.Bytes(record.Envelope, []byte(`{"args":[6]}`))
	for name, spoil := range map[string]func(*record.Continuation){
		"another image": func(r *record.Continuation) { r.Origin = []byte{1} },
		"another log":   func(r *record.Continuation) { r.Log = fromStart.Compressed() },
		"no snapshot":   func(r *record.Continuation) { r.Snapshot = nil },
		"cut snapshot":  func(r *record.Continuation) { r.Snapshot = r.Snapshot[:len(r.Snapshot)/2] },
		"no stack":      func(r *record.Continuation) { r.Frames = nil },
	} {
		r, wrong := records[4], *a
		spoil(&r)
		wrong.Record = r.Append(nil)
		if o := run(t, h, &wrong); o.OK || o.Error.Type != queue.ErrDiverged || len(o.Log) > 0 {
			t.Errorf("%s: %+v after it logged %q", name, o.Error, o.Log)
		}
	}
	if o := run(t, h, a); !o.Waits() {
		t.Errorf("the right record: %+v", o.Error)
	}
}

func TestWait_writesLargeMemoryOnlyWhenItChanges(t *testing.T) {
	h := newLanguageHost(t)
	a := call(waitsModule(t, h), "holds_much", `{}`)
	bases := map[string]bool{}
	o := run(t, h, a)
	for ; o.Waits(); o = run(t, h, a) {
		base, rest := frame.SplitRecord(o.Record.Data)
		bases[string(base)] = true
		if len(rest) > 500_000 {
			t.Errorf("wait %d writes %d bytes beside its base", a.Number, len(rest))
		}
		a = continued(a, &o, `{}`)
	}
	if !o.OK || len(bases) != 2 {
		t.Errorf("attempt %d, after %d bases: %+v", a.Number, len(bases), o.Error)
	}
}
