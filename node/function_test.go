package node_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/node/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

var largeRecord = strings.Repeat("variables ", queue.MaxInlineRecord/8)

// waitingFunction extends its record and loses its sandbox. The next attempt reads a secret and waits. Then it fails with the secret and its input.
func waitingFunction(_ context.Context, a *host.Attempt) queue.Outcome {
	ask := func(op int32, data string) bool {
		ok := make(chan bool)
		a.OnHostCall(op, []byte(data), func(code int64, _ []byte) { ok <- code == 0 })
		return <-ok
	}
	switch record := string(a.Record); {
	case record == "" && !ask(worker.OpRecordKey, "") && ask(frame.OpExtendRecord, string(frame.RecordExtension{Commits: 1, Parts: []byte("mark")}.Append(nil))):
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrCrashed}}
	case record == "mark" && bytes.Contains(a.Input, []byte("argument")):
		ask(abi.OpSecret, "token")
		return queue.Outcome{OK: true, Defer: &queue.Deferral{Signals: []string{"go"}}, Record: &queue.OpaqueRecord{Data: []byte(largeRecord)}}
	case record == largeRecord:
		return queue.Outcome{Error: &queue.Error{Type: "End", Message: "hunter2hunter2 " + string(a.Input)}, Record: &queue.OpaqueRecord{Data: []byte("failed")}}
	}
	return queue.Outcome{Error: &queue.Error{Type: "Unexpected"}}
}

func got[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// startFunction returns when waitingFunction waits.
func startFunction(t *testing.T, c *windrow.Client, name string) queue.ID {
	t.Helper()
	if _, _, err := c.Modules.Push(t.Context(), "f", bytes.NewReader(inprocess.Module(`"tasks":[{"name":"main","capabilities":["secret:token"]}]`))); err != nil {
		t.Fatal(err)
	}
	got(c.Tasks.Submit(t.Context(), wire.Call{ID: name, Task: "f.main", Input: []byte(`"argument"`)}))
	return got(queue.ParseID(awaitSignalWait(t, c, name).ID))
}

func awaitSignalWait(t *testing.T, c *windrow.Client, name string) (task *wire.Task) {
	t.Helper()
	testnode.Poll(t, "the wait", func() error {
		task = got(c.Tasks.Get(t.Context(), name))
		if task.WaitsFor != "signal go" {
			return fmt.Errorf("%s: %+v", task.State, task.Error)
		}
		return nil
	})
	return task
}

func endFunction(t *testing.T, c *windrow.Client, name string) string {
	t.Helper()
	got(c.Tasks.Signal(t.Context(), name, "go", 7))
	e := got(c.Tasks.Wait(t.Context(), name)).Error
	if !strings.Contains(e.Message, `{"args":[],"kwargs":{},"resume":{"signal":{"name":"go","value":7},"runs":[]}`) {
		t.Fatalf("%+v", e)
	}
	return e.Message
}

func TestFunction_survivesARotationOfTheSecretsKey(t *testing.T) {
	t.Parallel()
	n, ctx := inprocess.New(t).UseScript(waitingFunction), t.Context()
	n.Start()
	c := n.Client()
	got(c.Secrets.Put(ctx, "token", wire.SecretSettings{Value: "hunter2hunter2", Modules: []string{"*"}}))
	id := startFunction(t, c, "order")
	old := got(c.SecretsKeys.List(ctx)).Active
	got(c.SecretsKeys.Rotate(ctx))
	testnode.Poll(t, "the old key is deleted", func() error { return c.SecretsKeys.Delete(ctx, old) })
	n.Stop()
	n.Start()
	wantRecord := func(namespace string, failed bool, want string) {
		t.Helper()
		if r, _, err := n.Instance().Calls().OpenRecord(ctx, namespace, id, failed); string(r.Data) != want || err != nil {
			t.Errorf("the record is %.20q, want %.20q: %v", r.Data, want, err)
		}
	}
	wantRecord("default", false, largeRecord)
	wantRecord("other", false, "")
	if message := endFunction(t, c, "order"); strings.Contains(message, "hunter2") {
		t.Errorf("the secret is not masked after the wait: %s", message)
	}
	wantRecord("default", false, largeRecord) // so that it can be resumed
	wantRecord("default", true, "failed")
	for name, want := range map[string]string{"go": "already finished", "a b": "invalid signal name"} {
		if _, err := c.Tasks.Signal(ctx, "order", name, 1); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("signal %q: %v", name, err)
		}
	}
}

func TestRecordKeys_fromBeforeARotationOpenNothingNew(t *testing.T) {
	t.Parallel()
	n, ctx := inprocess.New(t).UseScript(waitingFunction), t.Context()
	n.Start()
	c := n.Client()
	id := startFunction(t, c, "order") // the worker now remembers the first generation
	leaked, _, err := n.Instance().Calls().OpenRecord(ctx, "default", id, false)
	if err != nil {
		t.Fatal(err)
	}
	got(c.SecretsKeys.Rotate(ctx))
	endFunction(t, c, "order")

	stored, _, ok, err := n.Server().Record("default", id, true)
	if !ok || err != nil {
		t.Fatalf("the failure has no record: %v", err)
	}
	if plain, _, err := leaked.Keys.OpenRecord(nil, stored.Data, id.String()); err == nil {
		t.Errorf("the old keys have opened the new record: %q", plain)
	}
	if opened, _, err := n.Instance().Calls().OpenRecord(ctx, "default", id, true); string(opened.Data) != "failed" {
		t.Errorf("the cluster reads %q: %v", opened.Data, err)
	}
}

func TestFunction_needsNoSetupOfKeys(t *testing.T) {
	t.Parallel()
	start := func(n *inprocess.Node) *inprocess.Node {
		n.UseScript(waitingFunction).Start()
		return n
	}
	run := func(t *testing.T, n *inprocess.Node, name string) {
		startFunction(t, n.Client(), name)
		endFunction(t, n.Client(), name)
	}
	t.Run("only another server has one", func(t *testing.T) {
		t.Parallel()
		first := start(inprocess.New(t, "--role", "server", "--secrets-key-file", testnode.SecretsKey(t)))
		run(t, start(inprocess.New(t, "--join", first.RaftAddr)), "a")
	})
	t.Run("no server has one, and then it is lost", func(t *testing.T) {
		t.Parallel()
		n := start(inprocess.New(t))
		loseKey := func() {
			n.Stop()
			got(0, os.Remove(filepath.Join(n.DataDir(), keys.FileName)))
			start(n)
		}
		loseKey()
		run(t, n, "a")
		loseKey()
		got(n.Client().SecretsKeys.Rotate(t.Context()))
		run(t, n, "b")
	})
}
