package module

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

const (
	wasiModule    = "wasi_snapshot_preview1"
	windrowModule = "windrow"
)

// hostFunctions lists all functions that a guest can import, with their types.
// Each parameter is a letter (i for i32, I for i64). The results follow after
// >.
var hostFunctions = map[string]map[string]string{
	windrowModule: {
		"call": "iii>I",
		"read": "ii>i",
	},
	wasiModule: {
		"args_get":                "ii>i",
		"args_sizes_get":          "ii>i",
		"clock_res_get":           "ii>i",
		"clock_time_get":          "iIi>i",
		"environ_get":             "ii>i",
		"environ_sizes_get":       "ii>i",
		"fd_advise":               "iIIi>i",
		"fd_allocate":             "iII>i",
		"fd_close":                "i>i",
		"fd_datasync":             "i>i",
		"fd_fdstat_get":           "ii>i",
		"fd_fdstat_set_flags":     "ii>i",
		"fd_fdstat_set_rights":    "iII>i",
		"fd_filestat_get":         "ii>i",
		"fd_filestat_set_size":    "iI>i",
		"fd_filestat_set_times":   "iIIi>i",
		"fd_pread":                "iiiIi>i",
		"fd_prestat_dir_name":     "iii>i",
		"fd_prestat_get":          "ii>i",
		"fd_pwrite":               "iiiIi>i",
		"fd_read":                 "iiii>i",
		"fd_readdir":              "iiiIi>i",
		"fd_renumber":             "ii>i",
		"fd_seek":                 "iIii>i",
		"fd_sync":                 "i>i",
		"fd_tell":                 "ii>i",
		"fd_write":                "iiii>i",
		"path_create_directory":   "iii>i",
		"path_filestat_get":       "iiiii>i",
		"path_filestat_set_times": "iiiiIIi>i",
		"path_link":               "iiiiiii>i",
		"path_open":               "iiiiiIIii>i",
		"path_readlink":           "iiiiii>i",
		"path_remove_directory":   "iii>i",
		"path_rename":             "iiiiii>i",
		"path_symlink":            "iiiii>i",
		"path_unlink_file":        "iii>i",
		"poll_oneoff":             "iiii>i",
		"proc_exit":               "i>",
		"proc_raise":              "i>i",
		"random_get":              "ii>i",
		"sched_yield":             ">i",
		"sock_accept":             "iii>i",
		"sock_recv":               "iiiiii>i",
		"sock_send":               "iiiii>i",
		"sock_shutdown":           "ii>i",
	},
}

// hostType converts the short form of hostFunctions to a type.
func hostType(short string) wasm.FuncType {
	short = strings.ReplaceAll(short, "i", wasm.Types(wasm.I32))
	short = strings.ReplaceAll(short, "I", wasm.Types(wasm.I64))
	params, results, _ := strings.Cut(short, ">")
	return wasm.FuncType{Params: params, Results: results}
}

// checkHost refuses a module whose imports show that it was built for another host.
func checkHost(m *wasm.Module) error {
	for _, i := range m.Imports {
		if host := foreignHost(i.Module, i.Name, i.Kind); host.code != "" {
			return refuse(host.code, "import", i.Pos, "the import %s.%s %s", quote(i.Module), quote(i.Name), host.advice)
		}
	}
	return nil
}

// checkImports refuses imports that the host does not provide.
func checkImports(m *wasm.Module, lim *Limits) error {
	for number, i := range m.Imports {
		short, ok := hostFunctions[i.Module][i.Name]
		switch {
		case !ok || i.Kind != wasm.KindFunction:
			return refuse(CodeUnknownImport, "import", i.Pos, "%s", unknownImport(i.Module, i.Name, i.Kind))
		case m.TypeOf(i.Index) != hostType(short):
			return refuse(CodeImportType, "import", i.Pos, "the import %s.%s has the type %s, but the host's function has %s: correct its declaration",
				i.Module, i.Name, m.TypeOf(i.Index), hostType(short))
		case number == lim.Imports:
			return refuse(wasm.CodeLimit, "import", i.Pos, "%s imports; the limit is %s. The host has fewer functions than that: import each only once",
				wasm.Thousands(len(m.Imports)), wasm.Thousands(lim.Imports))
		}
	}
	return nil
}

