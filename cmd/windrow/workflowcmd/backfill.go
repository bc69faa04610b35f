package workflowcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// BackfillCommand returns the command "backfill".
func (g *Group) BackfillCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "backfill",
		Short: "Run a workflow for past dates",
		Example: `  windrow backfill create etl --from 2026-01-01 --to 2026-01-31 --dry-run
  windrow backfill list`,
	})
	cmd.AddCommand(
		g.backfillCreate(),
		g.backfillList(),
		g.backfillShow(),
		g.backfillVerb("pause", "Pause a backfill: active runs finish, but no new ones start", "is paused", (*windrow.BackfillService).Pause),
		g.backfillVerb("resume", "Resume a paused backfill", "is resumed", (*windrow.BackfillService).Resume),
		g.backfillVerb("cancel", "Cancel a backfill and its active runs", "is cancelled", (*windrow.BackfillService).Cancel),
	)
	return cmd
}

func (g *Group) backfillCreate() *cobra.Command {
	var b wire.BackfillStart
	var from, to, params string
	var given map[string]string
	cmd := &cobra.Command{
		Use:   "create WORKFLOW --from TIME --to TIME",
		Short: "Run a workflow for past ticks of its schedule",
		Long: `Run a workflow for every scheduled time from --from to --to, inclusive. Times that already
have a run are skipped, unless you add --reprocess. Use --dry-run to preview the runs.`,
		Example: `  windrow backfill create etl --from 2026-01-01 --to 2026-01-31 --dry-run
  windrow backfill create etl --from 2026-01-01 --to 2026-01-31 --reprocess failed --max-active-runs 3`,
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.WorkflowNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			for _, t := range []struct {
				flag, text string
				to         *wire.Time
			}{{"from", from, &b.Start}, {"to", to, &b.End}} {
				if t.text == "" {
					return cli.Usagef("--%s is required: use a date such as 2027-01-31, a time such as 2027-01-31T06:00:00Z, or a duration before now such as 720h", t.flag)
				}
				if at, err := wire.ParseTime(t.text); err == nil { // keep a date without a time, because it depends on the schedule's time zone
					*t.to = at
					continue
				}
				at, err := cli.ParseMoment(t.flag, t.text, g.app.Now())
				if err != nil {
					return err
				}
				t.to.Time = at
			}
			all, err := cli.FlagText("params", params, g.app.In)
			if err != nil {
				return err
			}
			b.Params, err = paramsOf(all, given)
			if err != nil {
				return err
			}
			made, err := g.startBackfill(cmd.Context(), c, args[0], b)
			if err != nil {
				return err
			}
			if b.DryRun {
				return g.app.Show(made, func(f *terminal.Fields) { g.backfillFields(f, made, zoneOf(cmd.Context(), c, made.Workflow)) })
			}
			if !g.app.JSON() {
				defer g.app.Remark("To see its progress: windrow backfill show %s", made.ID)
			}
			return g.app.Say(made, "%s", made.ID)
		}),
	}
	f := cmd.Flags()
	f.StringVar(&from, "from", "", "start `TIME`, or a duration before now such as 720h")
	f.StringVar(&to, "to", "", "end `TIME`, or a duration before now")
	f.StringVar(&b.Reprocess, "reprocess", "", "`WHICH` existing runs to repeat: none, failed or completed")
	f.StringVar(&b.Order, "order", "", "`ORDER` of the runs: forward, or backward to start with the latest")
	f.IntVar(&b.MaxActiveRuns, "max-active-runs", 0, "allow up to `N` runs at a time (default 10)")
	cli.PairsVar(f, &given, "param", "parameter `NAME=VALUE` of each run")
	f.StringVar(&params, "params", "", "all parameters of each run as a `JSON` object; @FILE reads a file, - standard input")
	f.BoolVar(&b.DryRun, "dry-run", false, "only list the ticks that would run")
	return cmd
}

// startBackfill starts a backfill, and says how many ticks it will skip. Only a dry run knows this in advance.
func (g *Group) startBackfill(ctx context.Context, c *windrow.Client, name string, b wire.BackfillStart) (*wire.Backfill, error) {
	dry := b
	dry.DryRun = true
	plan, err := c.Backfills.Start(ctx, name, dry)
	if err != nil {
		return nil, err
	}
	if plan.Skipped > 0 {
		g.app.Note(fmt.Sprintf("skipping %d of %s with an earlier run: to repeat finished runs, add --reprocess failed or --reprocess completed",
			plan.Skipped, terminal.Counted(plan.Ticks, "tick")))
	}
	if b.DryRun {
		return plan, nil
	}
	return c.Backfills.Start(ctx, name, b)
}

