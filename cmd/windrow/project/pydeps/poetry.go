package pydeps

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// poetryLock is the file with the versions that Poetry has chosen.
const poetryLock = "poetry.lock"

// lockedPackage is a package in poetry.lock or uv.lock.
type lockedPackage struct {
	Name    string `toml:"name"`
	Version string `toml:"version"`
	// Markers is a text, or a table with a text for each group. Old versions of Poetry omit it.
	Markers any `toml:"markers"`
	Source  struct {
		Type   string `toml:"type"`
		URL    string `toml:"url"`
		Commit string `toml:"resolved_reference"`
	} `toml:"source"`
}

// poetryRequirements returns the dependencies of a project with their versions in poetry.lock. The
// project lists them in Poetry's own format, or like all others.
func poetryRequirements(dir string, p *Pyproject, c Choice) (r Requirements, err error) {
	if !fileset.Exists(dir, poetryLock) {
		return r, errors.New("pyproject.toml has its dependencies in Poetry's own format: run `poetry lock`, or write them to requirements.txt")
	}
	locked, err := readLock(dir, poetryLock)
	if err != nil {
		return r, err
	}
	own := map[string]any{}
	if len(p.Project.Dependencies) == 0 {
		maps.Copy(own, p.Tool.Poetry.Dependencies)
	}
	for _, group := range c.Groups {
		maps.Copy(own, p.Tool.Poetry.Groups[group].Dependencies)
	}
	var optional []string
	for _, extra := range c.Extras {
		optional = append(optional, p.Tool.Poetry.Extras[extra]...)
	}
	lines, err := poetryLines(own, optional, locked)
	if err != nil {
		return r, err
	}
	return Requirements{From: poetryLock, Lines: withoutUnneeded(append(p.lines(c), lines...)), Limits: lockedLimits(locked), lock: lockedVersions}, nil
}

// lockedLimits returns the pins of locked packages.
func lockedLimits(locked map[string]lockedPackage) (limits []string) {
	for _, name := range slices.Sorted(maps.Keys(locked)) {
		if p := locked[name]; p.Source.Type != "git" {
			limits = append(limits, name+"=="+p.Version)
		}
	}
	return limits
}

// readLock returns the packages in poetry.lock or uv.lock that come from an index or from Git, by their names. Of several
// versions for different versions of Python, it returns the newest.
func readLock(dir, name string) (map[string]lockedPackage, error) {
	text, err := fileset.ReadSmall(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	var lock struct {
		Package []lockedPackage `toml:"package"`
	}
	if err := toml.Unmarshal(text, &lock); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	locked := map[string]lockedPackage{}
	for _, p := range lock.Package {
		fromIndex := p.Source.Type == "" || p.Source.Type == "legacy"
		fromGit := p.Source.Type == "git" && p.Source.URL != ""
		if p.Version != "" && (fromIndex || fromGit) {
			locked[wheel.NormalName(p.Name)] = p
		}
	}
	return locked, nil
}

// poetryLines converts dependencies from Poetry's own format to that of requirements.txt. It omits the optional ones that are not listed.
func poetryLines(dependencies map[string]any, optional []string, locked map[string]lockedPackage) (lines []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(dependencies)) {
		details, _ := dependencies[name].(map[string]any) // otherwise only a version
		if name == "python" || details["optional"] == true && !slices.ContainsFunc(optional, func(o string) bool { return NameOf(o) == NameOf(name) }) {
			continue
		}
		p, ok := locked[wheel.NormalName(name)]
		if !ok && (details["python"] != nil || details["markers"] != nil || details["platform"] != nil) {
			continue // Poetry omits what the project's version of Python never needs
		}
		if !ok {
			return nil, fmt.Errorf("%s has no version of %s from a package index: run `poetry lock`, or write the dependencies to requirements.txt", poetryLock, name)
		}
		line := name + extrasOf(details) + "==" + p.Version
		if p.Source.Type == "git" {
			line = name + extrasOf(details) + " @ git+" + p.Source.URL + "@" + p.Source.Commit
		}
		marker, _ := cmp.Or(details["markers"], p.Markers).(string)
		if strings.Contains(marker, "platform") { // others only choose between the versions in the file
			line += " ; " + marker
		}
		lines = append(lines, line)
	}
	return lines, nil
}

// extrasOf returns the extras of a dependency, such as "[redis]".
func extrasOf(details map[string]any) string {
	list, _ := details["extras"].([]any)
	if len(list) == 0 {
		return ""
	}
	names := make([]string, len(list))
	for i, extra := range list {
		names[i] = fmt.Sprint(extra)
	}
	return "[" + strings.Join(names, ",") + "]"
}
