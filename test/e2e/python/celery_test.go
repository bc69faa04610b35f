package python

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/docs"
)

// checkCelery uploads a Celery application to a node and calls its tasks with Celery's own
// package.
func checkCelery(t *testing.T, n *testnode.Node) {
	cache := packageCache(t, fmt.Sprintf("celery-%.4x", sha256.Sum256([]byte(docs.Read(t, "testdata/celery/requirements.txt")))))
	archive := withPackages(t, "testdata/celery", project.Options{Entry: "proj.celery:app", CacheDir: cache})
	m, _, err := n.Client().Modules.Push(t.Context(), "proj", bytes.NewReader(archive.Bytes))
	if err != nil {
		t.Fatal(err)
	}
	i := slices.IndexFunc(m.Tasks, func(task wire.ModuleTask) bool { return task.Name == "proj.tasks.add" })
	if i < 0 || m.Tasks[i].Description != "Adds two numbers." || len(m.Schedules) != 2 {
		t.Errorf("got %+v", m)
	}
	checkFullNames(t, n, archive.Bytes)
	packages, err := filepath.Glob(filepath.Join(cache, "*", "site"))
	if err != nil || len(packages) == 0 {
		t.Fatalf("no packages in %s: %v", cache, err)
	}
	site := filepath.Join(t.TempDir(), "site-packages") // the SDK tells packages from the project's code by this name
	if err := os.Symlink(packages[0], site); err != nil {
		t.Fatal(err)
	}
	native := filepath.Join(packageCache(t, "native"), "pydantic") // the upload has the compiled part for the sandbox
	if _, err := os.Stat(native); err != nil {
		pip := exec.CommandContext(t.Context(), "python3", "-m", "pip", "install", "--quiet", "--no-compile", "--no-deps", "--target", native, "pydantic-core")
		if out, err := pip.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	for _, c := range []struct {
		dir  string
		args []string
	}{
		{"testdata/celery", []string{"calls.py"}},
		{"../../../sdk/python", []string{"-m", "unittest", "discover", "-t", ".", "-s", "tests", "-p", "test_celery*.py"}},
	} {
		cmd := exec.CommandContext(t.Context(), "python3", c.args...)
		cmd.Dir = c.dir
		cmd.Env = append(pythonEnv(t, native+string(os.PathListSeparator)+site), "WINDROW_SERVER="+n.URL(), "CELERY_LOADER=windrow.celery.Loader")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v: %v\n%s", c.args, err, out)
		}
	}
}

// checkFullNames calls the tasks of a Celery application by the names that they have in Celery.
func checkFullNames(t *testing.T, n *testnode.Node, archive []byte) {
	t.Helper()
	c := n.Client()
	_, _, err := c.Modules.Push(t.Context(), "other", bytes.NewReader(archive))
	if refused, ok := errors.AsType[*windrow.APIError](err); !ok || refused.Code != wire.CodeNameTaken {
		t.Errorf("another module with the same tasks and schedules: %v", err)
	}
	for _, name := range []string{"send_email", "proj.tasks.send_mail"} {
		task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: name, Args: []byte(`["ann"]`)})
		if err != nil || task.Task != name || task.Module != "proj" || task.State != wire.StateSuccess {
			t.Errorf("%s: %+v, %v", name, task, err)
		}
		listed := 0
		for task, err := range c.Tasks.List(t.Context(), windrow.TaskFilter{Task: name}) {
			if err != nil || task.Task != name {
				t.Errorf("the list of %s has %+v, %v", name, task, err)
			}
			listed++
		}
		if listed != 1 {
			t.Errorf("%d tasks with the name %s, want 1", listed, name)
		}
	}
	if _, err := c.Workflows.PutText(t.Context(), "letters", []byte(`{"tasks":{"mail":{"task":"send_email","args":["ann"]}}}`), false, false); err != nil {
		t.Fatal(err)
	}
	started, err := c.Workflows.Start(t.Context(), "letters", wire.WorkflowStart{})
	if err != nil {
		t.Fatal(err)
	}
	if run, err := c.Runs.Wait(t.Context(), started.ID); err != nil || run.Tasks["mail"].Task != "send_email" || run.State != wire.RunSuccess {
		t.Errorf("the workflow: %+v, %v", run, err)
	}
}
