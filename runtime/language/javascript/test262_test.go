package javascript_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// test262 is a test file of the official test suite.
type test262 struct {
	path, source string
	flags        []string
	includes     []string
	features     []string
	negative     string // error that it must throw
}

// sample262 is the share of the tests that run: one of this number.
const sample262 = 20

// notInRuntime lists features that need a second realm or threads, and large ones that QuickJS
// does not have.
var notInRuntime = []string{"cross-realm", "Temporal", "ShadowRealm", "decorators", "Atomics", "SharedArrayBuffer", "IsHTMLDDA", "host-gc-required"}

var metadata = regexp.MustCompile(`(?s)/\*---(.*?)---\*/`)

// list returns the values of a list in the metadata, in either form of YAML.
func list(meta, key string) []string {
	inline := regexp.MustCompile(`(?m)^\s*` + key + `:\s*\[([^\]]*)\]`).FindStringSubmatch(meta)
	if inline != nil {
		return strings.FieldsFunc(inline[1], func(r rune) bool { return r == ',' || r == ' ' || r == '\n' })
	}
	lines := regexp.MustCompile(`(?m)^\s*` + key + `:\s*\n((?:\s*- .*\n)+)`).FindStringSubmatch(meta)
	if lines == nil {
		return nil
	}
	return strings.Fields(strings.ReplaceAll(lines[1], "- ", ""))
}

func read262(path string) (*test262, error) {
	source, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	t := &test262{path: path, source: string(source)}
	if found := metadata.FindStringSubmatch(t.source); found != nil {
		meta := found[1] + "\n"
		t.flags, t.includes, t.features = list(meta, "flags"), list(meta, "includes"), list(meta, "features")
		if negative := regexp.MustCompile(`negative:[^$]*?type: *(\w+)`).FindStringSubmatch(meta); negative != nil {
			t.negative = negative[1]
		}
	}
	return t, nil
}

// suitable reports whether the runtime can run a test. Modules would need files.
func (t *test262) suitable() bool {
	return !slices.Contains(t.flags, "module") && !slices.ContainsFunc(t.features, func(f string) bool { return slices.Contains(notInRuntime, f) })
}

// input returns the argument of the task that runs a test.
func (t *test262) input(root string) (string, error) {
	var harness strings.Builder
	names := []string{"assert.js", "sta.js"}
	if slices.Contains(t.flags, "async") {
		names = append(names, "doneprintHandle.js")
	}
	for _, name := range append(names, t.includes...) {
		text, err := os.ReadFile(filepath.Join(root, "harness", name))
		if err != nil {
			return "", err
		}
		harness.Write(append(text, '\n'))
	}
	b, err := json.Marshal(map[string]any{"input": map[string]any{
		"source": t.source, "harness": harness.String(), "strict": slices.Contains(t.flags, "onlyStrict"),
		"negative": t.negative, "isAsync": slices.Contains(t.flags, "async"),
	}})
	return string(b), err
}

// TestTest262 runs a sample of the official tests of ECMAScript and prints the results by feature.
// TEST262 is the folder of a clone of github.com/tc39/test262.
func TestTest262(t *testing.T) {
	root := os.Getenv("TEST262")
	if root == "" {
		t.Skip("run it with TEST262, see runtime/language/javascript/README.md")
	}
	h, n, passed := newHost(t), 0, 0
	m := module(t, "testdata/test262.js")
	failed := map[string]int{}
	err := filepath.WalkDir(filepath.Join(root, "test"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.HasSuffix(path, ".js") || strings.Contains(path, "_FIXTURE") {
			return err
		}
		n++
		if n%sample262 != 0 {
			return nil
		}
		test, err := read262(path)
		if err != nil || !test.suitable() {
			return err
		}
		input, err := test.input(root)
		if err != nil {
			return err
		}
		o := run(t, h, m, "run", input)
		if string(o.Result) == `"passed"` {
			passed++
			return nil
		}
		feature := "no new feature"
		if len(test.features) > 0 {
			feature = test.features[0]
		}
		failed[feature]++
		t.Log(strings.TrimPrefix(path, root), string(o.Result), o.Error)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	total := 0
	for _, count := range failed {
		total += count
	}
	fmt.Printf("%d of %d passed (%s %%)\n", passed, passed+total, strconv.FormatFloat(100*float64(passed)/float64(passed+total), 'f', 1, 64))
	names := slices.SortedFunc(maps.Keys(failed), func(a, b string) int { return cmp.Or(failed[b]-failed[a], cmp.Compare(a, b)) })
	for _, name := range names {
		fmt.Printf("%5d failed: %s\n", failed[name], name)
	}
}
