package taskcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/queue"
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
	declared, err := declaredOutputs(ctx, c, call)
	if err != nil {
		return err
	}
	if call.Outputs == nil { // the call's outputs replace them
		call.Outputs = declared
	}
	const content = "cProfile\n"
	digest, err := c.Blobs.Put(ctx, strings.NewReader(content), int64(len(content)), func(int64) {})
	if err != nil {
		return fmt.Errorf("request a profile: %w", err)
	}
	if call.Files == nil {
		call.Files = map[string]string{}
	}
	call.Files[profileRequest] = digest
	call.Outputs = append(call.Outputs, profileOutput+"*") // as a pattern, it cannot fail the task
	return nil
}

// declaredOutputs returns the default outputs of a call's task, or an error if the task is not written in Python.
func declaredOutputs(ctx context.Context, c *windrow.Client, call *wire.Call) ([]string, error) {
	found, err := callargs.FindTask(ctx, c, call.Task)
	if err != nil {
		return nil, fmt.Errorf("find the task to profile: %w", err)
	}
	m, err := c.Modules.Get(ctx, found.Module, uint32(call.Version))
	if err != nil {
		return nil, fmt.Errorf("find the task to profile: %w", err)
	}
	if m.Language != project.Python {
		return nil, cli.Usagef("--profile works only for Python tasks: run %s without it", call.Task)
	}
	var defaults struct {
		Outputs []string `json:"outputs"`
	}
	at := slices.IndexFunc(m.Tasks, func(t wire.ModuleTask) bool { return t.Name == found.Task })
	if at >= 0 && len(m.Tasks[at].Defaults) > 0 {
		if err := json.Unmarshal(m.Tasks[at].Defaults, &defaults); err != nil {
			return nil, fmt.Errorf("decode the options of %s: %w", call.Task, err)
		}
	}
	return defaults.Outputs, nil
}

// saveProfile downloads the profile of a task into a file, and removes it from the list of the task's outputs.
func saveProfile(ctx context.Context, a *cli.App, c *windrow.Client, t *wire.Task, file string) error {
	at := slices.IndexFunc(t.Files, func(f wire.File) bool { return f.Name == profileOutput })
	if at < 0 {
		a.Note(file + " was not written, because " + whyNoProfile(t))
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

func whyNoProfile(t *wire.Task) string {
	switch {
	case t.State == wire.StateSuccess:
		return "the task has left no profile"
	case t.Error != nil && t.Error.Type == queue.ErrTimeout:
		return "the timeout has ended the task. To see where it spends its time, stop it earlier with --option soft_timeout=DURATION"
	}
	return "only tasks that succeed keep their files"
}
