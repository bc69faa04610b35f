package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// guestSource is a module as a user would write it, outside this repository.
const guestSource = `package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest"
)

type Sum struct {
	X int ` + "`" + `json:"x" windrow:"arg=0,max=100"` + "`" + `
	Y int ` + "`" + `json:"y" windrow:"arg=1,default=10"` + "`" + `
}

var _ = guest.Handle("add", func(_ *guest.Context, in Sum) (int, error) { return in.X + in.Y, nil },
	guest.Description("adds"), guest.Timeout(20*time.Second), guest.Policy{Max: 1})

var _ = guest.Handle("fail", func(ctx *guest.Context, how string) (string, error) {
	err := fmt.Errorf("attempt %d", ctx.Attempt())
	switch {
	case how == "fatal":
		return "", guest.Fatal(err)
	case how == "skip":
		return "", guest.Skip("nothing to do")
	case how == "typed":
		return "", guest.Errorf("no_stock", "sold out: %w", err)
	case how == "retry" && ctx.Attempt() < 3:
		return "", guest.Retry(err, 10*time.Millisecond)
	case how == "long":
		return "", errors.New(strings.Repeat("long ", 2000))
	case how == "plain":
		return "", err
	}
	return err.Error(), nil
})

var _ = guest.Handle("panic", func(_ *guest.Context, _ any) (any, error) { return nil, nested(3) })

func nested(n int) error {
	if n == 0 {
		panic(fmt.Sprintf("fell %d deep", 3))
	}
	return nested(n - 1)
}

var _ = guest.Handle("talk", func(ctx *guest.Context, lines int) (string, error) {
	fmt.Println("printed to stdout")
	for i := range lines {
		ctx.Log.Info("line", "n", i)
		if err := ctx.Progress(guest.Steps{Done: i + 1, Total: lines}); err != nil {
			return "", err
		}
	}
	_, err := ctx.HostCall(9999, []byte("x"))
	return fmt.Sprintf("%v %v %s %v", errors.Is(err, guest.ErrUnknownOp), err, ctx.Call.Task, ctx.Remaining() > time.Second), nil
})

var _ = guest.Handle("wait", func(ctx *guest.Context, how string) (string, error) {
	if how == "compute" {
		for ctx.Err() == nil {
		}
		return "", ctx.Err()
	}
	done, cancel := context.WithTimeout(ctx, time.Hour)
	defer cancel()
	<-done.Done()
	return "", done.Err()
}, guest.SoftTimeout(300*time.Millisecond))

// Live memory and as much garbage again and again: without a limit told to Go's
// collector this does not fit into 64 MiB.
var _ = guest.Handle("memory", func(_ *guest.Context, mib int) (int, error) {
	live := make([][]byte, 0, mib)
	for range mib {
		live = append(live, make([]byte, 1<<20))
	}
	sum := 0
	for i := range 200 {
		b := make([]byte, 1<<20)
		b[i] = 1
		sum += int(b[i]) + int(live[i%mib][i])
	}
	return sum, nil
})

var _ = guest.Handle("size", func(_ *guest.Context, text string) (int, error) { return len(text), nil })

var _ = guest.Handle("die", func(_ *guest.Context, how string) (any, error) {
	switch how {
	case "goroutine":
		go func() { panic("elsewhere") }()
		time.Sleep(time.Millisecond)
	case "deadlock":
		<-make(chan int)
	case "exit":
		os.Exit(7)
	case "leave":
		go func() { select {} }()
	}
	return how, nil
})

var state int

var _ = guest.Handle("fresh", func(_ *guest.Context, _ any) (int, error) { state++; return state, nil })

func main() { guest.Main() }
`

