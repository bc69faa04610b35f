package host

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testservice"
)

var moduleCount = flag.Int("modules", 20, "number of modules in BenchmarkManyModules")

// BenchmarkLanguages measures small tasks, each with fresh state, inside the
// sandbox. p50 and p99 are the times from the start of an attempt to its result.
func BenchmarkLanguages(b *testing.B) {
	h := newLanguageHost(b)
	for _, c := range []struct {
		name, task string
		module     func(testing.TB) Module
	}{
		{"c", "add", func(t testing.TB) Module { return addGuest(t, guests.Add) }},
		{"rust", "add", func(t testing.TB) Module { return addGuest(t, guests.AddRust) }},
		{"go", "add", func(t testing.TB) Module {
			return buildGuest(t, "goadd", KindReactor)
		}},
		{"javascript", "add", func(t testing.TB) Module {
			return sourceModule(t, source.Manifest{Language: "javascript", Entry: "small.js"}, map[string]string{"small.js": "testdata/small.js"})
		}},
		{"python", "add", func(t testing.TB) Module {
			return sourceModule(t, source.Manifest{Language: "python", Entry: "small"}, map[string]string{"small.py": "testdata/small.py"})
		}},
	} {
		b.Run(c.name, func(b *testing.B) {
			m := c.module(b)
			m.Name = filepath.Base(c.name)
			if err := h.Compile(b.Context(), m); err != nil { // it can take longer than an attempt may
				b.Fatal(err)
			}
			if o := run(b, h, call(m, c.task, `{"args":[1,2]}`)); !o.OK {
				b.Fatalf("%+v", o.Error)
			}
			benchmarkTask(b, h, call(m, c.task, `{"args":[1,2]}`))
		})
	}
}

// BenchmarkEngine reports the processor time for compiling Python, and that of the quickest attempt of a task that computes.
func BenchmarkEngine(b *testing.B) {
	children := func() float64 {
		var used syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_CHILDREN, &used)
		return float64(used.Utime.Nano()+used.Stime.Nano()) / 1e9
	}
	h := newHost(b, func(c *Config) { c.ShareCode = nil })
	before := children()
	if err := h.PrepareLanguage(b.Context(), "python"); err != nil {
		b.Fatal(err)
	}
	compile := children() - before
	m := sourceModule(b, source.Manifest{Language: "python", Entry: "compute"}, map[string]string{"compute.py": "testdata/compute.py"})
	var cpu []int64
	for b.Loop() {
		o := run(b, h, call(m, "compute", `{}`))
		if !o.OK {
			b.Fatalf("%+v", o.Error)
		}
		cpu = append(cpu, o.Usage.CPUNanos)
	}
	b.ReportMetric(compile, "compile-s")
	b.ReportMetric(float64(slices.Min(cpu))/1e6, "compute-ms")
}

// addGuest returns a module of package guests.
func addGuest(t testing.TB, name string) Module {
	path := filepath.Join(t.TempDir(), name+".wasm")
	if err := os.WriteFile(path, guests.Wasm(name), 0o600); err != nil {
		t.Fatal(err)
	}
	return Module{Digest: "bench-" + name, Path: path, Kind: KindReactor, Reusable: true}
}

// benchmarkTask keeps some attempts ahead, so that the sandbox does not wait.
func benchmarkTask(b *testing.B, h *Host, a *Attempt) {
	const ahead = 16
	results := make(chan Result, ahead)
	var wall, cpu []int64
	b.ResetTimer()
	for i := range b.N + ahead {
		if i >= ahead {
			r := <-results
			if !r.Outcome.OK {
				b.Fatalf("%+v", r.Outcome.Error)
			}
			wall, cpu = append(wall, r.Outcome.Usage.WallNanos), append(cpu, r.Outcome.Usage.CPUNanos)
		}
		if i < b.N {
			h.Submit(a, func(r Result) { results <- r })
		}
	}
	slices.Sort(wall)
	slices.Sort(cpu)
	b.ReportMetric(float64(wall[len(wall)/2])/1e3, "p50-us")
	b.ReportMetric(float64(wall[len(wall)*99/100])/1e3, "p99-us")
	b.ReportMetric(float64(cpu[len(cpu)/2])/1e3, "cpu-us")
}

