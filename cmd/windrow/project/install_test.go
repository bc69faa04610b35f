package project

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/klauspost/compress/gzip"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
)

// These tests run the real uv or pip, with folders as indexes. WINDROW_TEST_UV names a uv that is not in PATH.

// Tags of wheels.
const (
	pure     = "py3-none-any"
	linux    = "cp314-cp314-manylinux_2_28_x86_64"
	oldLinux = "cp311-cp311-manylinux_2_17_x86_64.manylinux2014_x86_64"
	wasm     = "cp314-cp314-" + wheel.Platform
)

func zipped(t *testing.T, files map[string]string) []byte {
	t.Helper()
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := z.Create(name)
		if err == nil {
			_, err = io.WriteString(w, files[name])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func save(t *testing.T, dir, name string, data []byte) (digest string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), data, 0o700); err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%x", sha256.Sum256(data))
}

// wheelData returns a wheel whose __init__.py says where it comes from.
func wheelData(t *testing.T, origin, release, tag string, needs ...string) []byte {
	t.Helper()
	name, version, _ := strings.Cut(release, "-")
	metadata := "Metadata-Version: 2.1\nName: " + name + "\nVersion: " + version + "\nRequires-Python: >=3.11\n"
	if strings.HasPrefix(tag, "cp314") {
		metadata = strings.Replace(metadata, ">=3.11", ">=3.14", 1)
	}
	for _, need := range needs {
		metadata += "Requires-Dist: " + need + "\n"
	}
	info := release + ".dist-info/"
	files := map[string]string{name + "/__init__.py": version + " " + origin, name + "/tests/a.py": "", name + "/a.pyi": "",
		info + "METADATA": metadata, info + "WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: false\nTag: " + tag + "\n", info + "RECORD": ""}
	if tag != pure {
		files[name+"/_c.so"] = map[bool]string{true: "\x00asm", false: "\x7fELF"}[tag == wasm]
	}
	files[info+"RECORD"] = strings.Join(slices.Sorted(maps.Keys(files)), ",,\n") + ",,\n"
	return zipped(t, files)
}

// shop is a project with an index and a wheelhouse.
type shop struct {
	t                      *testing.T
	dir, index, wheelhouse string
	o                      Options
	notes                  []string
	header                 string // of requirements.txt
}

// withEachInstaller runs a test with pip and with uv.
func withEachInstaller(t *testing.T, test func(t *testing.T, s *shop)) {
	python, err := exec.Command("python3", "-c", "import pip, sys; print(sys.executable, end='')").Output()
	if err != nil {
		t.Skip("needs Python with pip: apt-get install python3-pip")
	}
	for _, tool := range []string{"pip", "uv"} {
		t.Run(tool, func(t *testing.T) {
			if tool == "pip" && !strings.Contains(t.Name(), "Catalog") {
				checkout.OnlyFull(t) // each start of pip takes most of a second
			}
			bin := t.TempDir()
			save(t, bin, "python3", []byte("#!/bin/sh\nexec "+string(python)+` "$@"`))
			if tool == "uv" {
				uv, err := exec.LookPath(cmp.Or(os.Getenv("WINDROW_TEST_UV"), "uv"))
				if err != nil {
					t.Skip("needs uv: pip install uv")
				}
				save(t, bin, "uv", []byte("#!/bin/sh\nexec "+uv+` "$@"`))
			}
			t.Setenv("PATH", bin)
			t.Setenv("UV_CACHE_DIR", t.TempDir())
			t.Setenv("PYTHONDONTWRITEBYTECODE", "")
			s := &shop{t: t, dir: projecttest.Write(t, map[string]string{"tasks.py": task}), index: t.TempDir(), wheelhouse: t.TempDir()}
			s.o = Options{CacheDir: t.TempDir(), Wheels: wheel.Store{Wheelhouse: s.wheelhouse, Cache: t.TempDir()},
				Progress: func(line string) { s.notes = append(s.notes, line) }}
			test(t, s)
		})
	}
}

