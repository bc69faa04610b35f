package host

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/source"
)

// TestPythonPackages_areCompiledOnce imports two versions of a module with the same packages. The
// second import starts from the image with the compiled packages.
func TestPythonPackages_areCompiledOnce(t *testing.T) {
	h := newLanguageHost(t)
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	shapes := write("shapes.py", fmt.Sprintf("SIDES = 4 # %s\n%s", t.Name(), strings.Repeat("# long\n", leastPackages/7)))
	count := func() int {
		images, err := filepath.Glob(filepath.Join(h.cfg.CacheDir, "*"+revision, indexFile))
		if err != nil {
			t.Fatal(err)
		}
		return len(images)
	}
	if _, err := h.compiler.language(t.Context(), "python", ""); err != nil { // its image must not count
		t.Fatal(err)
	}
	created := []int{count()}
	for version := 1; version <= 2; version++ {
		text := fmt.Sprintf("from windrow._sandbox import _packages\nimport shapes\nfrom windrow import task\nCOMPILED = shapes.__file__ in _packages._codes\n"+
			"@task\ndef sides() -> list[int]: return [shapes.SIDES, %d, COMPILED]\n", version)
		m := sourceModule(t, source.Manifest{Language: "python", Entry: "job"}, map[string]string{"job.py": write("job.py", text), "site-packages/shapes.py": shapes})
		if err := h.Compile(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		if o, want := run(t, h, call(m, "sides", `{}`)), fmt.Sprintf("[4,%d,true]", version); string(o.Result) != want {
			t.Errorf("got %s %+v, want %s", o.Result, o.Error, want)
		}
		created = append(created, count())
	}
	if created[1] != created[0]+2 || created[2] != created[1]+1 {
		t.Errorf("the cache has %v images", created)
	}
}

// TestPythonPackages_laterVersionsNeedNoParts imports versions of a large module. Only those with other imports read its parts.
func TestPythonPackages_laterVersionsNeedNoParts(t *testing.T) {
	h := newLanguageHost(t)
	dir := t.TempDir()
	write := func(name, text string) string {
		file := filepath.Join(dir, name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return file
	}
	padding := strings.Repeat("# long\n", leastPackages/7+1)
	packed, err := source.Pack([][]string{{"site-packages/round.py", "site-packages/square.py"}},
		map[string]string{"site-packages/round.py": write("round.py", "SIDES = 0\n"+padding), "site-packages/square.py": write("square.py", "SIDES = 4")})
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct{ shape, count, part, want string }{
		{"round", "1", string(packed.Bytes), "[0,1]"},
		{"round", "2", "not read", "[0,2]"},
		{"square", "3", string(packed.Bytes), "[4,3]"},
		{"round", "1", "not read", "[0,1]"},
	} {
		text := fmt.Sprintf("import %s as shape, large\nfrom windrow import task\n@task\ndef sides(): return [shape.SIDES, large.COUNT] # %d\n", x.shape, len(x.part))
		m := sourceModule(t, source.Manifest{Language: "python", Entry: "job", Parts: packed.Parts},
			map[string]string{"job.py": write("job.py", text), "large.py": write("large.py", "COUNT = "+x.count+"\n"+padding)})
		m.Parts = []string{write("part", x.part)}
		if err := h.Compile(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		if o := run(t, h, call(m, "sides", `{}`)); string(o.Result) != x.want {
			t.Errorf("got %s %+v, want %s", o.Result, o.Error, x.want)
		}
	}
}

func TestAddImports(t *testing.T) {
	names := map[string]bool{}
	addImports(names, "import os, celery.app as c\nfrom kombu import (Queue,\n\nINSTALLED_APPS = ['blog.posts']\n")
	for _, name := range []string{"celery.app", "kombu", "kombu.Queue", "blog", "blog.posts"} {
		if !names[name] {
			t.Errorf("%s is missing in %v", name, names)
		}
	}
}
