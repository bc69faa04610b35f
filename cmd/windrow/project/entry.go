package project

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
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
	p, err := readPyproject(dir)
	if err != nil {
		return "", "", err
	}
	c, err := collect(ctx, dir, selection{newPatterns(p.Tool.Windrow.Include), newPatterns(p.Tool.Windrow.Exclude)})
	if err != nil {
		return "", "", err
	}
	files := withoutSrcFolder(dir, c.files)
	if module, err = pythonEntry(packageName(dir, p, files), p.Tool.Windrow.Entry, files); err != nil {
		return "", "", err
	}
	if isApplication(module) || module == dagFolder {
		return "", "", fmt.Errorf("%s contains Celery, Django or Airflow tasks: call them through that framework, with the arguments from windrow task show", path)
	}
	file := moduleFile(module, files)
	return filepath.Clean(strings.TrimSuffix(files[file], filepath.FromSlash(file))), module, nil
}
