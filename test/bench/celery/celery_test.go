//go:build linux

package celery

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

var (
	python = flag.String("python", "", "Python with the packages of requirements.txt; without it, nothing is measured")
	rounds = flag.Int("rounds", 3, "rounds of each measure")
	only   = flag.String("only", "", "measure only these rows, such as group,chord")
)

// Options for Celery's worker. Its manual recommends prefetching 64 to 128 short tasks.
var (
	processes = fmt.Sprint("--prefetch-multiplier=64 --concurrency=", runtime.NumCPU())
	threads   = "--pool=threads --concurrency=500"
)

// measures are the rows of the table, each with the best pool for Celery. With the unit /s, more is better.
var measures = []struct{ name, about, unit, pool string }{
	{"compute", "eight functions that compute, geometric mean", "ms", processes},
	{"invoices", "tasks that render an invoice with Django, Jinja and Markdown", "/s", processes},
	{"queries", "Django tasks with five queries", "/s", processes},
	{"request", "tasks with one quick HTTP request", "/s", processes},
	{"slow", "tasks that wait 0.5 s for HTTP", "/s", threads},
	{"group", "group of 1,000 empty tasks, until all results are there", "ms", processes},
	{"chord", "chord of 100 empty tasks", "ms", processes},
	{"submit", "submit empty tasks one by one", "/s", processes},
	{"wait", "submit an empty task and wait for its result", "ms", processes},
}

// TestComparison runs the same Celery application with Windrow and with Celery's workers. Both are called
// from Python, and take turns. It prints the medians of all rounds.
func TestComparison(t *testing.T) {
	if *python == "" {
		t.Skip("run make bench-celery")
	}
	db := testservice.Postgres(t)
	address := fmt.Sprintf("host=%s port=%d user=%s password=%s dbname=%s sslmode=verify-full sslrootcert=%s", db.Host, db.Port, db.Login, db.Password, db.Database, db.CAFile)
	fill(t, address)
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			<-time.After(500 * time.Millisecond)
		}
		fmt.Fprint(w, `{"ok": true}`)
	}))
	defer api.Close()
	ours, workers := startWindrow(t, db, api.URL), map[string]*Worker{}
	for _, pool := range []string{processes, threads} {
		workers[pool] = startCelery(t, db, api.URL, pool)
	}
	table := "| | Windrow | Celery | Windrow's speed |\n| --- | --- | --- | --- |\n"
	values := map[string][2][]float64{}
	for round := range *rounds {
		for _, m := range measures {
			if *only != "" && !slices.Contains(strings.Split(*only, ","), m.name) {
				continue
			}
			one := ours(m.name)
			other, err := workers[m.pool].Values(m.name)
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
			if m.unit == "/s" {
				faster = one / other
			}
			table += fmt.Sprintf("| %s | %.3g %s | %.3g %s | %.2f times |\n", m.about, one, m.unit, other, m.unit, faster)
		}
	}
	t.Logf("medians of %d rounds:\n%s", *rounds, table)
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

func startCelery(t *testing.T, db *testservice.Server, api, pool string) *Worker {
	t.Helper()
	app, err := os.ReadFile("app.py")
	if err != nil {
		t.Fatal(err)
	}
	here, _ := os.Getwd()
	database := windrow.JSON(map[string]any{"HOST": db.Host, "PORT": db.Port, "USER": db.Login, "PASSWORD": db.Password, "NAME": db.Database,
		"OPTIONS": map[string]string{"sslmode": "verify-full", "sslrootcert": db.CAFile}})
	worker, err := Start(t.Context(), *python, app, "DATABASE="+string(database), "API="+api, "POOL="+pool, "PYTHONPATH="+here)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(worker.Stop)
	return worker
}

// startWindrow starts a node with the application, and returns a function that runs a measure.
func startWindrow(t *testing.T, db *testservice.Server, api string) func(measure string) float64 {
	t.Helper()
	n := testnode.Start(t, "--egress-allow", "127.0.0.1")
	c, dir := n.Client(), "."
	ca, err := os.ReadFile(db.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.Connections.Put(t.Context(), "warehouse", wire.ConnectionSettings{
		Type: "postgres", Host: db.Host, Port: uint32(db.Port), Schema: db.Database, Login: db.Login, Password: &db.Password,
		Extra: map[string]json.RawMessage{"tls": windrow.JSON("verify"), "ca": windrow.JSON(string(ca))},
	}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Connections.Put(t.Context(), "api", wire.ConnectionSettings{Type: "http", BaseURL: api}); err != nil {
		t.Fatal(err)
	}
	a, err := project.Build(t.Context(), dir, project.Options{Entry: "app:app"})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := c.Modules.Push(t.Context(), "app", bytes.NewReader(a.Bytes)); err != nil {
		t.Fatal(err)
	}
	sdk, err := filepath.Abs("../../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	return func(measure string) float64 {
		cmd := exec.CommandContext(t.Context(), *python, "app.py", measure)
		cmd.Dir, cmd.Stderr = dir, os.Stderr
		cmd.Env = append(os.Environ(), "CELERY_LOADER=windrow.celery.Loader", "WINDROW_SERVER="+n.URL(), "PYTHONPATH="+sdk)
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
