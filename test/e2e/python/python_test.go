package python

import (
	"errors"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

const shopInPython = `
import helpers
from windrow import task, workflow

SPACE = bytearray(80 << 20)  # what the import uses does not count towards an attempt's limit

@task
def orders(count: int) -> list[dict]:
    """Lists orders."""
    return [{"item": "tea", "count": n} for n in range(1, count + 1)]

@task
def price(order: dict) -> float:
    return helpers.PRICES[order["item"]] * order["count"]

@task
def total(prices: list[float]) -> float:
    return sum(prices)

@workflow(schedule="0 3 * * *")
def shop(count: int = 3):
    total(price.map(orders(count)))
`

// TestPython tests all that needs the Python runtime on one node, because compiling it takes
// seconds.
func TestPython(t *testing.T) {
	checkout.NeedsMake(t)
	n := testnode.Start(t, "--secrets-key-file", testnode.SecretsKey(t), "--egress-allow", "127.0.0.1")
	c := n.Client()
	files := map[string]string{"job.py": shopInPython, "helpers.py": "PRICES = {'tea': 4.5}\n"}
	m, err := source.Push(t, c, "job", "job.py", files)
	if err != nil {
		t.Fatal(err)
	}
	if m.Kind != "script" || m.Language != "python" || len(m.Tasks) != 3 || m.Tasks[0].Description != "Lists orders." || len(m.Workflows) != 1 {
		t.Errorf("got %+v", m)
	}
	started, err := c.Workflows.Start(t.Context(), "shop", wire.WorkflowStart{Params: []byte(`{"count":4}`)})
	if err != nil {
		t.Fatal(err)
	}
	if run, err := c.Runs.Wait(t.Context(), started.ID); err != nil || string(run.Result) != "45" && string(run.Result) != "45.0" {
		t.Errorf("the run ended with %+v, %v", run, err)
	}
	task, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "job.price", Input: []byte(`{"item":"coffee","count":1}`)})
	if err != nil || task.Error == nil || task.Error.Type != "KeyError" || !strings.Contains(task.Error.Trace, "job.py") {
		t.Errorf("an unknown item gives %+v, %v", task.Error, err)
	}
	if _, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "job.orders", Input: []byte(`{"count":"many"}`)}); err == nil || !strings.Contains(err.Error(), "count") {
		t.Errorf("a wrong argument gives %v", err)
	}

	// An exception during the import refuses the upload, and the version before stays.
	files["helpers.py"] = "PRICES = {}['none']\n"
	_, err = source.Push(t, c, "job", "job.py", files)
	refused, ok := errors.AsType[*windrow.APIError](err)
	if !ok || refused.Code != "invalid_module" || !strings.HasPrefix(refused.Detail, "KeyError: 'none'\n") || !strings.Contains(refused.Detail, `File "helpers.py", line 1`) {
		t.Errorf("an import error gives %v", err)
	}
	if now, err := c.Modules.Get(t.Context(), "job", 0); err != nil || now.Version != m.Version {
		t.Errorf("after it, the module is %+v, %v", now, err)
	}
	t.Run("SDK", func(t *testing.T) { checkPythonSDK(t, c) })
	t.Run("Airflow", func(t *testing.T) { checkAirflow(t, c) })
	t.Run("capabilities", func(t *testing.T) { checkCapabilitiesOfDAGs(t, c) })
	t.Run("built-in", func(t *testing.T) { checkBuiltinTasks(t, c) })
	t.Run("files", func(t *testing.T) { checkSharedFiles(t, c) })
	t.Run("waits", func(t *testing.T) { checkWaits(t, c) })
	t.Run("pydantic", func(t *testing.T) { checkPydantic(t, c) })
	t.Run("profile", func(t *testing.T) { checkProfile(t, n) })
	t.Run("nightly", func(t *testing.T) { checkNightlyPipeline(t, n) }) // it kills the node
	for name, check := range map[string]func(*testing.T){               // order: they run in parallel
		"bookshop": func(t *testing.T) { checkBookshop(t, n) },
		"Celery":   func(t *testing.T) { checkCelery(t, n) },
		"existing": func(t *testing.T) { checkExistingCode(t, c) },
		"Django":   func(t *testing.T) { checkDjango(t, c) },
		"accounts": func(t *testing.T) { checkAsyncSessions(t, c) },
		"preload":  func(t *testing.T) { checkPreloading(t, n) },
		"guide": func(t *testing.T) {
			docs.Check(t, n, "docs/guides/python.md", "# Tasks in Python", "## Arguments and results")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			check(t)
		})
	}
}
