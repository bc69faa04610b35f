package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func moduleCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:     "module",
		Short:   "Show, stop and delete modules, and build wheels for them",
		Example: "  windrow module list\n  windrow module show job",
	})
	cmd.AddCommand(moduleList(a), moduleShow(a), moduleInspect(a), moduleRemove(a), moduleDownload(a), moduleStop(a), moduleResume(a), wheelCommand(a))
	return cmd
}

func taskList(m *wire.Module) string {
	names := make([]string, len(m.Tasks))
	for i, t := range m.Tasks {
		names[i] = t.CallName(m.Name)
	}
	return strings.Join(names, ", ")
}

func moduleList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List modules with their newest versions",
		Example: "  windrow module list\n  windrow module list -o json",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NAME", ">VERSION", "PUSHED", "?KIND", "?>SIZE", "?LANGUAGE", "TASKS")
			return showList(a, c.Modules.List(cmd.Context()), 0, t, func(m wire.Module) []string {
				tasks := taskList(&m)
				if n := len(m.ImportErrors); n > 0 {
					tasks = fmt.Sprintf("(import errors: %d) %s", n, tasks)
				}
				if m.Stopped {
					tasks = "(stopped) " + tasks
				}
				return []string{m.Name, fmt.Sprint(m.Version), ago(a.now(), m.CreatedAt.Time), m.Kind, size(m.Size), m.Language, tasks}
			})
		}),
	}
}

func moduleShow(a *app) *cobra.Command {
	var version uint32
	cmd := &cobra.Command{
		Use:               "show NAME",
		Short:             "Show a module with its tasks, and the commits of its versions",
		Example:           "  windrow module show sums\n  windrow module show sums --version 2",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(moduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			m, err := c.Modules.Get(cmd.Context(), args[0], version)
			if err != nil {
				return err
			}
			return a.show(m, func(f *fields) { a.moduleFields(f, m) })
		}),
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "version `N` (default the newest)")
	return cmd
}

func (a *app) moduleFields(f *fields, m *wire.Module) {
	f.add("Name", m.Name)
	if m.Stopped {
		f.add("State", "stopped: windrow module resume "+m.Name)
	}
	f.add("Version", fmt.Sprint(m.Version))
	f.add("Versions", numbers(m.Versions))
	f.add("Kind", m.Kind)
	if m.Kind == "script" {
		f.add("Language", m.Language)
	}
	f.add("Digest", m.Digest)
	f.add("Size", size(m.Size))
	f.add("Pushed", a.moment(m.CreatedAt))
	f.add("History", historyLines(a, m.History))
	f.add("Made with", m.Toolchain)
	f.add("Tasks", taskLines(m))
	f.add("Argv", commandLine(defaultArgv(m)))
	workflows := make([]string, len(m.Workflows))
	for i, w := range m.Workflows {
		if workflows[i] = w.Name; w.ModuleVersion != 0 {
			workflows[i] += fmt.Sprintf("  runs version %d", w.ModuleVersion)
		}
	}
	f.add("Workflows", strings.Join(workflows, "\n"))
	f.add("Import errors", importErrors(m, nil))
	if m.MemoryMin > 0 {
		f.add("Memory", "starts with "+size(int64(m.MemoryMin)))
	}
	f.add("Features", strings.Join(m.Features, ", "))
	if m.InUseBy > 0 {
		f.add("Used by", "unfinished tasks or runs")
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
		lines[i] = strings.TrimRight(fmt.Sprintf("%-*s  %s", width, t.CallName(m.Name), short(about, longDescription)), " ")
	}
	return strings.Join(lines, "\n")
}

// longDescription is the maximum length of a description in a line.
const longDescription = 80

func numbers(list []uint32) string {
	words := make([]string, len(list))
	for i, n := range list {
		words[i] = fmt.Sprint(n)
	}
	return strings.Join(words, ", ")
}

func moduleRemove(a *app) *cobra.Command {
	var version uint32
	cmd := &cobra.Command{
		Use:               "remove NAME",
		Short:             "Delete a module, or one version of it",
		Long:              "Delete a module with all its versions, or with --version only one of them. This fails\nwhile unfinished tasks or runs use it.",
		Example:           "  windrow module remove sums --version 1\n  windrow module remove sums",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(moduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Modules.Delete(cmd.Context(), args[0], version); err != nil {
				return err
			}
			what := "module " + args[0]
			if version > 0 {
				what = fmt.Sprintf("version %d of module %s", version, args[0])
			}
			return a.removed(args[0], what)
		}),
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "delete only version `N`")
	return cmd
}

// removed reports that something was deleted, because the API returns no
// content then.
func (a *app) removed(name, what string) error {
	return a.say(map[string]any{"name": name, "removed": true}, "deleted %s", what)
}

func moduleDownload(a *app) *cobra.Command {
	var version uint32
	var file string
	cmd := &cobra.Command{
		Use:   "download NAME",
		Short: "Download a module and verify its digest",
		Example: "  windrow module download sums\n  windrow module download sums --version 1 --file old.wasm\n  windrow module download sums --file - " +
			"| wasm-tools print",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(moduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if file == "-" {
				_, err := c.Modules.Download(cmd.Context(), args[0], version, a.out)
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
			return a.say(m, "wrote %s: %s version %d, %s", file, m.Name, m.Version, size(m.Size))
		}),
	}
	cmd.Flags().Uint32Var(&version, "version", 0, "version `N` (default the newest)")
	cmd.Flags().StringVar(&file, "file", "", "`FILE` to write, - for standard output (default NAME.wasm, or NAME.tar.gz for source code)")
	return cmd
}

// writeFile writes a file atomically: it gets its name only when it is
// complete.
func writeFile(file string, write func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(file), ".windrow-*")
	if err != nil {
		return asUsage(err)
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
		return asUsage(err)
	}
	if err := os.Rename(f.Name(), file); err != nil {
		return asUsage(err)
	}
	return nil
}
