package python

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/airflow"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testservice"
)

const (
	casesFolder    = "testdata/airflow"
	casesVariables = `{"stage": "prod", "batch": 100, "limits": {"rows": 5}}`
)

// casesEnvironment has variables of Airflow's processes. Windrow finds them in a Compose file.
var casesEnvironment = []string{"STAGE=production", "AIRFLOW_VAR_TARGET_SCHEMA=live", "AIRFLOW__CORE__MAX_ACTIVE_RUNS_PER_DAG=15", "SHOP_TOKEN=tea"}

// pandasOfImage lets the version of Airflow choose among the wheels of pandas, see replacePins.
const pandasOfImage = "\npandas\n"

// airflowVersions are those whose answers are recorded.
var airflowVersions = []string{"2.11", "3.3"}

// refusedCases has the DAGs of cases.py whose upload or run fails in Windrow, although they run in Airflow, with a part of the error.
// A version before the name limits that to this version.
var refusedCases = map[string]string{
	"password_as_data":        "AIRFLOW_CONN_API",
	"password_encoded":        "an encoded text",
	"password_in_file":        "contains the password",
	"password_in_sql":         "an SQL statement",
	"password_in_hook":        "an SQL statement",
	"files_with_state":        "another run",
	"files_many":              "another run",
	"files_by_variable":       "another run",
	"files_computed":          "another run",
	"files_unknown_path":      "another run",
	"files_nested":            "another run",
	"files_of_other_run":      "another run",
	"files_of_other_shell":    "another run",
	"files_listed":            "another run",
	"files_of_failure":        "a failed attempt",
	"files_in_parallel":       "a task beside",
	"bash_program":            "command not found",
	"bash_hidden_program":     "command not found",
	"process":                 "cannot start programs",
	"map_branch":              "cannot be expanded",
	"2.11 sql_without_commit": "was not committed",
	"2.11 map_group_rules":    "to all items",
	"3.3 map_group":           "has not chosen", // apache/airflow#46297
	"3.3 map_short_circuit":   "has not chosen",

	"files_beyond_one_key":        "another run",
	"password_by_socket":          "a message to a server",
	"password_by_copy2":           "an SQL statement",
	"password_by_copy3":           "an SQL statement",
	"password_by_many2":           "an SQL statement",
	"password_by_many3":           "an SQL statement",
	"2.11 autocommit_and_skip":    "was not committed",
	"2.11 autocommit_and_wait":    "was not committed",
	"2.11 autocommit_in_callback": "was not committed",
	"2.11 autocommit_by_option":   "was not committed",

	"caught_host":          "no connection",
	"caught_program":       "cannot start programs",
	"caught_password":      "AIRFLOW_CONN_API",
	"caught_database":      "template1",
	"compose_credential":   "SHOP_TOKEN",
	"shell_credential":     "SHOP_TOKEN",
	"shell_host":           "no connection",
	"shell_sed":            "in a replacement",
	"shell_date":           "unsupported time",
	"shell_printf":         "a part of the format",
	"shell_substitution":   "process substitution",
	"shell_unnamed_folder": "write the full path",
}

// answers has what happened in each DAG: a line with the states for each run, and the lines that its code has sent.
type answers map[string][]string

// witness is the HTTP API of the cases, and collects their notes.
type witness struct {
	*httptest.Server
	mu    sync.Mutex
	notes answers
}

func startWitness(t *testing.T) *witness {
	w, routes := &witness{notes: answers{}}, http.NewServeMux()
	routes.HandleFunc("POST /notes/{dag}", func(_ http.ResponseWriter, r *http.Request) {
		note, _ := io.ReadAll(r.Body) // a part of it differs, too
		w.mu.Lock()
		defer w.mu.Unlock()
		w.notes[r.PathValue("dag")] = append(w.notes[r.PathValue("dag")], string(note))
	})
	routes.HandleFunc("GET /items", func(out http.ResponseWriter, r *http.Request) {
		login, password, _ := r.BasicAuth()
		fmt.Fprintf(out, `{"items": [1, 2], "query": %q, "allowed": %t}`, r.URL.RawQuery, login == "ann" && password == "key123")
	})
	routes.HandleFunc("GET /tenant", func(out http.ResponseWriter, r *http.Request) {
		fmt.Fprint(out, r.Header.Values("X-Tenant"))
	})
	w.Server = httptest.NewServer(routes)
	t.Cleanup(w.Close)
	return w
}

