package loader

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
)

// guestPackage is the package that Go modules with several tasks import.
const guestPackage = "github.com/windrow-dev/windrow/sdk/guest"

// BuildScript is the script that builds a folder without a Go program.
const BuildScript = "build.sh"

// build compiles the program in a folder to Wasm. The messages of the compiler
// go to errs.
func build(ctx context.Context, dir, out string, errs io.Writer) (string, error) {
	if HasFile(dir, "*.go") {
		return buildGo(ctx, dir, out, errs)
	}
	if !HasFile(dir, BuildScript) {
		return buildRust(ctx, dir, errs)
	}
	cmd := exec.CommandContext(ctx, filepath.Join(dir, BuildScript), out)
	cmd.Dir = dir
	cmd.Stdout = errs
	cmd.Stderr = errs
	cmd.WaitDelay = time.Second
	err := cmd.Run()
	switch _, failed := errors.AsType[*exec.ExitError](err); {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case failed:
		return "", &buildFailed{dir: dir}
	case err != nil:
		return "", cli.Usagef("%s: %w", BuildScript, err)
	}
	return out, nil
}

// HasFile reports whether a folder contains a file that matches a pattern.
func HasFile(dir, pattern string) bool {
	found, err := filepath.Glob(filepath.Join(globText(dir), pattern))
	return err == nil && len(found) > 0
}

// HoldsScripts reports whether a folder is a project in Python or JavaScript.
func HoldsScripts(dir string) bool {
	for _, name := range []string{"*.py", "pyproject.toml", "requirements.txt", "*.js", "*.mjs", "*.ts", "package.json"} {
		if HasFile(dir, name) {
			return true
		}
	}
	return false
}

// buildGo compiles the Go program in a folder to Wasm. The messages of the
// compiler go to errs.
func buildGo(ctx context.Context, dir, out string, errs io.Writer) (string, error) {
	if _, err := exec.LookPath("go"); err != nil {
		return "", cli.Usagef("the Go toolchain is not in PATH: install it from https://go.dev/dl/")
	}
	listed, err := toolchain(ctx, dir, errs, "list", "-deps", "-json=ImportPath,Dir,Name,Standard,GoFiles,Imports,Module", ".")
	if err != nil {
		return "", err
	}
	deps, err := decodeGoPackages(listed)
	if err != nil {
		return "", err
	}
	args := []string{"build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", out}
	if deps.has(guestPackage) {
		args = append(args, "-buildmode=c-shared")
	}
	if deps.has(guestPackage) && deps.has("net/http") {
		overlay, err := deps.writeHTTPOverlay(filepath.Dir(out))
		if err != nil {
			return "", err
		}
		args = append(args, "-overlay", overlay)
	}
	deps.warnOfDialers(errs)
	_, err = toolchain(ctx, dir, errs, append(args, ".")...)
	return out, err
}

// toolchain runs the go command for Wasm and returns its output.
func toolchain(ctx context.Context, dir string, errs io.Writer, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	return runCompiler(ctx, cmd, dir, errs)
}

// runCompiler runs a command in a folder and returns its output.
func runCompiler(ctx context.Context, cmd *exec.Cmd, dir string, errs io.Writer) (string, error) {
	var stdout strings.Builder
	cmd.Dir = dir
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
		return "", fmt.Errorf("%s %s: %w", cmd.Args[0], cmd.Args[1], err)
	}
	return stdout.String(), nil
}

// globText escapes a path for use in a Glob pattern.
func globText(path string) string {
	return strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(path)
}

// buildFailed reports that the build failed. The compiler has already printed
// the reason.
type buildFailed struct{ dir string }

// Report returns the exit code and the message for the user.
func (e *buildFailed) Report() cli.Report {
	return cli.Report{Code: cli.ExitUsage, Summary: e.Error(), Details: []string{"See the compiler output above."}}
}

func (e *buildFailed) Error() string { return "the module in " + e.dir + " does not build" }
