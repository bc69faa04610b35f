package main

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// invoke runs the command line with a fixed clock.
func invoke(t *testing.T, stdin string, args ...string) clitest.Outcome {
	t.Helper()
	return invokeWith(t.Context(), stdin, args...)
}

func invokeWith(ctx context.Context, stdin string, args ...string) clitest.Outcome {
	return invokeOn(ctx, terminal.Screen{}, stdin, args...)
}

// invokeOn runs the command line with its standard output on a terminal.
func invokeOn(ctx context.Context, s terminal.Screen, stdin string, args ...string) clitest.Outcome {
	var stdout, stderr bytes.Buffer
	a := cli.NewApp(strings.NewReader(stdin), &stdout, &stderr)
	a.Screen = s
	a.Now = func() time.Time { return clitest.Noon }
	code := execute(ctx, a, args)
	return clitest.Outcome{Code: code, Stdout: stdout.String(), Stderr: stderr.String()}
}

// The tests share two nodes. No worker serves other queues than default.
var (
	// sandboxed runs guests.
	sandboxed = inprocess.Shared{New: func(t testing.TB) *inprocess.Node { return inprocess.New(t, "--queues", "default") }}
	// scripted is for modules that would take seconds to compile.
	scripted = inprocess.Shared{New: func(t testing.TB) *inprocess.Node { return inprocess.New(t).UseScript(script) }}
)

func TestMain(m *testing.M) { inprocess.Main(m, &sandboxed, &scripted) }

// script lets the tasks of the module bad fail. Others return "done".
func script(_ context.Context, a *host.Attempt) queue.Outcome {
	if a.Module.Name == "bad" {
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrFatal, Message: "no"}}
	}
	return queue.Outcome{OK: true, Result: []byte(`"done"`)}
}

// use lets the command line use a new namespace of a node.
func use(t *testing.T, node *inprocess.Shared) (n *inprocess.Node, namespace string) {
	t.Helper()
	n, namespace = node.Get(t)
	t.Setenv("WINDROW_SERVER", n.URL())
	t.Setenv("WINDROW_NAMESPACE", namespace)
	return n, namespace
}

// useGuests is like use for the sandboxed node, and uploads guests as modules with their names.
func useGuests(t *testing.T, names ...string) *inprocess.Node {
	t.Helper()
	n, _ := use(t, &sandboxed)
	for _, name := range names {
		invoke(t, string(guests.Wasm(name)), "push", "--name", name, "-").Want(t, cli.ExitOK)
	}
	return n
}
