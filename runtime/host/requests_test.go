package host

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// made is the id of a run from the time 0x019400000000, in milliseconds.
const (
	made        = "01940000-0000-7000-8000-000000000000"
	madeAt      = 0x019400000000 * int64(time.Millisecond)
	madeEarlier = "01930000-0000-7000-8000-000000000000"
)

// TestReadAsksRefuses verifies that a hostile child cannot overwrite existing
// runs.
func TestReadAsksRefuses(t *testing.T) {
	child := func(id, canvas string) string { return fmt.Sprintf(`{"children":[{"id":%q,"canvas":%s}]}`, id, canvas) }
	for name, asks := range map[string]string{
		"no JSON":            `{`,
		"unknown member":     `{"spawn":[]}`,
		"two texts":          `{} {}`,
		"a run of old":       child(madeEarlier, `{}`),
		"a run to come":      child("01950000-0000-7000-8000-000000000000", `{}`),
		"a task's id":        child("01940000-0000-7000-8000-000000000001", `{}`),
		"another version":    child("01940000-0000-4000-8000-000000000000", `{}`),
		"no canvas":          child(made, `[]`),
		"one id twice":       `{"children":[{"id":"` + made + `","canvas":{}},{"id":"` + made + `","canvas":{}}]}`,
		"a wait for nothing": `{"defer":{}}`,
		"a wait for a task":  `{"defer":{"wait":["01940000-0000-7000-8000-000000000001"]}}`,
		"a wait for ever":    `{"defer":{"after":9000000000000000000}}`,
		"a wait for before":  `{"defer":{"after":-1,"wait":["` + made + `"]}}`,
		"a long state":       `{"defer":{"after":1,"state":"` + strings.Repeat("x", frame.MaxState) + `"}}`,
		"another's run":      `{"defer":{"wait":["` + made + `"],"replace":true}}`,
		"no UTF-8":           "{\"defer\":{\"after\":1,\"state\":\"\xff\"}}",
		"state of no key":    `{"state":[{"key":"","add":1}]}`,
		"state of two kinds": `{"state":[{"key":"a","add":1,"delete":true}]}`,
		"too much state":     `{"state":[` + strings.Repeat(`{"key":"a","add":1},`, queue.MaxStateChanges) + `{"key":"a","add":1}]}`,
		"a replacement late": `{"children":[{"id":"` + made + `","canvas":{}}],"defer":{"wait":["` + made + `"],"after":1,"replace":true}}`,
	} {
		o := outcome(&Attempt{}, &frame.Result{Exit: frame.ExitOK, Output: []byte("1"), Requests: []byte(asks), Started: madeAt})
		if o.OK || o.Error == nil || o.Error.Type != queue.ErrInvalidOutput || o.Children != nil || o.Defer != nil || o.State != nil {
			t.Errorf("%s: %+v", name, o)
		}
	}
	o := outcome(&Attempt{}, &frame.Result{Exit: frame.ExitOK, Output: []byte("1"), Requests: []byte(child(made, `{}`)), Started: madeAt})
	if !o.OK || len(o.Children) != 1 || o.Children[0].ID.String() != made {
		t.Errorf("an honest child: %+v, %+v", o, o.Error)
	}
	o = outcome(&Attempt{Output: OutputJSON}, &frame.Result{Exit: frame.ExitOK, Output: []byte("{"), Requests: []byte(child(made, `{}`)), Started: madeAt})
	if o.OK || len(o.Children) != 1 {
		t.Errorf("a bad output: %+v", o)
	}
}

func FuzzAsks(f *testing.F) {
	f.Add([]byte(`{"children":[{"id":"` + made + `","canvas":{"task":"m.t"}}],"defer":{"state":{},"wait":["` + made + `"],"after":5}}`))
	f.Add([]byte(`{"children":[],"state":[{"key":"a","value":{"x":1},"ttl":5},{"key":"b","add":-1,"shared":true}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		o := queue.Outcome{Started: madeAt}
		var err error
		peakmem.Check(t, 1<<20+queue.DecodedSize*int64(len(b)), func() { err = readRequests(b, false, o.Started, &o) })
		if err != nil {
			return
		}
		wait := o.Defer
		for _, c := range o.Children {
			if c.ID != c.ID.Run() || !bytes.HasPrefix(c.Canvas, []byte("{")) {
				t.Fatalf("%+v", c)
			}
		}
		if wait != nil && (len(wait.Wait) == 0 && wait.After == 0 || wait.After < 0 || len(wait.State) > frame.MaxState || wait.Replace && len(wait.Wait) != 1) {
			t.Fatalf("%+v", wait)
		}
	})
}

func TestKeptChildren_surviveAKillAtAnyByte(t *testing.T) {
	const first = `{"id":"01940000-0000-7000-8000-000000000000","canvas":{}}`
	const list = first + `,{"id":"01940000-0000-7000-8000-000100000000","canvas":{}}`
	const started = 0x019400000000 * 1e6
	var k keptChildren
	for i := range len(list) {
		k.add(7, []byte{list[i]})
		if got, want := len(k.of(7, &Attempt{}, started)), strings.Count(list[:i+1], "}}"); got != want {
			t.Fatalf("%s: %d children", list[:i+1], got)
		}
	}
	if other := k.of(8, &Attempt{}, started); other != nil {
		t.Errorf("the next attempt has %v", other)
	}
}

// FuzzResult_isBounded fills the parts of a result that the host decodes.
func FuzzResult_isBounded(f *testing.F) {
	for _, text := range []string{`{"children":[«{},»{}]}`, `{«"children":[{}],»"state":[]}`, `{"defer":{"wait":[«"",»""]}}`,
		`{"defer":{"signals":[«"",»""]}}`, `{"state":[«{},»{}]}`, `{"«a»":1}`, `«[»`, `«{},»`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		const size = 2 << 20
		b := []byte(peakmem.Inflate(text, size))
		peakmem.CheckWithin(t, 10*size, 20*time.Second, func() {
			outcome(&Attempt{}, &frame.Result{Exit: frame.ExitFail, Requests: b, Message: b[:min(len(b), frame.MaxMessage)]})
			outcome(&Attempt{MaxOutput: size}, &frame.Result{Exit: frame.ExitOK, Output: b})
			var kept keptChildren
			kept.add(1, b)
			kept.of(1, &Attempt{}, madeAt)
		})
	})
}
