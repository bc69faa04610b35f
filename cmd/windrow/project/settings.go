package project

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// functionPath matches the name of a Python function with its module, as in an entry point.
var functionPath = regexp.MustCompile(`^[\pL\pN_]+(\.[\pL\pN_]+)*:[\pL\pN_]+(\.[\pL\pN_]+)*$`)

// settingsFolder returns the folder whose [tool.windrow] applies to the project in dir. If the project has none, it is
// that of the folder around it that lists the dependencies. note receives the other settings in the folders up to top.
func settingsFolder(dir, top, dependencies string, note func(string)) string {
	chosen := dir
	if dependencies != "" && !pydeps.HasSettings(dir) && pydeps.HasSettings(dependencies) {
		chosen = dependencies
	}
	for at := dir; at != top; {
		at = filepath.Dir(at)
		outer, _ := pydeps.ReadPyproject(at) // FolderRequirements has reported the errors that matter
		file, s := filepath.Join(at, pydeps.PyprojectFile), outer.Tool.Windrow
		switch {
		case outer.HasSettings && at != chosen:
			note("[tool.windrow] in " + file + " is not used: put the settings for this push into " + filepath.Join(chosen, pydeps.PyprojectFile))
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
			m.Env[name] = pydeps.EnvText(value)
		case bool:
			m.Env[name] = pydeps.EnvText(value)
			if m.Language == Python {
				m.Env[name] = map[bool]string{true: "True", false: "False"}[value]
			}
		default:
			return fmt.Errorf("%s: the environment variable %s must be a string, a number or a boolean", file, name)
		}
	}
	return nil
}

func readSettings(language, dir string) (s pydeps.ModuleSettings, file string, err error) {
	if language == Python {
		p, err := pydeps.ReadPyproject(dir)
		return p.Tool.Windrow.ModuleSettings, pydeps.PyprojectFile, err
	}
	var p struct {
		Windrow pydeps.ModuleSettings `json:"windrow"`
	}
	text, err := fileset.ReadSmall(filepath.Join(dir, packageFile))
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return s, packageFile, fmt.Errorf("%s: %w", packageFile, err)
	}
	return p.Windrow, packageFile, nil
}

// Names returns the module names in a folder's pyproject.toml: that of [tool.windrow], and that of the project in lower
// case, with - for dots and spaces. Each can be empty. Build reports errors in the file.
func Names(dir string) (own, project string) {
	p, _ := pydeps.ReadPyproject(dir)
	return p.Tool.Windrow.Name, strings.ToLower(strings.NewReplacer(" ", "-", ".", "-").Replace(cmp.Or(p.Project.Name, p.Tool.Poetry.Name)))
}
