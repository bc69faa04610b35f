package project

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// poetryLock is the file with the versions that Poetry has chosen.
const poetryLock = "poetry.lock"

// lockedPackage is a package in poetry.lock.
type lockedPackage struct {
	Name    string `toml:"name"`
	Version string `toml:"version"`
	// Markers is a text, or a table with a text for each group. Old versions of Poetry omit it.
	Markers any `toml:"markers"`
	Source  struct {
		Type string `toml:"type"`
	} `toml:"source"`
}

// poetryRequirements returns the dependencies of a project with their versions in poetry.lock. The
// project lists them in Poetry's own format, or like all others.
func poetryRequirements(dir string, p pyproject) (r requirements, err error) {
	locked, err := readPoetryLock(dir)
	if err != nil {
		return r, err
	}
	r = requirements{from: poetryLock, lines: p.Project.Dependencies}
	if len(r.lines) == 0 {
		if r.lines, err = poetryLines(p.Tool.Poetry.Dependencies, locked); err != nil {
			return r, err
		}
	}
	r.lines = withoutUnneeded(r.lines)
	for _, name := range slices.Sorted(maps.Keys(locked)) {
		r.limits = append(r.limits, name+"=="+locked[name].Version)
	}
	return r, nil
}

// readPoetryLock returns the packages in poetry.lock that come from an index, by their names. Of several
// versions for different versions of Python, it returns the newest.
func readPoetryLock(dir string) (map[string]lockedPackage, error) {
	text, err := readSmall(filepath.Join(dir, poetryLock))
	if err != nil {
		return nil, errors.New("pyproject.toml has its dependencies in Poetry's own format: run `poetry lock`, or write them to requirements.txt")
	}
	var lock struct {
		Package []lockedPackage `toml:"package"`
	}
	if err := toml.Unmarshal(text, &lock); err != nil {
		return nil, fmt.Errorf("%s: %w", poetryLock, err)
	}
	locked := map[string]lockedPackage{}
	for _, p := range lock.Package {
		if p.Source.Type == "" || p.Source.Type == "legacy" { // not from Git or a folder
			locked[wheel.NormalName(p.Name)] = p
		}
	}
	return locked, nil
}

// poetryLines converts dependencies from Poetry's own format to that of requirements.txt.
func poetryLines(dependencies map[string]any, locked map[string]lockedPackage) (lines []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(dependencies)) {
		details, _ := dependencies[name].(map[string]any) // otherwise only a version
		if name == "python" || details["optional"] == true {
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