// publish adds a wheel to the index, and returns its SHA-256.
func (s *shop) publish(release, tag string, needs ...string) string {
	origin := map[string]string{pure: "pure", wasm: "published", linux: "linux", oldLinux: "linux"}[tag]
	return save(s.t, s.index, release+"-"+tag+".whl", wheelData(s.t, origin, release, tag, needs...))
}

// ship adds a wheel to the wheelhouse.
func (s *shop) ship(release string, needs ...string) {
	save(s.t, s.wheelhouse, release+"-"+wasm+".whl", wheelData(s.t, "wheelhouse", release, wasm, needs...))
}

func (s *shop) push(requirements ...string) (*Archive, error) {
	save(s.t, s.dir, "requirements.txt", []byte(s.header+"--no-index\n--find-links "+s.index+"\n"+strings.Join(requirements, "\n")))
	s.notes = nil
	return Build(s.t.Context(), s.dir, s.o)
}

// expect pushes the project, and compares the version and origin of all packages. A star marks those with a library.
func (s *shop) expect(want string, requirements ...string) *Archive {
	s.t.Helper()
	a, err := s.push(requirements...)
	if err != nil {
		s.t.Fatal(err)
	}
	var got []string
	for _, name := range slices.Sorted(maps.Keys(a.files)) {
		if folder, ok := strings.CutSuffix(name, "/__init__.py"); ok {
			text, _ := os.ReadFile(a.files[name])
			got = append(got, strings.TrimPrefix(folder, fileset.SitePackages)+" "+string(text)+map[bool]string{true: "*"}[a.files[folder+"/_c.so"] != ""])
		}
	}
	if strings.Join(got, ", ") != want {
		s.t.Errorf("got  %s\nwant %s", strings.Join(got, ", "), want)
	}
	return a
}

// expectNotes compares the starts of all notes that follow the installer's.
func (s *shop) expectNotes(want ...string) {
	s.t.Helper()
	got := slices.DeleteFunc(slices.Clone(s.notes), func(line string) bool { return strings.HasPrefix(line, "installing") })
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		s.t.Errorf("got the notes\n%s", strings.Join(got, "\n"))
	}
}

func TestInstall_letsPluginsRequireTheProject(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("my_shop-9", pure)
		s.publish("plugin-1", pure, "my-shop>=2")
		save(t, s.dir, pydeps.PyprojectFile, []byte("[build-system]\n[project]\nname = 'My.Shop'\nversion = '2.1'\nentry-points = {shop = {tea = 'tasks:tea'}}"))
		list, _ := source.Files(s.expect("plugin 1 pure", "plugin").Bytes)
		if !slices.Contains(list, source.File{Name: "my_shop.dist-info/entry_points.txt", Size: int64(len("[shop]\ntea = tasks:tea\n"))}) {
			t.Errorf("got %v", list)
		}
	})
}

