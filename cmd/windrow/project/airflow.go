package project

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// airflowSetup is what the Compose file, the Dockerfile and airflow.cfg of a project say about its installation of Airflow.
type airflowSetup struct {
	version  string   // of the image, such as "2.9.1" or "2"; "" if unknown
	home     string   // "" if unknown
	packages []string // requirements
	env      map[string]variable
	mounts   map[string]string // see container
}

var (
	// airflowImage matches the version in the name of Airflow's image.
	airflowImage = regexp.MustCompile(`/airflow:(?:slim-)?(\d+(?:\.\d+)+)`)
	// astroImage matches the image of Astronomer. Its names for Airflow 3 start with that version.
	astroImage = regexp.MustCompile(`astronomer/astro-runtime:\d|/runtime:(3\.\d+)-`)
	// plainRequirement matches an argument of pip that is a package, with extras and versions.
	plainRequirement = regexp.MustCompile(`^[A-Za-z][\w-]*(?:\[[\w,.-]*\])?(?:[<>=!~]=?[\w.*,<>=!~]+)?$`)
)

// setupFiles returns the Compose files and Dockerfiles of a folder. Earlier ones override later ones.
func setupFiles(dir string) (files []string) {
	patterns := []string{"*compose.override.y*ml", "*compose.y*ml", "docker/*compose.y*ml", "Dockerfile", "docker/Dockerfile", "*/airflow/Dockerfile"}
	for _, pattern := range patterns {
		found, _ := filepath.Glob(filepath.Join(dir, filepath.FromSlash(pattern))) // a folder whose name is no valid pattern has none
		files = append(files, found...)
	}
	return files
}

// readAirflowSetup reads the files of some folders that describe the container in which Airflow runs tasks.
func readAirflowSetup(dirs []string, note func(string)) (airflowSetup, error) {
	s := airflowSetup{env: map[string]variable{}, mounts: map[string]string{}}
	var files, configs []string
	for i, dir := range dirs {
		if !slices.Contains(dirs[:i], dir) {
			files = append(files, setupFiles(dir)...)
			configs = append(configs, filepath.Join(dir, "airflow.cfg"), filepath.Join(dir, "config", "airflow.cfg"))
		}
	}
	for _, file := range files {
		c, err := readWorker(file)
		if err != nil {
			return s, fmt.Errorf("%s: %w", file, err)
		}
		if c.inherits {
			note(fmt.Sprintf("%s: the variables that %s gets through extends are not read: set them in [tool.windrow.env]", file, c.name))
		}
		s.add(&c)
	}
	for _, file := range configs {
		if text, err := readSmall(file); err == nil { // most projects have none
			env, err := parseAirflowConfig(text)
			if err != nil {
				return s, fmt.Errorf("%s: %w", file, err)
			}
			note(file + ": only the settings that change the behavior of DAGs are used. If your code reads others, set them in [tool.windrow.env]")
			s.add(&container{env: env})
		}
	}
	s.home = cmp.Or(s.env["AIRFLOW_HOME"].value, s.home)
	if !path.IsAbs(s.home) || s.home == "/app" { // the sandbox has its packages there
		s.home = ""
	}
	return s, nil
}

// readWorker returns the container of a file in which Airflow runs tasks. It is empty if the file has none.
func readWorker(file string) (container, error) {
	text, err := readSmall(file)
	if err != nil {
		return container{}, err
	}
	var all []container
	if filepath.Base(file) == "Dockerfile" {
		all = append(all, parseDockerfile(text, map[string]string{"AIRFLOW_HOME": airflowHomes[0]}))
	} else {
		all, err = parseCompose(text, filepath.Dir(file))
	}
	all = slices.DeleteFunc(all, func(c container) bool { return !c.runsAirflow() })
	for _, role := range []string{"worker", "scheduler", ""} {
		if i := slices.IndexFunc(all, func(c container) bool { return strings.Contains(c.name, role) }); i >= 0 {
			return all[i], nil
		}
	}
	return container{}, err
}

func (c *container) runsAirflow() bool {
	for name := range c.env { // order: any will do
		if strings.HasPrefix(name, settingPrefix) {
			return true
		}
	}
	return strings.Contains(cmp.Or(c.image, c.name), "airflow") || astroImage.MatchString(c.image)
}

