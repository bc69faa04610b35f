package python

import (
	"errors"
	"fmt"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const functionsInPython = `
import random
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from windrow import Fatal, Result, Retry, context, defer, progress, replace, sleep, state, task, wait_any, wait_for, workflow

PAGES = bytearray(b"x" * (6 << 20))

@task
def echo(x):
    return x

@task
def scatters():
    for step in range(6):
        PAGES[: 500 * 8192 : 8192] = bytes([step]) * 500
        sleep(0)
    return PAGES.count(5)

@task
def polls():
    run = echo.delay(1)
    return any(run.state == "success" for _ in range(10_000))

@task
def large():
    return "x" * (17 << 20)

@task
def receives():
    runs = [large.delay(), large.delay()]
    for run in runs:
        Result(run.id).get()  # so that both have ended
    wait_any(*runs)
    return [len(run.get()) >> 20 for run in runs]

@task
def in_threads():
    with ThreadPoolExecutor(2) as pool:
        return list(pool.map(lambda i: echo.delay(i).get(), range(5)))

@task(retry=1, backoff="1ms")
def retries():
    before = context.retries
    sleep(0)
    if not before:
        raise Retry()
    return [before, context.retries]

@task
def mixes():
    if not context.state:
        defer(echo.delay(1).get(), runs=[echo.delay(2)])
    replace(echo.s([context.state, wait_any(echo.delay(3), "never").get(), context.runs[0].get()]))

@task
def count():
    state.shared.add("waits")

@task
def conflicts():
    old = state.shared.get("waits", 0)
    count.delay().get()
    state.shared["waits"] = old + 1
    try:
        state.commit()
    except Retry as e:
        return e.error_type

@task
def listens():
    try:
        progress(wait_for("go"))
        wait_for("never")
    finally:
        progress(echo.delay(8).get())

@task
def keeps_files():
    content = random.randbytes(300_000)
    Path("/tmp/large").write_bytes(content)
    with open("/tmp/large", "rb", buffering=0) as file:
        for step in range(5):
            Path("/tmp/small").write_text(str(step))
            try:
                wait_for("not a name") if step == 3 else sleep(0)
            except Fatal:
                pass
            assert file.read(9) == content[9 * step :][:9] and Path("/tmp/small").read_text() == str(step)
    return Path("/tmp/large").read_bytes() == content

@task
def appends(waits):
    for _ in range(waits):
        with open("/tmp/data", "ab") as file:
            file.write(b"!")
        sleep(0)

@workflow(share_files=True)
def waits_with_files():
    return keeps_files()
`

// checkWaits runs functions that wait.
func checkWaits(t *testing.T, c *windrow.Client) {
	ctx := t.Context()
	if _, err := source.Push(t, c, "functions", "job.py", map[string]string{"job.py": functionsInPython}); err != nil {
		t.Fatal(err)
	}
	testnode.CheckFiles(t, c, "functions.appends")
	for name, want := range map[string]string{
		"scatters": "500", "polls": "true", "in_threads": "[0,1,2,3,4]", "retries": "[1,1]", "mixes": "[1,3,2]", "conflicts": `"state_conflict"`,
		"receives": "[17,17]",
	} {
		if task, err := c.Tasks.SubmitWait(ctx, wire.Call{Task: "functions." + name}); err != nil || string(task.Result) != want {
			t.Errorf("%s: got %+v, %v; want %s", name, task, err, want)
		}
	}
	started, err := c.Workflows.Start(ctx, "waits_with_files", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	run, err := c.Runs.Wait(ctx, started.ID)
	if err != nil {
		t.Fatal(err)
	}
	if string(run.Result) != "true" {
		t.Errorf("with files: %s, %+v", run.Result, run.Error)
	}
	await := func(want string) {
		testnode.Poll(t, want, func() error {
			task, err := c.Tasks.Get(ctx, "listens")
			if err == nil && fmt.Sprintf("%s %s", task.State, task.Progress) != want {
				return fmt.Errorf("got %+v", task)
			}
			return err
		})
	}
	_, notSubmitted := c.Tasks.Submit(ctx, wire.Call{ID: "listens", Task: "functions.listens"})
	if _, err := c.Tasks.Signal(ctx, "listens", "go", 7); errors.Join(notSubmitted, err) != nil {
		t.Fatal(notSubmitted, err)
	}
	await(`deferred {"done":7}`)
	if _, err := c.Tasks.Revoke(ctx, "listens", false); err != nil {
		t.Fatal(err)
	}
	await(`revoked {"done":8}`)
}
