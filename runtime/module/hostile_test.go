package module

import (
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// TestRead_refusesHostileModules refuses modules that made an engine hang or use gigabytes of
// memory. Most of them have only a few kilobytes.
func TestRead_refusesHostileModules(t *testing.T) {
	brIf := []byte{0x20, 0, 0x0d, 0}
	for _, c := range []struct {
		name string
		code string
		says string
		b    []byte
	}{
		{"br_table of 100,000", wasm.CodeLimit, "100,000 targets in one br_table", with(1, []byte{0x20, 0}, brTable(100_000))},
		{"br_table of 500,000", wasm.CodeLimit, "500,000 targets in one br_table", with(1, []byte{0x20, 0}, brTable(500_000))},
		{"six br_tables of 10,000", wasm.CodeLimit, "more than 50,000 targets in total",
			with(1, rep(6, join([]byte{2, 0x40, 0x20, 0}, brTable(10_000), []byte{0x0b})...))},
		{"100,000 blocks and 1,000 locals", wasm.CodeLimit, "nested",
			with(1000, rep(100_000, 2, 0x40), touch(1000), rep(100_000, join(brIf, []byte{0x0b})...))},
		{"10,000 blocks and 1,000 locals", wasm.CodeLimit, "used across",
			with(1000, rep(9_999, 2, 0x40), touch(1000), rep(9_999, join(brIf, []byte{0x0b})...))},
		{"2,000 loops and 50,000 locals", wasm.CodeLimit, "used across",
			with(50_000, rep(2000, 3, 0x40), touch(50_000), rep(2000, join(brIf, []byte{0x0b})...))},
		{"20,000 nested loops", wasm.CodeLimit, "nested", with(1, rep(20_000, 3, 0x40), rep(20_000, join(brIf, []byte{0x0b})...))},
		{"60,000 ifs one after the other", wasm.CodeLimit, "basic blocks", with(1, rep(60_000, 0x20, 0, 0x04, 0x40, 0x0b))},
		{"one loop with 10,000 ways back and 1,000 locals", wasm.CodeLimit, "used across",
			with(1000, []byte{3, 0x40}, touch(1000), rep(10_000, brIf...), []byte{0x0b})},
		{"10,000 exits from a block and 300 locals", wasm.CodeLimit, "used across",
			with(300, []byte{2, 0x40}, touch(300), rep(10_000, brIf...), []byte{0x0b}, get(300))},
		{"a table to a loop with 1,000 locals", wasm.CodeLimit, "used across",
			with(1000, []byte{3, 0x40}, touch(1000), []byte{0x20, 0}, brTable(10_000), []byte{0x0b})},
		{"reads after a long chain of blocks", wasm.CodeLimit, "basic blocks",
			with(1, rep(20_000, 0x20, 0, 0x04, 0x40, 0, 0x0b), get(1), rep(100_000, 0x20, 0, 0x1a))},
		{"30,000 checked addresses in 9,000 blocks", wasm.CodeLimit, "MiB to compile",
			with(1, []byte{2, 0x40, 0x20, 0}, rep(30_000, 0x28, 2, 0), []byte{0x1a}, rep(9_000, brIf...), []byte{0x0b})},
		{"2^28 locals in 37 bytes", wasm.CodeLimit, "268,435,456 locals", func() []byte {
			g := command()
			g.code = [][]byte{fn(list(append(u(1<<28), wasm.I32)))}
			return g.bytes()
		}()},
		{"2^32 locals in groups", wasm.CodeLimit, "locals", func() []byte {
			g := command()
			g.code = [][]byte{fn(list(append(u(1<<31), wasm.I32), append(u(1<<31), wasm.I32)))}
			return g.bytes()
		}()},
		{"table.grow without a maximum", wasm.CodeLimit, "declares no maximum", func() []byte {
			g := withCode(0xd0, 0x70, 0x41, 1, 0xfc, 15, 0, 0x1a)
			g.tables = [][]byte{{wasm.FuncRef, 0, 1}}
			return g.bytes()
		}()},
		{"table.grow to 2^27", wasm.CodeLimit, "134,217,728 elements", func() []byte {
			g := withCode(0xd0, 0x70, 0x41, 1, 0xfc, 15, 0, 0x1a)
			g.tables = [][]byte{join([]byte{wasm.FuncRef, 1, 1}, u(1<<27))}
			return g.bytes()
		}()},
		{"a table of 2^27", wasm.CodeLimit, "134,217,728 elements", func() []byte {
			g := command()
			g.tables = [][]byte{join([]byte{wasm.FuncRef, 0}, u(1<<27))}
			return g.bytes()
		}()},
		{"tables of 200,000 together", wasm.CodeLimit, "the tables can have", func() []byte {
			g := command()
			for range 4 {
				g.tables = append(g.tables, join([]byte{wasm.FuncRef, 0}, u(50_000)))
			}
			return g.bytes()
		}()},
		{"2,000 calls over 10,000 globals", wasm.CodeLimit, "MiB to compile", func() []byte {
			g := withCode(rep(2000, 0x10, 0)...)
			for range 10_000 {
				g.globals = append(g.globals, []byte{wasm.I32, 1, 0x41, 0, 0x0b})
			}
			return g.bytes()
		}()},
		{"10,000 calls with 1,000 results", wasm.CodeLimit, "values on its stack", func() []byte {
			g := withCode(append(rep(10_000, 0x10, 1), 0)...)
			g.types = append(g.types, join([]byte{0x60, 0}, sized(rep(1000, wasm.I32))))
			g.funcs = []byte{0, 1}
			g.code = append(g.code, fn(noLocals, 0))
			return g.bytes()
		}()},
		{"20,000 types", wasm.CodeLimit, "20,000 function types", module(section(secType, list(slices.Repeat([][]byte{funcType(">")}, 20_000)...)))},
		{"a section that lies about 2^28 entries", wasm.CodeLimit, "268,435,456 function types", module(section(secType, u(1<<28)))},
		{"a section that lies about 10,000 entries", wasm.CodeInvalid, "only 0 bytes are left", module(section(secType, u(10_000)))},
		{"names that lie about 2^31 entries", wasm.CodeLimit, "debug names", func() []byte {
			g := command()
			g.custom = [][]byte{custom("name", []byte{1}, sized(u(1<<31)))}
			return g.bytes()
		}()},
		{"names that lie about 1,000 entries", wasm.CodeInvalid, "only 0 bytes are left", func() []byte {
			g := command()
			g.custom = [][]byte{custom("name", []byte{1}, sized(u(1000)))}
			return g.bytes()
		}()},
	} {
		t.Run(c.name, func(t *testing.T) { refused(t, c.b, c.code, c.says) })
	}
}

// TestRead_acceptsModulesThatLimitsStop accepts modules that only cause trouble at run time.
// Deadlines and memory limits stop them.
func TestRead_acceptsModulesThatLimitsStop(t *testing.T) {
	chain := command()
	for i := range byte(64) { // 2^64 calls
		chain.funcs = append(chain.funcs, 0)
		chain.code[i] = fn(noLocals, 0x10, i+1, 0x10, i+1)
		chain.code = append(chain.code, fn(noLocals))
	}
	accepted(t, chain.bytes())
	accepted(t, withCode(0x10, 0).bytes())                                        // endless recursion
	accepted(t, withCode(3, 0x40, 0x0c, 0, 0x0b).bytes())                         // endless loop
	accepted(t, withCode(3, 0x40, 0x41, 1, 0x40, 0, 0x1a, 0x0c, 0, 0x0b).bytes()) // grows its memory forever
}

// TestRead_acceptsLargeCompilerOutput accepts code of real compilers that resembles hostile
// modules in its numbers.
func TestRead_acceptsLargeCompilerOutput(t *testing.T) {
	// An unoptimized C function has thousands of locals, each of which is used
	// in a single basic block. SQLite's interpreter at -O0 has 9,703.
	var body []byte
	for i := range uint64(2000) {
		for j := range uint64(5) {
			x := u(i*5 + j)
			body = append(append(body, 0x41, 1, 0x21), x...)
			body = append(append(append(body, 0x20), x...), 0x1a)
		}
		body = append(body, 0x41, 0, 0x04, 0x40, 0x0b)
	}
	info := accepted(t, with(10_000, body))
	if info.Costliest.CrossLocals > 10 {
		t.Errorf("%d locals seem to cross blocks", info.Costliest.CrossLocals)
	}
	// A Go function with many resume points uses one deep table.
	const points = 5000
	accepted(t, with(1, []byte{3, 0x40}, rep(points, 2, 0x40), []byte{0x20, 0}, brTable(points), []byte{0x0b}, rep(points, 0x01, 0x0b)))
}

// TestWeight_matchesMeasuredCompileTimes compares the estimated compile time with measurements of the engine;
// DESIGN.md has the list.
func TestWeight_matchesMeasuredCompileTimes(t *testing.T) {
	brIf := []byte{0x20, 0, 0x0d, 0}
	for _, c := range []struct {
		name     string
		measured time.Duration
		b        []byte
	}{
		{"ways back to a loop", 3 * time.Second, with(300, []byte{3, 0x40}, touch(300), rep(1000, brIf...), []byte{0x0b})},
		{"ways out of a block", 2 * time.Second, with(300, []byte{2, 0x40}, touch(300), rep(1000, brIf...), []byte{0x0b}, get(300))},
		{"nested loops", 6 * time.Second, with(300, rep(1000, 3, 0x40), touch(300), rep(1000, join(brIf, []byte{0x0b})...))},
		{"nested ifs", 4 * time.Second, with(300, rep(1000, 0x20, 0, 4, 0x40), touch(300), rep(1000, 0x0b), get(300))},
		{"ifs in a row", 4 * time.Second, with(10, rep(10_000, 0x20, 0, 4, 0x40, 0x0b), touch(10))},
		{"checked addresses", 2 * time.Second, with(1, []byte{2, 0x40, 0x20, 0}, rep(3000, 0x28, 2, 0), []byte{0x1a}, rep(3000, brIf...), []byte{0x0b})},
		{"one loop", 264 * time.Millisecond, with(8000, []byte{3, 0x40}, touch(8000), brIf, []byte{0x0b})},
	} {
		info, err := Read(c.b, Limits{CompileTime: time.Hour, CompileMemory: 1 << 40})
		if err != nil {
			t.Fatal(c.name, err)
		}
		if w := info.CompileTime; w < c.measured/2 || w > c.measured*4 {
			t.Errorf("%s: the estimate is %v, the engine took %v", c.name, w, c.measured)
		}
	}
}

// TestRead_allocatesLittleForHugeCounts verifies that refusing a module with huge counts allocates
// almost no memory.
func TestRead_allocatesLittleForHugeCounts(t *testing.T) {
	g := command()
	g.code = [][]byte{fn(list(append(u(1<<28), wasm.I32)))}
	lies := [][]byte{g.bytes(), module(section(secType, u(1<<28))), module(section(secCode, u(1<<31)))}
	for _, b := range lies {
		got := testing.AllocsPerRun(10, func() { _, _ = Read(b, Limits{}) })
		if got > 60 {
			t.Errorf("%v allocations for %d bytes", got, len(b))
		}
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for range 10 {
		_, _ = Read(lies[0], Limits{})
	}
	runtime.ReadMemStats(&after)
	bytes := (after.TotalAlloc - before.TotalAlloc) / 10
	if bytes > 10_000 {
		t.Errorf("%d bytes allocated for a module of %d", bytes, len(lies[0]))
	}
}

// TestRead_namesFunctionInError verifies that an error contains the name of the function,
// although the names come after the code.
func TestRead_namesFunctionInError(t *testing.T) {
	g := withCode(0xfe, 4)
	g.custom = [][]byte{custom("name", []byte{1}, sized(list(join(u(0), text8("main.work")))))}
	e := refusal(t, g.bytes(), wasm.CodeUnsupported, "main.work", "function 0", "threads")
	if e.FunctionName != "main.work" || e.Section != "code" || !strings.Contains(e.Message, "wasm32-wasip1-threads") {
		t.Errorf("%+v", e)
	}
}
