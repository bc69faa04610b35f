package python

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"reflect"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const waitsInPython = `
from windrow import Retry, chain, context, defer, load_checkpoint, replace, save_checkpoint, sleep, state, task

@task
def square(n: int) -> int:
    return n * n

@task
def total(numbers: list[int]) -> int:
    return sum(square.map(numbers).delay().get())

@task
def fourth(n: int):
    replace(chain(square.s(n), square.s()))

@task
def nap() -> int:
    run = square.delay(3)
    sleep(0.05)
    return run.get()

@task
def poll():
    if context.state != 2:
        defer((context.state or 0) + 1, after=0.01)
    return context.state

@task(retry=3, backoff=0.01)
def keeps() -> int:
    tries = (load_checkpoint() or 0) + 1
    save_checkpoint(tries)
    if tries < 3:
        raise Retry("again", after=0.01)
    return tries

@task
def counts() -> int:
    n = state.get("n", 0)
    state["n"] = n + 1
    state.add("attempts")
    if context.attempt == 1:
        raise Retry("again", after=0.01)
    state.shared.add("runs", 2)
    state.commit()
    state.add("n", 5)
    sleep(0.01)
    return state["n"]
`

const mailInPython = `
from windrow import task, workflow

@task
def send(to: str = "", total=None): ...

@workflow
def sales(region: str = "eu"):
    send(region)
`

// checkPythonSDK runs tasks that wait, on a node that has compiled the Python
// runtime. It also uploads a version of the module job with every kind of
// workflow step.
func checkPythonSDK(t *testing.T, c *windrow.Client) {
	t.Helper()
	shop, err := os.ReadFile("../../../sdk/python/tests/shop.py")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range []struct{ name, text string }{{"waits", waitsInPython}, {"mail", mailInPython}, {"job", string(shop)}} {
		if _, err := source.Push(t, c, m.name, m.name+".py", map[string]string{m.name + ".py": m.text}); err != nil {
			t.Fatalf("%s: %v", m.name, err)
		}
	}
	for _, call := range []struct{ task, args, want string }{
		{"total", `[[1,2,3]]`, "14"}, {"fourth", `[3]`, "81"}, {"nap", `[]`, "9"}, {"poll", `[]`, "2"}, {"keeps", `[]`, "3"}, {"counts", `[]`, "6"},
	} {
		got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "waits." + call.task, Args: []byte(call.args)})
		if err != nil || string(got.Result) != call.want {
			t.Errorf("%s: %s %s, %+v, %v, want %s", call.task, got.State, got.Result, got.Error, err, call.want)
		}
	}
	checkState(t, c)
	checkFlows(t, c)
}

// checkFlows checks that workflows end on a node as they do in the package windrow.testing.
func checkFlows(t *testing.T, c *windrow.Client) {
	t.Helper()
	type outcome struct {
		State  string
		Result any
		Steps  map[string]string
	}
	var all map[string]outcome
	code, err1 := os.ReadFile("../../../sdk/python/tests/flows.py")
	text, err2 := os.ReadFile("../../../sdk/python/testdata/flows.json")
	_, err3 := source.Push(t, c, "flows", "flows.py", map[string]string{"flows.py": string(code)})
	if err := errors.Join(err1, err2, err3, json.Unmarshal(text, &all)); err != nil {
		t.Fatal(err)
	}
	for name, want := range all {
		started, err := c.Workflows.Start(t.Context(), name, wire.WorkflowStart{LogicalDate: &wire.Time{Time: time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)}})
		if err != nil {
			t.Fatal(err)
		}
		run, err := c.Runs.Wait(t.Context(), started.ID)
		if err != nil {
			t.Fatal(err)
		}
		got := outcome{State: run.State, Steps: map[string]string{}}
		for step, task := range run.Tasks {
			got.Steps[step] = task.State
		}
		if run.State == "success" {
			err = json.Unmarshal(run.Result, &got.Result)
		}
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v\nwant %+v", name, got, err, want)
		}
	}
}

// TestPythonSDK_runsWorkflowsOnANode runs those tests of the Python package that need windrowd.
func TestPythonSDK_runsWorkflowsOnANode(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("needs Python 3.10: apt-get install python3")
	}
	c := exec.CommandContext(t.Context(), python, "-B", "-m", "unittest",
		"tests.test_docs", "tests.test_guard", "tests.test_operators", "tests.test_refusals", "tests.test_testing")
	c.Dir = "../../../sdk/python"
	c.Env = append(os.Environ(), "WINDROWD="+testnode.Binary(t))
	if out, err := c.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

// checkState checks which changes of the task counts have taken effect: none of the
// first attempt, and each of the second once, although it sleeps.
func checkState(t *testing.T, c *windrow.Client) {
	t.Helper()
	for _, want := range []struct{ task, key, value string }{{"waits.counts", "n", "6"}, {"waits.counts", "attempts", "1"}, {"", "runs", "2"}} {
		e, err := c.State.Get(t.Context(), want.task, want.key)
		if err != nil || string(e.Value) != want.value {
			t.Errorf("state key %s of %q: %+v, %v, want %s", want.key, want.task, e, err, want.value)
		}
	}
}
