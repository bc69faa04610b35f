package airflow

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

// airflowSetup is what the Compose file, the Dockerfile and airflow.cfg of a project say about its installation of Airflow.
type airflowSetup struct {
	version  string   // of the image, such as "2.9.1" or "2"; "" if unknown
	home     string   // "" if unknown
	packages []string // requirements
	env      map[string]variable
	mounts   map[string]string // see container
	files    []string          // that describe it, and so can contain its credentials
}

// plainRequirement matches an argument of pip that is a package, with extras and versions.
var plainRequirement = regexp.MustCompile(`^[A-Za-z][\w-]*(?:\[[\w,.-]*\])?(?:[<>=!~]=?[\w.*,<>=!~]+)?$`)

// The places of the files that describe an installation, the most likely first.
var (
	composePatterns = []string{"compose.y*ml", "docker-compose.y*ml", "*compose.y*ml", "docker/*compose.y*ml", "compose.*.y*ml", "compose-*.y*ml",
		"docker-compose*.y*ml", "docker/*compose*.y*ml"}
	dockerfilePatterns = []string{"Dockerfile", "Dockerfile.airflow", "docker/Dockerfile", "*/airflow/Dockerfile"}
	configPatterns     = []string{"airflow.cfg", "config/airflow.cfg"}
)

// glob returns the files in a folder that match one of some patterns, each once.
func glob(dir string, patterns ...string) (files []string) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(dir), pattern) // an invalid pattern matches nothing
		for _, name := range names {
			if file := filepath.Join(dir, filepath.FromSlash(name)); !slices.Contains(files, file) {
				files = append(files, file)
			}
		}
	}
	return files
}

// setupFiles returns the Compose files and Dockerfiles of a folder.
func setupFiles(dir string) []string {
	return glob(dir, slices.Concat(composePatterns, dockerfilePatterns)...)
}

// readAirflowSetup reads the files of some folders that describe the container in which Airflow runs tasks.
func readAirflowSetup(dirs []string, note func(string)) (airflowSetup, error) {
	var composeFiles, dockerfiles, configs []string
	for i, dir := range dirs {
		if !slices.Contains(dirs[:i], dir) {
			composeFiles = append(composeFiles, glob(dir, composePatterns...)...)
			dockerfiles = append(dockerfiles, glob(dir, dockerfilePatterns...)...)
			configs = append(configs, glob(dir, configPatterns...)...)
		}
	}
	s := airflowSetup{env: map[string]variable{}, mounts: map[string]string{}}
	worker, err := s.findWorker(composeFiles, note)
	if err != nil {
		return s, err
	}
	s.add(&worker)
	for _, file := range dockerfiles {
		text, err := fileset.ReadSmall(file)
		if err != nil {
			return s, fmt.Errorf("read %s: %w", file, err)
		}
		if c := parseDockerfile(text, nil, ""); !worker.isBuilt && c.runsAirflow() {
			s.add(&c)
		}
	}
	s.home = cmp.Or(s.env["AIRFLOW_HOME"].value, s.home)
	if mounted := s.mounted(cmp.Or(s.env["AIRFLOW_CONFIG"].value, cmp.Or(s.home, airflowHomes[0])+"/airflow.cfg")); mounted != "" {
		configs = slices.Insert(configs, 0, mounted)
	}
	for _, file := range configs {
		if text, err := fileset.ReadSmall(file); err == nil { // Airflow creates a missing one
			env, err := parseAirflowConfig(text)
			if err != nil {
				return s, fmt.Errorf("read %s: %w", file, err)
			}
			s.add(&container{env: env})
		}
	}
	s.files = slices.Concat(s.files, composeFiles, dockerfiles, configs)
	if !path.IsAbs(s.home) || s.home == "/app" { // the sandbox has its packages there
		s.home = ""
	}
	return s, nil
}

// findWorker returns the container in which Airflow runs tasks, from the first Compose file that has one. It names the files that it leaves unread.
func (s *airflowSetup) findWorker(files []string, note func(string)) (container, error) {
	for _, file := range files {
		all, read, err := readCompose(file)
		if err != nil {
			return container{}, err
		}
		s.files = append(s.files, read...)
		if all = slices.DeleteFunc(all, func(c container) bool { return !c.runsAirflow() }); len(all) == 0 {
			continue
		}
		worker := slices.MaxFunc(all, func(a, b container) int { return cmp.Compare(a.rank(), b.rank()) })
		text := fmt.Sprintf("tasks get the environment of the service %s in %s", worker.name, file)
		others := slices.DeleteFunc(slices.Clone(files), func(other string) bool { return slices.Contains(s.files, other) })
		if unread := slices.Concat(worker.unread, others); len(unread) > 0 {
			text += ". If they also need the variables in these files, set them in [tool.windrow.env]: " + strings.Join(unread, ", ")
		}
		note(text)
		return worker, nil
	}
	return container{}, nil
}

