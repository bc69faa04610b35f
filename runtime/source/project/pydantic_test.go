package project

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The versions must be those that build.sh adds to the runtimes.
func TestPydantic_matchesTheRuntime(t *testing.T) {
	list, err := os.ReadFile("../../language/python/sources.sha256")
	if err != nil {
		t.Fatal(err)
	}
	files := []string{"pydantic-" + pydanticVersion}
	for name, version := range pydanticNeeds {
		files = append(files, strings.ReplaceAll(name, "-", "_")+"-"+version)
	}
	for _, file := range files {
		if !strings.Contains(string(list), file+"-py3-none-any.whl") {
			t.Errorf("the runtime does not contain %s", file)
		}
	}
}

func TestTakePydantic(t *testing.T) {
	builtIn := "using pydantic " + pydanticVersion + ", which your nodes contain, instead of pydantic"
	newest := "pydantic<=" + pydanticVersion
	for _, x := range []struct{ lines, rest, limits, note string }{
		{lines: "idna", rest: "idna", limits: newest},
		{lines: "pydantic,idna", rest: "idna", limits: newest + ",pydantic>=2"},
		{lines: "Pydantic >=2.5", limits: newest + ",pydantic>=2"},
		{lines: "pydantic==2.9.2", limits: newest + ",pydantic>=2", note: builtIn + "==2.9.2"},
		{lines: "pydantic==2.99.0", limits: newest + ",pydantic>=2", note: builtIn + "==2.99.0"},
		{lines: "pydantic<2.8", limits: newest + ",pydantic>=2", note: builtIn + "<2.8"},
		{lines: "pydantic[email]==2.9.2 ; python_version>'3'", rest: "pydantic[email]; python_version>'3'", limits: newest + ",pydantic>=2", note: builtIn + "==2.9.2"},
		{lines: "typing-extensions==4.8,pydantic-core==2.1,pydantic==" + pydanticVersion + ",annotated_types==0.6,pydantic-settings==2.0",
			rest: "pydantic-settings==2.0", limits: newest + ",pydantic>=2"},
		{lines: "pydantic<2,typing-extensions==4.8", rest: "pydantic<2,typing-extensions==4.8", limits: newest},
		{lines: "pydantic==1.10.2", rest: "pydantic==1.10.2", limits: newest},
		{lines: "pydantic~=1.10", rest: "pydantic~=1.10", limits: newest},
		{lines: "pydantic>=2.99", rest: "pydantic>=2.99", limits: newest}, // the installer refuses it
		{lines: "pydantic==2.9.2 --hash=sha256:00", rest: "pydantic==2.9.2 --hash=sha256:00"},
	} {
		var notes []string
		r := requirements{lines: strings.Split(x.lines, ",")}
		r.takePydantic(func(line string) { notes = append(notes, line) })
		if strings.Join(r.lines, ",") != x.rest || strings.Join(r.limits, ",") != x.limits || strings.Join(notes, ",") != x.note {
			t.Errorf("%s: got %q with %q and the notes %q", x.lines, r.lines, r.limits, notes)
		}
	}
}

// installPydantic installs a pydantic with its dependencies, of which one is newer than that of the runtimes.
const installPydantic = `
while [ "$1" != --target ]; do shift; done
mkdir -p "$2" && cd "$2" || exit 1
for package in %PACKAGES%; do
	name=${package%%-*}
	mkdir -p "$name" "$package.dist-info"
	touch "$name/__init__.py" "$package.dist-info/METADATA"
	printf '%s\n' "$name/__init__.py,," "$package.dist-info/METADATA,," "$package.dist-info/RECORD,," >"$package.dist-info/RECORD"
done
`

func TestBuild_replacesPydantic(t *testing.T) {
	for _, x := range []struct {
		packages string
		uploaded []string
		note     string
	}{
		{"pydantic-2.9.2 pydantic_core-2.23.4 typing_extensions-4.8.0 annotated_types-99.1 fastapi-1", []string{"annotated_types", "fastapi"}, "instead of pydantic 2.9.2"},
		{"pydantic-" + pydanticVersion + " pydantic_core-2.23.4 fastapi-1", []string{"fastapi"}, ""},
		{"pydantic-1.10.2 typing_extensions-4.8.0", []string{"pydantic", "typing_extensions"}, ""},
	} {
		fakeTools(t, strings.Replace(installPydantic, "%PACKAGES%", x.packages, 1))
		var notes []string
		o := Options{CacheDir: t.TempDir(), Progress: func(line string) { notes = append(notes, line) }}
		file := filepath.Join(write(t, map[string]string{"job.py": script}), "job.py")
		for range 2 { // the second push uses the cache
			notes = nil
			a, err := Build(t.Context(), file, o)
			if err != nil {
				t.Fatal(err)
			}
			var uploaded []string
			for name := range a.files {
				if folder, found := strings.CutSuffix(name, "/__init__.py"); found {
					uploaded = append(uploaded, strings.TrimPrefix(folder, sitePackages))
				}
			}
			slices.Sort(uploaded)
			if !slices.Equal(uploaded, x.uploaded) {
				t.Errorf("%s: uploads %q", x.packages, uploaded)
			}
			if got := strings.Join(notes, "\n"); strings.Contains(got, "instead of") != (x.note != "") || !strings.Contains(got, x.note) {
				t.Errorf("%s: got the notes %q", x.packages, got)
			}
		}
	}
}
