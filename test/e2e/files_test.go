package e2e

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"mime/multipart"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
	"github.com/windrow-dev/windrow/test/testnode/source"
)

// formOf returns a form and its Content-Type header. parts alternates between names and contents.
func formOf(parts ...string) (body []byte, header string) {
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	for i := 0; i < len(parts); i += 2 {
		part, _ := w.CreateFormFile(parts[i], "file") // a buffer accepts everything
		_, _ = part.Write([]byte(parts[i+1]))
	}
	_ = w.Close()
	return b.Bytes(), "Content-Type: " + w.FormDataContentType()
}

// fileRig sends forms to a namespace of its own.
type fileRig struct {
	*testing.T
	node      *testnode.Node
	client    *windrow.Client
	namespace string
}

func newFileRig(t *testing.T, n *testnode.Node, namespace string) *fileRig {
	t.Helper()
	r := &fileRig{t, n, n.Client().WithNamespace(namespace), wire.HeaderNamespace + ": " + namespace}
	testnode.Push(t, r.client, guests.Copy)
	return r
}

func (r *fileRig) post(path string, parts ...string) *testnode.Answer {
	body, header := formOf(parts...)
	return r.node.Do("POST", path+"?wait=60s", bytes.NewReader(body), header, r.namespace)
}

// run runs the guest copy with further members of its call, and with files.
func (r *fileRig) run(options string, files ...string) (task wire.Task) {
	r.Helper()
	a := r.post("/v1/tasks", append(files, "call", `{"task":"copy.main",`+options+"}")...)
	if err := json.Unmarshal(a.Body, &task); err != nil || a.Status != 200 {
		r.Fatalf("%s: %d %.300s", options, a.Status, a.Body)
	}
	return task
}

func (r *fileRig) runWorkflow(definition string, parts ...string) (run wire.Run) {
	r.Helper()
	if _, err := r.client.Workflows.PutText(r.Context(), "steps", []byte(definition), true, false); err != nil {
		r.Fatal(err)
	}
	a := r.post("/v1/workflows/steps/runs", parts...)
	if err := json.Unmarshal(a.Body, &run); err != nil || a.Status != 200 {
		r.Fatalf("%d %.300s", a.Status, a.Body)
	}
	return run
}

func (r *fileRig) wantDownload(task, path, want string) {
	r.Helper()
	a := r.node.Do("GET", "/v1/tasks/"+task+path, nil, r.namespace)
	if a.Status != 200 || string(a.Body) != want {
		r.Fatalf("%s: %d %.200q, want %.200q", path, a.Status, a.Body, want)
	}
	isDownload := strings.HasPrefix(a.Header.Get("Content-Disposition"), "attachment") && a.Header.Get("X-Content-Type-Options") == "nosniff"
	if !isDownload || a.Header.Get("Content-Type") != wire.TypeBinary {
		r.Errorf("a browser could render %s: %v", path, a.Header)
	}
}

func (r *fileRig) wantError(e *wire.Error, want string) {
	r.Helper()
	if e == nil || !strings.Contains(e.Type+": "+e.Message, want) {
		r.Errorf("the error is %+v, want %q", e, want)
	}
}

func (r *fileRig) put(content string) string {
	r.Helper()
	digest, err := r.client.Blobs.Put(r.Context(), strings.NewReader(content), int64(len(content)), nil)
	if err != nil {
		r.Fatal(err)
	}
	return digest
}

func TestCallFiles(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--max-files", "3MiB")
	for name, check := range map[string]func(*fileRig){
		"outputs": checkOutputs, "stdout": checkExactStdout, "exit-codes": checkExitCodes, "env": checkCallEnv, "rejections": checkRejectedForms,
		"idempotency": checkIdempotentForms, "access": checkFileAccess, "quota": checkFileQuota, "other-calls": checkFilesOfOtherCalls,
		"steps": checkFilesOfSteps, "sharing": checkFilesWithSharing, "precedence": checkNamedFileHidesSharedOne,
		"relative": checkRelativePathsWithSharing, "links": checkLinkedOutputs, "stdin": checkStdinReplacesNothing,
	} {
		t.Run(name, func(t *testing.T) { check(newFileRig(t, n, name)) })
	}
}

