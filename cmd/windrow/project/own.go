package project

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// distribution returns the project as a package without files, or nil if it cannot be installed. A version that only a build
// knows counts as newer than all others.
func (p *pyproject) distribution() *distribution {
	if !requirementName.MatchString(p.Project.Name) || p.BuildSystem == nil {
		return nil
	}
	d := &distribution{name: nameOf(p.Project.Name), version: cmp.Or(finalVersion.FindString(p.Project.Version), "9999")}
	d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n", d.name, d.version)
	return d
}

// metadataFiles returns the files in which importlib.metadata finds the version and the entry points of an installed project.
func (p *pyproject) metadataFiles() map[string][]byte {
	files, d := map[string][]byte{}, p.distribution()
	if d == nil || p.Project.Version == "" && p.Project.EntryPoints == nil {
		return files
	}
	metadata := fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\n", p.Project.Name)
	if p.Project.Version != "" {
		metadata = fmt.Appendf(metadata, "Version: %s\n", p.Project.Version)
	}
	var points []byte
	for _, group := range slices.Sorted(maps.Keys(p.Project.EntryPoints)) {
		points = fmt.Appendf(points, "[%s]\n", group)
		for _, name := range slices.Sorted(maps.Keys(p.Project.EntryPoints[group])) {
			points = fmt.Appendf(points, "%s = %s\n", name, p.Project.EntryPoints[group][name])
		}
	}
	folder := strings.ReplaceAll(d.name, "-", "_") + ".dist-info/"
	files[folder+"METADATA"], files[folder+"entry_points.txt"] = metadata, points
	return files
}
