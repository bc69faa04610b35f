package suites

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/docs"
)

// archive is a registry's file that contains tests.
type archive struct {
	// name is a requirement for pip. If that source archive has no tests, it is a path in Debian's pool.
	// Without a name, the files are in testdata.
	name string
	// sha256 is empty for the sources of the wheelhouse, whose recipes have the checksums.
	sha256 string
	root   string   // folder in the archive that is the working directory of the tests
	files  []string // patterns of the files and folders in root that the tests need
}

// open returns the files in the root of an archive. It downloads them once.
func (a archive) open(t *testing.T) fs.FS {
	if a.name == "" {
		return os.DirFS(filepath.Join("testdata", a.root))
	}
	folder := filepath.Join(checkout.Shared(t, "suites"), path.Base(a.name))
	if _, err := os.Stat(folder); err != nil {
		file := a.download(t, folder)
		data, err := os.ReadFile(file)
		must(t, err)
		sum := fmt.Sprintf("%x", sha256.Sum256(data))
		if sum != a.sha256 && !strings.Contains(docs.Read(t, wheelFile(t, "recipes/sources.sha256")), sum+"  "+filepath.Base(file)) {
			t.Fatalf("%s has the checksum %s, which is not pinned", a.name, sum)
		}
		must(t, os.MkdirAll(folder+".new", 0o700))
		if path.Ext(a.name) == ".deb" {
			command(t, "dpkg-deb", "--extract", file, folder+".new")
		} else {
			command(t, "tar", "--extract", "--strip-components=1", "--file", file, "--directory", folder+".new")
		}
		must(t, os.Rename(folder+".new", folder))
	}
	return os.DirFS(filepath.Join(folder, a.root))
}

// download returns the path of a temporary copy of the archive, whose files belong in a folder.
func (a archive) download(t *testing.T, folder string) string {
	if strings.Contains(a.name, "==") {
		pip := "PYTHONPATH=" + install(t, "pip", "pip==26.2.1") // the script uses the internals of this version
		lines := strings.Fields(command(t, "env", pip, python(), wheelFile(t, "scripts/download.py"), a.name, t.TempDir()))
		return lines[len(lines)-1]
	}
	file := filepath.Join(t.TempDir(), "archive")
	mirror, _, _ := strings.Cut(command(t, "apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"), "\n")
	out, err := exec.CommandContext(t.Context(), "/usr/lib/apt/apt-helper", "download-file", mirror+"pool/main/"+a.name, file).CombinedOutput()
	if err != nil {
		t.Fatalf("Debian's mirror lacks %s: pin its newest version, or unpack the same files into %s\n%s", a.name, folder, out)
	}
	return file
}

// wheelFile returns the path of a file that builds the wheelhouse.
func wheelFile(t *testing.T, name string) string {
	return filepath.Join(checkout.Root(t), "runtime", "source", "wheel", name)
}

// cache returns a folder that stays as long as the pinned versions and the ordinary Python are the same.
func cache(t *testing.T, name string) string {
	pins := sha256.Sum256([]byte(docs.Read(t, os.Getenv("PIP_CONSTRAINT")) + command(t, python(), "--version")))
	return checkout.Shared(t, fmt.Sprintf("suites/packages-%.8x/%s", pins, name))
}

// install installs packages for the ordinary Python once, and returns their folder.
func install(t *testing.T, name string, packages ...string) string {
	folder := filepath.Join(cache(t, name), "site")
	if _, err := os.Stat(folder); err != nil {
		command(t, append([]string{python(), "-m", "pip", "install", "--quiet", "--no-compile", "--target", folder}, packages...)...)
	}
	return folder
}

// glob returns the matches of some patterns.
func glob(t *testing.T, in fs.FS, patterns []string) (all []string) {
	for _, pattern := range patterns {
		matches, err := fs.Glob(in, pattern)
		must(t, err)
		all = append(all, matches...)
	}
	return all
}

// pack returns a zip file with the files that tests need.
func pack(t *testing.T, archives []archive) []byte {
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, a := range archives {
		from := a.open(t)
		for _, root := range glob(t, from, a.files) {
			must(t, fs.WalkDir(from, root, func(name string, entry fs.DirEntry, err error) error {
				if err != nil || !entry.Type().IsRegular() {
					return err
				}
				data, err := fs.ReadFile(from, name)
				must(t, err)
				to, err := w.CreateHeader(&zip.FileHeader{Name: name})
				must(t, err)
				_, err = to.Write(data)
				return err
			}))
		}
	}
	must(t, w.Close())
	return out.Bytes()
}

// command runs a program and returns its output.
func command(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", args, err, out)
	}
	return string(out)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