func TestLargeValue_errorNamesTheFlag(t *testing.T) {
	t.Parallel()
	r := newFileRig(t, inprocess.Start(t, "--max-value", "1MiB"), "limits")
	large := strings.Repeat("1", 2<<20+1)
	for _, path := range []string{"/v1/tasks", "/v1/tasks?task=copy.main"} {
		a := r.node.Do("POST", path, strings.NewReader(large), "Content-Type: application/json", r.namespace)
		if !strings.Contains(a.Problem.Detail, "--max-value") {
			t.Errorf("%s: %d %s", path, a.Status, a.Body)
		}
	}
	form := "--b\r\nContent-Disposition: form-data; name=call\r\n\r\n" + large + "\r\n--b--\r\n"
	a := r.node.Do("POST", "/v1/tasks", strings.NewReader(form), "Content-Type: multipart/form-data; boundary=b", r.namespace)
	if !strings.Contains(a.Problem.Detail, "--max-value") {
		t.Errorf("a form: %d %s", a.Status, a.Body)
	}
	r.wantError(r.run(`"argv":["a","-"]`, "a", large).Error, "--max-value")
}

func checkOutputs(r *fileRig) {
	large := strings.Repeat("<html>\xff\x00\r\n--", 150_000)
	task := r.run(`"argv":["in","/tmp/a/b c+é.html","/tmp/a/empty","./x.png","in","scratch"],"outputs":["a","*.png","*.none"]`, "in", large, "a/empty", "")
	if len(task.Files) != 3 || task.Files[0] != (wire.File{Name: "a/b c+é.html", Size: int64(len(large)), Digest: task.InputFiles["in"]}) {
		r.Fatalf("got %+v, %+v", task.Files, task.Error)
	}
	r.wantDownload(task.ID, "/files/a/b%20c+%C3%A9.html", large)
	r.wantDownload(task.ID, "/files/a%2Fempty", "")

	named := fmt.Sprintf(`"files":{"in":%q,"empty":%q},`, task.Files[0].Digest, r.put(""))
	r.wantError(r.run(named+`"outputs":["*"],"argv":["in","twice"]`).Error, "--max-files")
	r.wantError(r.run(named+`"memory":"1MiB"`).Error, "out_of_memory")
	task = r.run(`"argv":["in","-"],"outputs":["in","out"]`, "in", "usage\n")
	r.wantError(task.Error, "invalid_output: the task has not written /tmp/out")
	r.wantDownload(task.ID, "/stdout", "usage\n")
}

func checkExactStdout(r *fileRig) {
	for _, text := range []string{"", "a\nb\n", " [1] \n", "[1]\n", strings.Repeat("\"é\u2028\x01\n", 20_000)} {
		for _, code := range []string{"0", "3"} {
			task := r.run(fmt.Sprintf(`"argv":["-","-"],"stdin":"raw","input":%s,"env":{"CODE":%q}`, windrow.JSON(text), code))
			r.wantDownload(task.ID, "/stdout", text)
		}
	}
	task := r.run(`"argv":["-","-"],"output":"file"`, "stdin", "\xff\n")
	r.wantDownload(task.ID, "/stdout", "\xff\n")
	if task.State != wire.StateSuccess {
		r.Errorf("binary stdout: %+v", task.Error)
	}
	task = r.run(`"argv":["-","-"],"input":1,"ignore_result":true`)
	if err := r.client.Tasks.DownloadStdout(r.Context(), task.ID, io.Discard); !windrow.IsNotFound(err) {
		r.Errorf("with ignore_result: %v", err)
	}
}

