package codecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/loader"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	"github.com/windrow-dev/windrow/runtime/source/wheel"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ModuleCommand returns the command "module".
func (g *Group) ModuleCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "module",
		Short:   "Show, stop and delete modules, and build wheels for them",
		Example: "  windrow module list\n  windrow module show job",
	})
	cmd.AddCommand(g.moduleList(), g.moduleShow(), g.moduleInspect(), g.moduleDelete(), g.moduleDownload(), g.moduleStop(), g.moduleResume(), g.wheelCommand())
	return cmd
}

func taskList(m *wire.Module) string {
	names := make([]string, len(m.Tasks))
	for i, t := range m.Tasks {
		names[i] = t.CallName(m.Name)
	}
	return strings.Join(names, ", ")
}

func (g *Group) moduleList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List modules with their newest versions",
		Example: "  windrow module list\n  windrow module list -o json",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", ">VERSION", "PUSHED", "?KIND", "?>SIZE", "?LANGUAGE", "TASKS")
			return cli.ShowList(g.app, c.Modules.List(cmd.Context()), 0, t, func(m wire.Module) []string {
				tasks := taskList(&m)
				if n := len(m.ImportErrors); n > 0 {
					tasks = fmt.Sprintf("(import errors: %d) %s", n, tasks)
				}
				if m.Stopped {
					tasks = "(stopped) " + tasks
				}
				return []string{m.Name, fmt.Sprint(m.Version), g.app.Ago(m.CreatedAt.Time), m.Kind, terminal.Size(m.Size), m.Language, tasks}
			})
		}),
	}
}

func (g *Group) moduleShow() *cobra.Command {
	var version uint32
	cmd := &cobra.Command{
		Use:               "show NAME",
		Short:             "Show a module with its tasks, and the commits of its versions",
		Example:           "  windrow module show sums\n  windrow module show sums --version 2",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.ModuleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			m, err := c.Modules.Get(cmd.Context(), args[0], version)
			if err != nil {
				return err
			}
			return g.app.Show(m, func(f *terminal.Fields) { g.moduleFields(f, m) })
		}),
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "version `N` (default: the latest)")
	return cmd
}

func (g *Group) moduleFields(f *terminal.Fields, m *wire.Module) {
	f.Add("Name", m.Name)
	if m.Stopped {
		f.Add("State", "stopped: windrow module resume "+m.Name)
	}
	f.Add("Version", fmt.Sprint(m.Version))
	f.Add("Versions", numbers(m.Versions))
	f.Add("Kind", m.Kind)
	if m.Kind == "script" {
		f.Add("Language", m.Language)
	}
	f.Add("Digest", m.Digest)
	f.Add("Size", terminal.Size(m.Size))
	f.Add("Pushed", g.app.Moment(m.CreatedAt))
	f.Add("History", g.historyLines(m.History))
	f.Add("Made with", m.Toolchain)
	f.Add("Tasks", taskLines(m))
	f.Add("Argv", cli.CommandLine(defaultArgv(m)))
	workflows := make([]string, len(m.Workflows))
	for i, w := range m.Workflows {
		workflows[i] = w.Name
		if w.ModuleVersion != 0 {
			workflows[i] += fmt.Sprintf("  runs version %d", w.ModuleVersion)
		}
	}
	f.Add("Workflows", strings.Join(workflows, "\n"))
	f.Add("Import errors", loader.ImportErrors(m, nil))
	if m.MemoryMin > 0 {
		f.Add("Memory", "starts with "+terminal.Size(int64(m.MemoryMin)))
	}
	f.Add("Features", strings.Join(m.Features, ", "))
	if m.InUseBy > 0 {
		f.Add("Used by", "unfinished tasks or runs")
	}
}

// defaultArgv returns the default arguments of a command module.
func defaultArgv(m *wire.Module) []string {
	var defaults struct {
		Argv []string `json:"argv"`
	}
	if len(m.Tasks) == 1 {
		_ = json.Unmarshal(m.Tasks[0].Defaults, &defaults) // a module may have no defaults
	}
	return defaults.Argv
}

// taskLines lists the tasks with their descriptions, one per line.
func taskLines(m *wire.Module) string {
	width := 0
	for _, t := range m.Tasks {
		width = max(width, len(t.CallName(m.Name)))
	}
	lines := make([]string, len(m.Tasks))
	for i, t := range m.Tasks {
		about := strings.Join(strings.Fields(t.Description), " ")
		lines[i] = strings.TrimRight(fmt.Sprintf("%-*s  %s", width, t.CallName(m.Name), terminal.Short(about, cli.LongDescription)), " ")
	}
	return strings.Join(lines, "\n")
}

