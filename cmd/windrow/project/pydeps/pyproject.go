package pydeps

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/BurntSushi/toml"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
)

// Pyproject is the part of pyproject.toml that a push needs.
type Pyproject struct {
	Project struct {
		Name         string                       `toml:"name"`
		Version      string                       `toml:"version"`
		Dependencies []string                     `toml:"dependencies"`
		Extras       map[string][]string          `toml:"optional-dependencies"`
		EntryPoints  map[string]map[string]string `toml:"entry-points"`
	} `toml:"project"`
	BuildSystem map[string]any `toml:"build-system"`
	// Groups has requirements, and tables that include other groups.
	Groups map[string][]any `toml:"dependency-groups"`
	Tool   struct {
		Windrow struct {
			Name     string   `toml:"name"`
			Entry    string   `toml:"entry"`
			Include  []string `toml:"include"`
			Exclude  []string `toml:"exclude"`
			Override []string `toml:"override"`
			Choice
			ModuleSettings
		} `toml:"windrow"`
		UV     map[string]any `toml:"uv"`
		Poetry struct {
			Name         string              `toml:"name"`
			Dependencies map[string]any      `toml:"dependencies"`
			Extras       map[string][]string `toml:"extras"`
			Groups       map[string]struct {
				Dependencies map[string]any `toml:"dependencies"`
			} `toml:"group"`
		} `toml:"poetry"`
	} `toml:"tool"`
	HasSettings bool `toml:"-"` // it has [tool.windrow]
}

const PyprojectFile = "pyproject.toml"

// ReadPyproject reads the pyproject.toml of a folder. A missing file counts as empty.
func ReadPyproject(dir string) (p Pyproject, err error) {
	text, err := fileset.ReadSmall(filepath.Join(dir, PyprojectFile))
	if errors.Is(err, fs.ErrNotExist) {
		return p, nil
	}
	var meta toml.MetaData
	if err == nil {
		meta, err = toml.Decode(string(text), &p)
	}
	if err != nil {
		return p, fmt.Errorf("pyproject.toml: %w", err)
	}
	p.HasSettings = meta.IsDefined("tool", "windrow")
	for _, key := range meta.Keys() {
		if len(key) > 2 && key[0] == "tool" && key[1] == "windrow" && !slices.Contains(ownKeys, key[2]) {
			return p, fmt.Errorf("pyproject.toml: [tool.windrow] has no key %q: use %s", key[2], strings.Join(ownKeys, ", "))
		}
	}
	return p, nil
}

// ownKeys lists the keys of [tool.windrow].
var ownKeys = []string{"name", "entry", "include", "exclude", "requirements", "extras", "groups", "override", "env", "network", "connections",
	"optional-packages", "optional-programs", "optional-paths", "optional-hosts", "warm-up"}

// ModuleSettings applies to all tasks of a module. It is [tool.windrow] in pyproject.toml, and
// "windrow" in package.json.
type ModuleSettings struct {
	Env              map[string]any `json:"env" toml:"env"`
	Network          any            `json:"network" toml:"network"` // a text, or a list of them
	OptionalPackages []string       `json:"optional-packages" toml:"optional-packages"`
	OptionalPrograms []string       `json:"-" toml:"optional-programs"`
	OptionalPaths    []string       `json:"-" toml:"optional-paths"`
	OptionalHosts    []string       `json:"optional-hosts" toml:"optional-hosts"`
	Connections      []string       `json:"-" toml:"connections"`
	WarmUp           string         `json:"-" toml:"warm-up"`
}

// EnvText formats a value, and numbers without an exponent.
func EnvText(value any) string {
	if number, ok := value.(float64); ok {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

// HasSettings reports whether the pyproject.toml of a folder has [tool.windrow].
func HasSettings(dir string) bool {
	p, _ := ReadPyproject(dir) // a broken file counts only if it is the nearest one
	return p.HasSettings
}

// Selection returns the files that the user has included and excluded.
func (p *Pyproject) Selection() fileset.Selection {
	return fileset.Selection{Include: fileset.NewPatterns(p.Tool.Windrow.Include), Exclude: fileset.NewPatterns(p.Tool.Windrow.Exclude)}
}
