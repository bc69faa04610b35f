package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// brokenFiles reports that an upload has stored a DAG folder without some of its files or workflows.
type brokenFiles struct {
	module string
	errors int
}

// Report returns the exit code and the message for the user.
func (e *brokenFiles) Report() exitReport {
	return exitReport{code: exitRefused, summary: e.Error()}
}

func (e *brokenFiles) Error() string {
	return fmt.Sprintf("module %s was stored with import errors (%d): windrow module show %[1]s lists them with their tracebacks", e.module, e.errors)
}

// placeOf returns a file with a line, unless that is 0.
func placeOf(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}

// importErrorLines describes an import error. script is the uploaded code, which knows local paths and advice. Without it, the
// lines include the traceback.
func importErrorLines(e *wire.ImportError, script *project.Archive) []string {
	text := placeOf(e.File, e.Line) + ": "
	if e.Workflow != "" {
		text += e.Workflow + ": "
	}
	text += withCommands(e.Message)
	if script != nil {
		text = script.LocalPaths(text) + "\n" + script.Explain(e.Message)
	} else {
		text += "\n" + e.Trace
	}
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if len(e.Kept) > 0 {
		lines = append(lines, "the last good version still runs: "+strings.Join(e.Kept, ", "))
	}
	return append(lines[:1], indentLines(lines[1:])...)
}

// importErrors describes all import errors of a module.
func importErrors(m *wire.Module, script *project.Archive) string {
	var lines []string
	for i := range m.ImportErrors {
		lines = append(lines, importErrorLines(&m.ImportErrors[i], script)...)
	}
	return strings.Join(lines, "\n")
}

// readDAGs checks DAG files as an upload does, and reports which would be stored.
func readDAGs(ctx context.Context, a *app, path string) (*projectReport, error) {
	c, err := a.openCode(ctx, path, codeOptions{})
	if err != nil {
		return nil, err
	}
	defer c.close()
	if c.script == nil || c.script.Airflow == nil {
		return nil, usagef("%s has no files that import Airflow", path)
	}
	m, err := tryUpload(ctx, a, c, moduleName(path))
	if refused, ok := errors.AsType[*scriptRefused](err); ok {
		title, next := refused.lines()
		return &projectReport{Faults: []string{strings.Join(append([]string{title}, next...), "\n")}}, nil
	}
	if err != nil {
		return nil, err
	}
	r := &projectReport{Warnings: m.Warnings}
	for _, w := range slices.DeleteFunc(m.Workflows, func(w wire.ModuleWorkflow) bool { return w.ModuleVersion != 0 }) {
		r.Parts = append(r.Parts, projectPart{Kind: "DAG", Name: w.Name, Place: placeOf(w.File, w.Line), Faults: []string{}})
	}
	r.localPaths(c.script.LocalPaths)
	for _, e := range m.ImportErrors {
		part := projectPart{Kind: "DAG", Name: e.Workflow, Place: c.script.LocalPaths(placeOf(e.File, e.Line))}
		if e.Workflow == "" {
			part.Kind, part.Name = "file", c.script.LocalPaths(e.File)
		}
		e.Workflow, e.Kept = "", nil
		part.Faults = importErrorLines(&e, c.script)
		r.Parts = append(r.Parts, part)
	}
	return r, nil
}

// tryUpload returns the module that an upload would store. It asks a node, which has the variables, connections and pools.
// Without one, it runs the same code on this machine.
func tryUpload(ctx context.Context, a *app, c *code, name string) (*wire.Module, error) {
	if !moduleNamePattern.MatchString(name) {
		name = "dags" // the upload needs --name
	}
	a.retryFor = time.Nanosecond
	client, err := a.connect()
	if err != nil {
		return nil, err
	}
	if _, err = client.Auth.WhoAmI(ctx); err == nil {
		var m *wire.Module
		m, _, err = a.pushCode(ctx, client, c, name, windrow.DryRun())
		if refused, ok := errors.AsType[*windrow.APIError](err); !ok || refused.Status != http.StatusForbidden {
			return m, err
		}
	}
	a.note("no node accepts uploads from you, so the check runs on this machine, without variables, connections and pools")
	return uploadLocally(ctx, c, name)
}
