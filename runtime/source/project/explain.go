package project

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source"
)

var (
	missingModule = regexp.MustCompile(`No module named '([\w.]+)'`)
	sourceFile    = regexp.MustCompile(`[\w./@-]+\.(?:py|js|mjs|cjs)\b`)
)

// packageNames maps import names to packages with another name.
var packageNames = map[string]string{"yaml": "pyyaml", "bs4": "beautifulsoup4", "dateutil": "python-dateutil", "dotenv": "python-dotenv",
	"PIL": "pillow", "cv2": "opencv-python", "sklearn": "scikit-learn", "jwt": "pyjwt", "MySQLdb": "mysqlclient"}

// LocalPaths replaces the names of the user's files in an error by their paths, as seen from the
// working directory.
func (a *Archive) LocalPaths(text string) string {
	here, _ := os.Getwd() // without it, paths are absolute
	return sourceFile.ReplaceAllStringFunc(text, func(path string) string {
		name := strings.TrimPrefix(path, "/"+source.Root)
		file := a.files[name]
		if file == "" || strings.HasPrefix(name, sitePackages) {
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
		module, _, _ := strings.Cut(m[len(m)-1][1], ".")
		return a.explainMissing(module)
	}
	last := strings.LastIndex(text, sitePackages)
	if last < 0 {
		return ""
	}
	module, _, _ := strings.Cut(text[last+len(sitePackages):], "/")
	return a.explainUnavailable(strings.TrimSuffix(module, ".py"))
}

// explainUnavailable says why the package that contains a module cannot work, or returns "".
func (a *Archive) explainUnavailable(module string) string {
	i := slices.IndexFunc(a.Unavailable, func(u Unavailable) bool { return slices.Contains(u.Modules, module) })
	if i < 0 {
		return ""
	}
	return a.Unavailable[i].String()
}

// unneeded is advice about a package that only other parts of a program use, such as its web server.
const unneeded = ". If your tasks do not need it, move its import into the function that does"

func (a *Archive) explainMissing(module string) string {
	if advice := a.explainUnavailable(module); advice != "" {
		return advice + unneeded
	}
	if a.files[module+".py"] != "" || hasFolder(a.files, module) {
		return "" // a standard module with the same name hides it, and the SDK says so
	}
	for _, name := range []string{module + ".py", module} {
		if file := filepath.Join(a.root, name); exists(a.root, name) {
			return fmt.Sprintf("%s exists, but was not uploaded: Git ignores it, or its name is that of a test", file)
		}
	}
	name := packageNames[module]
	if name == "" {
		name = module
	}
	file, hasProject := a.Entry+".py", exists(a.root, pyprojectFile) || exists(a.root, "requirements.txt")
	if a.single || !hasProject && a.files[file] != "" {
		advice := fmt.Sprintf("if %s is a package, add these lines at the top of %s:\n# /// script\n# dependencies = [%q]\n# ///", name, file, name)
		if hasProject {
			advice = "a single file is uploaded without the packages of its project. Upload the folder instead. Or, " + advice
		}
		return advice
	}
	return fmt.Sprintf("if %s is a package, add it to the dependencies in requirements.txt or pyproject.toml", name)
}
