package suite

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// greet replaces the task of the README.
func greet(_ context.Context, a *host.Attempt) queue.Outcome {
	var call struct{ Args [1]string }
	if err := json.Unmarshal(a.Input, &call); err != nil {
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrFatal, Message: err.Error()}}
	}
	a.OnLog([]byte("greeting " + call.Args[0] + "\n"))
	return queue.Outcome{OK: true, Result: windrow.JSON("Hello, " + call.Args[0] + "!")}
}

var block = regexp.MustCompile("(?ms)^```(python|ts|go)\n(.*?)^```")

// TestDocs_clientExamplesRun runs the examples in docs/guides/clients.md. That for Go is only
// compiled, because it uses the default address.
func TestDocs_clientExamplesRun(t *testing.T) {
	n := inprocess.New(t).UseScript(greet)
	n.Start()
	if _, _, err := n.Client().Modules.Push(t.Context(), "hello", bytes.NewReader(inprocess.Module(`"tasks":[{"name":"greet"}]`))); err != nil {
		t.Fatal(err)
	}
	t.Setenv("WINDROW_SERVER", n.URL())
	output := map[string]string{}
	dir := t.TempDir()
	for i, m := range block.FindAllStringSubmatch(clientsPage(t), -1) {
		file := filepath.Join(dir, fmt.Sprintf("example%d.%s", i, map[string]string{"python": "py", "ts": "ts", "go": "go"}[m[1]]))
		if err := os.WriteFile(file, []byte(m[2]), 0o600); err != nil {
			t.Fatal(err)
		}
		switch m[1] {
		case "python":
			output[m[1]] += inFolder(t, sdk+"/python", "python3", "-B", "-c", m[2])
		case "go":
			inFolder(t, sdk, "go", "vet", file)
		}
	}
	if _, err := os.Stat(sdk + "/javascript/client/dist/index.js"); err == nil {
		output["ts"] = runTypeScript(t, dir)
	}
	for language, text := range output {
		for _, promised := range []string{"Hello, Ada!", "Hello, Ben!", "Hello, Cleo!", "greeting Ada"} {
			if !strings.Contains(text, promised) {
				t.Errorf("%s: the examples do not print %q:\n%s", language, promised, text)
			}
		}
	}
}

// runTypeScript compiles and runs the TypeScript files of a folder, as a project that has
// installed the client.
func runTypeScript(t *testing.T, dir string) string {
	t.Helper()
	client, err := filepath.Abs(sdk + "/javascript/client")
	if err != nil {
		t.Fatal(err)
	}
	scope := filepath.Join(dir, "node_modules", "@windrow")
	if err := os.MkdirAll(scope, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(client, filepath.Join(scope, "client")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "package.json"), []byte(`{"type": "module"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.ts"))
	if err != nil || len(files) < 2 {
		t.Fatalf("%d examples: %v", len(files), err)
	}
	options := []string{"--strict", "--target", "es2022", "--module", "nodenext", "--lib", "es2023,dom,dom.asynciterable", "--types", ""}
	inFolder(t, dir, filepath.Join(client, "node_modules/.bin/tsc"), append(options, files...)...)
	out := ""
	for _, file := range files {
		out += inFolder(t, dir, "node", strings.TrimSuffix(file, ".ts")+".js")
	}
	return out
}

// TestDocs_clientsHaveTheSameMethods looks for the methods in docs/guides/clients.md in all
// clients.
func TestDocs_clientsHaveTheSameMethods(t *testing.T) {
	_, table, found := strings.Cut(clientsPage(t), "| Python | Go | Purpose |")
	table, _, end := strings.Cut(table, "\n\n")
	if !found || !end {
		t.Fatal("docs/guides/clients.md has no table of methods")
	}
	var python, typescript []string
	for row := range strings.SplitSeq(table, "\n") {
		names, rest, _ := strings.Cut(strings.TrimPrefix(row, "| "), " |")
		goNames, _, _ := strings.Cut(rest, " |")
		if strings.Count(names, ",") != strings.Count(goNames, ",") {
			t.Errorf("Python has %s, but Go has%s", names, goNames)
		}
		for _, m := range regexp.MustCompile("`([A-Z][\\w.]+)`").FindAllStringSubmatch(goNames, -1) {
			if !goClientHas(m[1]) {
				t.Errorf("the Go client has no method %s", m[1])
			}
		}
		for _, m := range regexp.MustCompile("`(\\w+)`").FindAllStringSubmatch(names, -1) {
			words := strings.Split(m[1], "_")
			for i, word := range words {
				words[i] = strings.ToUpper(word[:1]) + word[1:]
			}
			pascal := strings.Join(words, "")
			python = append(python, "Client."+m[1], "AsyncClient."+m[1])
			typescript = append(typescript, strings.ToLower(pascal[:1])+pascal[1:])
		}
	}
	if len(typescript) < 20 {
		t.Fatalf("only %d methods", len(typescript))
	}
	inFolder(t, sdk+"/python", "python3", "-B", "-c", "from windrow import AsyncClient, Client\n"+strings.Join(python, "\n"))
	if _, err := os.Stat(sdk + "/javascript/client/dist/index.js"); err == nil {
		script := `import { Client } from "./dist/index.js"; for (const name of process.argv.slice(1)) if (!Client.prototype[name]) throw new Error(name);`
		inFolder(t, sdk+"/javascript/client", "node", append([]string{"--input-type=module", "-e", script}, typescript...)...)
	}
}

// goClientHas reports whether the client has a method such as "Events" or "Tasks.Submit".
func goClientHas(name string) bool {
	owner := reflect.TypeFor[*windrow.Client]()
	if service, method, ok := strings.Cut(name, "."); ok {
		field, found := owner.Elem().FieldByName(service)
		if !found {
			return false
		}
		owner, name = field.Type, method
	}
	_, found := owner.MethodByName(name)
	return found
}

func clientsPage(t *testing.T) string {
	t.Helper()
	page, err := os.ReadFile("../../docs/guides/clients.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(page)
}

// inFolder runs a program and returns its output. It skips the test if this machine has no
// such program.
func inFolder(t *testing.T, folder, name string, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath(name); err != nil {
		t.Skipf("needs %s: install it", name)
	}
	c := exec.CommandContext(t.Context(), name, args...)
	c.Dir = folder
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
	return string(out)
}