func TestInstall_findsWheelsInOrder(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		for _, release := range []string{"first-1", "second-1", "third-1", "fourth-1", "grpcio-1"} {
			s.publish(release, linux)
		}
		s.publish("pyyaml-5", oldLinux)
		s.publish("first-1", wasm)
		s.publish("second-1", pure)
		s.publish("third-1", pure)
		s.ship("first-1")
		s.ship("second-1")
		s.ship("pyyaml-6")
		s.o.WheelIndex = t.TempDir()
		for _, release := range []string{"third-1", "fourth-1"} {
			save(t, s.o.WheelIndex, release+"-"+wasm+".whl", wheelData(t, "other", release, wasm))
		}
		s.publish("app-1", pure, "first; python_version >= '3.14' and sys_platform == 'linux'", "absent; python_version < '3.14' or sys_platform != 'linux'")
		const want = "app 1 pure, first 1 published*, fourth 1 other*, grpcio 1 linux, pyyaml 5 linux, second 1 wheelhouse*, third 1 pure"
		lines := []string{"app", "second", "third", "fourth", "pyyaml==5", "grpcio"}
		a := s.expect(want, lines...)
		s.expectNotes("grpcio 1 cannot work: it has no wheel for the sandbox: use the service's HTTP interface")
		const unavailableFile = ".windrow/unavailable.json"
		var listed []map[string]any
		if text, err := os.ReadFile(a.files[unavailableFile]); err != nil || json.Unmarshal(text, &listed) != nil ||
			!strings.HasPrefix(fmt.Sprint(listed), "[map[modules:[grpcio] package:grpcio reason:it has no") || listed[0]["version"] != "1" {
			t.Errorf("%s has %s, %v", unavailableFile, text, err)
		}
		if got := names(a); strings.Contains(got, "tests/") || strings.Contains(got, ".pyi") || strings.Contains(got, "RECORD") {
			t.Errorf("the archive has %s", got)
		}

		t.Setenv("PATH", "")
		if again := s.expect(want, lines...); !bytes.Equal(again.Bytes, a.Bytes) {
			t.Error("the cache gives another archive")
		}
		s.expectNotes("grpcio 1 cannot work")
		s.o.Upgrade = true
		if _, err := s.push(lines...); err == nil || !strings.Contains(err.Error(), "needs uv or pip") {
			t.Errorf("got %v", err)
		}
	})
}

func TestInstall_namesEachReplacedVersion(t *testing.T) {
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		hash := func(line, digest string) string { return line + " --hash=sha256:" + digest }
		s.publish("pydantic-2.14", pure, "pydantic-core==2.50", "helper>=2")
		s.publish("pydantic_core-2.50", linux)
		s.publish("pydantic_core-2.50", wasm)
		s.publish("helper-2", pure)
		s.publish("other-2", pure)
		s.publish("psycopg-3.3", pure)
		s.publish("psycopg-3.4", pure)
		s.ship("psycopg_c-3.3")
		s.ship("psycopg2-2.9")
		s.expect("helper 2 pure, other 1 pure, psycopg 3.3 pure, psycopg2 2.9 wheelhouse*, psycopg_c 3.3 wheelhouse*, pydantic 2.14 pure, pydantic_core 2.50 published*",
			hash("pydantic==2.9", s.publish("pydantic-2.9", pure, "pydantic-core==2.23", "helper", "other")),
			hash("pydantic-core==2.23", s.publish("pydantic_core-2.23", oldLinux)),
			hash("helper==1", s.publish("helper-1", pure)), hash("other==1", s.publish("other-1", pure)),
			hash("psycopg==3.2", s.publish("psycopg-3.2", pure)), hash("psycopg2-binary==2.9", s.publish("psycopg2_binary-2.9", linux)))
		s.expectNotes("using helper 2 instead of 1, because", "using psycopg 3.3 instead of 3.2", "using psycopg-c 3.3 instead of 3.2",
			"using pydantic 2.14 instead of 2.9", "using pydantic-core 2.50 instead of 2.23, which has no wheel")
	})
}

func TestInstall_overridesPinsOnRequest(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("pandas-1.3", linux)
		s.publish("numpy-1.2", linux)
		s.ship("pandas-3.1")
		s.ship("numpy-2.5")
		s.expect("numpy 1.2 linux, pandas 1.3 linux", "pandas==1.3", "numpy<2")
		const setting = `override = ["numpy==2.5", "pandas==3.1"]`
		if !strings.Contains(s.notes[len(s.notes)-1], setting) {
			t.Errorf("got the notes %q", s.notes)
		}
		s.publish("pandas-2.2", linux, "numpy")
		s.publish("numpy-2.0", linux)
		s.expect("numpy 2.5 wheelhouse*, pandas 2.2 linux", "pandas==2.2", "numpy==2.0")
		if !strings.Contains(s.notes[len(s.notes)-1], setting) {
			t.Errorf("with a replaced dependency, got the notes %q", s.notes)
		}
		save(t, s.dir, pydeps.PyprojectFile, []byte("[tool.windrow]\n"+setting))
		s.expect("numpy 2.5 wheelhouse*, pandas 3.1 wheelhouse*", "pandas==1.3", "numpy<2")
		s.expectNotes("using numpy==2.5 instead of numpy<2", "using pandas==3.1 instead of pandas==1.3")
		save(t, s.dir, pydeps.PyprojectFile, []byte("[tool.windrow]\noverride = ['pandas --no-binary pandas']"))
		if _, err := s.push("pandas==1.3"); err == nil || !strings.Contains(err.Error(), "is not a package") {
			t.Errorf("got %v", err)
		}
	})
}

