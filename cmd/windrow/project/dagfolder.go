package project

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/runtime/source"
)

const (
	// dagFolder is the entry of an archive with Airflow's DAG files. The SDK imports those that
	// Airflow would import, and the files that use the SDK.
	dagFolder = sdkPackage + ".airflow"
	// airflowIgnore lists files that have no DAGs in use. Other files can still import them.
	airflowIgnore = ".airflowignore"
	// dagsName is the name of the DAG folder in AIRFLOW_HOME.
	dagsName = "dags"
)

var (
	// usesAirflow matches an import of Airflow.
	usesAirflow = regexp.MustCompile(`(?m)^\s*(?:from|import)\s+airflow\b`)
	// createsDAG matches the definition of a DAG.
	createsDAG = regexp.MustCompile(`\bDAG\(|@dag\b`)
	// usesTestFramework matches an import that only tests have.
	usesTestFramework = regexp.MustCompile(`(?m)^\s*(?:from|import)\s+(?:pytest|unittest)\b`)
)

// airflowHomes lists the values of AIRFLOW_HOME in the images of Airflow, of Astronomer and Amazon, of Google, and of Bitnami.
var airflowHomes = []string{"/opt/airflow", "/usr/local/airflow", "/home/airflow/gcs", "/opt/bitnami/airflow"}

// besideDAGs lists the folders beside a DAG folder that always belong to it.
var besideDAGs = []string{"plugins", "include", "config", "sql"}

// airflowState lists what a running Airflow writes to its home. Some of it contains passwords.
var airflowState = []string{"logs", "airflow.db", "airflow.cfg", "airflow_settings.yaml", "webserver_config.py", "standalone_admin_password.txt",
	"simple_auth_manager_passwords.json.generated"}

// dagProject is a DAG folder with what belongs to it.
type dagProject struct {
	dags     string            // path of the DAG folder
	home     string            // path of the folder around it, or dags if that is not a part of the project
	folder   string            // name of the DAG folder in the archive
	files    map[string]string // paths by their names in AIRFLOW_HOME
	texts    map[string][]byte // of the code, by path
	settings pyproject
}

// dagFolderContents returns a folder that is a DAG folder or contains one. c has its files.
func dagFolderContents(ctx context.Context, dir string, c *collector, o Options) (*contents, error) {
	p, err := findDAGProject(ctx, dir, c, o.note)
	if err != nil {
		return nil, err
	}
	places := []string{dir, p.dags} // where its settings can be, the most likely first
	for at, top := p.dags, repositoryOf(p.home); at != top; {
		at = filepath.Dir(at)
		places = append(places, at)
	}
	root := places[max(0, slices.IndexFunc(places, func(at string) bool { return exists(at, pyprojectFile) }))]
	if i := slices.IndexFunc(places, hasSettings); i >= 0 {
		root = places[i]
	}
	req, err := dagRequirements(ctx, root, places)
	if err != nil {
		return nil, err
	}
	p.settings, _ = readPyproject(root) // dagRequirements has read it
	o.override = p.settings.Tool.Windrow.Override
	found, err := p.contents(ctx, req, places, o)
	if err == nil {
		found.root = root
	}
	return found, err
}

// findDAGProject returns the files that belong to the DAG folder in dir, or to dir itself.
func findDAGProject(ctx context.Context, dir string, c *collector, note func(string)) (*dagProject, error) {
	p := newDAGProject(filepath.Join(dir, findDAGFolder(c.files)))
	if userHome, _ := os.UserHomeDir(); isDAGsName(p.dags) && (p.dags != dir || filepath.Dir(dir) != userHome && !exists(dir, ".git")) {
		p.home = filepath.Dir(p.dags)
	}
	addOmittedDAGFiles(c, p.dags, note)
	p.add(c.files)
	p.addPlaceholders(c)
	if p.dags == dir && p.home != dir {
		if err := p.addNeighbors(ctx, note); err != nil {
			return nil, err
		}
	}
	p.nestInPackage()
	return p, checkLinks(p.home, dir, p.files)
}

func newDAGProject(dags string) *dagProject {
	return &dagProject{dags: dags, home: dags, folder: dagsName, files: map[string]string{}, texts: map[string][]byte{}}
}

// dagFileContents returns the files of a folder, of which only one is imported.
func dagFileContents(ctx context.Context, dir, name string, files map[string]string, req requirements, o Options) (*contents, error) {
	p := newDAGProject(dir)
	p.settings, _ = readPyproject(dir) // addSettings reports the error
	for name, file := range files {
		p.files[path.Join(dagsName, name)] = file
	}
	c, err := p.contents(ctx, req, []string{dir}, o)
	if err == nil {
		c.manifest.Airflow.File = path.Join(dagsName, name)
	}
	return c, err
}