func checkExitCodes(r *fileRig) {
	for code, want := range map[int32]string{10: "success", 75: "success", 0: "failure", 266: "failure"} {
		task := r.run(fmt.Sprintf(`"env":{"CODE":"%d"},"exit_codes":[10,75],"outputs":["a"]`, code), "a", "x")
		if task.State != want || task.ExitCode == nil || *task.ExitCode != code || (len(task.Files) == 1) != (want == "success") {
			r.Errorf("code %d: %+v", code, task)
		}
	}
}

func checkCallEnv(r *fileRig) {
	task := r.run(`"env":{"CODE":"7","a.b":"c","open":"=d"},"redact":["env.CODE","env.a.b"]`)
	if *task.ExitCode != 7 || fmt.Sprint(task.Env) != "map[CODE:*** a.b:*** open:=d]" {
		r.Errorf("got %+v", task)
	}
	if next := r.run(`"input":1`); *next.ExitCode != 0 {
		r.Error("a variable has reached the next task")
	}
}

func checkRejectedForms(r *fileRig) {
	testnode.Push(r.T, r.client, guests.Add)
	const call = `{"task":"copy.main"}`
	half := strings.Repeat("x", 2<<20)
	for want, parts := range map[string][]string{
		"has no call":         {"a", "x"},
		`"../a" is not`:       {"call", call, "../a", "x"},
		`"/app/a.py" is not`:  {"call", call, "/app/a.py", "x"},
		"two parts named":     {"call", call, "a", "x", "a", "y"},
		"both a file and":     {"call", call, "a", "x", "a/b", "y"},
		"--max-files":         {"call", call, "a", half, "b", half},
		"is not a digest":     {"call", `{"task":"copy.main","files":{"a":"a.txt"}}`},
		"replaces the input":  {"call", `{"task":"copy.main","input":1}`, "stdin", "x"},
		"is reserved":         {"call", `{"task":"copy.main","env":{"WINDROW_ATTEMPT":"9"}}`},
		"only for command":    {"call", `{"task":"add.add","env":{"A":"b"}}`},
		"could never succeed": {"call", `{"task":"copy.main","exit_codes":[]}`},
	} {
		if a := r.post("/v1/tasks", parts...); a.Status/100 != 4 || !strings.Contains(a.Problem.Detail, want) {
			r.Errorf("got %d %s, want %q", a.Status, a.Body, want)
		}
	}
	body, header := formOf("call", call, "a", "content")
	for size := bytes.Index(body, []byte(call)); size <= bytes.Index(body, []byte("content\r\n--"))+12; size++ {
		if a := r.node.Do("POST", "/v1/tasks", bytes.NewReader(body[:size]), header, r.namespace); a.Status != 400 {
			r.Fatalf("%q: %d %s", body[:size], a.Status, a.Body)
		}
	}
	if a := r.node.Do("GET", "/v1/tasks", nil, r.namespace); bytes.Contains(a.Body, []byte(`"id"`)) {
		r.Errorf("a rejected form has left a task: %s", a.Body)
	}
}

func checkIdempotentForms(r *fileRig) {
	const key = `"idempotency_key":"k"`
	if r.run(key, "a", "1", "b", "2").ID != r.run(key, "b", "2", "a", "1").ID {
		r.Error("the same files have created two tasks")
	}
	if a := r.post("/v1/tasks", "call", `{"task":"copy.main",`+key+"}", "a", "2", "b", "1"); a.Problem.Code != wire.CodeIdempotency {
		r.Errorf("other files: %d %s", a.Status, a.Body)
	}
}

