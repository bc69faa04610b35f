package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/clitest"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// shop is a node with versions of the module shop. Each has a label, whose length changes its digest. The task list returns the list of its
// version. Other tasks return the label, but fail for the input 0 in the version "bad".
type shop struct {
	t      *testing.T
	node   *inprocess.Node
	client *windrow.Client
	file   string

	mu      sync.Mutex
	labels  map[string]string // by digest
	paid    []string          // labels and inputs of the successful tasks
	timeout time.Duration     // of the last of them
}

func newShop(t *testing.T) *shop {
	s := &shop{t: t, file: filepath.Join(t.TempDir(), "shop.wasm"), labels: map[string]string{}}
	n := inprocess.New(t).UseScript(s.run)
	n.Start()
	t.Setenv("WINDROW_SERVER", n.URL())
	s.node, s.client = n, n.Client()
	return s
}

func (s *shop) run(_ context.Context, a *host.Attempt) queue.Outcome {
	s.mu.Lock()
	defer s.mu.Unlock()
	var call struct{ Input json.RawMessage }
	_ = json.Unmarshal(a.Input, &call)
	switch label := s.labels[a.Module.Digest]; {
	case call.Input == nil:
		return queue.Outcome{OK: true, Result: []byte(map[bool]string{true: "[1,0,2]", false: "[2,3,1]"}[label == "bad"])}
	case label == "bad" && call.Input[0] == '0':
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrFatal, Message: "no"}}
	default:
		s.paid, s.timeout = append(s.paid, label+string(call.Input)), a.Timeout
		return queue.Outcome{OK: true, Result: fmt.Appendf(nil, `"%s%s"`, label, call.Input)}
	}
}

func (s *shop) push(label, manifest string, flags ...string) clitest.Outcome {
	s.t.Helper()
	code := inprocess.Module(manifest + strings.Repeat(" ", len(label)))
	s.mu.Lock()
	s.labels[fmt.Sprintf("sha256:%x", sha256.Sum256(code))] = label
	s.mu.Unlock()
	if err := os.WriteFile(s.file, code, 0o600); err != nil {
		s.t.Fatal(err)
	}
	return invoke(s.t, "", append([]string{"push", s.file}, flags...)...).Want(s.t, cli.ExitOK)
}

// do runs a command that succeeds, and checks that its output contains all parts.
func (s *shop) do(line string, parts ...string) string {
	s.t.Helper()
	o := invoke(s.t, "", strings.Fields(line)...).Want(s.t, cli.ExitOK)
	clitest.Outcome{Stderr: o.Stdout + o.Stderr}.Says(s.t, parts...)
	return strings.TrimSpace(o.Stdout)
}

func (s *shop) failedTask() string {
	s.t.Helper()
	id := s.do("task submit shop.pay --input 0")
	invoke(s.t, "", "task", "wait", id).Want(s.t, cli.ExitFailed)
	return id
}

func TestRetry_takesTheCurrentVersion(t *testing.T) {
	s := newShop(t)
	s.push("bad", `"tasks":[{"name":"pay","defaults":{"timeout":"1m"}}]`)
	first, second, third := s.failedTask(), s.failedTask(), s.failedTask()
	s.push("good", `"tasks":[{"name":"pay","defaults":{"timeout":"1h"}}]`)

	s.do("task retry "+first, "in version 2 of shop")
	s.do("task retry --version 1 "+second, "in version 1 of shop")
	old, err := s.client.Tasks.Get(t.Context(), first)
	if err != nil {
		t.Fatal(err)
	}
	s.do("task wait "+old.RetriedAs, "good0")
	s.mu.Lock()
	if s.timeout != time.Hour {
		t.Errorf("the retry had the timeout %s", s.timeout)
	}
	s.mu.Unlock()

	s.push("renamed", `"tasks":[{"name":"transfer"}]`)
	invoke(t, "", "task", "retry", third).Want(t, cli.ExitNotFound).Says(t, "version 3 of module shop has no task pay", "set version to 1")
}

