package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
)

const modulePrefix = "github.com/windrow-dev/windrow/"

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	ImportPath, FailedBuild       string // of builds
	Elapsed                       float64
}

// test names a test, or a whole package if the name is empty.
type test struct{ pkg, name string }

func (t test) String() string {
	return strings.TrimSpace(strings.TrimPrefix(t.pkg, modulePrefix) + " " + t.name)
}

type failure struct {
	test   test
	output []string
}

// digest returns the first line of the first messages. People and CI often see only the end of the output,
// where the logs of nodes would hide the reason.
func (f failure) digest() string {
	var text strings.Builder
	count := 0
	for _, line := range f.output {
		if logLine.MatchString(line) && count < 6 {
			fmt.Fprintf(&text, "    %.400s\n", strings.TrimSpace(line))
			count++
		}
	}
	return text.String()
}

// summary collects the results of tests.
type summary struct {
	out     io.Writer
	quick   bool              // the integration tests were left out
	running map[test][]string // with their output so far
	passed  int
	failed  []failure
	skipped map[string][]test // by reason
}

func newSummary(out io.Writer) *summary {
	return &summary{out: out, running: map[test][]string{}, skipped: map[string][]test{}}
}

// read adds all events, and passes other lines on.
func (s *summary) read(events io.Reader) error {
	r := bufio.NewReader(events)
	for {
		line, err := r.ReadBytes('\n')
		if e := (event{}); json.Unmarshal(line, &e) == nil {
			s.add(e)
		} else {
			fmt.Fprintf(s.out, "%s", line)
		}
		if errors.Is(err, io.EOF) {
			s.failRunning(func(test) bool { return true }) // go test was killed
			return nil
		}
		if err != nil {
			return err
		}
	}
}

func (s *summary) add(e event) {
	t := test{e.Package, e.Test}
	switch e.Action {
	case "build-output":
		fmt.Fprint(s.out, e.Output)
	case "start", "run":
		s.running[t] = nil
	case "output":
		if _, ok := s.running[t]; !ok { // a panic can follow the end of its test
			t.name = ""
		}
		if !strings.HasPrefix(e.Output, "=== ") {
			s.running[t] = append(s.running[t], e.Output)
		}
	case "pass", "fail", "skip":
		if t.name == "" {
			s.endPackage(t, e)
		} else {
			s.endTest(t, e.Action)
		}
		delete(s.running, t)
	}
}

func (s *summary) endTest(t test, action string) {
	switch action {
	case "pass":
		s.passed++
	case "fail":
		s.failed = append(s.failed, failure{t, s.running[t]})
	default:
		why := reason(s.running[t])
		s.skipped[why] = append(s.skipped[why], t)
	}
}

func (s *summary) endPackage(pkg test, e event) {
	switch e.Action {
	case "pass":
		fmt.Fprintf(s.out, "ok    %5.1fs  %s\n", e.Elapsed, pkg)
	case "fail":
		fmt.Fprintf(s.out, "FAIL  %5.1fs  %s\n", e.Elapsed, pkg)
		s.failRunning(func(t test) bool { return t.pkg == pkg.pkg && t != pkg }) // after a panic or a timeout
		explained := slices.ContainsFunc(s.failed, func(f failure) bool { return f.test.pkg == pkg.pkg })
		output := slices.DeleteFunc(s.running[pkg], func(line string) bool { return strings.HasPrefix(line, "FAIL") })
		if e.FailedBuild != "" {
			output = append(output, e.FailedBuild+" does not build, see above\n")
		}
		if !explained || len(output) > 0 {
			s.failed = append(s.failed, failure{pkg, output})
		}
	}
}

// failRunning counts tests as failed that will never end.
func (s *summary) failRunning(match func(test) bool) {
	for _, t := range slices.SortedFunc(maps.Keys(s.running), compareTests) {
		if match(t) {
			s.failed = append(s.failed, failure{t, append(s.running[t], "    did not finish\n")})
			delete(s.running, t)
		}
	}
}

func compareTests(a, b test) int { return cmp.Compare(a.String(), b.String()) }

// logLine matches the first line of a message of a test.
var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: (.*)`)

// reason returns the last message of a skipped test.
func reason(output []string) string {
	for _, line := range slices.Backward(output) {
		if m := logLine.FindStringSubmatch(line); m != nil {
			return m[1]
		}
	}
	return "no reason"
}

func isSuite(reason string) bool   { return strings.HasPrefix(reason, "run ") }
func isSystem(reason string) bool  { return strings.HasPrefix(reason, "this system ") }
func isMissing(reason string) bool { return !isSuite(reason) && !isSystem(reason) }

// report writes the summary, and reports whether the run was a success.
func (s *summary) report(strict bool) bool {
	for _, f := range s.failed {
		fmt.Fprintf(s.out, "\nFAILED: %s\n%s", f.test, strings.Join(f.output, ""))
	}
	skipped := s.listSuites()
	skipped += s.listSkipped("this system cannot run them", isSystem)
	missing := s.listSkipped("something is not installed", isMissing)
	fmt.Fprintln(s.out)
	for _, f := range s.failed {
		fmt.Fprintf(s.out, "FAILED: %s\n%s", f.test, f.digest())
	}
	incomplete := strict && missing > 0
	if incomplete {
		fmt.Fprintln(s.out, "FAILED: tests were skipped because something is not installed")
	}
	fmt.Fprintf(s.out, "%d passed, %d failed, %d skipped\n", s.passed, len(s.failed), skipped+missing)
	return s.passed > 0 && len(s.failed) == 0 && !incomplete
}

// listSkipped lists the skipped tests of one kind by their reasons, and returns their number.
func (s *summary) listSkipped(title string, match func(reason string) bool) (count int) {
	for _, why := range slices.Sorted(maps.Keys(s.skipped)) {
		if !match(why) {
			continue
		}
		if count == 0 {
			fmt.Fprintf(s.out, "\nSkipped, because %s:\n", title)
		}
		count += len(s.skipped[why])
		tests := slices.MinFunc(s.skipped[why], compareTests).String()
		if more := len(s.skipped[why]) - 1; more > 0 {
			tests += fmt.Sprintf(" and %d more", more)
		}
		fmt.Fprintf(s.out, "  %s (%s)\n", why, tests)
	}
	return count
}

// makeTarget matches the command in the reason of a skipped test.
var makeTarget = regexp.MustCompile(`make [a-z0-9-]+( FULL=1)?`)

// listSuites names the commands that run the skipped long tests, and returns the number of these tests.
func (s *summary) listSuites() (count int) {
	commands := map[string]bool{}
	if s.quick {
		commands["make test FULL=1"] = true
	}
	for why, tests := range s.skipped {
		if isSuite(why) {
			commands[cmp.Or(makeTarget.FindString(why), strings.TrimPrefix(why, "run "))] = true
			count += len(tests)
		}
	}
	if len(commands) > 0 {
		fmt.Fprintf(s.out, "\nSkipped, because they take long (see test/README.md):\n  %s\n", strings.Join(slices.Sorted(maps.Keys(commands)), ", "))
	}
	return count
}
