package pydeps

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// distribution is an installed Python package.
type distribution struct {
	name, version string
	metadata      []byte
	dir           string
	files         []string // those that tasks can use, with slashes, below dir
	machineCode   []string // libraries for Linux, which are not in files
	recorded      []string // the modules that its source archive lists, if it has no files
	wasm          bool     // it has libraries for the sandbox
	// compiled reports that its files cannot replace a wheel for the sandbox: they are for Linux, or there are none.
	compiled bool
	// guessed reports that version is only the lowest that the requirements accept.
	guessed bool
	// local reports that its wheel is in the wheelhouse, or was built with its recipes.
	local bool
}

// pin returns the requirement of exactly this version.
func (d *distribution) pin() string { return d.name + "==" + d.version }

// knownVersion returns the version, or "" if it is guessed.
func (d *distribution) knownVersion() string {
	if d.guessed {
		return ""
	}
	return d.version
}

// readDistributions returns the packages in a folder by their names.
func readDistributions(dir string) (map[string]*distribution, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) { // or nothing was installed
		return nil, err
	}
	found := map[string]*distribution{}
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), ".dist-info") {
			d, err := readDistribution(dir, e.Name())
			if err != nil {
				return nil, fmt.Errorf("read %s: %w", e.Name(), err)
			}
			found[d.name] = d
		}
	}
	return found, nil
}

var (
	versionHeader = regexp.MustCompile(`(?m)^Version: *(\S+)`)
	needsHeader   = regexp.MustCompile(`(?m)^Requires-Dist: *([\w.-]+)`)
	pureTag       = regexp.MustCompile(`(?m)^Tag: .*-any\s*$`)
)

func readDistribution(dir, info string) (*distribution, error) {
	var texts [3][]byte
	for i, name := range []string{"METADATA", "WHEEL", "RECORD"} {
		text, err := os.ReadFile(filepath.Join(dir, info, name))
		if err != nil {
			return nil, err
		}
		texts[i] = text
	}
	name, _, _ := strings.Cut(info, "-")
	d := &distribution{name: wheel.NormalName(name), metadata: texts[0], dir: dir}
	if m := versionHeader.FindSubmatch(d.metadata); m != nil {
		d.version = string(m[1])
	}
	record := csv.NewReader(bytes.NewReader(texts[2]))
	record.FieldsPerRecord = -1
	rows, err := record.ReadAll()
	for _, row := range rows {
		d.add(row[0])
	}
	d.compiled = bytes.Contains(texts[1], []byte(placeholderMark)) || len(d.machineCode) > 0 && !pureTag.Match(texts[1])
	return d, err
}

// add adds a file, unless tasks cannot use it.
func (d *distribution) add(name string) {
	if !fs.ValidPath(name) || isUseless(name) {
		return
	}
	if folder := fileset.TestsFolder(name); folder != "" && (path.Ext(name) != ".py" || fileset.IsTest(name) || !fileset.Exists(d.dir, folder+"/__init__.py")) {
		return // other packages can import only the helpers of tests
	}
	file := filepath.Join(d.dir, filepath.FromSlash(name))
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() {
		return
	}
	switch {
	case !IsLibrary(name):
	case isWasm(file):
		d.wasm = true
	default:
		d.machineCode = append(d.machineCode, name)
		return
	}
	d.files = append(d.files, name)
}

// isUseless reports whether a file is a type stub, a static library, a program, hidden, or a note of the installer.
// The latter would make the same packages differ from machine to machine.
func isUseless(name string) bool {
	folders := strings.Split(name, "/")
	top, base := folders[0], path.Base(name)
	if slices.ContainsFunc(folders[:len(folders)-1], func(f string) bool { return f == "__pycache__" || strings.HasPrefix(f, ".") }) {
		return true
	}
	if strings.HasSuffix(top, ".dist-info") {
		return slices.Contains([]string{"RECORD", "INSTALLER", "REQUESTED", "direct_url.json", "uv_cache.json", "uv_build.json"}, base)
	}
	return top == "bin" || strings.HasPrefix(top, ".") || path.Ext(base) == ".pyi" || path.Ext(base) == ".a"
}

// IsLibrary reports whether a file has the name of a shared library.
func IsLibrary(name string) bool {
	return slices.Contains([]string{".so", ".pyd", ".dylib", ".dll"}, path.Ext(name)) || strings.Contains(path.Base(name), ".so.")
}

func isWasm(file string) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	var magic [4]byte
	_, err = io.ReadFull(f, magic[:])
	return err == nil && string(magic[:]) == "\x00asm"
}

// move moves its files to a folder, and returns their names in an archive. Files that another package has put there stay.
func (d *distribution) move(dir string) (moved []string, err error) {
	for _, name := range d.files {
		file := filepath.FromSlash(name)
		if fileset.Exists(dir, file) {
			continue
		}
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, file)), 0o700); err != nil {
			return nil, err
		}
		if err := os.Rename(filepath.Join(d.dir, file), filepath.Join(dir, file)); err != nil {
			return nil, err
		}
		moved = append(moved, fileset.SitePackages+name)
	}
	return moved, nil
}

// needs returns the names of the packages that it can need.
func (d *distribution) needs() (names []string) {
	for _, m := range needsHeader.FindAllSubmatch(d.metadata, -1) {
		names = append(names, wheel.NormalName(string(m[1])))
	}
	return names
}

var moduleName = regexp.MustCompile(`^[A-Za-z_]\w*$`)

