package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/windrow-dev/windrow/cluster/backup"
	"github.com/windrow-dev/windrow/cluster/backup/s3"
	"github.com/windrow-dev/windrow/internal/durable"
)

// backupFolder stores scheduled backups.
type backupFolder interface {
	fmt.Stringer
	// list returns the names of all complete files.
	list(ctx context.Context) ([]string, error)
	// create writes a file, which appears only when it is complete.
	create(ctx context.Context, name string, write func(to io.Writer) error) error
	remove(ctx context.Context, name string) error
}

// openBackupFolder opens the folder of --backup-dir. A local folder must exist. An S3 server
// may be down at the moment.
func openBackupFolder(dir, writer string) (backupFolder, error) {
	if !s3.IsURL(dir) {
		f := &localFolder{dir: dir, writer: writer}
		_, err := f.list(context.Background())
		return f, err
	}
	l, err := s3.Open(dir)
	if err != nil {
		return nil, err
	}
	return &bucketFolder{l.Folder()}, nil
}

// localFolder is a folder on a local disk or a network drive.
type localFolder struct {
	dir    string
	writer string // identifies this node and its cluster
}

// String returns the path.
func (f *localFolder) String() string { return f.dir }

func (f *localFolder) list(context.Context) (names []string, err error) {
	entries, err := os.ReadDir(f.dir)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, err
}

// create implements backupFolder. An earlier leader can still write its own backup to the same
// folder, so each node has another name for unfinished ones.
func (f *localFolder) create(_ context.Context, name string, write func(io.Writer) error) error {
	part := filepath.Join(f.dir, "windrow-"+f.writer+".part")
	to, err := os.OpenFile(part, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	err = write(to)
	if err == nil {
		err = to.Sync()
	}
	if err = errors.Join(err, to.Close()); err != nil {
		return errors.Join(err, os.Remove(part))
	}
	if err := os.Rename(part, filepath.Join(f.dir, name)); err != nil {
		return err
	}
	return durable.SyncFolder(f.dir)
}

func (f *localFolder) remove(_ context.Context, name string) error {
	return os.Remove(filepath.Join(f.dir, name))
}

// bucketFolder is a folder in a bucket of an S3 server.
type bucketFolder struct{ *s3.Location }

func (f *bucketFolder) list(ctx context.Context) (names []string, err error) {
	files, err := f.List(ctx)
	for i := range files {
		names = append(names, files[i].Name)
	}
	return names, err
}

func (f *bucketFolder) create(ctx context.Context, name string, write func(io.Writer) error) error {
	to, err := f.Object(name).Create(ctx)
	if err != nil {
		return err
	}
	_ = f.DeleteAbandoned(ctx, backup.Suffix, time.Now()) // the server may not support it, and delete them itself
	if err = write(to); err == nil {
		err = to.Commit()
	}
	if err != nil {
		to.Abort()
	}
	return err
}

func (f *bucketFolder) remove(ctx context.Context, name string) error {
	return f.Object(name).Delete(ctx)
}
