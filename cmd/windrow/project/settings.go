package project

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"strconv"

	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// moduleSettings applies to all tasks of a module. It is [tool.windrow] in pyproject.toml, and
// "windrow" in package.json.
type moduleSettings struct {
	Env              map[string]any `json:"env" toml:"env"`
	Network          any            `json:"network" toml:"network"` // a text, or a list of them
	OptionalPackages []string       `json:"-" toml:"optional-packages"`
	OptionalPrograms []string       `json:"-" toml:"optional-programs"`
	OptionalPaths    []string       `json:"-" toml:"optional-paths"`
	OptionalHosts    []string       `json:"optional-hosts" toml:"optional-hosts"`
	Connections      []string       `json:"-" toml:"connections"`
	WarmUp           string         `json:"-" toml:"warm-up"`
}

// functionPath matches the name of a Python function with its module, as in an entry point.
var functionPath = regexp.MustCompile(`^[\pL\pN_]+(\.[\pL\pN_]+)*:[\pL\pN_]+(\.[\pL\pN_]+)*$`)

// settingsFolder returns the folder whose [tool.windrow] applies to the project in dir. If the project has none, it is
// that of the folder around it that lists the dependencies. note receives the other settings in the folders up to top.
func settingsFolder(dir, top, dependencies string, note func(string)) string {
	chosen := dir
	if dependencies != "" && !hasSettings(dir) && hasSettings(dependencies) {
		chosen = dependencies
	}
	for at := dir; at != top; {
		at = filepath.Dir(at)
		outer, _ := readPyproject(at) // folderRequirements has reported the errors that matter
		file, s := filepath.Join(at, pyprojectFile), outer.Tool.Windrow
		switch {
		case outer.hasSettings && at != chosen:
			note("[tool.windrow] in " + file + " is not used: put the settings for this push into " + filepath.Join(chosen, pyprojectFile))
		case s.Name+s.Entry != "" || len(s.Include)+len(s.Exclude) > 0:
			note("name, entry, include and exclude in " + file + " are not used, because they describe that folder: push it instead")
		}
	}
	return chosen
}

// addSettings adds the settings of the project in a folder to its manifest.
func addSettings(m *source.Manifest, dir string) error {
	s, file, err := readSettings(m.Language, dir)
	if err != nil {
		return err
	}
	if s.WarmUp != "" && !functionPath.MatchString(s.WarmUp) {
		return fmt.Errorf(`%s: warm-up is %q, which does not name a function: write it as "module:function", such as "shop.tasks:warm_up"`, file, s.WarmUp)
	}
	m.Connections, m.WarmUp = s.Connections, s.WarmUp
	m.OptionalPrograms, m.OptionalPaths, m.OptionalHosts = s.OptionalPrograms, s.OptionalPaths, s.OptionalHosts
	hosts, isList := s.Network.([]any)
	if !isList && s.Network != nil {
		hosts = []any{s.Network}
	}
	for _, host := range hosts {
		m.Network = append(m.Network, fmt.Sprint(host)) // the upload checks it
	}
	for _, name := range s.OptionalPackages {
		m.OptionalPackages = append(m.OptionalPackages, wheel.NormalName(name))
	}
	for name, value := range s.Env { // order: a fault of any will do
		if m.Env == nil {
			m.Env = map[string]string{}
		}
		switch value := value.(type) {
		case string, int64, float64:
			m.Env[name] = envText(value)
		case bool:
			m.Env[name] = envText(value)
			if m.Language == Python {
				m.Env[name] = map[bool]string{true: "True", false: "False"}[value]
			}
		default:
			return fmt.Errorf("%s: the environment variable %s must be a string, a number or a boolean", file, name)
		}
	}
	return nil
}

// envText formats a value, and numbers without an exponent.
func envText(value any) string {
	if number, ok := value.(float64); ok {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

func readSettings(language, dir string) (s moduleSettings, file string, err error) {
	if language == Python {
		p, err := readPyproject(dir)
		return p.Tool.Windrow.moduleSettings, pyprojectFile, err
	}
	var p struct {
		Windrow moduleSettings `json:"windrow"`
	}
	text, err := readSmall(filepath.Join(dir, packageFile))
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return s, packageFile, fmt.Errorf("%s: %w", packageFile, err)
	}
	return p.Windrow, packageFile, nil
}
