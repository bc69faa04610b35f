package pydeps

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
)

// withLocalPackages lets the requirements of a project take its own packages from their folders: the members of its uv
// workspace, and those with a path for uv or Poetry. An index must never be asked for them, because a stranger can
// publish a package with the same name. A member also gets the versions in the workspace's lock file.
func withLocalPackages(r Requirements, p *Pyproject) (Requirements, error) {
	root, folders, err := findWorkspace(r.Dir)
	if err != nil {
		return r, err
	}
	isMember := folders[NameOf(p.Project.Name)] == r.Dir
	if isMember && filepath.Base(r.From) == PyprojectFile && fileset.Exists(root, "uv.lock") {
		locked, err := readLock(root, "uv.lock")
		if err != nil {
			return r, err
		}
		r.Limits, r.lock = lockedLimits(locked), lockedVersions
	}
	if err := cmp.Or(addSources(folders, r.Dir, p), checkRemoteSources(&r, p)); err != nil {
		return r, err
	}
	for i := 0; i < len(r.Lines); i++ { // the list grows by the local packages that the others need
		m, dir := versionedLine.FindStringSubmatch(r.Lines[i]), folders[NameOf(r.Lines[i])]
		if m == nil || dir == "" {
			continue
		}
		r.Lines[i] = strings.TrimSpace(m[1] + " @ " + fileURL(dir) + " " + m[3])
		if !fileset.Exists(dir, PyprojectFile) { // a wheel, or a package with only setup.py
			continue
		}
		local, err := ReadPyproject(dir)
		if err == nil {
			err = addSources(folders, dir, &local)
		}
		if err != nil {
			return r, fmt.Errorf("%s: %w", dir, err)
		}
		for _, line := range local.lines(Choice{Extras: slices.Sorted(maps.Keys(local.Project.Extras))}) {
			if folders[NameOf(line)] != "" {
				r.Add(line)
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(folders)) {
		if name != "" && filepath.Ext(folders[name]) != ".whl" {
			r.members = append(r.members, name)
		}
	}
	return r, nil
}

// reserveMembers points the installer to a placeholder for each member that is not among the requirements, because
// another package can still need it. checkMembers reports that.
func (r *resolver) reserveMembers() error {
	for _, name := range r.req.members {
		if slices.ContainsFunc(r.req.Lines, func(line string) bool { return NameOf(line) == name }) {
			continue
		}
		d := r.req.own
		if d == nil || d.name != name {
			d = &distribution{name: name, version: "9999"}
			d.metadata = fmt.Appendf(nil, "Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, d.version)
		}
		if err := r.represent(&r.req, d); err != nil {
			return err
		}
		r.req.Limits = slices.DeleteFunc(r.req.Limits, func(line string) bool { return NameOf(line) == name })
		r.req.Limits = append(r.req.Limits, name+" @ "+fileURL(placeholderFile(r.placeholders, d)))
	}
	return nil
}

// checkMembers refuses a member that has been chosen, but not built from its folder.
func (r *resolver) checkMembers() error {
	for _, name := range r.req.members {
		if d := r.chosen[name]; d != nil && d == r.represented[d.pin()] && r.found[d.pin()] == nil {
			return fmt.Errorf("a dependency needs your own package %s: add it to %s, and allow building it with --build %[1]s", name, r.req.From)
		}
	}
	return nil
}

// findWorkspace returns the root of the uv workspace around a folder, and the folders of its members by their names.
func findWorkspace(dir string) (root string, members map[string]string, err error) {
	members = map[string]string{}
	for root = dir; root != filepath.Dir(root); root = filepath.Dir(root) {
		p, _ := ReadPyproject(root) // a broken file further up need not belong to the project
		workspace, ok := p.Tool.UV["workspace"].(map[string]any)
		if !ok {
			continue
		}
		patterns, _ := workspace["members"].([]any)
		for _, pattern := range append(patterns, ".") {
			found, _ := filepath.Glob(filepath.Join(root, fmt.Sprint(pattern), PyprojectFile)) // an invalid pattern has no members
			for _, file := range found {
				member, err := ReadPyproject(filepath.Dir(file))
				if err != nil {
					return "", nil, fmt.Errorf("%s: %w", filepath.Dir(file), err)
				}
				members[NameOf(member.Project.Name)] = filepath.Dir(file)
			}
		}
		return root, members, addSources(members, root, &p)
	}
	return "", members, nil
}

// addSources adds the packages to which the project in dir gives a path. It refuses a member that the workspace lacks.
func addSources(folders map[string]string, dir string, p *Pyproject) error {
	uvSources, _ := p.Tool.UV["sources"].(map[string]any)
	for _, sources := range []map[string]any{p.Tool.Poetry.Dependencies, uvSources} {
		for _, name := range slices.Sorted(maps.Keys(sources)) {
			source := localSource(sources[name])
			if path, ok := source["path"].(string); ok {
				if !filepath.IsAbs(path) {
					path = filepath.Join(dir, path)
				}
				folders[NameOf(name)] = path
			}
			if source != nil && folders[NameOf(name)] == "" {
				return fmt.Errorf("pyproject.toml: %s is a member of a workspace, but no folder around the project has it: push from a complete checkout", name)
			}
		}
	}
	return nil
}

// localSource returns the table that takes a package from a path or a workspace, or nil. value can be a list of tables with markers.
func localSource(value any) map[string]any {
	for _, source := range tables(value) {
		if source["path"] != nil || source["workspace"] == true {
			return source
		}
	}
	return nil
}

// checkRemoteSources refuses a requirement that uv takes from Git, a URL or an explicit index, if the installer would
// look for its name in the default index instead.
func checkRemoteSources(r *Requirements, p *Pyproject) error {
	if from := filepath.Base(r.From); from != PyprojectFile && from != "uv.lock" {
		return nil // uv applies sources to no other file
	}
	sources, _ := p.Tool.UV["sources"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		if !slices.ContainsFunc(r.Lines, func(line string) bool { return NameOf(line) == NameOf(name) && !strings.Contains(line, "://") }) {
			continue
		}
		for _, source := range tables(sources[name]) {
			index, _ := source["index"].(string)
			isExplicit := func(other map[string]any) bool { return other["name"] == index && other["explicit"] == true }
			if source["git"] != nil || source["url"] != nil || slices.ContainsFunc(tables(p.Tool.UV["index"]), isExplicit) {
				return fmt.Errorf(`pyproject.toml: a push cannot follow [tool.uv.sources] for %s, and the default index can have `+
					`another package with that name: write the dependency as "%[1]s @ URL", or remove explicit from its index`, name)
			}
		}
	}
	return nil
}

// tables returns the tables in a TOML value that is a table, or a list of them.
func tables(value any) (found []map[string]any) {
	switch value := value.(type) {
	case map[string]any:
		return append(found, value)
	case []map[string]any:
		return value
	case []any:
		for _, item := range value {
			found = append(found, tables(item)...)
		}
	}
	return found
}
