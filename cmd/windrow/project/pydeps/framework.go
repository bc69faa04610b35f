package pydeps

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Framework describes a framework that the SDK replaces, and whose plugins are installed without it. The zero value is none.
type Framework struct {
	// Provided has the versions of the packages that the SDK replaces, by name. They are installed as empty packages.
	Provided map[string]string
	// Needs lists the packages that are never given up, even if the requirements are partial.
	Needs []string
	// Trimmed has the dependencies that replace those in the metadata of some plugins, by name.
	Trimmed map[string][]string
	// Owns reports whether the framework chooses the version of a package, so that users cannot. It can be nil.
	Owns func(name string) bool
}

func (f *Framework) owns(name string) bool { return f.Owns != nil && f.Owns(name) }

// provideFramework lets the installer choose empty packages for those that the SDK replaces.
func (r *resolver) provideFramework() error {
	for _, name := range slices.Sorted(maps.Keys(r.req.Framework.Provided)) {
		d := &distribution{name: name, version: r.req.Framework.Provided[name]}
		d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, d.version)
		r.req.Limits, r.found[d.pin()] = append(r.req.Limits, d.pin()), d
		if err := r.represent(&r.req, d); err != nil {
			return err
		}
	}
	return nil
}

// trimPlugins replaces the dependencies of the trimmed plugins among the requirements.
func (r *resolver) trimPlugins(ctx context.Context) error {
	for _, name := range slices.Sorted(maps.Keys(r.req.Framework.Trimmed)) {
		if !slices.Contains(r.req.Lines, name) {
			continue
		}
		d, err := r.supply.tool.fetch(ctx, job{lines: append(slices.Clip(r.supply.options), name), target: forSandbox})
		if d == nil {
			return err
		}
		d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\nRequires-Dist: %s\n", name, d.version,
			strings.Join(r.req.Framework.Trimmed[name], "\nRequires-Dist: "))
		r.req.Limits, r.found[d.pin()] = append(r.req.Limits, d.pin()), d
		if err := r.represent(&r.req, d); err != nil {
			return err
		}
	}
	return nil
}
