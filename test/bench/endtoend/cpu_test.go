//go:build linux

package endtoend

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// These measures count CPU time, which depends less on the number of cores than the duration does.

const tinyPython = `from windrow import task

@task
def add(a, b):
    return a + b
`

// cpu returns the CPU time that the node has used since its start, with all its sandboxes and compilers.
func (n *node) cpu() time.Duration { return testnode.UsageOf(n.Pid()).CPU }

// succeed runs a task, and returns an error unless it succeeds.
func (n *node) succeed(call string) error {
	text, err := n.ask(http.MethodPost, "/v1/tasks?wait=60s", "application/json", []byte(call))
	if err != nil {
		return err
	}
	var task struct{ State string }
	if json.Unmarshal(text, &task) != nil || task.State != "success" {
		return fmt.Errorf("the task has not succeeded: %s", text)
	}
	return nil
}

// buildGo compiles a Go program to Wasm, as make does. The arguments are those of go build.
func (b *bench) buildGo(ctx context.Context, args ...string) ([]byte, error) {
	file := filepath.Join(b.t.TempDir(), "module.wasm")
	build := exec.CommandContext(ctx, "go", append([]string{"build", "-ldflags=-s -w", "-o", file}, args...)...)
	build.Dir, build.Env = checkout.Root(b.t), append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%w: %s", err, out)
	}
	return os.ReadFile(file)
}

// firstPython measures a new node with the default settings, up to the result of a tiny Python task.
func firstPython(ctx context.Context, b *bench) error {
	n := b.newNode()
	n.Env = []string{"WINDROW_PREPARE_LANGUAGES=true"} // the default, which tests turn off
	if err := n.start(ctx); err != nil {
		return err
	}
	if err := n.send(http.MethodPut, "/v1/modules/tiny", "text/x-python", []byte(tinyPython)); err != nil {
		return err
	}
	if err := n.succeed(`{"task":"tiny.add","args":[1,2]}`); err != nil {
		return err
	}
	b.noteTime("CPU: first start → first Python result", n.cpu())
	return nil
}

// compileGo measures the push of a small module that uses the Go SDK.
func compileGo(ctx context.Context, b *bench) error {
	hello, err := b.buildGo(ctx, "-buildmode=c-shared", "./examples/wasm/hello")
	if err != nil {
		return err
	}
	n, err := b.start(ctx)
	if err != nil {
		return err
	}
	before := n.cpu()
	if err := n.send(http.MethodPut, "/v1/modules/hello", "application/wasm", hello); err != nil {
		return err
	}
	b.noteTime("CPU: push of hello.wasm", n.cpu()-before)
	return nil
}

// goCommands measures a Go command that does nothing, and three that compute.
func goCommands(ctx context.Context, b *bench) error {
	work, err := b.buildGo(ctx, "runtime/sandbox/testdata/work/work.go")
	if err != nil {
		return err
	}
	n, err := b.start(ctx)
	if err != nil {
		return err
	}
	if err := n.send(http.MethodPut, "/v1/modules/work", "application/wasm", work); err != nil {
		return err
	}
	empty, err := n.cpuOfWork("sort", 0, 300)
	if err != nil {
		return err
	}
	b.noteTime("CPU: empty Go command", empty)
	product := 1.0
	for name, rounds := range map[string]int{"sha256": 40, "json": 6, "sort": 15} {
		cpu, err := n.cpuOfWork(name, rounds, 10)
		if err != nil {
			return err
		}
		product *= float64(cpu)
	}
	b.noteTime("CPU: three Go programs, geometric mean", time.Duration(math.Cbrt(product)))
	return nil
}

// cpuOfWork returns the mean CPU time of some tasks of the module work, in a sandbox that has already started.
func (n *node) cpuOfWork(name string, rounds, tasks int) (time.Duration, error) {
	run := func() error { return n.succeed(fmt.Sprintf(`{"task":"work","argv":[%q,"%d"]}`, name, rounds)) }
	if err := run(); err != nil {
		return 0, err
	}
	before := n.cpu()
	err := each(1, tasks, run)
	return (n.cpu() - before) / time.Duration(tasks), err
}
