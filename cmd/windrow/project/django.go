package project

import (
	"bytes"

	"github.com/windrow-dev/windrow/cmd/windrow/project/fileset"
)

const (
	// djangoEntry is the module of the SDK that loads a Django project.
	djangoEntry = sdkPackage + ".django.project"
	// djangoDatabase is the database of a new Django project. Tasks cannot use it, and it
	// contains users with their passwords.
	djangoDatabase = "db.sqlite3"
)

// isDjango reports whether the files are those of a Django project.
func isDjango(files map[string]string) bool {
	file := files["manage.py"]
	if file == "" {
		return false
	}
	text, err := fileset.ReadSmall(file)
	return err == nil && bytes.Contains(text, []byte("django"))
}
