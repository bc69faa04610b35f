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
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testservice"
)

var (
	python = flag.String("python", "", "Python with the packages of requirements.txt; without it, nothing is measured")
	bin    = flag.String("bin", "", "absolute path of the windrowd to measure")
	rounds = flag.Int("rounds", 3, "rounds of each measure")
	only   = flag.String("only", "", "measure only these rows, such as group,chord")
)

// Options for Celery's worker. Its manual recommends prefetching 64 to 128 short tasks.
var (
	processes = fmt.Sprint("--prefetch-multiplier=64 --concurrency=", runtime.NumCPU())
	threads   = "--pool=threads --concurrency=500"
)

// The folders of the applications. Each has a script app.py, which runs Celery's worker or calls tasks.
const (
	workFolder   = "."
	digestFolder = "../digest"
)

// noBytecode keeps Python's caches out of these folders. Installed packages already have theirs.
const noBytecode = "PYTHONDONTWRITEBYTECODE=1"

// digestWarmUp is the warm-up function of the application in digestFolder.
const digestWarmUp = "tickets.warm:up"

// cleanUp is the time within which idle sandboxes have freed their memory. Hundreds of them would otherwise slow down Celery's turn.
const cleanUp = 12 * time.Second

// measure is a row of the table.
type measure struct {
	name, about string
	unit        string // with /s, more is better
	pool        string // the best one for Celery
	folder      string
	warmUp      string // the function that Windrow calls at the upload; empty for none
	// take returns the value of one round.
	take func(s system, name string) float64
}

var measures = []measure{
	{"compute", "eight functions that compute, geometric mean", "ms", processes, workFolder, "", printed},
	{"invoices", "tasks that render an invoice with Django, Jinja and Markdown", "/s", processes, workFolder, "", printed},
	{"digest", "CPU time of a Django task that writes a mail", "ms", processes, digestFolder, "", cpuPerTask},
	{"digest-warm", "the same with a warm-up function", "ms", processes, digestFolder, digestWarmUp, cpuPerTask},
	{"queries", "Django tasks with five queries", "/s", processes, workFolder, "", printed},
	{"request", "tasks with one quick HTTP request", "/s", processes, workFolder, "", printed},
	{"slow", "3,000 tasks that wait 0.5 s for HTTP", "/s", threads, workFolder, "", printed},
	{"group", "group of 1,000 empty tasks, until all results are there", "ms", processes, workFolder, "", printed},
	{"chord", "chord of 100 empty tasks", "ms", processes, workFolder, "", printed},
	{"submit", "submit empty tasks one by one", "/s", processes, workFolder, "", printed},
	{"wait", "submit an empty task and wait for its result", "ms", processes, workFolder, "", printed},
}

// system is a node, or a worker of Celery with its Redis, that has an application.
type system struct {
	call func(argument string) float64 // runs app.py, and returns the number that it prints
	pids []int
}

// printed lets the script take a measure.
func printed(s system, name string) float64 { return s.call(name) }

// cpuPerTask returns the CPU time of the whole system for one task, in milliseconds. On both systems, it leaves out the
// first tasks, for which processes start and connect.
func cpuPerTask(s system, _ string) float64 {
	s.call("10")
	before := testnode.UsageOf(s.pids...)
	tasks := s.call("200")
	return (testnode.UsageOf(s.pids...).CPU - before.CPU).Seconds() * 1000 / tasks
}

// table collects the values of all rounds.
type table struct{ rows []*row }

type row struct {
	about, unit     string
	windrow, celery []float64
}

func (t *table) add(about, unit string, windrow, celery float64) {
	at := slices.IndexFunc(t.rows, func(r *row) bool { return r.about == about })
	if at < 0 {
		at, t.rows = len(t.rows), append(t.rows, &row{about: about, unit: unit})
	}
	r := t.rows[at]
	r.windrow, r.celery = append(r.windrow, windrow), append(r.celery, celery)
}

// String returns the medians as a table in Markdown.
func (t *table) String() string {
	var text strings.Builder
	text.WriteString("| | Windrow | Celery | Windrow / Celery |\n| --- | --- | --- | --- |\n")
	for _, r := range t.rows {
		ours, theirs := median(r.windrow), median(r.celery)
		fmt.Fprintf(&text, "| %s | %.4g %s | %.4g %s | %.2f |\n", r.about, ours, r.unit, theirs, r.unit, ours/theirs)
	}
	return text.String()
}

