package chaos

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testservice"
)

// failureRig is a server and a worker with the functions of testdata/failures.py, and their database.
type failureRig struct {
	server, worker *testnode.Node
	c              *windrow.Client
	db             *testservice.Server
}

func TestDurableFunctions_behaveAsOrdinaryCode(t *testing.T) {
	checkout.OnlyFull(t) // it installs a driver
	db := testservice.Postgres(t)
	cluster := testnode.NewCluster(t, 1, "--role", "server", "--secrets-key-file", secretsKey(t))
	r := &failureRig{server: cluster.Nodes[0], worker: cluster.AddWorker("--egress-allow", "127.0.0.1"), c: cluster.Client(), db: db}
	connectExactlyOnce(t, r.c, db)
	if _, err := r.c.Connections.Put(t.Context(), "plain", wire.ConnectionSettings{URI: databaseURL(db)}); err != nil {
		t.Fatal(err)
	}
	execute(t, db, `CREATE TABLE entries (n serial, tag text, what text); CREATE TABLE visits (tag text PRIMARY KEY);
		CREATE TABLE checked_at_commit (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)`)
	warnings := strings.Join(pushFile(t, r.c, "failures").Warnings, "\n")
	if !strings.Contains(warnings, "records_its_failure") || strings.Contains(warnings, "transfer") || strings.Contains(warnings, "plain") {
		t.Errorf("the upload must warn of retry policies with exactly_once, and only of those: %q", warnings)
	}
	t.Run("exceptions", r.checkExceptions)
	t.Run("repairs", r.checkRepairs)
	t.Run("losses", r.checkLosses)
	t.Run("restore", r.checkRestore)
	t.Run("large values", r.checkLargeValues)
}

func (r *failureRig) checkExceptions(t *testing.T) {
	failed := r.want(t, r.start(t, "raises_after_wait", "finally"), "finally", "failure ConnectionError: hold release")
	if !strings.Contains(failed.Error.Message, "windrow task retry") {
		t.Errorf("the error does not name the repair: %+v", failed.Error)
	}
	r.want(t, r.start(t, "records_its_failure", "once", "db"), "once", "failure ConnectionError: failed")
	r.want(t, r.start(t, "records_its_failure", "plain", "plain"), "plain", "success null: failed paid")
	r.want(t, r.start(t, "commit_is_rejected", "rejected"), "rejected", "success null: paid")
	r.want(t, r.start(t, "subscription", "steps"), "steps", "success null: a b c")
}

func (r *failureRig) checkRepairs(t *testing.T) {
	retry := func(id, flag string) string {
		t.Helper()
		r.mustRun(t, "task", "retry", id, flag)
		return awaitEnd(t, r.c, id).RetriedAs
	}
	for flag, want := range map[string]string{"--resume": "debit credit", "--from-start": "debit debit credit"} {
		id := r.want(t, r.start(t, "transfer", flag), flag, "failure ConnectionError: debit").ID
		out, err := r.run(t, "task", "retry", id)
		if err == nil || !strings.Contains(out, "in transfer: sleep(0)") || !strings.Contains(out, "calling the other bank") {
			t.Errorf("without a choice: %v\n%s", err, out)
		}
		if _, err := r.c.Tasks.RetryMany(t.Context(), wire.RetryMany{Task: "failures.transfer"}); !windrow.HasCode(err, wire.CodeChoiceRequired) {
			t.Errorf("by a filter, without a choice: %v", err)
		}
		r.want(t, retry(id, flag), flag, "success null: "+want)
	}

	id := r.start(t, "order", "order")
	r.signal(t, id, "approved", "yes")
	awaitEnd(t, r.c, id)
	resumed := retry(id, "--resume")
	r.signal(t, id, "paid", "cash") // senders know only the old id
	r.want(t, resumed, "order", `success ["yes","mail","cash"]: order mail`)

	_, _ = r.run(t, "workflow", "run", "transfers") // it fails
	awaitNumber(t, r.db, "SELECT count(*) FROM visits WHERE tag = 'step'", 1)
	for step, err := range r.c.Tasks.List(t.Context(), windrow.TaskFilter{Task: "failures.transfer"}) {
		if err != nil {
			t.Fatal(err)
		}
		if step.RunID != "" {
			id = awaitEnd(t, r.c, step.ID).ID
		}
	}
	r.want(t, retry(id, "--resume"), "step", "success null: debit credit")
}

