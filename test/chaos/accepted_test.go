package chaos

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// acceptedWork is what one version of Windrow accepts, and a later one must finish. None of it expires, because years can
// pass between create and verify.
type acceptedWork struct {
	t *testing.T
	c *windrow.Client
}

// scriptModules names the modules of testdata/accepted by the extensions of their files.
var scriptModules = []string{"py", "js"}

// largeInput is stored as a blob.
var largeInput = `"` + strings.Repeat("large ", 20_000) + `"`

const gatedWorkflow = `{"tasks": {
	"gate": {"signal": {"name": "go"}},
	"items": {"map": {"over": "${tasks.gate.result}", "do": {"task": "echo.main", "input": "${item * 2}"}}}}}`

func (w acceptedWork) create() {
	c, ctx := w.c, w.t.Context()
	w.must(c.Secrets.Put(ctx, "token", wire.SecretSettings{Value: "hunter2-token", Modules: []string{"py"}}))
	w.must(c.Variables.Put(ctx, "region", wire.VariableSettings{Value: []byte(`"eu"`)}))
	testnode.Push(w.t, c, guests.Echo)
	for _, module := range scriptModules {
		w.must(nil, errors.Join(w.push(module, 1), w.push(module, 2)))
	}
	w.startWaiting("js") // a waiting function stores its interpreter, and Python's is too large to commit

	w.must(c.Queues.Pause(ctx, "held"))
	w.must(c.Tasks.Submit(ctx, wire.Call{ID: "queued", Task: "echo.main", Queue: "held", Input: []byte(largeInput)}))
	w.must(c.Workflows.PutText(ctx, "gated", []byte(gatedWorkflow), false, false))
	w.must(c.Workflows.Start(ctx, "gated", wire.WorkflowStart{}))
	tick := &wire.Call{Task: "py.version", Queue: "ticks"}
	w.must(c.Schedules.Put(ctx, "often", wire.ScheduleDefinition{Every: new(wire.Duration(time.Second)), Call: tick}))
}

func (w acceptedWork) verify() {
	c, ctx := w.c, w.t.Context()
	w.must(c.Queues.Resume(ctx, "held"))
	w.wantResult("queued", largeInput)
	w.finishWaiting("js")
	w.wantResult(w.submit("py.settings"), `"13 characters in eu"`)
	for _, module := range scriptModules {
		w.wantResult(w.submit(module+".version"), "2")
		_, _, err := c.Modules.RollBack(ctx, module, 1)
		w.must(nil, err)
		run, err := c.Workflows.Start(ctx, module+"-flow", wire.WorkflowStart{})
		w.must(run, err)
		w.wantRunResult(run.ID, "1")
	}
	gated := w.runOf("gated")
	w.must(c.Runs.Signal(ctx, gated, "go", []int{1, 2}))
	w.wantRunResult(gated, "[2,4]")
	testnode.Poll(w.t, "a tick of the schedule", func() error {
		const rolledBack = 3
		for _, err := range c.Tasks.List(ctx, windrow.TaskFilter{Task: "py.version", Version: rolledBack, Queue: "ticks", States: []string{"success"}}) {
			return err
		}
		return errors.New("none has succeeded since the rollback")
	})
}

// push uploads a module whose task version returns the given number.
func (w acceptedWork) push(module string, version int) error {
	file := "accepted." + module
	definition := map[string]string{"py": "VERSION = %d\n", "js": "const VERSION = %d;\n"}[module]
	code := docs.Read(w.t, "testdata/accepted/"+file) + fmt.Sprintf(definition, version)
	_, err := source.Push(w.t, w.c, module, file, map[string]string{file: code})
	return err
}

func (w acceptedWork) startWaiting(module string) {
	w.must(w.c.Tasks.Submit(w.t.Context(), wire.Call{ID: "waiting-" + module, Task: module + ".waits"}))
	testnode.Poll(w.t, "the function to wait", func() error {
		task, err := w.c.Tasks.Get(w.t.Context(), "waiting-"+module)
		if err == nil && task.State != "deferred" {
			err = fmt.Errorf("it is %s: %+v", task.State, task.Error)
		}
		return err
	})
}

func (w acceptedWork) finishWaiting(module string) {
	w.must(w.c.Tasks.Signal(w.t.Context(), "waiting-"+module, "go", 2))
	w.wantResult("waiting-"+module, "42")
}

func (w acceptedWork) submit(task string) (id string) {
	w.t.Helper()
	submitted, err := w.c.Tasks.Submit(w.t.Context(), wire.Call{Task: task})
	w.must(submitted, err)
	return submitted.ID
}

func (w acceptedWork) runOf(workflow string) (id string) {
	w.t.Helper()
	for run, err := range w.c.Runs.List(w.t.Context(), windrow.RunFilter{Workflow: workflow}) {
		w.must(run, err)
		id = run.ID
	}
	return id
}

func (w acceptedWork) wantResult(id, want string) {
	w.t.Helper()
	task, err := w.c.Tasks.Wait(w.t.Context(), id)
	w.must(task, err)
	if string(task.Result) != want {
		w.t.Errorf("%s: got %.100s and %+v, want %.100s", task.Task, task.Result, task.Error, want)
	}
}

func (w acceptedWork) wantRunResult(id, want string) {
	w.t.Helper()
	run, err := w.c.Runs.Wait(w.t.Context(), id)
	w.must(run, err)
	if string(run.Result) != want {
		w.t.Errorf("got %s, want %s: %+v", run.Result, want, run)
	}
}

func (w acceptedWork) must(_ any, err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}
