package python

import (
	"bytes"
	"context"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// dagsOfUsers are DAG files with what lies beside them.
var dagsOfUsers = map[string]string{
	"dags/sales.py": `
from airflow.decorators import dag, task
from airflow.operators.python import PythonOperator

@dag(schedule=None)
def sales_report():
    @task
    def orders():
        return [4, 8, 15]

    @task
    def price(order, factor):
        return order * factor

    def total(ti):
        return sum(ti.xcom_pull(task_ids="price"))

    price.partial(factor=2).expand(order=orders()) >> PythonOperator(task_id="total", python_callable=total)

sales_report()
`,
	"plugins/stages.py": "from airflow.sdk import Variable\nSTAGE = Variable.get('stage')",
	"sql/stage.sql":     "select 1",
	"dags/stage.py": `
from datetime import datetime
from airflow.sdk import DAG, task
from stages import STAGE

with DAG("stage", start_date=datetime.now(), max_active_runs=len(STAGE)):
    task(lambda: open("/opt/airflow/sql/stage.sql").read() + STAGE, task_id="total")()
`,
	"dags/.airflowignore": "retired\n",
	"dags/retired/old.py": "from airflow import DAG\nraise ValueError('this file must not be imported')\n",
	"dags/night/ab_test.py": `
from airflow import DAG
from airflow.operators.empty import EmptyOperator
from windrow import state

with DAG("nothing"):
    EmptyOperator(task_id="a") >> EmptyOperator(task_id="b")
`,
	"dags/shell.py": `
from airflow.providers.standard.operators.bash import BashOperator
from airflow.sdk import DAG, Asset, AssetAlias, task

with DAG("shell"):
    @task(outlets=[AssetAlias("report")])
    def publish(text, outlet_events):
        outlet_events[AssetAlias("report")].add(Asset("s3://reports/day"), extra={"text": text})

    @task
    def total(inlet_events):
        return inlet_events[Asset("s3://reports/day")][-1].extra["text"]

    lines = BashOperator(task_id="lines", bash_command="echo first; seq 3 | sort -r | head -n 1 && echo $DAY", env={"DAY": "{{ 1 + 1 }}nd"})
    publish(lines.output) >> total()
`,
}

// checkAirflow uploads a folder with Airflow's DAG files and runs its DAGs.
func checkAirflow(t *testing.T, c *windrow.Client) {
	t.Helper()
	packageCache(t, "dags") // skips the test without pip
	setStage := func(value string) {
		if _, err := c.Variables.Put(t.Context(), "stage", wire.VariableSettings{Value: []byte(`"` + value + `"`)}); err != nil {
			t.Fatal(err)
		}
	}
	setStage("one")
	if m, err := source.Push(t, c, "dags", "dags", dagsOfUsers); err != nil || len(m.ImportErrors) > 0 {
		t.Fatalf("got %+v, %v", m, err)
	}
	broken := maps.Clone(dagsOfUsers)
	broken["dags/sales.py"] += "1 / 0"
	m, err := source.Push(t, c, "dags", "dags", broken)
	if err != nil || len(m.ImportErrors) != 1 || !slices.Equal(m.ImportErrors[0].Kept, []string{"sales_report"}) {
		t.Fatalf("got %+v, %v", m, err)
	}
	setStage("three")
	if run := runDAG(t, c, "stage"); run.State != wire.RunFailed || run.Tasks["total"].Error.Type != "dag_changed" {
		t.Errorf("a run with an outdated definition: %+v", run)
	}
	setStage("two")
	for name, want := range map[string]string{"stage": `"select 1two"`, "sales_report": "54", "nothing": "", "shell": `"2nd"`} {
		run := runDAG(t, c, name)
		if run.State != wire.RunSuccess || want != "" && string(run.Tasks["total"].Result) != want {
			t.Errorf("%s: %+v, want the result %s", name, run, want)
		}
	}
}

func runDAG(t *testing.T, c *windrow.Client, name string) *wire.Run {
	t.Helper()
	run, err := startDAG(t.Context(), c, name)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// startDAG runs a DAG to its end.
func startDAG(ctx context.Context, c *windrow.Client, name string) (*wire.Run, error) {
	started, err := c.Workflows.Start(ctx, name, wire.WorkflowStart{Params: []byte(exampleParams[name]), LogicalDate: &wire.Time{Time: time.Now()}})
	if err != nil {
		return nil, err
	}
	return c.Runs.Wait(ctx, started.ID)
}

// exampleSites are the web services that Airflow's examples use. A server of the test answers
// instead.
var exampleSites = []string{"httpbingo.org", "api.example.com"}

// startExampleSites creates their connections.
func startExampleSites(t *testing.T, c *windrow.Client) {
	t.Helper()
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"origin": "203.0.113.7"}`) // a client that has left needs no answer
	}))
	t.Cleanup(web.Close)
	for _, name := range exampleSites {
		if _, err := c.Connections.Put(t.Context(), name, wire.ConnectionSettings{Type: "http", BaseURL: web.URL}); err != nil {
			t.Fatal(err)
		}
	}
	// One example reads an event that another one has caused.
	if _, err := c.Assets.PostEvent(t.Context(), "s3::output:1.txt", map[string]string{"hi": "bye"}); err != nil {
		t.Fatal(err)
	}
}

// exampleModule matches the modules of Airflow's folder that an example imports.
var exampleModule = regexp.MustCompile(`(?m)^from airflow\.example_dags\.([\w.]+) import`)

// exampleFolder copies an example to a folder of its own, with the files of Airflow's folder that it needs.
func exampleFolder(t *testing.T, file string) string {
	t.Helper()
	from, to := filepath.Dir(file), t.TempDir()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{filepath.Base(file): file}
	for _, m := range exampleModule.FindAllStringSubmatch(string(text), -1) {
		name := strings.ReplaceAll(m[1], ".", "/") + ".py"
		files["airflow/example_dags/"+name] = filepath.Join(from, name)
	}
	for _, folder := range []string{"sql/*", "*.ini"} {
		found, err := filepath.Glob(filepath.Join(from, folder))
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range found {
			files[filepath.Join(filepath.Dir(folder), filepath.Base(name))] = name
		}
	}
	for name, source := range files { // order: each file is copied alone
		content, err := os.ReadFile(source)
		if err == nil {
			err = os.MkdirAll(filepath.Dir(filepath.Join(to, name)), 0o755)
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(to, name), content, 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(to, filepath.Base(file))
}

// examplesThatFail lists those of Airflow's example DAGs that end as failed, as their
// documentation says.
var examplesThatFail = map[string]bool{"example_failed_dag": true}

// examplesRefused lists those whose upload fails, because Windrow has no counterpart for a part
// of them. docs/guides/airflow.md gives the reasons.
var examplesRefused = map[string]bool{
	"example_asset_partition": true, "example_asset_with_watchers": true, "example_kubernetes_executor": true, "tutorial_objectstorage": true,
}

// exampleParams has the parameters of those DAGs that do not run without.
var exampleParams = map[string]string{
	"example_params_ui_tutorial":              `{"required_field": "at least ten letters"}`,
	"example_passing_params_via_test_command": `{"foo": "bar"}`,
}

// TestAirflowExamples uploads each of Airflow's own example files unchanged, and runs its DAGs
// to their end. The variable AIRFLOW_EXAMPLES names the folder airflow/example_dags of the
// package apache-airflow-core.
func TestAirflowExamples(t *testing.T) {
	folder := os.Getenv("AIRFLOW_EXAMPLES")
	if folder == "" {
		t.Skip("run make airflow-examples")
	}
	files, err := filepath.Glob(filepath.Join(folder, "*.py"))
	if err != nil {
		t.Fatal(err)
	}
	c := testnode.Start(t, "--egress-allow", "127.0.0.0/8").Client()
	startExampleSites(t, c)
	replacePins(t, pandasOfImage)
	passed, total := 0, 0
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".py")
		if name == "__init__" {
			continue
		}
		total++
		if t.Run(name, func(t *testing.T) { runExample(t, c, file, name) }) && !examplesRefused[name] {
			passed++
		}
	}
	t.Logf("%d of %d files run unchanged", passed, total)
}

func runExample(t *testing.T, c *windrow.Client, file, name string) {
	a, err := project.Build(t.Context(), exampleFolder(t, file), project.Options{})
	if err != nil {
		t.Fatal(err)
	}
	m, _, err := c.Modules.Push(t.Context(), name, bytes.NewReader(a.Bytes))
	if examplesRefused[name] {
		if err == nil && len(m.ImportErrors) == 0 {
			t.Error("got no refusal: correct docs/guides/airflow.md")
		}
		return
	}
	if err != nil || len(m.ImportErrors) > 0 {
		t.Fatalf("got %+v, %v", m, err)
	}
	var runs sync.WaitGroup
	for _, w := range m.Workflows {
		runs.Go(func() {
			run, err := startDAG(t.Context(), c, w.Name)
			if want := examplesThatFail[w.Name]; err != nil || (run.State != wire.RunSuccess) != want {
				t.Errorf("%s: %+v, %v", w.Name, run, err)
			}
		})
	}
	runs.Wait()
	removeExample(t, c, name)
}

// removeExample deletes an example, so that its schedules and assets start no more runs. Those that they have
// started are cancelled.
func removeExample(t *testing.T, c *windrow.Client, name string) {
	t.Helper()
	var err error
	for range 10 {
		for run, listed := range c.Runs.List(t.Context(), windrow.RunFilter{States: []string{wire.RunQueued, wire.RunRunning}}) {
			if listed != nil {
				t.Fatal(listed)
			}
			_, _ = c.Runs.Cancel(t.Context(), run.ID) // it can have ended
			if _, err := c.Runs.Wait(t.Context(), run.ID); err != nil {
				t.Fatal(err)
			}
		}
		if err = c.Modules.Delete(t.Context(), name, 0); err == nil {
			return
		}
	}
	t.Error(err)
}