// add adds what no earlier file has set.
func (s *airflowSetup) add(c *container) {
	if m := airflowImage.FindStringSubmatch(c.image); m != nil {
		s.version = cmp.Or(s.version, m[1])
	} else if m := astroImage.FindStringSubmatch(c.image); m != nil {
		s.version, s.home = cmp.Or(s.version, m[1], "2"), "/usr/local/airflow"
	}
	const atStart = "_PIP_ADDITIONAL_REQUIREMENTS" // the image installs them when it starts
	for _, word := range slices.Concat(c.packages, strings.Fields(c.env[atStart].value)) {
		word = strings.Trim(word, `"'`)
		if plainRequirement.MatchString(word) && !slices.Contains(installers, nameOf(word)) {
			s.packages = append(s.packages, word)
		}
	}
	for name, v := range c.env { // order: each is set alone
		if _, isSet := s.env[name]; !isSet && name != atStart {
			s.env[name] = v
		}
	}
	for place, dir := range c.mounts { // order: each is set alone
		s.mounts[place] = cmp.Or(s.mounts[place], dir)
	}
}

// pinImage limits pandas to the major version of the project's image, because pandas 3 gives other results without an error.
// It names the other packages that the code takes from the image.
func (s *airflowSetup) pinImage(req *requirements, code *dagCode, note func(string)) {
	if s.version == "" {
		return
	}
	lowest := map[string]string{}
	for _, line := range slices.Concat(req.lines, req.limits) {
		if m := lowestVersion.FindStringSubmatch(line); m != nil {
			lowest[sourceName(nameOf(line))] = m[2]
		}
	}
	predatesPandas3 := wheel.CompareVersions(s.version, "3.2") < 0
	if predatesPandas3 && wheel.CompareVersions(cmp.Or(lowest["pandas"], "0"), "3") < 0 {
		req.limits = append(req.limits, "pandas<3")
		lowest["pandas"] = "2"
	}
	var newer []string
	for _, name := range code.fromImage() {
		if lowest[name] == "" {
			newer = append(newer, name)
		}
	}
	if len(newer) > 0 {
		note(fmt.Sprintf("tasks run on Python 3.14 with the newest versions of these packages, not with those in the image of Airflow %s: %s. "+
			"To keep a version, add it to your requirements", s.version, strings.Join(slices.Compact(newer), ", ")))
	}
}

// installers lists packages that images install only to install others.
var installers = []string{"pip", "uv", "poetry", "pipenv", "wheel", "setuptools"}

// airflowConstraints matches the address of the versions with which a release of Airflow was tested.
var airflowConstraints = regexp.MustCompile(`/apache/airflow/constraints-(\d+(?:\.\d+)*)`)

// airflowPin matches a requirement of Airflow that allows only one major version.
var airflowPin = regexp.MustCompile(`(?i)^apache[-_]airflow(?:[-_]core)? *(?:\[.*\])? *(?:(?:==|~=) *(\d+(?:\.\d+)*)|>=? *(3)|.*(< *3))`)

// requiredAirflow returns the version of Airflow in requirements, or "".
func requiredAirflow(req requirements) string {
	for _, line := range slices.Concat(req.lines, req.limits) {
		if m := airflowPin.FindStringSubmatch(line); m != nil {
			return cmp.Or(m[1], m[2], "2")
		}
	}
	return ""
}

// dagRequirements returns the dependencies that the settings in root choose, or else the first that one of some folders lists.
func dagRequirements(ctx context.Context, root string, dirs []string) (req requirements, err error) {
	if p, err := readPyproject(root); err != nil || p.Tool.Windrow.Requirements != "" {
		req, failed := folderRequirements(ctx, root, root, p)
		return req, cmp.Or(err, failed)
	}
	for _, dir := range dirs {
		p, err := readPyproject(dir)
		if err == nil {
			req, err = folderRequirements(ctx, dir, dir, p)
		}
		if err != nil || req.from != "" {
			return req, err
		}
	}
	for _, dir := range dirs {
		for _, pattern := range []string{"requirements[-_]airflow.txt", "requirements_prod.txt", "docker/requirements.txt", "*/airflow/requirements.txt"} {
			if found, _ := filepath.Glob(filepath.Join(dir, filepath.FromSlash(pattern))); found != nil {
				name, _ := below(dir, found[0])
				return fileRequirements(dir, name, &pyproject{}, choice{})
			}
		}
	}
	return req, nil
}