// contents adds the packages. places lists the folders that can describe the project's installation of Airflow.
func (p *dagProject) contents(ctx context.Context, req requirements, places []string, o Options) (*contents, error) {
	setup, err := readAirflowSetup(places, o.note)
	if err != nil {
		return nil, err
	}
	env, withheld, err := setup.environment(p.settings.Tool.Windrow.Env, o.note)
	if err != nil {
		return nil, err
	}
	if err := p.addImportPath(ctx, &setup, repositoryOf(slices.Min(places)), o.note); err != nil {
		return nil, err
	}
	p.removeSetup(&setup)
	volumes := p.noteVolumes(&setup, o.note)
	version := cmp.Or(requiredAirflow(req), setup.version)
	if chosen, ok := p.settings.Tool.Windrow.Env["AIRFLOW_VERSION"]; ok {
		version = envText(chosen)
	}
	if p.settings.Tool.Windrow.Requirements == "" { // otherwise, the user has chosen the packages
		for _, line := range setup.packages {
			req.add(line)
		}
	}
	layout := &source.Airflow{Folder: p.folder, Homes: p.homes(setup.home), Withheld: withheld, Volumes: volumes}
	code := p.code()
	noteProviderPins(req, o.note)
	req = code.complete(code.thaw(req, o.note))
	code.pinImage(&req, version, o)
	c, err := pythonContents(ctx, dagFolder, p.files, req, places[0], o)
	if err != nil {
		return nil, err
	}
	code.fit(c, o.note)
	c.manifest.Airflow, c.manifest.Env = layout, env
	if version != "" {
		c.manifest.Env["AIRFLOW_VERSION"] = version
	}
	return c, nil
}

func hasSettings(dir string) bool {
	p, _ := readPyproject(dir) // a broken file counts only if it is the nearest one
	return p.hasSettings
}

// removeSetup keeps the files that describe the installation out of the upload, unless the user includes them. They contain its credentials.
func (p *dagProject) removeSetup(setup *airflowSetup) {
	include := newPatterns(p.settings.Tool.Windrow.Include)
	maps.DeleteFunc(p.files, func(name, file string) bool {
		isState := filepath.Dir(file) == p.home && slices.Contains(airflowState, filepath.Base(file))
		return (isState || slices.Contains(setup.files, file)) && !include.match(name)
	})
}

// noteVolumes names the volumes whose files tasks will not find. It returns those that can have files
// from elsewhere, which are all except empty folders of the project.
func (p *dagProject) noteVolumes(setup *airflowSetup, note func(string)) (withFiles []string) {
	home := cmp.Or(setup.home, airflowHomes[0])
	var missing []string
	for _, place := range slices.Sorted(maps.Keys(setup.mounts)) {
		name := strings.TrimPrefix(place, home+"/")
		isUploaded := place == home || p.files[name] != "" || hasFolder(p.files, name)
		isUsual := slices.Contains(airflowState, name) || slices.Contains(besideDAGs, name) && setup.mounts[place] == filepath.Join(p.home, name)
		if isUploaded || isUsual {
			continue
		}
		missing = append(missing, place)
		from := setup.mounts[place]
		isScratch := place == "/tmp" || strings.HasPrefix(from, p.home+string(filepath.Separator)) && len(glob(from, "[^.]*")) == 0
		if !isScratch {
			withFiles = append(withFiles, place)
		}
	}
	if len(missing) > 0 {
		note("tasks do not get these volumes of your Airflow: " + strings.Join(missing, ", ") +
			". Move files that they read into the project, and keep results in a database or in S3")
	}
	return withFiles
}

// addImportPath adds the folders on PYTHONPATH at the places that they have in Airflow's container. They must be within top.
func (p *dagProject) addImportPath(ctx context.Context, setup *airflowSetup, top string, note func(string)) error {
	home := cmp.Or(setup.home, airflowHomes[0])
	own, _ := p.settings.Tool.Windrow.Env["PYTHONPATH"].(string)
	for place := range strings.SplitSeq(cmp.Or(own, setup.env["PYTHONPATH"].value), ":") {
		if !path.IsAbs(place) {
			place = home + "/" + place
		}
		place = path.Clean(place)
		name, isInHome := strings.CutPrefix(place, home+"/")
		if place == home || hasFolder(p.files, name) {
			continue
		}
		dir := cmp.Or(setup.mounted(place), filepath.Join(p.home, filepath.FromSlash(name)))
		if !isInHome || !isVisibleIn(top, dir) || !exists(dir, ".") {
			note("PYTHONPATH has " + place + ", but the upload has no such folder: move its modules into plugins/")
			continue
		}
		c, err := collect(ctx, dir, selection{exclude: newPatterns(p.settings.Tool.Windrow.Exclude)})
		if err == nil {
			err = checkLinks(top, top, c.files)
		}
		if err != nil {
			return err
		}
		for inner, file := range c.files {
			p.files[path.Join(name, inner)] = file
		}
		note("also uploading " + dir + ", which is on PYTHONPATH")
	}
	return nil
}

