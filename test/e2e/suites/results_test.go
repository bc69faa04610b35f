package suites

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// result is a line of runner.py.
type result struct{ Part, Test, Outcome, Message string }

func (r result) String() string {
	return strings.TrimSuffix(cmp.Or(r.Outcome, "did not run")+": "+strings.Join(strings.Fields(r.Message), " "), ": ")
}

// results contains the result of each test.
type results map[string]result

func (all results) String() string {
	return fmt.Sprintf("%d passed, %d failed, %d skipped", all.count("passed"), all.count("failed"), all.count("skipped"))
}

func (all results) count(outcome string) int { return len(all.with(outcome)) }

// with returns the tests with an outcome.
func (all results) with(outcome string) results {
	some := maps.Clone(all)
	maps.DeleteFunc(some, func(_ string, r result) bool { return r.Outcome != outcome })
	return some
}

// parts returns the parts that contain the tests.
func (all results) parts() (parts []string) {
	for _, r := range all {
		parts = append(parts, r.Part)
	}
	slices.Sort(parts)
	return slices.Compact(parts)
}

// differences returns the tests that have passed in only one of two runs.
func (all results) differences(other results) results {
	different := results{}
	for _, side := range []results{all, other} {
		for test, r := range side {
			if (all[test].Outcome == "passed") != (other[test].Outcome == "passed") {
				different[test] = r
			}
		}
	}
	return different
}

// reason explains the tests whose line matches a regular expression. The docs contain its text.
type reason struct{ pattern, text string }

// explain prints the line of each test with its reason, and returns the tests that have none.
func explain(t *testing.T, reasons []reason, tests results, lineOf func(test string) string) (unknown results) {
	unknown = results{}
	count := map[string]int{}
	for _, test := range slices.Sorted(maps.Keys(tests)) {
		line, text := lineOf(test), "no known reason"
		if i := slices.IndexFunc(reasons, func(r reason) bool { return regexp.MustCompile(r.pattern).MatchString(line) }); i >= 0 {
			text = reasons[i].text
		} else {
			unknown[test] = tests[test]
		}
		count[text]++
		t.Logf("[%s] %s", text, line)
	}
	for _, text := range slices.Sorted(maps.Keys(count)) {
		t.Logf("%d tests: %s", count[text], text)
	}
	return unknown
}
