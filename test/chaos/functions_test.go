package chaos

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/source"
	"github.com/windrow-dev/windrow/test/testservice"
)

// sizeOf returns a number that make functions sets, or a small one.
func sizeOf(name string, small int) int {
	if n, err := strconv.Atoi(os.Getenv("WINDROW_TEST_" + name)); err == nil {
		return n
	}
	return small
}

func pushFile(t testing.TB, c *windrow.Client, name string) (module *wire.Module) {
	t.Helper()
	text, err := os.ReadFile("testdata/" + name + ".py")
	if err == nil {
		module, err = source.Push(t, c, name, name+".py", map[string]string{name + ".py": string(text)})
	}
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// submitEach submits calls whose argument depends on their number.
func submitEach(t testing.TB, c *windrow.Client, task string, count int, argument func(int) int) []string {
	t.Helper()
	calls := make([]wire.Call, count)
	for i := range calls {
		calls[i] = wire.Call{Task: task, Args: windrow.JSON([]int{argument(i)})}
	}
	ids, err := c.Tasks.SubmitBatch(t.Context(), calls)
	if err != nil {
		t.Fatal(err)
	}
	return ids
}

func awaitEnd(t testing.TB, c *windrow.Client, id string) *wire.Task {
	t.Helper()
	task, err := c.Tasks.Wait(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	return task
}

// endOf returns the state of a task, with its result or the type of its failure.
func endOf(task *wire.Task) string {
	switch task.State {
	case wire.StateSuccess:
		return "success " + cmp.Or(string(task.Result), "null")
	case wire.StateFailure:
		return "failure " + task.Error.Type
	}
	return task.State
}

func resultOf[T any](t testing.TB, c *windrow.Client, id string) (result T) {
	t.Helper()
	task := awaitEnd(t, c, id)
	if task.State != "success" || json.Unmarshal(task.Result, &result) != nil {
		t.Fatalf("task %s is %s: %s %+v", id, task.State, task.Result, task.Error)
	}
	return result
}

// awaitCount returns a counter of the shared state once it has reached a number.
func awaitCount(t testing.TB, c *windrow.Client, key string, least int) (n int) {
	t.Helper()
	testnode.Poll(t, fmt.Sprint(least, " ", key), func() error {
		entry, err := c.State.Get(t.Context(), "", key)
		if err == nil {
			err = json.Unmarshal(entry.Value, &n)
		}
		if n < least {
			return fmt.Errorf("there are %d: %w", n, err)
		}
		return nil
	})
	return n
}

// functions are tasks with 100 steps, which need a signal for each ten.
type functions struct {
	t       *testing.T
	c       *windrow.Client
	ids     []string
	signals int
}

func startFunctions(t *testing.T, c *windrow.Client, count int) *functions {
	t.Helper()
	pushFile(t, c, "steps")
	return &functions{t: t, c: c, ids: submitEach(t, c, "steps.hundred", count, func(i int) int { return i })}
}

// allow sends signals until they allow a share of all steps.
func (f *functions) allow(share float64) {
	f.t.Helper()
	for n := len(f.ids); float64(f.signals) < min(share, 1)*float64(10*n); f.signals++ {
		if _, err := f.c.Tasks.Signal(f.t.Context(), f.ids[f.signals%n], "go", []int{f.signals % n, f.signals / n}); err != nil {
			f.t.Fatal(err)
		}
	}
}

func (f *functions) check() {
	f.t.Helper()
	f.allow(1)
	for i, id := range f.ids {
		if got := resultOf[int](f.t, f.c, id); got != i {
			f.t.Errorf("function %d has returned %d", i, got)
		}
	}
	for _, key := range []string{"steps", "children"} {
		if n := awaitCount(f.t, f.c, key, 1); n != 100*len(f.ids) {
			f.t.Errorf("%d functions had %d %s", len(f.ids), n, key)
		}
	}
}

// TestFunctions_surviveKillsAndAnUpgrade kills servers while functions run on them. In the middle, all get another runtime.
func TestFunctions_surviveKillsAndAnUpgrade(t *testing.T) {
	checkout.OnlyFull(t) // it compiles Python
	count, kills := sizeOf("FUNCTIONS", 10), sizeOf("KILLS", 6)
	c := testnode.NewCluster(t, 3, "--secrets-key-file", secretsKey(t))
	faults := &faults{t: t, cluster: c, rand: rand.New(rand.NewPCG(seedOf(t), 0))}
	for _, n := range c.Nodes[:sizeOf("OWN_IMAGES", 0)] {
		n.Env = []string{"WINDROW_TEST_COMPILED="}
		faults.kill(n)
	}
	f, between, busy := startFunctions(t, c.Client(), count), 100*count/kills, 0
	for kill := range kills {
		f.allow(float64(kill+1) / float64(kills))
		if awaitCount(t, f.c, "steps", kill*between+1) < 10*f.signals {
			busy++
		}
		n := faults.server()
		if next := kill - kills/2; 0 <= next && next < len(c.Nodes) {
			n = c.Nodes[next]
			n.Env = append(n.Env, "WINDROW_TEST_OTHER_RUNTIME=1")
		}
		faults.kill(n)
	}
	f.check()
	sameStores(t, c)
	t.Logf("%d functions of 100 steps; %d kills, %d of them while steps were under way", count, kills, busy)
}

// TestFunctions_transferExactlyOnce compares the accounts with the variables of the functions that have changed them.
func TestFunctions_transferExactlyOnce(t *testing.T) {
	checkout.OnlyFull(t) // it installs Django
	const tasks = 5
	db, transfers, kills := testservice.Postgres(t), sizeOf("TRANSFERS", 1000), sizeOf("KILLS", 4)
	each := transfers / (kills * tasks)
	c := testnode.NewCluster(t, 1, "--role", "server", "--secrets-key-file", secretsKey(t))
	cl, first, second := c.Client(), c.AddWorker("--egress-allow", "127.0.0.1"), c.AddWorker("--egress-allow", "127.0.0.1")
	connectExactlyOnce(t, cl, db)
	pushFile(t, cl, "bank")
	if _, err := windrow.Run[any](t.Context(), cl, wire.Call{Task: "bank.create"}); err != nil {
		t.Fatal(err)
	}
	want, f := make([]int, 100), &faults{t: t, cluster: c}
	for round := range kills {
		ids := submitEach(t, cl, "bank.transfer", tasks, func(int) int { return each })
		awaitNumber(t, db, "SELECT count(*) FROM bank_entry", round*tasks*each+1+rand.N(tasks*each/2))
		switch round % 4 {
		case 0:
			db.Stop()
			db.Start()
		case 1:
			f.kill(c.Nodes[0])
		case 2:
			f.kill(first)
		case 3:
			first, second = second, first
			killSandboxes(first)
			if round%20 == 3 { // it takes longer than all other faults
				overtake(t, cl, second, ids)
			}
		}
		for _, id := range ids {
			for account, cents := range resultOf[[]int](t, cl, id) {
				want[account] += cents
			}
		}
	}
	got, entries := query[[]int](t, db, "SELECT array_agg(cents ORDER BY id) FROM bank_account"), query[int](t, db, "SELECT count(*) FROM bank_entry")
	if !slices.Equal(got, want) || entries != transfers {
		t.Errorf("%d transfers have %d entries. The accounts have\n%v, and the functions say\n%v", transfers, entries, got, want)
	}
	t.Logf("%d transfers, %d kills, %d recoveries from commit markers", transfers, kills, query[int](t, db, "SELECT count(*) FROM windrow_marks WHERE data = ''"))
}

func killSandboxes(n *testnode.Node) {
	for _, pid := range n.Children() {
		_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended already
	}
}

// overtake pauses a worker until the cluster has given its tasks to another one. Its sandboxes keep running.
func overtake(t *testing.T, c *windrow.Client, worker *testnode.Node, ids []string) {
	t.Helper()
	worker.Pause()
	defer worker.Resume()
	paused := time.Now()
	testnode.Poll(t, "a second attempt", func() (waiting error) {
		for _, id := range ids {
			task, err := c.Tasks.Get(t.Context(), id)
			if err == nil && task.State == "started" && task.StartedAt.Sub(paused) > 3*time.Second {
				return nil
			} else if err != nil || task.State != "success" {
				waiting = fmt.Errorf("%+v: %w", task, err)
			}
		}
		return waiting
	})
}

func databaseURL(db *testservice.Server) string {
	return fmt.Sprintf("postgres://%s:%s@%s/%s?sslmode=require", db.Login, db.Password, db.Addr(), db.Database)
}

// connectExactlyOnce creates the connection db, and pins the versions of the drivers that the test's modules install.
func connectExactlyOnce(t *testing.T, c *windrow.Client, db *testservice.Server) {
	t.Helper()
	t.Setenv("PIP_CONSTRAINT", filepath.Join(checkout.Root(t), "tools", "constraints.txt"))
	settings := wire.ConnectionSettings{URI: databaseURL(db), Extra: map[string]json.RawMessage{"exactly_once": []byte("true")}}
	if _, err := c.Connections.Put(t.Context(), "db", settings); err != nil {
		t.Fatal(err)
	}
}

func dial(t *testing.T, db *testservice.Server) *pgx.Conn {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), databaseURL(db))
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

func execute(t *testing.T, db *testservice.Server, sql string) {
	t.Helper()
	conn := dial(t, db)
	defer func() { _ = conn.Close(t.Context()) }()
	if _, err := conn.Exec(t.Context(), sql); err != nil {
		t.Fatal(err)
	}
}

func query[T any](t *testing.T, db *testservice.Server, sql string) (value T) {
	t.Helper()
	conn := dial(t, db)
	defer func() { _ = conn.Close(t.Context()) }()
	if err := conn.QueryRow(t.Context(), sql).Scan(&value); err != nil {
		t.Fatal(err)
	}
	return value
}

func awaitNumber(t *testing.T, db *testservice.Server, sql string, least int) {
	t.Helper()
	testnode.Poll(t, sql, func() error {
		if n := query[int](t, db, sql); n < least {
			return fmt.Errorf("%d of %d", n, least)
		}
		return nil
	})
}

// BenchmarkFunctions_asleep restarts a node with b.N durable functions, and wakes one of each thousand.
func BenchmarkFunctions_asleep(b *testing.B) {
	n := testnode.Start(b)
	c := n.Client()
	pushFile(b, c, "steps")
	const batch = 1000
	var samples []string
	for from := 0; from < b.N; from += batch {
		samples = append(samples, submitEach(b, c, "steps.sleeper", min(batch, b.N-from), func(i int) int { return from + i })[0])
		awaitCount(b, c, "asleep", from-5*batch)
	}
	awaitCount(b, c, "asleep", b.N)
	b.StopTimer()
	_, peak := n.RSS()
	n.Kill()
	n.Start()
	for i, id := range samples {
		if _, err := c.Tasks.Signal(b.Context(), id, "wake", true); err != nil || resultOf[int](b, c, id) != i*batch {
			b.Fatal(id, err)
		}
	}
	now, _ := n.RSS()
	b.ReportMetric(float64(peak>>20), "MiB-at-most")
	b.ReportMetric(float64(now>>20), "MiB-after-restart")
}

// BenchmarkFunctions_steps waits for 10,000 empty children, one after the other.
func BenchmarkFunctions_steps(b *testing.B) {
	const steps = 10_000
	c := testnode.Start(b).Client()
	pushFile(b, c, "steps")
	for b.Loop() {
		seconds := resultOf[[2]float64](b, c, submitEach(b, c, "steps.loop", 1, func(int) int { return steps })[0])
		b.ReportMetric(1000*seconds[0], "ms/step-10")
		b.ReportMetric(1000*seconds[1], "ms/step-10000")
	}
	b.ReportMetric(float64(b.N*steps)/b.Elapsed().Seconds(), "steps/s")
}