func checkFileAccess(r *fileRig) {
	task := r.run(`"outputs":["a"]`, "a", "private")
	other := newFileRig(r.T, r.node, "stranger")
	if err := other.client.Tasks.DownloadFile(r.Context(), task.ID, "a", io.Discard); !windrow.IsNotFound(err) {
		r.Errorf("download: %v", err)
	}
	for _, digest := range []string{task.Files[0].Digest, r.put("not used yet")} {
		for _, step := range []string{`{task: copy.main, files: {a: "${params.a}"}}`, `{map: {over: [1], do: {task: copy.main, files: {a: "${params.a}"}}}}`} {
			r.wantError(other.runWorkflow("tasks: {a: "+step+"}", "run", `{"params":{"a":"`+digest+`"}}`).Error, "no blob")
		}
		files := `"files":{"a":"` + digest + `"}}`
		for _, a := range []*testnode.Answer{other.post("/v1/tasks", "call", `{"task":"copy.main",`+files), other.post("/v1/workflows/steps/runs", "run", "{"+files)} {
			if !strings.Contains(a.Problem.Detail, "no blob") {
				r.Errorf("got %d %s", a.Status, a.Body)
			}
		}
	}
}

func checkFileQuota(r *fileRig) {
	const unit = 200_000
	waitForUse := func(want int64) {
		r.Helper()
		testnode.Poll(r.T, "the quota", func() error {
			namespace, err := r.client.Namespaces.Get(r.Context(), "quota")
			if err == nil && *namespace.Quotas["bytes"].Used/unit != want {
				err = fmt.Errorf("%d bytes are used, want about %d", *namespace.Quotas["bytes"].Used, want*unit)
			}
			return err
		})
	}
	task := r.run(`"argv":["a","b","a","b"],"outputs":["b"]`, "a", strings.Repeat("q", unit))
	run := r.runWorkflow("tasks: {a: {task: copy.main}}", "a", strings.Repeat("r", unit))
	waitForUse(4)
	r.node.Do("DELETE", "/v1/tasks/"+task.ID, nil, r.namespace)
	waitForUse(1)
	r.node.Do("DELETE", "/v1/runs/"+run.ID, nil, r.namespace)
	waitForUse(0)
}

// checkFilesOfOtherCalls checks that each kind of call references its file, which keeps it from being deleted.
func checkFilesOfOtherCalls(r *fileRig) {
	send := func(method, path, body string) {
		r.Helper()
		if a := r.node.Do(method, path, strings.NewReader(body), "Content-Type: application/json", r.namespace); a.Status >= 300 {
			r.Fatalf("%s: %d %s", path, a.Status, a.Body)
		}
	}
	wantReferenced := func(what, digest string) {
		r.Helper()
		// Without authentication, all namespaces can read a blob until one of them references it.
		if a := r.node.Do("GET", "/v1/blobs/"+digest, nil); a.Status != 404 {
			r.Errorf("%s does not reference its file: %d", what, a.Status)
		}
	}
	for _, c := range []struct{ method, path, body string }{
		{"POST", "/v1/tasks/batch", `[{CALL}]`},
		{"POST", "/v1/canvas", `{"group":[{CALL}]}`},
		{"PUT", "/v1/schedules/s", `{"every":"1h",CALL}`},
		{"PUT", "/v1/workflows/step", `{"tasks":{"a":{CALL}}}`},
		{"PUT", "/v1/workflows/map", `{"tasks":{"a":{"map":{"over":[1],"do":{CALL}}}}}`},
	} {
		digest := r.put(c.path)
		send(c.method, c.path, strings.Replace(c.body, "CALL", `"task":"copy.main","files":{"a":"`+digest+`"}`, 1))
		wantReferenced(c.path, digest)
	}

	failed := r.run(`"argv":["a","-"],"exit_codes":[1]`, "a", "once more")
	var retry wire.Submitted
	if err := json.Unmarshal(r.node.Do("POST", "/v1/tasks/"+failed.ID+"/retry", nil, r.namespace).Body, &retry); err != nil {
		r.Fatal(err)
	}
	send("DELETE", "/v1/tasks/"+failed.ID, "")
	send("GET", "/v1/tasks/"+retry.ID+"?wait=60s", "")
	r.wantDownload(retry.ID, "/stdout", "once more")
	wantReferenced("a retry", failed.InputFiles["a"])
}

