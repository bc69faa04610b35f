// Package codecmd implements the commands that create, check and upload code, such as init, dev, push and import.
package codecmd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/queue/schema"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Group builds and runs the commands of this package.
type Group struct{ app *cli.App }

// New returns the commands for one invocation of the program.
func New(app *cli.App) *Group { return &Group{app: app} }

// push is an upload of a module from the command line.
type push struct {
	path, name string
	argv       []string
	access     accessFlags
	upgrade    bool
	runScript  bool
	dryRun     bool
}

func (p *push) flags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&p.argv, "argv", nil, "default argument `ARG` of a command module's program; repeatable")
	p.access.add(cmd)
	cmd.Flags().BoolVar(&p.upgrade, "upgrade", false, "install the newest versions of the dependencies")
	cmd.Flags().BoolVar(&p.runScript, "run-build-script", false, "run the build.sh of the folder on this machine")
	cmd.Flags().BoolVar(&p.dryRun, "dry-run", false, "only check the code, and show what would change")
}

// PushCommand returns the command "push".
func (g *Group) PushCommand() *cobra.Command {
	var p push
	cmd := &cobra.Command{
		Use:   "push PATH",
		Short: "Upload code or a workflow definition",
		Long: `Upload code as a module, and list its tasks, workflows and schedules. PATH is a .py, .ts,
.js or .wasm file, a folder, or - for standard input. The module takes its name from
pyproject.toml, or else from the file or folder, so the function price in job.py becomes the
task job.price. Pushing unchanged code does not create a new version.

A .yaml, .yml or .json file is a workflow definition. The workflow is named after the file.

A Python file can import the files next to it, and lists its dependencies in an inline
"# /// script" block. A folder lists them in requirements.txt or pyproject.toml. Your uv or
pip installs them as WebAssembly wheels, and none of their code runs on this machine unless
you name a package with --build. A Go or Rust project is compiled first, and Cargo runs its
build scripts and macros on this machine. A folder with a build.sh is built only if you add
--run-build-script.

A name such as proj.celery:app is a Celery application in the current folder, as for
"celery -A". The module is named after its top-level package.

A folder of Airflow DAGs is uploaded one file at a time. A broken file keeps its last good
version, and the command lists its error and exits with code 4.`,
		Example: "  windrow push job.py\n  windrow push shop/ --dry-run\n  windrow push etl.yaml\n" +
			"  windrow push proj.celery:app\n  windrow push build/out.wasm --name sums",
		Args: cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			p.path = args[0]
			if isWorkflowFile(p.path) {
				return g.pushWorkflow(cmd, &p)
			}
			return g.push(cmd.Context(), &p)
		},
	}
	cmd.Flags().StringVar(&p.name, "name", "", "`NAME` of the module (default: the name of the project, folder or file)")
	p.flags(cmd)
	g.app.Packages.Add(cmd)
	return cmd
}

// push uploads a module and prints what it contains.
func (g *Group) push(ctx context.Context, p *push) (err error) {
	name := p.name
	if name == "" {
		name = loader.ModuleName(p.path)
	}
	switch {
	case name == "":
		return cli.Usagef("standard input has no file name: set one with --name")
	case !cli.ModuleNamePattern.MatchString(name):
		return cli.Usagef("%q is not a valid module name: set one with --name. %s", name, cli.ModuleNameRule)
	}
	if loader.NeedsCompiler(p.path) && !loader.HasFile(p.path, "*.go") && loader.HasFile(p.path, loader.BuildScript) && !p.runScript {
		return cli.Usagef("%s would run on this machine, with your permissions: add --run-build-script if you trust it", filepath.Join(p.path, loader.BuildScript))
	}
	var tmp string
	if loader.NeedsCompiler(p.path) { // the container image has no folder for temporary files
		if tmp, err = os.MkdirTemp("", "windrow-push"); err != nil {
			return fmt.Errorf("create a temporary build folder: %w", err)
		}
		defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	}
	c, err := loader.Open(ctx, g.app, p.path, loader.Options{Upgrade: p.upgrade, BuildIn: tmp})
	if err != nil {
		return err
	}
	defer c.Close()
	client, err := g.app.Connect()
	if err != nil {
		return err
	}
	var done func()
	c.Reader, done = terminal.WatchUpload(c.Reader, p.path, g.app.Err, g.app.ErrScreen.Terminal && !g.app.JSON())
	options := p.access.options()
	if len(p.argv) > 0 {
		options = append(options, windrow.DefaultArgv(p.argv...))
	}
	if p.dryRun {
		options = append(options, windrow.DryRun())
	}
	m, created, err := loader.Upload(ctx, g.app, client, c, name, options...)
	done()
	if err != nil {
		return err
	}
	if p.dryRun {
		err = g.showDryRun(ctx, client, m)
	} else {
		err = g.showPushed(ctx, client, m, created)
	}
	if err == nil && len(m.ImportErrors) > 0 {
		return &loader.ImportError{Module: m.Name, Count: len(m.ImportErrors)}
	}
	return err
}

