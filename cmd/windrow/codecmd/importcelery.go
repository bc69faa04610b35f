package codecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/localrun"
)

// readApplication uploads a Celery application to a sandbox on this machine, and reports what a node would store.
func (g *Group) readApplication(ctx context.Context, path string) (*projectReport, error) {
	c, err := loader.Open(ctx, g.app, path, loader.Options{Report: true})
	if err != nil {
		return nil, err
	}
	defer c.Close()
	references := c.Script.References()
	unknown := slices.DeleteFunc(slices.Sorted(maps.Keys(references)), func(name string) bool { return os.Getenv(name) != "" })
	if len(unknown) > 0 {
		g.app.Note("the check uses placeholders for these variables, unless you set them in your shell: " + strings.Join(unknown, ", "))
	}
	m, manifest, err := localrun.Upload(ctx, c, checkedName(path))
	if refused, ok := errors.AsType[*loader.LoadError](err); ok {
		return refusalReport(refused), nil
	}
	if err != nil {
		return nil, err
	}
	var extra struct {
		Report    projectReport `json:"report"`
		Inventory inventory     `json:"inventory"`
	}
	if err := json.Unmarshal(manifest, &extra); err != nil {
		return nil, fmt.Errorf("read the report: %w", err)
	}
	r := &extra.Report
	r.Warnings, r.inventory = m.Warnings, &extra.Inventory
	r.inventory.env = maps.Clone(c.Script.Env)
	maps.DeleteFunc(r.inventory.env, func(name, _ string) bool { return references[name] != "" })
	for _, t := range m.Tasks {
		isBuiltIn := strings.HasPrefix(t.Name, "celery.") || strings.HasPrefix(t.Name, "windrow.")
		if !isBuiltIn {
			r.Parts = append(r.Parts, projectPart{Kind: "task", Name: t.CallName(m.Name), Faults: []string{}})
		}
	}
	for _, s := range m.Schedules {
		r.Parts = append(r.Parts, projectPart{Kind: "schedule", Name: s.Name, Faults: []string{}})
	}
	r.localPaths(c.Script.LocalPaths)
	return r, nil
}