func TestInstall_givesUpPackagesThatWouldBreakAllDAGs(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("six-1.11", pure)
		s.publish("six-1.17", pure)
		s.publish("old-1", pure, "six==1.11")
		site, err := pydeps.Install(t.Context(), pydeps.Requirements{Lines: []string{"--no-index", "--find-links " + s.index, "old"}, Partial: true}, s.dir, s.o.forInstall())
		if err != nil || len(site.Notes) != 1 || !strings.HasPrefix(site.Notes[0], "old cannot be installed") {
			t.Errorf("got %q, %v", site.Notes, err)
		}
	})
}

func TestInstall_keepsVersionsThatMustStay(t *testing.T) {
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		s.publish("pandas-2.2", linux)
		s.ship("pandas-3.1")
		s.publish("pillow-14", linux)
		s.ship("pillow-13")
		s.publish("lxml-7", linux)
		s.ship("lxml-6")
		s.expect("lxml 6 wheelhouse*, pandas 2.2 linux, pillow 14 linux", "pandas==2.2", "pillow>=14", "lxml")
		s.expectNotes("using lxml 6 instead of 7", "pandas 2.2 cannot work: it has no wheel for the sandbox. Version 3.1 has one, but its results",
			"pillow 14 cannot work: it has no wheel for the sandbox. Version 13 has one, but conflicts", "these versions cannot work")
	})
}

func TestInstall_prefersCorrectedWheelsToPublishedOnes(t *testing.T) {
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		for _, release := range []string{"numpy-2.5", "numpy-2.6", "pandas-3.1", "pandas-3.2"} {
			s.publish(release, linux)
			s.publish(release, wasm)
		}
		s.ship("numpy-2.5")
		s.ship("pandas-3.1")
		s.expect("numpy 2.5 wheelhouse*, pandas 3.1 wheelhouse*", "numpy", "pandas")
		s.expect("numpy 2.5 wheelhouse*", "numpy==2.5")
		s.expect("numpy 2.6 linux", "numpy==2.6")
		s.expectNotes("numpy 2.6 cannot work", "these versions cannot work")

		s.o.WheelIndex = s.index
		s.expect("numpy 2.6 published*", "numpy==2.6")
		s.expectNotes("the numpy from the source that you chose has 32-bit integers")
	})
}

func TestInstall_replacesCorrectedWheelsOnlyOnRequest(t *testing.T) {
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		var locked []string
		for published, ours := range map[string]string{"numpy-2": "numpy-2", "psycopg2_binary-2": "psycopg2-2", "psycopg_c-3": "psycopg_c-3"} {
			s.ship(ours)
			pin := strings.Replace(published, "-", "==", 1)
			locked = append(locked, pin+" --hash=sha256:"+s.publish(published, linux)+" --hash=sha256:"+s.publish(published, wasm))
		}
		chosen := "numpy @ file://" + filepath.Join(s.index, "numpy-2-"+wasm+".whl")
		s.expect("numpy 2 published*", chosen)
		s.expectNotes("the numpy from the source that you chose has 32-bit integers")

		s.header = "# This file was autogenerated by uv\n"
		s.expect("numpy 2 wheelhouse*, psycopg2 2 wheelhouse*, psycopg_c 3 wheelhouse*", locked...)
		s.expect("numpy 2 published*", chosen+" --hash=sha256:"+s.publish("numpy-2", wasm))
	})
}