const stepsWithFiles = `
tasks:
  text: {task: copy.main, argv: ["-", "-"], stdin: raw, input: "a\nb\n", env: {CODE: "${5 + 5}"}, exit_codes: [10]}
  split:
    task: copy.main
    when: tasks.text.exit_code == 10
    files: {stdin: "${tasks.text.stdout}", in: "${run.files['x.bin']}"}
    argv: [in, two.part, "-", one.part]
    outputs: ["*.part"]
  each:
    map:
      over: "${tasks.split.files}"
      do:
        task: copy.main
        files: {".": "${{item[0]: item[1]}}"}
        argv: ["${item[0]}", "out${index}", "${item[0]}", "out${index}"]
        outputs: ["out${index}"]
  join: {task: copy.main, files: {all: "${tasks.each.files}"}, argv: [all/0/out0, "-", all/1/out1, "-"], output: file}
`

func checkFilesOfSteps(r *fileRig) {
	first := r.runWorkflow(stepsWithFiles, "x.bin", "\xff\x00")
	again := r.runWorkflow(stepsWithFiles, "run", `{"again":"`+first.ID+`"}`)
	for _, run := range []wire.Run{first, again} {
		if run.Error != nil {
			r.Fatalf("%+v", run.Error)
		}
		r.wantDownload(run.Tasks["join"].TaskID, "/stdout", "a\nb\na\nb\n\xff\x00\xff\x00")
	}
	r.wantError(r.runWorkflow(stepsWithFiles, "other", "").Error, "x.bin")

	const withInput = `{task: copy.main, input: 7, files: {".": "${run.files}"}}`
	for _, step := range []string{withInput, "{map: {over: [1], do: " + withInput + "}}"} {
		r.wantError(r.runWorkflow("tasks: {a: "+step+"}", "stdin", "8").Error, "replaces the input")
	}
}

func checkNamedFileHidesSharedOne(r *fileRig) {
	run := r.runWorkflow(`
share_files: true
tasks:
  first: {task: copy.main, input: shared, argv: ["-", in]}
  second: {task: copy.main, after: [first], files: {in: "${run.files.a}"}, argv: [in, "-"]}
`, "a", "named")
	r.wantDownload(run.Tasks["second"].TaskID, "/stdout", "named")
}

func checkRelativePathsWithSharing(r *fileRig) {
	run := r.runWorkflow(`
share_files: true
tasks:
  first: {task: copy.main, input: "one ", stdin: raw, argv: ["-", a.part]}
  second: {task: copy.main, after: [first], input: two, stdin: raw, argv: ["-", a.part], outputs: ["*.part"]}
`)
	r.wantDownload(run.Tasks["second"].TaskID, "/files/a.part", "one two")
}

func checkLinkedOutputs(r *fileRig) {
	testnode.Push(r.T, r.client, guests.Syscalls)
	const script = "begin\nmkdir 0 real\nopen 0 real/a.txt create,write 1\nsymlink real 0 link\nsymlink .. 0 real/up\n"
	for outputs, want := range map[string]string{
		"case0/link/*.txt":       "case0/link/a.txt",
		"case0/*/*.txt":          "case0/link/a.txt case0/real/a.txt",
		"case0/real/up/link/a.*": "case0/real/up/link/a.txt",
		"case0/link":             "cycle",
	} {
		call := wire.Call{Task: "syscalls.main", Input: windrow.JSON(script), Stdin: "raw", Outputs: []string{outputs}}
		task, err := r.client.Tasks.SubmitWait(r.Context(), call)
		if task == nil {
			r.Fatal(err)
		}
		if want == "cycle" {
			r.wantError(task.Error, want)
			continue
		}
		var names []string
		for _, file := range task.Files {
			names = append(names, file.Name)
		}
		if got := strings.Join(names, " "); got != want {
			r.Errorf("%s keeps %q, want %q; error: %+v", outputs, got, want, task.Error)
		}
	}
}

