package project

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source"
)

// nodeModules is the folder of JavaScript packages.
const nodeModules = "node_modules/"

// packages adds installed JavaScript packages to an archive. It works for npm, pnpm and Yarn, which
// arrange them in different ways.
type packages struct {
	files  map[string]string
	places map[string]string // folders on this machine by their places in the archive
}

// importedPackage returns the package of an imported module, or "" if it is no package or the SDK.
// Packages for browsers replace some modules of Node.js, so node:events means events.
func importedPackage(specifier string) string {
	specifier = strings.TrimPrefix(specifier, "node:")
	if specifier == "" || strings.ContainsAny(specifier[:1], "./#") || strings.Contains(specifier, ":") {
		return ""
	}
	parts := strings.SplitN(specifier, "/", 3)
	name := parts[0]
	if strings.HasPrefix(name, "@") && len(parts) > 1 {
		name += "/" + parts[1]
	}
	if name == sdkPackage {
		return ""
	}
	return name
}

// add adds a package and its dependencies. from is the folder that needs it, whose place in the
// archive is at. The runtime reports packages that are not installed, because it knows whether they
// are needed.
func (p *packages) add(name, from, at string) error {
	dir := packageFolder(name, from)
	if dir == "" {
		return nil
	}
	place := nodeModules + name
	if other := p.places[place]; other != "" && other != dir { // another version is there
		place = at + place
	}
	if p.places[place] != "" {
		return nil
	}
	p.places[place] = dir
	if strings.Count(place, "/") > source.MaxDepth/2 {
		return fmt.Errorf("%s is required by too many packages that depend on each other", name)
	}
	if err := p.copy(dir, place); err != nil {
		return err
	}
	needs, err := dependencies(dir)
	if err != nil {
		return err
	}
	for _, need := range needs {
		if err := p.add(need, dir, place+"/"); err != nil {
			return err
		}
	}
	return nil
}

// packageFolder returns the folder of a package that modules in a folder can import, without links.
func packageFolder(name, from string) string {
	for dir := from; ; dir = filepath.Dir(dir) {
		found := filepath.Join(dir, filepath.FromSlash(nodeModules+name))
		if folder, err := filepath.EvalSymlinks(found); err == nil && fileset.Exists(folder, packageFile) {
			return folder
		}
		if dir == filepath.Dir(dir) {
			return ""
		}
	}
}

// dependencies returns the names of the packages that a package needs or can use.
func dependencies(dir string) ([]string, error) {
	text, err := fileset.ReadSmall(filepath.Join(dir, packageFile))
	if err != nil {
		return nil, err
	}
	var p struct{ Dependencies, PeerDependencies, OptionalDependencies map[string]any }
	if err := json.Unmarshal(text, &p); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, packageFile), err)
	}
	names := map[string]bool{}
	for _, list := range []map[string]any{p.Dependencies, p.PeerDependencies, p.OptionalDependencies} {
		for name := range list {
			if importedPackage(name) == name {
				names[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// copy adds the files of a package, except those that only people and editors read.
func (p *packages) copy(dir, place string) error {
	return filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			if entry.Name() == "node_modules" || strings.HasPrefix(entry.Name(), ".") && file != dir {
				return fs.SkipDir
			}
			return nil
		}
		info, err := os.Stat(file)
		if err != nil || !info.Mode().IsRegular() {
			return nil //nolint:nilerr // a link that leads nowhere
		}
		if slices.Contains([]string{".map", ".ts", ".mts", ".cts", ".flow", ".md"}, path.Ext(entry.Name())) {
			return nil
		}
		rel, err := filepath.Rel(dir, file)
		if err != nil {
			return err
		}
		p.files[place+"/"+filepath.ToSlash(rel)] = file
		if len(p.files) > source.MaxFiles {
			return fileset.TooMany(p.files)
		}
		return nil
	})
}
