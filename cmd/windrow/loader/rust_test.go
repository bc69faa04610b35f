package loader

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestBuiltComponents_ignoresDependencies(t *testing.T) {
	own, dependency := t.TempDir(), t.TempDir()
	messages := "printed by a macro\n"
	for dir, name := range map[string]string{own: "own", dependency: "other"} {
		manifest := filepath.Join(dir, "Cargo.toml")
		if err := os.WriteFile(manifest, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		messages += fmt.Sprintf(`{"manifest_path": %q, "filenames": ["%s.wasm", "%[2]s.rlib"]}`+"\n", manifest, name)
	}
	if got := builtComponents(messages, own); !slices.Equal(got, []string{"own.wasm"}) || !NeedsCompiler(own) {
		t.Errorf("got %q", got)
	}
}
