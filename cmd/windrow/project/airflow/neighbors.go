package airflow

import (
	"cmp"
	"context"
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

// addNeighbors adds the folders and modules beside the DAG folder that Airflow loads, and those that the code imports or names.
// Added code can need further neighbors: a DAG imports common, which reads "data/prices.csv". So it repeats until a pass adds nothing.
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
	isProject := isProjectFolder(p.home)
	var added []string
	for changed := true; changed; {
		changed = false
		code := p.code()
		isUsed := func(name string) bool {
			return c.Include.Match(name) || code.imports(strings.TrimSuffix(name, ".py")) || p.mentionsPath(name)
		}
		for _, e := range entries {
			name := e.Name()
			file := filepath.Join(p.home, name)
			isNeeded := slices.Contains(besideDAGs, name) || (isProject && isUsed(name))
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
			changed = true
		}
		p.add(c.Files)
		p.addPlaceholders(c)
	}
	if len(added) > 0 {
		note("also uploading what lies beside the DAG folder: " + strings.Join(added, ", "))
	}
	return nil
}

// isProjectFolder reports whether dir belongs to a project. In any other folder, the neighbors may be unrelated private files.
func isProjectFolder(dir string) bool {
	return fileset.Exists(fileset.RepositoryOf(dir), ".git") ||
		len(setupFiles(dir)) > 0 ||
		fileset.Exists(dir, pydeps.PyprojectFile) ||
		fileset.Exists(dir, "requirements.txt")
}

// mentionsPath reports whether the code has a name as a part of a path, such as data in "data/prices.csv".
func (p *dagProject) mentionsPath(name string) bool {
	pattern := regexp.MustCompile(`["'/]` + regexp.QuoteMeta(name) + `["'/ ]`)
	for _, text := range p.texts {
		if strings.Contains(string(text), name) && pattern.Match(text) {
			return true
		}
	}
	return false
}

// addImportPath adds the folders on PYTHONPATH at the places that they have in Airflow's container. They must be within top.
func (p *dagProject) addImportPath(ctx context.Context, setup *airflowSetup, top string, note func(string)) error {
	home := cmp.Or(setup.home, airflowHomes[0])
	configured, _ := p.settings.Tool.Windrow.Env["PYTHONPATH"].(string)
	for containerPath := range strings.SplitSeq(cmp.Or(configured, setup.env["PYTHONPATH"].value), ":") {
		if !path.IsAbs(containerPath) {
			containerPath = home + "/" + containerPath
		}
		containerPath = path.Clean(containerPath)
		name, isInHome := strings.CutPrefix(containerPath, home+"/")
		if containerPath == home || fileset.HasFolder(p.files, name) {
			continue
		}
		dir := cmp.Or(setup.mounted(containerPath), filepath.Join(p.home, filepath.FromSlash(name)))
		if !isInHome || !fileset.IsVisibleIn(top, dir) || !fileset.Exists(dir, ".") {
			note("PYTHONPATH has " + containerPath + ", but the upload has no such folder: move its modules into plugins/")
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

// noteVolumes names the volumes whose files tasks will not find. It returns those that can have files
// from elsewhere, which are all except empty folders of the project.
func (p *dagProject) noteVolumes(setup *airflowSetup, note func(string)) (withFiles []string) {
	home := cmp.Or(setup.home, airflowHomes[0])
	var missing []string
	for _, containerPath := range slices.Sorted(maps.Keys(setup.mounts)) {
		name := strings.TrimPrefix(containerPath, home+"/")
		isUploaded := containerPath == home || p.files[name] != "" || fileset.HasFolder(p.files, name)
		hostPath := setup.mounts[containerPath]
		isStandardFolder := slices.Contains(besideDAGs, name) && hostPath == filepath.Join(p.home, name)
		if isUploaded || isStandardFolder || slices.Contains(airflowState, name) {
			continue
		}
		missing = append(missing, containerPath)
		isInProject := strings.HasPrefix(hostPath, p.home+string(filepath.Separator))
		isScratch := containerPath == "/tmp" || (isInProject && len(glob(hostPath, "[^.]*")) == 0)
		if !isScratch {
			withFiles = append(withFiles, containerPath)
		}
	}
	if len(missing) > 0 {
		note("tasks do not get these volumes of your Airflow: " + strings.Join(missing, ", ") +
			". Move files that they read into the project, and keep results in a database or in S3")
	}
	return withFiles
}
