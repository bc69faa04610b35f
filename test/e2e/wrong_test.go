package e2e

import (
	"bytes"
	"compress/gzip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// wrong is an invalid or unsuitable file that users upload instead of a module.
type wrong struct {
	what string
	file func(t *testing.T) string
	code string   // error code
	says []string // parts of the advice
}

// program is a Go program without dependencies.
const program = "package main\n\nfunc main() { println(\"hello\") }\n"

// wrongModules lists common mistakes, most common first.
var wrongModules = []wrong{
	{"a Go program, built for this machine", goFile(program, []string{"GOOS=linux", "GOARCH=amd64"}), "not_wasm", []string{"GOOS=wasip1 GOARCH=wasm go build"}},
	{"a Go program, built with `GOOS=js`", raw(importing("gojs", "runtime.scheduleTimeoutEvent")), "module_javascript_host", []string{"GOOS=wasip1"}},
	{"tasks of the Go SDK, built without `-buildmode=c-shared`", goFile(guestSource, wasip1), "module_bad_entry", []string{"-buildmode=c-shared", "windrow dev"}},
	{"a Go program without tasks, built with `-buildmode=c-shared`", goFile(program, wasip1, "-buildmode=c-shared"), "module_no_entry", []string{"without -buildmode=c-shared", "SDK"}},
	{"the Go SDK, and no call of `guest.Handle`", goFile(guestHead, wasip1, "-buildmode=c-shared"), "invalid_module", []string{"guest.Handle"}},
	{"an import that does not exist (`//go:wasmimport env magic`, a C function that is only declared)",
		goFile("package main\n\n//go:wasmimport env magic\nfunc magic()\n\nfunc main() { magic() }\n", wasip1), "module_unknown_import", []string{"env.magic", "link the library", "//go:wasmimport"}},
	{"a host function that does not exist", raw(importing("windrow", "http_get")), "module_unknown_import", []string{"windrow has call, read"}},
	{"Rust with wasm-bindgen, wasm-pack", raw(importing("__wbindgen_placeholder__", "__wbindgen_throw")), "module_javascript_host", []string{"--target wasm32-wasip1"}},
	{"Emscripten", raw(importing("env", "emscripten_memcpy_js")), "module_javascript_host", []string{"wasi-sdk", "-sSTANDALONE_WASM"}},
	{"AssemblyScript without the WASI shim", raw(importing("env", "abort")), "module_javascript_host", []string{"wasi-shim"}},
	{"a library: no entry point", raw(exporting("add")), "module_no_entry", []string{"It exports add, memory", "main function"}},
	{"a module beyond the largest size", sparse, "too_large", []string{"-ldflags='-s -w'", "--max-module"}},
	{"a module in text form", raw([]byte("(module)\n")), "not_wasm", []string{"wat2wasm"}},
	{"the source", raw([]byte(program)), "not_wasm", []string{"GOOS=wasip1 GOARCH=wasm go build"}},
	{"a compressed module", gzipped, "invalid_module", []string{"gunzip"}},
	{"half of a module", raw(guests.Wasm(guests.Echo)[:len(guests.Wasm(guests.Echo))/2]), "module_truncated", []string{"send it again"}},
	{"an empty file", raw(nil), "module_empty", []string{"is empty"}},
}

var wasip1 = []string{"GOOS=wasip1", "GOARCH=wasm"}

func raw(b []byte) func(*testing.T) string {
	return func(t *testing.T) string {
		file := filepath.Join(t.TempDir(), "task.wasm")
		if err := os.WriteFile(file, b, 0o644); err != nil {
			t.Fatal(err)
		}
		return file
	}
}

func goFile(source string, env []string, flags ...string) func(*testing.T) string {
	return func(t *testing.T) string {
		dir := guestFolder(t, map[string]string{"main.go": source})
		goIn(t, dir, env, append([]string{"build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", "task.wasm"}, flags...)...)
		return filepath.Join(dir, "task.wasm")
	}
}

func sparse(t *testing.T) string {
	file := raw(guests.Wasm(guests.Echo))(t)
	if err := os.Truncate(file, 64<<20+1); err != nil {
		t.Fatal(err)
	}
	return file
}

func gzipped(t *testing.T) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := z.Write(guests.Wasm(guests.Echo))
	if err == nil {
		err = z.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return raw(b.Bytes())(t)
}

// TestWrongModules uploads a module with each common mistake through the
// command line, and checks that each message names the fix.
func TestWrongModules(t *testing.T) {
	checkout.OnlyFull(t) // it builds Go guests
	t.Parallel()
	n := inprocess.Start(t)
	for _, w := range wrongModules {
		t.Run(w.code, func(t *testing.T) {
			push := exec.Command(testnode.CommandLine(t), "push", "--name", "wrong", w.file(t))
			push.Env = append(os.Environ(), "WINDROW_SERVER="+n.URL())
			var stdout, stderr bytes.Buffer
			push.Stdout, push.Stderr = &stdout, &stderr
			_ = push.Run() // the output says more than the exit code
			said := stderr.String()
			t.Logf("%s\n%s", w.what, said)
			if code := push.ProcessState.ExitCode(); code != 4 || stdout.Len() > 0 {
				t.Fatalf("%s: exit code %d, stdout %q, stderr %q", w.what, code, &stdout, said)
			}
			for _, s := range append(w.says, w.code) {
				if !strings.Contains(said, s) {
					t.Errorf("%s: what is said lacks %q: %s", w.what, s, said)
				}
			}
		})
	}
	if a := n.Do("GET", "/v1/modules/wrong", nil); a.Status != 404 {
		t.Errorf("a wrong module is there: %s", a.Body)
	}
}

func TestMaxModule_doesNotStopStoredModules(t *testing.T) {
	t.Parallel()
	cluster := inprocess.NewCluster(t, 1, "--role", "server")
	cluster.AddWorker("--max-module", "1MiB")
	c := cluster.Client()
	if _, _, err := c.Modules.PushFile(t.Context(), "caller", sharedGuest(t)); err != nil {
		t.Fatal(err)
	}
	got, err := c.Tasks.SubmitWait(t.Context(), wire.Call{Task: "caller.post", Input: []byte(`{"Connection": "missing", "Path": "/"}`)})
	if err != nil || got.Error == nil || got.Error.Type != "no_connection" {
		t.Errorf("the task must run until it needs its connection: %+v, %v", got, err)
	}
}
