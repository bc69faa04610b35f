package project

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestBuild_namesDAGFilesThatItLeavesOut(t *testing.T) {
	dir := write(t, map[string]string{
		"sales.py": dag, "ab_test.py": dag, ".airflowignore": "old", "old/retired.py": dag, "eu/.airflowignore": "", ".gitignore": "made.py\n.airflowignore",
		"made.py": dag, "test_sales.py": dag + "import pytest", "tests/a.py": dag, ".drafts/b.py": dag, ".venv/pyvenv.cfg": "", ".venv/c.py": dag,
		"eu/daily.py": dag,
	})
	if out, err := exec.Command("git", "init", "-q", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	var notes []string
	a, err := Build(t.Context(), dir, Options{Progress: func(line string) { notes = append(notes, line) }})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := names(a), ".airflowignore ab_test.py eu/.airflowignore eu/daily.py old/retired.py sales.py"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if len(notes) != 1 || !strings.HasSuffix(notes[0], ": .drafts/b.py, made.py, test_sales.py, tests/a.py") {
		t.Errorf("got the notes %q", notes)
	}
}

func TestWithAirflowPackages_addsWhatDAGFilesNeed(t *testing.T) {
	for name, x := range map[string]struct {
		text         string
		listed, want []string
	}{
		"no DAG file": {text: "import httpx2"},
		"packages of Airflow": {text: "from airflow.sdk import DAG\nimport httpx2\nsql = '{{ ds }}'", listed: []string{"Jinja2==3.1"},
			want: []string{"Jinja2==3.1", "httpx2"}},
		"times in templates": {text: "from airflow import DAG\nsql = '{{ logical_date.add(days=1) }}'", want: []string{"jinja2", "pendulum"}},
		"times in functions": {text: "from airflow import DAG\nday = logical_date.subtract(days=1).format('YYYYMMDD')", want: []string{"pendulum"}},
		"other methods":      {text: "from airflow import DAG\nseen.add(day)\n'{:>5}'.format(1)"},
		"a function with an environment of its own": {
			text:   "from airflow.sdk import task\n@task.virtualenv(requirements=[\n    'tea>=2', \"cup\",\n    'Pot_A'], python_version='3.13')",
			listed: []string{"pot-a==1"}, want: []string{"pot-a==1", "tea>=2", "cup"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "dag.py")
			if err := os.WriteFile(file, []byte(x.text), 0o600); err != nil {
				t.Fatal(err)
			}
			got := withAirflowPackages(requirements{lines: x.listed}, map[string]string{"dag.py": file})
			always := func(line string) bool { return slices.Contains(airflowNeeds, line) }
			if !slices.Equal(slices.DeleteFunc(got.lines, always), slices.DeleteFunc(x.want, always)) {
				t.Errorf("got %q, want %q", got.lines, x.want)
			}
		})
	}
}
