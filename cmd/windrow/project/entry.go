package project

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/project/airflow"
	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
	"github.com/windrow-dev/windrow/cmd/windrow/project/pydeps"
)

// PythonEntry returns the Python module with the tasks of a file or folder, and the folder from which Python imports it.
// It installs nothing, and refuses Celery applications, Django projects and DAG folders.
func PythonEntry(ctx context.Context, path string) (dir, module string, err error) {
	if dir, err = filepath.Abs(path); err != nil {
		return "", "", err
	}
	if _, err := os.Stat(dir); err != nil {
		return "", "", err
	}
	if languageOf(dir) == Python {
		return filepath.Dir(dir), strings.TrimSuffix(filepath.Base(dir), filepath.Ext(dir)), nil
	}
	p, err := pydeps.ReadPyproject(dir)
	if err != nil {
		return "", "", err
	}
	c, err := fileset.Collect(ctx, dir, p.Selection())
	if err != nil {
		return "", "", err
	}
	files := withoutSrcFolder(dir, c.Files)
	if module, err = pythonEntry(packageName(dir, p, files), p.Tool.Windrow.Entry, files); err != nil {
		return "", "", err
	}
	if isApplication(module) || module == airflow.Entry {
		return "", "", fmt.Errorf("%s contains Celery, Django or Airflow tasks: call them through that framework, with the arguments from windrow task show", path)
	}
	file := moduleFile(module, files)
	return filepath.Clean(strings.TrimSuffix(files[file], filepath.FromSlash(file))), module, nil
}
