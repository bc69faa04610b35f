package codecmd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/localrun"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// readDAGs checks DAG files as an upload does, and reports which would be stored.
func (g *Group) readDAGs(ctx context.Context, path string) (*projectReport, error) {
	c, err := loader.Open(ctx, g.app, path, loader.Options{})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if c.Script == nil || c.Script.Airflow == nil {
		return nil, cli.Usagef("%s has no files that import Airflow", path)
	}
	m, err := g.tryUpload(ctx, c, checkedName(path))
	if refused, ok := errors.AsType[*loader.LoadError](err); ok {
		return refusalReport(refused), nil
	}
	if err != nil {
		return nil, err
	}
	r := &projectReport{Warnings: m.Warnings}
	for _, w := range slices.DeleteFunc(m.Workflows, func(w wire.ModuleWorkflow) bool { return w.ModuleVersion != 0 }) {
		r.Parts = append(r.Parts, projectPart{Kind: "DAG", Name: w.Name, Place: loader.PlaceOf(w.File, w.Line), Faults: []string{}})
	}
	r.localPaths(c.Script.LocalPaths)
	for _, e := range m.ImportErrors {
		part := projectPart{Kind: "DAG", Name: e.Workflow, Place: c.Script.LocalPaths(loader.PlaceOf(e.File, e.Line))}
		if e.Workflow == "" {
			part.Kind, part.Name = "file", c.Script.LocalPaths(e.File)
		}
		e.Workflow, e.Kept = "", nil
		part.Faults = loader.ImportErrorLines(&e, c.Script)
		r.Parts = append(r.Parts, part)
	}
	return r, nil
}

// tryUpload returns the module that an upload would store. It asks a node, which has the variables, connections and pools.
// Without one, it runs the same code on this machine.
func (g *Group) tryUpload(ctx context.Context, c *loader.Code, name string) (*wire.Module, error) {
	g.app.RetryFor = time.Nanosecond
	client, err := g.app.Connect()
	if err != nil {
		return nil, err
	}
	if _, err = client.Auth.WhoAmI(ctx); err == nil {
		var m *wire.Module
		m, _, err = loader.Push(ctx, g.app, client, c, name, windrow.DryRun())
		if refused, ok := errors.AsType[*windrow.APIError](err); !ok || refused.Status != http.StatusForbidden {
			return m, err
		}
	}
	g.app.Note("there is no node that you can upload to, so the check runs on this machine, without variables, connections and pools")
	m, _, err := localrun.Upload(ctx, c, name)
	return m, err
}