// unknownImport returns the error message for an import, with the most similar
// one that exists.
func unknownImport(module, name string, kind wasm.Kind) string {
	shown := quote(module) + "." + quote(name)
	if kind != wasm.KindFunction {
		return fmt.Sprintf("the module imports the %s %s, but it must define its own memory, tables and globals: export the memory as \"memory\" and import only "+
			"functions (LLVM: without -Wl,--import-memory and --import-table; AssemblyScript: without --importMemory)", kind, shown)
	}
	if functions, ok := hostFunctions[module]; ok {
		if near := nearest(name, functions); near != "" {
			return fmt.Sprintf("there is no host function %s; did you mean %s.%s?", shown, module, near)
		}
		return fmt.Sprintf("there is no host function %s; %s has %s. Remove the import, or use a newer windrowd",
			shown, module, strings.Join(sortedNames(functions), ", "))
	}
	if near := nearest(module, hostFunctions); near != "" {
		return fmt.Sprintf("there is no host module %s (imported for %s); did you mean %q?", quote(module), quote(name), near)
	}
	if module == "env" { // LLVM puts undefined functions here if it is allowed to
		return fmt.Sprintf("the host does not provide the import %s: modules can import only from %q and %q. Define the function %s, "+
			"or link the library that has it (C, C++, Rust: \"env\" contains functions that are declared but not defined; "+
			"link without --allow-undefined to see them as linker errors. Go: remove its //go:wasmimport)", shown, wasiModule, windrowModule, quote(name))
	}
	return fmt.Sprintf("the host does not provide the import %s: modules can import only from %q and %q. "+
		"Build for wasm32-wasip1, without the library or //go:wasmimport that needs %s", shown, wasiModule, windrowModule, quote(module))
}

// quote quotes a name from a module and shortens it if needed.
func quote(s string) string {
	if len(s) > 80 {
		s = strings.ToValidUTF8(s[:80], "") + "…"
	}
	return strings.ReplaceAll(s, "\n", " ")
}

func sortedNames[V any](m map[string]V) []string {
	return slices.Sorted(maps.Keys(m))
}

// nearest returns the key with the smallest edit distance to s, or "" if none
// is similar.
func nearest[V any](s string, m map[string]V) string {
	if len(s) > 64 {
		return ""
	}
	best, bestAt := "", len(s)/3+2
	for _, name := range sortedNames(m) {
		if d := edits(s, name); d < bestAt {
			best, bestAt = name, d
		}
	}
	return best
}

// edits returns the Levenshtein distance of two short names.
func edits(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			above := row[j+1]
			same := diagonal
			if a[i] != b[j] {
				same++
			}
			row[j+1] = min(same, above+1, row[j]+1)
			diagonal = above
		}
	}
	return row[len(b)]
}

// foreign describes the host for which a module was built.
type foreign struct {
	code, advice string
}

