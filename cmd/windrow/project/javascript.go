package project

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source"
)

// packageFile describes a JavaScript package or project.
const packageFile = "package.json"

// javascriptFile returns a JavaScript file with the local files and the packages that it
// imports.
func javascriptFile(file string) (*contents, error) {
	dir, name := filepath.Split(file)
	files := map[string]string{name: file}
	if err := addImports(files, dir, name); err != nil {
		return nil, err
	}
	if fileset.Exists(dir, packageFile) { // it says whether .js files are ES modules
		files[packageFile] = filepath.Join(dir, packageFile)
	}
	return javascriptContents(name, dir, files)
}

// javascriptFolder returns a JavaScript project with the packages that its files import.
func javascriptFolder(dir string, files map[string]string) (*contents, error) {
	maps.DeleteFunc(files, func(name, _ string) bool { // a copy of the SDK, for editors and tests
		return strings.HasPrefix(name, sdkPackage+"/") && fileset.Exists(dir, sdkPackage+"/"+packageFile)
	})
	entry, err := javascriptEntry(dir, files)
	if err != nil {
		return nil, err
	}
	return javascriptContents(entry, dir, files)
}

func javascriptContents(entry, dir string, files map[string]string) (*contents, error) {
	p := packages{files: files, places: map[string]string{}}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		specifiers, err := importsOf(files[name])
		if err != nil {
			return nil, err
		}
		for _, specifier := range specifiers {
			if wanted := importedPackage(specifier); wanted != "" {
				if err := p.add(wanted, dir, ""); err != nil {
					return nil, err
				}
			}
		}
	}
	return &contents{manifest: source.Manifest{Language: JavaScript, Entry: entry}, files: files}, nil
}

// importPattern matches the modules that a file imports: import "a", … from "a", import("a") and
// require("a"). A match in a string does no harm.
var importPattern = regexp.MustCompile(`(?:\bfrom\s*|\bimport\s*\(?\s*|\brequire\s*\(\s*)["']([^"'\n]+)["']`)

// importsOf returns the names that a JavaScript file imports.
func importsOf(file string) ([]string, error) {
	if !isJavaScript(file) {
		return nil, nil
	}
	text, err := fileset.ReadSmall(file)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, match := range importPattern.FindAllSubmatch(text, -1) {
		names = append(names, string(match[1]))
	}
	return names, nil
}

func isJavaScript(name string) bool {
	return slices.Contains([]string{".js", ".mjs", ".cjs"}, path.Ext(name))
}

// addImports adds the local files that a file imports, and what they import. name is its path in
// dir.
func addImports(files map[string]string, dir, name string) error {
	specifiers, err := importsOf(filepath.Join(dir, filepath.FromSlash(name)))
	if err != nil {
		return err
	}
	for _, specifier := range specifiers {
		if !strings.HasPrefix(specifier, "./") && !strings.HasPrefix(specifier, "../") {
			continue
		}
		wanted := path.Join(path.Dir(name), specifier)
		if strings.HasPrefix(wanted, "../") {
			return fmt.Errorf("%s imports %s, which is in another folder: push the folder that contains both", name, specifier)
		}
		found := localFile(dir, wanted)
		if found == "" || files[found] != "" {
			continue
		}
		files[found] = filepath.Join(dir, filepath.FromSlash(found))
		if err := addImports(files, dir, found); err != nil {
			return err
		}
	}
	return nil
}

// localFile returns the file that an import means, or "".
func localFile(dir, name string) string {
	for _, end := range []string{"", ".js", ".mjs", ".cjs", ".json", "/index.js", "/index.mjs", "/index.cjs"} {
		if info, err := os.Stat(filepath.Join(dir, filepath.FromSlash(name+end))); err == nil && info.Mode().IsRegular() {
			return name + end
		}
	}
	return ""
}

// usesJavaScriptSDK matches an import of the SDK.
var usesJavaScriptSDK = regexp.MustCompile(`(?:\bfrom\s*|\brequire\s*\(\s*)["']windrow["']`)

// javascriptEntry returns the file that the runtime imports to find the tasks of a folder.
func javascriptEntry(dir string, files map[string]string) (string, error) {
	var p struct {
		Main    string
		Windrow struct{ Entry string }
	}
	if text, err := fileset.ReadSmall(filepath.Join(dir, packageFile)); err == nil {
		if err := json.Unmarshal(text, &p); err != nil {
			return "", fmt.Errorf("%s: %w", packageFile, err)
		}
	}
	if entry := p.Windrow.Entry; entry != "" {
		if found := localFile(dir, path.Clean(entry)); files[found] != "" {
			return found, nil
		}
		return "", fmt.Errorf("%s: windrow.entry: there is no file %s in the folder", packageFile, entry)
	}
	var users []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if !isJavaScript(name) {
			continue
		}
		text, err := fileset.ReadSmall(files[name])
		if err != nil {
			return "", err
		}
		if usesJavaScriptSDK.Match(text) {
			users = append(users, name)
		}
	}
	for _, name := range []string{"tasks.js", "src/tasks.js", path.Clean(p.Main), "index.js", "src/index.js"} {
		if files[name] != "" && (len(users) != 1 || users[0] == name) {
			return name, nil
		}
	}
	switch len(users) {
	case 1:
		return users[0], nil
	case 0:
		return "", errors.New(`no file in this folder has tasks: put import { task } from "windrow" and a task into tasks.js`)
	}
	return "", fmt.Errorf("several files have tasks: %s. Create tasks.js and import the others there, or name one in %s: \"windrow\": {\"entry\": %q}",
		strings.Join(users[:min(len(users), 5)], ", "), packageFile, users[0])
}
