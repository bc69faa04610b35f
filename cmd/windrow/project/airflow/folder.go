package airflow

import (
	"cmp"
	"context"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

const (
	// airflowIgnore lists files that have no DAGs in use. Other files can still import them.
	airflowIgnore = ".airflowignore"
	// DAGFolder is the name of the DAG folder in AIRFLOW_HOME.
	DAGFolder = "dags"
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
	settings pydeps.Pyproject
}

// findDAGProject returns the files that belong to the DAG folder in dir, or to dir itself.
func findDAGProject(ctx context.Context, dir string, c *fileset.Collector, note func(string)) (*dagProject, error) {
	p := newDAGProject(filepath.Join(dir, findDAGFolder(c.Files)))
	if userHome, _ := os.UserHomeDir(); isDAGsName(p.dags) && (p.dags != dir || filepath.Dir(dir) != userHome && !fileset.Exists(dir, ".git")) {
		p.home = filepath.Dir(p.dags)
	}
	addOmittedDAGFiles(c, p.dags, note)
	p.add(c.Files)
	p.addPlaceholders(c)
	if p.dags == dir && p.home != dir {
		if err := p.addNeighbors(ctx, note); err != nil {
			return nil, err
		}
	}
	p.nestInPackage()
	return p, fileset.CheckLinks(p.home, dir, p.files)
}

func newDAGProject(dags string) *dagProject {
	return &dagProject{dags: dags, home: dags, folder: DAGFolder, files: map[string]string{}, texts: map[string][]byte{}}
}

// removeSetup keeps the files that describe the installation out of the upload, unless the user includes them. They contain its credentials.
func (p *dagProject) removeSetup(setup *airflowSetup) {
	include := fileset.NewPatterns(p.settings.Tool.Windrow.Include)
	maps.DeleteFunc(p.files, func(name, file string) bool {
		isState := filepath.Dir(file) == p.home && slices.Contains(airflowState, filepath.Base(file))
		return (isState || slices.Contains(setup.files, file)) && !include.Match(name)
	})
}

// noteVolumes names the volumes whose files tasks will not find. It returns those that can have files
// from elsewhere, which are all except empty folders of the project.
func (p *dagProject) noteVolumes(setup *airflowSetup, note func(string)) (withFiles []string) {
	home := cmp.Or(setup.home, airflowHomes[0])
	var missing []string
	for _, place := range slices.Sorted(maps.Keys(setup.mounts)) {
		name := strings.TrimPrefix(place, home+"/")
		isUploaded := place == home || p.files[name] != "" || fileset.HasFolder(p.files, name)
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
		if place == home || fileset.HasFolder(p.files, name) {
			continue
		}
		dir := cmp.Or(setup.mounted(place), filepath.Join(p.home, filepath.FromSlash(name)))
		if !isInHome || !fileset.IsVisibleIn(top, dir) || !fileset.Exists(dir, ".") {
			note("PYTHONPATH has " + place + ", but the upload has no such folder: move its modules into plugins/")
			continue
		}
		c, err := fileset.Collect(ctx, dir, fileset.Selection{Exclude: fileset.NewPatterns(p.settings.Tool.Windrow.Exclude)})
		if err == nil {
			err = fileset.CheckLinks(top, top, c.Files)
		}
		if err != nil {
			return err
		}
		for inner, file := range c.Files {
			p.files[path.Join(name, inner)] = file
		}
		note("also uploading " + dir + ", which is on PYTHONPATH")
	}
	return nil
}

func isDAGsName(dir string) bool {
	return strings.HasPrefix(strings.ToLower(filepath.Base(dir)), DAGFolder)
}

// findDAGFolder returns the name of the folder called dags among the files of a project, or "" if they are those of a DAG folder.
// At the top, it is the DAG folder unless a file beside it has a DAG. Deeper down, it must have all DAGs.
func findDAGFolder(files map[string]string) string {
	folders := map[string]bool{}
	for name, file := range files {
		i := strings.Index("/"+name, "/"+DAGFolder+"/")
		switch {
		case i >= 0 && fileset.PythonMatches(file, usesAirflow):
			folders[name[:i]+DAGFolder] = true
		case i < 0 && fileset.PythonMatches(file, createsDAG) && !strings.Contains(name, "/"):
			return ""
		case i < 0 && fileset.PythonMatches(file, createsDAG) && !strings.Contains("/"+name, "/plugins/"):
			folders[""] = true
		}
	}
	switch list := slices.Collect(maps.Keys(folders)); {
	case folders[DAGFolder]:
		return DAGFolder
	case len(list) == 1:
		return filepath.FromSlash(list[0])
	}
	return ""
}

// add adds those files that are in the home.
func (p *dagProject) add(files map[string]string) {
	for _, file := range files {
		if name, ok := fileset.Below(p.dags, file); ok {
			p.files[path.Join(DAGFolder, filepath.ToSlash(name))] = file
		} else if name, ok := fileset.Below(p.home, file); ok {
			if top, _, _ := strings.Cut(filepath.ToSlash(name), "/"); top != DAGFolder && !slices.Contains(airflowState, top) {
				p.files[filepath.ToSlash(name)] = file
			}
		}
	}
}

// addPlaceholders adds the hidden files with which Git keeps empty folders, so that tasks can write to these.
func (p *dagProject) addPlaceholders(c *fileset.Collector) {
	for name, file := range c.Omitted {
		if slices.Contains([]string{".gitkeep", ".keep", ".gitignore"}, path.Base(name)) && strings.Contains(name, "/") && !c.Excludes(name) {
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
	settings, err := pydeps.ReadPyproject(p.home)
	if err != nil {
		return err
	}
	c := fileset.NewCollector(ctx, p.home, settings.Selection())
	isProject := fileset.Exists(fileset.RepositoryOf(p.home), ".git") || len(setupFiles(p.home)) > 0 ||
		fileset.Exists(p.home, pydeps.PyprojectFile) || fileset.Exists(p.home, "requirements.txt")
	var added []string
	for before := -1; before < len(added); {
		before = len(added)
		code := p.code()
		for _, e := range entries {
			name, file := e.Name(), filepath.Join(p.home, e.Name())
			isNeeded := slices.Contains(besideDAGs, name) || isProject && (c.Include.Match(name) || code.imports(strings.TrimSuffix(name, ".py")) || p.names(name))
			isPacked := slices.Contains(added, name) || file == p.dags || name == DAGFolder
			if !isNeeded || isPacked {
				continue
			}
			isLocalState := slices.Contains(airflowState, name) || fileset.IsUnneeded(name, e.IsDir()) || fileset.Exists(file, "pyvenv.cfg")
			if isLocalState || c.Ignored[file] || c.Excludes(name) {
				continue
			}
			if !e.IsDir() {
				c.Files[name] = file
			} else if err := c.Add(file, name+"/"); err != nil {
				return err
			}
			added = append(added, name)
		}
		p.add(c.Files)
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
		from, to = DAGFolder+"/", DAGFolder+"/"+to
	} else {
		p.folder = to + DAGFolder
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

// quotedFile matches a text in quotes that can be the name of a file.
var quotedFile = regexp.MustCompile(`["']([\w][\w./-]*\.\w+)["']`)

// AddNamedFiles adds the files that a DAG file names, such as "sql/sales.sql". Airflow has the
// whole folder.
func AddNamedFiles(files map[string]string, dir string, text []byte) {
	for _, match := range quotedFile.FindAllSubmatch(text, -1) {
		name := path.Clean(string(match[1]))
		file := filepath.Join(dir, filepath.FromSlash(name))
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && filepath.IsLocal(name) && files[name] == "" {
			files[name] = file
		}
	}
}

// addOmittedDAGFiles adds what a DAG folder needs of the files that collect has omitted: ignore
// files, and DAG files that only have the name of a test. Airflow would also load the others,
// so note receives a line about them.
func addOmittedDAGFiles(c *fileset.Collector, dags string, note func(string)) {
	var left []string
	for _, name := range slices.Sorted(maps.Keys(c.Omitted)) {
		file := c.Omitted[name]
		if _, inside := fileset.Below(dags, file); !inside || c.Excludes(name) {
			continue
		}
		if path.Base(name) == airflowIgnore || fileset.IsTest(name) && !c.Ignored[file] && !fileset.PythonMatches(file, usesTestFramework) {
			c.Files[name] = file
			continue
		}
		// What cannot be read has no DAGs for Airflow either.
		_ = filepath.WalkDir(file, func(inner string, e fs.DirEntry, err error) error {
			switch {
			case err == nil && e.IsDir() && (e.Name() == ".git" || e.Name() == "node_modules" || fileset.Exists(inner, "pyvenv.cfg")):
				return filepath.SkipDir
			case fileset.PythonMatches(inner, usesAirflow):
				left = append(left, name+filepath.ToSlash(strings.TrimPrefix(inner, file)))
			}
			return nil
		})
	}
	if len(left) > 0 {
		note("these files import Airflow, but are not uploaded because they are tests, hidden, or ignored by Git: " + fileset.Summarize(left, 5))
	}
}