func TestInstall_reportsAllBadPinsAtOnce(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		for _, release := range []string{"amqp-1", "amqp-2", "sqlmodel-0.0.18", "sqlmodel-0.0.27", "httpcore-1.0.5", "httpcore-1.0.9"} {
			s.publish(release, pure)
		}
		s.publish("celery-5.2", pure, "kombu<2")
		s.publish("celery-5.6", pure, "kombu>=2")
		s.publish("kombu-1", pure, "amqp<2")
		s.publish("kombu-2", pure, "amqp>=2")
		s.publish("numpy-1.2", linux)
		s.ship("numpy-2.5")
		lines := []string{"amqp==1", "celery==5.2", "httpcore==1.0.5", "kombu==1", "numpy==1.2", "sqlmodel==0.0.18"}
		save(t, s.dir, pydeps.PyprojectFile, []byte("[tool.windrow]\noverride = ['httpcore==1.0.9']"))
		const setting = `override = ["amqp>1", "celery~=5.3", "httpcore==1.0.9", "kombu>1", "numpy==2.5", "sqlmodel~=0.0.27"]`
		if _, err := s.push(lines...); err == nil || !strings.Contains(err.Error(), setting) {
			t.Errorf("got %v", err)
		}
		save(t, s.dir, pydeps.PyprojectFile, []byte("[tool.windrow]\n"+setting))
		s.expect("amqp 2 pure, celery 5.6 pure, httpcore 1.0.9 pure, kombu 2 pure, numpy 2.5 wheelhouse*, sqlmodel 0.0.27 pure", lines...)
	})
}

func TestInstall_findsAnApplicationInADependency(t *testing.T) {
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		s.publish("superset-1", pure)
		s.o.Entry = "superset.app:"
		s.expect("superset 1 pure", "superset")
	})
}

func TestInstall_readsPyodidesCatalog(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		dir := t.TempDir()
		server := httptest.NewServer(http.FileServer(http.Dir(dir)))
		defer server.Close()
		file := "scipy-1.18-" + wasm + ".whl"
		save(t, dir, "pyodide-lock.json", fmt.Appendf(nil, `{"info": {"abi_version": "2026_0"}, "packages": {
			"scipy": {"version": "1.18", "package_type": "package", "depends": ["libopenblas"], "file_name": %q, "sha256": %q},
			"libopenblas": {"version": "1", "package_type": "shared_library", "file_name": "blas.zip", "sha256": %q}}}`,
			file, save(t, dir, file, wheelData(t, "catalog", "scipy-1.18", wasm)), save(t, dir, "blas.zip", zipped(t, map[string]string{"libopenblas.so": "\x00asm"}))))
		s.publish("scipy-1.18", linux)
		s.o.WheelIndex = server.URL + "/pyodide-lock.json"
		if a := s.expect("scipy 1.18 catalog*", "scipy"); a.files[fileset.SitePackages+"libopenblas.libs/libopenblas.so"] == "" {
			t.Errorf("the archive has %s", names(a))
		}
		save(t, dir, file, wheelData(t, "changed", "scipy-1.18", wasm))
		s.o.WheelIndex = filepath.Join(dir, "pyodide-lock.json")
		if _, err := s.push("scipy"); err == nil || !strings.Contains(err.Error(), "does not have the checksum") {
			t.Errorf("got %v", err)
		}
	})
}

// publishSource adds a source archive to the index.
func (s *shop) publishSource(release string, files map[string]string) {
	var archive bytes.Buffer
	gz := gzip.NewWriter(&archive)
	w := tar.NewWriter(gz)
	for name, text := range files {
		if err := w.WriteHeader(&tar.Header{Name: release + "/" + name, Size: int64(len(text)), Mode: 0o644}); err != nil {
			s.t.Fatal(err)
		}
		_, _ = io.WriteString(w, text) // Close reports errors
	}
	if err := errors.Join(w.Close(), gz.Close()); err != nil {
		s.t.Fatal(err)
	}
	save(s.t, s.index, release+".tar.gz", archive.Bytes())
}

