package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// newFailureTable returns a table for failed tasks by cause.
func newFailureTable() *table {
	return newTable(">COUNT", "TASK", "LAST", "?>RETRYABLE", "ID", "CAUSE", "ERROR")
}

func (a *app) failureRow(g wire.FailureGroup) []string {
	return []string{fmt.Sprint(g.Count), failedWork(&g), ago(a.now(), g.LastAt.Time), fmt.Sprint(g.Retryable), a.id(cmp.Or(g.TaskID, g.RunID)),
		g.Cause, errorLine(g.Error)}
}

// failedWork names the task. It names a step only if that is all that has failed: a group can have the tasks of several workflows, and of none.
func failedWork(g *wire.FailureGroup) string {
	if g.Node != "" && g.Count == 1 {
		return g.Workflow + "/" + g.Node
	}
	return cmp.Or(g.Task, g.Workflow)
}

// groupErrors is the only value of --group-by.
const groupErrors = "error"

// ungrouped lists the flags of task list that do not apply to groups.
var ungrouped = []string{"state", "queue", "worker", "label", "until", "search", "version"}

// listCauses lists failed tasks by cause, for task list --group-by error.
func (a *app) listCauses(cmd *cobra.Command, filter *windrow.TaskFilter, limit int) error {
	for _, name := range ungrouped {
		if cmd.Flags().Changed(name) {
			return usagef("--%s and --group-by cannot be used together: use --task and --since", name)
		}
	}
	c, err := a.connect()
	if err != nil {
		return err
	}
	var within time.Duration
	if !filter.Since.IsZero() {
		within = a.now().Sub(filter.Since)
	}
	o, err := c.OverviewWithClosed(cmd.Context(), within)
	if err != nil {
		return err
	}
	groups := func(yield func(wire.FailureGroup, error) bool) {
		for _, g := range o.Failures {
			named := filter.Task == "" || g.Task == filter.Task || strings.HasPrefix(g.Task, strings.TrimSuffix(filter.Task, ".")+".")
			if named && !yield(g, nil) {
				return
			}
		}
	}
	if err := showList(a, groups, limit, newFailureTable(), a.failureRow); err != nil || a.json() {
		return err
	}
	if o.FailuresTruncated {
		a.remark("There are more causes: use a shorter time with --since.")
	}
	a.remark(retryHint)
	return nil
}

const retryHint = "To retry the tasks of a cause: windrow task retry --cause CAUSE"