func TestClear_takesTheCurrentVersionAndKeepsPaidItems(t *testing.T) {
	s := newShop(t)
	const manifest = `"tasks":[{"name":"list"},{"name":"pay"}],"workflows":[
		{"name":"ended","tasks":{"list":{"task":".list"},"pay":{"map":{"over":"${tasks.list.result}","do":{"task":".pay"}}}}},
		{"name":"open","tasks":{"gate":{"signal":{"name":"go"}},"pay":{"task":".pay","input":0}}}]`
	s.push("bad", manifest)
	ended, open := s.do("workflow run ended"), s.do("workflow run open")
	invoke(t, "", "run", "wait", ended).Want(t, cli.ExitFailed)
	step := func() string {
		node, err := s.client.Steps.Get(t.Context(), open, "pay")
		if err != nil {
			t.Fatal(err)
		}
		return node.TaskID
	}
	invoke(t, "", "task", "wait", step()).Want(t, cli.ExitFailed)
	s.push("good", strings.Replace(manifest, `"input":0`, `"input":5`, 1))

	invoke(t, "", "run", "retry", ended, "pay", "--item", "3").Says(t, "there is no item 3: use 0 to 2")
	s.do("run retry "+ended+" list", "in version 2 of shop")
	if run, err := s.client.Runs.Wait(t.Context(), ended); err != nil || !strings.Contains(string(run.Result), `["bad2","good3","bad1"]`) {
		t.Errorf("after the repair: %+v, %v", run, err)
	}
	s.mu.Lock()
	slices.Sort(s.paid)
	if !slices.Equal(s.paid, []string{"bad1", "bad2", "good3"}) {
		t.Errorf("paid %v", s.paid)
	}
	s.mu.Unlock()

	s.do("task retry --version 1 "+step(), "in version 1 of shop")
	invoke(t, "", "task", "wait", step()).Want(t, cli.ExitFailed)
	s.do("task retry "+step(), "in version 2 of shop", "the workflow has changed")
	s.do("task wait "+step(), "good0")
	s.do("module show shop", "unfinished tasks or runs")
	s.node.Stop() // the run must load its new code
	s.node.Start()
	s.do("module delete shop --version 1")
}

func TestRollback_restoresWorkflowsAndSchedules(t *testing.T) {
	s := newShop(t)
	s.push("old", `"tasks":[{"name":"old"},{"name":"pay","params":{"type":"object","properties":{"n":{"type":"integer"}}}}],
		"workflows":[{"name":"back","tasks":{"a":{"task":".old","input":1}}}],"schedules":[{"name":"nightly","cron":"0 1 1 1 *","task":".old"}]`)
	s.do("schedule set foreign shop.old --every 1000h")
	waiting := s.do("task submit shop.pay --kwarg n=1 --countdown 1000h")
	const next = `"tasks":[{"name":"new","capabilities":["connection:db"]},{"name":"pay","params":{"type":"object","properties":{"n":{"type":"string"}}}}],
		"workflows":[{"name":"back","tasks":{"a":{"task":".new","input":1}}},{"name":"extra","tasks":{"a":{"task":".new"}}}]`

	clitest.Outcome{Stderr: s.push("new", next, "--dry-run").Stdout}.Says(t, "shop would replace version 1", "added task shop.new", "removed task shop.old",
		`parameter n.type: "integer" → "string"`, "could not take 1 waiting call, such as "+waiting, `tasks.a.task: "shop.old" → "shop.new"`,
		"added workflow extra", "removed schedule nightly", "missing connection db", "broken schedule foreign")
	invoke(t, "", "rollback", "shop").Want(t, cli.ExitUsage).Says(t, "no version before 1")
	s.push("new", next).Says(t, "no longer has: nightly\n", "connection db does not exist", "schedule foreign calls shop.old")

	invoke(t, "", "module", "delete", "shop", "--version", "2").Says(t, "windrow rollback shop")
	s.do("rollback shop", "version 3, with the code of version 1", "added schedule nightly", "removed workflow extra")
	s.do("workflow run back --wait", "old1")
	s.do("schedule show nightly")
	s.do("rollback shop --to 1", "already")
	invoke(t, "", "rollback", "shop").Want(t, cli.ExitUsage).Says(t, "no version before 1")
	s.do("module show shop", "rollback to 1")
}

