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

func topCommand(a *app) *cobra.Command {
	var every time.Duration
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Watch queues, workers, rates and failed tasks",
		Long: `Watch queues, workers, rates and failed tasks, until you press q. If the output
is not a terminal, or with -o json, the command prints the current state once.

Rates are those of the last one to two minutes, waiting and run times those of the last
five.`,
		Example: "  windrow top\n  windrow top --interval 5s",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			if every < minInterval {
				return usagef("--interval %s: the minimum is %s", every, minInterval)
			}
			load, err := a.readLoad(cmd.Context(), c)
			switch {
			case err != nil:
				return err
			case a.json():
				return a.printJSON(load)
			case !a.screen.terminal:
				_, err := io.WriteString(a.out, load.picture(a.screen))
				return err
			}
			return a.watchLoad(cmd.Context(), c, load, every)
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

func (a *app) readLoad(ctx context.Context, c *windrow.Client) (*load, error) {
	l := &load{}
	var err error
	if l.Stats, err = c.Stats(ctx, windrow.StatsQuery{Since: a.now().Add(-loadTime), Step: time.Minute, By: "queue"}); err != nil {
		return nil, err
	}
	if l.Queues, err = windrow.Collect(c.Queues.List(ctx), 0); err != nil {
		return nil, err
	}
	if l.Workers, err = windrow.Collect(c.Workers.List(ctx), 0); err != nil {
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
func (a *app) watchLoad(ctx context.Context, c *windrow.Client, l *load, every time.Duration) error {
	keys := openKeyboard()
	defer keys.close()
	fmt.Fprint(a.out, openPage)
	defer fmt.Fprint(a.out, closePage)
	view := &live{out: a.out, page: true}
	tick := time.NewTicker(every)
	defer tick.Stop()
	problem := ""
	for {
		if err := view.draw(problem + l.picture(a.screen)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case key, ok := <-keys.pressed:
			if !ok || key == 'q' || key == interruptKey {
				return nil
			}
			continue
		case <-tick.C:
		}
		next, err := a.readLoad(ctx, c)
		problem = ""
		if err != nil {
			problem = a.screen.paint(red, clean("Old data: "+a.explain(ctx, err).summary)) + "\n"
			continue
		}
		l = next
	}
}

// picture draws the load as text that fits the terminal.
func (l *load) picture(s screen) string {
	now := l.Stats.Until.Time
	var b strings.Builder
	l.summary(&b, now, s)
	queues, workers := l.queueTable(now), l.workerTable(now)
	failures := newTable("TASK", "WHEN", "ID", "ERROR")
	for _, t := range l.Failures {
		id := t.ID
		if s.terminal {
			id = wire.ShortID(id)
		}
		failures.row(callText(&t, s), ago(now, t.FinishedAt.Time), id, errorLine(t.Error))
	}
	if s.terminal {
		_, rows := s.size()
		remaining := rows - strings.Count(b.String(), "\n") - len(l.Failures) - 8 // headings and blank lines
		workers.limit(max(remaining/3, 1))
		queues.limit(max(remaining-len(workers.rows), 1))
	}
	for _, t := range []*table{queues, workers, failures} {
		if len(t.rows) > 0 {
			b.WriteByte('\n')
			t.format(&b, s)
		}
	}
	return b.String()
}

// summary shows the use of the workers' slots and the rates of all queues.
func (l *load) summary(b *strings.Builder, now time.Time, s screen) {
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
	fmt.Fprintf(b, "%s  %s\n", s.paint(bold, "windrow top"), now.UTC().Format("15:04:05 UTC"))
	fmt.Fprintf(b, "Slots  %s  %d of %d, %s\n", bar(used), busy, slots, counted(workers, "worker"))
	fmt.Fprintf(b, "Tasks  %s submitted, %s succeeded, %s failed, %s retried, %d pending\n",
		frequency(sum.Submitted, now), frequency(sum.Success, now), frequency(sum.Failure, now), frequency(sum.Retries, now), pending)
}

func (l *load) queueTable(now time.Time) *table {
	groups := map[string]*wire.StatsGroup{}
	for i := range l.Stats.Groups {
		groups[l.Stats.Groups[i].Name] = &l.Stats.Groups[i]
	}
	queues := slices.SortedFunc(slices.Values(l.Queues), func(x, y wire.Queue) int {
		return cmp.Or(y.Pending-x.Pending, y.Running-x.Running, strings.Compare(x.Name, y.Name))
	})
	t := newTable("QUEUE", "STATE", ">PENDING", ">RUNNING", ">IN", ">DONE", ">FAILED", "?>WAIT P95", "?>RUN P95", "?>OLDEST", "?RATE LIMIT")
	for _, q := range queues {
		group := groups[q.Name]
		if group == nil {
			group = &wire.StatsGroup{}
		}
		recent := lastMinutes(group, now)
		t.row(q.Name, queueState(&q), count(q.Pending), count(q.Running), frequency(recent.Submitted, now), frequency(recent.Success, now),
			frequency(recent.Failure, now),
			p95(group.Total.WaitMS), p95(group.Total.RunMS), oldest(&q), rate(&q))
	}
	return t
}

func (l *load) workerTable(now time.Time) *table {
	t := newTable("WORKER", "STATE", ">BUSY", ">SLOTS", ">CPU", ">MEMORY", "?DISK FREE", "?QUEUES")
	for _, w := range l.Workers {
		t.row(w.ID, workerState(&w, now), fmt.Sprint(w.Outstanding), fmt.Sprint(w.Concurrency), cpuUse(&w.MachineUsage), memoryUse(&w.MachineUsage),
			diskFree(&w.MachineUsage),
			servedQueues(&w))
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
	return span(time.Duration(t.P95 * float64(time.Millisecond)))
}
