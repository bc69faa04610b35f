package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/windrow-dev/windrow/internal/durable"
)

// A store's directory holds a Badger database in a numbered folder. The file
// CURRENT names this folder. A restore builds a new database in the folder with
// the next number, and then replaces CURRENT atomically. So a crash leaves
// either the old or the new database.
//
//	CURRENT      "windrow-store 1\ndb-000001\n"
//	db-000001/   Badger's files
//	reserve      deleted when the disk is full
const (
	currentName  = "CURRENT"
	reserveName  = "reserve"
	formatLine   = "windrow-store 1"
	emptyLine    = "empty"
	dbPattern    = "db-%06d"
	buildingPart = ".building"
)

// currentFile is the content of CURRENT.
type currentFile struct {
	number int
	// empty reports that the database was never opened successfully. Its folder
	// may be deleted and created again.
	empty bool
}

func (p currentFile) name() string { return fmt.Sprintf(dbPattern, p.number) }

// findPlace reads CURRENT, or creates it in an empty directory.
func findPlace(dir string) (currentFile, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return currentFile{}, err
	}
	b, err := os.ReadFile(filepath.Join(dir, currentName))
	if errors.Is(err, fs.ErrNotExist) {
		return firstPlace(dir)
	}
	if err != nil {
		return currentFile{}, err
	}
	p, err := parsePlace(string(b))
	if err != nil {
		return currentFile{}, err
	}
	path := filepath.Join(dir, p.name())
	if p.empty {
		return p, os.RemoveAll(path)
	}
	if _, err := os.Stat(path); err != nil {
		return currentFile{}, fmt.Errorf("%s names %s, which does not exist (%w): put it back, or restore a backup, or move "+
			"the whole directory away so that the node gets a snapshot from its cluster", currentName, p.name(), err)
	}
	return p, nil
}

func firstPlace(dir string) (currentFile, error) {
	found, err := filepath.Glob(filepath.Join(dir, "db-*"))
	if err != nil {
		return currentFile{}, err
	}
	for _, f := range found {
		if !strings.HasSuffix(f, buildingPart) {
			return currentFile{}, fmt.Errorf("%s is missing, but %s exists: write %q and its name to %s, one per line, or move it away",
				currentName, f, formatLine, currentName)
		}
	}
	p := currentFile{number: 1, empty: true}
	return p, p.write(dir)
}

func parsePlace(text string) (currentFile, error) {
	lines := strings.Split(strings.TrimSpace(text), "\n")
	if lines[0] != formatLine {
		return currentFile{}, fmt.Errorf("%s starts with %q, not %q: a newer windrowd wrote it, or it is damaged", currentName, lines[0], formatLine)
	}
	var p currentFile
	if len(lines) > 1 {
		_, _ = fmt.Sscanf(lines[1], dbPattern, &p.number) // checked below
	}
	p.empty = len(lines) == 3 && lines[2] == emptyLine
	if p.number < 1 || lines[1] != p.name() || len(lines) > 2 && !p.empty {
		return currentFile{}, fmt.Errorf("%s is damaged: %q", currentName, text)
	}
	return p, nil
}

// write durably and atomically makes p the current database.
func (p currentFile) write(dir string) error {
	text := formatLine + "\n" + p.name() + "\n"
	if p.empty {
		text += emptyLine + "\n"
	}
	return durable.WriteFile(filepath.Join(dir, currentName), []byte(text))
}

// tidy deletes all other databases. They were replaced by a restore, or a crash
// left them incomplete.
func (p currentFile) tidy(dir string) error {
	found, err := filepath.Glob(filepath.Join(dir, "db-*"))
	if err != nil {
		return err
	}
	for _, f := range found {
		if filepath.Base(f) != p.name() {
			if err := os.RemoveAll(f); err != nil {
				return err
			}
		}
	}
	return nil
}
