package main

import (
	"bytes"
	"context"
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

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/nodetest"
)

var update = flag.Bool("update", false, "write the golden files and docs/cli.md anew")

// outcome is the result of one invocation.
type outcome struct {
	code           int
	stdout, stderr string
}

// noon is the current time in golden outputs.
var noon = time.Date(2026, 11, 24, 12, 0, 0, 0, time.UTC)

// invoke runs the command line with a fixed clock.
func invoke(t *testing.T, stdin string, args ...string) outcome {
	t.Helper()
	return invokeWith(t.Context(), stdin, args...)
}

func invokeWith(ctx context.Context, stdin string, args ...string) outcome {
	return invokeOn(ctx, screen{}, stdin, args...)
}

// terminalOf returns a terminal without colours.
func terminalOf(columns int) screen {
	return screen{terminal: true, size: func() (int, int) { return columns, 24 }}
}

// invokeOn runs the command line with its standard output on a terminal.
func invokeOn(ctx context.Context, s screen, stdin string, args ...string) outcome {
	var stdout, stderr bytes.Buffer
	a := newApp(strings.NewReader(stdin), &stdout, &stderr)
	a.screen = s
	a.now = func() time.Time { return noon }
	code := execute(ctx, a, args)
	return outcome{code: code, stdout: stdout.String(), stderr: stderr.String()}
}

// want fails the test unless the exit code matches.
func (o outcome) want(t *testing.T, code int) outcome {
	t.Helper()
	if o.code != code {
		t.Fatalf("exit code %d, want %d\nstdout: %s\nstderr: %s", o.code, code, o.stdout, o.stderr)
	}
	return o
}

// says fails the test unless stderr contains all parts.
func (o outcome) says(t *testing.T, parts ...string) {
	t.Helper()
	for _, p := range parts {
		if !strings.Contains(o.stderr, p) {
			t.Errorf("stderr lacks %q:\n%s", p, o.stderr)
		}
	}
}

// golden compares the whole outcome with a file.
func (o outcome) golden(t *testing.T, name string) {
	t.Helper()
	got := fmt.Sprintf("exit %d\n--- stdout\n%s--- stderr\n%s", o.code, o.stdout, o.stderr)
	file := filepath.Join("testdata", name+".txt")
	if *update {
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

// The tests share two nodes. No worker serves other queues than default.
var (
	// sandboxed runs guests.
	sandboxed = nodetest.Shared{New: func(t testing.TB) *nodetest.Node { return nodetest.New(t, "--queues", "default") }}
	// scripted is for modules that would take seconds to compile.
	scripted = nodetest.Shared{New: func(t testing.TB) *nodetest.Node { return nodetest.New(t).UseScript(script) }}
)

func TestMain(m *testing.M) { nodetest.Main(m, &sandboxed, &scripted) }

// script lets the tasks of the module bad fail. Others return "done".
func script(_ context.Context, a *host.Attempt) queue.Outcome {
	if a.Module.Name == "bad" {
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrFatal, Message: "no"}}
	}
	return queue.Outcome{OK: true, Result: []byte(`"done"`)}
}

// use lets the command line use a new namespace of a node.
func use(t *testing.T, node *nodetest.Shared) (n *nodetest.Node, namespace string) {
	t.Helper()
	n, namespace = node.Get(t)
	t.Setenv("WINDROW_SERVER", n.URL())
	t.Setenv("WINDROW_NAMESPACE", namespace)
	return n, namespace
}

// useGuests is like use for the sandboxed node, and uploads guests as modules with their names.
func useGuests(t *testing.T, names ...string) *nodetest.Node {
	t.Helper()
	n, _ := use(t, &sandboxed)
	for _, name := range names {
		invoke(t, string(guests.Wasm(name)), "push", "--name", name, "-").want(t, exitOK)
	}
	return n
}

// canned is a server with fixed responses by "METHOD path?query".
type canned map[string]any

func (c canned) serve(t *testing.T) {
	t.Helper()
	s := httptest.NewServer(c)
	t.Cleanup(s.Close)
	t.Setenv("WINDROW_SERVER", s.URL)
}

func (c canned) ServeHTTP(w http.ResponseWriter, r *http.Request) {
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

// before returns the time d before noon.
func before(d time.Duration) wire.Time { return wire.Time{Time: noon.Add(-d)} }

// list returns a single page.
func list[T any](items ...T) wire.List[T] { return wire.List[T]{Items: items} }

// invokeCommand runs a command line at noon, in a program that has only the command that create returns.
func invokeCommand(t *testing.T, s screen, create func(*app) *cobra.Command, args ...string) outcome {
	var stdout, stderr bytes.Buffer
	a := newApp(strings.NewReader(""), &stdout, &stderr)
	a.screen = s
	a.now = func() time.Time { return noon }
	root := &cobra.Command{Use: "windrow"}
	a.attach(root)
	root.AddCommand(create(a))
	code := a.execute(t.Context(), root, args)
	return outcome{code: code, stdout: stdout.String(), stderr: stderr.String()}
}
