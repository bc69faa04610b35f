package suite

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// casesFile is the table of cases that the clients in all languages pass.
//
//go:embed cases.json
var casesFile []byte

type table struct {
	Workflows map[string]json.RawMessage `json:"workflows"`
	Cases     []clientCase               `json:"cases"`
}

// clientCase is a case of the table. Its steps run one after another. The last
// one must return Want or fail with Error, of which each only names some fields.
type clientCase struct {
	Name string `json:"name"`
	// Servers lists the client's servers, each "up" or "down". The default is one
	// that is up.
	Servers []string `json:"servers"`
	// RetryFor is the client's setting in seconds.
	RetryFor *float64     `json:"retry_for,omitempty"`
	Steps    []clientStep `json:"steps"`
	// Faults happen to the first requests; see faultyServer.
	Faults []string        `json:"faults,omitempty"`
	Want   json.RawMessage `json:"want,omitempty"`
	// Unordered allows any order of the items in Want.
	Unordered bool            `json:"unordered,omitempty"`
	Error     json.RawMessage `json:"error,omitempty"`
}

// clientStep calls a method of the client, whose name is written as in Python.
// The argument "$" is the result of the previous step. "$id", also as an option,
// is the id in the last result that has one.
type clientStep struct {
	Call    string            `json:"call"`
	Args    []json.RawMessage `json:"args,omitempty"`
	Options json.RawMessage   `json:"options,omitempty"`
	// Take is the number of items to read from a stream without an end.
	Take int `json:"take,omitempty"`
}

// outcome is the result of a case: a value or an error.
type outcome struct {
	Value json.RawMessage `json:"value"`
	Error json.RawMessage `json:"error"`
}

// runner runs cases with one client, in the given namespace.
type runner func(t *testing.T, namespace string, cases []clientCase) []outcome

// sdk is the folder of the clients.
const sdk = "../../sdk"

// TestClients runs the table of cases with the clients for Go, Python and TypeScript.
func TestClients(t *testing.T) {
	t.Parallel()
	// Go repeats a test only if a file has changed that the test itself has seen.
	for _, folder := range []string{"/python", "/javascript/client/dist", "/javascript/client/test"} {
		_ = filepath.WalkDir(sdk+folder, func(_ string, _ fs.DirEntry, err error) error { return err }) // dist can be missing
	}
	for name, run := range map[string]runner{
		"go":         runGo,
		"python":     program(sdk+"/python", "python3", "-B", "-m", "tests.cases", "Client"),
		"asyncio":    program(sdk+"/python", "python3", "-B", "-m", "tests.cases", "AsyncClient"),
		"typescript": program(sdk+"/javascript/client", "node", "test/cases.js"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, err := os.Stat(sdk + "/javascript/client/dist/index.js"); err != nil && name == "typescript" {
				t.Skip("needs the compiled client: install npm, then run make client")
			}
			n, namespace := shared.Get(t)
			exerciseClient(t, n.URL(), namespace, run)
		})
	}
}

func exerciseClient(t *testing.T, server string, namespace string, run runner) {
	t.Helper()
	var all table
	if err := json.Unmarshal(casesFile, &all); err != nil {
		t.Fatal(err)
	}
	c, err := windrow.New(windrow.Config{Servers: []string{server}, Namespace: namespace})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	(&suite{T: t, c: c}).push()
	for name, definition := range all.Workflows {
		must[*wire.Workflow](t)(c.Workflows.PutText(bounded(t), name, definition, false, false))
	}
	cases := all.Cases
	for i := range cases {
		cases[i].Servers = faultyServers(t, server, cases[i])
	}
	found := run(t, namespace, cases)
	if len(found) != len(cases) {
		t.Fatalf("%d outcomes of %d cases", len(found), len(cases))
	}
	for i, each := range cases {
		t.Run(each.Name, func(t *testing.T) {
			got, want := found[i].Value, each.Want
			if each.Error != nil || want == nil || found[i].Error != nil {
				got, want = found[i].Error, each.Error
			}
			if want == nil || got == nil {
				t.Fatalf("got the value %s and the error %s", found[i].Value, found[i].Error)
			}
			value, wanted := decoded(t, got), decoded(t, want)
			if each.Unordered {
				sortLike(value, wanted)
			}
			if fault := differs(value, wanted); fault != "" {
				t.Errorf("%s\ngot  %s\nwant %s", fault, got, want)
			}
		})
	}
}

func decoded(t *testing.T, text json.RawMessage) any {
	t.Helper()
	var v any
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v
}

// sortLike moves each item of a list to the place of the expected item that it matches.
func sortLike(value, want any) {
	list, _ := value.([]any)
	wanted, _ := want.([]any)
	for i := range min(len(list), len(wanted)) {
		for j := i; j < len(list); j++ {
			if differs(list[j], wanted[i]) == "" {
				list[i], list[j] = list[j], list[i]
				break
			}
		}
	}
}

// differs returns the first difference between a value and the expected one, which only
// names some fields of its objects. "*" is any text.
func differs(got, want any) string {
	switch want := want.(type) {
	case map[string]any:
		object, ok := got.(map[string]any)
		for name, value := range want {
			if fault := differs(object[name], value); !ok || fault != "" {
				return name + ": " + fault
			}
		}
		return ""
	case []any:
		list, ok := got.([]any)
		if !ok || len(list) != len(want) {
			return fmt.Sprintf("%d items instead of %d", len(list), len(want))
		}
		for i := range want {
			if fault := differs(list[i], want[i]); fault != "" {
				return fmt.Sprintf("[%d]: %s", i, fault)
			}
		}
		return ""
	}
	if text, ok := got.(string); got != want && (want != "*" || !ok || text == "") {
		return fmt.Sprintf("%v instead of %v", got, want)
	}
	return ""
}

// program runs the cases with a program in another language. It reads them from its input,
// and writes a list of outcomes.
func program(folder, name string, args ...string) runner {
	return func(t *testing.T, namespace string, cases []clientCase) []outcome {
		t.Helper()
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("needs %s: install it", name)
		}
		input, err := json.Marshal(cases)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*limit)
		defer cancel()
		c := exec.CommandContext(ctx, name, append(args, namespace)...)
		c.Dir = folder
		var stderr strings.Builder
		c.Stdin, c.Stderr = bytes.NewReader(input), &stderr
		out, err := c.Output()
		var found []outcome
		if err == nil {
			err = json.Unmarshal(out, &found)
		}
		if err != nil {
			t.Fatalf("%v\n%s\n%s", err, out, &stderr)
		}
		return found
	}
}
