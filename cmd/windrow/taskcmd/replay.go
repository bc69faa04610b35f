package taskcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/localrun"
	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// debugJob is the input of the Python module windrow._replay.
type debugJob struct {
	Folder    string `json:"folder"`
	Entry     string `json:"entry"`
	Task      string `json:"task"`
	Arguments struct {
		Args   json.RawMessage `json:"args,omitempty"`
		Kwargs json.RawMessage `json:"kwargs,omitempty"`
		Input  json.RawMessage `json:"input,omitempty"`
	} `json:"arguments"`
	// Settings are those of testing.Node.
	Settings struct {
		ID        string                     `json:"task_id"`
		Attempt   uint32                     `json:"attempt"`
		Variables map[string]json.RawMessage `json:"variables"`
	} `json:"settings"`
	Connections []wire.Connection `json:"connections,omitempty"` // their secrets are masked
}

func (g *Group) taskReplay() *cobra.Command {
	var live bool
	var python string
	cmd := &cobra.Command{
		Use:   "replay ID [--live [PATH]]",
		Short: "Repeat a task on this machine to debug it",
		Long: `Repeat the last failed attempt of a task in a sandbox on this machine, with the same code
and the responses that it received. The replay sends no requests and changes nothing in the
cluster. Python stops in pdb at the failure. Secrets are not masked, so you need the
"records" permission. To run the task again in the cluster, use "windrow task retry".

With --live, run your local code instead, in your own Python and with real requests. The
task gets its original arguments and the variables of its namespace, but no sandbox,
checkpoint or state. It stops at breakpoint(), and in pdb if it fails. PATH is the file or
folder that you push. The default is MODULE.py, or else the current folder.

Credentials never leave the cluster, so --live reads them from environment variables:

  WINDROW_HEADERS_NAME     headers of a connection, one per line, such as "X-Api-Key: 123"
  WINDROW_CONNECTION_NAME  URL of a connection
  WINDROW_SECRET_NAME      value of a secret`,
		Example: `  windrow task replay 2f1c9a04
  echo 'p response.text' | windrow task replay 2f1c9a04
  windrow task replay 2f1c9a04 --live
  windrow task replay 2f1c9a04 --live billing/ --python 'python -m debugpy --listen 5678 --wait-for-client'`,
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(cli.FailedTaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			path := strings.Join(args[1:], "")
			if !live && (path != "" || python != "") {
				return cli.Usagef("a replay runs the code that failed: add --live to run your local code")
			}
			if !live {
				return localrun.Replay(cmd.Context(), g.app, args[0])
			}
			job, err := g.newDebugJob(cmd.Context(), c, args[0], path)
			if err != nil {
				return err
			}
			return job.run(cmd.Context(), g, strings.Fields(python))
		}),
	}
	cmd.Flags().BoolVar(&live, "live", false, "run your local Python code with real requests, instead of the recording")
	cmd.Flags().StringVar(&python, "python", "", "`COMMAND` that starts Python for --live (default: the virtual environment's, or python3)")
	return cmd
}

func (g *Group) newDebugJob(ctx context.Context, c *windrow.Client, id, path string) (*debugJob, error) {
	t, err := c.Tasks.Get(ctx, id)
	if err != nil {
		return nil, err
	}
	if t.Module == "windrow" {
		return nil, cli.Usagef("%s is built into Windrow: debug a task of your own code, such as an item of the map", t.Task)
	}
	if path == "" && loader.HasFile(".", t.Module+".py") && loader.ModuleName(".") != t.Module {
		path = t.Module + ".py"
	}
	job := &debugJob{Task: strings.TrimPrefix(t.Task, t.Module+".")}
	job.Folder, job.Entry, err = project.PythonEntry(ctx, cmp.Or(path, "."))
	if err != nil {
		return nil, &loader.SourceError{Err: err}
	}
	if len(t.Redact) > 0 {
		g.app.Note(`these arguments are redacted, so the task receives "***" for them: ` + strings.Join(t.Redact, ", "))
	}
	if len(t.InputFiles) > 0 {
		g.app.Note("the files of the call are not copied to this machine: put them into /tmp, or leave out --live")
	}
	job.Arguments.Args, job.Arguments.Kwargs, job.Arguments.Input = t.Args, t.Kwargs, t.Input
	job.Settings.ID, job.Settings.Attempt, job.Settings.Variables = t.ID, max(t.Attempt, 1), map[string]json.RawMessage{}
	for v, err := range c.Variables.List(ctx) {
		if err != nil {
			return nil, err
		}
		job.Settings.Variables[v.Key] = v.Value
	}
	for each, err := range c.Connections.List(ctx) {
		if err != nil {
			g.app.Note("cannot read the connections: " + err.Error())
		} else if len(each.Modules) == 0 || slices.Contains(each.Modules, t.Module) {
			job.Connections = append(job.Connections, each)
		}
	}
	return job, nil
}

// usualPython returns the Python of the active virtual environment, of that in the current folder, or of that with this program.
func usualPython() string {
	self, _ := os.Executable() // without it, the others remain
	self, _ = filepath.EvalSymlinks(self)
	for _, env := range []string{os.Getenv("VIRTUAL_ENV"), ".venv", filepath.Dir(filepath.Dir(self))} {
		if env != "" && loader.HasFile(env, "pyvenv.cfg") {
			return filepath.Join(env, "bin", "python")
		}
	}
	return "python3"
}

// run starts Python with the terminal of this program.
func (job *debugJob) run(ctx context.Context, g *Group, python []string) (err error) {
	if len(python) == 0 {
		python = []string{usualPython()}
	}
	file, err := os.CreateTemp("", "windrow-debug-*.json")
	if err != nil {
		return fmt.Errorf("write the input of the task: %w", err)
	}
	defer func() { err = errors.Join(err, os.Remove(file.Name())) }()
	if err := errors.Join(json.NewEncoder(file).Encode(job), file.Close()); err != nil {
		return fmt.Errorf("write the input of the task: %w", err)
	}
	// Ctrl-C belongs to the debugger.
	cmd := exec.CommandContext(context.WithoutCancel(ctx), python[0], slices.Concat(python[1:], []string{"-m", "windrow._replay", file.Name()})...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = g.app.In, g.app.Out, g.app.Err
	if g.app.Screen.Terminal { // debuggers need the terminal itself
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	}
	err = cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		return cli.FailCheck(errors.New("the task failed on this machine"))
	}
	if err != nil {
		return cli.Usagef("start Python: %w: name it with --python", err)
	}
	return nil
}
