package project

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

var (
	// celeryName matches what `celery -A` accepts: a module, and optionally its variable after a dot or a colon.
	celeryName = regexp.MustCompile(`^[\pL\pN_][\pL\pN_-]*(\.[\pL\pN_-]+)*(:[\pL\pN_]*)?$`)
	// hasCeleryApp matches code that can create or import an application.
	hasCeleryApp = regexp.MustCompile(`(?im)^[^#\n]*(?:celery.*\bimport\b|\bimport\b.*(?:celery|app\b))`)
	// namesCelery matches code that mentions Celery outside of comments.
	namesCelery = regexp.MustCompile(`(?im)^[^#\n]*celery`)
)

// fileExtensions lists the endings with which a name is that of a file, even if the file is missing.
var fileExtensions = []string{".py", ".js", ".mjs", ".ts", ".go", ".wasm", ".gz", ".zst", ".tar"}

// CeleryApp splits a path such as shop/proj.celery into a folder, and the Options.Entry of a Celery application in it.
// The path ends with any name that `celery -A` accepts. For all other paths, the entry is empty.
func CeleryApp(path string) (dir, entry string) {
	dir, name := filepath.Dir(filepath.Clean(path)), filepath.Base(path)
	_, err := os.Stat(path)
	isMissing := err != nil
	switch {
	case !celeryName.MatchString(name):
	case isMissing && strings.Contains(name, ":"):
		return dir, name
	case isMissing && mayImport(dir, name), isCeleryPackage(path):
		return dir, name + ":"
	}
	return path, ""
}

// mayImport reports whether a name can be an application of the project in a folder, or of its dependencies.
func mayImport(dir, name string) bool {
	file := filepath.Join(dir, name+".py")
	if slices.Contains(fileExtensions, filepath.Ext(name)) || hasOnlyOwnTasks(file) {
		return false
	}
	top := topPackage(name)
	signs := []string{top, top + ".py", srcFolder + top, srcFolder + top + ".py", "requirements.txt", pydeps.PyprojectFile}
	return slices.ContainsFunc(signs, func(sign string) bool { return fileset.Exists(dir, sign) })
}

// isCeleryPackage reports whether a folder is a package in which Celery would find an application, and not a whole project.
func isCeleryPackage(dir string) bool {
	first := filepath.Join(dir, "__init__.py")
	if fileset.Exists(dir, pydeps.PyprojectFile) || fileset.Exists(dir, "manage.py") {
		return false
	}
	return fileset.Exists(dir, "celery.py") || fileset.Exists(dir, "celery/__init__.py") || fileset.PythonMatches(first, hasCeleryApp) && !hasOnlyOwnTasks(first)
}

// hasOnlyOwnTasks reports whether a file uses Windrow's SDK and not Celery. Any "app" that it imports is then something else.
func hasOnlyOwnTasks(file string) bool {
	return fileset.PythonMatches(file, usesSDK) && !fileset.PythonMatches(file, namesCelery)
}

// topPackage returns the first part of an entry.
func topPackage(entry string) string {
	top, _, _ := strings.Cut(strings.ReplaceAll(entry, ":", "."), ".")
	return top
}

// hasModule reports whether Python can import a module from the files of an archive.
func hasModule(module string, files map[string]string) bool {
	return slices.ContainsFunc([]string{"", srcFolder, fileset.SitePackages}, func(folder string) bool {
		name := folder + strings.ReplaceAll(module, ".", "/")
		return files[name+".py"] != "" || fileset.HasFolder(files, name)
	})
}

// checkEntry refuses an entry whose module is not among the files of the project in dir.
func checkEntry(entry, dir string, files map[string]string) error {
	module, _, _ := strings.Cut(entry, ":")
	if strings.HasSuffix(entry, ":") { // its last part can be a variable
		module = strings.TrimSuffix(module, filepath.Ext(module))
	}
	if !hasModule(module, files) {
		return fmt.Errorf("there is no Python module %s in %s: run the command in the folder from which Python imports it", module, dir)
	}
	return nil
}