func (g *Group) showPushed(ctx context.Context, client *windrow.Client, m *wire.Module, created bool) error {
	g.warnOfChanges(m)
	return g.app.Show(m, func(f *terminal.Fields) {
		version := fmt.Sprintf("%s version %d, %s", m.Name, m.Version, terminal.Size(m.Size))
		if !created {
			version += " (unchanged)"
		}
		f.Add("Module", version)
		f.Add("Tasks", pushedTasks(m))
		f.Add("Workflows", g.withNextRun(ctx, client, m.Workflows))
		f.Add("Schedules", g.withNextRun(ctx, client, m.Schedules))
		f.Add("Try", strings.Join(firstCommands(ctx, client, m), "\n"))
	})
}

// pushedTasks lists the tasks of a module. Of a DAG folder, it leaves out those that only their workflows can run.
func pushedTasks(m *wire.Module) string {
	shown := *m
	if m.Import != nil {
		shown.Tasks = slices.DeleteFunc(slices.Clone(m.Tasks), func(t wire.ModuleTask) bool { return isPartOfDAG(&t, m) })
	}
	return taskLines(&shown)
}

// withNextRun lists workflows or schedules with the time of their next run.
func (g *Group) withNextRun(ctx context.Context, client *windrow.Client, list []wire.ModuleWorkflow) string {
	lines := make([]string, len(list))
	for i, w := range list {
		lines[i] = w.Name
		// Most workflows have no schedule. After other errors, the name is enough.
		s, err := client.Schedules.Get(ctx, w.Name)
		switch flow, unknown := client.Workflows.Get(ctx, w.Name, 0); {
		case unknown == nil && flow.Paused:
			lines[i] += "  is paused: windrow workflow resume " + w.Name
		case err != nil:
		case s.Paused:
			lines[i] += "  is paused: windrow schedule resume " + w.Name
		case len(s.NextFires) > 0:
			lines[i] += "  runs next at " + s.NextFires[0].UTC().Format("2006-01-02 15:04:05 UTC")
		}
	}
	return strings.Join(lines, "\n")
}

// firstCommands returns commands that run something of a new module.
func firstCommands(ctx context.Context, client *windrow.Client, m *wire.Module) (list []string) {
	if i := slices.IndexFunc(m.Tasks, func(t wire.ModuleTask) bool { return !isPartOfDAG(&t, m) }); i >= 0 {
		t := &m.Tasks[i]
		list = append(list, "windrow task run "+t.CallName(m.Name)+callargs.ExampleFlag("input", t.Params))
	}
	if len(m.Workflows) > 0 {
		if w, err := callargs.FindWorkflow(ctx, client, m.Workflows[0].Name); err == nil {
			list = append(list, w.Example)
		}
	}
	return list
}

// isPartOfDAG reports whether a task cannot run alone. The name of such a task starts with that of its workflow.
func isPartOfDAG(t *wire.ModuleTask, m *wire.Module) bool {
	return slices.ContainsFunc(m.Workflows, func(w wire.ModuleWorkflow) bool { return strings.HasPrefix(t.Name, w.Name+".") }) ||
		slices.ContainsFunc(m.ImportErrors, func(e wire.ImportError) bool { return strings.HasPrefix(t.Name, e.Workflow+".") })
}

// changeLines lists the effects of an upload, with their details.
func changeLines(changes []wire.ModuleChange) string {
	var lines []string
	for _, c := range changes {
		lines = append(append(lines, c.Change+" "+c.Kind+" "+c.Name), terminal.IndentLines(c.Details)...)
	}
	return strings.Join(lines, "\n")
}

