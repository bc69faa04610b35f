package taskcmd

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Python's runtime profiles an attempt that has the input file profileRequest. It writes a summary to the log, and the
// figures to the output profileOutput.
const (
	profileRequest = "windrow-profile.request"
	profileOutput  = "windrow-profile.prof"
)

// requestProfile changes a call so that its attempts are profiled.
func requestProfile(ctx context.Context, c *windrow.Client, call *wire.Call) error {
	const content = "cProfile\n"
	digest, err := c.Blobs.Put(ctx, strings.NewReader(content), int64(len(content)), func(int64) {})
	if err != nil {
		return fmt.Errorf("request a profile: %w", err)
	}
	if call.Files == nil {
		call.Files = map[string]string{}
	}
	call.Files[profileRequest] = digest
	call.Outputs = append(call.Outputs, profileOutput+"*") // as a pattern, it does not fail a task in another language
	return nil
}

// saveProfile downloads the profile of a task into a file, and removes it from the list of the task's outputs.
func saveProfile(ctx context.Context, a *cli.App, c *windrow.Client, t *wire.Task, file string) error {
	at := slices.IndexFunc(t.Files, func(f wire.File) bool { return f.Name == profileOutput })
	switch {
	case at < 0 && t.State == wire.StateSuccess:
		return cli.Usagef("the task has run, but has written no profile: --profile works only for Python tasks")
	case at < 0:
		a.Note(file + " was not written, because only tasks that succeed keep their files")
		return nil
	}
	t.Files = slices.Delete(t.Files, at, at+1)
	var profile bytes.Buffer
	if err := c.Tasks.DownloadFile(ctx, t.ID, profileOutput, &profile); err != nil {
		return fmt.Errorf("download the profile: %w", err)
	}
	if err := os.WriteFile(file, profile.Bytes(), 0o600); err != nil {
		return fmt.Errorf("save the profile: %w", err)
	}
	a.Note("saved the profile. To browse it: python -m pstats " + file)
	return nil
}
