package airflow

import (
	"cmp"
	"context"
	"maps"
	"path"
	"path/filepath"
	"slices"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
	"github.com/windrow-dev/windrow/runtime/source"
)

// Entry is the entry of an archive with Airflow's DAG files. The SDK imports those that
// Airflow would import, and the files that use the SDK.
const Entry = "windrow.airflow"

// Plan says what the archive of a DAG project consists of. The caller installs its requirements.
type Plan struct {
	// Files has the paths of the user's files, by their names in the archive.
	Files map[string]string
	// Root is the folder whose [tool.windrow] applies, and Override is the setting of that name.
	Root     string
	Override []string
	// Requirements includes the packages that the code takes from Airflow's image.
	Requirements pydeps.Requirements
	// Layout and Env are for the manifest.
	Layout *source.Airflow
	Env    map[string]string

	code *dagCode
}

// Fit deletes installed packages from the files of an archive until they are within its limits. packages has the names of each one's files.
func (p *Plan) Fit(files map[string]string, packages [][]string, note func(string)) {
	p.code.fit(files, packages, note)
}

// IsImportedBy reports whether a Python file imports Airflow.
func IsImportedBy(file string) bool { return fileset.PythonMatches(file, usesAirflow) }

// FirstImporter returns the name of the first file that imports Airflow, or "".
func FirstImporter(files map[string]string) string {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if fileset.PythonMatches(files[name], usesAirflow) {
			return name
		}
	}
	return ""
}

// PlanFolder plans the archive of a folder that is a DAG folder or contains one. c has its files.
func PlanFolder(ctx context.Context, dir string, c *fileset.Collector, note func(string)) (*Plan, error) {
	p, err := findDAGProject(ctx, dir, c, note)
	if err != nil {
		return nil, err
	}
	places := []string{dir, p.dags} // where its settings can be, the most likely first
	for at, top := p.dags, fileset.RepositoryOf(p.home); at != top; {
		at = filepath.Dir(at)
		places = append(places, at)
	}
	root := places[max(0, slices.IndexFunc(places, func(at string) bool { return fileset.Exists(at, pydeps.PyprojectFile) }))]
	if i := slices.IndexFunc(places, pydeps.HasSettings); i >= 0 {
		root = places[i]
	}
	req, err := dagRequirements(ctx, root, places)
	if err != nil {
		return nil, err
	}
	p.settings, _ = pydeps.ReadPyproject(root) // dagRequirements has read it
	return p.plan(ctx, req, root, places, note)
}

// PlanFile plans the archive of some files in a folder, of which only the one with a name is imported.
func PlanFile(ctx context.Context, dir, name string, files map[string]string, req pydeps.Requirements, note func(string)) (*Plan, error) {
	p := newDAGProject(dir)
	p.settings, _ = pydeps.ReadPyproject(dir) // the caller reports the error
	for name, file := range files {
		p.files[path.Join(DAGFolder, name)] = file
	}
	plan, err := p.plan(ctx, req, dir, []string{dir}, note)
	if err == nil {
		plan.Layout.File = path.Join(DAGFolder, name)
	}
	return plan, err
}

// plan adds the requirements and the environment. places lists the folders that can describe the project's installation of Airflow.
func (p *dagProject) plan(ctx context.Context, req pydeps.Requirements, root string, places []string, note func(string)) (*Plan, error) {
	setup, err := readAirflowSetup(places, note)
	if err != nil {
		return nil, err
	}
	env, withheld, err := setup.environment(p.settings.Tool.Windrow.Env, note)
	if err != nil {
		return nil, err
	}
	if err := p.addImportPath(ctx, &setup, fileset.RepositoryOf(slices.Min(places)), note); err != nil {
		return nil, err
	}
	p.removeSetup(&setup)
	volumes := p.noteVolumes(&setup, note)
	version := cmp.Or(requiredAirflow(req), setup.version)
	if chosen, ok := p.settings.Tool.Windrow.Env["AIRFLOW_VERSION"]; ok {
		version = pydeps.EnvText(chosen)
	}
	if p.settings.Tool.Windrow.Requirements == "" { // otherwise, the user has chosen the packages
		for _, line := range setup.packages {
			req.Add(line)
		}
	}
	layout := &source.Airflow{Folder: p.folder, Homes: p.homes(setup.home), Withheld: withheld, Volumes: volumes}
	code := p.code()
	noteProviderPins(req, note)
	req = code.complete(code.thaw(req, note))
	override := p.settings.Tool.Windrow.Override
	code.pinImage(&req, version, override, note)
	if version != "" {
		env["AIRFLOW_VERSION"] = version
	}
	return &Plan{Files: p.files, Root: root, Override: override, Requirements: req, Layout: layout, Env: env, code: code}, nil
}
