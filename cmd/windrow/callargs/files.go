package callargs

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/queue"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// Files holds the values of --file.
type Files struct{ given []string }

// Add defines the flag.
func (f *Files) Add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.given, "file", nil, "file or folder to send, as `[NAME=]PATH`; repeatable")
}

// Paths returns the local path for the name of each file. A folder stands for all files in it.
func (f *Files) Paths() (map[string]string, error) {
	paths := map[string]string{}
	for _, value := range f.given {
		name, local, isNamed := strings.Cut(value, "=")
		if !isNamed {
			name, local = filepath.Base(value), value
		}
		if err := addPaths(paths, name, local); err != nil {
			return nil, cli.Usagef("--file %s: %w", value, err)
		}
	}
	if err := queue.CheckFiles(paths); err != nil {
		return nil, cli.Usagef("--file: %w", err)
	}
	return paths, nil
}

func addPaths(paths map[string]string, name, local string) error {
	if info, err := os.Stat(local); err != nil || !info.IsDir() {
		return addFile(paths, name, local)
	}
	return fs.WalkDir(os.DirFS(local), ".", func(inner string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		return addFile(paths, path.Join(name, inner), filepath.Join(local, filepath.FromSlash(inner)))
	})
}

func addFile(paths map[string]string, name, local string) error {
	switch info, err := os.Stat(local); {
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file: copy its content to one", local)
	case paths[name] != "":
		return fmt.Errorf("two files are named %s: rename one with NAME=PATH", name)
	}
	paths[name] = local
	return nil
}

// Upload sends the files to the cluster, and returns their digests by name. On a terminal, it shows the progress.
func (f *Files) Upload(ctx context.Context, a *cli.App) (map[string]string, error) {
	paths, err := f.Paths()
	if err != nil || len(paths) == 0 {
		return nil, err
	}
	c, err := a.Connect()
	if err != nil {
		return nil, err
	}
	digests := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		digests[name], err = upload(ctx, a, c, paths[name])
		if err != nil {
			return nil, fmt.Errorf("upload %s: %w", paths[name], err)
		}
	}
	return digests, nil
}

func upload(ctx context.Context, a *cli.App, c *windrow.Client, local string) (digest string, err error) {
	file, err := os.Open(local)
	if err != nil {
		return "", err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return "", err
	}
	progress := terminal.NewTransfer(local, info.Size(), a.Err, a.ErrScreen.Terminal)
	defer progress.Clear()
	return c.Blobs.Put(ctx, file, info.Size(), progress.Set)
}
