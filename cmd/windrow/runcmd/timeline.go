package runcmd

import (
	"context"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// usualChart is the width of a timeline that is not on a terminal, and minChart that
// on a narrow one.
const (
	usualChart = 60
	minChart   = 20
)

// timeline shows when each node of a run waited and ran.
func (g *Group) timeline(ctx context.Context, c *windrow.Client, r *wire.Run) error {
	tasks, more, err := firstTasks(ctx, c, r)
	if err != nil {
		return err
	}
	t := terminal.NewTable("STEP", "STATE", ">TOOK")
	for _, n := range tasks {
		name := n.Node
		if g.app.Screen.Terminal {
			name = terminal.Cut(name, terminal.UsefulWidth) // or it would take the chart's place
		}
		t.Row(name, terminal.StateName(n.State), elapsed(&n, g.app.Now()))
	}
	chart := newChart(r, g.app.Now(), usualChart)
	if width := g.app.Screen.Width(); width > 0 {
		chart.width = max(minChart, width-terminal.LineWidth(t.Widths(0), terminal.UsefulWidth)-len(terminal.ColumnGap))
	}
	t.Heads = append(t.Heads, chart.scale())
	for i, n := range tasks {
		t.Rows[i] = append(t.Rows[i], chart.bar(&n, readyAt(r, &n)))
	}
	if err := t.Write(g.app.Out, g.app.Screen); err != nil {
		return err
	}
	g.noteMoreTasks(more)
	return nil
}

// readyAt returns when the last upstream node of n ended, or the zero time if one is
// still unfinished.
func readyAt(r *wire.Run, n *wire.RunTask) time.Time {
	ready := beginOf(r)
	if r.StartedAt.After(ready) && (n.StartedAt.IsZero() || !n.StartedAt.Before(r.StartedAt.Time)) { // it belongs to the retry
		ready = r.StartedAt.Time
	}
	for _, name := range r.Upstream[n.Node] {
		up := r.Tasks[name]
		if up.FinishedAt.IsZero() {
			return time.Time{}
		}
		if up.FinishedAt.After(ready) {
			ready = up.FinishedAt.Time
		}
	}
	return ready
}

// beginOf returns the start of a run, or its creation if it was retried: steps can then be older than its last start.
func beginOf(r *wire.Run) time.Time {
	if r.StartedAt.IsZero() || r.Cleared {
		return r.CreatedAt.Time
	}
	return r.StartedAt.Time
}

// chart maps the time of a run to columns.
type chart struct {
	begin, end time.Time
	width      int
}

func newChart(r *wire.Run, now time.Time, width int) *chart {
	c := &chart{begin: beginOf(r), end: now, width: width}
	if !r.FinishedAt.IsZero() {
		c.end = r.FinishedAt.Time
	}
	if !c.end.After(c.begin) {
		c.end = c.begin.Add(time.Millisecond)
	}
	return c
}

// scale labels both ends of the chart.
func (c *chart) scale() string {
	end := terminal.Span(c.end.Sub(c.begin))
	return "0s" + strings.Repeat(" ", max(1, c.width-len("0s")-terminal.TextWidth(end))) + end
}

func (c *chart) column(t time.Time) int {
	share := float64(t.Sub(c.begin)) / float64(c.end.Sub(c.begin))
	return int(min(max(share, 0), 1) * float64(c.width))
}

// bar draws the time in which a node waited, and the time in which it ran. A short
// one still has a column.
func (c *chart) bar(n *wire.RunTask, ready time.Time) string {
	start, end := n.StartedAt.Time, n.FinishedAt.Time
	if end.IsZero() {
		end = c.end
	}
	if start.IsZero() {
		if ready.IsZero() || wire.Final(n.State) {
			return ""
		}
		start = end
	}
	if ready.IsZero() || ready.After(start) {
		ready = start
	}
	from, to, last := c.column(ready), c.column(start), c.column(end)
	if !n.StartedAt.IsZero() && last == to {
		to = min(to, c.width-1)
		last = to + 1
	}
	from = min(from, to)
	return strings.Repeat(" ", from) + strings.Repeat("░", to-from) + strings.Repeat("█", last-to)
}