func checkStdinReplacesNothing(r *fileRig) {
	call := `"task":"copy.main","argv":["-","-"],"files":{"stdin":"` + r.put("7") + `"}`
	for canvas, want := range map[string]int{
		`{"chain":[{CALL},{CALL}]}`:                   400,
		`{"chord":{"header":[{CALL}],"body":{CALL}}}`: 400,
		`{"task":"copy.main","link":[{CALL}]}`:        400,
		`{"map":{"task":{CALL},"items":[1]}}`:         400,
		`{"starmap":{"task":{CALL},"items":[[1]]}}`:   400,
		`{"chain":[{CALL},{CALL,"immutable":true}]}`:  202,
		`{"group":[{CALL},{"chain":[{CALL}]}]}`:       202,
	} {
		body := strings.NewReader(strings.ReplaceAll(canvas, "CALL", call))
		if a := r.node.Do("POST", "/v1/canvas", body, "Content-Type: application/json", r.namespace); a.Status != want {
			r.Errorf("%s: %d %s", canvas, a.Status, a.Body)
		}
	}

	const each = `tasks: {a: {map: {over: [1], do: {task: copy.main, argv: ["-", "-"], files: FILES}}}}`
	r.wantError(r.runWorkflow(strings.Replace(each, "FILES", `{".": "${run.files}"}`, 1), "stdin", "8").Error, "replaces the input")
	if run := r.runWorkflow(strings.Replace(each, "FILES", `{stdin: "${run.files.a}"}`, 1), "a", "8"); string(run.Result) != "[8]" {
		r.Errorf("a map that names stdin returns %s, %+v", run.Result, run.Error)
	}
}

func checkFilesWithSharing(r *fileRig) {
	run := r.runWorkflow(`
share_files: true
tasks:
  first: {task: copy.main, argv: [/tmp/a, /tmp/b, /tmp/a, /tmp/c]}
  second: {task: copy.main, after: [first], files: {c: "${run.files.b}"}, argv: [c, b], outputs: [a, b]}
`, "a", "A", "b", "B")
	r.wantDownload(run.Tasks["second"].TaskID, "/files/a", "A")
	r.wantDownload(run.Tasks["second"].TaskID, "/files/b", "BAB")
	for path, want := range map[string]string{"/tmp/a": "A", "/tmp/b": "BAB", "/tmp/c": "A"} {
		var got strings.Builder
		if err := r.client.Runs.DownloadFile(r.Context(), run.ID, path, &got); err != nil || got.String() != want {
			r.Errorf("%s has %q, %v; want %q", path, got.String(), err, want)
		}
	}
}

func TestCallFiles_areRestoredFromABackup(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	limits := []string{"--max-value", "1MiB", "--max-module", "1MiB"}
	r := newFileRig(t, inprocess.Start(t, limits...), "default")
	large := strings.Repeat("x", max(wire.RestorePart, 16<<20)+1)
	task := r.run(`"argv":["large","out"],"outputs":["out","empty"],"memory":"256MiB"`, "large", large, "out", "!", "empty", "")
	file := filepath.Join(t.TempDir(), "windrow.backup")
	mustCLI(t, []*testnode.Node{r.node}, "cluster", "backup", file)

	r.node = inprocess.Start(t, limits...)
	mustCLI(t, []*testnode.Node{r.node}, "cluster", "restore", file)
	mustCLI(t, []*testnode.Node{r.node}, "cluster", "resume")
	r.wantDownload(task.ID, "/files/out", "!"+large)
	r.wantDownload(task.ID, "/files/empty", "")
	if err := r.node.HasBlob(task.InputFiles["large"]); err != nil {
		t.Error(err)
	}
}

