package airflow

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/projecttest"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
)

const dag = "from airflow import DAG\n"

// findDAGs returns the project of a folder, and the notes about it.
func findDAGs(t *testing.T, dir string) (p *dagProject, notes []string) {
	t.Helper()
	c, err := fileset.Collect(t.Context(), dir, fileset.Selection{})
	if err == nil {
		p, err = findDAGProject(t.Context(), dir, c, func(line string) { notes = append(notes, line) })
	}
	if err != nil {
		t.Fatal(err)
	}
	return p, notes
}

func TestFindDAGProject_namesFilesAsInAirflowHome(t *testing.T) {
	const defines = dag + "DAG('a')\n"
	usual := map[string]string{"dags/a.py": defines + "import etl\nopen('/opt/airflow/data/a.csv')", "etl/load.py": "import shared", "shared.py": "",
		"plugins/p.py": "", "include/a/i.sql": "", "data/a.csv": "", "notes/n.md": "", "logs/l.log": "", "airflow.cfg": "", "requirements.txt": ""}
	const needed = "dags/a.py data/a.csv etl/load.py include/a/i.sql "
	for name, x := range map[string]struct {
		files        map[string]string
		pushed       string
		folder, want string
	}{
		"the DAG folder":      {usual, "dags", "dags", needed + "plugins/p.py shared.py"},
		"the project":         {usual, "", "dags", needed + "notes/n.md plugins/p.py requirements.txt shared.py"},
		"no project around":   {map[string]string{"dags/a.py": defines + "'private'", "private/key": "", "plugins/p.py": ""}, "dags", "dags", "dags/a.py plugins/p.py"},
		"empty folders":       {map[string]string{"dags/a.py": defines, "dags/out/.gitkeep": "", "dags/out/.env": ""}, "", "dags", "dags/a.py dags/out/.gitkeep"},
		"another name":        {map[string]string{"flows/a.py": defines, "plugins/p.py": ""}, "flows", "dags", "dags/a.py"},
		"subfolders":          {map[string]string{"eu/a.py": defines, "src/b.py": defines}, "", "dags", "dags/eu/a.py dags/src/b.py"},
		"DAGs at the top":     {map[string]string{"a.py": defines, "dags/b.py": defines}, "", "dags", "dags/a.py dags/dags/b.py"},
		"deeper down":         {map[string]string{"airflow/dags/a.py": defines, "airflow/sql/a.sql": "", "web/app.py": ""}, "", "dags", "dags/a.py sql/a.sql"},
		"several folders":     {map[string]string{"a/dags/a.py": defines, "b/dags/b.py": defines}, "", "dags", "dags/a/dags/a.py dags/b/dags/b.py"},
		"imports own name":    {map[string]string{"a.py": defines + "from shop.b import x", "b.py": ""}, "", "dags", "dags/shop/a.py dags/shop/b.py"},
		"inside of a package": {map[string]string{"dags/a.py": defines + "import shop.plugins.p", "plugins/p.py": ""}, "dags", "shop/dags", "shop/dags/a.py shop/plugins/p.py"},
	} {
		p, _ := findDAGs(t, filepath.Join(projecttest.Write(t, x.files), x.pushed))
		if got := strings.Join(slices.Sorted(maps.Keys(p.files)), " "); got != x.want || p.folder != x.folder {
			t.Errorf("%s: got %s in %s, want %s", name, p.folder, got, x.want)
		}
	}
}

func TestFindDAGProject_namesDAGFilesThatItLeavesOut(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{
		"sales.py": dag, "ab_test.py": dag, ".airflowignore": "old", "old/retired.py": dag, "eu/.airflowignore": "", ".gitignore": "made.py\n.airflowignore",
		"made.py": dag, "test_sales.py": dag + "import pytest", "tests/a.py": dag, ".drafts/b.py": dag, ".venv/pyvenv.cfg": "", ".venv/c.py": dag,
		"eu/daily.py": dag,
	})
	if out, err := exec.Command("git", "init", "-q", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	p, notes := findDAGs(t, dir)
	got := strings.ReplaceAll(strings.Join(slices.Sorted(maps.Keys(p.files)), " "), "dags/", "")
	if want := ".airflowignore ab_test.py eu/.airflowignore eu/daily.py old/retired.py sales.py"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if len(notes) != 1 || !strings.HasSuffix(notes[0], ": .drafts/b.py, made.py, test_sales.py, tests/a.py") {
		t.Errorf("got the notes %q", notes)
	}
}

