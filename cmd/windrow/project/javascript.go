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
	"github.com/windrow-dev/windrow/cmd/windrow/project/jsbundle"
	"github.com/windrow-dev/windrow/runtime/source"
)

// packageFile describes a JavaScript package or project.
const packageFile = "package.json"

// javascriptFolder returns a JavaScript project with the packages that its files import.
func javascriptFolder(dir string, files map[string]string) (*contents, error) {
	maps.DeleteFunc(files, func(name, _ string) bool { // a copy of the SDK, for editors and tests
		return strings.HasPrefix(name, sdkPackage+"/") && fileset.Exists(dir, sdkPackage+"/"+packageFile)
	})
	entry, err := javascriptEntry(dir, files)
	if err != nil {
		return nil, err
	}
	return javascriptContents(dir, entry)
}

// javascriptContents bundles the file entry in dir. Only the bundle runs. The project's own files are there for people to read.
func javascriptContents(dir, entry string) (*contents, error) {
	root, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return nil, err
	}
	bundle, err := jsbundle.Build(root, entry)
	if err != nil {
		return nil, err
	}
	project, files := javascriptRoot(root), map[string]string{entry: filepath.Join(dir, entry)}
	chosen, _ := filepath.EvalSymlinks(files[entry]) // Build checks this link
	for _, name := range bundle.Inputs {
		file := filepath.Join(root, name)
		switch {
		case isInstalled(name), file == chosen:
		case !fileset.IsVisibleIn(root, file) && !fileset.IsVisibleIn(project, file): // a stranger's project could upload the user's files
			return nil, fmt.Errorf("an import or a link leads to %s, which is hidden or outside the project: copy it into the project", file)
		case filepath.IsLocal(name) && fileset.Exists(root, name):
			files[name] = filepath.Join(dir, name)
		}
	}
	name := entry + ".bundle.mjs"
	return &contents{
		manifest:  source.Manifest{Language: JavaScript, Entry: name},
		files:     files,
		generated: map[string][]byte{name: bundle.Code, name + ".lines": bundle.Lines},
	}, nil
}

// javascriptRoot returns the folder from which a project may import files: its repository, or else the outermost
// folder below the user's home that has a package.json.
func javascriptRoot(dir string) string {
	root := fileset.RepositoryOf(dir)
	if fileset.Exists(root, ".git") {
		return root
	}
	home, _ := os.UserHomeDir() // without one, the search ends at the top
	for ; dir != home && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if fileset.Exists(dir, packageFile) {
			root = dir
		}
	}
	return root
}

func isInstalled(name string) bool { return strings.Contains("/"+name, "/node_modules/") }

// addImports adds the local files that a file imports. If they cannot be bundled, it adds those with errors.
func addImports(files map[string]string, file string) {
	dir, _ := filepath.Abs(filepath.Dir(file))
	bundle, _ := jsbundle.Build(dir, filepath.Base(file))
	for _, name := range bundle.Inputs {
		if !isInstalled(name) && name != filepath.Base(file) {
			files[name] = filepath.Join(filepath.Dir(file), name)
		}
	}
}

// localFile returns the file that the name of an entry means, or "".
func localFile(dir, name string) string {
	for _, end := range []string{"", ".ts", ".js", ".mjs", ".cjs", "/index.ts", "/index.js", "/index.mjs", "/index.cjs"} {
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
		if languageOf(name) != JavaScript || strings.HasSuffix(name, ".d.ts") || strings.HasSuffix(name, ".test.ts") {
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
	usual := []string{"tasks.ts", "src/tasks.ts", "tasks.js", "src/tasks.js", path.Clean(p.Main), "index.ts", "src/index.ts", "index.js", "src/index.js"}
	for _, name := range usual {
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