func TestInstall_copiesPureSourceArchives(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("cup-1", pure)
		for name, setup := range map[string]string{"tea": "raise SystemExit('it has run')", "pot": "setup(ext_modules=[])"} {
			record := "src/" + name + ".egg-info/"
			s.publishSource(name+"-1", map[string]string{"setup.py": setup, "src/" + name + "/__init__.py": "1 source", record + "top_level.txt": name,
				record + "PKG-INFO": "Version: 1", record + "requires.txt": "cup\n\n[docs]\nsphinx\n\n[:python_version < '3']\nsix"})
		}
		s.expect("cup 1 pure, tea 1 source", "tea", "pot==1")
		s.expectNotes("pot 1 cannot work")
		if _, err := s.push("tea==1 --hash=sha256:00"); err == nil || !strings.Contains(err.Error(), "hash") {
			t.Errorf("got %v", err)
		}
	})
}

func TestInstall_runsForeignCodeOnlyOnRequest(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		traces := t.TempDir()
		trap := fmt.Sprintf("open(%q, 'w')\n", filepath.Join(traces, "ran"))
		save(t, s.dir, "built.bin", wheelData(t, "built", "tea-1", pure))
		source := map[string]string{
			"pyproject.toml": "[build-system]\nrequires = []\nbuild-backend = 'backend'\nbackend-path = ['.']",
			"backend.py": trap + fmt.Sprintf("import shutil\ndef build_wheel(out, *more, **named):\n    shutil.copy(%q, out + '/tea-1-%s.whl')\n    return 'tea-1-%[2]s.whl'\n",
				filepath.Join(s.dir, "built.bin"), pure),
		}
		for name, text := range source {
			save(t, s.dir, "lib/"+name, []byte(text))
		}
		s.publishSource("tea-1", source)
		save(t, s.dir, "pip.py", []byte(trap))
		save(t, s.dir, "uv.toml", []byte("[pip]\nno-binary = ['tea']\npython = '.venv/bin/python'"))
		save(t, s.dir, ".venv/pyvenv.cfg", nil)
		save(t, s.dir, ".venv/bin/python", []byte("#!/bin/sh\n: >"+traces+"/venv"))
		save(t, s.dir, "cup-1-"+pure+".whl", wheelData(t, "", "cup-1", pure, "tea @ file://"+filepath.Join(s.dir, "lib")))
		t.Chdir(s.dir)

		s.expect("", "--no-binary tea", "tea==1")
		s.expectNotes("tea 1 cannot work: it has no wheel for the sandbox: add --build tea")
		for line, want := range map[string]string{"./lib": "allow it with --build ./lib", "./cup-1-" + pure + ".whl": "cannot install", "tee==1": "tee",
			"--no-index --no-binary tea": "not supported", "--no-index-e ./lib": "not supported", "tea\r--no-binary tea": "not supported"} {
			if _, err := s.push(line); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v", line, err)
			}
		}
		if ran, _ := os.ReadDir(traces); len(ran) > 0 {
			t.Errorf("foreign code has run: %v", ran)
		}
		s.o.Build = []string{"Tea", "./lib"}
		s.expect("tea 1 built", "tea==1")
		s.expect("tea 1 built", "-e ./lib")
	})
}

func TestInstall_leavesTheFilesThatAnotherPushReads(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("tea-1", pure)
		first := s.expect("tea 1 pure", "tea")
		s.publish("tea-2", pure)
		s.o.Upgrade = true
		s.expect("tea 2 pure", "tea")
		if text, err := os.ReadFile(first.files[fileset.SitePackages+"tea/__init__.py"]); string(text) != "1 pure" {
			t.Errorf("the first push now reads %q, %v", text, err)
		}
		s.o.Upgrade = false
		s.expect("tea 2 pure", "tea")
	})
}

