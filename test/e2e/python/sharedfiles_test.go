package python

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const filesInPython = `
import os, shutil
from pathlib import Path
from windrow import context, external, task, workflow

bash = external("windrow.bash")

@task(retry=1, backoff="1ms")
def write():
    if context.attempt == 1:
        Path("/tmp/failed").touch()
        raise ValueError("the files of this attempt do not count")
    os.makedirs("/data/old/deep")
    os.mkdir("/data/empty")
    Path("/data/old/deep/gone").write_text("x")
    Path("/tmp/größe.txt").write_text("b\na\n")
    Path("/tmp/large").write_bytes(bytes(range(256)) * 20_000)
    os.utime("/tmp/large", (1e9, 1e9))

@task
def read():
    bash.delay(command="echo c >>sorted").get()  # a child
    shutil.move("/tmp/large", "/data/large")
    return [sorted(os.listdir("/tmp")), sorted(os.listdir("/data")), Path("/tmp/sorted").read_text(), os.stat("/data/large").st_mtime]

@task(memory="256MiB")
def too_much():
    Path("/tmp/huge").write_bytes(bytes(65 << 20))

@workflow(share_files=True)
def shares():
    write() >> bash(command="sort größe.txt >sorted && rm -r größe.txt /data/old") >> read()

@workflow(share_files=True)
def exceeds():
    too_much()

@task
def copy(name):
    shutil.copy("/tmp/first", f"/tmp/{name}")

@workflow(share_files=True)
def mapped():
    bash(command="touch first") >> copy.map(["a", "b"]) >> bash(command="cat a b")

@task(outputs=["*.csv", "dist"])
def relative():
    Path("new.csv").write_text("relative")
    os.makedirs("/tmp/dist/__pycache__")
    Path("/tmp/dist/__pycache__/a.pyc").touch()

@workflow
def private():
    write() >> bash(command="test ! -e /data")

@workflow
def forgotten():
    bash(command="touch first") >> copy("a")
`

// checkSharedFiles passes files from Python to the shell and back.
func checkSharedFiles(t *testing.T, c *windrow.Client) {
	if _, err := source.Push(t, c, "files", "files.py", map[string]string{"files.py": filesInPython}); err != nil {
		t.Fatal(err)
	}
	finish := func(workflow string) *wire.Run {
		started, err := c.Workflows.Start(t.Context(), workflow, wire.WorkflowStart{})
		if err != nil {
			t.Fatal(err)
		}
		run, err := c.Runs.Wait(t.Context(), started.ID)
		if run == nil {
			t.Fatal(err)
		}
		return run
	}
	run := finish("shares")
	if want := `[["sorted"],["empty","large"],"a\nb\nc\n",1000000000.0]`; string(run.Result) != want {
		t.Fatalf("got %s, %+v; want %s", run.Result, run.Error, want)
	}
	list, err := c.Runs.Files(t.Context(), run.ID)
	if err != nil || len(list.Files) != 2 || fmt.Sprint(list.Files[0].Path, list.Files[0].Size, list.Files[1].Path) != "/data/large5120000/tmp/sorted" {
		t.Errorf("the files are %+v, %v", list, err)
	}
	var large bytes.Buffer
	if err := c.Runs.DownloadFile(t.Context(), run.ID, "/data/large", &large); err != nil || large.Len() != 5_120_000 || large.Bytes()[257] != 1 {
		t.Errorf("got %d bytes, %v", large.Len(), err)
	}
	if err := c.Runs.DownloadFile(t.Context(), run.ID, "/tmp/large", &large); err == nil {
		t.Error("a file that was moved is still there")
	}
	task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "files.relative"})
	if err != nil || len(task.Files) != 2 || task.Files[0].Name != "dist/__pycache__/a.pyc" || task.Files[1].Name != "new.csv" {
		t.Errorf("the outputs of a task with relative paths: %s, %v", windrow.JSON(task), err)
	}
	if run := finish("exceeds"); run.Error == nil || !strings.Contains(run.Error.Message, "larger than 64 MiB") {
		t.Errorf("too many bytes give %+v", run.Error)
	}
	if run := finish("mapped"); run.Error != nil {
		t.Errorf("the items of a map: %+v", run.Error)
	}
	if run := finish("private"); run.Error != nil {
		t.Errorf("a workflow without share_files: %+v", run.Error)
	}
	if run := finish("forgotten"); run.Error == nil || !strings.Contains(run.Error.Message, "share_files=True") {
		t.Errorf("reading the file of an earlier step gives %+v", run.Error)
	}
}
