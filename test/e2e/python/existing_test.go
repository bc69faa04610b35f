package python

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/docs"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// probeCase is code whose errors are caught. want is the start of its result, or of the attempt's failure.
type probeCase struct{ code, want string }

// fileProbes have the same outcome in Celery and in Airflow.
var fileProbes = []probeCase{
	{`os.listdir("/srv/inbox")`, "local_file"},
	{`os.path.exists("/home/pi/ready")`, "local_file"},
	{`list(os.walk("inbox"))`, "local_file"},
	{`glob.glob("uploads/*.csv")`, "local_file"},
	{`list(Path("uploads").rglob("*.csv"))`, "local_file"},
	{`os.makedirs("inbox", exist_ok=True) or os.listdir("inbox")`, "local_file"},
	{`Path("rates/new.txt").read_text()`, "local_file"},
	{`gzip.open("orders.gz")`, "local_file"},
	{`Path("maintenance.flag").exists()`, "local_file"},
	{`count_visit("shop.db")`, "local_file"},
	{`count_visit(":memory:")`, "1"},
	{`glob.glob("*/tax.txt"), os.listdir("rates")`, "(['rates/tax.txt'], ['tax.txt'])"},
	{`glob.glob("overrides/*"), os.path.exists("/tmp/absent")`, "([], False)"},
	{`use_scratch_folder()`, "False"},
}

var celeryProbes = []probeCase{
	{`count_visit("prepared.db")`, "local_file"},
	{`sqlite3.connect("prepared.db").execute("select n from visits").fetchone()`, "(1,)"},
	{`use_thread_pool()`, "3"},
	{`use_locks()`, "(False, True)"},
	{`multiprocessing.Lock().release()`, "caught ValueError"},
	{`multiprocessing.Value("i", 3).value`, "3"},
	{`(queue := multiprocessing.Queue()).put(3) or queue.get()`, "3"},
	{`concurrent.futures.ThreadPoolExecutor(os.cpu_count() - 1).submit(abs, -3).result()`, "3"},
	{`concurrent.futures.ProcessPoolExecutor().submit(abs, -3).result()`, "command_not_found"},
	{`multiprocessing.Pool(2)`, "command_not_found"},
	{`asyncio.get_event_loop().run_until_complete(asyncio.sleep(0, "sent"))`, "'sent'"},
	{`metrics.incr("orders"), statsd.StatsClient().incr("orders")`, "(None, None)"},
	{`socket.socket(type=socket.SOCK_DGRAM).sendto(b"abc", ("localhost", 8125))`, "3"},
	{`socket.socket(type=socket.SOCK_DGRAM).getsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF) >= 0`, "True"},
	{`logging.handlers.SysLogHandler().emit(logging.makeLogRecord({}))`, "None"},
	{`statsd.StatsClient("other.example").incr("orders")`, "no_connection"},
	{`len(sentry_sdk.capture_message("hello"))`, "32"},
	{`bool(probe.delay("1").id)`, "True"},
}

var shellProbes = []probeCase{
	{`ls /srv/inbox || true`, "local_file"},
	{`for f in /srv/inbox/*.csv; do echo $f; done`, "local_file"},
	{`mkdir -p /work/a; echo a > /work/a/b; cat /work/a/*; rm -r /work`, "a"},
}

const probeDAGs = `
from airflow.sdk import DAG, task
from probes import evaluate

with DAG("probe_python"):
    task(lambda params=None: evaluate(params["code"]), task_id="probe")()

with DAG("probe_shell"):
    task.bash(lambda params=None: params["code"], task_id="probe")()
`

// checkExistingCode verifies that code for other machines gets the value that it has there, or fails.
func checkExistingCode(t *testing.T, c *windrow.Client) {
	const folder = "testdata/existing/"
	dir, entry := project.CeleryApp(folder + "jobs")
	archive := withPackages(t, dir, project.Options{Entry: entry, CacheDir: packageCache(t, "existing")})
	m, _, err := c.Modules.Push(t.Context(), "existing", bytes.NewReader(archive.Bytes))
	if err != nil {
		t.Fatal(err)
	}
	expect(t, m.Warnings, "SHOP_WEBHOOK")
	expect(t, m.Warnings, "if other processes add files to this folder")
	inCelery := func(code string) string { return answer(t, c, "jobs.probe", code) }
	checkProbes(t, fileProbes, inCelery)
	checkProbes(t, celeryProbes, inCelery)

	files := map[string]string{"dags/probe.py": probeDAGs}
	for _, name := range []string{"probes.py", "pyproject.toml", "rates/tax.txt", "uploads/.gitkeep"} {
		files[name] = docs.Read(t, folder+name)
	}
	if m, err := source.Push(t, c, "probes", ".", files); err != nil || len(m.ImportErrors) > 0 {
		t.Fatalf("got %+v, %v", m, err)
	}
	checkProbes(t, fileProbes, func(code string) string { return probeInDAG(t, c, "probe_python", code) })
	checkProbes(t, shellProbes, func(code string) string { return probeInDAG(t, c, "probe_shell", code) })
}

func checkProbes(t *testing.T, probes []probeCase, run func(code string) string) {
	t.Helper()
	for _, p := range probes {
		if got := run(p.code); !strings.HasPrefix(got, p.want) {
			t.Errorf("%s: got %q, want %q", p.code, got, p.want)
		}
	}
}

func probeInDAG(t *testing.T, c *windrow.Client, dag, code string) (result string) {
	started, err := c.Workflows.Start(t.Context(), dag, wire.WorkflowStart{Params: windrow.JSON(map[string]string{"code": code})})
	if err != nil {
		t.Fatal(err)
	}
	run, err := c.Runs.Wait(t.Context(), started.ID)
	if err != nil {
		t.Fatal(err)
	}
	step := run.Tasks["probe"]
	if step.Error != nil {
		return step.Error.Type + ": " + step.Error.Message
	}
	if err := json.Unmarshal(step.Result, &result); err != nil {
		t.Fatal(err)
	}
	return result
}
