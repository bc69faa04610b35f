package statuscmd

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

// TopCommand returns the command "top".
func (g *Group) TopCommand() *cobra.Command {
	var every time.Duration
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Watch queues, workers, rates and failed tasks",
		Long: `Watch queues, workers, rates and failed tasks, until you press q. If the output
is not a terminal, or with -o json, the command prints the current state once.

Rates are those of the last one to two minutes, waiting and run times those of the last
five.`,
		Example: "  windrow top\n  windrow top --interval 5s",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			if every < minInterval {
				return cli.Usagef("--interval %s: the minimum is %s", every, minInterval)
			}
			load, err := g.readLoad(cmd.Context(), c)
			switch {
			case err != nil:
				return err
			case g.app.JSON():
				return g.app.PrintJSON(load)
			case !g.app.Screen.Terminal:
				_, err := io.WriteString(g.app.Out, load.picture(g.app.Screen))
				return err
			}
			return g.watchLoad(cmd.Context(), c, load, every)
		}),
	}
	cmd.Flags().DurationVar(&every, "interval", 2*time.Second, "update after this `DURATION`")
	return cmd
}

// minInterval protects the cluster from needless requests.
const minInterval = 500 * time.Millisecond

// load is what the cluster does now.
type load struct {
	Stats    *wire.Stats   `json:"stats"` // of the last minutes, by queue
	Queues   []wire.Queue  `json:"queues"`
	Workers  []wire.Worker `json:"workers"`
	Failures []wire.Task   `json:"failures"` // the first of the task list
}

const (
	loadTime      = 5 * time.Minute
	shownFailures = 5
)

func (g *Group) readLoad(ctx context.Context, c *windrow.Client) (*load, error) {
	l := &load{}
	var err error
	l.Stats, err = c.Stats(ctx, windrow.StatsQuery{Since: g.app.Now().Add(-loadTime), Step: time.Minute, By: "queue"})
	if err != nil {
		return nil, err
	}
	l.Queues, err = windrow.Collect(c.Queues.List(ctx), 0)
	if err != nil {
		return nil, err
	}
	l.Workers, err = windrow.Collect(c.Workers.List(ctx), 0)
	if err != nil {
		return nil, err
	}
	failed := windrow.TaskFilter{States: []string{wire.StateFailure}, PageSize: shownFailures}
	l.Failures, err = windrow.Collect(c.Tasks.List(ctx, failed), shownFailures)
	return l, err
}

// Escape sequences for a second page of the terminal, so that the text before the
// command is still there afterwards.
const (
	openPage  = "\x1b[?1049h\x1b[?25l\x1b[H"
	closePage = "\x1b[?25h\x1b[?1049l"
)

// watchLoad shows the load until the user ends it.
func (g *Group) watchLoad(ctx context.Context, c *windrow.Client, l *load, every time.Duration) error {
	keys := terminal.OpenKeyboard()
	defer keys.Close()
	fmt.Fprint(g.app.Out, openPage)
	defer fmt.Fprint(g.app.Out, closePage)
	view := &terminal.Live{Out: g.app.Out, Page: true}
	tick := time.NewTicker(every)
	defer tick.Stop()
	problem := ""
	for {
		if err := view.Draw(problem + l.picture(g.app.Screen)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case key, ok := <-keys.Pressed:
			if !ok || key == 'q' || key == terminal.InterruptKey {
				return nil
			}
			continue
		case <-tick.C:
		}
		next, err := g.readLoad(ctx, c)
		problem = ""
		if err != nil {
			problem = g.app.Screen.Paint(terminal.Red, terminal.Clean("Old data: "+g.app.Explain(ctx, err).Summary)) + "\n"
			continue
		}
		l = next
	}
}

// picture draws the load as text that fits the terminal.
func (l *load) picture(s terminal.Screen) string {
	now := l.Stats.Until.Time
	var b strings.Builder
	l.summary(&b, now, s)
	queues, workers := l.queueTable(now), l.workerTable(now)
	failures := terminal.NewTable("TASK", "WHEN", "ID", "ERROR")
	for _, t := range l.Failures {
		id := t.ID
		if s.Terminal {
			id = wire.ShortID(id)
		}
		failures.Row(cli.CallText(&t, s), terminal.Ago(now, t.FinishedAt.Time), id, cli.ErrorLine(t.Error))
	}
	if s.Terminal {
		_, rows := s.Size()
		remaining := rows - strings.Count(b.String(), "\n") - len(l.Failures) - 8 // headings and blank lines
		workers.Limit(max(remaining/3, 1))
		queues.Limit(max(remaining-len(workers.Rows), 1))
	}
	for _, t := range []*terminal.Table{queues, workers, failures} {
		if len(t.Rows) > 0 {
			b.WriteByte('\n')
			t.Format(&b, s)
		}
	}
	return b.String()
}

