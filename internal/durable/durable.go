// Package durable makes changes of files survive a power failure.
package durable

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
)

// SyncFolder makes new, renamed and deleted files of a folder durable. Otherwise, a
// power failure can bring back the old ones.
func SyncFolder(name string) error {
	if runtime.GOOS == "windows" {
		return nil // it cannot sync folders
	}
	d, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// WriteFile writes a file durably and atomically: after a crash it has either
// its old or its new content.
func WriteFile(name string, b []byte) error {
	tmp := name + ".tmp"
	f, err := os.OpenFile(tmp, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp, name); err != nil {
		return err
	}
	return SyncFolder(filepath.Dir(name))
}
