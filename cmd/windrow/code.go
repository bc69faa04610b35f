package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	archive "github.com/windrow-dev/windrow/runtime/source"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// code is the code of a module, ready for upload.
type code struct {
	io.Reader
	path string
	// script describes source code in Python or JavaScript. It is nil for Wasm.
	script *project.Archive
	commit *wire.Commit // nil outside of a repository
	close  func()
}

// codeOptions changes how code is found.
type codeOptions struct {
	upgrade bool // install the newest versions of dependencies
	// buildIn is a folder for compiled Wasm files. Without it, folders with
	// programs that need a compiler are refused.
	buildIn string
	// report packs Python code for `windrow import`, see source.Manifest.
	report bool
}

// packageFlags says where the wheels of Python packages can come from.
type packageFlags struct {
	build []string
	index string
}

func (p *packageFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&p.build, "build", nil, "build the Python `PACKAGE` if it has no wheel, which runs its code on this machine; repeatable")
	cmd.Flags().StringVar(&p.index, "wheel-index", "", "`URL` or path of more wheels: pyodide-lock.json, an index or a folder (WINDROW_WHEEL_INDEX)")
}

// openCode opens a Wasm file, or packs source code with its dependencies. A
// folder with a program in Go or C is compiled.
func (a *app) openCode(ctx context.Context, path string, o codeOptions) (*code, error) {
	if path == "-" {
		return &code{Reader: a.in, path: path, close: func() {}}, nil
	}
	dir, entry := celeryApp(path)
	commit := commitOf(ctx, dir)
	if o.buildIn != "" && entry == "" && needsCompiler(path) {
		dir, err := filepath.Abs(path)
		if err != nil {
			return nil, asUsage(err)
		}
		file, err := build(ctx, dir, filepath.Join(o.buildIn, "module.wasm"), a.errs)
		if err != nil {
			return nil, err
		}
		path = file
	}
	if entry == "" && !project.IsSource(path) {
		f, err := os.Open(path)
		if err != nil {
			return nil, asUsage(err)
		}
		return &code{Reader: f, path: path, commit: commit, close: func() { f.Close() }}, nil
	}
	script, err := project.Build(ctx, dir, project.Options{Entry: entry, Upgrade: o.upgrade, Report: o.report, Progress: a.note,
		Build: a.packages.build, WheelIndex: cmp.Or(a.packages.index, os.Getenv("WINDROW_WHEEL_INDEX"))})
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, &sourceError{err: err}
	}
	return &code{Reader: bytes.NewReader(script.Bytes), path: path, script: script, commit: commit, close: func() {}}, nil
}

// celeryAppPattern matches the name of a Celery application as in `celery -A`.
var celeryAppPattern = regexp.MustCompile(`^[A-Za-z_][\w.]*:[A-Za-z_]\w*$`)

// celeryApp splits a path such as shop/proj.celery:app into the folder and the Celery
// application in it. For all other paths, the application is empty.
func celeryApp(path string) (dir, entry string) {
	if _, err := os.Stat(path); err == nil || !celeryAppPattern.MatchString(filepath.Base(path)) {
		return path, ""
	}
	return filepath.Dir(path), filepath.Base(path)
}

// note prints a line on stderr, because stdout is only for results.
func (a *app) note(line string) { fmt.Fprintln(a.errs, "windrow: "+clean(line)) }

// needsCompiler reports whether a folder contains a program that build can
// compile to Wasm.
func needsCompiler(dir string) bool {
	return holds(dir, "*.go") || holds(dir, buildScript) && !holds(dir, "pyproject.toml") && !holds(dir, "requirements.txt") && !holds(dir, "package.json")
}

// patience is the time after which an upload of source code explains why it
// takes long.
const patience = 2 * time.Second

