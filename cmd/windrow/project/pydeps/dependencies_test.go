package pydeps

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
)

func TestFolderRequirements_followTheProject(t *testing.T) {
	const standard = `
[project]
name = "shop"
dependencies = ["celery"]
optional-dependencies = {prod = ["boto3", "shop[pdf]"], pdf = ["reportlab"], docs = ["sphinx"]}
[dependency-groups]
dev = ["pytest"]
worker = ["redis", {include-group = "mail"}]
mail = ["anymail", {include-group = "worker"}]
`
	const poetry = `
[tool.poetry]
dependencies = {python = "3", celery = "*", Boto3 = {version = "*", optional = true}, mine = {git = "https://example.com/m"}}
extras = {s3 = ["boto3"]}
group.worker.dependencies = {redis = "*"}
[tool.windrow]
extras = ["s3"]
groups = ["worker"]
`
	const lock = `package = [{name = "celery", version = "5.5"}, {name = "boto3", version = "1"}, {name = "redis", version = "6"},
	{name = "mine", version = "1", source = {type = "git", url = "https://example.com/m", resolved_reference = "ab"}}]`
	type files = map[string]string
	for name, x := range map[string]struct {
		files        files
		folder, want string
	}{
		"extras for production": {files{"pyproject.toml": standard}, "", "pyproject.toml: celery boto3 reportlab"},
		"chosen ones":           {files{"pyproject.toml": standard + "[tool.windrow]\nextras = []\ngroups = ['worker']"}, "", "pyproject.toml: celery redis anymail"},
		"an unknown extra":      {files{"pyproject.toml": standard + "[tool.windrow]\nextras = ['s3']"}, "", `there is no "s3". The project has ["docs" "pdf" "prod"]`},
		"only groups":           {files{"pyproject.toml": "[dependency-groups]\nmain = ['celery']\ndev = ['pytest']"}, "", "pyproject.toml: celery"},
		"itself with extras":    {files{"pyproject.toml": standard, "requirements.txt": "-e .[docs]"}, "", "requirements.txt: celery sphinx"},
		"Poetry": {files{"pyproject.toml": poetry, "poetry.lock": lock}, "",
			"poetry.lock: Boto3==1 celery==5.5 mine @ git+https://example.com/m@ab redis==6"},
		"a lock that uv cannot export": {files{"pyproject.toml": standard, "uv.lock": lock}, "", "uv.lock: celery boto3 reportlab | boto3==1 celery==5.5 redis==6"},
		"Pipenv":                       {files{"Pipfile.lock": `{"default": {"celery": {"version": "==5.5"}, "shop": {"path": "."}}}`}, "", "Pipfile.lock: celery==5.5"},
		"a folder of requirements":     {files{"requirements/base.txt": "celery", "requirements/prod.txt": "-r base.txt\nredis"}, "", "requirements/prod.txt: celery redis"},
		"a named file":                 {files{"a/pyproject.toml": "tool.windrow.requirements = '../b.txt'", "b.txt": "celery"}, "a", "../b.txt: celery"},
		"a folder above":               {files{"src/app.py": "", "requirements.txt": "celery"}, "src", "../requirements.txt: celery"},
		"UTF-16":                       {files{"requirements.txt": "\xff\xfea\x00\r\x00\n\x00b\x00"}, "", "requirements.txt: a b"},
	} {
		top := projecttest.Write(t, x.files)
		dir := filepath.Join(top, x.folder)
		p, err := ReadPyproject(dir)
		if err != nil {
			t.Fatal(err)
		}
		r, err := FolderRequirements(t.Context(), dir, top, p)
		got := r.From + ": " + strings.Join(r.Lines, " ") + " | " + strings.Join(r.Limits, " ")
		if err != nil && !strings.Contains(err.Error(), x.want) || err == nil && got != x.want && !strings.HasPrefix(got, x.want+" | ") {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
	}
}

func TestFolderRequirements_neverAskAnIndexForMembers(t *testing.T) {
	const api = "[project]\nname = 'api'\ndependencies = ['celery', 'Shop_Core>=1']\n[tool.uv.sources]\nshop-core = {workspace = true}"
	top := projecttest.Write(t, map[string]string{
		"pyproject.toml": "[tool.uv.workspace]\nmembers = ['api', 'libs/*']", "uv.lock": `package = [{name = "celery", version = "5.5"}]`,
		"api/pyproject.toml":        api,
		"libs/core/pyproject.toml":  "[project]\nname = 'shop-core'\ndependencies = ['shop-types', 'redis']",
		"libs/types/pyproject.toml": "[project]\nname = 'shop-types'",
	})
	dir := filepath.Join(top, "api")
	p, _ := ReadPyproject(dir)
	r, err := FolderRequirements(t.Context(), dir, dir, p)
	got := strings.ReplaceAll(strings.Join(slices.Concat(r.Lines, r.Limits), ", "), fileURL(top), "")
	if err != nil || got != "celery, Shop_Core @ /libs/core, shop-types @ /libs/types, celery==5.5" {
		t.Errorf("got %s, %v", got, err)
	}
	alone := projecttest.Write(t, map[string]string{"pyproject.toml": api})
	if _, err := FolderRequirements(t.Context(), alone, alone, p); err == nil {
		t.Error("a member without its workspace was accepted")
	}
}

func TestFolderRequirements_findEachFormOfAPath(t *testing.T) {
	for _, source := range []string{"[tool.poetry.dependencies]\ncore = {path = 'lib'}", "[tool.uv.sources]\ncore = [{path = 'lib', marker = 'a'}]"} {
		dir := projecttest.Write(t, map[string]string{PyprojectFile: "[project]\ndependencies = ['core']\n" + source})
		p, _ := ReadPyproject(dir)
		if r, err := FolderRequirements(t.Context(), dir, dir, p); err != nil || r.Lines[0] != "core @ "+fileURL(dir)+"/lib" {
			t.Errorf("%s: got %q, %v", source, r.Lines, err)
		}
	}
}

func TestCopyIndexSettings_givesMembersTheIndexOfTheirWorkspace(t *testing.T) {
	top := projecttest.Write(t, map[string]string{PyprojectFile: "[tool.uv]\nindex-url = 'https://example.com'\nworkspace.members = ['api']",
		"api/pyproject.toml": "[tool.uv.sources]"})
	to := t.TempDir()
	err := copyIndexSettings(filepath.Join(top, "api"), to)
	if text, _ := fileset.ReadSmall(filepath.Join(to, "uv.toml")); err != nil || !strings.Contains(string(text), "example.com") {
		t.Errorf("got %q, %v", text, err)
	}
}

// The expected values are those of Python's package packaging.
func TestNormalVersion(t *testing.T) {
	for version, want := range map[string]string{
		"1.20.0":         "1.20.0",
		"0.73.0.dev":     "0.73.0.dev0",
		"1.0-dev":        "1.0.dev0",
		"v2024.01.05":    "2024.1.5",
		"1.0-ALPHA.1":    "1.0a1",
		"1.0c2":          "1.0rc2",
		"1.0rc":          "1.0rc0",
		"1.0-3":          "1.0.post3",
		"1.0.rev_2.dev1": "1.0.post2.dev1",
		"1.0+a-b":        "1.0+a.b",
	} {
		if got := normalVersion(version); got != want {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
	}
}

func TestFolderRequirements_neverTakeAPrivatePackageFromTheDefaultIndex(t *testing.T) {
	const indexes = "\n[tool.uv]\nindex = [{name = 'first', url = 'a'}, {name = 'private', url = 'b', explicit = true}]"
	for source, isRefused := range map[string]bool{
		"core = {git = 'a'}": true, "core = [{url = 'a'}]": true, "core = {index = 'private'}": true,
		"core = {index = 'first'}": false, "unused = {git = 'a'}": false,
	} {
		dir := projecttest.Write(t, map[string]string{PyprojectFile: "[project]\ndependencies = ['Core>=1']" + indexes + "\n[tool.uv.sources]\n" + source})
		p, _ := ReadPyproject(dir)
		if _, err := FolderRequirements(t.Context(), dir, dir, p); (err != nil) != isRefused {
			t.Errorf("%s: got %v", source, err)
		}
	}
}