func numbers(list []uint32) string {
	words := make([]string, len(list))
	for i, n := range list {
		words[i] = fmt.Sprint(n)
	}
	return strings.Join(words, ", ")
}

func (g *Group) moduleDelete() *cobra.Command {
	var version uint32
	cmd := &cobra.Command{
		Use:               "delete NAME",
		Short:             "Delete a module, or one version of it",
		Long:              "Delete a module with all its versions, or with --version only one of them. This fails\nwhile unfinished tasks or runs use it.",
		Example:           "  windrow module delete sums --version 1\n  windrow module delete sums",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.ModuleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Modules.Delete(cmd.Context(), args[0], version); err != nil {
				return err
			}
			what := "module " + args[0]
			if version > 0 {
				what = fmt.Sprintf("version %d of module %s", version, args[0])
			}
			return g.app.Removed(args[0], what)
		}),
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "delete only version `N`")
	return cmd
}

func (g *Group) moduleDownload() *cobra.Command {
	var version uint32
	var file string
	cmd := &cobra.Command{
		Use:   "download NAME",
		Short: "Download a module and verify its digest",
		Example: "  windrow module download sums\n  windrow module download sums --version 1 --file old.wasm\n  windrow module download sums --file - " +
			"| wasm-tools print",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.ModuleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if file == "-" {
				_, err := c.Modules.Download(cmd.Context(), args[0], version, g.app.Out)
				return err
			}
			if file == "" {
				m, err := c.Modules.Get(cmd.Context(), args[0], version)
				if err != nil {
					return err
				}
				file = args[0] + ".wasm"
				if m.Kind == "script" {
					file = args[0] + ".tar.gz"
				}
			}
			var m *wire.Module
			err := writeFile(file, func(w io.Writer) (err error) {
				m, err = c.Modules.Download(cmd.Context(), args[0], version, w)
				return err
			})
			if err != nil {
				return err
			}
			return g.app.Say(m, "wrote %s: %s version %d, %s", file, m.Name, m.Version, terminal.Size(m.Size))
		}),
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "version `N` (default: the latest)")
	cmd.Flags().StringVar(&file, "file", "", "`FILE` to write, - for standard output (default NAME.wasm, or NAME.tar.gz for source code)")
	return cmd
}

// writeFile writes a file atomically: it gets its name only when it is
// complete.
func writeFile(file string, write func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(file), ".windrow-*")
	if err != nil {
		return cli.AsUsage(err)
	}
	defer func() { _ = os.Remove(f.Name()) }() // fails after a success, because the file was renamed
	err = write(f)
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if err != nil {
		return err
	}
	if err := os.Chmod(f.Name(), 0o644); err != nil {
		return cli.AsUsage(err)
	}
	if err := os.Rename(f.Name(), file); err != nil {
		return cli.AsUsage(err)
	}
	return nil
}

func (g *Group) moduleStop() *cobra.Command {
	cmd := g.moduleControl("stop", (*windrow.ModuleService).Stop, "module %s is stopped")
	cmd.Short = "Stop a module, including its running tasks"
	cmd.Long = "Stop the running tasks of a module, and start no new ones until you resume it. New\ncalls are rejected. Waiting tasks are kept. " +
		"Interrupted tasks return to their queues,\nunless they run at most once."
	return cmd
}

func (g *Group) moduleResume() *cobra.Command {
	cmd := g.moduleControl("resume", (*windrow.ModuleService).Resume, "module %s is active")
	cmd.Short = "Resume a stopped module"
	return cmd
}

func (g *Group) moduleControl(verb string, do func(*windrow.ModuleService, context.Context, string) (*wire.Module, error), said string) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " NAME",
		Example:           "  windrow module " + verb + " sums",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.ModuleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			m, err := do(c.Modules, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(m, said, m.Name)
		}),
	}
}

