package project

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/runtime/language"
)

// The versions must be those that data.sh compiles.
func TestDataPackages_matchesTheRuntime(t *testing.T) {
	if !slices.Contains(language.Names(), dataRuntime) {
		t.Errorf("there is no runtime %s", dataRuntime)
	}
	list, err := os.ReadFile("../../language/python/data/sources.sha256")
	if err != nil {
		t.Fatal(err)
	}
	for name, version := range dataPackages {
		if !strings.Contains(string(list), name+"-"+version+".tar.gz") {
			t.Errorf("the runtime does not contain %s %s", name, version)
		}
	}
}

// No case installs anything, because PATH has no installer.
func TestBuild_choosesTheRuntime(t *testing.T) {
	t.Setenv("PATH", "")
	for name, x := range map[string]struct {
		files               map[string]string
		path                string // in the folder
		runtime, note, fail string
	}{
		"plain Python":          {files: map[string]string{"tasks.py": task + "import os, pandasql\n"}},
		"an import":             {files: map[string]string{"tasks.py": task + "import os, numpy.linalg as la\n"}, runtime: dataRuntime, note: integerNote},
		"an import in function": {files: map[string]string{"tasks.py": task, "lib/a.py": "def f():\n    from pandas.api import types\n"}, runtime: dataRuntime},
		"an own module":         {files: map[string]string{"tasks.py": task + "import numpy\n", "numpy.py": ""}},
		"a requirement":         {files: map[string]string{"tasks.py": task, "requirements.txt": "pandas\n"}, runtime: dataRuntime},
		"a range":               {files: map[string]string{"tasks.py": task, "requirements.txt": "Pandas >=2.1, <3 # why\nnumpy~=2.0\n"}, runtime: dataRuntime},
		"an older patch": {files: map[string]string{"tasks.py": task, "requirements.txt": "pandas==2.0.1 --hash=sha256:00 --hash=sha256:01"},
			runtime: dataRuntime, note: "using pandas " + dataPackages["pandas"] + " instead of pandas==2.0.1"},
		"an older major": {files: map[string]string{"tasks.py": task, "requirements.txt": "numpy==1.26.4"},
			fail: "requirements.txt needs numpy==1.26.4, but the Python of your nodes contains numpy " + dataPackages["numpy"]},
		"a newer version": {files: map[string]string{"tasks.py": task, "requirements.txt": "pandas>=3"}, fail: "such as pandas>=2"},
		"extras":          {files: map[string]string{"tasks.py": task, "requirements.txt": "pandas[excel]"}, fail: "needs uv or pip"},
		"another package": {files: map[string]string{"tasks.py": task, "requirements.txt": "numpy-financial==1.0"}, fail: "needs uv or pip"},
		"a file":          {files: map[string]string{"tasks.py": "# /// script\n# dependencies = ['numpy']\n# ///\n" + task}, path: "tasks.py", runtime: dataRuntime},
	} {
		t.Run(name, func(t *testing.T) {
			var notes []string
			a, err := Build(t.Context(), filepath.Join(write(t, x.files), x.path), Options{CacheDir: t.TempDir(), Progress: func(line string) { notes = append(notes, line) }})
			if x.fail != "" {
				if err == nil || !strings.Contains(err.Error(), x.fail) {
					t.Errorf("got %v", err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if a.Runtime != x.runtime || a.Language != Python || strings.Join(notes, "\n") != x.note {
				t.Errorf("got the runtime %q and the notes %q", a.Runtime, notes)
			}
		})
	}
}

func TestAccepts(t *testing.T) {
	for specifier, want := range map[string]struct{ fits, exact, known bool }{
		"": {true, false, true}, ">=2.3": {true, false, true}, "==2.3.3": {true, false, true}, "==2.3.3.0": {true, false, true},
		"==2.3.1": {true, true, true}, "==2.3.4": {false, false, true}, "==1.5": {false, false, true}, "==2.*": {true, false, true},
		"==2.2.*": {false, false, true}, "!=2.3.3": {false, false, true}, "!=2.3.1": {true, false, true}, "!=2.3.*": {false, false, true},
		"~=2.2": {true, false, true}, "~=2.2.1": {false, false, true}, ">2.3.3": {false, false, true}, "<=2.3.3,>2": {true, false, true},
		"<2.10": {true, false, true}, "<2.3.3": {false, false, true}, "==2.3.1,<2.3": {false, false, true},
		">=2.0rc1": {}, "===2.3.3": {},
	} {
		if fits, exact, known := accepts(specifier, "2.3.3"); fits != want.fits || exact != want.exact || known != want.known {
			t.Errorf("%q: got %t, %t, %t", specifier, fits, exact, known)
		}
	}
}

func TestUnlockData_keepsOtherVersions(t *testing.T) {
	got := unlockData([]string{"idna==3", "pandas-ta==1", "numpy==2.4.6", "pandas==3.1.2 ; python_version >= '3.9'"}, []string{"pandas>=2", "idna"})
	if want := []string{"idna==3", "pandas-ta==1", "pandas>=2"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}
