// Package project builds source archives from the files of a user: it finds the code, installs
// its dependencies and decides which module the runtime loads first.
package project

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/airflow"
	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// Languages of script modules.
const (
	Python     = "python"
	JavaScript = "javascript"
)

// Options changes how Build works.
type Options struct {
	// Entry names the Python module with the tasks of a folder. With a colon and a variable, as
	// in "proj.celery:app", that variable is a Celery application. If nothing follows the colon,
	// Celery searches for the application, as for `celery -A`. By default, Build finds the module.
	Entry string
	// Upgrade installs the newest versions of dependencies, although the cache has others
	// that fit.
	Upgrade bool
	// Report packs the code for a report about it, see source.Manifest.
	Report bool
	// Progress receives lines about what Build does. It can be nil.
	Progress func(line string)
	// CacheDir contains installed dependencies. The default is a folder in the user's cache.
	CacheDir string
	// Wheels holds the wheels of this machine. The default is wheel.DefaultStore.
	Wheels wheel.Store
	// WheelIndex is the URL or path of more wheels for the sandbox: pyodide-lock.json, an index, or a folder.
	WheelIndex string
	// Build names the packages that may be built from their source, which runs their code on this machine.
	Build []string

	override []string // from [tool.windrow]
}

// forInstall returns the options that concern Python's dependencies.
func (o *Options) forInstall() pydeps.Options {
	return pydeps.Options{Override: o.override, Upgrade: o.Upgrade, Note: o.note, CacheDir: o.CacheDir, Wheels: o.Wheels, WheelIndex: o.WheelIndex, Build: o.Build}
}

// note passes a line to Progress.
func (o *Options) note(line string) {
	if o.Progress != nil {
		o.Progress(line)
	}
}

// Archive is a source archive with what Build knows about it.
type Archive struct {
	source.Manifest
	Bytes []byte
	// Unavailable lists the dependencies that cannot work.
	Unavailable []pydeps.Unavailable

	root   string            // folder of the user's files
	single bool              // the user has chosen a file, not a folder
	files  map[string]string // paths on this machine by their names in the archive
}

// contents are the files of an archive before they are packed.
type contents struct {
	manifest  source.Manifest
	files     map[string]string // paths by name, also of the installed packages
	generated map[string][]byte // by name
	site      pydeps.Installed
	root      string // folder of the project, if it is not the user's choice
	settings  string // folder with [tool.windrow], if it is not that of the project
}

// pack returns the archive. It packs the installed packages only once.
func (c *contents) pack() ([]byte, error) {
	if err := fileset.CheckSize(c.files); err != nil {
		return nil, err
	}
	own := maps.Clone(c.files)
	packed, err := c.site.Pack(source.TakePackages(own, c.site.Packages), c.files)
	if err != nil {
		return nil, err
	}
	m := c.manifest
	m.Parts = packed.Parts
	head, err := source.Head(m, own, c.generated)
	if err != nil {
		return nil, err
	}
	if size := len(head) + len(packed.Bytes); size > source.MaxCompressed {
		problem := fmt.Sprintf("the compressed files have %d MiB, the limit is %d MiB", size>>20, source.MaxCompressed>>20)
		return nil, fileset.TooLarge(problem, c.files, fileset.SizeOf)
	}
	if _, err := source.Check(head); err != nil {
		return nil, err
	}
	return append(head, packed.Bytes...), nil
}

// IsSource reports whether a path is source code and not a Wasm module.
func IsSource(path string) bool {
	info, err := os.Stat(path)
	return languageOf(path) != "" || err == nil && info.IsDir()
}

// languageOf returns the language of a source file by its name, or "".
func languageOf(file string) string {
	switch strings.ToLower(filepath.Ext(file)) {
	case ".py":
		return Python
	case ".js", ".mjs", ".cjs", ".jsx", ".ts", ".mts", ".cts", ".tsx":
		return JavaScript
	}
	return ""
}

// Build builds the source archive of a Python or JavaScript file, or of a folder with such files.
func Build(ctx context.Context, path string, o Options) (*Archive, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	var c *contents
	root := path
	if info.IsDir() {
		c, err = folder(ctx, path, o)
	} else {
		root = filepath.Dir(path)
		c, err = single(ctx, path, o)
	}
	if err != nil {
		return nil, err
	}
	c.manifest.Report, root = o.Report, cmp.Or(c.root, root)
	if err := addSettings(&c.manifest, cmp.Or(c.settings, root)); err != nil {
		return nil, err
	}
	if err := fileset.CheckLinks(root, path, c.files); err != nil {
		return nil, err
	}
	b, err := c.pack()
	if err != nil {
		return nil, err
	}
	return &Archive{Manifest: c.manifest, Bytes: b, Unavailable: c.site.Unavailable, root: root, single: !info.IsDir(), files: c.files}, nil
}

// FilesOf returns a source file and the local files that it imports.
func FilesOf(ctx context.Context, file string) []string {
	files := map[string]string{}
	if text, err := fileset.ReadSmall(file); err == nil {
		// After an error, a change of the files that were found can repair it.
		switch languageOf(file) {
		case Python:
			_ = addLocalModules(ctx, files, filepath.Dir(file), text)
		case JavaScript:
			addImports(files, file)
		}
	}
	return append(slices.Collect(maps.Values(files)), file)
}

func single(ctx context.Context, file string, o Options) (*contents, error) {
	if strings.Contains(strings.TrimSuffix(filepath.Base(file), filepath.Ext(file)), ".") {
		return nil, fmt.Errorf("%s: the name has a dot, so the file cannot be imported: rename it", filepath.Base(file))
	}
	switch languageOf(file) {
	case Python:
		return pythonFile(ctx, file, o)
	case JavaScript:
		return javascriptContents(filepath.Split(file))
	}
	return nil, fmt.Errorf("%s is not source code: choose a .py, .ts or .js file, or a folder with such files", filepath.Base(file))
}

func folder(ctx context.Context, dir string, o Options) (*contents, error) {
	p, err := pydeps.ReadPyproject(dir)
	if err != nil {
		return nil, err
	}
	c, err := fileset.Collect(ctx, dir, p.Selection())
	if err != nil {
		return nil, err
	}
	python, javascript := false, false
	for name := range c.Files {
		if !strings.Contains(name, "/") || strings.HasPrefix(name, srcFolder) {
			python = python || languageOf(name) == Python
			javascript = javascript || languageOf(name) == JavaScript
		}
	}
	switch {
	case o.Entry == "" && (fileset.Exists(dir, "package.json") && !python || javascript && !python):
		return javascriptFolder(dir, c.Files)
	case fileset.Exists(dir, pydeps.PyprojectFile), fileset.Exists(dir, "requirements.txt"), python, o.Entry != "", airflow.FirstImporter(c.Files) != "":
		return pythonFolder(ctx, dir, c, p, o)
	}
	return nil, errors.New("there is no Python or JavaScript code in " + dir + ": choose a folder with .py, .ts or .js files")
}
