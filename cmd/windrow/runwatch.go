package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func runWatch(a *app) *cobra.Command {
	var raw bool
	cmd := &cobra.Command{
		Use:   "watch ID",
		Short: "Follow a run until it ends, then print its result",
		Long: `Follow a run until it ends, then print its result. On a terminal, the command shows the
steps as a tree with their states and times. Otherwise, it prints a line when a step
starts or finishes. Both go to stderr.`,
		Example:           "  windrow run watch 00000000",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(runIDs),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			r, err := a.watchRun(cmd.Context(), c, args[0])
			if err != nil {
				return &waitError{id: args[0], run: true, err: err}
			}
			return a.ended(cmd.Context(), c, r, raw)
		}),
	}
	cmd.Flags().BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	return cmd
}

// watchStep is the polling interval of run watch.
const watchStep = 250 * time.Millisecond

// watchRun shows a run until it has ended. It writes to standard error, because the
// output is the result.
func (a *app) watchRun(ctx context.Context, c *windrow.Client, id string) (*wire.Run, error) {
	show := (&runLog{out: a.errs, now: a.now, states: map[string]string{}}).show
	if a.errScreen.terminal {
		view := &live{out: a.errs}
		show = func(r *wire.Run) error { return view.draw(runPicture(r, a.now(), a.errScreen)) }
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
func runPicture(r *wire.Run, now time.Time, s screen) string {
	var b strings.Builder
	state := runState(r)
	begin, end := beginOf(r), now
	if !r.FinishedAt.IsZero() {
		end = r.FinishedAt.Time
	}
	name := strings.TrimSpace(clean(runs(r)) + " " + logicalDate(r.LogicalDate, r.Timezone))
	fmt.Fprintf(&b, "%s  %s  %s\n", name, s.paint(stateColour(state), state), span(max(end.Sub(begin), 0).Truncate(100*time.Millisecond)))
	if r.TasksTruncated {
		fmt.Fprintf(&b, "%d unfinished steps of %d\n", r.UnfinishedNodes, r.TaskCount)
		return b.String()
	}
	rows := newRunTree(r)
	_, height := s.size()
	rows, hidden := mostUrgent(r, rows, max(height-4, 1))
	t := newTable("STEP", "STATE", "?>START", ">TOOK", "DETAILS")
	for _, row := range rows {
		n := r.Tasks[row.node]
		t.row(row.lines+row.node, stateName(n.State), startOf(&n, begin), elapsed(&n, now), nodeReason(r, &n))
	}
	t.format(&b, s)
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
	return "+" + span(after)
}

// elapsed returns how long a node took, or has been running.
func elapsed(n *wire.RunTask, now time.Time) string {
	if n.StartedAt.IsZero() || !n.FinishedAt.IsZero() || wire.Final(n.State) {
		return nodeTook(n)
	}
	return span(max(now.Sub(n.StartedAt.Time), 0).Truncate(100 * time.Millisecond))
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
		width = max(width, min(textWidth(name), usefulWidth))
		before, known := l.states[name]
		if l.states[name] = n.State; before != n.State && (known || n.State != wire.StatePending) {
			changed = append(changed, name)
		}
	}
	slices.SortFunc(changed, func(x, y string) int {
		return cmp.Or(l.changedAt(r, x).Compare(l.changedAt(r, y)), strings.Compare(x, y))
	})
	for _, name := range changed {
		n := r.Tasks[name]
		pad := strings.Repeat(" ", max(width-textWidth(name), 0))
		line := fmt.Sprintf("%s  %s%s  %-15s  %-6s  %s", clock(l.changedAt(r, name)), clean(name), pad, stateName(n.State), nodeTook(&n), clean(nodeReason(r, &n)))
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
