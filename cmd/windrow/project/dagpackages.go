package project

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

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
		if path.Ext(name) != ".py" || strings.HasPrefix(name, sitePackages) {
			continue
		}
		for _, folder := range []string{"", p.folder + "/", "plugins/"} {
			if rest, ok := strings.CutPrefix(name, folder); ok {
				top, _, _ := strings.Cut(strings.TrimSuffix(rest, ".py"), "/")
				c.local[top] = true
			}
		}
		if p.texts[file] == nil {
			p.texts[file], _ = readSmall(file) // packing reports the error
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

// comesWithAirflow lists modules that Airflow's image has, so that projects do not list their packages. packageNames has the
// packages with another name.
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
			names = append(names, wheel.NormalName(cmp.Or(packageNames[module], module)))
		}
	}
	return names
}

// complete returns requirements without Airflow itself, and with the packages that the code needs and Airflow's image has.
func (c *dagCode) complete(listed requirements) requirements {
	req := listed.withoutHashes()
	req.from, req.partial = cmp.Or(req.from, "the DAG files"), true
	req.lock = min(req.lock, lockedVersions) // current providers need other packages
	isAirflow := func(line string) bool {
		return strings.HasPrefix(nameOf(line), "apache-airflow") && nameOf(line) != "apache-airflow-client"
	}
	providers := c.providers()
	for _, line := range req.lines {
		if name, ok := strings.CutPrefix(nameOf(line), providerPrefix); ok && !slices.Contains(serverProviders, name) {
			providers = append(providers, name)
		}
	}
	req.lines, req.limits = slices.DeleteFunc(req.lines, isAirflow), slices.DeleteFunc(req.limits, isAirflow)
	for _, name := range c.fromImage() {
		req.add(name)
	}
	for _, text := range c.texts {
		if usesDataFrames.Match(text) {
			req.add("pandas")
		}
		for _, list := range virtualenvPackages.FindAllSubmatch(text, -1) {
			for _, line := range quoted.FindAllStringSubmatch(string(list[1]), -1) {
				if plainRequirement.MatchString(line[1]) && !isAirflow(line[1]) {
					req.add(line[1])
				}
			}
		}
	}
	for _, name := range providers {
		req.addProvider(providerPrefix + name)
	}
	return withProviders(req)
}

// serverPackage matches the packages that only Airflow's own processes use.
var serverPackage = regexp.MustCompile(`^(?:alembic|apispec|cadwyn|celery|clickclick|configupdater|connexion|flask|flower|google-re2|` +
	`googleapis-common-protos|grpcio|gunicorn|libcst|marshmallow|msgspec|opentelemetry|psutil|python-daemon|python-nvd3|setproctitle|` +
	`sqlalchemy-(?:jsonfield|utils)|time-machine|uvicorn|uvloop|wtforms)(?:-|$)`)

// thaw shortens the output of pip freeze in an installation of Airflow, whose pins conflict with current providers one after another.
// Packages that the code does not import lose their pins, and those of Airflow's processes are removed. Other lists stay as they are.
func (c *dagCode) thaw(listed requirements, note func(string)) requirements {
	has := func(name string) bool {
		return slices.ContainsFunc(listed.lines, func(line string) bool { return nameOf(line) == name })
	}
	if !has("apache-airflow") || !has("alembic") || !has("croniter") {
		return listed
	}
	used := map[string]bool{}
	for module := range c.imported {
		used[wheel.NormalName(cmp.Or(packageNames[module], module))] = true
	}
	req := listed.withoutHashes()
	req.lines = slices.DeleteFunc(req.lines, func(line string) bool { return serverPackage.MatchString(nameOf(line)) && !used[nameOf(line)] })
	for _, line := range slices.Clone(req.lines) {
		if !used[nameOf(line)] {
			req.unpin(nameOf(line))
		}
	}
	note(req.from + " lists a whole installation of Airflow, so only numpy, pandas and the packages that your files import keep their versions")
	return req
}

// serverProviders lists providers that only Airflow's own processes use.
var serverProviders = []string{"celery", "edge3", "fab", "git", "keycloak", "openlineage"}

// add adds a dependency, unless the user has listed its package.
func (r *requirements) add(line string) {
	if !slices.ContainsFunc(r.lines, func(other string) bool { return sourceName(nameOf(other)) == sourceName(nameOf(line)) }) {
		r.lines = append(slices.Clip(r.lines), line)
	}
}

func (r *requirements) addProvider(line string) {
	r.add(line)
	for _, other := range providerNeeds[strings.TrimPrefix(line, providerPrefix)] {
		r.addProvider(other)
	}
}

// fit removes packages until the contents are within the limits of an archive: first those that no import leads to, and the largest first.
func (c *dagCode) fit(all *contents, note func(string)) {
	const maxSize, maxFiles = source.MaxUnpacked * 3 / 4, source.MaxFiles // larger files would exceed source.MaxCompressed
	var size int64
	for _, file := range all.files {
		size += sizeOf(file)
	}
	if size <= maxSize && len(all.files) <= maxFiles {
		return
	}
	var candidates []*sitePackage
	count := len(all.files)
	for _, p := range c.byNeed(all) {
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
			if !isLibrary(name) || !strings.HasPrefix(path.Base(name), "lib") { // other packages can share it
				delete(all.files, name)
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
func (c *dagCode) byNeed(all *contents) []*sitePackage {
	byName := map[string]*sitePackage{}
	var waiting []string
	for _, files := range all.site.Packages {
		p, isImported := &sitePackage{files: files}, false
		for _, name := range files {
			p.size += sizeOf(all.files[name])
			inner := strings.TrimPrefix(name, sitePackages)
			if info, ok := strings.CutSuffix(inner, ".dist-info/METADATA"); ok && !strings.Contains(info, "/") {
				metadata, _ := readSmall(all.files[name]) // packing reports the error
				info, _, _ = strings.Cut(info, "-")
				p.name, p.needs = wheel.NormalName(info), (&distribution{metadata: optionalNeed.ReplaceAll(metadata, nil)}).needs()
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
	for _, line := range withProviders(requirements{}).lines {
		waiting = append(waiting, nameOf(line))
	}
	for ; len(waiting) > 0; waiting = waiting[1:] {
		if p := byName[sourceName(waiting[0])]; p != nil && p.need == 0 {
			p.need, waiting = 1, slices.Concat(waiting, p.needs, providerNeeds[strings.TrimPrefix(p.name, providerPrefix)])
		}
	}
	return slices.SortedFunc(maps.Values(byName), func(a, b *sitePackage) int {
		return cmp.Or(cmp.Compare(a.need, b.need), cmp.Compare(b.size, a.size), cmp.Compare(a.name, b.name))
	})
}

// optionalNeed matches a dependency of an extra in the metadata of a package.
var optionalNeed = regexp.MustCompile(`(?m)^Requires-Dist:.*\bextra *==.*`)
