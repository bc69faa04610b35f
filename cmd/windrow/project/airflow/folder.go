package airflow

import (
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

// dagProject is a DAG folder with what belongs to it. Files get the names that they have in AIRFLOW_HOME, so that imports
// and relative paths keep working. For a push of shop/dags_prod, the home is shop:
//
//	shop/dags_prod/sales.py  becomes dags/sales.py
//	shop/plugins/hooks.py    becomes plugins/hooks.py
//	shop/common/db.py        becomes common/db.py, if shop is a project (see isProjectFolder) and uploaded code imports common
//	shop/airflow.cfg         is left out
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
	if hasHomeAround(p.dags, dir) {
		p.home = filepath.Dir(p.dags)
	}
	addOmittedDAGFiles(c, p.dags, note)
	p.add(c.Files)
	p.addPlaceholders(c)
	if p.dags == dir && p.home != dir { // c has only seen the DAG folder
		if err := p.addNeighbors(ctx, note); err != nil {
			return nil, err
		}
	}
	p.nestInPackage()
	return p, fileset.CheckLinks(p.home, dir, p.files)
}

// hasHomeAround reports whether the parent of a DAG folder belongs to the project. pushed is the folder that the user has named.
func hasHomeAround(dags, pushed string) bool {
	if !isDAGsName(dags) {
		return false
	}
	if dags != pushed { // the parent is a part of the push
		return true
	}
	userHome, _ := os.UserHomeDir()
	isOwnRepository := fileset.Exists(dags, ".git")
	return filepath.Dir(dags) != userHome && !isOwnRepository
}

func newDAGProject(dags string) *dagProject {
	return &dagProject{dags: dags, home: dags, folder: DAGFolder, files: map[string]string{}, texts: map[string][]byte{}}
}

// removeSetup keeps the files that describe the installation out of the upload, unless the user includes them. They contain its credentials.
// Including cannot bring back the airflowState beside a DAG folder, because add has already left it out.
func (p *dagProject) removeSetup(setup *airflowSetup) {
	include := fileset.NewPatterns(p.settings.Tool.Windrow.Include)
	maps.DeleteFunc(p.files, func(name, file string) bool {
		isState := filepath.Dir(file) == p.home && slices.Contains(airflowState, filepath.Base(file))
		return (isState || slices.Contains(setup.files, file)) && !include.Match(name)
	})
}

func isDAGsName(dir string) bool {
	return strings.HasPrefix(strings.ToLower(filepath.Base(dir)), DAGFolder)
}

// findDAGFolder returns the name of the folder called dags among the files of a project, or "" if they are those of a DAG folder.
// At the top, it is the DAG folder unless a file beside it has a DAG. Deeper down, it must have all DAGs.
func findDAGFolder(files map[string]string) string {
	candidates := map[string]bool{}
	hasDAGsElsewhere := false
	for name, file := range files {
		if start := strings.Index("/"+name, "/"+DAGFolder+"/"); start >= 0 {
			if fileset.PythonMatches(file, usesAirflow) {
				candidates[name[:start]+DAGFolder] = true
			}
			continue
		}
		isPlugin := strings.Contains("/"+name, "/plugins/")
		if isPlugin || !fileset.PythonMatches(file, createsDAG) {
			continue
		}
		if !strings.Contains(name, "/") { // a DAG at the top
			return ""
		}
		hasDAGsElsewhere = true
	}
	if candidates[DAGFolder] {
		return DAGFolder
	}
	if names := slices.Collect(maps.Keys(candidates)); len(names) == 1 && !hasDAGsElsewhere {
		return filepath.FromSlash(names[0])
	}
	return ""
}

// add adds those files that are in the home, except the airflowState beside the DAG folder.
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
		isPlaceholder := slices.Contains([]string{".gitkeep", ".keep", ".gitignore"}, path.Base(name))
		if isPlaceholder && strings.Contains(name, "/") && !c.Excludes(name) {
			p.add(map[string]string{name: file})
		}
	}
}

// nestInPackage moves the files into a folder with the name of the home, if they import it as a package.
// With "from shop.common import db", common/db.py becomes shop/common/db.py.
func (p *dagProject) nestInPackage() {
	pkg := filepath.Base(p.home)
	code := p.code()
	importsHome := code.imports(pkg) && !code.local[pkg] && pkg != "airflow"
	if !importsHome {
		return
	}
	var oldPrefix, newPrefix string
	if p.home == p.dags { // it is a subfolder of the real DAG folder
		oldPrefix = DAGFolder + "/"
		newPrefix = oldPrefix + pkg + "/"
	} else {
		newPrefix = pkg + "/"
		p.folder = newPrefix + DAGFolder
	}
	moved := map[string]string{}
	for name, file := range p.files {
		moved[newPrefix+strings.TrimPrefix(name, oldPrefix)] = file
	}
	p.files = moved
}

// homes returns the folders in which the code expects its files. usual is the home of the project's image, or "".
func (p *dagProject) homes(usual string) (list []string) {
	if usual != "" {
		list = append(list, usual)
	}
	p.code() // fills p.texts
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
	var skipped []string
	for _, name := range slices.Sorted(maps.Keys(c.Omitted)) {
		file := c.Omitted[name]
		if _, inside := fileset.Below(dags, file); !inside || c.Excludes(name) {
			continue
		}
		onlyNamedLikeTest := fileset.IsTest(name) && !c.Ignored[file] && !fileset.PythonMatches(file, usesTestFramework)
		if path.Base(name) == airflowIgnore || onlyNamedLikeTest {
			c.Files[name] = file
			continue
		}
		// What cannot be read has no DAGs for Airflow either.
		_ = filepath.WalkDir(file, func(inner string, e fs.DirEntry, err error) error {
			switch {
			case err == nil && e.IsDir() && (e.Name() == ".git" || e.Name() == "node_modules" || fileset.Exists(inner, "pyvenv.cfg")):
				return filepath.SkipDir
			case fileset.PythonMatches(inner, usesAirflow):
				skipped = append(skipped, name+filepath.ToSlash(strings.TrimPrefix(inner, file)))
			}
			return nil
		})
	}
	if len(skipped) > 0 {
		note("these files import Airflow, but are not uploaded because they are tests, hidden, or ignored by Git: " + fileset.Summarize(skipped, 5))
	}
}
