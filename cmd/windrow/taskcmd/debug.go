package taskcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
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

// debugJob is the input of python -m windrow --debug.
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

func (g *Group) taskDebug() *cobra.Command {
	var python string
	cmd := &cobra.Command{
		Use:   "debug ID [PATH]",
		Short: "Run a Python task on this machine with its input, in a debugger",
		Long: `Run a task again in your own Python, with its arguments and the variables of its namespace.
It stops at breakpoint(), and in pdb where it fails. PATH is the file or folder that you
push; the default is MODULE.py, or else the current folder. Nothing changes in the cluster.
Its requests are real. "windrow task replay" repeats a failure with the recorded answers instead.

The task has no sandbox, checkpoint or state. Connections without credentials need no setup.
Credentials stay in the cluster: set WINDROW_HEADERS_NAME to the headers of a connection, one on
each line, such as "X-Api-Key: 123". WINDROW_CONNECTION_NAME can have another URL for it,
and WINDROW_SECRET_NAME the value of a secret.`,
		Example:           "  windrow task debug 2f1c9a04\n  windrow task debug 2f1c9a04 billing/ --python 'python -m debugpy --listen 5678 --wait-for-client'",
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(cli.FailedTaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			job, err := g.newDebugJob(cmd.Context(), c, args[0], strings.Join(args[1:], ""))
			if err != nil {
				return err
			}
			return job.run(cmd.Context(), g, strings.Fields(python))
		}),
	}
	cmd.Flags().StringVar(&python, "python", "", "`COMMAND` that starts Python (default that of the virtual environment, or python3)")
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
		g.app.Note("the files of the call are not copied to this machine: put them into /tmp, or use windrow task replay")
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
	cmd := exec.CommandContext(context.WithoutCancel(ctx), python[0], slices.Concat(python[1:], []string{"-m", "windrow", "--debug", file.Name()})...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = g.app.In, g.app.Out, g.app.Err
	if g.app.Screen.Terminal { // debuggers need the terminal itself
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	}
	err = cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); exited {
		return cli.FailCheck(errors.New("the task has not succeeded on this machine"))
	}
	if err != nil {
		return cli.Usagef("start Python: %w: name it with --python", err)
	}
	return nil
}

func (g *Group) taskStack() *cobra.Command {
	return &cobra.Command{
		Use:               "stack ID",
		Short:             "Show the line and variables of a durable function",
		Example:           "  windrow task stack order-4711",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.TaskIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			stack, err := c.Tasks.Stack(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if g.app.JSON() {
				return g.app.PrintJSON(stack)
			}
			var text strings.Builder
			for _, f := range stack.Frames {
				fmt.Fprintln(&text, strings.TrimSpace(fmt.Sprintf("%s:%d in %s\n  %s", f.File, f.Line, f.Function, f.Code)))
				for _, name := range slices.Sorted(maps.Keys(f.Locals)) {
					fmt.Fprintf(&text, "    %s = %s\n", name, strings.ReplaceAll(f.Locals[name], "\n", "\n      "))
				}
			}
			return cli.CopyText(g.app.Out, strings.NewReader(text.String()), g.app.Screen.Terminal)
		}),
	}
}

func (g *Group) taskReplay() *cobra.Command {
	return &cobra.Command{
		Use:   "replay ID",
		Short: "Repeat a failed attempt here, from its record",
		Long: `Repeat the last failed attempt of a task in a sandbox on this machine, with its exact code
and the answers that it has received. It sends no request, and nothing changes in the cluster.
Python stops in pdb at the failure. Secrets are not masked, so you need the right "records".

To try changed code in your own Python, with real requests, use "windrow task debug".
To run the task again in the cluster, use "windrow task retry".`,
		Example:           "  windrow task replay 2f1c9a04\n  echo 'p response.text' | windrow task replay 2f1c9a04",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.FailedTaskIDs),
		RunE:              func(cmd *cobra.Command, args []string) error { return localrun.Replay(cmd.Context(), g.app, args[0]) },
	}
}
