package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func rollbackCommand(a *app) *cobra.Command {
	var to uint32
	cmd := &cobra.Command{
		Use:   "rollback [MODULE]",
		Short: "Make an earlier version of a module current again",
		Long: `Create a new version with the code, workflows and schedules of an earlier one. You do not
need its source. The default is the module in the current folder, and the version before
the current one. A second rollback goes further back.

Unfinished tasks and runs keep their versions. windrow module show lists the versions.`,
		Example:           "  windrow rollback\n  windrow rollback billing --to 12",
		Args:              want(0, 1),
		ValidArgsFunction: a.completeFirst(moduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if len(args) == 0 {
				args = []string{moduleName(".")}
			}
			current, err := c.Modules.Get(cmd.Context(), args[0], 0)
			if err != nil {
				return err
			}
			if to = cmp.Or(to, previousVersion(current)); to == 0 {
				return usagef("module %s has no version before %d: choose one with --to", current.Name, cmp.Or(current.RollbackOf, current.Version))
			}
			m, created, err := c.Modules.RollBack(cmd.Context(), current.Name, to)
			if err != nil {
				return err
			}
			if !created {
				return a.say(m, "%s version %d has the code of version %d already", m.Name, m.Version, to)
			}
			if current.InUseBy > 0 {
				a.note(fmt.Sprintf("unfinished runs and tasks keep their code: cancel or revoke those with %s@%d if it must not run", m.Name, current.Version))
				a.remark("  List the runs: windrow run list --state queued,running")
				a.remark("  List the tasks, except future steps of runs: windrow task list --task %s --version %d --state pending,received,started,retry,deferred",
					m.Name, current.Version)
			}
			if !a.json() {
				a.remark("To see which finished tasks ran with %s@%d: windrow task list --task %[1]s --version %[2]d --state success,failed --limit 0",
					m.Name, current.Version)
			}
			return a.show(m, func(f *fields) {
				f.add("Module", fmt.Sprintf("%s version %d, with the code of version %d", m.Name, m.Version, to))
				f.add("Commit", commitText(m.Commit))
				f.add("Changes", changeLines(m.Changes))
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
func historyLines(a *app, history []wire.ModuleVersion) string {
	lines := make([]string, len(history))
	for i, v := range history {
		parts := []string{fmt.Sprint(v.Version), a.moment(v.CreatedAt)}
		if v.PushedBy != "" {
			parts = append(parts, "by "+v.PushedBy)
		}
		if v.RollbackOf != 0 {
			parts = append(parts, fmt.Sprintf("rollback to %d", v.RollbackOf))
		}
		lines[i] = strings.TrimSpace(strings.Join(append(parts, commitText(v.Commit)), "  "))
	}
	return strings.Join(lines, "\n")
}
