package chaos

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const oldCode = `import os
from windrow import sleep, task, variable

LENGTH = len(os.environ["TOKEN"])

@task
def rounds():
    first = list({f"step {i}" for i in range(5)})
    while not variable("done", False):
        for i, name in enumerate({f"step {i}" for i in range(5)}):
            sleep("20ms")
            assert name == first[i]
    return LENGTH
`

// TestOldCode_endsAsOldCode moves a function from a server to a new worker node with another runtime, after its secret has changed.
func TestOldCode_endsAsOldCode(t *testing.T) {
	checkout.OnlyFull(t) // it compiles Python
	c := testnode.NewCluster(t, 1, "--secrets-key-file", testnode.SecretsKey(t))
	cl, server, ctx := c.Client(), c.Nodes[0], t.Context()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check(cl.Secrets.Put(ctx, "token", wire.SecretSettings{Value: "old-secret", Modules: []string{"*"}}))
	check(source.Push(t, cl, "old", ".", map[string]string{"old.py": oldCode,
		"pyproject.toml": "[project]\nname = 'old'\n[tool.windrow.env]\nTOKEN = '${secrets.token}'\n"}))
	old, err := cl.Tasks.Submit(ctx, wire.Call{Task: "old.rounds"})
	check(old, err)
	continues := func() {
		t.Helper()
		before, err := cl.Tasks.Get(ctx, old.ID)
		check(before, err)
		testnode.Poll(t, "ten more steps", func() error {
			if now, err := cl.Tasks.Get(ctx, old.ID); err != nil || now.Attempt < before.Attempt+10 && now.State != "failed" {
				return fmt.Errorf("%+v: %w", now, err)
			}
			return nil
		})
	}
	continues()
	check(cl.Secrets.Put(ctx, "token", wire.SecretSettings{Value: "longer-secret"}))
	server.Kill()
	server.Start()
	continues()
	server.Kill()
	server.Flags = append(server.Flags, "--role", "server")
	server.Start()
	worker := testnode.New(t)
	worker.Env = []string{"WINDROW_TEST_OTHER_RUNTIME=1"}
	c.Join(worker)
	continues()
	check(cl.Variables.Put(ctx, "done", wire.VariableSettings{Value: []byte("true")}))
	fresh, err := cl.Tasks.Submit(ctx, wire.Call{Task: "old.rounds"})
	check(fresh, err)
	for id, want := range map[string]string{old.ID: "10", fresh.ID: "13"} {
		if task, err := cl.Tasks.Wait(ctx, id); err != nil || string(task.Result) != want || task.Worker != "w1" {
			t.Errorf("got %+v, %v, want %s", task, err, want)
		}
	}
	files, _ := filepath.Glob(filepath.Join(worker.DataDir(), "compiled", "*", "rewritten.sha256"))
	runtimes := map[string]bool{}
	for _, file := range files {
		digest, err := os.ReadFile(file)
		check(digest, err)
		runtimes[string(digest)] = true
	}
	if len(runtimes) != 2 {
		t.Errorf("the worker has the runtimes %v", runtimes)
	}
}
