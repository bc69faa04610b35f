package project

import (
	"cmp"
	"context"
	"fmt"

	"github.com/windrow-dev/windrow/cmd/windrow/project/airflow"
	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
)

// dagContents installs the packages of the DAG project in a folder.
func dagContents(ctx context.Context, dir string, plan *airflow.Plan, o Options) (*contents, error) {
	o.override = plan.Override
	c, err := pythonContents(ctx, airflow.Entry, plan.Files, plan.Requirements, dir, o)
	if err != nil {
		return nil, err
	}
	plan.Fit(c.files, c.site.Packages, o.note)
	c.root, c.manifest.Airflow, c.manifest.Env = plan.Root, plan.Layout, plan.Env
	return c, nil
}

// checkOnlyDAGs refuses a folder that has DAG files and is also another kind of project. Either
// choice would drop tasks or start DAGs that the user does not expect.
func checkOnlyDAGs(folder, dagFile string, files map[string]string) error {
	other, entry := "", ""
	if isDjango(files) {
		other, entry = "manage.py", djangoEntry
	}
	for _, module := range usualEntries(folder) {
		if name := moduleFile(module, files); fileset.PythonMatches(files[name], usesSDK) && !airflow.IsImportedBy(files[name]) {
			other, entry = cmp.Or(other, name), cmp.Or(entry, module)
		}
	}
	if other == "" {
		return nil
	}
	return fmt.Errorf("the folder has both Airflow's files, such as %s, and %s: choose in pyproject.toml what to load:\n"+
		"[tool.windrow]\nentry = %q  # all DAG files; or %q", dagFile, other, airflow.Entry, entry)
}
