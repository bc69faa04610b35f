package project

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/airflow"
	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
)

const (
	// srcFolder is the folder of the packages in many Python projects. The SDK adds it to
	// the import path.
	srcFolder = "src/"
	// sdkPackage is the name of the Python SDK, which is part of the runtime.
	sdkPackage = "windrow"
)

// pythonFile returns a Python file with the local modules that it imports, and the dependencies
// in its inline metadata.
func pythonFile(ctx context.Context, file string, o Options) (*contents, error) {
	text, err := fileset.ReadSmall(file)
	if err != nil {
		return nil, err
	}
	req, err := pydeps.ScriptRequirements(filepath.Base(file), text)
	if err != nil {
		return nil, err
	}
	p, err := pydeps.ReadPyproject(filepath.Dir(file))
	if err != nil {
		return nil, err
	}
	o.override = p.Tool.Windrow.Override
	files := map[string]string{filepath.Base(file): file}
	if err := addLocalModules(ctx, files, filepath.Dir(file), text); err != nil {
		return nil, err
	}
	if err := addWarmUp(ctx, files, filepath.Dir(file)); err != nil {
		return nil, err
	}
	if airflow.FirstImporter(files) != "" {
		airflow.AddNamedFiles(files, filepath.Dir(file), text)
		plan, err := airflow.PlanFile(ctx, filepath.Dir(file), filepath.Base(file), files, req, o.note)
		if err != nil {
			return nil, err
		}
		return dagContents(ctx, filepath.Dir(file), plan, o)
	}
	entry := strings.TrimSuffix(filepath.Base(file), filepath.Ext(file))
	return pythonContents(ctx, entry, files, req, filepath.Dir(file), o)
}

// pythonFolder returns a Python project with the dependencies of its requirements.txt or
// pyproject.toml.
func pythonFolder(ctx context.Context, dir string, c *fileset.Collector, p pydeps.Pyproject, o Options) (_ *contents, err error) {
	maps.DeleteFunc(c.Files, func(name, _ string) bool { // a copy of the SDK, for editors and tests
		return strings.HasPrefix(name, sdkPackage+"/") && fileset.Exists(dir, sdkPackage+"/_guest.py")
	})
	files := withoutSrcFolder(dir, c.Files)
	o.override = p.Tool.Windrow.Override
	entry := o.Entry
	if entry == "" {
		entry, err = pythonEntry(packageName(dir, p, files), p.Tool.Windrow.Entry, files)
	} else if hasModule(topPackage(entry), c.Files) { // otherwise, it can be in a dependency
		err = checkEntry(entry, dir, c.Files)
	}
	if err != nil {
		return nil, err
	}
	if entry == airflow.Entry {
		plan, err := airflow.PlanFolder(ctx, dir, c, o.note)
		if err != nil {
			return nil, err
		}
		return dagContents(ctx, dir, plan, o)
	}
	var static []string
	top := dir
	if isApplication(entry) {
		static, top = c.TrimApplication(o.note), fileset.RepositoryOf(dir)
		files = withoutSrcFolder(dir, c.Files)
	}
	if isDjango(files) {
		delete(c.Files, djangoDatabase)
		delete(c.Files, srcFolder+djangoDatabase)
	}
	req, err := pydeps.FolderRequirements(ctx, dir, top, p)
	if err != nil {
		return nil, err
	}
	if req.From == "" && isApplication(entry) {
		o.note(`found no list of packages: name one in [tool.windrow] of pyproject.toml, such as requirements = "deploy/worker.txt" or groups = ["worker"]`)
	}
	if !isApplication(entry) && airflow.IsImportedBy(files[moduleFile(entry, files)]) {
		plan, err := airflow.PlanFile(ctx, dir, moduleFile(entry, files), files, req, o.note)
		if err != nil {
			return nil, err
		}
		return dagContents(ctx, dir, plan, o)
	}
	req.ProvideProject(&p)
	settings := settingsFolder(dir, top, req.Dir, o.note)
	chosen, _ := pydeps.ReadPyproject(settings) // FolderRequirements has read it
	o.override = chosen.Tool.Windrow.Override
	if isApplication(entry) {
		noteEnvFile(dir, top, chosen.Tool.Windrow.Env, o.note)
	}
	found, err := pythonContents(ctx, entry, c.Files, req, dir, o)
	if err == nil && o.Entry != "" {
		err = checkEntry(entry, dir, found.files)
	}
	if err != nil {
		return nil, err
	}
	maps.DeleteFunc(found.files, func(name, _ string) bool {
		forServer := isApplication(entry) && (fileset.IsStatic(name) || path.Ext(name) == ".po") && !c.Include.Match(name)
		return strings.HasPrefix(name, fileset.SitePackages) && (forServer || c.Excludes(name))
	})
	found.settings = settings
	found.generated = p.MetadataFiles()
	for name := range c.EmptyFolders() {
		if !fileset.HasFolder(c.Files, path.Dir(name)) {
			found.generated[name] = nil
		}
	}
	if len(static) > 0 {
		found.generated[staticList] = []byte(strings.Join(static, "\n"))
	}
	return found, nil
}