// warnOfChanges prints the effects of an upload that can surprise its author.
func (g *Group) warnOfChanges(m *wire.Module) {
	var removed []string
	for _, c := range m.Changes {
		switch details := strings.Join(c.Details, ", "); {
		case c.Change == wire.ChangeMissing:
			g.app.Note(fmt.Sprintf("the %s %s does not exist (%s): create it with windrow %[1]s set %[2]s", c.Kind, c.Name, details))
		case c.Change == wire.ChangeBroken:
			g.app.Note(fmt.Sprintf("the %s %s %s, which this version no longer has: change it, or use windrow rollback %s", c.Kind, c.Name, details, m.Name))
		case c.Change == wire.ChangeRemoved && c.Kind != "task" && !slices.Contains(removed, c.Name):
			removed = append(removed, c.Name)
		}
	}
	if len(removed) > 0 {
		g.app.Note("removed the workflows and schedules that this version no longer has: " + strings.Join(removed, ", "))
	}
}

// showDryRun prints what an upload would change.
func (g *Group) showDryRun(ctx context.Context, client *windrow.Client, m *wire.Module) error {
	what := m.Name + " would be created"
	current, err := client.Modules.Get(ctx, m.Name, 0)
	switch {
	case windrow.IsNotFound(err):
	case err != nil:
		return err
	case current.Digest == m.Digest && current.SDK != m.SDK:
		what = fmt.Sprintf("%s would replace version %d, which has the same code but another SDK", m.Name, current.Version)
	case current.Digest == m.Digest:
		what = fmt.Sprintf("%s has the same code as version %d", m.Name, current.Version)
	default:
		what = fmt.Sprintf("%s would replace version %d, whose code differs", m.Name, current.Version)
	}
	for i := range m.Changes {
		if c := &m.Changes[i]; c.Kind == "task" && c.Change != wire.ChangeAdded {
			waiting, err := unfitCalls(ctx, client, m, c.Name)
			if err != nil {
				return err
			}
			c.Details = append(c.Details, waiting...)
		}
	}
	return g.app.Show(m, func(f *terminal.Fields) {
		f.Add("Module", what)
		f.Add("Commit", loader.CommitText(m.Commit))
		f.Add("Changes", changeLines(m.Changes))
		if len(m.Changes) == 0 {
			f.Add("Changes", "none in signatures, options, workflows and schedules")
		}
	})
}

// maxCheckedCalls limits the waiting calls of one task that a dry run reads.
const maxCheckedCalls = 200

// unfitCalls describes the waiting calls of a task that a new version could not take.
func unfitCalls(ctx context.Context, client *windrow.Client, m *wire.Module, task string) (lines []string, err error) {
	check, err := callCheck(m, task)
	if check == nil {
		return nil, err
	}
	checked, unfit, example := 0, 0, ""
	filter := windrow.TaskFilter{Task: task, States: []string{wire.StatePending, wire.StateRetry, wire.StateDeferred}, PageSize: maxCheckedCalls}
	for listed, err := range client.Tasks.List(ctx, filter) {
		checked++
		if checked > maxCheckedCalls {
			lines = append(lines, fmt.Sprintf("only the newest %d waiting calls were checked", maxCheckedCalls))
			break
		}
		var t *wire.Task
		if err == nil {
			t, err = client.Tasks.Get(ctx, listed.ID)
		}
		if err != nil {
			return nil, err
		}
		if reason := check(t); reason != "" {
			unfit, example = unfit+1, t.ID+": "+reason
		}
	}
	if unfit > 0 {
		lines = append(lines, fmt.Sprintf("the new code could not take %s, such as %s", terminal.Counted(unfit, "waiting call"), example),
			"they keep their version, but a retry of them needs --version")
	}
	return lines, nil
}

// callCheck returns a function that says why a version refuses a call of a task. It is nil if the task accepts all calls.
func callCheck(m *wire.Module, task string) (func(*wire.Task) (reason string), error) {
	i := slices.IndexFunc(m.Tasks, func(t wire.ModuleTask) bool { return t.CallName(m.Name) == task })
	if i < 0 {
		return func(*wire.Task) string { return "the task is gone" }, nil
	}
	if len(m.Tasks[i].Params) == 0 {
		return nil, nil
	}
	params, err := schema.Compile(m.Tasks[i].Params)
	if err != nil {
		return nil, err
	}
	return func(t *wire.Task) string {
		arguments := slices.Concat(t.Args, t.Kwargs, t.Input)
		known := len(arguments) > 0 && !bytes.Contains(arguments, []byte(`"***"`)) // large and redacted ones are not shown
		if err := params.Check(&wire.Call{Args: t.Args, Kwargs: t.Kwargs, Input: t.Input}); err != nil && known {
			return err.Error()
		}
		return ""
	}, nil
}
