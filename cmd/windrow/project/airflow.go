package project

import (
	"cmp"
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// airflowSetup is what the Dockerfile and the Compose file of a project say about its installation of Airflow.
type airflowSetup struct {
	version  string   // such as "2.9.1" or "2"; "" if unknown
	home     string   // "" if unknown
	packages []string // requirements
	// settings has those of resultSettings, by the names of their environment variables.
	settings map[string]string
}

var (
	// airflowImage matches the version in the name of Airflow's image.
	airflowImage = regexp.MustCompile(`/airflow:(?:slim-)?(\d+(?:\.\d+)+)`)
	// astroImage matches the image of Astronomer. Its names for Airflow 3 start with that version.
	astroImage = regexp.MustCompile(`astronomer/astro-runtime:\d|/runtime:(3)\.\d+-`)
	// extraPackages matches the arguments of pip in a Dockerfile, and those that Airflow's image installs when it starts.
	extraPackages = regexp.MustCompile(`\bpip3? install ([^&;|\n]*)|_PIP_ADDITIONAL_REQUIREMENTS *[:=] *(?:"?\$\{\w+:-)?([^}\n]*)`)
	// plainRequirement matches an argument of pip that is a package, with extras and versions.
	plainRequirement = regexp.MustCompile(`^[A-Za-z][\w-]*(?:\[[\w,.-]*\])?(?:[<>=!~]=?[\w.*,<>=!~]+)?$`)
	// resultSettings matches the settings that change dates or results, as an environment variable or in airflow.cfg.
	resultSettings = regexp.MustCompile(`(?im)(?:^|AIRFLOW__[a-z]+__)(?:(default_timezone|default_task_retries|dag_run_conf_overrides_params)|` +
		`(catchup_by_default|create_(?:cron|delta)_data_intervals))["']? *[:= ] *["']?(?:\$\{\w+:-)?([\w/+-]+)`)
	// comment matches a comment in such a file, and the end of a line that continues.
	comment = regexp.MustCompile(`(?m)(?:^|[ \t])#.*|\\\r?\n`)
)

// setupFiles returns the Dockerfiles and Compose files of a folder.
func setupFiles(dir string) (files []string) {
	for _, pattern := range []string{"Dockerfile", "*compose.y*ml", "docker/Dockerfile", "docker/*compose.y*ml", "*/airflow/Dockerfile"} {
		found, _ := filepath.Glob(filepath.Join(dir, filepath.FromSlash(pattern))) // a folder whose name is no valid pattern has none
		files = append(files, found...)
	}
	return files
}

// readSettings adds the settings in a text that no earlier one has.
func (s *airflowSetup) readSettings(text string) {
	for _, m := range resultSettings.FindAllStringSubmatch(text, -1) {
		name := "AIRFLOW__CORE__" + strings.ToUpper(m[1])
		if m[1] == "" {
			name = "AIRFLOW__SCHEDULER__" + strings.ToUpper(m[2])
		}
		if s.settings == nil {
			s.settings = map[string]string{}
		}
		s.settings[name] = cmp.Or(s.settings[name], m[3])
	}
}

// readAirflowSetup reads those files of some folders that name an image of Airflow, and airflow.cfg.
func readAirflowSetup(dirs []string) (s airflowSetup) {
	for _, dir := range dirs {
		for _, file := range setupFiles(dir) {
			b, _ := readSmall(file) // without it, the defaults apply
			text := comment.ReplaceAllString(string(b), " ")
			if m := airflowImage.FindStringSubmatch(text); m != nil {
				s.version = cmp.Or(s.version, m[1])
			} else if m := astroImage.FindStringSubmatch(text); m != nil {
				s.version, s.home = cmp.Or(s.version, m[1], "2"), "/usr/local/airflow"
			} else if !strings.Contains(text, "AIRFLOW__") {
				continue
			}
			s.readSettings(text)
			for _, m := range extraPackages.FindAllStringSubmatch(text, -1) {
				for word := range strings.FieldsSeq(m[1] + m[2]) {
					word = strings.Trim(word, `"'`)
					if plainRequirement.MatchString(word) && !slices.Contains(installers, nameOf(word)) {
						s.packages = append(s.packages, word)
					}
				}
			}
		}
	}
	for _, dir := range dirs {
		for _, name := range []string{"airflow.cfg", "config/airflow.cfg"} {
			b, _ := readSmall(filepath.Join(dir, filepath.FromSlash(name))) // most projects have none
			s.readSettings(string(b))
		}
	}
	return s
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
