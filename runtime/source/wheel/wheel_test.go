package wheel

import (
	"archive/zip"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

func touch(t *testing.T, parts ...string) string {
	t.Helper()
	path := filepath.Join(parts...)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestList_ordersByVersion(t *testing.T) {
	s := Store{Wheelhouse: t.TempDir(), Cache: t.TempDir()}
	shipped := touch(t, s.Wheelhouse, "Psycopg_C-3.10.0-cp314-cp314-"+Platform+".whl")
	own := touch(t, s.built(), "psycopg_c-3.10-cp314-abi3-"+Platform+".whl")
	old := touch(t, s.built(), "psycopg_c-3.9.1-py3-none-any.whl")
	touch(t, s.Wheelhouse, "psycopg_c-4-cp314-cp314-manylinux_2_28_x86_64.whl")
	touch(t, s.Wheelhouse, "README.md")
	if got, want := s.List(), []File{{own, "psycopg-c", "3.10"}, {shipped, "psycopg-c", "3.10.0"}, {old, "psycopg-c", "3.9.1"}}; !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}

func TestWheelhouseOf_findsEachLayout(t *testing.T) {
	for program, folder := range map[string]string{"windrow": "wheelhouse", "bin/windrow": "packaging/wheelhouse", "usr/bin/windrow": "usr/share/windrow/wheelhouse"} {
		root, err := filepath.EvalSymlinks(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		link := filepath.Join(t.TempDir(), "windrow")
		if err := os.Symlink(touch(t, root, program), link); err != nil {
			t.Fatal(err)
		}
		if got := wheelhouseOf(link); got != "" {
			t.Errorf("%s: found %s too early", program, got)
		}
		touch(t, root, folder, "README.md")
		if got := wheelhouseOf(link); got != filepath.Join(root, folder) {
			t.Errorf("%s: got %q", program, got)
		}
	}
}

func TestRecipes_pinAllArchives(t *testing.T) {
	pinned, err := tools.ReadFile("recipes/sources.sha256")
	if err != nil {
		t.Fatal(err)
	}
	var needed []string
	for _, f := range list("../../../packaging/wheelhouse") {
		needed = append(needed, strings.ReplaceAll(f.Name, "-", "_")+"-"+f.Version+".tar.gz")
	}
	archive := regexp.MustCompile(`(?m)^\s+(?:debian_source (\S+)|crate_source (\S+) (\S+))`)
	err = fs.WalkDir(tools, "recipes", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".sh" {
			return err
		}
		text, err := tools.ReadFile(path)
		for _, m := range archive.FindAllStringSubmatch(string(text), -1) {
			if m[1] == "" {
				m[1] = m[2] + "-" + m[3] + ".crate"
			}
			needed = append(needed, m[1])
		}
		return err
	})
	if err != nil || len(needed) == 0 {
		t.Fatalf("found %d archives: %v", len(needed), err)
	}
	for _, file := range needed {
		if !strings.Contains(string(pinned), "  "+file+"\n") {
			t.Errorf("add the checksum of %s to recipes/sources.sha256", file)
		}
	}
}

func TestBuild_saysWhatToInstall(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("this system cannot build wheels")
	}
	bin := t.TempDir()
	for _, name := range []string{"bash", "cat", "cmp", "dirname", "flock", "mkdir", "nproc"} {
		if err := os.Symlink("/usr/bin/"+name, filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin)
	var log strings.Builder
	s := Store{Cache: t.TempDir()}
	if _, err := s.Build(t.Context(), "regex", &log); err == nil || !strings.Contains(log.String(), "install micromamba") || len(s.List()) > 0 {
		t.Errorf("got %v: %s", err, &log)
	}
}

// TestWheelhouse_isReproducible builds each wheel of the wheelhouse again, and compares its files.
func TestWheelhouse_isReproducible(t *testing.T) {
	if os.Getenv("WINDROW_REBUILD_WHEELS") == "" {
		t.Skip("run make wheelhouse")
	}
	s := DefaultStore()
	s.Wheelhouse = "../../../packaging/wheelhouse"
	files := list(s.Wheelhouse)
	if len(files) == 0 {
		t.Fatal("the wheelhouse is empty")
	}
	for _, f := range files {
		t.Run(f.Name+"-"+f.Version, func(t *testing.T) {
			var log strings.Builder
			built, err := s.Build(t.Context(), f.Name+"=="+f.Version, &log)
			if err != nil {
				t.Fatalf("%s\n%v", &log, err)
			}
			want, got := record(t, f.Path), record(t, built.Path)
			for _, line := range slices.Concat(want, got) {
				if !slices.Contains(want, line) || !slices.Contains(got, line) {
					t.Errorf("only one of the wheels has %s", line)
				}
			}
		})
	}
}

// record returns the names of the files in a wheel with their digests.
func record(t *testing.T, path string) (lines []string) {
	t.Helper()
	z, err := zip.OpenReader(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = z.Close() }()
	for _, f := range z.File {
		data, err := fs.ReadFile(z, f.Name)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, fmt.Sprintf("%s with the digest %x", f.Name, sha256.Sum256(data)))
	}
	return lines
}