// foreignHost recognizes imports of other hosts. The code is empty for any
// other import.
func foreignHost(module, name string, kind wasm.Kind) foreign {
	switch {
	case module == "go", module == "gojs":
		return foreign{CodeJavaScriptHost, "belongs to Go's JavaScript host: the module was built with GOOS=js (or TinyGo's -target=wasm). " +
			"Build it with GOOS=wasip1 GOARCH=wasm go build (TinyGo: -target=wasip1)"}
	case module == "wbg", strings.HasPrefix(module, "__wbindgen"), strings.HasPrefix(module, "./") && strings.HasSuffix(module, ".js"):
		return foreign{CodeJavaScriptHost, "belongs to wasm-bindgen, which needs a JavaScript host. Build with cargo build --release --target wasm32-wasip1, " +
			"not with wasm-pack. Disable dependencies and features that use wasm-bindgen (often named js or wasm-bindgen)"}
	case module == "teavm", module == "teavmMath", module == "teavmJso", module == "js_code", module == "dart2wasm", module == "dart:core":
		return foreign{CodeJavaScriptHost, "belongs to a compiler's own JavaScript runtime (TeaVM, Kotlin/Wasm, dart2wasm). " +
			"Build for WASI preview 1 (wasm32-wasip1, for Kotlin: wasmWasi) with plain linear memory"}
	case module == "env" && kind == wasm.KindFunction && assemblyScript[name] != "":
		return foreign{CodeJavaScriptHost, "belongs to AssemblyScript's JavaScript host. Compile " + assemblyScript[name]}
	case module == "env" && kind == wasm.KindFunction && emscripten(name), module == "a" && len(name) <= 2:
		return foreign{CodeJavaScriptHost,
			"belongs to emscripten's JavaScript host. Build with wasi-sdk's clang --target=wasm32-wasip1, or with emcc -sSTANDALONE_WASM -sPURE_WASI"}
	case module == "env" && (name == "__linear_memory" || name == "__indirect_function_table" || name == "__stack_pointer"):
		return foreign{CodeUnknownImport, "belongs to object files and shared libraries that are not linked into a program yet. " +
			"Link it: clang --target=wasm32-wasi --sysroot=/usr -o task.wasm FILES, without -c, -r and -shared"}
	case module == "GOT.mem", module == "GOT.func", module == "env" && kind == wasm.KindGlobal && strings.HasPrefix(name, "__"):
		return foreign{CodeUnknownImport, "belongs to a shared library for a dynamic linker. " +
			"Link an executable or a reactor: without -shared and -fPIC (C reactor: -mexec-model=reactor; Rust: crate-type = [\"cdylib\"] for wasm32-wasip1)"}
	case module == "rb-js-abi-host":
		return foreign{CodeJavaScriptHost, "belongs to Ruby's JavaScript bridge. Use a ruby.wasm that was built without the js extension"}
	case module == "wasi_unstable":
		return foreign{CodeUnknownImport, "belongs to WASI's first draft. Build with a current toolchain, for wasm32-wasip1, which imports from " + wasiModule}
	case strings.HasPrefix(module, "wasi:"), strings.HasPrefix(module, "cm32p2|"):
		return foreign{CodeUnknownImport,
			"belongs to WASI preview 2, which only components can import. Turn the module into one (wasm-tools component new), or build for wasm32-wasip1"}
	case module == "wasi" && name == "thread-spawn":
		return foreign{wasm.CodeUnsupported, "starts a thread, but threads are not supported. Build for wasm32-wasip1, not wasm32-wasip1-threads"}
	}
	return foreign{}
}

const wasiShim = "with @assemblyscript/wasi-shim (asc FILE --config node_modules/@assemblyscript/wasi-shim/asconfig.json, the program at top level), "

// assemblyScript lists imports of AssemblyScript's standard library and how to
// compile without them.
var assemblyScript = map[string]string{
	"abort":       "with asc --use abort= (a failing assertion then traps), or " + wasiShim + "which reports through WASI",
	"trace":       "without calls of trace(), or " + wasiShim + "which prints through WASI",
	"seed":        wasiShim + "which gets random numbers from WASI",
	"console.log": wasiShim + "which prints through WASI",
	"Date.now":    wasiShim + "which gets the time from WASI",
}

func emscripten(name string) bool {
	for _, prefix := range []string{"emscripten_", "_emscripten_", "__syscall_", "_embind_", "_emval_", "invoke_",
		"__cxa_", "emscripten.", "_tzset_js", "_mmap_js", "_munmap_js", "_localtime_js", "_abort_js", "_setitimer_js"} {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	switch name {
	case "__assert_fail", "setTempRet0", "getTempRet0", "abortOnCannotGrowMemory", "segfault", "alignfault":
		return true
	}
	return false
}