// with returns the states of runs together with the notes.
func (w *witness) with(runs answers) answers {
	w.mu.Lock()
	defer w.mu.Unlock()
	for dag, states := range runs { // order: each DAG has its own lines
		runs[dag] = append(slices.Sorted(slices.Values(states)), slices.Sorted(slices.Values(w.notes[dag]))...)
	}
	return runs
}

func (w *witness) connection() string {
	return strings.Replace(w.URL, "//", "//ann:key123@", 1) + "?project=p1"
}

// connectionsWithExtras returns the connections that Windrow imports from Airflow's environment variables.
// Their database has its own server: Windrow refuses a login whose address, database and user match two connections.
func connectionsWithExtras(t *testing.T, w *witness) []string {
	t.Helper()
	db := testservice.Postgres(t)
	return []string{
		"AIRFLOW_CONN_TENANT=" + w.URL + "?X-Tenant=first",
		fmt.Sprintf("AIRFLOW_CONN_WITH_EXTRAS=postgres://%s:%s@%s/postgres?cursor=dictcursor&options=-c+search_path%%3Dsales", db.Login, db.Password, db.Addr()),
	}
}

func answersFile(version string) string {
	return filepath.Join(casesFolder, "airflow-"+version+".json")
}

// TestAirflowRecord writes the answers of the real Airflow. AIRFLOW_ENVIRONMENTS names a folder with a virtual environment for each version.
func TestAirflowRecord(t *testing.T) {
	environments := os.Getenv("AIRFLOW_ENVIRONMENTS")
	if environments == "" {
		t.Skip("run make airflow-record")
	}
	for _, version := range airflowVersions {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			w, db, home := startWitness(t), testservice.Postgres(t), t.TempDir()
			copyCases(t, filepath.Join(home, "dags"))
			states := filepath.Join(home, "states.json")
			record := exec.CommandContext(t.Context(), filepath.Join(environments, version, "bin", "python"), casesFolder+"/record.py", states, casesVariables)
			record.Env = append(os.Environ(), "AIRFLOW_HOME="+home, "AIRFLOW_VERSION="+version, "NOTES="+w.URL, "AIRFLOW__CORE__LOAD_EXAMPLES=False",
				"AIRFLOW__CORE__DAGBAG_IMPORT_TIMEOUT=0", "AIRFLOW_CONN_API="+w.connection(), "PYTHONPATH="+filepath.Join(home, "dags"),
				fmt.Sprintf("AIRFLOW_CONN_POSTGRES_DEFAULT=postgres://%s:%s@%s/postgres", db.Login, db.Password, db.Addr()))
			record.Env = slices.Concat(record.Env, casesEnvironment, connectionsWithExtras(t, w))
			if out, err := record.CombinedOutput(); err != nil {
				t.Fatalf("%v\n%s", err, out[max(0, len(out)-5000):])
			}
			all := answers{}
			if os.Getenv("AIRFLOW_CASES") != "" {
				all = readAnswers(t, answersFile(version))
			}
			maps.Copy(all, w.with(readAnswers(t, states)))
			text, err := json.MarshalIndent(all, "", "  ")
			if err := cmp.Or(err, os.WriteFile(answersFile(version), append(text, '\n'), 0o600)); err != nil {
				t.Fatal(err)
			}
		})
	}
}

func copyCases(t *testing.T, to string) {
	t.Helper()
	if err := os.CopyFS(to, os.DirFS(casesFolder+"/dags")); err != nil {
		t.Fatal(err)
	}
}

