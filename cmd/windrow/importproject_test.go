package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// TestImport_needsNoNode checks DAG files in a sandbox on this machine. It keeps
// compiled code in the user's cache, because compiling Python takes long.
func TestImport_needsNoNode(t *testing.T) {
	checkout.OnlyFull(t)                             // it compiles Python
	t.Setenv("WINDROW_SERVER", "http://127.0.0.1:1") // no server
	good := writeText(t, "good.py", "from airflow.sdk import dag, task\n\n@dag\ndef good():\n    @task\n    def one(): ...\n    one()\n\ngood()\n")
	bad := writeText(t, "bad.py", "from airflow import DAG\n1 / 0\n")
	cycle := writeText(t, "cycle.py", "from airflow.sdk import DAG, task\nwith DAG('cycle'):\n    a = task(print, task_id='a')()\n    a >> task(print)() >> a\n")
	for file, want := range map[string][]string{
		cycle: {"Change these first:\n  DAG cycle", "cycle.py:2: "}, // only the server's checks find it
		good:  {"These run as they are:\n  DAG good", "windrow push " + good},
		bad:   {"Change these first:", "bad.py:2: ZeroDivisionError"},
	} {
		o := invoke(t, "", "import", "airflow", file).Want(t, map[string]int{good: cli.ExitOK, bad: cli.ExitFailed, cycle: cli.ExitFailed}[file])
		for _, part := range want {
			if !strings.Contains(o.Stdout, part) {
				t.Errorf("the report about %s lacks %q:\n%s", file, part, o.Stdout)
			}
		}
	}
	invoke(t, "", "import", "celery", filepath.Dir(good)).Want(t, cli.ExitUsage).Says(t, "proj.celery:app")
}