// BenchmarkPythonQuery measures a task that connects to PostgreSQL and runs a query. It
// reports the processor time of the guest, which a busy machine changes least, and that of
// both processes for each attempt.
func BenchmarkPythonQuery(b *testing.B) {
	s := newSystems(b)
	s.add("warehouse", "postgres", testservice.Postgres(b))
	h := newLanguageHost(b)
	m := sourceModule(b, source.Manifest{Language: "python", Entry: "query"}, driverFiles(b, "query.py"))
	if err := h.Compile(b.Context(), m); err != nil {
		b.Fatal(err)
	}
	a := call(m, "query", `{"args":[1]}`)
	a.OnHostCall = func(_ int32, _ []byte, reply func(int64, []byte)) { reply(abi.CodeRefused, nil) }
	a.OnStream = func(r StreamRequest) { go s.serve(r) }
	run(b, h, a)
	var cpu []int64
	parent, child := processorTimes(h)
	for b.Loop() {
		o := run(b, h, a)
		if string(o.Result) != `"customer 1"` {
			b.Fatalf("%s %+v", o.Result, o.Error)
		}
		cpu = append(cpu, o.Usage.CPUNanos)
	}
	p, c := processorTimes(h)
	slices.Sort(cpu)
	b.ReportMetric(float64(cpu[len(cpu)/10])/1e3, "p10-guest-us")
	b.ReportMetric(float64(cpu[len(cpu)/2])/1e3, "p50-guest-us")
	b.ReportMetric(float64((p-parent).Nanoseconds())/1e3/float64(b.N), "parent-us")
	b.ReportMetric(float64((c-child).Nanoseconds())/1e3/float64(b.N), "child-us")
}

// BenchmarkManyModules runs tasks of many Python modules in turn. It reports the
// time to change the module of a sandbox, and the memory: that of the sandboxes,
// and that of the images, which are files in the page cache.
func BenchmarkManyModules(b *testing.B) {
	h := newLanguageHost(b)
	text, err := os.ReadFile("testdata/small.py")
	if err != nil {
		b.Fatal(err)
	}
	modules := make([]Module, *moduleCount)
	images := int64(0)
	for i := range modules {
		path := filepath.Join(b.TempDir(), "small.py")
		if err := os.WriteFile(path, fmt.Appendf(text, "\nnumber = %d\n", i), 0o600); err != nil {
			b.Fatal(err)
		}
		modules[i] = sourceModule(b, source.Manifest{Language: "python", Entry: "small"}, map[string]string{"small.py": path})
		if err := h.Compile(b.Context(), modules[i]); err != nil {
			b.Fatal(err)
		}
		st, err := os.Stat(filepath.Join(h.cfg.CacheDir, modules[i].Digest+revision, imageFile))
		if err != nil {
			b.Fatal(err)
		}
		images += st.Size()
	}
	next := 0
	_, before := processorTimes(h)
	for b.Loop() {
		if o := run(b, h, call(modules[next%len(modules)], "add", `{"args":[1,2]}`)); string(o.Result) != "3" {
			b.Fatalf("%+v", o.Error)
		}
		next++
	}
	_, after := processorTimes(h)
	b.ReportMetric(float64((after-before).Microseconds())/float64(b.N), "cpu-us")
	sandboxes := int64(0)
	look(h, func(l *loop) {
		for _, c := range l.children {
			sandboxes += c.memoryUse()
		}
	})
	b.ReportMetric(float64(sandboxes)/(1<<20), "sandboxes-MiB")
	b.ReportMetric(float64(images)/(1<<20), "images-MiB")
}