// guestFolder creates a Go module that only contains the files and the SDK of
// this repository.
func guestFolder(t testing.TB, files map[string]string) string {
	t.Helper()
	sdk, err := filepath.Abs("../../sdk")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files["go.mod"] = "module example.com/guest\n\ngo 1.26\n\nrequire github.com/windrow-dev/windrow/sdk v0.0.0\n\n" +
		"replace github.com/windrow-dev/windrow/sdk => " + sdk + "\n"
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// goIn runs the go command in a folder without network access.
func goIn(t testing.TB, dir string, env []string, args ...string) string {
	t.Helper()
	cmd := exec.Command("go", args...)
	cmd.Dir = dir
	cmd.Env = append(append(os.Environ(), "GOPROXY=off", "GOWORK=off"), env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// buildWasm builds the guest in a folder.
func buildWasm(t testing.TB, dir string, flags ...string) string {
	t.Helper()
	args := append([]string{"build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", "guest.wasm"}, flags...)
	goIn(t, dir, []string{"GOOS=wasip1", "GOARCH=wasm"}, args...)
	return filepath.Join(dir, "guest.wasm")
}

// built contains the guests that this process has built, by source and flags.
var built sync.Map

type builtGuest struct {
	once sync.Once
	wasm []byte
}

// buildGuest builds a guest from one source file, once for all tests.
func buildGuest(t testing.TB, source string, flags ...string) string {
	t.Helper()
	return buildFiles(t, map[string]string{"main.go": source}, flags...)
}

// sharedGuest returns one guest with the tasks of many tests, because each guest takes seconds to compile.
func sharedGuest(t testing.TB) string {
	t.Helper()
	return buildFiles(t, map[string]string{
		"main.go": guestHead, "children.go": parentSource, "connection.go": callerSource, "keep.go": keepSource,
		"namespace.go": bombSource, "progress.go": reporter, "trace.go": shopSource, "files.go": appendsInGo,
	}, "-buildmode=c-shared")
}

// guestHead is a guest without tasks.
const guestHead = "package main\n\nimport \"github.com/windrow-dev/windrow/sdk/guest\"\n\nfunc main() { guest.Main() }\n\n"

func buildFiles(t testing.TB, files map[string]string, flags ...string) string {
	t.Helper()
	kept, _ := built.LoadOrStore(fmt.Sprint(flags, files), new(builtGuest))
	g, _ := kept.(*builtGuest)
	g.once.Do(func() {
		b, err := os.ReadFile(buildWasm(t, guestFolder(t, files), flags...))
		if err != nil {
			t.Fatal(err)
		}
		g.wasm = b
	})
	if g.wasm == nil {
		t.Fatal("another test could not build this guest")
	}
	file := filepath.Join(t.TempDir(), "guest.wasm")
	if err := os.WriteFile(file, g.wasm, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestGuestSDK runs tasks of the Go SDK on a real node.
func TestGuestSDK(t *testing.T) {
	t.Parallel()
	c := inprocess.Start(t).Client()
	m, _, err := c.Modules.PushFile(t.Context(), "g", buildGuest(t, guestSource, "-buildmode=c-shared"))
	if err != nil {
		t.Fatal(err)
	}
	checkManifest(t, m)
	run := func(call wire.Call) *wire.Task {
		t.Helper()
		got, err := c.Tasks.SubmitWait(t.Context(), call)
		if err != nil {
			t.Fatal(err)
		}
		return got
	}
	for _, call := range []wire.Call{
		{Input: json.RawMessage(`{"x":1,"y":2}`)}, {Args: json.RawMessage(`[1,2]`)}, {Kwargs: json.RawMessage(`{"x":1,"y":2}`)},
		{Args: json.RawMessage(`[1]`), Kwargs: json.RawMessage(`{"y":2}`)}, {Args: json.RawMessage(`[-7]`)},
	} {
		call.Task = "g.add"
		if got := run(call); got.State != wire.StateSuccess || string(got.Result) != "3" {
			t.Errorf("%s %s %s: %s %s %+v", call.Input, call.Args, call.Kwargs, got.State, got.Result, got.Error)
		}
	}

	wrongArguments(t, c)
	checkOutcomes(t, run)
	checkLogs(t, c, run)
	checkLimits(t, run)
	for how, want := range map[string][2]string{"goroutine": {"trap", "panic: elsewhere\n"},
		"deadlock": {"trap", "fatal error: all goroutines are asleep"}, "exit": {"exit_code", ""}, "leave": {"", ""}} {
		got := run(wire.Call{Task: "g.die", Input: json.RawMessage(`"` + how + `"`)})
		kind := ""
		if got.Error != nil {
			kind = got.Error.Type
		}
		if log := guestLog(t, c, got.ID); kind != want[0] || !strings.HasPrefix(log, want[1]) {
			t.Errorf("%s: %s %+v, log\n%s", how, got.State, got.Error, log)
		}
	}
	long := strings.Repeat("x", 3<<20)
	if got := run(wire.Call{Task: "g.size", Input: json.RawMessage(`"` + long + `"`)}); string(got.Result) != fmt.Sprint(len(long)) {
		t.Errorf("a long input: %s %+v", got.Result, got.Error)
	}
	for range 3 {
		if got := run(wire.Call{Task: "g.fresh"}); string(got.Result) != "1" {
			t.Errorf("a variable has outlived an attempt: %s", got.Result)
		}
	}
}

func checkManifest(t *testing.T, m *wire.Module) {
	t.Helper()
	if len(m.Tasks) != 9 || m.Tasks[0].Name != "add" || m.Tasks[0].Description != "adds" || m.Kind != "reactor" {
		t.Fatalf("%+v", m)
	}
	var params struct {
		Type       string
		Properties map[string]struct{ Type string }
		Required   []string
		Args       []string `json:"x-windrow-args"`
	}
	if err := json.Unmarshal(m.Tasks[0].Params, &params); err != nil || params.Type != "object" || params.Properties["x"].Type != "integer" || fmt.Sprint(params.Required, params.Args) != "[x] [x y]" {
		t.Errorf("params %s, %v", m.Tasks[0].Params, err)
	}
	if got := string(m.Tasks[0].Defaults); got != `{"retry":{"max":1},"timeout":"20s"}` {
		t.Errorf("defaults %s", got)
	}
}

// runner runs a call and returns its finished task.
type runner func(wire.Call) *wire.Task

func checkOutcomes(t *testing.T, run runner) {
	t.Helper()
	for how, want := range map[string]struct {
		state, kind, message string
		attempt              uint32
	}{
		"fatal": {wire.StateFailure, "fatal", "attempt 1", 1},
		"skip":  {wire.StateSkipped, "skipped", "nothing to do", 1},
		"plain": {wire.StateFailure, "error", "attempt 3", 3},
		"typed": {wire.StateFailure, "no_stock", "sold out: attempt 3", 3},
		"retry": {wire.StateSuccess, "", `"attempt 3"`, 3},
	} {
		input, _ := json.Marshal(how)
		got := run(wire.Call{Task: "g.fail", Input: input, Retry: &wire.Retry{Max: 2, Backoff: windrow.After(time.Millisecond)}})
		message := string(got.Result)
		if got.Error != nil {
			message = got.Error.Type + ": " + got.Error.Message
		}
		if got.State != want.state || got.Attempt != want.attempt || !strings.HasPrefix(message, want.kind) || !strings.HasSuffix(message, want.message) {
			t.Errorf("%s: %s after %d attempts, %s; want %+v", how, got.State, got.Attempt, message, want)
		}
	}
	// A guest can request a retry even if the call has no retry policy.
	if got := run(wire.Call{Task: "g.fail", Input: json.RawMessage(`"retry"`)}); got.State != wire.StateSuccess || got.Attempt != 3 {
		t.Errorf("retry without a policy: %s after %d attempts", got.State, got.Attempt)
	}
	if got := run(wire.Call{Task: "g.fail", Input: json.RawMessage(`"long"`)}); got.Error == nil || len(got.Error.Message) < 3000 {
		t.Errorf("a long message: %+v", got.Error)
	}
}

func checkLogs(t *testing.T, c *windrow.Client, run runner) {
	t.Helper()
	panicked := run(wire.Call{Task: "g.panic", Input: json.RawMessage(`null`)})
	if e := panicked.Error; e == nil || e.Type != "panic" || e.Message != "fell 3 deep" {
		t.Errorf("panic: %+v", e)
	}
	if log := guestLog(t, c, panicked.ID); !strings.HasPrefix(log, "fell 3 deep\nmain.nested(") || strings.Count(log, "main.nested(") != 4 {
		t.Errorf("the log of a panic is\n%s", log)
	}

	talked := run(wire.Call{Task: "g.talk", Input: json.RawMessage(`3`)})
	if want := `"true unknown operation 9999 talk true"`; string(talked.Result) != want {
		t.Errorf("talk: %s %+v, want %s", talked.Result, talked.Error, want)
	}
	if log := guestLog(t, c, talked.ID); !strings.HasPrefix(log, "printed to stdout\n") || strings.Count(log, "level=INFO msg=line n=") != 3 {
		t.Errorf("the log is\n%s", log)
	}
}

func checkLimits(t *testing.T, run runner) {
	t.Helper()
	for _, how := range []string{`"compute"`, `"done"`} {
		got := run(wire.Call{Task: "g.wait", Input: json.RawMessage(how), SoftTimeout: windrow.After(300 * time.Millisecond), Timeout: windrow.After(20 * time.Second)})
		if got.State != wire.StateFailure || got.Error.Type != "soft_timeout" {
			t.Errorf("soft time limit by %s: %s %+v", how, got.State, got.Error)
		}
	}
	if got := run(wire.Call{Task: "g.memory", Input: json.RawMessage(`42`)}); got.State != wire.StateSuccess {
		t.Errorf("42 MiB of 64 and garbage: %+v", got.Error)
	}
	if got := run(wire.Call{Task: "g.memory", Input: json.RawMessage(`70`)}); got.State != wire.StateFailure || got.Error.Type != "out_of_memory" {
		t.Errorf("70 MiB of 64: %s %+v", got.State, got.Error)
	}
}

// wrongArguments verifies that invalid arguments are a permanent error that
// names the field, whether the node or the guest detects it.
func wrongArguments(t *testing.T, c *windrow.Client) {
	for input, field := range map[string]string{`{"x":101}`: "x", `{"y":1}`: "x", `{"x":1,"y":"2"}`: "y", `[1]`: "object"} {
		got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "g.add", Input: json.RawMessage(input), Retry: &wire.Retry{Max: 3}})
		said := fmt.Sprint(err)
		if err == nil {
			if got.State != wire.StateFailure || got.Attempt != 1 || got.Error.Type != "invalid_arguments" {
				t.Errorf("%s: %s after %d attempts, %+v", input, got.State, got.Attempt, got.Error)
				continue
			}
			said = got.Error.Message
		}
		if !strings.Contains(said, field) {
			t.Errorf("%s: %s does not name %s", input, said, field)
		}
	}
}

// TestGuestWrongModules verifies that errors in a module are reported when it
// is uploaded.
func TestGuestWrongModules(t *testing.T) {
	checkout.OnlyFull(t) // it builds Go guests
	t.Parallel()
	ctx := t.Context()
	c := inprocess.Start(t).Client()
	const twoMistakes = `
func f(*guest.Context, int) (int, error) { return 0, nil }

var _, _ = guest.Handle("f", f), guest.Handle("f", f)
var _ = guest.Handle("g", func(*guest.Context, struct{ C chan int }) (int, error) { return 0, nil })
`
	for source, wants := range map[string][]string{
		guestHead:               {"this module has no tasks: call guest.Handle"},
		guestHead + twoMistakes: {`task "f": another task of this module has the same name`, "field C: chan int: chan cannot be encoded as JSON"},
	} {
		_, _, err := c.Modules.PushFile(ctx, "wrong", buildGuest(t, source, "-buildmode=c-shared"))
		for _, want := range wants {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %s", err, want)
			}
		}
	}
	// Built as a command, its tasks cannot be called, so the upload is refused.
	if _, _, err := c.Modules.PushFile(ctx, "command", buildGuest(t, guestSource)); err == nil {
		t.Error("a reactor built without -buildmode=c-shared was taken")
	}
}

func guestLog(t *testing.T, c *windrow.Client, id string) string {
	t.Helper()
	r, err := c.Tasks.Logs(t.Context(), id, windrow.LogOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// TestGuestDocs runs the example in docs/guides/go.md.
func TestGuestDocs(t *testing.T) {
	checkout.OnlyFull(t)
	t.Parallel()
	page, err := os.ReadFile("../../docs/guides/go.md")
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, name := range []string{"main.go", "main_test.go"} {
		_, rest, _ := strings.Cut(string(page), "`"+name+"`")
		_, code, _ := strings.Cut(rest, "```go\n")
		files[name], _, _ = strings.Cut(code, "```\n")
	}
	_, rest, _ := strings.Cut(string(page), "windrow task run orders.price --input '")
	input, rest, _ := strings.Cut(rest, "'\n```\n\n```\n")
	want, _, _ := strings.Cut(rest, "\n```")

	dir := guestFolder(t, files)
	goIn(t, dir, nil, "vet", "./...")
	goIn(t, dir, nil, "test", "./...")
	if got := goIn(t, dir, nil, "run", ".", "price", input); !strings.HasSuffix(got, want+"\n") {
		t.Errorf("as a program it says %s, want %s", got, want)
	}
	c := inprocess.Start(t).Client()
	if _, _, err := c.Modules.PushFile(t.Context(), "orders", buildWasm(t, dir, "-buildmode=c-shared")); err != nil {
		t.Fatal(err)
	}
	for _, call := range []struct{ task, input, want string }{{"price", input, want}, {"add", `{"x":1}`, "11"}, {"ping", "", ""}} {
		got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "orders." + call.task, Input: json.RawMessage(call.input)})
		if err != nil || got.State != wire.StateSuccess || string(got.Result) != call.want && call.want != "" {
			t.Errorf("%s: %s %s, %v, want %s", call.task, got.State, got.Result, err, call.want)
		}
	}
}
