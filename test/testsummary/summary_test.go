package main

import (
	"encoding/json"
	"strings"
	"testing"
)

// events converts lines of the form "action test output" to events of one package. The test "-" is the package.
func events(t *testing.T, lines ...string) string {
	t.Helper()
	var b strings.Builder
	for _, line := range append([]string{"start -", "run TestGood", "pass TestGood"}, lines...) {
		f := append(strings.SplitN(line, " ", 3), "")
		e := event{Action: f[0], Package: modulePrefix + "queue", Test: strings.TrimPrefix(f[1], "-"), Output: f[2] + "\n"}
		if err := json.NewEncoder(&b).Encode(e); err != nil {
			t.Fatal(err)
		}
	}
	return b.String()
}

func TestSummary(t *testing.T) {
	skip := func(why string) []string {
		return []string{"run TestA", "output TestA     a_test.go:1: a log", "output TestA     a_test.go:2: " + why, "skip TestA", "pass -"}
	}
	for name, c := range map[string]struct {
		lines      []string
		strict, ok bool
		says, last string
	}{
		"a failure": {
			lines: []string{"run TestA", "output TestA wrong", "fail TestA", "output - FAIL", "fail -"},
			says:  "FAILED: queue TestA\nwrong\n", last: "1 passed, 1 failed, 0 skipped",
		},
		"a long log": {
			lines: []string{"run TestA", "output TestA     a_test.go:1: wrong", "output TestA         a log", "fail TestA", "fail -"},
			says:  "a log\n", last: "FAILED: queue TestA\n    a_test.go:1: wrong\n1 passed, 1 failed, 0 skipped",
		},
		"a timeout": {
			lines: []string{"run TestA", "output TestA panic: timed out", "fail -"},
			says:  "FAILED: queue TestA\npanic: timed out\n", last: "1 passed, 1 failed, 0 skipped",
		},
		"a leak": {lines: []string{"output - leaked", "fail -"}, says: "FAILED: queue\nleaked\n", last: "1 passed, 1 failed, 0 skipped"},
		"no end": {says: "did not finish", last: "1 passed, 1 failed, 0 skipped"},
		"a long suite": {
			lines: skip("run make long"), strict: true, ok: true,
			says: "):\n  make long\n", last: "1 passed, 0 failed, 1 skipped",
		},
		"not root":        {lines: skip("this system needs root"), strict: true, ok: true, says: "cannot run them", last: "1 passed, 0 failed, 1 skipped"},
		"missing":         {lines: skip("needs ip"), ok: true, says: "not installed:\n  needs ip (queue TestA)\n", last: "1 passed, 0 failed, 1 skipped"},
		"missing, strict": {lines: skip("needs ip"), strict: true, says: "FAILED: tests were skipped", last: "1 passed, 0 failed, 1 skipped"},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			s := newSummary(&out)
			if err := s.read(strings.NewReader(events(t, c.lines...))); err != nil {
				t.Fatal(err)
			}
			if ok := s.report(c.strict); ok != c.ok || !strings.Contains(out.String(), c.says) || !strings.HasSuffix(out.String(), "\n"+c.last+"\n") {
				t.Errorf("success is %v, and the output:\n%s", ok, &out)
			}
		})
	}
}
