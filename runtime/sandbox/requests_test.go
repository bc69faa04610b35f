package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

func TestRunID(t *testing.T) {
	now := time.Now()
	a, b := runID(now), runID(now)
	if a == b || a != a.Run() || a.String()[14] != '7' || !strings.Contains("89ab", a.String()[19:20]) {
		t.Errorf("%s, %s", a, b)
	}
	if later := runID(now.Add(time.Millisecond)); later.Compare(a) <= 0 {
		t.Errorf("%s is not after %s", later, a)
	}
}

// TestAsksBound verifies that the children of an attempt are limited,
// and that refused ones have no effect.
func TestAsksBound(t *testing.T) {
	var a sideRequests
	canvas := []byte(`{"task":"m.t"}`)
	for n := range queue.MaxChildren {
		if _, err := a.spawn(canvas); err != nil {
			t.Fatalf("canvas %d: %v", n, err)
		}
	}
	before := string(a.text(""))
	if _, err := a.spawn(canvas); !errors.Is(err, errChildren) {
		t.Errorf("one more: %v", err)
	}
	if _, err := new(sideRequests).spawn(make([]byte, frame.MaxChildBytes)); !errors.Is(err, errChildren) {
		t.Errorf("a large one: %v", err)
	}
	if _, err := a.replace(canvas); !errors.Is(err, errChildren) {
		t.Errorf("a replacement: %v", err)
	}
	if after := string(a.text("")); after != before {
		t.Errorf("%d bytes became %d", len(before), len(after))
	}
	if err := a.pause([]byte(`{"after":"1m"}`)); err != nil || !strings.HasSuffix(string(a.text("")), `],"defer":{"after":60000000000}}`) {
		t.Errorf("%v", err)
	}
}

func TestPauses(t *testing.T) {
	run := `"01940000-0000-7000-8000-000000000000"`
	for arg, fine := range map[string]bool{
		`{"after": 1.5}`:                   true,
		`{"wait":[` + run + `]}`:           true,
		`{"after":"0s"}`:                   false,
		`{"after":"-1s"}`:                  false,
		`{"after":"soon"}`:                 false,
		`{"after":1e300}`:                  false,
		`{"after":"9000h"}`:                false,
		`{"wait":[]}`:                      false,
		`{"wait":["x"]}`:                   false,
		`{"wait":5}`:                       false,
		`{"after":1} {}`:                   false,
		`[]`:                               false,
		``:                                 false,
		"{\"after\":1,\"state\":\"\xff\"}": false,
		`{"wait":["01940000-0000-7000-8000-000000000001"]}`:                 false,
		`{"wait":[` + strings.Repeat(run+",", frame.MaxWait) + run + `]}`:   false,
		`{"after":1,"state":"` + strings.Repeat("x", frame.MaxState) + `"}`: false,
	} {
		var a sideRequests
		if err := a.pause([]byte(arg)); (err == nil) != fine || (a.wait != nil) != fine {
			t.Errorf("%.80s: %v", arg, err)
		}
	}
}

// FuzzAsked verifies that the encoded requests are valid JSON for any arguments
// of SPAWN, DEFER and REPLACE.
func FuzzAsked(f *testing.F) {
	f.Add([]byte(`{"task":"m.t"}`), []byte(`{"state":"<","after":"5s"}`))
	f.Add([]byte(`{}`), []byte(fmt.Sprintf(`{"wait":[%q]}`, queue.ID{6: 0x70})))
	f.Fuzz(func(t *testing.T, canvas, pause []byte) {
		var a sideRequests
		_, _ = a.spawn(canvas)
		_ = a.pause(pause)
		if b := a.text(""); b != nil && (!jsonText(b) || len(b) > frame.MaxRequests) {
			t.Fatalf("%s", b)
		}
	})
}

func jsonText(b []byte) bool { return utf8.Valid(b) && json.Valid(b) }