func readAnswers(t *testing.T, file string) (found answers) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err := cmp.Or(err, json.Unmarshal(text, &found)); err != nil {
		t.Fatal(err)
	}
	return found
}

// TestAirflowDifferences runs the cases, and compares what happens with the recorded answers of Airflow.
func TestAirflowDifferences(t *testing.T) {
	only, isWanted := os.LookupEnv("AIRFLOW_CASES")
	if !isWanted {
		t.Skip("run make airflow-differences")
	}
	for _, version := range airflowVersions {
		t.Run(version, func(t *testing.T) {
			w, c := startWitness(t), testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1").Client()
			replacePins(t, pandasOfImage)
			refused := pushCases(t, c, w, version)
			runCases(t, c, regexp.MustCompile(only))
			runs, errors := statesOfRuns(t, c)
			for _, e := range refused {
				runs[e.Workflow], errors[e.Workflow] = []string{"failed to upload"}, e.Message
			}
			want := readAnswers(t, answersFile(version))
			for dag, got := range w.with(runs) { // order: only that of messages
				if reason := cmp.Or(refusedCases[dag], refusedCases[version+" "+dag]); reason != "" {
					if !strings.HasPrefix(got[0], "failed") || !strings.Contains(errors[dag], reason) {
						t.Errorf("%s: got %q and the errors %s, want a failure with %q", dag, got, errors[dag], reason)
					}
				} else if !slices.Equal(got, want[dag]) {
					t.Errorf("%s\nAirflow: %s\nWindrow: %s%s", dag, onlyIn(want[dag], got), onlyIn(got, want[dag]), errors[dag])
				}
			}
			if only == "" && len(runs) != len(want) {
				t.Errorf("%d DAGs have run, but %d in Airflow", len(runs), len(want))
			}
		})
	}
}

func onlyIn(lines, others []string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return slices.Contains(others, line) }), "\n         ")
}

// pushCases uploads the cases, and returns the errors of those that are refused.
func pushCases(t *testing.T, c *windrow.Client, w *witness, version string) []wire.ImportError {
	t.Helper()
	db := testservice.Postgres(t)
	connect(t, c, "postgres_default", "postgres", db)
	putConnections(t, c, map[string]string{"api": fmt.Sprintf(`{"uri": %q}`, w.connection()), "notes": fmt.Sprintf(`{"base_url": %q}`, w.URL)})
	imported, err := airflow.Read([]byte(strings.Join(connectionsWithExtras(t, w), "\n")))
	for _, connection := range imported {
		_, failed := c.Connections.Put(t.Context(), connection.Name, connection.Settings)
		err = cmp.Or(err, failed)
	}
	var variables map[string]json.RawMessage
	err = cmp.Or(err, json.Unmarshal([]byte(casesVariables), &variables))
	for key, value := range variables { // order: each is set alone
		_, failed := c.Variables.Put(t.Context(), key, wire.VariableSettings{Value: value})
		err = cmp.Or(err, failed)
	}
	dir := filepath.Join(t.TempDir(), "dags")
	copyCases(t, dir)
	compose := fmt.Appendf(nil, "services: {worker: {image: 'apache/airflow', environment: [%s]}}", strings.Join(casesEnvironment, ", "))
	err = cmp.Or(err, os.WriteFile(filepath.Join(dir, "compose.yaml"), compose, 0o600))
	settings := fmt.Appendf(nil, "[tool.windrow.env]\nAIRFLOW_VERSION = %q\nNOTES = \"http://notes\"\n", version)
	if err := cmp.Or(err, os.WriteFile(filepath.Join(dir, "pyproject.toml"), settings, 0o600)); err != nil {
		t.Fatal(err)
	}
	archive := withPackages(t, dir, project.Options{CacheDir: packageCache(t, "cases")})
	m, _, err := c.Modules.Push(t.Context(), "cases", bytes.NewReader(archive.Bytes))
	if err != nil {
		t.Fatal(err)
	}
	return m.ImportErrors
}

// caseRun is a run that a case asks for in its description.
type caseRun struct {
	DAG       string
	Date, Due *wire.Time
	Conf      json.RawMessage
}

