package project

import (
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

const (
	// dagFolder is the entry of a folder with Airflow's DAG files. The SDK imports those that
	// Airflow would import, and the files that use the SDK.
	dagFolder = sdkPackage + ".airflow"
	// airflowIgnore lists files that have no DAGs in use. Other files can still import them.
	airflowIgnore = ".airflowignore"
)

var (
	// usesAirflow matches an import of Airflow.
	usesAirflow = regexp.MustCompile(`(?m)^\s*(?:from|import)\s+airflow\b`)
	// usesTestFramework matches an import that only tests have.
	usesTestFramework = regexp.MustCompile(`(?m)^\s*(?:from|import)\s+(?:pytest|unittest)\b`)
)

// matches reports whether a Python file can be read and contains a pattern.
func matches(file string, pattern *regexp.Regexp) bool {
	if filepath.Ext(file) != ".py" {
		return false
	}
	text, err := readSmall(file)
	return err == nil && pattern.Match(text)
}

// firstAirflowFile returns the name of the first file that imports Airflow, or "".
func firstAirflowFile(files map[string]string) string {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if matches(files[name], usesAirflow) {
			return name
		}
	}
	return ""
}

// checkOnlyDAGs refuses a folder that has DAG files and is also another kind of project. Either
// choice would drop tasks or start DAGs that the user does not expect.
func checkOnlyDAGs(folder, dagFile string, files map[string]string) error {
	other, entry := "", ""
	if isDjango(files) {
		other, entry = "manage.py", djangoEntry
	}
	for _, module := range usualEntries(folder) {
		if name := moduleFile(module, files); matches(files[name], usesSDK) && !matches(files[name], usesAirflow) {
			other, entry = cmp.Or(other, name), cmp.Or(entry, module)
		}
	}
	if other == "" {
		return nil
	}
	return fmt.Errorf("the folder has both Airflow's files, such as %s, and %s: choose in pyproject.toml what to load:\n"+
		"[tool.windrow]\nentry = %q  # all DAG files; or %q", dagFile, other, dagFolder, entry)
}

// addOmittedDAGFiles adds what a DAG folder needs of the files that collect has omitted: ignore
// files, and DAG files that only have the name of a test. Airflow would also load the others,
// so note receives a line about them.
func addOmittedDAGFiles(c *collector, note func(string)) {
	var left []string
	for _, name := range slices.Sorted(maps.Keys(c.omitted)) {
		file := c.omitted[name]
		if path.Base(name) == airflowIgnore || isTest(name) && !c.ignored[file] && !matches(file, usesTestFramework) {
			c.files[name] = file
			continue
		}
		// What cannot be read has no DAGs for Airflow either.
		_ = filepath.WalkDir(file, func(inner string, e fs.DirEntry, err error) error {
			switch {
			case err == nil && e.IsDir() && (e.Name() == ".git" || e.Name() == "node_modules" || exists(inner, "pyvenv.cfg")):
				return filepath.SkipDir
			case matches(inner, usesAirflow):
				left = append(left, name+filepath.ToSlash(strings.TrimPrefix(inner, file)))
			}
			return nil
		})
	}
	if len(left) == 0 {
		return
	}
	names := strings.Join(left[:min(len(left), 5)], ", ")
	if len(left) > 5 {
		names += fmt.Sprintf(" and %d more", len(left)-5)
	}
	note("these files import Airflow, but are not uploaded because they are tests, hidden, or ignored by Git: " + names)
}
