package project

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/airflow"
	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
)

var (
	missingModule = regexp.MustCompile(`No module named '([\w.]+)'`)
	missingFile   = regexp.MustCompile(`No such file or directory: '(?:/` + source.Root + `)?([^/'][^']*)'`)
	sourceFile    = regexp.MustCompile(`[\w./@-]+\.(?:py|[cm]?[jt]s|[jt]sx)\b`)
)

// removedModules maps modules that older installations of Python have to the packages that continue them.
var removedModules = map[string]string{"cgi": "legacy-cgi", "imghdr": "standard-imghdr", "sndhdr": "standard-sndhdr", "pipes": "standard-pipes",
	"smtpd": "standard-smtpd", "asyncore": "pyasyncore", "asynchat": "pyasynchat", "telnetlib": "standard-telnetlib", "uu": "standard-uu",
	"distutils": "standard-distutils", "imp": "zombie-imp", "pkg_resources": "setuptools<81"}

// LocalPaths replaces the names of the user's files in an error by their paths, as seen from the
// working directory.
func (a *Archive) LocalPaths(text string) string {
	here, _ := os.Getwd() // without it, paths are absolute
	return sourceFile.ReplaceAllStringFunc(text, func(path string) string {
		name := strings.TrimPrefix(path, "/"+source.Root)
		file := a.files[name]
		if file == "" || strings.HasPrefix(name, fileset.SitePackages) {
			return name
		}
		if rel, err := filepath.Rel(here, file); err == nil && !strings.HasPrefix(rel, "..") {
			return rel
		}
		return file
	})
}

// Explain returns advice for an error that occurred when the code was loaded, or "".
func (a *Archive) Explain(text string) string {
	if a.Language != Python {
		return ""
	}
	if m := missingModule.FindAllStringSubmatch(text, -1); m != nil {
		var advice []string
		for _, found := range m {
			if line := a.explainMissing(found[1]); line != "" && !slices.Contains(advice, line) {
				advice = append(advice, line)
			}
		}
		return strings.Join(advice, "\n")
	}
	if m := missingFile.FindStringSubmatch(text); m != nil && !a.single && fileset.Exists(a.root, m[1]) && !a.has(m[1]) {
		return fmt.Sprintf("%s exists, but was not uploaded: it is hidden, or Git ignores it. To upload such files, %s",
			filepath.Join(a.root, m[1]), fileset.IncludeAdvice)
	}
	module := ""
	if last := strings.LastIndex(text, fileset.SitePackages); last >= 0 {
		module, _, _ = strings.Cut(text[last+len(fileset.SitePackages):], "/")
	}
	return cmp.Or(a.explainUnavailable(strings.TrimSuffix(module, ".py")), a.explainVersion(text))
}

// explainVersion names the version of Python if an exception has ended the import, and the project can be written for another one.
func (a *Archive) explainVersion(text string) string {
	file, _ := fileset.ReadSmall(filepath.Join(a.root, ".python-version")) // most projects have none
	own := strings.TrimSpace(string(file))
	switch {
	case strings.Contains(own, "3.14") || !strings.Contains(text, "Traceback"):
		return ""
	case own == "" && isApplication(a.Entry):
		return "tasks run on Python 3.14: if your workers use another version, check that the project can be imported with 3.14"
	case own == "":
		return ""
	}
	return fmt.Sprintf("tasks run on Python 3.14, but .python-version has %.20s: check that the project can be imported with 3.14", own)
}

// explainUnavailable says why the package that contains a module cannot work, or returns "".
func (a *Archive) explainUnavailable(module string) string {
	i := slices.IndexFunc(a.Unavailable, func(u pydeps.Unavailable) bool { return slices.Contains(u.Modules, module) })
	if i < 0 {
		return ""
	}
	return a.Unavailable[i].String()
}

// unneeded is advice about a package that only other parts of a program use, such as its web server.
const unneeded = ". If your tasks do not need it, move its import into the function that does"

// explainMissing returns advice for a Python module that cannot be imported, or "".
func (a *Archive) explainMissing(fullName string) string {
	module, _, _ := strings.Cut(fullName, ".")
	if advice := a.explainUnavailable(module); advice != "" {
		return advice + unneeded
	}
	for _, base := range []string{strings.ReplaceAll(fullName, ".", "/"), module} {
		for _, name := range []string{base + ".py", base} {
			if fileset.Exists(a.root, name) && !a.has(name) {
				return fmt.Sprintf("%s exists, but was not uploaded: Git ignores it, or its name is that of a test. To upload such files, %s",
					filepath.Join(a.root, name), fileset.IncludeAdvice)
			}
		}
	}
	if a.has(module+".py") || a.has(module) {
		return "" // a standard module with the same name hides it, and the SDK says so
	}
	if name := removedModules[module]; name != "" {
		return fmt.Sprintf("tasks run on Python 3.14, which has no %s: add %s to your dependencies", module, name)
	}
	name := pydeps.PackageOf(module)
	if p, err := pydeps.ReadPyproject(a.root); err == nil && !a.single {
		if advice := p.ChoiceWith(name); advice != "" {
			return advice
		}
	}
	file, hasProject := a.Entry+".py", fileset.Exists(a.root, pydeps.PyprojectFile) || fileset.Exists(a.root, "requirements.txt")
	if a.Airflow != nil {
		file = strings.TrimPrefix(a.Airflow.File, airflow.DAGFolder+"/")
	}
	if a.single || !hasProject && a.files[file] != "" {
		advice := fmt.Sprintf("if %s is a package, add these lines at the top of %s:\n# /// script\n# dependencies = [%q]\n# ///", name, file, name)
		if hasProject {
			advice = "a single file is uploaded without the packages of its project. Upload the folder instead. Or, " + advice
		}
		return advice
	}
	return fmt.Sprintf("if %s is a package, add it to the dependencies in requirements.txt or pyproject.toml", name)
}

// has reports whether the archive has a file or folder at its top, in src, or in its DAG folder.
func (a *Archive) has(name string) bool {
	places := []string{name, srcFolder + name, airflow.DAGFolder + "/" + name}
	return slices.ContainsFunc(places, func(name string) bool { return a.files[name] != "" || fileset.HasFolder(a.files, name) })
}
