// Package clitest contains the fixtures that the tests of the command line share.
package clitest

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	IDA = "01a20fe4-12b2-7d1b-8009-0f2af43be450"
	IDB = "01a20fe4-12ac-7dbd-8d48-a22f9ee00711"
)

// Update makes tests rewrite their golden files.
var Update = flag.Bool("update", false, "write the golden files and docs/reference/cli.md again")

// Outcome is the result of one invocation.
type Outcome struct {
	Code           int
	Stdout, Stderr string
}

// Noon is the current time in golden outputs.
var Noon = time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)

// TerminalOf returns a terminal without colours.
func TerminalOf(columns int) terminal.Screen {
	return terminal.Screen{Terminal: true, Size: func() (int, int) { return columns, 24 }}
}

// Want fails the test unless the exit code matches.
func (o Outcome) Want(t *testing.T, code int) Outcome {
	t.Helper()
	if o.Code != code {
		t.Fatalf("exit code %d, want %d\nstdout: %s\nstderr: %s", o.Code, code, o.Stdout, o.Stderr)
	}
	return o
}

// Says fails the test unless stderr contains all parts.
func (o Outcome) Says(t *testing.T, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(o.Stderr, p) {
			t.Errorf("stderr lacks %q:\n%s", p, o.Stderr)
		}
	}
}

// Golden compares the whole outcome with a file.
func (o Outcome) Golden(t *testing.T, name string) {
	t.Helper()
	got := fmt.Sprintf("exit %d\n--- stdout\n%s--- stderr\n%s", o.Code, o.Stdout, o.Stderr)
	file := filepath.Join("testdata", name+".txt")
	if *Update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatalf("%v; -update writes it", err)
	}
	if got != string(want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// Canned is a server with fixed responses by "METHOD path?query".
type Canned map[string]any

// Serve starts the server, and points the command line at it until the test ends.
func (c Canned) Serve(t *testing.T) {
	t.Helper()
	s := httptest.NewServer(c)
	t.Cleanup(s.Close)
	t.Setenv("WINDROW_SERVER", s.URL)
}

// ServeHTTP sends the fixed response to a request.
func (c Canned) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer, ok := c[r.Method+" "+r.URL.RequestURI()]
	if !ok {
		answer = &wire.Problem{Status: 404, Code: wire.CodeNoRoute, Title: "No such endpoint", Detail: r.Method + " " + r.URL.RequestURI()}
	}
	switch a := answer.(type) {
	case *wire.Problem:
		w.Header().Set("Content-Type", wire.TypeProblem)
		w.WriteHeader(a.Status)
	case string:
		fmt.Fprint(w, a)
		return
	case nil:
		w.WriteHeader(http.StatusNoContent)
		return
	}
	_ = json.NewEncoder(w).Encode(answer) // fails only if the client is gone
}

// Before returns the time d before noon.
func Before(d time.Duration) wire.Time { return wire.Time{Time: Noon.Add(-d)} }

// List returns a single page.
func List[T any](items ...T) wire.List[T] { return wire.List[T]{Items: items} }

// InvokeCommand runs a command line at noon, in a program that has only the command that create returns.
func InvokeCommand(t *testing.T, s terminal.Screen, create func(*cli.App) *cobra.Command, args ...string) Outcome {
	var stdout, stderr bytes.Buffer
	a := cli.NewApp(strings.NewReader(""), &stdout, &stderr)
	a.Screen = s
	a.Now = func() time.Time { return Noon }
	root := &cobra.Command{Use: "windrow"}
	a.Attach(root)
	root.AddCommand(create(a))
	code := a.Execute(t.Context(), root, args)
	return Outcome{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}

// RunID is the id of NightlyRun.
const RunID = "01a20fe4-12b2-7d1b-9c41-e07b00000000"

// NodeID returns the task id of the nth step of NightlyRun.
func NodeID(n int) string { return fmt.Sprintf("%s%08x", RunID[:28], n) }

// NightlyRun returns a run that started a minute ago, in which the node check failed.
func NightlyRun() *wire.Run {
	at := func(seconds int) wire.Time { return Before(time.Minute - time.Duration(seconds)*time.Second) }
	r := &wire.Run{ID: RunID, Kind: "workflow", State: wire.RunFailed, CreatedAt: at(0), FinishedAt: at(50), TaskCount: 6, Cause: NodeID(3),
		Error: &wire.Error{Type: "dependency", Message: "task " + NodeID(3) + " has failed"}}
	r.Workflow, r.Version, r.LogicalDate = "nightly", 3, wire.Time{Time: time.Date(2026, 11, 23, 2, 0, 0, 0, time.UTC)}
	r.Upstream = map[string][]string{"clean": {"extract"}, "check": {"clean"}, "load": {"check"}, "count": {"clean"}, "report": {"load", "count"}}
	r.Tasks = map[string]wire.RunTask{
		"extract": {TaskID: NodeID(1), Task: "etl.extract", State: wire.StateSuccess, Attempt: 1, StartedAt: at(0), FinishedAt: at(12),
			Result: json.RawMessage(`{"rows":9000}`)},
		"clean": {TaskID: NodeID(2), Task: "etl.clean", State: wire.StateSuccess, Attempt: 2, StartedAt: at(15), FinishedAt: at(30)},
		"check": {TaskID: NodeID(3), Task: "etl.check", State: wire.StateFailure, Attempt: 1, StartedAt: at(30), FinishedAt: at(31),
			Error: &wire.Error{Type: "quality", Message: "217 rows have no total"}},
		"load": {TaskID: NodeID(4), Task: "etl.load", State: wire.StateUpstreamFailed,
			Error: &wire.Error{Type: "dependency", Message: "not run because task " + NodeID(3) + " failed"}},
		"count":  {TaskID: NodeID(5), Task: "etl.count", State: wire.StateStarted, Attempt: 1, StartedAt: at(40)},
		"report": {TaskID: NodeID(6), Task: "etl.report", State: wire.StatePending},
	}
	report := r.Tasks["report"]
	report.Upstream = []string{"count"}
	r.Tasks["report"] = report
	return r
}
