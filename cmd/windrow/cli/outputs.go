package cli

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Delivery says what a command does with the outcome of a task.
type Delivery struct {
	Logs    bool   // print the log while the task runs
	Raw     bool   // print a string result without quotes
	Stdout  bool   // print the exact stdout instead of the result, also after a failure
	Save    string // folder for the outputs; empty to save none
	Profile string // file for the task's profile; empty unless its call has requested one
}

// SaveOutputs writes the outputs of a task into a folder. read copies the content of one. The task has chosen the names, so
// they cannot lead out of the folder, not even through a link.
func SaveOutputs(a *App, folder string, files []wire.File, read func(wire.File, io.Writer) error) error {
	if err := os.MkdirAll(folder, 0o750); err != nil {
		return err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // it has no buffered data
	for _, f := range files {
		progress := terminal.NewTransfer(f.Name, f.Size, a.Err, a.ErrScreen.Terminal)
		err := replaceFile(root, filepath.FromSlash(f.Name), func(w io.Writer) error { return read(f, io.MultiWriter(w, progress)) })
		progress.Clear()
		if err != nil {
			return fmt.Errorf("save %s: %w", f.Name, err)
		}
		a.Note(fmt.Sprintf("saved %s (%s)", filepath.Join(folder, f.Name), terminal.Size(f.Size)))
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