// summary shows the use of the workers' slots and the rates of all queues.
func (l *load) summary(b *strings.Builder, now time.Time, s terminal.Screen) {
	var busy, slots uint32
	workers := 0
	for _, w := range l.Workers {
		if w.LostAt.IsZero() {
			workers, busy, slots = workers+1, busy+w.Outstanding, slots+w.Concurrency
		}
	}
	pending := 0
	for _, q := range l.Queues {
		pending += q.Pending
	}
	var sum wire.StatsBucket
	for i := range l.Stats.Groups {
		add(&sum, lastMinutes(&l.Stats.Groups[i], now))
	}
	used := 0.0
	if slots > 0 {
		used = min(float64(busy)/float64(slots), 1)
	}
	fmt.Fprintf(b, "%s  %s\n", s.Paint(terminal.Bold, "windrow top"), now.UTC().Format("15:04:05 UTC"))
	fmt.Fprintf(b, "Slots  %s  %d of %d, %s\n", terminal.Bar(used), busy, slots, terminal.Counted(workers, "worker"))
	fmt.Fprintf(b, "Tasks  %s submitted, %s succeeded, %s failed, %s retried, %d pending\n",
		frequency(sum.Submitted, now), frequency(sum.Success, now), frequency(sum.Failure, now), frequency(sum.Retries, now), pending)
}

func (l *load) queueTable(now time.Time) *terminal.Table {
	groups := map[string]*wire.StatsGroup{}
	for i := range l.Stats.Groups {
		groups[l.Stats.Groups[i].Name] = &l.Stats.Groups[i]
	}
	queues := slices.SortedFunc(slices.Values(l.Queues), func(x, y wire.Queue) int {
		return cmp.Or(y.Pending-x.Pending, y.Running-x.Running, strings.Compare(x.Name, y.Name))
	})
	t := terminal.NewTable("QUEUE", "STATE", ">PENDING", ">RUNNING", ">IN", ">DONE", ">FAILED", "?>WAIT P95", "?>RUN P95", "?>OLDEST", "?RATE LIMIT")
	for _, q := range queues {
		group := groups[q.Name]
		if group == nil {
			group = &wire.StatsGroup{}
		}
		recent := lastMinutes(group, now)
		t.Row(q.Name, cli.QueueState(&q), terminal.Count(q.Pending), terminal.Count(q.Running), frequency(recent.Submitted, now), frequency(recent.Success, now),
			frequency(recent.Failure, now),
			p95(group.Total.WaitMS), p95(group.Total.RunMS), cli.OldestText(&q), cli.RateText(&q))
	}
	return t
}

func (l *load) workerTable(now time.Time) *terminal.Table {
	t := terminal.NewTable("WORKER", "STATE", ">BUSY", ">SLOTS", ">CPU", ">MEMORY", "?DISK FREE", "?QUEUES")
	for _, w := range l.Workers {
		t.Row(w.ID, cli.WorkerState(&w, now), fmt.Sprint(w.Outstanding), fmt.Sprint(w.Concurrency), cli.CPUUse(&w.MachineUsage), cli.MemoryUse(&w.MachineUsage),
			cli.DiskFree(&w.MachineUsage),
			cli.ServedQueues(&w))
	}
	return t
}

// recentStart returns the start of the time whose rates are shown: the last full
// minute and the current one.
func recentStart(now time.Time) time.Time { return now.Truncate(time.Minute).Add(-time.Minute) }

func lastMinutes(g *wire.StatsGroup, now time.Time) (sum wire.StatsBucket) {
	for _, b := range g.Buckets {
		if !b.At.Before(recentStart(now)) {
			add(&sum, b)
		}
	}
	return sum
}

func add(sum *wire.StatsBucket, b wire.StatsBucket) {
	sum.Submitted += b.Submitted
	sum.Success += b.Success
	sum.Failure += b.Failure
	sum.Retries += b.Retries
}

// frequency formats a number of tasks in the recent time as a rate.
func frequency(n int64, now time.Time) string {
	perSecond := float64(n) / now.Sub(recentStart(now)).Seconds()
	switch {
	case n == 0:
		return "0"
	case perSecond < 1:
		return fmt.Sprintf("%.0f/m", max(perSecond*60, 1))
	case perSecond < 10:
		return fmt.Sprintf("%.1f/s", perSecond)
	}
	return fmt.Sprintf("%.0f/s", perSecond)
}

func p95(t *wire.StatsTimes) string {
	if t == nil {
		return ""
	}
	return terminal.Span(time.Duration(t.P95 * float64(time.Millisecond)))
}