// noteEnvFile names the variables that tasks lack of the nearest file .env, in dir or in a folder around it up to top.
// Code can read them in too many ways for the upload to see.
func noteEnvFile(dir, top string, declared map[string]any, note func(string)) {
	for dir != top && !fileset.Exists(dir, ".env") {
		dir = filepath.Dir(dir)
	}
	names := slices.Sorted(maps.Keys(fileset.ReadDotenv(filepath.Join(dir, ".env"))))
	if names = slices.DeleteFunc(names, func(name string) bool { return declared[name] != nil }); len(names) > 0 {
		note("tasks do not get these variables from .env: " + strings.Join(names, ", ") + ". Set those that they need in [tool.windrow.env]")
	}
}

// staticList is the file of an archive with the names of the omitted static files.
const staticList = ".windrow/static"

// isApplication reports whether an entry is a Celery application or a Django project, which usually has a web server beside its tasks.
func isApplication(entry string) bool { return entry == djangoEntry || strings.Contains(entry, ":") }

// withoutSrcFolder returns the files as imports see them: those of srcFolder are at the top, unless it is a package.
func withoutSrcFolder(dir string, files map[string]string) map[string]string {
	moved := maps.Clone(files)
	if fileset.Exists(dir, srcFolder+"__init__.py") {
		return moved
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if rest, ok := strings.CutPrefix(name, srcFolder); ok {
			delete(moved, name)
			moved[rest] = files[name]
		}
	}
	return moved
}

func pythonContents(ctx context.Context, entry string, files map[string]string, req pydeps.Requirements, dir string, o Options) (*contents, error) {
	c := &contents{manifest: source.Manifest{Language: Python, Entry: entry}, files: files}
	if len(req.Lines) == 0 {
		return c, nil
	}
	site, err := pydeps.Install(ctx, req, dir, o.forInstall())
	if err != nil {
		return nil, err
	}
	if site.OwnNumpy {
		if line := narrowResultNote(files); line != "" {
			o.note(line)
		}
	}
	maps.Copy(files, site.Files)
	c.site = site
	for _, line := range site.Notes {
		o.note(line)
	}
	if !isApplication(entry) && entry != airflow.Entry { // many are only for its server, so the upload names those that it imports
		for _, u := range site.Unavailable {
			o.note(u.String())
		}
	}
	return c, site.ReportBadPins(o.override, o.note)
}

// usesSDK matches an import of the SDK.
var usesSDK = regexp.MustCompile(`(?m)^\s*(?:from|import)\s+` + sdkPackage + `\b`)

// packageName returns the name of a project's main package. That of the folder differs between checkouts.
func packageName(dir string, p pydeps.Pyproject, files map[string]string) string {
	name := strings.ReplaceAll(strings.ToLower(cmp.Or(p.Project.Name, p.Tool.Poetry.Name)), "-", "_")
	if name != "" && (fileset.HasFolder(files, name) || files[name+".py"] != "") {
		return name
	}
	return filepath.Base(dir)
}