func TestDAGCode_completesRequirements(t *testing.T) {
	for _, x := range []struct{ code, listed, want string }{
		{"import httpx, yaml as y, redis, private", "apache-airflow[celery]==2.9.1 PyYAML==6.0", "PyYAML==6.0 httpx"},
		{"from airflow.providers.cncf.kubernetes.operators.pod import P", "apache-airflow-providers-ftp==1.0 apache-airflow-providers-fab", "+cncf-kubernetes python-slugify pyyaml +ftp"},
		{"from airflow.hooks.S3_hook import S3Hook\nfrom airflow.operators import (\n  bash,\n  http_operator,\n)", "", "+amazon python-slugify +http"},
		{"def f():\n  from airflow.hooks.postgres_hook import H\n  H().get_pandas_df('')", "psycopg2-binary", "psycopg2-binary pandas +postgres sqlalchemy"},
		{"@task.virtualenv(requirements=[\n 'tea>=2', \"cup\",\n 'Pot_A'], python_version='3.13')", "pot-a==1", "pot-a==1 tea>=2 cup"},
	} {
		p, _ := findDAGs(t, projecttest.Write(t, map[string]string{"a.py": dag + x.code, "redis.py": ""}))
		got := p.code().complete(pydeps.Requirements{Lines: strings.Fields(x.listed)})
		want := withProviders(pydeps.Requirements{Lines: strings.Fields(strings.ReplaceAll(x.want, "+", providerPrefix))})
		if !slices.Equal(got.Lines, want.Lines) {
			t.Errorf("%s: got %q, want %q", x.code, got.Lines, want.Lines)
		}
	}
}

func TestDAGCode_thawsOnlyWholeInstallations(t *testing.T) {
	p, _ := findDAGs(t, projecttest.Write(t, map[string]string{"a.py": dag + "import yaml, psutil"}))
	const own = "PyYAML==6.0 psutil==5.9 numpy==2.0"
	for listed, want := range map[string]string{
		own + " apache-airflow==2.9.1 alembic==1.13 croniter==2.0 Flask-Login==0.6 openpyxl==3.1": own + " apache-airflow==2.9.1 croniter openpyxl",
		own + " apache-airflow==2.9.1 openpyxl==3.1":                                              own + " apache-airflow==2.9.1 openpyxl==3.1",
	} {
		if got := p.code().thaw(pydeps.Requirements{Lines: strings.Fields(listed)}, func(string) {}); strings.Join(got.Lines, " ") != want {
			t.Errorf("got %q, want %s", got.Lines, want)
		}
	}
}

func TestRequiredAirflow_findsTheVersion(t *testing.T) {
	for line, want := range map[string]string{
		"apache-airflow==2.9.1": "2.9.1", "Apache_Airflow[postgres] ~= 3.1": "3.1", "apache-airflow>=2.5,<3": "2", "apache-airflow>=3.0": "3",
		"apache-airflow>=2.5": "", "apache-airflow-providers-http==4.0": "",
		"-c https://example.com/apache/airflow/constraints-2.7.2/constraints-3.11.txt": "2.7.2",
	} {
		dir := projecttest.Write(t, map[string]string{"requirements.txt": line})
		if req, err := dagRequirements(t.Context(), dir, []string{dir}); err != nil || requiredAirflow(req) != want {
			t.Errorf("%s: got %q, %v, want %q", line, requiredAirflow(req), err, want)
		}
	}
}

