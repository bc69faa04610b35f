package taskcmd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// NewFailureTable returns a table for failed tasks by cause.
func NewFailureTable() *terminal.Table {
	return terminal.NewTable(">COUNT", "TASK", "LAST", "?>RETRYABLE", "ID", "CAUSE", "ERROR")
}

// FailureRow returns the row of a cause for NewFailureTable.
func FailureRow(a *cli.App, g wire.FailureGroup) []string {
	return []string{fmt.Sprint(g.Count), failedWork(&g), a.Ago(g.LastAt.Time), fmt.Sprint(g.Retryable), a.ID(cmp.Or(g.TaskID, g.RunID)),
		g.Cause, cli.ErrorLine(g.Error)}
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
func (g *Group) listCauses(cmd *cobra.Command, filter *windrow.TaskFilter, limit int) error {
	for _, name := range ungrouped {
		if cmd.Flags().Changed(name) {
			return cli.Usagef("--%s and --group-by cannot be used together: use --task and --since", name)
		}
	}
	c, err := g.app.Connect()
	if err != nil {
		return err
	}
	var within time.Duration
	if !filter.Since.IsZero() {
		within = g.app.Now().Sub(filter.Since)
	}
	o, err := c.OverviewWithClosed(cmd.Context(), within)
	if err != nil {
		return err
	}
	groups := func(yield func(wire.FailureGroup, error) bool) {
		for _, cause := range o.Failures {
			named := filter.Task == "" || cause.Task == filter.Task || strings.HasPrefix(cause.Task, strings.TrimSuffix(filter.Task, ".")+".")
			if named && !yield(cause, nil) {
				return
			}
		}
	}
	row := func(cause wire.FailureGroup) []string { return FailureRow(g.app, cause) }
	if err := cli.ShowList(g.app, groups, limit, NewFailureTable(), row); err != nil || g.app.JSON() {
		return err
	}
	if o.FailuresTruncated {
		g.app.Remark("There are more causes: use a shorter time with --since.")
	}
	g.app.Remark(RetryHint)
	return nil
}

// RetryHint is printed below a table of failures.
const RetryHint = "To retry the tasks of a cause: windrow task retry --cause CAUSE"

// listDeadLetters implements task list --dead.
func (g *Group) listDeadLetters(cmd *cobra.Command, c *windrow.Client, queue string, limit int) error {
	if queue == "" {
		return cli.Usagef("--dead needs --queue QUEUE: `windrow queue list` shows which queues have dead letters")
	}
	if other := cli.OtherFlag(cmd, "dead", "queue", "limit"); other != "" {
		return cli.Usagef("--%s and --dead cannot be used together", other)
	}
	t := terminal.NewTable("TASK", "?>DELIVERIES", "?CREATED", "ENDED", "ID", "RETRIED AS", "ERROR")
	return cli.ShowList(g.app, c.Queues.DeadLetters(cmd.Context(), queue), limit, t, func(t wire.Task) []string {
		return []string{t.Task, fmt.Sprint(t.Delivery), g.app.Ago(t.CreatedAt.Time), g.app.Ago(t.FinishedAt.Time),
			g.app.ID(t.ID), g.app.ID(t.RetriedAs), cli.ErrorLine(t.Error)}
	})
}
