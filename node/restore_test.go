package node_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// backUp saves the state of a server, and returns a function that restores it there.
func backUp(t *testing.T, n *inprocess.Node) (restore func()) {
	t.Helper()
	var state bytes.Buffer
	if err := n.Server().Cluster().Backup(t.Context(), &state); err != nil {
		t.Fatal(err)
	}
	return func() {
		t.Helper()
		backups, digest := n.Client().Backups, fmt.Sprintf("sha256:%x", sha256.Sum256(state.Bytes()))
		about := wire.Backup{StateMachineVersion: n.Server().Machine().Version()}
		if err := errors.Join(
			backups.UploadBlob(t.Context(), digest, bytes.NewReader(state.Bytes()), int64(state.Len())),
			backups.Restore(t.Context(), wire.Restore{Backup: about, State: []string{digest}, Replace: true}),
		); err != nil {
			t.Fatal(err)
		}
	}
}

func resumeCluster(t *testing.T, n *inprocess.Node) {
	t.Helper()
	if err := n.Client().Cluster.Resume(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func awaitTrue(t *testing.T, what string, isTrue func() bool) {
	t.Helper()
	testnode.Poll(t, what, func() error {
		if !isTrue() {
			return errors.New("not yet")
		}
		return nil
	})
}

func pushMain(t *testing.T, n *inprocess.Node, names ...string) {
	t.Helper()
	for _, name := range names {
		if _, _, err := n.Client().Modules.Push(t.Context(), name, bytes.NewReader(inprocess.Module(`"tasks":[{"name":"main"}]`))); err != nil {
			t.Fatal(err)
		}
	}
}

func succeedAtOnce(context.Context, *host.Attempt) queue.Outcome { return queue.Outcome{OK: true} }

func TestRestore_runsNothingUntilResumed(t *testing.T) {
	t.Parallel()
	var deliveries atomic.Int32
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { deliveries.Add(1) }))
	defer receiver.Close()
	n := inprocess.New(t).UseScript(succeedAtOnce)
	n.Start()
	ctx, c := t.Context(), n.Client()
	pushMain(t, n, "job")
	got(c.Webhooks.Put(ctx, "hook", wire.WebhookSettings{URL: receiver.URL, Events: []string{"task.revoked"}}))
	got(c.Schedules.Put(ctx, "often", wire.ScheduleDefinition{Every: new(wire.Duration(time.Second)), Call: &wire.Call{Task: "job.main"}}))
	backUp(t, n)()

	ticks := func() uint64 { return n.Server().Schedules(queue.DefaultNamespace)[0].Fired }
	ticksInBackup, waiting := ticks(), got(c.Tasks.Submit(ctx, wire.Call{Task: "job.main"})).ID
	n.Config.BackupDir = t.TempDir()
	backups := func() int { return len(got(os.ReadDir(n.Config.BackupDir))) }
	restart := func() { n.Stop(); n.Start() }
	wantPause := func() {
		t.Helper()
		got(c.Webhooks.Test(ctx, "hook"))
		expiring := got(c.Tasks.SubmitWait(ctx, wire.Call{Task: "job.main", Expires: &wire.Expires{In: wire.Seconds(1.5)}})) // outlasts a tick
		if expiring.State != "revoked" || ticks() != ticksInBackup || deliveries.Load() > 0 || backups() > 0 {
			t.Fatalf("a task in state %s, %d ticks, %d deliveries, %d backups", expiring.State, ticks()-ticksInBackup, deliveries.Load(), backups())
		}
		awaitProblem(t, n, "The cluster is paused")
	}
	wantPause()
	restart()
	wantPause()

	resumeCluster(t, n)
	if task := got(c.Tasks.Wait(ctx, waiting)); task.State != "success" || task.RepeatCount > 0 {
		t.Errorf("%+v", task)
	}
	awaitTrue(t, "a tick and a delivery", func() bool { return ticks() > ticksInBackup && deliveries.Load() > 0 })
	restart() // saves the wait for the next check
	awaitTrue(t, "a backup", func() bool { return backups() > 0 })
}

func TestRestore_keepsWhatWasStopped(t *testing.T) {
	t.Parallel()
	n := inprocess.New(t, "--role", "server").UseScript(nil)
	n.Start()
	ctx, c := t.Context(), n.Client()
	pushMain(t, n, "early", "late", "job")
	tasks := map[string]string{}
	for _, module := range []string{"early", "late", "job"} {
		tasks[module] = got(c.Tasks.Submit(ctx, wire.Call{Task: module + ".main"})).ID
	}
	stop := func(name string) {
		got(c.Modules.Stop(ctx, name))
		got(c.Namespaces.Stop(ctx, name, false))
	}
	got(c.Namespaces.Update(ctx, "late", wire.NamespaceSettings{Description: new("old")}))
	stop("early")
	restore := backUp(t, n)
	got(c.Namespaces.Update(ctx, "late", wire.NamespaceSettings{Description: new("new")}))
	stop("late")
	got(c.Namespaces.Stop(ctx, "unknown", false))
	restore()
	resumeCluster(t, n)

	for name, description := range map[string]string{"early": "", "late": "old", "unknown": ""} {
		if ns := got(c.Namespaces.Get(ctx, name)); !ns.Stopped || ns.Description != description {
			t.Errorf("%+v", ns)
		}
		got(c.Namespaces.Resume(ctx, name))
	}
	startWorker(t, n, "w1", succeedAtOnce)
	got(c.Tasks.Wait(ctx, tasks["job"]))
	for _, module := range []string{"early", "late"} {
		if task := got(c.Tasks.Get(ctx, tasks[module])); task.State != "pending" {
			t.Errorf("the task of the stopped module %s is in state %s", module, task.State)
		}
		got(c.Modules.Resume(ctx, module))
		got(c.Tasks.Wait(ctx, tasks[module]))
	}
}

func TestRestore_endsTheAttemptsOfALiveWorker(t *testing.T) {
	t.Parallel()
	var running atomic.Int32
	finish := make(chan struct{})
	n := inprocess.New(t, "--role", "server").UseScript(nil)
	n.Start()
	startWorker(t, n, "w1", func(ctx context.Context, _ *host.Attempt) queue.Outcome {
		running.Add(1)
		defer running.Add(-1)
		select {
		case <-finish:
		case <-ctx.Done():
		}
		return queue.Outcome{OK: true}
	}, "--concurrency", "4")
	ctx, c := t.Context(), n.Client()
	pushMain(t, n, "job")
	awaitRunning := func(want int32) {
		awaitTrue(t, fmt.Sprint(want, " attempts"), func() bool { return running.Load() == want })
	}
	usual := got(c.Tasks.Submit(ctx, wire.Call{Task: "job.main"})).ID
	once := got(c.Tasks.Submit(ctx, wire.Call{Task: "job.main", Ack: "early"})).ID
	awaitRunning(2)
	restore := backUp(t, n)
	got(c.Tasks.Submit(ctx, wire.Call{Task: "job.main"}))
	awaitRunning(3)
	restore()
	awaitRunning(0)

	close(finish)
	resumeCluster(t, n)
	if task := got(c.Tasks.Wait(ctx, usual)); task.State != "success" || task.RepeatCount != 1 {
		t.Errorf("the task that may be repeated: %+v", task)
	}
	if task := got(c.Tasks.Wait(ctx, once)); task.State != "failure" {
		t.Errorf("the task that may run only once: %+v", task)
	}
}