// modules returns the top-level names under which programs import it. Without its files or a record, they follow from its name.
func (d *distribution) modules() (names []string) {
	for _, name := range d.recorded {
		isStray := slices.Contains([]string{"docs", "examples", "test", "tests"}, name) // a stand-in would hide the project's own
		if moduleName.MatchString(name) && !isStray {
			names = append(names, name)
		}
	}
	for _, file := range slices.Concat(d.files, d.machineCode) {
		top, _, inFolder := strings.Cut(file, "/")
		if !inFolder {
			top, _, _ = strings.Cut(top, ".")
		}
		if moduleName.MatchString(top) && (path.Ext(file) == ".py" || IsLibrary(file)) {
			names = append(names, top)
		}
	}
	if len(names) == 0 {
		for module, name := range packageNames {
			if name == d.name {
				return []string{module}
			}
		}
		return []string{strings.ReplaceAll(strings.TrimPrefix(d.name, "python-"), "-", "_")}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// optionalCode lists packages that use Python code if their libraries are missing, but do not publish a pure wheel of every version.
// For greenlet and orjson, that code is in the SDK.
var optionalCode = []string{"aiohttp", "cassandra-driver", "coverage", "dulwich", "fastavro", "frozenlist", "greenlet", "ijson", "lazy-object-proxy",
	"markupsafe", "msgpack", "multidict", "orjson", "pendulum", "propcache", "protobuf", "pymongo", "pyrsistent", "pyyaml", "simplejson",
	"sqlalchemy", "thrift", "tornado", "websockets", "wrapt", "yarl", "zope-interface"}

// hasFallback reports whether it works without its machine code. Cython and mypyc leave the source beside each library.
func (d *distribution) hasFallback() bool {
	lacksSource := func(library string) bool {
		module, _, _ := strings.Cut(path.Base(library), ".")
		return !strings.HasSuffix(module, "__mypyc") && !slices.Contains(d.files, path.Join(path.Dir(library), module+".py"))
	}
	return len(d.machineCode) > 0 && (slices.Contains(optionalCode, d.name) || !slices.ContainsFunc(d.machineCode, lacksSource))
}

// placeholderMark is a line in the file WHEEL of a placeholder.
const placeholderMark = "Generator: windrow-placeholder"

const placeholderTag = "cp314-cp314-manylinux_2_28_x86_64"

// placeholderFile returns the path of a package's placeholder. The build number lets an installer prefer it to a download.
func placeholderFile(dir string, d *distribution) string {
	return filepath.Join(dir, filepath.Base(strings.ReplaceAll(d.name, "-", "_")+"-"+d.version+"-9999-"+placeholderTag+".whl"))
}

// writePlaceholder writes a wheel for Linux that has only a package's metadata, and returns its SHA-256. With it, an installer
// can choose a version for which the index has no such wheel.
func writePlaceholder(dir string, d *distribution) (string, error) {
	base := strings.ReplaceAll(d.name, "-", "_") + "-" + d.version
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, file := range [][2]string{
		{"METADATA", string(d.metadata)},
		{"WHEEL", "Wheel-Version: 1.0\n" + placeholderMark + "\nRoot-Is-Purelib: false\nTag: " + placeholderTag + "\n"},
		{"RECORD", ""},
	} {
		w, err := z.Create(base + ".dist-info/" + file[0])
		if err != nil {
			return "", err
		}
		if _, err := io.WriteString(w, file[1]); err != nil {
			return "", err
		}
	}
	if err := z.Close(); err != nil {
		return "", err
	}
	return fmt.Sprintf("%x", sha256.Sum256(b.Bytes())), os.WriteFile(placeholderFile(dir, d), b.Bytes(), 0o600)
}

// readMetadata returns a wheel as a distribution without files.
func readMetadata(f wheel.File) (*distribution, error) {
	z, err := zip.OpenReader(f.Path)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", f.Path, err)
	}
	defer func() { _ = z.Close() }() // it was only read
	for _, file := range z.File {
		if ok, _ := path.Match("*.dist-info/METADATA", file.Name); ok {
			text, err := fs.ReadFile(z, file.Name)
			return &distribution{name: f.Name, version: f.Version, metadata: text, compiled: true}, err
		}
	}
	return nil, fmt.Errorf("%s has no metadata: delete it", f.Path)
}

// packageNames maps import names to packages with another name.
var packageNames = map[string]string{"yaml": "pyyaml", "bs4": "beautifulsoup4", "dateutil": "python-dateutil", "dotenv": "python-dotenv",
	"PIL": "pillow", "cv2": "opencv-python", "sklearn": "scikit-learn", "jwt": "pyjwt", "MySQLdb": "mysqlclient", "environ": "django-environ",
	"rest_framework": "djangorestframework", "decouple": "python-decouple", "attr": "attrs", "slugify": "python-slugify",
	"google.auth": "google-auth", "google.oauth2": "google-auth", "googleapiclient": "google-api-python-client", "mysql.connector": "mysql-connector-python"}

// PackageOf returns the name of the package that usually provides a module.
func PackageOf(module string) string { return cmp.Or(packageNames[module], module) }

// optionalNeed matches a dependency of an extra in the metadata of a package.
var optionalNeed = regexp.MustCompile(`(?m)^Requires-Dist:.*\bextra *==.*`)

// RequiredBy returns the names of the packages that the file METADATA of a package requires without any extra.
func RequiredBy(metadata []byte) []string {
	return (&distribution{metadata: optionalNeed.ReplaceAll(metadata, nil)}).needs()
}
