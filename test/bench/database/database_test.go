//go:build linux

// Package database measures tasks that run one query each, and the same task in Celery.
package database

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/bench/celery"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

var (
	python = flag.String("python", "", "Python with the packages celery[redis] and psycopg2; without it, nothing is measured")
	rounds = flag.Int("rounds", 3, "rounds of each measure")
	tasks  = flag.Int("tasks", 10_000, "tasks of a throughput measure")
)

//go:embed celerylook.py
var script []byte

// samples is the number of tasks whose latency is measured in a round.
const samples = 300

// results contains the values of each measure.
type results struct {
	names  []string
	values map[string][]float64
}

func (r *results) add(name string, value float64) {
	if r.values[name] == nil {
		r.names = append(r.names, name)
	}
	r.values[name] = append(r.values[name], value)
}

// TestQueries prints the medians of all rounds. Windrow, Celery and the bare query take
// turns.
func TestQueries(t *testing.T) {
	if *python == "" {
		t.Skip("run go test ./test/bench/database -v -timeout 1h -python VENV/bin/python3")
	}
	server := testservice.Postgres(t)
	address := fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=%s sslmode=verify-full sslrootcert=%s",
		server.Host, server.Port, server.Login, server.Password, server.Database, server.CAFile)
	db, err := pgconn.Connect(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = db.Close(context.Background()) }()
	query(t, db, fmt.Sprintf("CREATE TABLE customers AS SELECT id, 'customer ' || id AS name FROM generate_series(1, %d) AS id; ALTER TABLE customers ADD PRIMARY KEY (id)", *tasks))

	client := start(t, server)
	worker, err := celery.Start(t.Context(), *python, script, "DATABASE="+address, fmt.Sprint("TASKS=", *tasks))
	if err != nil {
		t.Fatal(err)
	}
	defer worker.Stop()
	if _, err := worker.Values("latency"); err != nil { // waits until the worker answers
		t.Fatal(err)
	}
	r := &results{values: map[string][]float64{}}
	for range *rounds {
		r.latency("bare query, p50 (ms)", func(n int) { query(t, db, fmt.Sprint("SELECT name FROM customers WHERE id = ", n)) })
		r.latency("Windrow: task without a query, p50 (ms)", func(n int) { run(t, client, "look.idle", n) })
		r.latency("Windrow: task with a query, p50 (ms)", func(n int) { run(t, client, "look.look", n) })
		r.celery(t, worker, "latency", "Celery: task with a query, p50 (ms)")
		r.add("Windrow: tasks with a query (/s)", throughput(t, client, "look.look"))
		r.celery(t, worker, "throughput", "Celery: tasks with a query (/s)")
	}
	for _, name := range r.names {
		v := slices.Sorted(slices.Values(r.values[name]))
		t.Logf("%-42s %8.4g  (%.4g to %.4g)", name, v[len(v)/2], v[0], v[len(v)-1])
	}
}

// start starts a node with the task and its connection.
func start(t *testing.T, server *testservice.Server) *windrow.Client {
	t.Helper()
	key := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(key, []byte("MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE="), 0o600); err != nil {
		t.Fatal(err)
	}
	c := testnode.Start(t, "--secrets-key-file", key, "--egress-allow", "127.0.0.1").Client()
	ca, err := os.ReadFile(server.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Connections.Put(t.Context(), "warehouse", wire.ConnectionSettings{
		Type: "postgres", Host: server.Host, Port: uint32(server.Port), Schema: server.Database, Login: server.Login, Password: &server.Password,
		Extra: map[string]json.RawMessage{"tls": windrow.JSON("verify"), "ca": windrow.JSON(string(ca))},
	}); err != nil {
		t.Fatal(err)
	}
	a, err := project.Build(t.Context(), "look.py", project.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Modules.Push(t.Context(), "look", bytes.NewReader(a.Bytes)); err != nil {
		t.Fatal(err)
	}
	return c
}

func query(t *testing.T, db *pgconn.PgConn, sql string) {
	t.Helper()
	if _, err := db.Exec(t.Context(), sql).ReadAll(); err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, c *windrow.Client, task string, n int) {
	t.Helper()
	got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: task, Args: windrow.JSON([]int{n})})
	if err != nil || string(got.Result) != fmt.Sprintf(`"customer %d"`, n) {
		t.Fatalf("%s: %s %+v, %v", task, got.Result, got.Error, err)
	}
}

// latency measures calls one after the other.
func (r *results) latency(name string, call func(n int)) {
	took := make([]time.Duration, samples)
	for n := range took {
		begun := time.Now()
		call(n + 1)
		took[n] = time.Since(begun)
	}
	slices.Sort(took)
	r.add(name, took[samples/2].Seconds()*1000)
}

func (r *results) celery(t *testing.T, w *celery.Worker, measure, name string) {
	t.Helper()
	v, err := w.Values(measure)
	if err != nil || len(v) == 0 {
		t.Fatalf("celery printed %v: %v", v, err)
	}
	r.add(name, v[0])
}

// throughput fills a paused queue, resumes it, and returns the number of tasks per second
// until the last one has ended.
func throughput(t *testing.T, c *windrow.Client, task string) float64 {
	t.Helper()
	if _, err := c.Queues.Pause(t.Context(), "default"); err != nil {
		t.Fatal(err)
	}
	calls := make([]wire.Call, *tasks)
	for n := range calls {
		calls[n] = wire.Call{Task: task, Args: windrow.JSON([]int{n + 1})}
	}
	for part := range slices.Chunk(calls, 10_000) {
		if _, err := c.Tasks.SubmitBatch(t.Context(), part); err != nil {
			t.Fatal(err)
		}
	}
	begun := time.Now()
	if _, err := c.Queues.Resume(t.Context(), "default"); err != nil {
		t.Fatal(err)
	}
	testnode.Poll(t, "all tasks", func() error {
		q, err := c.Queues.Get(t.Context(), "default")
		if err == nil && q.Pending+q.Running > 0 {
			err = fmt.Errorf("%d tasks are left", q.Pending+q.Running)
		}
		return err
	})
	speed := float64(len(calls)) / time.Since(begun).Seconds()
	for failed, err := range c.Tasks.List(t.Context(), windrow.TaskFilter{States: []string{"failure"}}) {
		t.Fatalf("a task failed: %+v, %v", failed.Error, err)
	}
	return speed
}
