//go:build linux

package celery

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/windrow-dev/windrow/internal/testnode"
	"github.com/windrow-dev/windrow/internal/testservice"
	"github.com/windrow-dev/windrow/runtime/source/project"
	windrow "github.com/windrow-dev/windrow/sdk"
)

var (
	python = flag.String("python", "", "Python with the packages celery[redis] and psycopg2; without it, nothing is measured")
	rounds = flag.Int("rounds", 3, "rounds of each measure")
	tasks  = flag.Int("tasks", 10_000, "tasks that query the database")
	only   = flag.String("only", "", "measure only these rows, such as group,chord")
)

//go:embed app.py
var app []byte

// measures are the rows of the table. For rates, more is better.
var measures = []struct {
	name, about, unit string
	rate              bool
}{
	{"submit", "submit tasks one by one", "/s", true},
	{"wait", "submit a task and wait for its result", "ms", false},
	{"group", "group of 1,000, until all results are there", "ms", false},
	{"chord", "chord of 100", "ms", false},
	{"queries", "tasks that each query the database", "/s", true},
}

// TestComparison runs the same Celery application with Windrow and with Celery's workers. Both are called
// from Python, and take turns. It prints the medians of all rounds.
func TestComparison(t *testing.T) {
	if *python == "" {
		t.Skip("run go test ./bench/celery -v -timeout 1h -python VENV/bin/python3")
	}
	db := testservice.Postgres(t)
	address := fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=%s sslmode=verify-full sslrootcert=%s", db.Host, db.Port, db.Login, db.Password, db.Database, db.CAFile)
	fill(t, address)
	ours := startWindrow(t, db)
	worker, err := Start(t.Context(), *python, app, "DATABASE="+address, fmt.Sprint("TASKS=", *tasks))
	if err != nil {
		t.Fatal(err)
	}
	defer worker.Stop()
	table := "| | Windrow | Celery | |\n| --- | --- | --- | --- |\n"
	values := map[string][2][]float64{}
	for round := range *rounds {
		for _, m := range measures {
			if *only != "" && !slices.Contains(strings.Split(*only, ","), m.name) {
				continue
			}
			one := ours(m.name)
			other, err := worker.Values(m.name)
			if err != nil || len(other) != 1 {
				t.Fatalf("celery printed %v: %v", other, err)
			}
			t.Logf("round %d: %s: %.4g and %.4g %s", round+1, m.name, one, other[0], m.unit)
			v := values[m.name]
			values[m.name] = [2][]float64{append(v[0], one), append(v[1], other[0])}
		}
	}
	for _, m := range measures {
		if v, ok := values[m.name]; ok {
			one, other := median(v[0]), median(v[1])
			faster := other / one
			if m.rate {
				faster = one / other
			}
			table += fmt.Sprintf("| %s | %.3g %s | %.3g %s | %.1f times |\n", m.about, one, m.unit, other, m.unit, faster)
		}
	}
	t.Logf("medians of %d rounds, with %d tasks that query the database:\n%s", *rounds, *tasks, table)
}

func median(v []float64) float64 {
	v = slices.Sorted(slices.Values(v))
	return v[len(v)/2]
}

// fill creates the table that the tasks read.
func fill(t *testing.T, address string) {
	t.Helper()
	c, err := pgconn.Connect(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close(context.Background()) }()
	if _, err := c.Exec(t.Context(),
		"CREATE TABLE customers AS SELECT id, 'customer ' || id AS name FROM generate_series(1, 10000) AS id; ALTER TABLE customers ADD PRIMARY KEY (id)").ReadAll(); err != nil {
		t.Fatal(err)
	}
}

// startWindrow starts a node with the application, and returns a function that runs a measure.
func startWindrow(t *testing.T, db *testservice.Server) func(measure string) float64 {
	t.Helper()
	n := testnode.Start(t, "--egress-allow", "127.0.0.1")
	c, dir := n.Client(), t.TempDir()
	ca, err := os.ReadFile(db.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.PutConnection(t.Context(), "warehouse", windrow.ConnectionSettings{
		Type: "postgres", Host: db.Host, Port: uint32(db.Port), Schema: db.Database, Login: db.Login, Password: &db.Password,
		Extra: map[string]json.RawMessage{"tls": windrow.JSON("verify"), "ca": windrow.JSON(string(ca))},
	}); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"app.py": string(app), "requirements.txt": "celery\npsycopg2\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a, err := project.Build(t.Context(), dir, project.Options{Entry: "app:app"})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.PushModule(t.Context(), "app", bytes.NewReader(a.Bytes)); err != nil {
		t.Fatal(err)
	}
	sdk, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	return func(measure string) float64 {
		cmd := exec.CommandContext(t.Context(), *python, "app.py", measure)
		cmd.Dir, cmd.Stderr = dir, os.Stderr
		cmd.Env = append(os.Environ(), "CELERY_LOADER=windrow.celery.Loader", "WINDROW_SERVER="+n.URL(), "PYTHONPATH="+sdk, fmt.Sprint("TASKS=", *tasks))
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", measure, err)
		}
		value, err := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