// readSetup returns the setup of a project with these files.
func readSetup(t *testing.T, files map[string]string) (s airflowSetup, dir string) {
	t.Helper()
	dir = projecttest.Write(t, files)
	s, err := readAirflowSetup([]string{dir}, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	return s, dir
}

func TestReadAirflowSetup_readsImages(t *testing.T) {
	for _, x := range []struct{ file, text, want string }{
		{"Dockerfile", "# apache/airflow:1.10.1\nFROM apache/airflow:slim-2.9.0-python3.9\nRUN pip install -U pip 'tea>=2' \\\n # why\n cup -r r.txt && echo no",
			"2.9.0  [tea>=2 cup]"},
		{"Dockerfile", "ARG V=2.8.1\nFROM --platform=x apache/airflow:${V} AS base\nFROM node\nRUN pip install no\nFROM base\nENV AIRFLOW_HOME /srv", "2.8.1 /srv []"},
		{"docker-compose.yaml", "services:\n a:\n  image: ${NAME:-apache/airflow:3.1.0}\n  environment:\n  - _PIP_ADDITIONAL_REQUIREMENTS=${MORE:- tea}", "3.1.0  [tea]"},
		{"Dockerfile", "FROM example.com/astronomer/astro-runtime:12.1.1", "2 /usr/local/airflow []"},
		{"Dockerfile", "FROM python\nRUN pip -q install --target vendor apache-airflow==2.7.1 && pip install -i https://example.com private", "2.7.1  [apache-airflow==2.7.1]"},
		{"Dockerfile", "FROM apache/airflow:2.9.0\nRUN <<END\npip install tea\nEND\nCOPY <<END a.py\nfrom a import b\nEND\nENV AIRFLOW_HOME=/srv", "2.9.0 /srv [tea]"},
		{"Dockerfile", "FROM python\nRUN pip install tea", "  []"},
	} {
		s, _ := readSetup(t, map[string]string{x.file: x.text})
		if got := fmt.Sprintf("%s %s %v", s.version, s.home, s.packages); got != x.want {
			t.Errorf("%s: got %q, want %q", x.text, got, x.want)
		}
	}
}

const composeFile = `
x-common: &common
  image: apache/airflow:2.9.2
  env_file: [.env, absent.env]
  volumes: ["${PROJECT:-.}/lib/shared:/opt/airflow/helpers:ro", "../..:/opt/airflow/outside"]
  environment: &env
    AIRFLOW__CORE__MAX_ACTIVE_RUNS_PER_DAG: 1
    AIRFLOW__CORE__FERNET_KEY: hidden
    AIRFLOW_VAR_TARGET_SCHEMA: live
    AIRFLOW_CONN_DB: hidden
    WAREHOUSE: postgres://ann:hidden@db/shop
    OPTIONS: '{"password": "hidden"}'
    REGION: ${ZONE:-eu}
    PRICE: $$1.10\n
    EMPTY: ""
    OWNER: ${USER}
    PASSED:
    CHOSEN: a
    PYTHONPATH: /opt/airflow/helpers:/opt/airflow/outside
services:
  db: {image: postgres, environment: {OTHER: a}}
  init: *common
  worker:
    <<: *common
    environment:
      <<: *env
      STAGE: ${STAGE:-production}
`

func TestAirflowSetup_takesOrNamesEachVariable(t *testing.T) {
	s, _ := readSetup(t, map[string]string{"compose.yml": composeFile, ".env": "ZONE=hidden",
		"Dockerfile":  "FROM apache/airflow:2.9.2\nENV STAGE=test DATA=\"$AIRFLOW_HOME/my data\"",
		"airflow.cfg": "[core]\n# default_timezone = utc\ndefault_timezone = Europe/Berlin\ndefault_task_retries =\nxcom_backend = airflow.models.xcom.BaseXCom"})
	notes := ""
	got, _, err := s.environment(map[string]any{"CHOSEN": "b"}, func(line string) { notes += line })
	want := map[string]string{"AIRFLOW__CORE__MAX_ACTIVE_RUNS_PER_DAG": "1", "AIRFLOW__CORE__DEFAULT_TIMEZONE": "Europe/Berlin", "AIRFLOW_VAR_TARGET_SCHEMA": "live",
		"STAGE": "production", "PRICE": `$1.10\n`, "EMPTY": "", "DATA": "/opt/airflow/my data", "PYTHONPATH": "/opt/airflow/helpers:/opt/airflow/outside"}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	for name := range strings.FieldsSeq("AIRFLOW__CORE__FERNET_KEY AIRFLOW_CONN_DB WAREHOUSE OPTIONS REGION ZONE OWNER PASSED") {
		if !strings.Contains(notes, name) || strings.Contains(notes, "hidden") {
			t.Errorf("the notes must name %s, but no value: %s", name, notes)
		}
	}
}

func TestAirflowSetup_followsDocker(t *testing.T) {
	type files = map[string]string
	const image = "FROM apache/airflow:2.9.2\n"
	worker := func(fields string) string { return "services: {worker: {image: apache/airflow, " + fields + "}}" }
	base := worker("environment: {A: base}")
	for name, x := range map[string]struct {
		files files
		want  string // the variables that are taken, and those that are withheld
	}{
		"override":        {files{"compose.yml": base, "compose.override.yml": "services: {worker: {environment: [A=own]}}"}, "map[A:own] []"},
		"another service": {files{"compose.yml": base, "compose.override.yml": "services: {airflow-web: {environment: [A=web]}}"}, "map[A:base] []"},
		"another name":    {files{"docker-compose-local.yml": base}, "map[A:base] []"},
		"extends":         {files{"compose.yml": worker("extends: {file: a/b.yml, service: worker}"), "a/b.yml": base}, "map[A:base] []"},
		"include":         {files{"compose.yml": "include: [a/b.yml]", "a/b.yml": base}, "map[A:base] []"},
		"build": {files{"compose.yml": worker("build: {context: a, dockerfile: b, target: c, args: [V=2]}"),
			"a/b": "FROM apache/airflow AS c\nARG V=1\nENV A=$V\nFROM c\nENV A=3"}, "map[A:2] []"},
		"a worker of Spark": {files{"compose.yml": "services: {a: {image: airflow}, worker: {image: spark, environment: [AIRFLOW__A__B=c]}}"}, "map[] []"},
		"operators":         {files{"Dockerfile": image + `ENV A=a&b B=~/(c) C='$d' D="e\f" E=$(g)`}, `map[A:a&b B:~/(c) C:$d D:e\f] [E]`},
		"unknown argument":  {files{"Dockerfile": image + "ARG STAGE\nENV A=/data/$STAGE B=b"}, "map[B:b] [A]"},
		"renamed password":  {files{"Dockerfile": image + "ARG PASSWORD=tea\nENV A=$PASSWORD"}, "map[] [A]"},
		"tokens":            {files{"compose.yml": worker("environment: [A=xoxb-12-a1b2c3d4e5, B=eu-west-1, DB_PSW=tea]")}, "map[B:eu-west-1] [A DB_PSW]"},
		"longer path":       {files{"compose.yml": worker("environment: ['PYTHONPATH=$PYTHONPATH:/a']")}, "map[PYTHONPATH::/a] []"},
		"mounted settings": {files{"compose.yml": worker("volumes: ['./a.cfg:/opt/airflow/airflow.cfg']"), "a.cfg": "[shop]\nstage = live\ntoken = a"},
			"map[AIRFLOW__SHOP__STAGE:live] [AIRFLOW__SHOP__TOKEN]"},
	} {
		s, _ := readSetup(t, x.files)
		taken, withheld, err := s.environment(nil, func(string) {})
		if got := fmt.Sprint(taken, withheld); err != nil || got != x.want {
			t.Errorf("%s: got %s, %v, want %s", name, got, err, x.want)
		}
	}
}

func TestDAGProject_leavesOutAndNamesItsSetup(t *testing.T) {
	dir := projecttest.Write(t, map[string]string{"dags/a.py": dag, "config/airflow.cfg": "", "live.env": "", "Dockerfile": "", "compose.prod.yml": "",
		"compose.yml": "services: {airflow: {env_file: [live.env, absent.env], volumes: ['./dags:/opt/airflow/dags', '/srv/in:/inbox']}}"})
	notes := ""
	note := func(line string) { notes += line }
	s, err := readAirflowSetup([]string{dir}, note)
	p, _ := findDAGs(t, dir)
	p.removeSetup(&s)
	p.noteVolumes(&s, note)
	if err != nil || len(p.files) != 1 {
		t.Errorf("got %v, %v", p.files, err)
	}
	for _, want := range []string{"absent.env", "compose.prod.yml", ": /inbox."} {
		if !strings.Contains(notes, want) {
			t.Errorf("the notes lack %s: %s", want, notes)
		}
	}
}

func TestAirflowSetup_refusesPickledXComs(t *testing.T) {
	const name = "AIRFLOW__CORE__ENABLE_XCOM_PICKLING"
	s, _ := readSetup(t, map[string]string{"compose.yml": "services: {a: {environment: {" + name + ": true}}}"})
	if err := s.checkSettings(nil); err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("got %v", err)
	}
	if err := s.checkSettings(map[string]any{name: ""}); err != nil {
		t.Errorf("after following the advice: %v", err)
	}
}

