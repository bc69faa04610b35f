package runcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func (g *Group) runWait() *cobra.Command {
	var raw bool
	cmd := &cobra.Command{
		Use:   "wait ID",
		Short: "Follow a run until it ends, then print its result",
		Long: `Follow a run until it ends, then print its result. On a terminal, the command shows the
steps as a tree with their states and times. Otherwise, it prints a line when a step
starts or finishes. Both go to stderr.`,
		Example:           "  windrow run wait 00000000",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.RunIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			r, err := watchRun(cmd.Context(), g.app, c, args[0])
			if err != nil {
				return &cli.WaitError{ID: args[0], Run: true, Err: err}
			}
			return ended(cmd.Context(), g.app, c, r, raw)
		}),
	}
	cmd.Flags().BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	return cmd
}

// watchStep is the polling interval of run wait.
const watchStep = 250 * time.Millisecond

// watchRun shows a run until it has ended. It writes to standard error, because the
// output is the result.
func watchRun(ctx context.Context, a *cli.App, c *windrow.Client, id string) (*wire.Run, error) {
	show := (&runLog{out: a.Err, now: a.Now, states: map[string]string{}}).show
	if a.ErrScreen.Terminal {
		view := &terminal.Live{Out: a.Err}
		show = func(r *wire.Run) error { return view.Draw(runPicture(r, a.Now(), a.ErrScreen)) }
	}
	for {
		r, err := c.Runs.WaitUpTo(ctx, id, watchStep)
		if err != nil {
			return nil, err
		}
		if err := show(r); err != nil {
			return nil, err
		}
		if wire.RunFinal(r.State) {
			return r, nil
		}
	}
}

// runPicture shows a run as a line with its progress, and a tree of its nodes.
func runPicture(r *wire.Run, now time.Time, s terminal.Screen) string {
	var b strings.Builder
	state := runState(r)
	begin, end := beginOf(r), now
	if !r.FinishedAt.IsZero() {
		end = r.FinishedAt.Time
	}
	name := strings.TrimSpace(terminal.Clean(cli.RunSubject(r)) + " " + cli.LogicalDate(r.LogicalDate, r.Timezone))
	fmt.Fprintf(&b, "%s  %s  %s\n", name, s.Paint(terminal.StateColour(state), state), terminal.Span(max(end.Sub(begin), 0).Truncate(100*time.Millisecond)))
	if r.TasksTruncated {
		fmt.Fprintf(&b, "%d unfinished steps of %d\n", r.UnfinishedNodes, r.TaskCount)
		return b.String()
	}
	rows := newRunTree(r)
	_, height := s.Size()
	rows, hidden := mostUrgent(r, rows, max(height-4, 1))
	t := terminal.NewTable("STEP", "STATE", "?>START", ">TOOK", "DETAILS")
	for _, row := range rows {
		n := r.Tasks[row.node]
		t.Row(row.lines+row.node, terminal.StateName(n.State), startOf(&n, begin), elapsed(&n, now), cli.NodeReason(r, &n))
	}
	t.Format(&b, s)
	if hidden > 0 {
		fmt.Fprintf(&b, "%d more steps\n", hidden)
	}
	return b.String()
}

// startOf returns when a node started, as the time since the start of its run.
func startOf(n *wire.RunTask, begin time.Time) string {
	if n.StartedAt.IsZero() {
		return ""
	}
	after := n.StartedAt.Sub(begin).Truncate(time.Millisecond)
	if after <= 0 {
		return "+0s"
	}
	return "+" + terminal.Span(after)
}

// elapsed returns how long a node took, or has been running.
func elapsed(n *wire.RunTask, now time.Time) string {
	if n.StartedAt.IsZero() || !n.FinishedAt.IsZero() || wire.Final(n.State) {
		return nodeTook(n)
	}
	return terminal.Span(max(now.Sub(n.StartedAt.Time), 0).Truncate(100 * time.Millisecond))
}

// mostUrgent returns at most limit rows of a tree and the number of hidden ones. If
// there are too many, it shows failed and running nodes first, without the tree.
func mostUrgent(r *wire.Run, rows []treeRow, limit int) (shown []treeRow, hidden int) {
	if len(rows) <= limit {
		return rows, 0
	}
	urgency := func(row treeRow) int {
		switch r.Tasks[row.node].State {
		case wire.StateFailure:
			return 0
		case wire.StateStarted, wire.StateReceived, wire.StateRetry, wire.StateDeferred:
			return 1
		case wire.StatePending:
			return 2
		}
		return 3
	}
	flat := make([]treeRow, len(rows))
	for i, row := range rows {
		flat[i].node = row.node
	}
	slices.SortStableFunc(flat, func(x, y treeRow) int { return urgency(x) - urgency(y) })
	return flat[:limit], len(flat) - limit
}

// runLog prints a line for each change of a node's state.
type runLog struct {
	out    io.Writer
	now    func() time.Time
	states map[string]string // last printed state by node
	open   uint32
}

func (l *runLog) show(r *wire.Run) error {
	var b strings.Builder
	if r.TasksTruncated && r.UnfinishedNodes != l.open {
		l.open = r.UnfinishedNodes
		fmt.Fprintf(&b, "%s  %d unfinished steps\n", clock(l.now()), r.UnfinishedNodes)
	}
	width := 0
	var changed []string
	for name, n := range r.Tasks {
		width = max(width, min(terminal.TextWidth(name), terminal.UsefulWidth))
		before, known := l.states[name]
		l.states[name] = n.State
		if before != n.State && (known || n.State != wire.StatePending) {
			changed = append(changed, name)
		}
	}
	slices.SortFunc(changed, func(x, y string) int {
		return cmp.Or(l.changedAt(r, x).Compare(l.changedAt(r, y)), strings.Compare(x, y))
	})
	for _, name := range changed {
		n := r.Tasks[name]
		pad := strings.Repeat(" ", max(width-terminal.TextWidth(name), 0))
		line := fmt.Sprintf("%s  %s%s  %-15s  %-6s  %s", clock(l.changedAt(r, name)), terminal.Clean(name),
			pad, terminal.StateName(n.State), nodeTook(&n), terminal.Clean(cli.NodeReason(r, &n)))
		b.WriteString(strings.TrimRight(line, " ") + "\n")
	}
	_, err := io.WriteString(l.out, b.String())
	return err
}

// changedAt returns when a node ended or started.
func (l *runLog) changedAt(r *wire.Run, name string) time.Time {
	n := r.Tasks[name]
	switch {
	case !n.FinishedAt.IsZero():
		return n.FinishedAt.Time
	case !n.StartedAt.IsZero():
		return n.StartedAt.Time
	}
	return l.now()
}

// clock formats the time of a line, in UTC like all times.
func clock(t time.Time) string { return t.UTC().Format(time.TimeOnly) }
