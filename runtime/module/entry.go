package module

import (
	"cmp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// entries contains the exports whose names the host uses. Each can be nil.
type entries struct {
	m                                        *wasm.Module
	start, initialize, describe, run, memory *wasm.Export
}

func findEntries(m *wasm.Module) (*entries, error) {
	e := &entries{m: m}
	for i := range m.Exports {
		export := &m.Exports[i]
		switch export.Name {
		case "_start":
			e.start = export
		case "_initialize":
			e.initialize = export
		case "windrow_describe":
			e.describe = export
		case "windrow_run":
			e.run = export
		case "memory":
			e.memory = export
		}
		if strings.HasPrefix(export.Name, reservedPrefix) {
			return nil, refuse(wasm.CodeInvalid, "export", export.Pos, "the name %q starts with %q, which is reserved for the host: rename the export",
				quote(export.Name), reservedPrefix)
		}
	}
	return e, nil
}

// kind determines the kind of the guest. It refuses a module that the host cannot start. The error for a missing
// export points to the given end of the module.
func (e *entries) kind(producers []Producer, end int) (Kind, error) {
	switch {
	case e.run != nil && e.describe == nil:
		return "", refuse(CodeNoEntry, "export", e.run.Pos, "the module exports windrow_run but not windrow_describe, which lists its tasks: "+
			"export windrow_describe() -> i32 too, or use a Windrow SDK, which does it for you")
	case e.run != nil:
		return Reactor, cmp.Or(e.checkType(e.run, "() -> i32"), e.checkType(e.describe, "() -> i32"), e.checkType(e.initialize, "() -> ()"),
			e.checkStarted(producers), e.checkMemory(end))
	case e.start != nil:
		return Command, cmp.Or(e.checkType(e.start, "() -> ()"), e.checkMemory(end))
	}
	return "", refuse(CodeNoEntry, "export", end, "%s", e.noEntry())
}

// checkStarted refuses Go tasks that were linked as a program. Go's runtime
// then only starts in _start, which the host does not call in a reactor.
func (e *entries) checkStarted(producers []Producer) error {
	isGo := slices.ContainsFunc(producers, func(p Producer) bool { return p.Field == "language" && p.Name == "Go" })
	if !isGo || e.initialize != nil || e.start == nil {
		return nil
	}
	return refuse(CodeBadEntry, "export", e.start.Pos,
		"the module uses a Windrow SDK (it exports windrow_run) but was built as a command (_start, and no _initialize), "+
			"so its tasks cannot be called. Build it with -buildmode=c-shared: GOOS=wasip1 GOARCH=wasm go build -buildmode=c-shared -o task.wasm . "+
			"(windrow dev does this automatically)")
}

func (e *entries) checkType(export *wasm.Export, want string) error {
	if export == nil {
		return nil
	}
	if export.Kind != wasm.KindFunction {
		return refuse(CodeBadEntry, "export", export.Pos, "the export %s is a %s; it must be a function %s", export.Name, export.Kind, want)
	}
	if got := e.m.TypeOf(export.Index).String(); got != want {
		return refuse(CodeBadEntry, "export", export.Pos, "the export %s has the type %s; it must be %s", export.Name, got, want)
	}
	return nil
}

func (e *entries) checkMemory(end int) error {
	switch {
	case len(e.m.Memories) == 0:
		return refuse(CodeNoMemory, "export", end, `the module has no memory, so it cannot receive input: define a memory and export it as "memory"`)
	case e.memory == nil:
		return refuse(CodeNoMemory, "export", end,
			`the module does not export its memory: export it as "memory" (LLVM: without -Wl,--no-export-memory; by hand: (export "memory" (memory 0)))`)
	case e.memory.Kind != wasm.KindMemory:
		return refuse(CodeNoMemory, "export", e.memory.Pos, `the export "memory" is a %s: export the memory under this name`, e.memory.Kind)
	}
	return nil
}

// noEntry explains why a module has no entry point, based on its other exports.
func (e *entries) noEntry() string {
	switch {
	case e.describe != nil:
		return "the module exports windrow_describe but not windrow_run, which runs its tasks: " +
			"export windrow_run() -> i32 too, or use a Windrow SDK, which does it for you"
	case e.initialize != nil:
		return "the module is a reactor (it exports _initialize) but has no windrow_run, so its tasks cannot be called. " +
			"Build it as a command with a main function (Go: without -buildmode=c-shared; C: without -mexec-model=reactor; Rust: " +
			"a binary, not a cdylib), or add windrow_describe and windrow_run with a Windrow SDK"
	}
	var names []string
	for _, export := range e.m.Exports {
		if len(names) == 8 {
			names = append(names, "…")
			break
		}
		names = append(names, quote(export.Name))
	}
	has := "It exports nothing"
	if len(names) > 0 {
		has = "It exports " + strings.Join(names, ", ")
	}
	return "the module has no entry point: neither _start (a command) nor windrow_describe and windrow_run (a reactor). " + has +
		". Build a program with a main function for wasm32-wasip1 (Go: GOOS=wasip1 GOARCH=wasm go build; Rust: cargo build --target wasm32-wasip1; C: " +
		"clang --target=wasm32-wasip1), or use a Windrow SDK"
}
