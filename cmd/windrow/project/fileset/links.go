package fileset

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// CheckLinks refuses files of a project that a link leads to, if they are outside its folder and
// its repository, or hidden. Git stores links, so a stranger's project could upload the user's files.
// chosen is the path that the user has named.
func CheckLinks(root, chosen string, files map[string]string) error {
	resolved, err := filepath.EvalSymlinks(root)
	if err != nil {
		return err
	}
	repository := RepositoryOf(resolved)
	for _, file := range slices.Sorted(maps.Values(files)) {
		name, ok := Below(root, file)
		if !ok || file == chosen { // an installed package
			continue
		}
		target, err := filepath.EvalSymlinks(file)
		if err != nil {
			return err
		}
		if target != filepath.Join(resolved, name) && !IsVisibleIn(resolved, target) && !IsVisibleIn(repository, target) {
			return fmt.Errorf("a link leads from %s to %s, which is hidden or outside the project: replace the link with a copy, or remove it", name, target)
		}
	}
	return nil
}

// Below returns the path of a file within a folder.
func Below(dir, file string) (string, bool) {
	name, err := filepath.Rel(dir, file)
	return name, err == nil && filepath.IsLocal(name)
}

// IsVisibleIn reports whether a file is within a folder, and not hidden as .env and .git/config are.
// Package managers and Kubernetes use links to hidden folders for ordinary files.
func IsVisibleIn(dir, file string) bool {
	name, ok := Below(dir, file)
	for part := range strings.SplitSeq(filepath.ToSlash(name), "/") {
		if part == "node_modules" {
			break
		}
		ok = ok && (!strings.HasPrefix(part, ".") || strings.HasPrefix(part, ".."))
	}
	return ok
}

// RepositoryOf returns the top of the Git repository around a folder, or the folder itself. The
// user's home folder does not count.
func RepositoryOf(dir string) string {
	home, _ := os.UserHomeDir() // without one, the search ends at the root
	if resolved, err := filepath.EvalSymlinks(home); err == nil {
		home = resolved
	}
	for d := dir; d != home && d != filepath.Dir(d); d = filepath.Dir(d) {
		if Exists(d, ".git") {
			return d
		}
	}
	return dir
}
