package fileset

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source"
)

// CheckSize checks the number and the size of all files before they are read.
func CheckSize(files map[string]string) error {
	if len(files) > source.MaxFiles {
		return TooMany(files)
	}
	var sum int64
	for _, file := range files {
		sum += SizeOf(file)
	}
	if sum > source.MaxUnpacked {
		return TooLarge(fmt.Sprintf("the files have %d MiB, the limit is %d MiB", sum>>20, source.MaxUnpacked>>20), files, SizeOf)
	}
	return nil
}

// SizeOf returns the size of a file in bytes, or 0 if it cannot be read.
func SizeOf(file string) int64 {
	info, err := os.Stat(file)
	if err != nil {
		return 0 // packing reports it
	}
	return info.Size()
}

// TooMany returns an error that names the folders with the most files.
func TooMany(files map[string]string) error {
	return TooLarge(fmt.Sprintf("there are more than %d files", source.MaxFiles), files, func(string) int64 { return 1 })
}

// share is a folder or file in an archive.
type share struct {
	name         string
	weight, size int64
	files        int
}

// TooLarge returns an error that names the folders and files with the most weight.
func TooLarge(problem string, files map[string]string, weight func(file string) int64) error {
	all := map[string]*share{}
	for name, file := range files {
		w, size := weight(file), SizeOf(file)
		for end := len(name); end > 0; end = strings.LastIndexByte(name[:end], '/') {
			s := cmp.Or(all[name[:end]], &share{name: name[:end]})
			s.weight, s.size, s.files = s.weight+w, s.size+size, s.files+1
			all[s.name] = s
		}
	}
	delete(all, strings.TrimSuffix(SitePackages, "/"))
	var largest []*share
	for _, s := range slices.SortedFunc(maps.Values(all), func(a, b *share) int { return cmp.Or(cmp.Compare(b.weight, a.weight), cmp.Compare(a.name, b.name)) }) {
		switch i := slices.IndexFunc(largest, func(outer *share) bool { return strings.HasPrefix(s.name, outer.name+"/") }); {
		case i >= 0 && 5*s.weight > 4*largest[i].weight: // most of the folder
			largest[i] = s
		case i < 0 && len(largest) < 5 && (len(largest) == 0 || 50*s.weight > largest[0].weight):
			largest = append(largest, s)
		}
	}
	lines := []string{problem + ". Most of it is in:"}
	for _, s := range largest {
		lines = append(lines, fmt.Sprintf("  %s (%d MiB in %d files)", s.name, s.size>>20, s.files))
	}
	return fmt.Errorf("%s\nRemove packages that the tasks do not need, or list such paths as exclude in [tool.windrow] of pyproject.toml",
		strings.Join(lines, "\n"))
}
