package airflow

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
)

// dagCode is what the text of a DAG project says about its packages. It only adds packages: a missing one is an error of the import.
type dagCode struct {
	imported map[string]bool // modules with their parents, and the names that are imported from them, such as "a.b.Name"
	local    map[string]bool // names under which the project's own modules can be imported
	texts    [][]byte
}

// importStatement matches an import: the module after from, and the names.
var importStatement = regexp.MustCompile(`(?m)^[ \t]*(?:from[ \t]+([\w.]+)[ \t]+)?import[ \t]+(\([^)]*\)|[\w., \t]+)`)

// code reads the project's Python files.
func (p *dagProject) code() *dagCode {
	c := &dagCode{imported: map[string]bool{}, local: map[string]bool{}}
	for _, name := range slices.Sorted(maps.Keys(p.files)) {
		file := p.files[name]
		if path.Ext(name) != ".py" || strings.HasPrefix(name, fileset.SitePackages) {
			continue
		}
		for _, folder := range []string{"", p.folder + "/", "plugins/"} {
			if rest, ok := strings.CutPrefix(name, folder); ok {
				top, _, _ := strings.Cut(strings.TrimSuffix(rest, ".py"), "/")
				c.local[top] = true
			}
		}
		if p.texts[file] == nil {
			p.texts[file], _ = fileset.ReadSmall(file) // packing reports the error
		}
		c.texts = append(c.texts, p.texts[file])
		for _, m := range importStatement.FindAllSubmatch(p.texts[file], -1) {
			for item := range strings.SplitSeq(strings.Trim(string(m[2]), "()"), ",") {
				item, _, _ = strings.Cut(strings.TrimSpace(item), " ") // name as other
				for full := strings.TrimPrefix(string(m[1])+"."+item, "."); full != ""; full = full[:max(0, strings.LastIndexByte(full, '.'))] {
					c.imported[full] = true
				}
			}
		}
	}
	return c
}

func (c *dagCode) imports(module string) bool { return c.imported[module] }

// comesWithAirflow lists modules that Airflow's image has, so that projects do not list their packages.
var comesWithAirflow = strings.Fields(`aiohttp attr attrs boto3 botocore bs4 cachetools certifi chardet click cryptography dateutil dill docker dotenv
	fastapi flask fsspec google.auth google.cloud.bigquery google.cloud.storage google.oauth2 googleapiclient httpx httpx2 jmespath jsonpath_ng
	jsonschema jwt kubernetes lxml markdown markupsafe more_itertools mysql.connector numpy packaging pandas paramiko psutil psycopg psycopg2 pyarrow
	pydantic pymysql pytz redis requests requests_oauthlib rich six slack_sdk slugify sqlalchemy sqlparse structlog tabulate tenacity
	typing_extensions urllib3 werkzeug yaml`)

// providerPrefix starts the names of Airflow's providers.
const providerPrefix = "apache-airflow-providers-"

// providerModule matches the part of a module's name that names its provider.
var providerModule = regexp.MustCompile(`^airflow\.providers\.((?:apache|atlassian|cncf|common|dbt|microsoft)\.\w+|\w+)\.`)

// oldProviders maps parts of the names that modules had before there were providers to those.
var oldProviders = map[string]string{
	"postgres": "postgres", "mysql": "mysql", "mssql": "microsoft-mssql", "sqlite": "sqlite", "sql": "common-sql", "dbapi": "common-sql",
	"check": "common-sql", "generic": "common-sql", "http": "http", "email": "smtp", "slack": "slack", "s3": "amazon", "aws": "amazon",
	"docker": "docker", "kubernetes": "cncf-kubernetes", "ssh": "ssh", "sftp": "sftp", "ftp": "ftp", "redis": "redis", "mongo": "mongo",
}

// providerNeeds lists what providers need beside their own dependencies. The operators for SQL choose a hook when they run.
var providerNeeds = map[string][]string{
	"common-sql":      {providerPrefix + "postgres", providerPrefix + "mysql"},
	"amazon":          {"python-slugify"},
	"cncf-kubernetes": {"python-slugify", "pyyaml"},
	"postgres":        {"psycopg2", "sqlalchemy"},
	"mysql":           {"pymysql", "sqlalchemy"},
}