func isDAGsName(dir string) bool {
	return strings.HasPrefix(strings.ToLower(filepath.Base(dir)), dagsName)
}

// findDAGFolder returns the name of the folder called dags among the files of a project, or "" if they are those of a DAG folder.
// At the top, it is the DAG folder unless a file beside it has a DAG. Deeper down, it must have all DAGs.
func findDAGFolder(files map[string]string) string {
	folders := map[string]bool{}
	for name, file := range files {
		i := strings.Index("/"+name, "/"+dagsName+"/")
		switch {
		case i >= 0 && matches(file, usesAirflow):
			folders[name[:i]+dagsName] = true
		case i < 0 && matches(file, createsDAG) && !strings.Contains(name, "/"):
			return ""
		case i < 0 && matches(file, createsDAG) && !strings.Contains("/"+name, "/plugins/"):
			folders[""] = true
		}
	}
	switch list := slices.Collect(maps.Keys(folders)); {
	case folders[dagsName]:
		return dagsName
	case len(list) == 1:
		return filepath.FromSlash(list[0])
	}
	return ""
}

// add adds those files that are in the home.
func (p *dagProject) add(files map[string]string) {
	for _, file := range files {
		if name, ok := below(p.dags, file); ok {
			p.files[path.Join(dagsName, filepath.ToSlash(name))] = file
		} else if name, ok := below(p.home, file); ok {
			if top, _, _ := strings.Cut(filepath.ToSlash(name), "/"); top != dagsName && !slices.Contains(airflowState, top) {
				p.files[filepath.ToSlash(name)] = file
			}
		}
	}
}

// addPlaceholders adds the hidden files with which Git keeps empty folders, so that tasks can write to these.
func (p *dagProject) addPlaceholders(c *collector) {
	for name, file := range c.omitted {
		if slices.Contains([]string{".gitkeep", ".keep", ".gitignore"}, path.Base(name)) && strings.Contains(name, "/") && !c.excludes(name) {
			p.add(map[string]string{name: file})
		}
	}
}

// addNeighbors adds the folders and modules beside the DAG folder that Airflow loads, and those that the code imports or names.
func (p *dagProject) addNeighbors(ctx context.Context, note func(string)) error {
	entries, err := os.ReadDir(p.home)
	if err != nil {
		return err
	}
	settings, err := readPyproject(p.home)
	if err != nil {
		return err
	}
	c := &collector{files: map[string]string{}, omitted: map[string]string{}, folders: map[string]string{}, ignored: ignoredByGit(ctx, p.home),
		selection: selection{newPatterns(settings.Tool.Windrow.Include), newPatterns(settings.Tool.Windrow.Exclude)}}
	isProject := exists(repositoryOf(p.home), ".git") || len(setupFiles(p.home)) > 0 || exists(p.home, pyprojectFile) || exists(p.home, "requirements.txt")
	var added []string
	for before := -1; before < len(added); {
		before = len(added)
		code := p.code()
		for _, e := range entries {
			name, file := e.Name(), filepath.Join(p.home, e.Name())
			isNeeded := slices.Contains(besideDAGs, name) || isProject && (c.include.match(name) || code.imports(strings.TrimSuffix(name, ".py")) || p.names(name))
			isPacked := slices.Contains(added, name) || file == p.dags || name == dagsName
			if !isNeeded || isPacked {
				continue
			}
			isLocalState := slices.Contains(airflowState, name) || isUnneeded(name, e.IsDir()) || exists(file, "pyvenv.cfg")
			if isLocalState || c.ignored[file] || c.excludes(name) {
				continue
			}
			if !e.IsDir() {
				c.files[name] = file
			} else if err := c.add(file, name+"/"); err != nil {
				return err
			}
			added = append(added, name)
		}
		p.add(c.files)
		p.addPlaceholders(c)
	}
	if len(added) > 0 {
		note("also uploading what lies beside the DAG folder: " + strings.Join(added, ", "))
	}
	return nil
}