func (r *failureRig) checkLosses(t *testing.T) {
	during := func(tag, connection string, fault func()) {
		t.Helper()
		id := r.start(t, "interrupted", tag, connection)
		awaitNumber(t, r.db, "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query LIKE '%"+tag+"%'", 1)
		fault()
		r.want(t, id, tag, `success "done": debit credit`)
	}
	during("sandbox", "plain", func() {
		for _, pid := range r.worker.Children() {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
	})
	during("server", "plain", func() {
		r.server.Kill()
		r.server.Start()
	})
	during("database", "db", func() {
		r.db.Stop()
		id := r.start(t, "say", "unreachable", "hello")
		r.await(t, id, func(task *wire.Task) bool { return task.Error != nil })
		r.db.Start()
		r.want(t, id, "unreachable", `success "hello": hello`)
	})
}

func (r *failureRig) checkRestore(t *testing.T) {
	ids := map[string]string{}
	for _, tag := range []string{"asleep", "now", "other", "later", "child"} {
		ids[tag] = r.start(t, "move", tag)
		r.await(t, ids[tag], waitsForGo)
	}
	backup := filepath.Join(t.TempDir(), "backup")
	r.mustRun(t, "cluster", "backup", backup)
	for _, tag := range []string{"now", "other", "later", "child"} {
		r.signal(t, ids[tag], "go", tag)
		awaitEnd(t, r.c, ids[tag])
	}
	r.mustRun(t, "cluster", "restore", "--replace", backup)
	r.mustRun(t, "cluster", "resume")
	for tag, c := range map[string]struct{ signal, end string }{
		"asleep": {"now", "success null"},
		"now":    {"now", "success null"},
		"other":  {"now", "failure exactly_once"},
		"later":  {"later", "failure exactly_once"},
		"child":  {"child", "failure exactly_once"},
	} {
		r.signal(t, ids[tag], "go", c.signal)
		r.want(t, ids[tag], tag, c.end+": debit credit")
	}
}

func (r *failureRig) checkLargeValues(t *testing.T) {
	blobBytes := func() (sum int64) {
		err := filepath.Walk(filepath.Join(r.server.DataDir(), "blobs"), func(_ string, info fs.FileInfo, err error) error {
			if err == nil {
				sum += info.Size()
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return sum
	}
	id := r.start(t, "large", "large")
	r.await(t, id, waitsForGo)
	before := blobBytes()
	r.signal(t, id, "go", "")
	r.want(t, id, "large", "success true: ")
	each := (blobBytes() - before) / 10
	t.Log(each, "bytes of blobs for each wait after a result of 10 MB")
	if each > 1e6-queue.MaxInlineRecord {
		t.Fail()
	}
}

func submit(t *testing.T, c *windrow.Client, call wire.Call) string {
	t.Helper()
	sent, err := c.Tasks.Submit(t.Context(), call)
	if err != nil {
		t.Fatal(err)
	}
	return sent.ID
}

func (r *failureRig) start(t *testing.T, name string, args ...string) string {
	t.Helper()
	return submit(t, r.c, wire.Call{Task: "failures." + name, Args: windrow.JSON(args)})
}

func (r *failureRig) signal(t *testing.T, id, name, value string) {
	t.Helper()
	if _, err := r.c.Tasks.Signal(t.Context(), id, name, value); err != nil {
		t.Fatal(err)
	}
}

func waitsForGo(task *wire.Task) bool { return task.WaitsFor == "signal go" }

func (r *failureRig) await(t *testing.T, id string, reached func(*wire.Task) bool) {
	t.Helper()
	testnode.Poll(t, "task "+id, func() error {
		task, err := r.c.Tasks.Get(t.Context(), id)
		if err != nil || reached(task) {
			return err
		}
		if task.State == wire.StateFailure {
			t.Fatalf("%+v", task.Error)
		}
		return fmt.Errorf("it is %s", task.State)
	})
}

// want waits for a task, and checks its end and the entries with its tag.
func (r *failureRig) want(t *testing.T, id, tag, want string) *wire.Task {
	t.Helper()
	task := awaitEnd(t, r.c, id)
	entries := query[[]string](t, r.db, "SELECT array_agg(what ORDER BY n) FROM entries WHERE tag = '"+tag+"'")
	if got := endOf(task) + ": " + strings.Join(entries, " "); got != want {
		t.Errorf("%s: got %q, want %q: %+v", tag, got, want, task.Error)
	}
	return task
}

// run runs the command line client.
func (r *failureRig) run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), testnode.CommandLine(t), args...)
	cmd.Env = append(os.Environ(), "WINDROW_SERVER="+r.server.URL(), "WINDROW_TOKEN="+r.server.Token)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (r *failureRig) mustRun(t *testing.T, args ...string) {
	t.Helper()
	if out, err := r.run(t, args...); err != nil {
		t.Fatalf("windrow %v: %v\n%s", args, err, out)
	}
}
