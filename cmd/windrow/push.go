package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// push is an upload of a module from the command line.
type push struct {
	path, name string
	argv       []string
	upgrade    bool
	runScript  bool
	dryRun     bool
}

func (p *push) flags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&p.argv, "argv", nil, "default argument `ARG` of a command module's program; repeatable")
	cmd.Flags().BoolVar(&p.upgrade, "upgrade", false, "install the newest versions of the dependencies")
	cmd.Flags().BoolVar(&p.runScript, "run-build-script", false, "run the build.sh of the folder on this machine")
	cmd.Flags().BoolVar(&p.dryRun, "dry-run", false, "only check the code, and show what would change")
}

func pushCommand(a *app) *cobra.Command {
	var p push
	cmd := &cobra.Command{
		Use:   "push PATH",
		Short: "Upload Python, JavaScript or Wasm code and list its tasks",
		Long: `Upload code as a module, and list its tasks, workflows and schedules. PATH is a .py, .js
or .wasm file, a folder, or - for standard input. The module has the name in the folder's
pyproject.toml, or else that of the file or folder. So the function price in job.py becomes
the task job.price. The same code again creates no new version.

A Python file can import the files beside it. Its dependencies come from the block
"# /// script" at its top, those of a folder from requirements.txt or pyproject.toml.
They are installed with your uv or pip, as wheels for WebAssembly. None of their code
runs on this machine, unless you name a package with --build. A folder with a program
in Go is compiled first. So is one with a build.sh, if you add --run-build-script.

A name such as proj.celery:app is a Celery application in the current folder, as for
"celery -A". The module has the name of its top package.

A folder with Airflow's DAG files uploads file by file. A broken file keeps its last good
version, and the command lists its error and exits with code 4.`,
		Example: "  windrow push job.py\n  windrow push shop/ --dry-run\n  windrow push proj.celery:app\n  windrow push build/out.wasm --name sums",
		Args:    want(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			p.path = args[0]
			return a.push(cmd.Context(), &p)
		},
	}
	cmd.Flags().StringVar(&p.name, "name", "", "`NAME` of the module (default that of the project, file or folder)")
	p.flags(cmd)
	a.packages.add(cmd)
	return cmd
}

// push uploads a module and prints what it contains.
func (a *app) push(ctx context.Context, p *push) (err error) {
	name := p.name
	if name == "" {
		name = moduleName(p.path)
	}
	switch {
	case name == "":
		return usagef("standard input has no file name: set one with --name")
	case !moduleNamePattern.MatchString(name):
		return usagef("%q is not a valid module name: set one with --name. %s", name, moduleNameRule)
	}
	if needsCompiler(p.path) && !holds(p.path, "*.go") && !p.runScript {
		return usagef("%s would run on this machine, with your rights: add --run-build-script if you trust it", filepath.Join(p.path, buildScript))
	}
	tmp, err := os.MkdirTemp("", "windrow-push")
	if err != nil {
		return fmt.Errorf("create a temporary build folder: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(tmp)) }()
	c, err := a.openCode(ctx, p.path, codeOptions{upgrade: p.upgrade, buildIn: tmp})
	if err != nil {
		return err
	}
	defer c.close()
	client, err := a.connect()
	if err != nil {
		return err
	}
	var done func()
	c.Reader, done = watchUpload(c.Reader, p.path, a.errs, a.errScreen.terminal && !a.json())
	var options []windrow.PushOption
	if len(p.argv) > 0 {
		options = append(options, windrow.DefaultArgv(p.argv...))
	}
	if p.dryRun {
		options = append(options, windrow.DryRun())
	}
	m, created, err := a.upload(ctx, client, c, name, options...)
	done()
	if err != nil {
		return err
	}
	if p.dryRun {
		err = showDryRun(ctx, a, client, m)
	} else {
		err = showPushed(ctx, a, client, m, created)
	}
	if err == nil && len(m.ImportErrors) > 0 {
		return &brokenFiles{m.Name, len(m.ImportErrors)}
	}
	return err
}

func showPushed(ctx context.Context, a *app, client *windrow.Client, m *wire.Module, created bool) error {
	warnOfChanges(a, m)
	return a.show(m, func(f *fields) {
		version := fmt.Sprintf("%s version %d, %s", m.Name, m.Version, size(m.Size))
		if !created {
			version += " (unchanged)"
		}
		f.add("Module", version)
		f.add("Tasks", pushedTasks(m))
		f.add("Workflows", a.withNextRun(ctx, client, m.Workflows))
		f.add("Schedules", a.withNextRun(ctx, client, m.Schedules))
		f.add("Try", strings.Join(firstCommands(ctx, client, m), "\n"))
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
func (a *app) withNextRun(ctx context.Context, client *windrow.Client, list []wire.ModuleWorkflow) string {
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
		list = append(list, "windrow task run "+t.CallName(m.Name)+exampleFlag("input", t.Params))
	}
	if len(m.Workflows) > 0 {
		if w, err := findWorkflow(ctx, client, m.Workflows[0].Name); err == nil {
			list = append(list, w.example)
		}
	}
	return list
}

// isPartOfDAG reports whether a task cannot run alone. The name of such a task starts with that of its workflow.
func isPartOfDAG(t *wire.ModuleTask, m *wire.Module) bool {
	return slices.ContainsFunc(m.Workflows, func(w wire.ModuleWorkflow) bool { return strings.HasPrefix(t.Name, w.Name+".") }) ||
		slices.ContainsFunc(m.ImportErrors, func(e wire.ImportError) bool { return strings.HasPrefix(t.Name, e.Workflow+".") })
}

// exampleFlag returns a flag with an example of its value, unless none is needed.
func exampleFlag(flag string, schema json.RawMessage) string {
	value := exampleInput(schema)
	if value == "" {
		return ""
	}
	return " --" + flag + " '" + strings.ReplaceAll(value, "'", `'\''`) + "'"
}

// usualPackages are names that many projects have for their package, as in FastAPI's documentation,
// or for their settings. If a module had such a name, the upload of another project would replace it.
var usualPackages = []string{"app", "api", "backend", "config", "conf", "core", "main", "server", "src", "tasks", "worker"}

// moduleName derives the name of a module from its project, file or folder. The Python SDK follows the same rules.
func moduleName(path string) string {
	if path == "-" {
		return ""
	}
	dir, entry := celeryApp(path)
	own, ofProject := project.Names(dir)
	if own != "" || ofProject != "" && entry == "" {
		return cmp.Or(own, ofProject)
	}
	if entry != "" {
		path, _, _ = strings.Cut(entry, ".") // the top package
		path, _, _ = strings.Cut(path, ":")
		if name := moduleName(dir); slices.Contains(usualPackages, path) && moduleNamePattern.MatchString(name) {
			return name
		}
		return strings.ToLower(path)
	}
	if abs, err := filepath.Abs(path); err == nil {
		path = abs // "." has no name
	}
	name := filepath.Base(path)
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	name = strings.TrimSuffix(name, ".tar") // a source archive
	return strings.ToLower(strings.NewReplacer(" ", "-", ".", "-").Replace(name))
}
