package taskcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// printStdout copies the stdout of a command. A terminal receives no control characters.
func printStdout(ctx context.Context, a *cli.App, c *windrow.Client, id string) error {
	if !a.Screen.Terminal {
		return c.Tasks.DownloadStdout(ctx, id, a.Out)
	}
	var text strings.Builder
	if err := c.Tasks.DownloadStdout(ctx, id, &text); err != nil {
		return err
	}
	return cli.CopyText(a.Out, strings.NewReader(text.String()), true)
}

// saveOutputs downloads the outputs of a task. Without a folder, it only says how to do so.
func saveOutputs(ctx context.Context, a *cli.App, c *windrow.Client, t *wire.Task, to cli.Destination) error {
	switch {
	case to.Folder != "" && len(t.Files) > 0:
		err := cli.SaveOutputs(a, to, t.Files, func(f wire.File, w io.Writer) error { return c.Tasks.DownloadFile(ctx, t.ID, f.Name, w) })
		if errors.Is(err, cli.ErrNotSaved) {
			return fmt.Errorf("%w. If you trust the task, run: windrow task wait %s --save %q --overwrite", err, t.ID, to.Folder)
		}
		return err
	case to.Folder != "" && t.State == wire.StateSuccess:
		a.Note("nothing was saved, because the task has no output files: select them with --outputs")
	case len(t.Files) > 0 && !a.JSON():
		a.Note("to download the outputs: windrow task wait " + t.ID + " --save FOLDER")
	}
	return nil
}

// addProgramFields shows the variables, the files and the exit code of a task.
func addProgramFields(f *terminal.Fields, t *wire.Task) {
	f.Add("Env", cli.LabelsText(t.Env))
	f.Add("Files", strings.Join(slices.Sorted(maps.Keys(t.InputFiles)), "\n"))
	var outputs []string
	for _, file := range t.Files {
		outputs = append(outputs, fmt.Sprintf("%s (%s)", file.Name, terminal.Size(file.Size)))
	}
	f.Add("Outputs", strings.Join(outputs, "\n"))
	if t.ExitCode != nil && t.ExitCodes != nil { // otherwise, the state or the error tells it
		f.Add("Exit code", fmt.Sprint(*t.ExitCode))
	}
}
