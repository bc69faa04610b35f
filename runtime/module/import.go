package module

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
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

// hostType converts the short form of hostFunctions to a signature.
func hostType(short string) signature {
	params, results, _ := strings.Cut(short, ">")
	kinds := func(s string) []byte {
		v := make([]byte, len(s))
		for i := range s {
			v[i] = typeI32
			if s[i] == 'I' {
				v[i] = typeI64
			}
		}
		return v
	}
	return signature{kinds(params), kinds(results)}
}

func (r *reader) importSection() {
	c := &r.c
	n := c.count("imports", math.MaxInt32, 4)
	for i := 0; i < n && c.err == nil; i++ {
		if i == r.lim.Imports && r.unknownImport == nil {
			c.fail(CodeLimit, c.pos, "%s imports; the limit is %s. The host has fewer functions than that: import each only once",
				thousands(n), thousands(r.lim.Imports))
			return
		}
		r.oneImport()
	}
	if c.err == nil || c.err.Code == CodeInvalid {
		if r.unknownImport != nil {
			c.err = r.unknownImport
		}
	}
	r.imported = len(r.funcs)
}

func (r *reader) oneImport() {
	c := &r.c
	at := c.pos
	module := c.name("an import's module", r.lim.NameBytes)
	name := c.name("an import's name", r.lim.NameBytes)
	kindAt := c.pos
	kind := c.u8()
	var t uint32
	switch {
	case c.err != nil:
		return
	case kind == 0:
		t = r.typeIndex()
	case kind == 1:
		c.u8()
		r.bounds("table")
	case kind == 2:
		r.bounds("memory")
	case kind == 3:
		c.skip(2)
	case kind == 4:
		c.unsupported(at, exceptions)
	default:
		c.invalid(kindAt, "0x%02x is not a valid kind of import", kind)
	}
	switch {
	case c.err != nil && c.err.Code == CodeInvalid:
	case kind == 0 && c.err == nil && hostFunctions[string(module)][string(name)] != "":
		r.importFunction(at, string(module), string(name), t)
	default:
		r.refuseImport(at, string(module), string(name), kind)
	}
}

func (r *reader) importFunction(at int, module, name string, t uint32) {
	got, want := r.types[t], hostType(hostFunctions[module][name])
	if !bytes.Equal(got.params, want.params) || !bytes.Equal(got.results, want.results) {
		r.c.fail(CodeImportType, at, "the import %s.%s has the type %s, but the host's function has %s: correct its declaration", module, name, got, want)
		return
	}
	r.funcs = append(r.funcs, t)
	r.info.Imports = append(r.info.Imports, Import{Module: module, Name: name, Type: got.String()})
}

// refuseImport handles an import that the host does not provide. If it
// identifies another host, the module is refused immediately. Otherwise the
// import is stored, because a later one may give a better explanation.
func (r *reader) refuseImport(at int, module, name string, kind byte) {
	c := &r.c
	shown := quote(module) + "." + quote(name)
	if host := foreignHost(module, name, kind); host.code != "" {
		c.err = nil
		c.fail(host.code, at, "the import %s %s", shown, host.advice)
		return
	}
	if c.err != nil || r.unknownImport != nil {
		return
	}
	stray := cursor{section: c.section, function: -1}
	stray.fail(CodeUnknownImport, at, "%s", unknownImport(module, name, kind))
	r.unknownImport = stray.err
}

// unknownImport returns the error message for an import, with the most similar
// one that exists.
func unknownImport(module, name string, kind byte) string {
	shown := quote(module) + "." + quote(name)
	if kind != 0 {
		return fmt.Sprintf("the module imports the %s %s, but it must define its own memory, tables and globals: export the memory as \"memory\" and import only "+
			"functions (LLVM: without -Wl,--import-memory and --import-table; AssemblyScript: without --importMemory)", importKinds[kind], shown)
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

var importKinds = [...]string{"function", "table", "memory", "global", "tag"}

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
