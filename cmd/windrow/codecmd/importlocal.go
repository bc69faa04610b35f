//go:build linux || darwin

package codecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/localrun"
)

// readProject imports a project in a sandbox on this machine, and reports what
// runs as it is.
func (g *Group) readProject(ctx context.Context, path string) (*projectReport, error) {
	m, script, err := localrun.Module(ctx, g.app, path, loader.ModuleName(path), loader.Options{Report: true})
	if err != nil {
		return nil, err
	}
	if script == nil {
		return nil, cli.Usagef("%s is not a Python project", path)
	}
	defer func() { _ = os.Remove(m.Path) }() // the system deletes it later
	known := script.References()             // the others get placeholders
	maps.DeleteFunc(known, func(name, _ string) bool { return os.Getenv(name) == "" })
	m.Env, err = localrun.Environment(known)
	if err != nil {
		return nil, err
	}
	h, closeHost, err := localrun.StartHost()
	if err != nil {
		return nil, err
	}
	defer closeHost()
	var text []byte
	if err = h.Compile(ctx, m); err == nil {
		text, err = h.Describe(ctx, m)
	}
	if err != nil {
		return nil, errors.Join(ctx.Err(), &loader.LoadError{Path: path, Script: script, Detail: err.Error()})
	}
	var found struct {
		projectReport
		Packages  map[string]string `json:"packages"` // missing ones, with the places that import them
		Inventory *inventory        `json:"inventory"`
	}
	if err := json.Unmarshal(text, &found); err != nil {
		return nil, fmt.Errorf("read the report: %w", err)
	}
	for i, fault := range found.Faults {
		if advice := script.Explain(fault); advice != "" {
			found.Faults[i] += "\n" + advice
		}
	}
	found.inventory = found.Inventory
	if found.inventory != nil {
		found.inventory.env = maps.Clone(script.Env)
		maps.DeleteFunc(found.inventory.env, func(name, _ string) bool { return script.References()[name] != "" })
	}
	for name, place := range found.Packages {
		advice, _, _ := strings.Cut(script.ExplainMissing(name), "\n")
		found.Faults = append(found.Faults, strings.TrimPrefix(place+": ", ": ")+cmp.Or(advice, "there is no module "+name))
	}
	slices.Sort(found.Faults)
	found.localPaths(script.LocalPaths)
	return &found.projectReport, nil
}
