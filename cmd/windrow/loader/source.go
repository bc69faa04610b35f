// Package loader turns a path into a module and uploads it. It reads Wasm files, runs compilers, and leaves
// Python and JavaScript to package project.
package loader

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	archive "github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/wasm"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Code is the code of a module, ready for upload.
type Code struct {
	io.Reader
	Path string
	// Script describes source code in Python or JavaScript. It is nil for Wasm.
	Script *project.Archive
	commit *wire.Commit // nil outside of a repository
	Close  func()
}

// Options changes how code is found.
type Options struct {
	Upgrade bool // install the newest versions of dependencies
	// BuildIn is a folder for compiled Wasm files. Without it, folders with
	// programs that need a compiler are refused.
	BuildIn string
	// Report packs Python code for `windrow import`, see source.Manifest.
	Report bool
}

// Open opens a Wasm file, or packs source code with its dependencies. A
// folder with a program in Go, Rust or C is compiled.
func Open(ctx context.Context, a *cli.App, path string, o Options) (*Code, error) {
	if path == "-" {
		return &Code{Reader: a.In, Path: path, Close: func() {}}, nil
	}
	dir, entry := project.CeleryApp(path)
	commit := CommitOf(ctx, dir)
	if o.BuildIn != "" && entry == "" && NeedsCompiler(path) {
		dir, err := filepath.Abs(path)
		if err != nil {
			return nil, cli.AsUsage(err)
		}
		file, err := build(ctx, dir, filepath.Join(o.BuildIn, "module.wasm"), a.Err)
		if err != nil {
			return nil, err
		}
		path = file
	}
	if entry == "" && !project.IsSource(path) {
		f, err := os.Open(path)
		if err != nil {
			return nil, cli.AsUsage(err)
		}
		return &Code{Reader: f, Path: path, commit: commit, Close: func() { f.Close() }}, nil
	}
	script, err := project.Build(ctx, dir, project.Options{Entry: entry, Upgrade: o.Upgrade, Report: o.Report, Progress: a.Note,
		Build: a.Packages.Build, WheelIndex: cmp.Or(a.Packages.Index, os.Getenv("WINDROW_WHEEL_INDEX"))})
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, &SourceError{Err: err}
	}
	return &Code{Reader: bytes.NewReader(script.Bytes), Path: path, Script: script, commit: commit, Close: func() {}}, nil
}

// NeedsCompiler reports whether a folder contains a program that build can
// compile to Wasm.
func NeedsCompiler(dir string) bool {
	scripted := HasFile(dir, "pyproject.toml") || HasFile(dir, "requirements.txt") || HasFile(dir, "package.json")
	return HasFile(dir, "*.go") || (HasFile(dir, BuildScript) || HasFile(dir, "Cargo.toml") && !HasFile(dir, "tasks.py")) && !scripted
}

// Upload uploads code as a module, with the commit of its repository. It prints the warnings and import errors.
func Upload(ctx context.Context, a *cli.App, client *windrow.Client, c *Code, name string, options ...windrow.PushOption) (*wire.Module, bool, error) {
	if c.commit != nil {
		options = append(options, windrow.FromCommit(*c.commit))
	}
	m, created, err := Push(ctx, a, client, c, name, options...)
	if err != nil {
		return nil, false, err
	}
	for _, warning := range m.Warnings {
		if c.Script != nil {
			warning = c.Script.LocalPaths(warning)
		}
		a.Note(warning)
	}
	if len(m.ImportErrors) > 0 {
		lines := terminal.IndentLines(strings.Split(ImportErrors(m, c.Script), "\n"))
		fmt.Fprintln(a.Err, "windrow: these files or DAGs were not stored:\n"+terminal.CleanLines(strings.Join(lines, "\n")))
	}
	return m, created, nil
}

// Push sends code to the cluster.
func Push(ctx context.Context, a *cli.App, client *windrow.Client, c *Code, name string, options ...windrow.PushOption) (*wire.Module, bool, error) {
	if c.Script == nil {
		return client.Modules.Push(ctx, name, c, options...)
	}
	watch, done := showProgress(a)
	m, created, err := PushArchive(ctx, client, name, c.Script.Bytes, options, watch)
	done()
	if refused, ok := errors.AsType[*windrow.APIError](err); ok && refused.Code == "invalid_module" {
		return nil, false, &LoadError{c.Path, c.Script, refused.Detail}
	}
	return m, created, err
}