// RollbackCommand returns the command "rollback".
func (g *Group) RollbackCommand() *cobra.Command {
	var to uint32
	cmd := &cobra.Command{
		Use:   "rollback [MODULE]",
		Short: "Make an earlier version of a module current again",
		Long: `Create a new version with the code, workflows and schedules of an earlier one. You do not
need its source. The default is the module in the current folder, and the version before
the current one. A second rollback goes further back.

Unfinished tasks and runs keep their versions. windrow module show lists the versions.`,
		Example:           "  windrow rollback\n  windrow rollback billing --to 12",
		Args:              cli.ArgCount(0, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.ModuleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if len(args) == 0 {
				args = []string{loader.ModuleName(".")}
			}
			current, err := c.Modules.Get(cmd.Context(), args[0], 0)
			if err != nil {
				return err
			}
			to = cmp.Or(to, previousVersion(current))
			if to == 0 {
				return cli.Usagef("module %s has no version before %d: choose one with --to", current.Name, cmp.Or(current.RollbackOf, current.Version))
			}
			m, created, err := c.Modules.RollBack(cmd.Context(), current.Name, to)
			if err != nil {
				return err
			}
			if !created {
				return g.app.Say(m, "%s version %d has the code of version %d already", m.Name, m.Version, to)
			}
			if current.InUseBy > 0 {
				g.app.Note(fmt.Sprintf("unfinished runs and tasks keep their code: cancel or revoke those with %s@%d if it must not run", m.Name, current.Version))
				g.app.Remark("  List the runs: windrow run list --state queued,running")
				g.app.Remark("  List the tasks, except future steps of runs: windrow task list --task %s --version %d --state pending,received,started,retry,deferred",
					m.Name, current.Version)
			}
			if !g.app.JSON() {
				g.app.Remark("To see which finished tasks ran with %s@%d: windrow task list --task %[1]s --version %[2]d --state success,failed --limit 0",
					m.Name, current.Version)
			}
			return g.app.Show(m, func(f *terminal.Fields) {
				f.Add("Module", fmt.Sprintf("%s version %d, with the code of version %d", m.Name, m.Version, to))
				f.Add("Commit", loader.CommitText(m.Commit))
				f.Add("Changes", changeLines(m.Changes))
			})
		}),
	}
	cmd.Flags().Uint32Var(&to, "to", 0, "go back to version `N`")
	return cmd
}

// previousVersion returns the version before the one that first had a module's code, or 0. After a rollback, it is
// not the version that was just given up.
func previousVersion(m *wire.Module) uint32 {
	i, _ := slices.BinarySearch(m.Versions, cmp.Or(m.RollbackOf, m.Version))
	if i == 0 {
		return 0
	}
	return m.Versions[i-1]
}

// historyLines lists versions with their times, authors and commits.
func (g *Group) historyLines(history []wire.ModuleVersion) string {
	lines := make([]string, len(history))
	for i, v := range history {
		parts := []string{fmt.Sprint(v.Version), g.app.Moment(v.CreatedAt)}
		if v.PushedBy != "" {
			parts = append(parts, "by "+v.PushedBy)
		}
		if v.RollbackOf != 0 {
			parts = append(parts, fmt.Sprintf("rollback to %d", v.RollbackOf))
		}
		lines[i] = strings.TrimSpace(strings.Join(append(parts, loader.CommitText(v.Commit)), "  "))
	}
	return strings.Join(lines, "\n")
}

func (g *Group) wheelCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:     "wheel",
		Short:   "Build Python packages with compiled code for the sandbox",
		Example: "  windrow module wheel build ujson==5.11.0",
	})
	cmd.AddCommand(&cobra.Command{
		Use:   "build PACKAGE",
		Short: "Build a wheel from a source archive",
		Long: `Build a Python package for WebAssembly, keep the wheel in your cache, and print its path.
PACKAGE is a requirement, or the path of a source archive. windrow push then uses the wheel.

The build runs the package's code on this machine, outside any sandbox. It needs Linux,
and micromamba, mamba or conda, with which it installs its compilers in your cache.`,
		Example: "  windrow module wheel build ujson==5.11.0\n  windrow module wheel build dist/geometry-1.0.tar.gz",
		Args:    cli.ArgCount(1, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			file, err := wheel.DefaultStore().Build(cmd.Context(), args[0], g.app.Err)
			switch {
			case cmd.Context().Err() != nil:
				return cmd.Context().Err()
			case err != nil:
				return &loader.SourceError{Err: err}
			case g.app.JSON():
				return g.app.PrintJSON(file)
			}
			_, err = fmt.Fprintln(g.app.Out, file.Path)
			return err
		},
	})
	return cmd
}
