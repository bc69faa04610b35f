package main

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func statusCommand(a *app) *cobra.Command {
	var since string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show problems, open failures by cause, waiting tasks and the next runs",
		Long: `Show whether the cluster is healthy, which tasks failed or wait and why, which approvals
are open, and which schedules run next. Failures of any age are listed until somebody
retries or dismisses them.

The exit code is 0 if the cluster is healthy, and 1 if it has a problem that needs
attention, such as a server that does not answer. Warnings and failed tasks do not change
it.`,
		Example: "  windrow status\n  windrow status --since 7d\n  windrow status -o json",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			d, err := wire.ParseDuration(since)
			if err != nil || d <= 0 {
				return usagef("--since %s: use a duration such as 24h", since)
			}
			o, err := c.Overview(cmd.Context(), d.Std())
			if err != nil {
				return err
			}
			a.empty = o.Running+o.Waiting == 0
			if a.json() {
				err = a.printJSON(o)
			} else {
				err = a.showOverview(o)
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
	return failCheck(errors.New("the cluster has " + counted(n, "problem")))
}

func (a *app) showOverview(o *wire.Overview) error {
	failures := newFailureTable()
	for _, g := range o.Failures {
		failures.row(a.failureRow(g)...)
	}
	var waits strings.Builder
	for _, g := range o.Waits {
		waits.WriteString(clean(g.Text) + "\n")
	}
	approvals := "Open approvals"
	if len(o.Approvals) == wire.MaxOverviewEntries {
		approvals = "Oldest open approvals"
	}
	var b strings.Builder
	a.headline(&b, o)
	for _, part := range []struct{ title, text string }{
		{"Open failures", a.tableText(failures, failureNotes(o)...)},
		{"Waiting", waits.String()},
		{approvals, a.tableText(a.approvalTable(o.Approvals), "To answer one: windrow run approve ID STEP, or windrow run reject ID STEP")},
		{"Next", a.tableText(a.nextTable(o.Next))},
	} {
		if part.text != "" {
			b.WriteString("\n" + a.screen.paint(bold, part.title) + "\n" + part.text)
		}
	}
	_, err := fmt.Fprint(a.out, b.String())
	return err
}

// tableText returns a table with notes below it, or "" if it has no rows.
func (a *app) tableText(t *table, notes ...string) string {
	if len(t.rows) == 0 {
		return ""
	}
	var b strings.Builder
	t.format(&b, a.screen)
	for _, line := range notes {
		b.WriteString(line + "\n")
	}
	return b.String()
}

// headline answers in a few lines whether anything is wrong.
func (a *app) headline(b *strings.Builder, o *wire.Overview) {
	word, look := "Healthy", green
	if len(o.Problems) > 0 {
		word, look = "Healthy, with warnings", yellow
	}
	if health(o) != nil {
		word, look = "Not healthy", red
	}
	b.WriteString(a.screen.paint(look, word) + "\n")
	for _, p := range o.Problems {
		fmt.Fprintf(b, "  %s  %s\n", a.screen.paint(stateColour(p.Severity), fmt.Sprintf("%-7s", p.Severity)), clean(p.Text))
	}
	fmt.Fprintf(b, "Now: %d running, %d waiting", o.Running, o.Waiting)
	if o.Dead > 0 {
		b.WriteString(", " + counted(o.Dead, "dead letter"))
	}
	failed := fmt.Sprintf("%d failed", o.Ended.Failure)
	if o.Ended.Failure > 0 {
		failed = a.screen.paint(red, failed)
	}
	fmt.Fprintf(b, "\nLast %s: %d succeeded, %s, %d revoked\n", period(o.Until.Sub(o.Since.Time)), o.Ended.Success, failed, o.Ended.Revoked)
}

// period formats a time span like its flag: a day is 24h.
func period(d time.Duration) string {
	if d = d.Round(time.Second); d <= 48*time.Hour && d%time.Hour == 0 {
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return span(d)
}

func failureNotes(o *wire.Overview) []string {
	notes := []string{retryHint, "If they need no attention: windrow task dismiss --cause CAUSE"}
	if o.FailuresTruncated {
		return append([]string{"There are more: windrow task list --state failed"}, notes...)
	}
	return notes
}

func (a *app) approvalTable(list []wire.OpenApproval) *table {
	t := newTable("WORKFLOW", "STEP", "?DATE", "SINCE", "?EXPIRES", "ID", "SUBJECT")
	for _, x := range list {
		t.row(x.Workflow, x.Node, logicalDate(x.LogicalDate, x.Timezone), ago(a.now(), x.Since.Time), ago(a.now(), x.ExpiresAt.Time), a.id(x.RunID), x.Subject)
	}
	return t
}

func (a *app) nextTable(list []wire.NextStart) *table {
	t := newTable("WHEN", "SCHEDULE", "RUNS")
	for _, x := range list {
		runs := x.Workflow
		if runs == "" {
			runs = x.Task
		}
		t.row(ago(a.now(), x.At.Time), x.Schedule, runs)
	}
	return t
}