func TestRollback_namesCommandsThatListWorkWithItsCode(t *testing.T) {
	s := newShop(t)
	const manifest = `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{"ask":{"approve":{}},"pay":{"task":".pay","after":["ask"]}}},
		{"name":"each","tasks":{"ask":{"approve":{}},"pay":{"map":{"over":[1],"do":{"task":".pay"}},"after":["ask"]}}}]`
	code := map[string]string{} // by id
	for i, label := range []string{"good", "bad"} {
		s.push(label, manifest)
		for _, start := range []string{"workflow run bill", "workflow run each", "task submit shop.pay --countdown 1000h"} {
			code[s.do(start)] = fmt.Sprintf(" shop@%d ", i+1)
		}
		task, run := s.do("task submit shop.pay"), s.do("workflow run each")
		s.do("task wait " + task)
		code[task] = fmt.Sprintf(" shop@%d ", i+1)
		s.do("run mark " + run + " ask success")
		s.do("run show --wait 1m "+run, fmt.Sprintf(" shop@%d\n", i+1))
	}
	run := s.do("workflow run bill")
	rollback := invoke(t, "", "rollback", "shop")
	rollback.Says(t, "those with shop@2 ")
	var listed clitest.Outcome
	for line := range strings.Lines(rollback.Stderr) {
		if _, command, ok := strings.Cut(line, ": windrow "); ok {
			listed.Stderr += strings.Join(strings.Fields(s.do(command)), " ")
		}
	}
	for id, version := range code {
		want := version == " shop@2 " || strings.HasSuffix(id, "00000000") // runs of all versions are listed
		if strings.Contains(listed.Stderr, version+id) != want {
			t.Errorf("%s%s: want listed = %t in\n%s", version, id, want, listed.Stderr)
		}
	}
	s.do("run show "+run, "version 1 of its definition", " shop@2\n")
	s.do("run retry " + run + " --all")
	s.do("run show "+run, " shop@3\n")
}

func TestPush_recordsTheCommit(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("needs git: apt-get install git")
	}
	s := newShop(t)
	s.push("old", `"tasks":[{"name":"pay"}]`)
	for _, line := range []string{"init -q", "add .", "-c user.name=Ada -c user.email=ada@example.com -c commit.gpgsign=false commit -qm Charge"} {
		git := exec.Command("git", strings.Fields(line)...)
		git.Dir = filepath.Dir(s.file)
		if out, err := git.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", line, err, out)
		}
	}
	for name, text := range map[string]string{"config": "[filter \"x\"]\nclean = touch ran; cat\n", "info/attributes": "* filter=x\n"} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(s.file), ".git", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s.push("old", `"tasks":[{"name":"pay"}]`) // writes the same file again, so that git must read it
	if c := loader.CommitOf(t.Context(), s.file); c == nil || c.Modified {
		t.Errorf("a clean checkout: %+v", c)
	}
	s.push("newer", `"tasks":[{"name":"pay"}]`)
	s.do("module show shop", "+changes (Ada) Charge")
	if loader.HasFile(filepath.Dir(s.file), "ran") {
		t.Error("git ran a program of the repository")
	}
}

func TestDebug_stopsWhereTheTaskFails(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs Python: apt-get install python3")
	}
	sdk, err := filepath.Abs("../../sdk/python")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PYTHONPATH", sdk)
	s := newShop(t)
	s.push("bad", `"tasks":[{"name":"pay"}]`)
	s.do("variable set total 4711")
	dir := t.TempDir()
	bank := httptest.NewServer(http.NotFoundHandler())
	defer bank.Close()
	s.do("connection set bank " + bank.URL)
	s.do("connection set crm http://ann:hidden-word@127.0.0.1:1")
	s.do("connection set db postgresql://ann:hidden-word@127.0.0.1:1/shop")
	s.do("connection set open postgresql://bob@127.0.0.1:1/shop")
	const code = `from windrow import connection, http, task, variable
USER = connection("open").user
@task(connections=["bank", "crm", "db", "open"], secrets=["key"])
def pay(n: int):
    total, answer = variable("total"), http("bank").get("/")
    answer.raise_for_status()
`
	if err := os.CopyFS(dir, fstest.MapFS{"pyproject.toml": {Data: []byte("[project]\nname = 'shop'")}, "src/shop/tasks.py": {Data: []byte(code)}}); err != nil {
		t.Fatal(err)
	}
	o := invoke(t, "p total, n, answer.status_code, USER\ncontinue\n", "task", "replay", s.failedTask(), "--live", dir, "--python", "python3 -B").Want(t, cli.ExitFailed)
	clitest.Outcome{Stderr: o.Stdout + o.Stderr}.Says(t, "(Pdb) (4711, 0, 404, 'bob')", "set WINDROW_HEADERS_CRM", "set WINDROW_SECRET_KEY",
		"set WINDROW_CONNECTION_DB to its URL, such as postgres://ann:PASSWORD@127.0.0.1:1/shop")
}