// runCases runs the cases whose names match, and waits for all that they cause.
func runCases(t *testing.T, c *windrow.Client, only *regexp.Regexp) {
	t.Helper()
	var cases sync.WaitGroup
	places := make(chan struct{}, 2) // sensors with short timeouts must not wait for a slot
	for w, err := range c.Workflows.List(t.Context()) {
		var runs []caseRun
		if err := cmp.Or(err, json.Unmarshal([]byte(w.Description), &runs)); err != nil {
			t.Fatal(err)
		}
		if !only.MatchString(w.Name) {
			continue
		}
		places <- struct{}{}
		cases.Go(func() {
			defer func() { <-places }()
			for _, run := range runs {
				if err := run.finish(t, c); err != nil {
					t.Errorf("%s: %v", w.Name, err)
				}
			}
		})
	}
	cases.Wait()
	testnode.Poll(t, "the end of callbacks and triggered runs", func() error {
		for task, err := range c.Tasks.List(t.Context(), windrow.TaskFilter{States: []string{"pending", "received", "started", "retry"}}) {
			return cmp.Or(err, fmt.Errorf("%s has not ended", task.Task))
		}
		return nil
	})
}

func (r caseRun) finish(t *testing.T, c *windrow.Client) error {
	if r.Due == nil {
		started, err := c.Workflows.Start(t.Context(), r.DAG, wire.WorkflowStart{Params: r.Conf, LogicalDate: r.Date})
		if err == nil {
			_, err = c.Runs.Wait(t.Context(), started.ID)
		}
		return err
	}
	if _, err := c.Backfills.Start(t.Context(), r.DAG, wire.BackfillStart{Start: *r.Due, End: *r.Due, Params: r.Conf}); err != nil {
		return err
	}
	for t.Context().Err() == nil {
		for run, err := range c.Runs.List(t.Context(), windrow.RunFilter{Workflow: r.DAG}) {
			if err == nil && run.LogicalDate.Equal(r.Due.Time) {
				_, err = c.Runs.Wait(t.Context(), run.ID)
			} else if err == nil {
				continue
			}
			return err
		}
	}
	return t.Context().Err()
}

// statesOfRuns returns the states of all runs in Airflow's words, and the errors of each DAG.
func statesOfRuns(t *testing.T, c *windrow.Client) (answers, map[string]string) {
	t.Helper()
	found, errors := answers{}, map[string]string{}
	for listed, err := range c.Runs.List(t.Context(), windrow.RunFilter{Kind: "workflow"}) {
		run, failed := c.Runs.Get(t.Context(), listed.ID)
		if err := cmp.Or(err, failed); err != nil {
			t.Fatal(err)
		}
		var tasks []string
		for _, step := range slices.Sorted(maps.Keys(run.Tasks)) {
			task := run.Tasks[step]
			state := strings.Replace(task.State, "failure", "failed", 1)
			if task.Error != nil && (task.Error.Type == "upstream_failed" || strings.Contains(task.Error.Message, "failed: upstream_failed:")) {
				state = "upstream_failed" // as in record.py, a map has the state of its items
			} else if task.Error != nil && state == "failed" {
				errors[run.Workflow] += fmt.Sprintf("\n  %s: %s: %s", step, task.Error.Type, task.Error.Message)
				if testing.Verbose() {
					errors[run.Workflow] += "\n" + task.Error.Trace
				}
			}
			isOutOfDates := task.Error != nil && strings.Contains(task.Error.Message, "start_date and the end_date") // Airflow's run lacks the task
			if !strings.Contains(step, "---") && !task.Callback && !isOutOfDates {
				tasks = append(tasks, strings.ReplaceAll(strings.TrimPrefix(step, "_"), "--", ".")+"="+state)
			}
		}
		slices.Sort(tasks)
		found[run.Workflow] = append(found[run.Workflow], strings.TrimSpace(run.State+": "+strings.Join(tasks, " ")))
	}
	return found, errors
}
