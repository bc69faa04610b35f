package sandbox

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/module"
	"github.com/windrow-dev/windrow/runtime/wasm"
)

func normalized(t testing.TB, b []byte) wasm.Binary {
	t.Helper()
	whole, _, err := wasm.Normalize(b)
	if err != nil {
		t.Fatal(err)
	}
	return whole
}

func prepared(t testing.TB, b []byte) *wasm.Module {
	t.Helper()
	m, err := module.Prepare(b)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// runnable returns a module as the compile child passes it to the engine.
func runnable(t testing.TB, b []byte) wasm.Binary {
	t.Helper()
	return normalized(t, prepared(t, b).Encode())
}

// TestEngine_getsOnlyNormalizedWasm lists the uses of wazero's functions that take Wasm, and of the only other source of a
// wasm.Binary than Normalize. The import rules keep wazero out of all other packages.
func TestEngine_getsOnlyNormalizedWasm(t *testing.T) {
	files, _ := filepath.Glob("*.go") // the pattern is valid
	var uses []string
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		var function string
		var call *ast.CallExpr
		for node := range ast.Preorder(file) {
			switch n := node.(type) {
			case *ast.FuncDecl:
				function = n.Name.Name
			case *ast.CallExpr:
				call = n
			case *ast.SelectorExpr:
				watched := slices.Contains([]string{"CompileModule", "Instantiate", "InstantiateWithConfig", "StoredOutline"}, n.Sel.Name)
				ofHostModule := n.Sel.Name == "Instantiate" && call != nil && call.Fun == n && len(call.Args) == 1
				if watched && !ofHostModule {
					uses = append(uses, n.Sel.Name+" in "+function)
				}
			}
		}
	}
	slices.Sort(uses)
	want := []string{"CompileModule in compile", "StoredOutline in loadEngine", "StoredOutline in loadLibraries"}
	if !slices.Equal(uses, want) {
		t.Errorf("found %q, want %q: pass the result of wasm.Normalize to engine.compile", uses, want)
	}
}

// Saved code skips the rewriters, and a tenant with its own worker can forge it.
func TestCompile_validatesRewrittenCode(t *testing.T) {
	var m wasm.Module
	m.AddFunction(wasm.FuncType{}, []byte{0, wasm.OpI32Add, wasm.OpEnd})
	dir := t.TempDir()
	err := compileWithOutline(t.Context(), m.Encode(), dir, false)
	if err == nil || !strings.Contains(err.Error(), wasm.CodeInvalid) {
		t.Errorf("got %v", err)
	}
	if written, _ := os.ReadDir(dir); len(written) > 0 {
		t.Errorf("the engine has written %v", written)
	}
}
