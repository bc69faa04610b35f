package cli

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Delivery says what a command does with the outcome of a task.
type Delivery struct {
	Logs    bool // print the log while the task runs
	Raw     bool // print a string result without quotes
	Stdout  bool // print the exact stdout instead of the result, also after a failure
	Save    Destination
	Profile string // file for the task's profile; empty unless its call has requested one
}

// Destination says where the outputs of a task go. The task chooses their names, and a file such as .git/config or Makefile
// lets it run programs on this machine. So by default, it can only add visible files.
type Destination struct {
	Folder    string   // empty to save nothing
	Named     []string // outputs that the user has named, not the module; these can exist or be hidden
	Overwrite bool     // so can all others
}

// check returns an error unless an output may be written.
func (d Destination) check(root *os.Root, name string) error {
	if d.Overwrite || slices.Contains(d.Named, name) {
		return nil
	}
	for part := name; part != "." && part != "/" && !slices.Contains(d.Named, part); part = path.Dir(part) {
		if strings.HasPrefix(path.Base(part), ".") {
			return fmt.Errorf("the output %q has a hidden path", name)
		}
		switch info, err := root.Lstat(filepath.FromSlash(part)); {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			return err
		case part == name:
			return fmt.Errorf("%q already exists", filepath.Join(d.Folder, name))
		case !info.IsDir(): // a link can lead into a hidden folder
			return fmt.Errorf("the output %q is below a link", name)
		}
	}
	return nil
}

// ErrNotSaved reports that a Destination does not allow one of the outputs.
var ErrNotSaved = errors.New("nothing was saved")

// SaveOutputs writes the outputs of a task into a folder. read copies the content of one. The task has chosen the names, so
// they cannot lead out of the folder, not even through a link.
func SaveOutputs(a *App, to Destination, files []wire.File, read func(wire.File, io.Writer) error) error {
	if err := os.MkdirAll(to.Folder, 0o750); err != nil {
		return err
	}
	root, err := os.OpenRoot(to.Folder)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // it has no buffered data
	for _, f := range files {
		if err := to.check(root, f.Name); err != nil {
			return fmt.Errorf("%w: %w", ErrNotSaved, err)
		}
	}
	for _, f := range files {
		progress := terminal.NewTransfer(f.Name, f.Size, a.Err, a.ErrScreen.Terminal)
		err := replaceFile(root, filepath.FromSlash(f.Name), func(w io.Writer) error { return read(f, io.MultiWriter(w, progress)) })
		progress.Clear()
		if err != nil {
			return fmt.Errorf("save %s: %w", f.Name, err)
		}
		a.Note(fmt.Sprintf("saved %s (%s)", filepath.Join(to.Folder, f.Name), terminal.Size(f.Size)))
	}
	return nil
}

// replaceFile gives a file its name only once it is complete.
func replaceFile(root *os.Root, name string, write func(io.Writer) error) error {
	if err := root.MkdirAll(filepath.Dir(name), 0o750); err != nil {
		return err
	}
	temporary := filepath.Join(filepath.Dir(name), ".windrow-"+rand.Text())
	file, err := root.Create(temporary)
	if err != nil {
		return err
	}
	defer func() { _ = root.Remove(temporary) }() // it is gone after the rename
	if err := errors.Join(write(file), file.Close()); err != nil {
		return err
	}
	return root.Rename(temporary, name)
}