// runsOf returns the number of a backfill's runs by state as text.
func runsOf(b *wire.Backfill) string {
	var list []string
	for _, x := range []struct {
		n    int
		name string
	}{{b.Runs.Queued, "queued"}, {b.Runs.Running, "running"}, {b.Runs.Success, "success"}, {b.Runs.Failed, "failed"}, {b.Runs.Cancelled, "cancelled"},
		{b.Refused, "refused"}} {
		if x.n > 0 {
			list = append(list, fmt.Sprint(x.n, " ", x.name))
		}
	}
	return strings.Join(list, ", ")
}

// zoneOf returns the time zone of a schedule, or UTC if it is unknown.
func zoneOf(ctx context.Context, c *windrow.Client, schedule string) *time.Location {
	var d struct{ Timezone string }
	if s, err := c.Schedules.Get(ctx, schedule); err == nil {
		_ = json.Unmarshal(s.Definition, &d) // the node has checked it
	}
	zone, _ := time.LoadLocation(d.Timezone)
	return cmp.Or(zone, time.UTC)
}

func (g *Group) backfillFields(f *terminal.Fields, b *wire.Backfill, zone *time.Location) {
	const layout = "2006-01-02 15:04:05 MST"
	f.Add("ID", b.ID)
	f.Add("Workflow", b.Workflow)
	f.Add("State", cli.BackfillState(b))
	f.Add("From", b.Start.In(zone).Format(layout))
	f.Add("To", b.End.In(zone).Format(layout))
	f.Add("Order", b.Order)
	f.Add("Reprocess", b.Reprocess)
	f.Add("Ticks", fmt.Sprint(b.Ticks))
	f.Add("Skipped", fmt.Sprint(b.Skipped))
	f.Add("Concurrency", fmt.Sprint(b.MaxActiveRuns))
	f.Add("Runs", runsOf(b))
	f.Add("Error", b.Error)
	f.Add("Created", g.app.Ago(b.CreatedAt.Time))
	var dates []string
	for _, t := range b.LogicalDates {
		dates = append(dates, t.In(zone).Format(layout))
	}
	if more := b.Ticks - b.Skipped - len(dates); len(dates) > 0 && more > 0 {
		dates = append(dates, fmt.Sprintf("and %d more", more))
	}
	f.Add("Would run", strings.Join(dates, "\n"))
}

func (g *Group) backfillList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List backfills, newest first",
		Example: "  windrow backfill list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("WORKFLOW", "STATE", "?>TICKS", "?>SKIPPED", "CREATED", "ID", "RUNS")
			return cli.ShowList(g.app, c.Backfills.List(cmd.Context()), 0, t, func(b wire.Backfill) []string {
				return []string{b.Workflow, cli.BackfillState(&b), fmt.Sprint(b.Ticks), fmt.Sprint(b.Skipped), g.app.Ago(b.CreatedAt.Time), g.app.ID(b.ID), runsOf(&b)}
			})
		}),
	}
}

func (g *Group) backfillShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show BACKFILL",
		Short:             "Show a backfill with the number of runs in each state",
		Example:           "  windrow backfill show 01a20fe4-12b2-7d1b-8009-0f2af43be450",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.BackfillIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			id, err := cli.FullBackfillID(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			b, err := c.Backfills.Get(cmd.Context(), id)
			if err != nil {
				return err
			}
			return g.app.Show(b, func(f *terminal.Fields) { g.backfillFields(f, b, zoneOf(cmd.Context(), c, b.Workflow)) })
		}),
	}
}

// backfillVerb returns a command that applies one operation to a backfill.
func (g *Group) backfillVerb(verb, about, done string, do func(*windrow.BackfillService, context.Context, string) (*wire.Backfill, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " BACKFILL",
		Short:             about,
		Example:           "  windrow backfill " + verb + " 01a20fe4-12b2-7d1b-8009-0f2af43be450",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(cli.BackfillIDs),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			id, err := cli.FullBackfillID(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			b, err := do(c.Backfills, cmd.Context(), id)
			if err != nil {
				return err
			}
			return g.app.Say(b, "backfill %s %s", b.ID, done)
		}),
	}
}