// upload uploads code as a module, with the commit of its repository. It prints the warnings and import errors.
func (a *app) upload(ctx context.Context, client *windrow.Client, c *code, name string, options ...windrow.PushOption) (*wire.Module, bool, error) {
	if c.commit != nil {
		options = append(options, windrow.FromCommit(*c.commit))
	}
	m, created, err := a.pushCode(ctx, client, c, name, options...)
	if err != nil {
		return nil, false, err
	}
	if c.script != nil {
		for _, warning := range m.Warnings {
			a.note(c.script.LocalPaths(warning))
		}
	}
	if len(m.ImportErrors) > 0 {
		lines := indentLines(strings.Split(importErrors(m, c.script), "\n"))
		fmt.Fprintln(a.errs, "windrow: these files or DAGs were not stored:\n"+cleanLines(strings.Join(lines, "\n")))
	}
	return m, created, nil
}

// pushCode sends code to the cluster.
func (a *app) pushCode(ctx context.Context, client *windrow.Client, c *code, name string, options ...windrow.PushOption) (*wire.Module, bool, error) {
	if c.script == nil {
		return client.Modules.Push(ctx, name, c, options...)
	}
	slow := time.AfterFunc(patience, func() {
		a.note("the node is importing the code. This takes longer with large packages, and for the first module in a language")
	})
	m, created, err := pushArchive(ctx, client, name, c.script.Bytes, options)
	slow.Stop()
	if refused, ok := errors.AsType[*windrow.APIError](err); ok && refused.Code == "invalid_module" {
		return nil, false, &scriptRefused{c.path, c.script, refused.Detail}
	}
	return m, created, err
}

// pushArchive uploads a source archive without the parts that the namespace has. The first request has no
// parts, and its error names those that are missing.
func pushArchive(ctx context.Context, client *windrow.Client, name string, whole []byte, options []windrow.PushOption) (*wire.Module, bool, error) {
	pieces, err := archive.Split(whole)
	if err != nil {
		return nil, false, err
	}
	var missing []string
	for range 2 {
		m, created, err := client.Modules.Push(ctx, name, bytes.NewReader(pieces.With(missing)), options...)
		refused, ok := errors.AsType[*windrow.APIError](err)
		if !ok || refused.Code != wire.CodeMissingParts {
			return m, created, err
		}
		missing = refused.Missing
	}
	return client.Modules.Push(ctx, name, bytes.NewReader(whole), options...) // more parts were deleted in the meantime
}

// sourceError reports that source code cannot be packed.
type sourceError struct{ err error }

// Report returns the exit code and the message for the user.
func (e *sourceError) Report() exitReport {
	lines := strings.Split(e.Error(), "\n")
	return exitReport{code: exitUsage, summary: lines[0], details: lines[1:]}
}

func (e *sourceError) Error() string { return e.err.Error() }
func (e *sourceError) Unwrap() error { return e.err }

// scriptRefused reports that a node cannot load source code. The reason is
// usually an exception in the code.
type scriptRefused struct {
	path   string
	script *project.Archive
	detail string
}

// Report returns the exit code and the message for the user.
func (e *scriptRefused) Report() exitReport {
	title, details := e.lines()
	return exitReport{code: exitRefused, summary: title, details: details}
}

func (e *scriptRefused) Error() string { return "cannot load " + e.path + ": " + e.detail }

// lines returns the exception with its traceback, and advice.
func (e *scriptRefused) lines() (title string, next []string) {
	text := strings.TrimSpace(e.script.LocalPaths(e.detail))
	title, trace, _ := strings.Cut(text, "\n")
	if trace = strings.TrimRight(trace, "\n"); trace != "" {
		next = strings.Split(trace, "\n")
	}
	next = slices.DeleteFunc(next, func(line string) bool { return strings.HasSuffix(line, title) })
	if advice := e.script.Explain(e.detail); advice != "" {
		next = append(next, strings.Split(advice, "\n")...)
	}
	return "cannot load " + e.path + ": " + title, slices.Clip(next)
}
