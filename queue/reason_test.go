package queue

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestSentences_useTheirDetails(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range Sentences {
		var details []any
		for range strings.FieldsSeq(s.Details) {
			details = append(details, "x")
		}
		text := regexp.MustCompile(`%!d\(string=x\)`).ReplaceAllString(NewReason(s.Code, details...).String(), "1")
		if strings.Contains(text, "%!") || seen[s.Code] {
			t.Errorf("%s is listed twice, or reads %q", s.Code, text)
		}
		seen[s.Code] = true
		if slices.ContainsFunc(strings.Fields(s.Details), isCause) && strings.Contains(s.Format, "%[") {
			t.Errorf("%s could repeat its cause, which would double the text with each level", s.Code)
		}
	}
}

func TestError_nestsReasons(t *testing.T) {
	guest := &Error{Type: "KeyError", Message: "a: b"}
	e := NewError(ErrDependency, "replacement_failed", "1", NewError(ErrDependency, "replacement_failed", "2", guest))
	inner := `run 2, which replaces this task, failed: KeyError: a: b`
	want := `{"type":"dependency","message":"run 1, which replaces this task, failed: dependency: ` + inner + `","reason":"replacement_failed",` +
		`"details":{"error":{"type":"dependency","message":"` + inner + `","reason":"replacement_failed",` +
		`"details":{"error":{"type":"KeyError","message":"a: b"},"run":"2"}},"run":"1"}}`
	if got, err := json.Marshal(e); err != nil || string(got) != want {
		t.Errorf("got %s, %v", got, err)
	}
	refused := NewReason("child_run_refused", NewReason("too_many_assets", uint32(7)))
	if got := refused.DetailsJSON(); string(got) != `{"cause":{"details":{"limit":7},"reason":"too_many_assets"}}` {
		t.Errorf("%s has the details %s", refused, got)
	}
}

func TestError_clipKeepsTheBeginning(t *testing.T) {
	e := NewError(ErrDependency, "replacement_failed", ID{1}, &Error{Type: "E", Message: strings.Repeat("ü", 2000)})
	clipped := e.Clip(400).Reason
	if got := ClipText(clipped.String(), 400); got != ClipText(e.Message, 400) || len(clipped.Details) > 800 {
		t.Errorf("%d bytes of details read %q", len(clipped.Details), got)
	}
}

// A worker can send any reason, and decoding puts it into words.
func TestReason_nestingIsBounded(t *testing.T) {
	for name, wrap := range map[string]func(Reason) Reason{
		"a name that is used twice": func(r Reason) Reason { return NewReason("module_stopped", r) },
		"an error as a name":        func(r Reason) Reason { return NewReason("module_stopped", &Error{Reason: r}) },
		"causes":                    func(r Reason) Reason { return NewReason("child_run_refused", r) },
		"errors":                    func(r Reason) Reason { return NewReason("iteration_failed", 1, &Error{Reason: r}) },
		"surplus details":           func(r Reason) Reason { return NewReason("expired", r) },
	} {
		r := NewReason("expired")
		for depth := range 300 {
			r = wrap(r)
			if size := len(r.String()); size > 4<<10 {
				t.Fatalf("%s: at depth %d, %d bytes read as %d", name, depth, len(r.Details), size)
			}
		}
	}
}

func FuzzReason(f *testing.F) {
	f.Add("replacement_failed", NewReason("", ID{1}, NewError("a", "debounced", 1, Reason{Code: "b"})).Details)
	f.Add("unknown", "r\xff\xff\xff\xff\x7f")
	f.Fuzz(func(t *testing.T, code, details string) {
		r := Reason{code, details}
		if _, err := json.Marshal(&Error{Message: r.String(), Reason: r}); err != nil {
			t.Fatal(err)
		}
	})
}
