package clustercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/cluster/backup/s3"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// backupTarget is a local file or an object on an S3 server, to which a backup is written.
type backupTarget struct {
	name string
	backupWriter
}

// String returns the name.
func (f *backupTarget) String() string { return f.name }

// backupWriter writes a file that appears only after Commit.
type backupWriter interface {
	io.Writer
	// Keep tells that the first size bytes are final.
	Keep(size int64)
	// Rewind removes everything that is not final.
	Rewind() error
	Commit() error
	// Abort removes the unfinished file.
	Abort()
}

// createBackup creates a backup file. In a folder, it chooses the name.
func (g *Group) createBackup(ctx context.Context, name string) (*backupTarget, error) {
	if !s3.IsURL(name) {
		if strings.HasSuffix(name, "/") {
			name += backup.Name(g.app.Now())
		}
		f, err := createLocalBackup(name)
		return &backupTarget{name, f}, err
	}
	to, err := s3.Open(name)
	if err != nil {
		return nil, cli.AsUsage(err)
	}
	if to.IsFolder() {
		to = to.Object(backup.Name(g.app.Now()))
	}
	f, err := to.Create(ctx)
	if err == nil {
		_ = to.DeleteAbandoned(ctx, backup.Suffix, g.app.Now()) // the credentials may allow only writing
	}
	return &backupTarget{to.String(), f}, err
}

// localBackup is an unfinished backup on the local disk.
type localBackup struct {
	*os.File
	name string
	size int64 // that is final
}

func createLocalBackup(name string) (*localBackup, error) {
	f, err := os.OpenFile(name+".part", os.O_RDWR|os.O_CREATE, 0o600) // it contains the data of all tasks
	return &localBackup{File: f, name: name}, err
}

// Keep implements backupWriter.
func (b *localBackup) Keep(size int64) { b.size = size }

// Rewind implements backupWriter.
func (b *localBackup) Rewind() error {
	if err := b.Truncate(b.size); err != nil {
		return err
	}
	_, err := b.Seek(b.size, io.SeekStart)
	return err
}

// Commit implements backupWriter. It first verifies what the disk returns.
func (b *localBackup) Commit() error {
	if _, err := b.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if _, err := summarize(b); err != nil {
		return err
	}
	if err := errors.Join(b.Sync(), b.Close()); err != nil {
		return err
	}
	return os.Rename(b.File.Name(), b.name)
}

// Abort implements backupWriter.
func (b *localBackup) Abort() {
	_ = errors.Join(b.Close(), os.Remove(b.File.Name())) // the first error is the interesting one
}

// openInput opens a file or an object, or standard input for -.
func (g *Group) openInput(ctx context.Context, name string) (io.ReadCloser, error) {
	switch {
	case name == "-":
		return io.NopCloser(g.app.In), nil
	case s3.IsURL(name):
		return readObject(ctx, name)
	}
	return os.Open(name)
}

func readObject(ctx context.Context, name string) (*s3.Reader, error) {
	from, err := s3.Open(name)
	if err != nil {
		return nil, cli.AsUsage(err)
	}
	if from.IsFolder() {
		return nil, cli.AsUsage(fmt.Errorf("%s is a folder: add the name of a backup. `windrow cluster backup list` shows them", from))
	}
	return from.Read(ctx)
}

// listBackups returns the backups in a folder, oldest first.
func listBackups(ctx context.Context, folder string) (list []listedBackup, err error) {
	if s3.IsURL(folder) {
		list, err = listObjects(ctx, folder)
	} else {
		list, err = listFiles(folder)
	}
	list = slices.DeleteFunc(list, func(b listedBackup) bool { return !strings.HasSuffix(b.Name, backup.Suffix) })
	slices.SortFunc(list, func(a, b listedBackup) int {
		return cmp.Or(a.WrittenAt.Compare(b.WrittenAt.Time), strings.Compare(a.Name, b.Name))
	})
	return list, err
}

func listObjects(ctx context.Context, folder string) (list []listedBackup, err error) {
	from, err := s3.Open(folder)
	if err != nil {
		return nil, cli.AsUsage(err)
	}
	files, err := from.Folder().List(ctx)
	for _, f := range files {
		list = append(list, listedBackup{Name: f.Name, Size: f.Size, WrittenAt: wire.At(f.WrittenAt.UnixNano())})
	}
	return list, err
}

func listFiles(folder string) (list []listedBackup, err error) {
	files, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		info, err := f.Info()
		if err != nil || !info.Mode().IsRegular() { // the schedule may have deleted it just now
			continue
		}
		list = append(list, listedBackup{Name: filepath.Base(f.Name()), Size: info.Size(), WrittenAt: wire.At(info.ModTime().UnixNano())})
	}
	return list, nil
}