func TestInstall_servesPushesAtTheSameTime(t *testing.T) {
	checkout.OnlyFull(t) // it starts the installer many times
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("tea-1", pure)
		want := s.expect("tea 1 pure", "tea")
		var pushes sync.WaitGroup
		for _, upgrade := range []bool{true, false, true, false} {
			pushes.Go(func() {
				got, err := Build(t.Context(), s.dir, Options{CacheDir: s.o.CacheDir, Wheels: s.o.Wheels, Upgrade: upgrade})
				if err != nil || !bytes.Equal(got.Bytes, want.Bytes) {
					t.Errorf("got another archive, or %v", err)
				}
			})
		}
		pushes.Wait()
	})
}

func TestInstall_neverRequestsAMember(t *testing.T) {
	checkout.OnlyFull(t) // it starts the installer many times
	withEachInstaller(t, func(t *testing.T, s *shop) {
		index := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.Path, "core") {
				t.Errorf("the index was asked for %s", r.URL.Path)
			}
			http.NotFound(w, r)
		}))
		defer index.Close()
		const built = "core-1-" + pure + ".whl"
		top := projecttest.Write(t, map[string]string{
			".git/HEAD": "", "api/jobs.py": "", pydeps.PyprojectFile: "[tool.uv.workspace]\nmembers = ['core']",
			"core/pyproject.toml": "project = {name = 'core', version = '1'}\nbuild-system = {requires = [], build-backend = 'backend', backend-path = ['.']}",
			"core/backend.py":     fmt.Sprintf("import shutil\ndef build_wheel(out, *more, **named):\n    shutil.copy(%q, out)\n    return %[1]q\n", built),
			"core/" + built:       string(wheelData(t, "built", "core-1", pure)),
		})
		s.publish("plugin-1", pure, "core>=1")
		s.o.Entry, s.o.Build = "jobs:app", []string{"./core"}
		push := func(lines string) (*Archive, error) {
			save(t, top, "requirements.txt", []byte("--index-url "+index.URL+"\n--find-links "+s.index+"\n"+lines))
			return Build(t.Context(), filepath.Join(top, "api"), s.o)
		}
		if _, err := push("plugin"); err == nil || !strings.Contains(err.Error(), "needs your own package core") {
			t.Errorf("got %v", err)
		}
		if a, err := push("plugin\n./core"); err != nil || !a.has(fileset.SitePackages+"core") {
			t.Errorf("the member is missing: %v", err)
		}
	})
}

func TestInstall_namesALockFileThatItDoesNotUse(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("tea-2", pure)
		save(t, s.dir, "pdm.lock", nil)
		s.expect("tea 2 pure", "tea")
		s.expectNotes("the dependencies come from requirements.txt, so their versions can differ from those in pdm.lock")
	})
}

func TestInstall_takesALockFileAsItIs(t *testing.T) {
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		s.header = "# This file was autogenerated by uv via the following command:\n"
		s.publish("app-1", pure, "lib>=2", "unlisted")
		s.publish("lib-1", pure)
		s.publish("lib-2", pure)
		s.publish("helper-1", pure)
		s.publish("lxml-6.0", linux)
		s.ship("lxml-6.2", "helper")
		s.publish("pillow-10", linux)
		s.ship("pillow-13")
		s.expect("app 1 pure, helper 1 pure, lib 1 pure, lxml 6.2 wheelhouse*, pillow 10 linux", "app==1", "lib==1", "lxml==6.0", "pillow==10")
		s.expectNotes("using lxml 6.2 instead of 6.0", "pillow 10 cannot work", "these versions cannot work")
	})
}