func TestPush_doesNotReportTheHostsOfAProjectAsMissing(t *testing.T) {
	o := newShop(t).push("old", `"tasks":[{"name":"proj.pay","full_name":true,"capabilities":["connection:db.example.com"]}]`)
	if strings.Contains(o.Stderr, "does not exist") {
		t.Error(o.Stderr)
	}
}

func TestRetry_dryRunReportsWhatTheRetryDoes(t *testing.T) {
	s := newShop(t)
	const manifest = `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","schedule":"0 1 1 1 *","tasks":{"pay":{"task":".pay","input":0}}}]`
	s.push("bad", manifest)
	runs := []string{s.do("workflow run bill"), s.do("workflow run bill")}
	s.push("good", strings.Replace(manifest, "0 1 1", "0 2 1", 1))
	for _, run := range runs {
		s.do("run show --wait 1m " + run)
	}
	if o := invoke(t, "", "run", "retry", runs[0], "--dry-run"); o.Stderr != "" {
		t.Errorf("only the schedule has changed, but: %s", o.Stderr)
	}
	invoke(t, "", "run", "retry", runs[0], "--dry-run", "--version", "9").Want(t, cli.ExitNotFound)
	s.do("run retry --future --dry-run "+runs[0], "and 1 other run: pay, in version 2 of shop")
	s.do("run retry --future "+runs[0], "and 1 other run: pay, in version 2 of shop")
}

func TestCopy_keepsTheOtherParameters(t *testing.T) {
	s := newShop(t)
	s.push("v", `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{"pay":{"task":".pay","input":"${params.a + params.b}"}},
		"params":{"properties":{"a":{"type":"integer","default":1},"b":{"type":"integer","default":1}}}}]`)
	s.do("workflow run bill --wait --param b=5 --copy "+s.do("workflow run bill --param a=20"), "v25")
}

func TestFlags_withoutEffectAreRefused(t *testing.T) {
	for line, advice := range map[string]string{
		"dev --arg 1":                            "--task",
		"task delete --until 1h --queue=":        "is empty",
		"workflow run w --param a=1 --param a=2": "twice",
		"workflow run w --param a=['b']":         "not valid JSON",
		"dev . -- x":                             "--task",
		"run retry --alone " + clitest.IDA:       "STEP",
		"task retry --limit 1 " + clitest.IDA:    "either",
	} {
		invoke(t, "", strings.Fields(line)...).Want(t, cli.ExitUsage).Says(t, advice)
	}
}

func TestRetry_ofOneItemLeavesTheOthersOpen(t *testing.T) {
	s := newShop(t)
	const manifest = `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{"pay":{"map":{"over":[0.25,0.75,1],"do":{"task":".pay"}}}}}]`
	s.push("bad", manifest)
	run := s.do("workflow run bill")
	s.do("run show --wait 1m " + run)
	items := strings.Fields(s.do("task retry --task shop --dry-run", "2 items in all")) // newest first
	s.push("good", manifest)
	s.do("run retry --dry-run --all "+run, "repeats 3 items")
	invoke(t, "", "run", "retry", run, "pay", "--item", "0", "--past").Says(t, "other items")
	s.do("run retry "+run+" pay --item 0", "repeats 1 item")
	s.do("run show --wait 1m "+run, "failed")
	s.do("status", items[0])
	s.do("task show "+items[1], "Retried as", run+", step pay")
	s.do("task list --state failed", items[1]+"  (replaced)", items[0]+"  fatal")
	s.do("task retry --dry-run "+items[1], "0 tasks")
	s.do("task retry --task shop", "retried 1 task", "1 item in all")
	s.do("run show --wait 1m "+run, `["good0.25","good0.75","bad1"]`)
	s.do("run list", "shop@1,shop@2")
}

func TestCommands_explainSurprisingResults(t *testing.T) {
	s := newShop(t)
	s.push("v", `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","schedule":"@yearly","tasks":{"pay":{"task":".pay"}}}]`)
	invoke(t, "", "schedule", "set", "bill", "shop.pay", "--every", "1h").Says(t, "starts the workflow")
	invoke(t, `{"task":"shop.pay"}`, strings.Fields("schedule set s --every 1h --canvas - --queue q")...).Says(t, "inside the canvas")
	invoke(t, "", "workflow", "run", "shop.bill").Want(t, cli.ExitNotFound).Says(t, "Did you mean bill?")
	invoke(t, "", "workflow", "show", "bil").Want(t, cli.ExitNotFound).Says(t, "Did you mean bill?")
	s.do("task list --namespace prdo", `namespace "prdo" has no modules`)
	s.do("module stop shop")
	s.do("module list", "(stopped)")
}

