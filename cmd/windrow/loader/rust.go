package loader

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

// buildRust compiles a Cargo project to a component, and returns the file in Cargo's own target folder.
func buildRust(ctx context.Context, dir string, errs io.Writer) (string, error) {
	if _, err := exec.LookPath("cargo"); err != nil {
		return "", cli.Usagef("cargo is not in PATH: install Rust from https://rustup.rs, and run: rustup target add wasm32-wasip2")
	}
	cmd := exec.CommandContext(ctx, "cargo", "build", "--release", "--target", "wasm32-wasip2", "--message-format", "json-render-diagnostics")
	messages, err := runCompiler(ctx, cmd, dir, errs)
	if err != nil {
		return "", err
	}
	switch files := builtComponents(messages, dir); len(files) {
	case 0:
		return "", cli.Usagef(`cargo has built no .wasm file for the package in %s: add src/main.rs, or set crate-type = ["cdylib"] under [lib]`, dir)
	case 1:
		return files[0], nil
	default:
		return "", cli.Usagef("cargo has built several components: push one of %s", strings.Join(files, ", "))
	}
}

// builtComponents finds the Wasm files of the package in dir among Cargo's messages. Its dependencies can have some, too.
func builtComponents(messages, dir string) (files []string) {
	own, _ := os.Stat(filepath.Join(dir, "Cargo.toml")) // nil is the same as no file
	for line := range strings.Lines(messages) {
		var artifact struct {
			Manifest  string   `json:"manifest_path"`
			Filenames []string `json:"filenames"`
		}
		if json.Unmarshal([]byte(line), &artifact) != nil { // macros can print, too
			continue
		}
		if manifest, err := os.Stat(artifact.Manifest); err == nil && os.SameFile(own, manifest) {
			files = append(files, artifact.Filenames...)
		}
	}
	return slices.DeleteFunc(files, func(name string) bool { return filepath.Ext(name) != ".wasm" })
}