var (
	// oldModule matches the last part of such a name.
	oldModule = regexp.MustCompile(`^airflow\.(?:contrib\.)?(?:operators|hooks|sensors|utils)\.(\w+)$`)
	// usesDataFrames matches the methods of hooks that need pandas.
	usesDataFrames = regexp.MustCompile(`\.get_(?:pandas_)?df\w*\(|\bSqlToS3Operator\b`)
	// virtualenvPackages matches the packages of a function with an environment of its own, and quoted each of them.
	virtualenvPackages = regexp.MustCompile(`\brequirements\s*=\s*\[([^\]]*)\]`)
	quoted             = regexp.MustCompile(`["']([A-Za-z0-9][^"']*)["']`)
)

// providers returns the names of the providers that the code imports, without their prefix.
func (c *dagCode) providers() (names []string) {
	for _, module := range slices.Sorted(maps.Keys(c.imported)) {
		if m := providerModule.FindStringSubmatch(module); m != nil && !slices.Contains([]string{"apache", "atlassian", "cncf", "common", "dbt", "microsoft"}, m[1]) {
			names = append(names, wheel.NormalName(m[1]))
		} else if m := oldModule.FindStringSubmatch(module); m != nil {
			for word := range strings.SplitSeq(strings.ToLower(m[1]), "_") {
				if name := oldProviders[word]; name != "" {
					names = append(names, name)
				}
			}
		}
	}
	return names
}

// fromImage returns the packages of Airflow's image that the code imports.
func (c *dagCode) fromImage() (names []string) {
	for _, module := range comesWithAirflow {
		if c.imports(module) && !c.local[module] {
			names = append(names, wheel.NormalName(pydeps.PackageOf(module)))
		}
	}
	return names
}

// complete returns requirements without Airflow itself, and with the packages that the code needs and Airflow's image has.
func (c *dagCode) complete(listed pydeps.Requirements) pydeps.Requirements {
	req := listed.WithoutHashes()
	req.From, req.Partial = cmp.Or(req.From, "the DAG files"), true
	req.AllowMorePackages() // current providers need other packages
	providers := c.providers()
	for _, line := range req.Lines {
		if name, ok := strings.CutPrefix(pydeps.NameOf(line), providerPrefix); ok && !slices.Contains(serverProviders, name) {
			providers = append(providers, name)
		}
	}
	req.Lines, req.Limits = slices.DeleteFunc(req.Lines, isAirflow), slices.DeleteFunc(req.Limits, isAirflow)
	for _, name := range c.fromImage() {
		req.Add(name)
	}
	for _, text := range c.texts {
		if usesDataFrames.Match(text) {
			req.Add("pandas")
		}
		for _, list := range virtualenvPackages.FindAllSubmatch(text, -1) {
			for _, line := range quoted.FindAllStringSubmatch(string(list[1]), -1) {
				if plainRequirement.MatchString(line[1]) && !isAirflow(line[1]) {
					req.Add(line[1])
				}
			}
		}
	}
	for _, name := range providers {
		addProvider(&req, providerPrefix+name)
	}
	return withProviders(req)
}

// serverPackage matches the packages that only Airflow's own processes use.
var serverPackage = regexp.MustCompile(`^(?:alembic|apispec|cadwyn|celery|clickclick|configupdater|connexion|flask|flower|google-re2|` +
	`googleapis-common-protos|grpcio|gunicorn|libcst|marshmallow|msgspec|opentelemetry|psutil|python-daemon|python-nvd3|setproctitle|` +
	`sqlalchemy-(?:jsonfield|utils)|time-machine|uvicorn|uvloop|wtforms)(?:-|$)`)

// thaw shortens the output of pip freeze in an installation of Airflow, whose pins conflict with current providers one after another.
// Packages that the code does not import lose their pins, and those of Airflow's processes are removed. Other lists stay as they are.
func (c *dagCode) thaw(listed pydeps.Requirements, note func(string)) pydeps.Requirements {
	has := func(name string) bool {
		return slices.ContainsFunc(listed.Lines, func(line string) bool { return pydeps.NameOf(line) == name })
	}
	if !has("apache-airflow") || !has("alembic") || !has("croniter") {
		return listed
	}
	used := map[string]bool{}
	for module := range c.imported {
		used[wheel.NormalName(pydeps.PackageOf(module))] = true
	}
	req := listed.WithoutHashes()
	req.Lines = slices.DeleteFunc(req.Lines, func(line string) bool {
		return serverPackage.MatchString(pydeps.NameOf(line)) && !used[pydeps.NameOf(line)]
	})
	for _, line := range slices.Clone(req.Lines) {
		if !used[pydeps.NameOf(line)] && !isAirflow(line) {
			req.Unpin(pydeps.NameOf(line))
		}
	}
	note(req.From + " lists a whole installation of Airflow, so only numpy, pandas and the packages that your files import keep their versions")
	return req
}