// PushArchive uploads a source archive without the parts that the namespace has. The first request has no
// parts, and its error names those that are missing. watch receives the progress of each request in bytes, and can be nil.
func PushArchive(
	ctx context.Context, client *windrow.Client, name string, whole []byte, options []windrow.PushOption, watch func(sent, size int64),
) (*wire.Module, bool, error) {
	pieces, err := archive.Split(whole)
	if err != nil {
		return nil, false, err
	}
	var missing []string
	for range 2 {
		m, created, err := client.Modules.Push(ctx, name, watched(pieces.With(missing), watch), options...)
		refused, ok := errors.AsType[*windrow.APIError](err)
		if !ok || refused.Code != wire.CodeMissingParts {
			return m, created, err
		}
		missing = refused.Missing
	}
	return client.Modules.Push(ctx, name, watched(whole, watch), options...) // more parts were deleted in the meantime
}

// SourceError reports that source code cannot be packed.
type SourceError struct{ Err error }

// Report returns the exit code and the message for the user.
func (e *SourceError) Report() cli.Report {
	lines := strings.Split(e.Error(), "\n")
	return cli.Report{Code: cli.ExitUsage, Summary: lines[0], Details: lines[1:]}
}

func (e *SourceError) Error() string { return e.Err.Error() }

func (e *SourceError) Unwrap() error { return e.Err }

// LoadError reports that a node cannot load source code. The reason is
// usually an exception in the code.
type LoadError struct {
	Path   string
	Script *project.Archive
	Detail string
}

// Report returns the exit code and the message for the user.
func (e *LoadError) Report() cli.Report {
	title, details := e.Lines()
	return cli.Report{Code: cli.ExitRefused, Summary: title, Details: details}
}

func (e *LoadError) Error() string { return "cannot load " + e.Path + ": " + e.Detail }

// Lines returns the exception with its traceback, and advice.
func (e *LoadError) Lines() (title string, next []string) {
	text := strings.TrimSpace(e.Script.LocalPaths(e.Detail))
	title, trace, _ := strings.Cut(text, "\n")
	trace = strings.TrimRight(trace, "\n")
	if trace != "" {
		next = strings.Split(trace, "\n")
	}
	next = slices.DeleteFunc(next, func(line string) bool { return strings.HasSuffix(line, title) })
	if advice := e.Script.Explain(e.Detail); advice != "" {
		next = append(next, strings.Split(advice, "\n")...)
	}
	return "cannot load " + e.Path + ": " + title, slices.Clip(next)
}

// RejectedError reports that a node would refuse a local module.
type RejectedError struct{ Err error }

// Report returns the exit code and the message for the user.
func (e *RejectedError) Report() cli.Report {
	title, details := e.lines()
	return cli.Report{Code: cli.ExitRefused, Summary: title, Details: details}
}

func (e *RejectedError) Error() string { return e.Err.Error() }

func (e *RejectedError) Unwrap() error { return e.Err }

// lines returns the reason and the position of the error.
func (e *RejectedError) lines() (title string, next []string) {
	var m *wasm.Error
	if !errors.As(e.Err, &m) {
		return e.Err.Error(), nil
	}
	place := fmt.Sprintf("at byte %d", m.Offset)
	if m.Section != "" {
		place += " in the " + m.Section + " section"
	}
	if m.Function >= 0 {
		place += fmt.Sprintf(", function %d %s", m.Function, m.FunctionName)
	}
	return "a node would reject this module (" + m.Code + ")", []string{m.Message, strings.TrimSpace(place)}
}

// usualPackages are names that many projects have for their package, as in FastAPI's documentation,
// or for their settings. If a module had such a name, the upload of another project would replace it.
var usualPackages = []string{"app", "api", "backend", "config", "conf", "core", "main", "server", "src", "tasks", "worker"}

// ModuleName derives the name of a module from its project, file or folder. The Python SDK follows the same rules.
func ModuleName(path string) string {
	if path == "-" {
		return ""
	}
	dir, entry := project.CeleryApp(path)
	own, ofProject := project.Names(dir)
	if own != "" || ofProject != "" && entry == "" {
		return cmp.Or(own, ofProject)
	}
	if entry != "" {
		path, _, _ = strings.Cut(entry, ".") // the top package
		path, _, _ = strings.Cut(path, ":")
		if name := ModuleName(dir); slices.Contains(usualPackages, path) && cli.ModuleNamePattern.MatchString(name) {
			return name
		}
		return strings.ToLower(path)
	}
	if abs, err := filepath.Abs(path); err == nil {
		path = abs // "." has no name
	}
	name := filepath.Base(path)
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	name = strings.TrimSuffix(name, ".tar") // a source archive
	return strings.ToLower(strings.NewReplacer(" ", "-", ".", "-").Replace(name))
}
