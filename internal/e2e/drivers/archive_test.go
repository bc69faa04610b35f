package drivers

import (
	"archive/zip"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/internal/testnode/checkout"
)

// archive is the source archive of a driver, which contains its tests.
type archive struct {
	// name is a requirement for pip. If that archive has no tests, it is the path of Debian's.
	name   string
	sha256 string
}

// unpack returns the folder with the files of an archive. It downloads them once.
func (a archive) unpack(t *testing.T) string {
	if a.name == "" {
		return "testdata/down"
	}
	folder := filepath.Join(checkout.Shared(t, "drivers"), path.Base(a.name))
	if _, err := os.Stat(folder); err == nil {
		return folder
	}
	dir := t.TempDir()
	if strings.Contains(a.name, "==") {
		name, _, _ := strings.Cut(a.name, "==")
		command(t, python(), "-m", "pip", "download", "--quiet", "--no-deps", "--no-binary", name, "--dest", dir, a.name)
	} else {
		mirror, _, _ := strings.Cut(command(t, "apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian"), "\n")
		out, err := exec.CommandContext(t.Context(), "/usr/lib/apt/apt-helper", "download-file", mirror+"pool/main/"+a.name, filepath.Join(dir, "source")).CombinedOutput()
		if err != nil {
			t.Fatalf("Debian's mirror lacks %s: pin its newest version, or unpack the driver's sources into %s\n%s", a.name, folder, out)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, "*"))
	must(t, err)
	data, err := os.ReadFile(files[0])
	if sum := fmt.Sprintf("%x", sha256.Sum256(data)); err != nil || sum != a.sha256 {
		t.Fatalf("%s has the checksum %s, %v", a.name, sum, err)
	}
	must(t, os.MkdirAll(folder+".new", 0o700))
	command(t, "tar", "--extract", "--strip-components=1", "--file", files[0], "--directory", folder+".new")
	must(t, os.Rename(folder+".new", folder))
	return folder
}

// pack writes some files and folders of a suite to a zip file, because windrow push leaves out tests.
func pack(t *testing.T, file string, from fs.FS, roots []string) {
	out, err := os.Create(file)
	must(t, err)
	w := zip.NewWriter(out)
	for _, root := range roots {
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
	must(t, w.Close())
	must(t, out.Close())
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