func TestDAGProject_addsItsOwnFoldersOnPythonPath(t *testing.T) {
	s, dir := readSetup(t, map[string]string{"compose.yml": composeFile, "dags/a.py": dag, "lib/shared/load.py": ""})
	p, _ := findDAGs(t, filepath.Join(dir, "dags"))
	err := p.addImportPath(t.Context(), &s, dir, func(string) {})
	if got := strings.Join(slices.Sorted(maps.Keys(p.files)), " "); err != nil || got != "dags/a.py helpers/load.py" {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestDAGCode_imagePinsPandas(t *testing.T) {
	for _, x := range []struct{ release, lines, override, limit, named string }{
		{"2.9.2", "pandas", "", "pandas<3", ": numpy, requests."},
		{"3.3.0", "pandas>=1.5,<4|requests>=2|numpy==2.5", "", "pandas<3", ": requests."},
		{"2.5.1", "pandas", "", "pandas<2", "using pandas<2, as in the image of Airflow 2.5.1"},
		{"2.5.1", "pandas", "pandas==2.3.3", "", ": requests."},
		{"2.5.1", "pandas == 2.1", "", "", ": requests."},
		{"2.9.2", "pandas > 3", "", "", ": requests."},
		{"3.3", "pandas", "", "pandas<4", ": numpy, requests."},
		{"2", "awswrangler", "", "pandas<3", ": requests."},
		{"", "pandas", "", "pandas<3", "using pandas<3"},
	} {
		req, notes := pydeps.Requirements{Lines: strings.Split(x.lines, "|")}, ""
		code := &dagCode{imported: map[string]bool{"pandas": true, "requests": true}}
		code.pinImage(&req, x.release, strings.Fields(x.override), func(line string) { notes += line })
		if strings.Join(req.Limits, " ") != x.limit || !strings.Contains(notes, x.named) {
			t.Errorf("%+v: got %q and the notes %q", x, req.Limits, notes)
		}
	}
}

func FuzzContainer(f *testing.F) {
	f.Add(composeFile)
	f.Add("ARG A=1\nFROM b:${A:=2} AS c\nENV D=${A:0:1} E=$(f)\nRUN pip install <(g) ~/h")
	file := filepath.Join(f.TempDir(), "compose.yml")
	f.Fuzz(func(t *testing.T, text string) {
		parseDockerfile([]byte(text), nil, "")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, _, _ = readCompose(file)
		interpolate(text, nil)
	})
}

func TestDAGCode_fitLeavesOutUnusedPackagesFirst(t *testing.T) {
	all := map[string]string{}
	var packages [][]string
	for name, x := range map[string]struct {
		needs string
		size  int64
	}{"used": {"needed", 1}, "needed": {"unused; extra == 'a'", source.MaxUnpacked / 2}, "unused": {"", source.MaxUnpacked / 3}, "small": {"", 1}} {
		dir := projecttest.Write(t, map[string]string{"code": "", "METADATA": "Requires-Dist: " + x.needs})
		if err := os.Truncate(filepath.Join(dir, "code"), x.size); err != nil {
			t.Fatal(err)
		}
		names := []string{fileset.SitePackages + name + "/__init__.py", fileset.SitePackages + name + "-1.dist-info/METADATA"}
		all[names[0]], all[names[1]] = filepath.Join(dir, "code"), filepath.Join(dir, "METADATA")
		packages = append(packages, names)
	}
	note := ""
	(&dagCode{imported: map[string]bool{"used": true}}).fit(all, packages, func(line string) { note = line })
	if len(all) != 6 || !strings.Contains(note, "left out: unused.") {
		t.Errorf("%d files are left: %s", len(all), note)
	}
	if err := os.Truncate(all[fileset.SitePackages+"needed/__init__.py"], source.MaxUnpacked); err != nil {
		t.Fatal(err)
	}
	(&dagCode{imported: map[string]bool{"used": true}}).fit(all, packages, func(line string) { note = line })
	if !strings.Contains(note, "left out: needed.") {
		t.Errorf("small packages are left out in vain: %s", note)
	}
}

func TestMayBeCredential_tellsLoginsFromAddresses(t *testing.T) {
	for value, want := range map[string]bool{"bob:hunter2": true, "redis:6379": false, "s3://bucket": false, "12:30:00": false} {
		if got := mayBeCredential("TARGET", value); got != want {
			t.Errorf("%s: got %t", value, got)
		}
	}
}

func TestDAGProject_guardsVolumesThatCanHaveFiles(t *testing.T) {
	home := projecttest.Write(t, map[string]string{"scratch/.gitkeep": "", "ignored/a.csv": ""})
	mounts := map[string]string{"/scratch": filepath.Join(home, "scratch"), "/ignored": filepath.Join(home, "ignored"), "/outside": "/srv/in"}
	p := dagProject{home: home}
	if got := strings.Join(p.noteVolumes(&airflowSetup{mounts: mounts}, func(string) {}), " "); got != "/ignored /outside" {
		t.Errorf("got %s", got)
	}
}
