package fileset

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source"
)

// SitePackages is the folder of Python's dependencies in an archive.
const SitePackages = "site-packages/"

// Collector collects the files of a folder for an archive.
type Collector struct {
	Files   map[string]string // paths by name
	Omitted map[string]string // paths of the files and folders that were left out, by name
	folders map[string]string // paths by name, also of those that Git ignores
	Ignored map[string]bool   // paths that Git ignores
	within  []fs.FileInfo     // the folder that is read, and those around it
	Selection
}

// NewCollector returns an empty collector for the project in a folder.
func NewCollector(ctx context.Context, dir string, s Selection) *Collector {
	return &Collector{Files: map[string]string{}, Omitted: map[string]string{}, folders: map[string]string{}, Ignored: ignoredByGit(ctx, dir), Selection: s}
}

// Collect returns the files of a folder that tasks can need, by their slash-separated names. It
// leaves out hidden files, tests, virtual environments, and everything that Git ignores.
func Collect(ctx context.Context, dir string, s Selection) (*Collector, error) {
	c := NewCollector(ctx, dir, s)
	if err := c.Add(dir, ""); err != nil {
		return nil, err
	}
	c.addGenerated()
	c.omitTestData()
	return c, nil
}

// maxCollected ends the search in a folder that is far too large, such as the user's home.
const maxCollected = 5 * source.MaxFiles

// Add adds a folder. Links are followed, so that the archive needs none.
func (c *Collector) Add(dir, prefix string) error {
	if strings.Count(prefix, "/") >= source.MaxDepth {
		return fmt.Errorf("%s is in more than %d folders", dir, source.MaxDepth)
	}
	self, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(c.within, func(f fs.FileInfo) bool { return os.SameFile(f, self) }) {
		return nil // a link leads back to a folder around it
	}
	c.within = append(c.within, self)
	defer func() { c.within = c.within[:len(c.within)-1] }()
	list, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, e := range list {
		file, name := filepath.Join(dir, e.Name()), prefix+e.Name()
		info, err := os.Stat(file)
		if e.IsDir() && !IsUnneeded(name, true) {
			c.folders[name] = file
		}
		switch {
		case err != nil && e.Type()&fs.ModeSymlink != 0:
			continue // a link that leads nowhere, such as the lock file of an editor
		case c.Ignored[file], c.Excludes(name), err == nil && IsUnneeded(name, info.IsDir()) && !isTestsPackage(file):
			c.Omitted[name] = file
			continue
		case err != nil:
			return err
		case info.IsDir():
			if Exists(file, "pyvenv.cfg") {
				continue // a virtual environment
			}
			if err := c.Add(file, name+"/"); err != nil {
				return err
			}
		case info.Mode().IsRegular():
			c.Files[name] = file
		}
		if len(c.Files) > maxCollected {
			return TooMany(c.Files)
		}
	}
	return nil
}

// NodeData is the default data directory of a node. It contains the node's keys, so it is never uploaded.
const NodeData = "windrow-data"

// IsUnneeded reports whether tasks never need a file or folder with this name.
func IsUnneeded(name string, dir bool) bool {
	base := path.Base(name)
	if strings.HasPrefix(base, ".") {
		return true
	}
	if dir {
		switch base {
		case "__pycache__", "node_modules", "tests", "__tests__", NodeData:
			return true
		}
		return strings.HasSuffix(base, ".egg-info")
	}
	switch path.Ext(base) {
	case ".pyc":
		return true
	case ".whl":
		return strings.HasPrefix(base, "windrow_tasks-")
	case ".py":
		return IsTest(base) || base == "conftest.py"
	case ".js", ".mjs":
		return strings.Contains(base, ".test.") || strings.Contains(base, ".spec.")
	}
	return strings.HasSuffix(base, "~")
}

// isTestsPackage reports whether a folder is called tests, and Python can import it.
func isTestsPackage(dir string) bool {
	return filepath.Base(dir) == "tests" && (Exists(dir, "__init__.py") || Exists(filepath.Dir(dir), "__init__.py"))
}

// IsTest reports whether a file has a name that pytest collects.
func IsTest(name string) bool {
	return path.Ext(name) == ".py" && (strings.HasPrefix(path.Base(name), "test_") || strings.HasSuffix(name, "_test.py"))
}

// ignoredByGit returns the paths in a folder that Git ignores. Without Git, or outside a
// repository, there are none. The repository can come from a stranger, and its configuration
// can name programs that watch files or fetch objects. Git must not start them.
func ignoredByGit(ctx context.Context, dir string) map[string]bool {
	cmd := exec.CommandContext(ctx, "git", "-c", "core.fsmonitor=", "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=none")
	out, err := cmd.Output()
	if err != nil {
		return nil
	}
	ignored := map[string]bool{}
	for name := range bytes.SplitSeq(out, []byte{0}) {
		if len(name) > 0 && string(name) != "./" { // the user wants this folder, although Git ignores it
			ignored[filepath.Join(dir, filepath.FromSlash(string(name)))] = true
		}
	}
	return ignored
}

// HasFolder reports whether one of the files is in the folder with a name.
func HasFolder(files map[string]string, name string) bool {
	for file := range files {
		if strings.HasPrefix(file, name+"/") {
			return true
		}
	}
	return false
}
