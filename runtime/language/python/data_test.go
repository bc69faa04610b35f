package python_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/source/project"
)

// TestData runs tasks with numpy and pandas in a sandbox. It compiles their runtime
// first, which takes a minute, so it only runs if WINDROW_DATA is set.
func TestData(t *testing.T) {
	if os.Getenv("WINDROW_DATA") == "" {
		t.Skip("run WINDROW_DATA=1 go test ./runtime/language/python")
	}
	h := newHost(t)
	t.Run("a report", func(t *testing.T) {
		const example = "../../../examples/python/sales"
		orders, err := os.ReadFile(filepath.Join(example, "orders.csv"))
		if err != nil {
			t.Fatal(err)
		}
		args, err := json.Marshal([]string{string(orders)})
		if err != nil {
			t.Fatal(err)
		}
		result, failure := runTask(t, h, built(t, example), "summarize", string(args))
		var report struct {
			Orders  int
			Revenue float64
		}
		if err := json.Unmarshal(result, &report); err != nil || report.Orders != 200 || report.Revenue != 6489.34 {
			t.Errorf("got %s %+v", result, failure)
		}
	})
	t.Run("time zones", func(t *testing.T) {
		result, failure := runTask(t, h, built(t, "testdata/zones.py"), "summer", "[]")
		if string(result) != `"2026-07-01T00:00:00+02:00"` {
			t.Errorf("got %s %+v", result, failure)
		}
	})
	t.Run("pydantic", func(t *testing.T) {
		result, failure := runTask(t, h, built(t, "testdata/sales.py"), "largest", `[[{"item":"tea","price":4.5},{"item":"pot","price":"20"}]]`)
		if string(result) != `{"item":"pot","price":20.0}` {
			t.Errorf("got %s %+v", result, failure)
		}
	})
	t.Run("random numbers", func(t *testing.T) {
		m := built(t, "testdata/random.py")
		var got [3]struct{ Fresh, Seeded []float64 }
		for i := range got {
			result, failure := runTask(t, h, m, "draw", "[]")
			if err := json.Unmarshal(result, &got[i]); err != nil {
				t.Fatalf("%v: %+v", err, failure)
			}
		}
		a, b := got[1], got[2]
		for i := range a.Fresh {
			if a.Fresh[i] == b.Fresh[i] {
				t.Errorf("two attempts drew %v from generator %d", a.Fresh[i], i)
			}
		}
		for i := range a.Seeded {
			if a.Seeded[i] != b.Seeded[i] {
				t.Errorf("the seeded generator %d returned %v and %v", i, a.Seeded[i], b.Seeded[i])
			}
		}
	})
}

// built packs a file or folder as windrow push does.
func built(t *testing.T, path string) host.Module {
	a, err := project.Build(t.Context(), path, project.Options{CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "module.tar.gz")
	if err := os.WriteFile(file, a.Bytes, 0o600); err != nil {
		t.Fatal(err)
	}
	return host.Module{Digest: module.Digest(a.Bytes), Path: file, Kind: host.KindScript, Language: a.RuntimeName()}
}
