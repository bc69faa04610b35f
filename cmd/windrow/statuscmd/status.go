// Package statuscmd implements status and events, which show what the cluster is doing.
package statuscmd

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/taskcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Group builds and runs the commands of this package.
type Group struct{ app *cli.App }

// New returns the commands for one invocation of the program.
func New(app *cli.App) *Group { return &Group{app: app} }

// StatusCommand returns the command "status".
func (g *Group) StatusCommand() *cobra.Command {
	var since string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show cluster health, failures, waiting tasks and upcoming runs",
		Long: `Show whether the cluster is healthy, which tasks failed or wait and why, which approvals
are open, and which schedules run next. Failures of any age are listed until somebody
retries or dismisses them.

The exit code is 0 if the cluster is healthy, and 1 if it has a problem that needs
attention, such as a server that does not answer. Warnings and failed tasks do not change
it.`,
		Example: "  windrow status\n  windrow status --since 7d\n  windrow status -o json",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			d, err := wire.ParseDuration(since)
			if err != nil || d <= 0 {
				return cli.Usagef("--since %s: use a duration such as 24h", since)
			}
			o, err := c.Overview(cmd.Context(), d.Std())
			if err != nil {
				return err
			}
			g.app.Empty = o.Running+o.Waiting == 0
			if g.app.JSON() {
				err = g.app.PrintJSON(o)
			} else {
				err = g.showOverview(o)
			}
			if err != nil {
				return err
			}
			return health(o)
		}),
	}
	cmd.Flags().StringVar(&since, "since", "24h", "count tasks that finished within this `DURATION`")
	return cmd
}

// health returns an error if the cluster has a problem that needs attention.
func health(o *wire.Overview) error {
	n := 0
	for _, p := range o.Problems {
		if p.Severity == "error" {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	return cli.FailCheck(errors.New("the cluster has " + terminal.Counted(n, "problem")))
}

func (g *Group) showOverview(o *wire.Overview) error {
	failures := taskcmd.NewFailureTable()
	for _, failure := range o.Failures {
		failures.Row(taskcmd.FailureRow(g.app, failure)...)
	}
	var waits strings.Builder
	for _, wait := range o.Waits {
		waits.WriteString(terminal.Clean(wait.Text) + "\n")
	}
	approvals := "Open approvals"
	if len(o.Approvals) == wire.MaxOverviewEntries {
		approvals = "Oldest open approvals"
	}
	var b strings.Builder
	g.headline(&b, o)
	for _, part := range []struct{ title, text string }{
		{"Open failures", g.tableText(failures, failureNotes(o)...)},
		{"Waiting", waits.String()},
		{approvals, g.tableText(g.approvalTable(o.Approvals), "To answer one: windrow run approve ID STEP [--reject]")},
		{"Next", g.tableText(g.nextTable(o.Next))},
	} {
		if part.text != "" {
			b.WriteString("\n" + g.app.Screen.Paint(terminal.Bold, part.title) + "\n" + part.text)
		}
	}
	_, err := fmt.Fprint(g.app.Out, b.String())
	return err
}

// tableText returns a table with notes below it, or "" if it has no rows.
func (g *Group) tableText(t *terminal.Table, notes ...string) string {
	if len(t.Rows) == 0 {
		return ""
	}
	var b strings.Builder
	t.Format(&b, g.app.Screen)
	for _, line := range notes {
		b.WriteString(line + "\n")
	}
	return b.String()
}

// headline answers in a few lines whether anything is wrong.
func (g *Group) headline(b *strings.Builder, o *wire.Overview) {
	word, look := "Healthy", terminal.Green
	if len(o.Problems) > 0 {
		word, look = "Healthy, with warnings", terminal.Yellow
	}
	if health(o) != nil {
		word, look = "Not healthy", terminal.Red
	}
	b.WriteString(g.app.Screen.Paint(look, word) + "\n")
	for _, p := range o.Problems {
		fmt.Fprintf(b, "  %s  %s\n", g.app.Screen.Paint(terminal.StateColour(p.Severity), fmt.Sprintf("%-7s", p.Severity)), terminal.Clean(p.Text))
	}
	fmt.Fprintf(b, "Now: %d running, %d waiting", o.Running, o.Waiting)
	if o.Dead > 0 {
		b.WriteString(", " + terminal.Counted(o.Dead, "dead letter"))
	}
	failed := fmt.Sprintf("%d failed", o.Ended.Failure)
	if o.Ended.Failure > 0 {
		failed = g.app.Screen.Paint(terminal.Red, failed)
	}
	fmt.Fprintf(b, "\nLast %s: %d succeeded, %s, %d revoked\n", period(o.Until.Sub(o.Since.Time)), o.Ended.Success, failed, o.Ended.Revoked)
}

// period formats a time span like its flag: a day is 24h.
func period(d time.Duration) string {
	d = d.Round(time.Second)
	if d <= 48*time.Hour && d%time.Hour == 0 {
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return terminal.Span(d)
}

func failureNotes(o *wire.Overview) []string {
	notes := []string{taskcmd.RetryHint, "If they need no attention: windrow task dismiss --cause CAUSE"}
	if o.FailuresTruncated {
		return append([]string{"There are more: windrow task list --state failed"}, notes...)
	}
	return notes
}

func (g *Group) approvalTable(list []wire.OpenApproval) *terminal.Table {
	t := terminal.NewTable("WORKFLOW", "STEP", "?DATE", "SINCE", "?EXPIRES", "ID", "SUBJECT")
	for _, x := range list {
		t.Row(x.Workflow, x.Node, cli.LogicalDate(x.LogicalDate, x.Timezone), g.app.Ago(x.Since.Time), g.app.Ago(x.ExpiresAt.Time), g.app.ID(x.RunID), x.Subject)
	}
	return t
}

func (g *Group) nextTable(list []wire.NextStart) *terminal.Table {
	t := terminal.NewTable("WHEN", "SCHEDULE", "RUNS")
	for _, x := range list {
		runs := x.Workflow
		if runs == "" {
			runs = x.Task
		}
		t.Row(g.app.Ago(x.At.Time), x.Schedule, runs)
	}
	return t
}