// rank returns a higher number for a container that is more likely to run Airflow's tasks. Other services can share its variables.
func (c *container) rank() int {
	roles := []string{"scheduler", "worker"}
	rank := 1 + slices.IndexFunc(roles, func(role string) bool { return strings.Contains(c.name, role) })
	if c.hasAirflow() {
		rank += 1 + len(roles)
	}
	return rank
}

func (c *container) runsAirflow() bool {
	for name := range c.env { // order: any will do
		if strings.HasPrefix(name, settingPrefix) || name == "AIRFLOW_HOME" {
			return true
		}
	}
	return c.hasAirflow()
}

// hasAirflow reports whether the image seems to contain Airflow.
func (c *container) hasAirflow() bool {
	version, _ := c.airflowImage()
	isOwnImage := c.isBuilt || c.image == ""
	return version != "" || strings.Contains(c.image, "airflow") || isOwnImage && strings.Contains(c.name, "airflow")
}

// airflowImage returns the version of Airflow in the image, and its home if that is unusual. Each is "" if it is unknown.
func (c *container) airflowImage() (version, home string) {
	name, tag := c.imageTag()
	number, _, _ := strings.Cut(strings.TrimPrefix(tag, "slim-"), "-")
	switch {
	case name == "astro-runtime":
		return "2", airflowHomes[1]
	case name == "runtime" && strings.Contains(c.image, "astro"): // Astronomer's tags for Airflow 3 start with that version
		return number, airflowHomes[1]
	case name == "airflow" && pydeps.FinalVersion.MatchString(number):
		return number, ""
	}
	return requiredAirflow(pydeps.Requirements{Lines: c.packages}), ""
}

// mounted returns the path on this machine that a volume puts at a place in the container, or "".
func (s *airflowSetup) mounted(place string) string {
	for at := place; len(at) > 1; at = path.Dir(at) {
		if dir := s.mounts[at]; dir != "" {
			return filepath.Join(dir, filepath.FromSlash(strings.TrimPrefix(place, at)))
		}
	}
	return ""
}

// add adds what no earlier file has set.
func (s *airflowSetup) add(c *container) {
	version, home := c.airflowImage()
	s.version, s.home = cmp.Or(s.version, version), cmp.Or(s.home, home)
	const atStart = "_PIP_ADDITIONAL_REQUIREMENTS" // the image installs them when it starts
	s.packages = slices.Concat(s.packages, c.packages, pipPackages(strings.Fields(c.env[atStart].value)))
	for name, v := range c.env { // order: each is set alone
		if _, isSet := s.env[name]; !isSet && name != atStart {
			s.env[name] = v
		}
	}
	for place, dir := range c.mounts { // order: each is set alone
		s.mounts[place] = cmp.Or(s.mounts[place], dir)
	}
}

// installers lists packages that images install only to install others.
var installers = []string{"pip", "uv", "poetry", "pipenv", "wheel", "setuptools"}

// airflowPin matches a requirement of Airflow that allows only one major version.
var airflowPin = regexp.MustCompile(`(?i)^apache[-_]airflow(?:[-_]core)? *(?:\[.*\])? *(?:(?:==|~=) *(\d+(?:\.\d+)*)|>=? *(3)|.*(< *3))`)

// requiredAirflow returns the version of Airflow in requirements, or "".
func requiredAirflow(req pydeps.Requirements) string {
	for _, line := range slices.Concat(req.Lines, req.Limits) {
		if m := airflowPin.FindStringSubmatch(line); m != nil {
			return cmp.Or(m[1], m[2], "2")
		}
	}
	return ""
}

// dagRequirements returns the dependencies that the settings in root choose, or else the first that one of some folders lists.
func dagRequirements(ctx context.Context, root string, dirs []string) (req pydeps.Requirements, err error) {
	if p, err := pydeps.ReadPyproject(root); err != nil || p.Tool.Windrow.Requirements != "" {
		req, failed := pydeps.FolderRequirements(ctx, root, root, p)
		return req, cmp.Or(err, failed)
	}
	for _, dir := range dirs {
		p, err := pydeps.ReadPyproject(dir)
		if err == nil {
			req, err = pydeps.FolderRequirements(ctx, dir, dir, p)
		}
		if err != nil || req.From != "" {
			return req, err
		}
	}
	for _, dir := range dirs {
		for _, pattern := range []string{"requirements[-_]airflow.txt", "requirements_prod.txt", "docker/requirements.txt", "*/airflow/requirements.txt"} {
			if found, _ := filepath.Glob(filepath.Join(dir, filepath.FromSlash(pattern))); found != nil {
				name, _ := fileset.Below(dir, found[0])
				return pydeps.FileRequirements(dir, name, &pydeps.Pyproject{}, pydeps.Choice{})
			}
		}
	}
	return req, nil
}
