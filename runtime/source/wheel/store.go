// Package wheel builds Python packages with compiled code for the sandbox, and finds those that are built already.
// It leaves the choice of versions to its callers.
package wheel

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Platform is the tag of wheels that run in the sandbox, see PEP 783.
const Platform = "pyemscripten_2026_0_wasm32"

// Store holds the wheels of this machine.
type Store struct {
	// Wheelhouse is the folder of the wheels that come with Windrow. It can be empty.
	Wheelhouse string
	// Cache is the folder of the compilers and of the wheels that the user has built.
	Cache string
}

// DefaultStore returns the wheelhouse of this program, and a folder in the user's cache.
func DefaultStore() Store {
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = os.TempDir()
	}
	s := Store{Wheelhouse: os.Getenv("WINDROW_WHEELHOUSE"), Cache: filepath.Join(cache, "windrow", "wheels")}
	if program, err := os.Executable(); err == nil && s.Wheelhouse == "" {
		s.Wheelhouse = wheelhouseOf(program)
	}
	return s
}

// wheelhouseOf returns the wheelhouse of a program in a release, a checkout or a system's package, or "".
func wheelhouseOf(program string) string {
	if target, err := filepath.EvalSymlinks(program); err == nil {
		program = target
	}
	for _, place := range []string{"wheelhouse", "../packaging/wheelhouse", "../share/windrow/wheelhouse"} {
		dir := filepath.Join(filepath.Dir(program), filepath.FromSlash(place))
		if info, err := os.Stat(dir); err == nil && info.IsDir() {
			return dir
		}
	}
	return ""
}

// built returns the folder of the wheels that the user has built.
func (s Store) built() string { return filepath.Join(s.Cache, "built") }

// File is a wheel on this machine.
type File struct {
	Path    string `json:"path"`
	Name    string `json:"name"` // see NormalName
	Version string `json:"version"`
}

// fileName matches the name of a wheel that runs in the sandbox.
var fileName = regexp.MustCompile(`^([\w.]+)-([^-]+)-.+-(?:any|` + Platform + `)\.whl$`)

// List returns all wheels, the newest version first. Of equal versions, the one that the user has built is first.
func (s Store) List() []File {
	files := list(s.Wheelhouse)
	if s.Cache != "" {
		files = append(list(s.built()), files...)
	}
	slices.SortStableFunc(files, func(a, b File) int { return CompareVersions(b.Version, a.Version) })
	return files
}

func list(dir string) (files []File) {
	entries, _ := os.ReadDir(dir) // a missing folder has no wheels
	for _, e := range entries {
		if m := fileName.FindStringSubmatch(e.Name()); m != nil {
			files = append(files, File{filepath.Join(dir, e.Name()), NormalName(m[1]), m[2]})
		}
	}
	return files
}

var separators = regexp.MustCompile(`[-_.]+`)

// NormalName returns the name of a package as indexes write it.
func NormalName(name string) string { return strings.ToLower(separators.ReplaceAllString(name, "-")) }

// release matches the numbers at the start of a version.
var release = regexp.MustCompile(`^\d+(?:\.\d+)*`)

// CompareVersions compares the numbers of two versions. It ignores what follows them, such as rc1.
func CompareVersions(a, b string) int {
	x, y := strings.Split(release.FindString(a), "."), strings.Split(release.FindString(b), ".")
	for i := range max(len(x), len(y)) {
		if order := cmp.Compare(number(x, i), number(y, i)); order != 0 {
			return order
		}
	}
	return 0
}

// number returns a part of a version, or 0 if the version is shorter.
func number(parts []string, i int) int {
	if i >= len(parts) {
		return 0
	}
	n, _ := strconv.Atoi(parts[i]) // release allows only digits
	return n
}