// TestComparison runs the same Celery applications with Windrow and with Celery's workers. Both are called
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
	node, workers := startWindrow(t, db, api.URL), map[[2]string]system{}
	var results table
	for _, m := range measures {
		if *only != "" && !slices.Contains(strings.Split(*only, ","), m.name) {
			continue
		}
		ours := push(t, node, m)
		theirs, running := workers[[2]string{m.folder, m.pool}]
		if !running {
			theirs = startCelery(t, db, api.URL, m)
			workers[[2]string{m.folder, m.pool}] = theirs
		}
		for round := range *rounds {
			one := m.take(ours, m.name)
			memory := testnode.UsageOf(ours.pids...).Memory
			if m.pool == threads {
				<-time.After(cleanUp)
			}
			other := m.take(theirs, m.name)
			t.Logf("round %d: %s: %.4g and %.4g %s", round+1, m.name, one, other, m.unit)
			results.add(m.about, m.unit, one, other)
			if m.pool == threads {
				results.add("memory after these tasks", "MiB", float64(memory>>20), float64(testnode.UsageOf(theirs.pids...).Memory>>20))
			}
		}
	}
	t.Logf("medians of %d rounds:\n%s", *rounds, &results)
}

func median(v []float64) float64 {
	v = slices.Sorted(slices.Values(v))
	return v[len(v)/2]
}

// fill creates the tables that the tasks read.
func fill(t *testing.T, address string) {
	t.Helper()
	c, err := pgconn.Connect(t.Context(), address)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close(context.Background()) }()
	const customers = "CREATE TABLE customers AS SELECT id, 'customer ' || id AS name FROM generate_series(1, 10000) AS id; ALTER TABLE customers ADD PRIMARY KEY (id);"
	if _, err := c.Exec(t.Context(), customers+docs.Read(t, filepath.Join(digestFolder, "tables.sql"))).ReadAll(); err != nil {
		t.Fatal(err)
	}
}

func startCelery(t *testing.T, db *testservice.Server, api string, m measure) system {
	t.Helper()
	app := []byte(docs.Read(t, filepath.Join(m.folder, "app.py")))
	folder, err := filepath.Abs(m.folder)
	if err != nil {
		t.Fatal(err)
	}
	database := windrow.JSON(map[string]any{"HOST": db.Host, "PORT": db.Port, "USER": db.Login, "PASSWORD": db.Password, "NAME": db.Database,
		"OPTIONS": map[string]string{"sslmode": "verify-full", "sslrootcert": db.CAFile}})
	worker, err := Start(t.Context(), *python, app, "DATABASE="+string(database), "API="+api, "POOL="+m.pool, "PYTHONPATH="+folder, noBytecode)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(worker.Stop)
	return system{pids: worker.Pids(), call: func(argument string) float64 {
		values, err := worker.Values(argument)
		if err != nil || len(values) != 1 {
			t.Fatalf("celery printed %v: %v", values, err)
		}
		return values[0]
	}}
}

// startWindrow starts a node with the connections of the applications.
func startWindrow(t *testing.T, db *testservice.Server, api string) *testnode.Node {
	t.Helper()
	n := testnode.NewMeasured(t, *bin, "--egress-allow", "127.0.0.1")
	n.Launch()
	c := n.Client() // it retries until the node is ready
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
	return n
}

// push uploads the application of a measure.
func push(t *testing.T, n *testnode.Node, m measure) system {
	t.Helper()
	dir := t.TempDir()
	err := os.CopyFS(dir, os.DirFS(m.folder))
	if err == nil && m.warmUp != "" {
		err = os.WriteFile(filepath.Join(dir, "pyproject.toml"), fmt.Appendf(nil, "[tool.windrow]\nwarm-up = %q\n", m.warmUp), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	a, err := project.Build(t.Context(), dir, project.Options{Entry: "app:app"})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := n.Client().Modules.Push(t.Context(), "app", bytes.NewReader(a.Bytes)); err != nil {
		t.Fatal(err)
	}
	sdk, err := filepath.Abs("../../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	return system{pids: []int{n.Pid()}, call: func(measure string) float64 {
		cmd := exec.CommandContext(t.Context(), *python, "app.py", measure)
		cmd.Dir, cmd.Stderr = dir, os.Stderr
		cmd.Env = append(os.Environ(), "CELERY_LOADER=windrow.celery.Loader", "WINDROW_SERVER="+n.URL(), "PYTHONPATH="+sdk, noBytecode)
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("%s: %v", measure, err)
		}
		value, err := strconv.ParseFloat(strings.TrimSpace(string(out)), 64)
		if err != nil {
			t.Fatal(err)
		}
		return value
	}}
}