func TestCallFiles_canBeNamedOnAnyServer(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	cluster := testnode.NewCluster(t, 3)
	r := newFileRig(t, cluster.Leader(), "default")
	digest := r.put("content")
	r.node = cluster.Follower()
	testnode.Poll(t, "the copy", func() error { return r.node.HasBlob(digest) })
	r.node.Kill() // it forgets who has uploaded the blob
	r.node.Start()
	r.wantDownload(r.run(`"argv":["a","-"],"files":{"a":"`+digest+`"}`).ID, "/stdout", "content")
}

const appendsInGo = `package main

import (
	"os"

	"github.com/windrow-dev/windrow/sdk/guest"
)

var _ = guest.Handle("appends", func(ctx *guest.Context, waits int) (any, error) {
	file, err := os.OpenFile("data", os.O_WRONLY|os.O_APPEND, 0)
	for ; waits > 0 && err == nil; waits-- {
		file.WriteString("!")
		err = ctx.Sleep(1e6)
	}
	return nil, err
})
`

const appendsInJavaScript = `import { files, sleep, task } from "windrow";

task("appends", async (waits) => {
  for (; waits > 0; waits--) {
    files.write("data", Buffer.concat([files.read("/tmp/data"), Buffer.from("!")]));
    await sleep("1ms");
  }
});
`

// TestPython does the same for Python.
func TestCallFiles_inGoAndJavaScript(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	n := inprocess.Start(t)
	wasm, err := os.ReadFile(sharedGuest(t))
	if err != nil {
		t.Fatal(err)
	}
	if a := n.Do("PUT", "/v1/modules/go", bytes.NewReader(wasm), "Content-Type: application/wasm"); a.Status >= 300 {
		t.Fatalf("%s", a.Body)
	}
	testnode.CheckFiles(t, n.Client(), "go.appends")
	if _, err := source.Push(t, n.Client(), "js", "js.js", map[string]string{"js.js": appendsInJavaScript}); err != nil {
		t.Fatal(err)
	}
	testnode.CheckFiles(t, n.Client(), "js.appends")
}

// TestCallFiles_areStreamed sends 200 MiB through a follower to a separate worker, and fetches a different file of that size.
func TestCallFiles_areStreamed(t *testing.T) {
	if os.Getenv("WINDROW_LONG") == "" {
		t.Skip("run make large-file")
	}
	const size, maxGrowth = 200 << 20, 100 << 20
	cluster := testnode.NewCluster(t, 3, "--role", "server")
	nodes := append(slices.Clone(cluster.Nodes), cluster.AddWorker())
	r := newFileRig(t, cluster.Follower(), "default")
	r.run(`"outputs":["warm"]`, "warm", "up")
	content := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	want := sha256.Sum256(slices.Concat([]byte("!"), content))
	body, header := formOf("call", `{"task":"copy.main","argv":["in","out"],"outputs":["out"],"memory":"1GiB"}`, "out", "!", "in", string(content))
	before := make([]int64, len(nodes))
	for i, n := range nodes {
		before[i], _ = n.RSS()
	}

	began := time.Now()
	var task wire.Task
	a := r.node.Do("POST", "/v1/tasks?wait=5m", bytes.NewReader(body), header)
	if err := json.Unmarshal(a.Body, &task); err != nil || task.State != wire.StateSuccess {
		t.Fatalf("%d %s", a.Status, a.Body)
	}
	got := sha256.New()
	if err := r.client.Tasks.DownloadFile(t.Context(), task.ID, "out", got); err != nil || !bytes.Equal(got.Sum(nil), want[:]) {
		t.Fatalf("the output differs: %v", err)
	}
	t.Logf("%s in total, of which %.0f ms in the sandbox", time.Since(began).Round(time.Millisecond), task.Usage.WallMS)
	for i, n := range nodes {
		_, peak := n.RSS() // it includes the heap, and misses no moment
		t.Logf("node %d has grown by at most %d MiB", i+1, (peak-before[i])>>20)
		if peak-before[i] > maxGrowth {
			t.Errorf("that is more than %d MiB", maxGrowth>>20)
		}
	}
}