func TestRejection_skipsStepsThatIgnoreIt(t *testing.T) {
	s := newShop(t)
	for answer, want := range map[string]string{`{"approved":false}`: "the approval was rejected", `{"approved":true}`: "v1", `true`: "v1"} {
		s.push("v", `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{"ask-ann":{"approve":{"timeout":"1ms","default":`+answer+`}},
			"pay":{"task":".pay","input":1,"after":["ask-ann"]},"tell":{"task":".pay","input":2,"after":["ask-ann"],"trigger_rule":"all_done"}}}]`)
		s.do("run show --wait 1m "+s.do("workflow run bill"), want, "v2")
	}
	if list := s.do("run list"); strings.Count(list, "rejected in ask-ann") != 1 {
		t.Errorf("one of these runs was rejected:\n%s", list)
	}
}

func TestRunLogs_includeAllIterationsAndReplacedTasks(t *testing.T) {
	s := newShop(t)
	const manifest = `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{"one":{"task":".pay","input":0},
		"each":{"map":{"over":[0,1],"do":{"task":".pay"}}},"again":{"loop":{"do":{"task":".pay","input":7},"until":"index == 2","max":5}}}}]`
	s.push("bad", manifest)
	run := s.do("workflow run bill")
	s.do("run show --wait 1m " + run)
	s.push("good", manifest)
	s.do("run retry " + run)
	s.do("run show --wait 1m " + run)
	logs := s.do("run logs " + run)
	for step, want := range map[string]int{"one": 2, "each": 3, "again": 3} {
		if got := strings.Count(logs, "==> "+step); got != want {
			t.Errorf("%s has %d logs, want %d:\n%s", step, got, want, logs)
		}
	}
}

func TestStatus_doesNotCountDirectCallsForAWorkflow(t *testing.T) {
	s := newShop(t)
	s.push("bad", `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{"step":{"task":".pay","input":0}}}]`)
	s.failedTask()
	s.do("run show --wait 1m " + s.do("workflow run bill"))
	s.do("status", "2  shop.pay")
}

func TestTaskList_selectsAVersion(t *testing.T) {
	s := newShop(t)
	s.push("bad", `"tasks":[{"name":"pay"}]`)
	s.failedTask()
	s.push("good", `"tasks":[{"name":"pay"}]`)
	s.do("task wait " + s.do("task submit shop.pay --input 0"))
	for flags, want := range map[string]int{"1": 1, "2": 1, "3": 0, "2 --search pay": 1, "1 --state failed": 1, "2 --state failed": 0} {
		if list := s.do("task list --task shop --version " + flags); strings.Count(list, "shop@") != want {
			t.Errorf("--version %s, want %d tasks:\n%s", flags, want, list)
		}
	}
}

func TestStatus_countsRevokedStepsThatNeverStarted(t *testing.T) {
	s := newShop(t)
	s.push("v", `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{"ask":{"approve":{}},"pay":{"task":".pay","input":1,"after":["ask"]}}}]`)
	run := s.do("workflow run bill")
	s.do("run cancel " + run)
	s.do("run show --wait 1m " + run)
	s.do("task list --state revoked", "shop.pay")
	s.do("task wait " + s.do("task submit shop.pay --input 1")) // status fails until the worker is connected
	s.do("status", "1 succeeded", "1 revoked")
}

func TestRepair_showsBothVersionsBeforeTheRunEnds(t *testing.T) {
	s := newShop(t)
	const manifest = `"tasks":[{"name":"pay"}],"workflows":[{"name":"bill","tasks":{
		"pay":{"map":{"over":[0,1],"do":{"task":".pay"}}},"first":{"task":".pay","input":2},"ask":{"approve":{},"after":["pay"]}}}]`
	s.push("bad", manifest)
	run := s.do("workflow run bill")
	s.do("run show --wait 1m " + run)
	s.push("good", manifest)
	s.do("run retry " + run)
	s.do("run show "+run, "shop@1, shop@2")
	s.do("run list --state running", "shop@1,shop@2")
}