func TestInstall_choosesAmongSeveralWheels(t *testing.T) {
	checkout.OnlyFull(t) // it starts the installer many times
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		for name, published := range map[string]string{"free": "5.2", "same": "2.0", "old": "1.0", "between": "3.0", "capped": "3.0"} {
			s.publish(name+"-"+published, linux)
			s.ship(name + "-2.1")
			s.ship(name + "-5.1")
		}
		s.expect("free 5.1 wheelhouse*, old 2.1 wheelhouse*, same 2.1 wheelhouse*", "free", "old==1.0", "same==2.0")
		s.expectNotes("using free 5.1", "using old 2.1 instead of 1.0, which has no wheel for the sandbox. That is another major version", "using same 2.1")
		s.expect("between 5.1 wheelhouse*, capped 2.1 wheelhouse*", "between==3.0", "capped<4")
	})
}

func TestInstall_keepsTheMajorVersionOfADependency(t *testing.T) {
	checkout.OnlyFull(t) // it starts the installer many times
	withEachInstaller(t, func(_ *testing.T, s *shop) {
		s.publish("pandas-2.0", linux, "numpy")
		s.publish("numpy-1.24", linux)
		s.ship("pandas-2.3", "numpy>=1.26")
		s.ship("numpy-2.5")
		s.expect("numpy 1.24 linux, pandas 2.0 linux", "pandas==2.0", "numpy==1.24")
	})
}

func TestInstall_advisesAnOverrideThatWorks(t *testing.T) {
	checkout.OnlyFull(t) // it starts the installer many times
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("cryptography-44", linux)
		s.ship("cryptography-46")
		s.ship("cryptography-51")
		for _, name := range []string{"jose", "pyopenssl"} {
			s.publish(name+"-25", pure, "cryptography<45")
			s.publish(name+"-26", pure, "cryptography")
		}
		s.publish("ssh-1", pure, "cryptography")
		lines := []string{"cryptography==44", "jose==25", "pyopenssl==25", "ssh==1"}
		const setting = `override = ["cryptography==46", "jose>25", "pyopenssl>25"]`
		for _, s.header = range []string{"", "# This file was autogenerated by uv\n"} {
			s.expect("cryptography 44 linux, jose 25 pure, pyopenssl 25 pure, ssh 1 pure", lines...)
			for _, want := range []string{"Version 46 has one, but conflicts with", "pyopenssl==25", setting, "run your own tests"} {
				if !strings.Contains(strings.Join(s.notes, "\n"), want) {
					t.Errorf("the notes lack %s: %q", want, s.notes)
				}
			}
		}
		save(t, s.dir, pydeps.PyprojectFile, []byte("[tool.windrow]\n"+setting))
		s.expect("cryptography 46 wheelhouse*, jose 26 pure, pyopenssl 26 pure, ssh 1 pure", lines...)
	})
}

func TestInstall_readsTheModulesOfASourceArchive(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publishSource("directory-1", map[string]string{"setup.py": "setup(ext_modules=[])", "Lib/directory.egg-info/top_level.txt": "_ldap\nldap\ntests"})
		if a := s.expect("", "directory==1"); len(a.Unavailable) != 1 || !slices.Equal(a.Unavailable[0].Modules, []string{"_ldap", "ldap"}) {
			t.Errorf("got %#v", a.Unavailable)
		}
	})
}

func TestInstall_partialGivesUpWhatPreventsASolution(t *testing.T) {
	withEachInstaller(t, func(t *testing.T, s *shop) {
		s.publish("app-1", pure, "lib>=2")
		s.publish("lib-1", pure)
		s.publish("lib-2", pure)
		lines := []string{"--no-index", "--find-links " + s.index, "app", "lib==1", "private", "./own"}
		site, err := pydeps.Install(t.Context(), pydeps.Requirements{From: "requirements.txt", Lines: lines, Partial: true}, s.dir, s.o.forInstall())
		if err != nil || site.Files[fileset.SitePackages+"lib-2.dist-info/METADATA"] == "" {
			t.Fatalf("got %v, %v", site.Files, err)
		}
		s.notes = site.Notes
		s.expectNotes("./own is not installed", "private cannot be installed", "using other versions instead of these")
	})
}