// names reports whether the code has a text with a path that contains a name.
func (p *dagProject) names(name string) bool {
	pattern := regexp.MustCompile(`["'/]` + regexp.QuoteMeta(name) + `["'/ ]`)
	for _, text := range p.texts {
		if strings.Contains(string(text), name) && pattern.Match(text) {
			return true
		}
	}
	return false
}

// nestInPackage moves the files into a folder with the name of the home, if they import it as a package.
func (p *dagProject) nestInPackage() {
	name, from, to := filepath.Base(p.home), "", filepath.Base(p.home)+"/"
	if code := p.code(); !code.imports(name) || code.local[name] || name == "airflow" {
		return
	}
	if p.home == p.dags { // it is a subfolder of the real DAG folder
		from, to = dagsName+"/", dagsName+"/"+to
	} else {
		p.folder = to + dagsName
	}
	moved := map[string]string{}
	for name, file := range p.files {
		moved[to+strings.TrimPrefix(name, from)] = file
	}
	p.files = moved
}

// homes returns the folders in which the code expects its files. usual is the home of the project's image, or "".
func (p *dagProject) homes(usual string) (list []string) {
	if usual != "" {
		list = append(list, usual)
	}
	p.code()
	for _, home := range airflowHomes {
		for _, text := range p.texts {
			if !slices.Contains(list, home) && strings.Contains(string(text), home) {
				list = append(list, home)
			}
		}
	}
	if list == nil {
		return airflowHomes[:1]
	}
	return list
}

// matches reports whether a Python file can be read and contains a pattern.
func matches(file string, pattern *regexp.Regexp) bool {
	if filepath.Ext(file) != ".py" {
		return false
	}
	text, err := readSmall(file)
	return err == nil && pattern.Match(text)
}

// firstAirflowFile returns the name of the first file that imports Airflow, or "".
func firstAirflowFile(files map[string]string) string {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if matches(files[name], usesAirflow) {
			return name
		}
	}
	return ""
}

// quotedFile matches a text in quotes that can be the name of a file.
var quotedFile = regexp.MustCompile(`["']([\w][\w./-]*\.\w+)["']`)

// addNamedFiles adds the files that a DAG file names, such as "sql/sales.sql". Airflow has the
// whole folder.
func addNamedFiles(files map[string]string, dir string, text []byte) {
	for _, match := range quotedFile.FindAllSubmatch(text, -1) {
		name := path.Clean(string(match[1]))
		file := filepath.Join(dir, filepath.FromSlash(name))
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && filepath.IsLocal(name) && files[name] == "" {
			files[name] = file
		}
	}
}

// checkOnlyDAGs refuses a folder that has DAG files and is also another kind of project. Either
// choice would drop tasks or start DAGs that the user does not expect.
func checkOnlyDAGs(folder, dagFile string, files map[string]string) error {
	other, entry := "", ""
	if isDjango(files) {
		other, entry = "manage.py", djangoEntry
	}
	for _, module := range usualEntries(folder) {
		if name := moduleFile(module, files); matches(files[name], usesSDK) && !matches(files[name], usesAirflow) {
			other, entry = cmp.Or(other, name), cmp.Or(entry, module)
		}
	}
	if other == "" {
		return nil
	}
	return fmt.Errorf("the folder has both Airflow's files, such as %s, and %s: choose in pyproject.toml what to load:\n"+
		"[tool.windrow]\nentry = %q  # all DAG files; or %q", dagFile, other, dagFolder, entry)
}

// addOmittedDAGFiles adds what a DAG folder needs of the files that collect has omitted: ignore
// files, and DAG files that only have the name of a test. Airflow would also load the others,
// so note receives a line about them.
func addOmittedDAGFiles(c *collector, dags string, note func(string)) {
	var left []string
	for _, name := range slices.Sorted(maps.Keys(c.omitted)) {
		file := c.omitted[name]
		if _, inside := below(dags, file); !inside || c.excludes(name) {
			continue
		}
		if path.Base(name) == airflowIgnore || isTest(name) && !c.ignored[file] && !matches(file, usesTestFramework) {
			c.files[name] = file
			continue
		}
		// What cannot be read has no DAGs for Airflow either.
		_ = filepath.WalkDir(file, func(inner string, e fs.DirEntry, err error) error {
			switch {
			case err == nil && e.IsDir() && (e.Name() == ".git" || e.Name() == "node_modules" || exists(inner, "pyvenv.cfg")):
				return filepath.SkipDir
			case matches(inner, usesAirflow):
				left = append(left, name+filepath.ToSlash(strings.TrimPrefix(inner, file)))
			}
			return nil
		})
	}
	if len(left) > 0 {
		note("these files import Airflow, but are not uploaded because they are tests, hidden, or ignored by Git: " + listed(left, 5))
	}
}