// pythonEntry returns the module that the runtime imports to find the tasks of a folder.
func pythonEntry(folder, configured string, files map[string]string) (string, error) {
	if configured != "" {
		if module, _, _ := strings.Cut(configured, ":"); module != airflow.Entry && module != djangoEntry && moduleFile(module, files) == "" {
			return "", fmt.Errorf("pyproject.toml: tool.windrow.entry: there is no module %s in the folder", configured)
		}
		return configured, nil
	}
	if dagFile := airflow.FirstImporter(files); dagFile != "" {
		return airflow.Entry, checkOnlyDAGs(folder, dagFile, files)
	}
	if isDjango(files) {
		return djangoEntry, nil
	}
	for _, module := range usualEntries(folder) {
		if moduleFile(module, files) != "" {
			return module, nil
		}
	}
	var users []string
	for _, file := range slices.Sorted(maps.Keys(files)) {
		if path.Ext(file) != ".py" {
			continue
		}
		text, err := fileset.ReadSmall(files[file])
		if err != nil {
			return "", err
		}
		if usesSDK.Match(text) {
			users = append(users, file)
		}
	}
	switch len(users) {
	case 1:
		module := strings.TrimSuffix(strings.TrimSuffix(users[0], ".py"), "/__init__")
		return strings.ReplaceAll(module, "/", "."), nil
	case 0:
		return "", errors.New("no file in this folder has tasks: put `from windrow import task` and a function with @task into tasks.py")
	}
	return "", fmt.Errorf("several files have tasks: %s. Create tasks.py and import the others there, or name one in pyproject.toml:\n[tool.windrow]\nentry = %q",
		strings.Join(users[:min(len(users), 5)], ", "), strings.ReplaceAll(strings.TrimSuffix(users[0], ".py"), "/", "."))
}

// usualEntries returns the modules in which a folder usually has its tasks, the most likely first.
func usualEntries(folder string) []string {
	name := strings.ReplaceAll(folder, "-", "_")
	return []string{"tasks", name + ".tasks", name, "main"}
}

// moduleFile returns the name of the file that contains a module, or "".
func moduleFile(module string, files map[string]string) string {
	base := strings.ReplaceAll(module, ".", "/")
	for _, name := range []string{base + ".py", base + "/__init__.py"} {
		if files[name] != "" {
			return name
		}
	}
	return ""
}

// importLine matches the imports of a Python file. A match in a string does no harm.
var importLine = regexp.MustCompile(`(?m)^\s*(?:from\s+([\w.]+)\s+import|import\s+([\w., \t]+))`)

// addLocalModules adds the modules beside a file that it imports, and what they import.
func addLocalModules(ctx context.Context, files map[string]string, dir string, text []byte) error {
	for _, name := range importedModules(text) {
		if name == sdkPackage || files[name+".py"] != "" {
			continue
		}
		if err := addLocalModule(ctx, files, dir, name); err != nil {
			return err
		}
	}
	return nil
}

// addWarmUp adds the module with the warm-up function of the project in dir, which no file needs to import.
func addWarmUp(ctx context.Context, files map[string]string, dir string) error {
	p, err := pydeps.ReadPyproject(dir)
	if err != nil || !functionPath.MatchString(p.Tool.Windrow.WarmUp) { // addSettings reports a wrong name
		return err
	}
	module, _, _ := strings.Cut(p.Tool.Windrow.WarmUp, ":")
	return addLocalModules(ctx, files, dir, []byte("import "+module))
}

// importedModules returns the top-level names of the modules that a Python file imports.
func importedModules(text []byte) (names []string) {
	for _, match := range importLine.FindAllSubmatch(text, -1) {
		for module := range strings.SplitSeq(string(match[1])+string(match[2]), ",") {
			name, _, _ := strings.Cut(strings.TrimSpace(module), ".")
			name, _, _ = strings.Cut(name, " ") // import name as other
			if name != "" {
				names = append(names, name)
			}
		}
	}
	return names
}

func addLocalModule(ctx context.Context, files map[string]string, dir, name string) error {
	file := filepath.Join(dir, name+".py")
	if text, err := fileset.ReadSmall(file); err == nil {
		files[name+".py"] = file
		return addLocalModules(ctx, files, dir, text)
	}
	if info, err := os.Stat(filepath.Join(dir, name)); err != nil || !info.IsDir() || fileset.HasFolder(files, name) {
		return nil //nolint:nilerr // it is not a local module
	}
	c, err := fileset.Collect(ctx, filepath.Join(dir, name), fileset.Selection{})
	if err != nil {
		return err
	}
	found := c.Files
	for inner, file := range found {
		files[name+"/"+inner] = file
	}
	for _, inner := range slices.Sorted(maps.Keys(found)) {
		if path.Ext(inner) != ".py" {
			continue
		}
		text, err := fileset.ReadSmall(found[inner])
		if err != nil {
			return err
		}
		if err := addLocalModules(ctx, files, dir, text); err != nil {
			return err
		}
	}
	return nil
}