// serverProviders lists providers that only Airflow's own processes use.
var serverProviders = []string{"celery", "edge3", "fab", "git", "keycloak", "openlineage"}

func addProvider(r *pydeps.Requirements, line string) {
	r.Add(line)
	for _, other := range providerNeeds[strings.TrimPrefix(line, providerPrefix)] {
		addProvider(r, other)
	}
}

// fit removes packages until all files are within the limits of an archive: first those that no import leads to, and the largest first.
func (c *dagCode) fit(all map[string]string, packages [][]string, note func(string)) {
	const maxSize, maxFiles = source.MaxUnpacked * 3 / 4, source.MaxFiles // larger files would exceed source.MaxCompressed
	var size int64
	for _, file := range all {
		size += fileset.SizeOf(file)
	}
	if size <= maxSize && len(all) <= maxFiles {
		return
	}
	var candidates []*sitePackage
	count := len(all)
	for _, p := range c.byNeed(all, packages) {
		if size > maxSize || count > maxFiles {
			size, count, candidates = size-p.size, count-len(p.files), append(candidates, p)
		}
	}
	var removed []string
	for _, p := range slices.Backward(candidates) {
		if size+p.size <= maxSize && count+len(p.files) <= maxFiles { // a larger one has made room for it
			size, count = size+p.size, count+len(p.files)
			continue
		}
		for _, name := range p.files {
			if !pydeps.IsLibrary(name) || !strings.HasPrefix(path.Base(name), "lib") { // other packages can share it
				delete(all, name)
			}
		}
		removed = slices.Insert(removed, 0, p.name)
	}
	note("the packages exceed the limits of a module, so these are left out: " + strings.Join(removed, ", ") + ". Files and tasks that import them fail")
}

// sitePackage is an installed package.
type sitePackage struct {
	name  string
	files []string // names in the archive
	size  int64
	needs []string
	need  int // 1 if an import leads to it
}

// byNeed returns the installed packages in the order in which they can be left out.
func (c *dagCode) byNeed(all map[string]string, packages [][]string) []*sitePackage {
	byName := map[string]*sitePackage{}
	var waiting []string
	for _, files := range packages {
		p, isImported := &sitePackage{files: files}, false
		for _, name := range files {
			p.size += fileset.SizeOf(all[name])
			inner := strings.TrimPrefix(name, fileset.SitePackages)
			if info, ok := strings.CutSuffix(inner, ".dist-info/METADATA"); ok && !strings.Contains(info, "/") {
				metadata, _ := fileset.ReadSmall(all[name]) // packing reports the error
				info, _, _ = strings.Cut(info, "-")
				p.name, p.needs = wheel.NormalName(info), pydeps.RequiredBy(metadata)
			}
			module := strings.TrimSuffix(strings.TrimSuffix(inner, ".py"), "/__init__")
			isImported = isImported || c.imports(strings.ReplaceAll(module, "/", "."))
		}
		if p.name == "" { // it has no files of its own
			continue
		}
		byName[p.name] = p
		if isImported || p.name == "psycopg-c" || strings.HasPrefix(p.name, providerPrefix) {
			waiting = append(waiting, p.name)
		}
	}
	waiting = append(waiting, airflowNeeds...)
	for ; len(waiting) > 0; waiting = waiting[1:] {
		if p := byName[pydeps.SourceName(waiting[0])]; p != nil && p.need == 0 {
			p.need, waiting = 1, slices.Concat(waiting, p.needs, providerNeeds[strings.TrimPrefix(p.name, providerPrefix)])
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b *sitePackage) int {
		return cmp.Or(cmp.Compare(a.need, b.need), cmp.Compare(b.size, a.size), cmp.Compare(a.name, b.name))
	})
}
