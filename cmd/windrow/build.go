package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
)

// guestPackage is the package that Go modules with several tasks import.
const guestPackage = "github.com/windrow-dev/windrow/sdk/guest"

// buildScript is the script that builds a folder without a Go program.
const buildScript = "build.sh"

// build compiles the program in a folder to Wasm. The messages of the compiler
// go to errs.
func build(ctx context.Context, dir, out string, errs io.Writer) (string, error) {
	if holds(dir, "*.go") {
		return buildGo(ctx, dir, out, errs)
	}
	cmd := exec.CommandContext(ctx, filepath.Join(dir, buildScript), out)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = dir, errs, errs, time.Second
	err := cmd.Run()
	switch _, failed := errors.AsType[*exec.ExitError](err); {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case failed:
		return "", &buildFailed{dir: dir}
	case err != nil:
		return "", usagef("%s: %w", buildScript, err)
	}
	return out, nil
}

// holds reports whether a folder contains a file that matches a pattern.
func holds(dir, pattern string) bool {
	found, err := filepath.Glob(filepath.Join(globText(dir), pattern))
	return err == nil && len(found) > 0
}

// holdsScripts reports whether a folder is a project in Python or JavaScript.
func holdsScripts(dir string) bool {
	for _, name := range []string{"*.py", "pyproject.toml", "requirements.txt", "*.js", "*.mjs", "package.json"} {
		if holds(dir, name) {
			return true
		}
	}
	return false
}

// buildGo compiles the Go program in a folder to Wasm. The messages of the
// compiler go to errs.
func buildGo(ctx context.Context, dir, out string, errs io.Writer) (string, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return "", usagef("the Go toolchain is not in PATH: install it from https://go.dev/dl/")
	}
	deps, err := toolchain(ctx, dir, errs, "list", "-deps", "-f", "{{.ImportPath}}", ".")
	if err != nil {
		return "", err
	}
	args := []string{"build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", out}
	if strings.Contains("\n"+deps, "\n"+guestPackage+"\n") {
		args = append(args, "-buildmode=c-shared")
	}
	_, err = toolchain(ctx, dir, errs, append(args, ".")...)
	return out, err
}

// toolchain runs the go command for Wasm and returns its output.
func toolchain(ctx context.Context, dir string, errs io.Writer, args ...string) (string, error) {
	var stdout strings.Builder
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	cmd.Stdout, cmd.Stderr = &stdout, errs
	cmd.WaitDelay = time.Second
	err := cmd.Run()
	var failed *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case errors.As(err, &failed):
		return "", &buildFailed{dir: dir}
	case err != nil:
		return "", fmt.Errorf("go %s: %w", args[0], err)
	}
	return stdout.String(), nil
}

// stamp identifies one state of a file.
type stamp struct {
	size int64
	at   time.Time
}

// snapshot returns the state of every file in a folder that can affect the
// build. It ignores hidden files and the results of builds.
func snapshot(dir string) map[string]stamp {
	seen := map[string]stamp{}
	// A file that disappears in the meantime is a change, which the next
	// snapshot shows.
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		name := filepath.Base(path)
		hidden := path != dir && (strings.HasPrefix(name, ".") && name != ".airflowignore" ||
			name == "node_modules" || name == "__pycache__" || name == project.NodeData)
		switch {
		case err != nil:
			return nil //nolint:nilerr // see above
		case e.IsDir() && (hidden || holds(path, "pyvenv.cfg")):
			return filepath.SkipDir
		case e.IsDir() || hidden || strings.HasSuffix(name, ".wasm") || strings.HasSuffix(name, "~"):
			return nil
		}
		if info, err := e.Info(); err == nil {
			seen[path] = stamp{info.Size(), info.ModTime()}
		}
		return nil
	})
	return seen
}

func same(a, b map[string]stamp) bool { return maps.Equal(a, b) }
