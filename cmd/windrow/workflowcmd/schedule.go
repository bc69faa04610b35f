package workflowcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/cli"
	"github.com/windrow-dev/windrow/cmd/windrow/runcmd"
	"github.com/windrow-dev/windrow/cmd/windrow/terminal"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// ScheduleCommand returns the command "schedule".
func (g *Group) ScheduleCommand() *cobra.Command {
	cmd := cli.Parent(&cobra.Command{
		Use:   "schedule",
		Short: "Run tasks, canvases and workflows on a schedule",
		Example: `  windrow schedule set nightly report --cron '0 2 * * *' --timezone Europe/Berlin
  windrow schedule list`,
	})
	cmd.AddCommand(
		g.scheduleSet(),
		g.scheduleList(),
		g.scheduleShow(),
		g.scheduleVerb("pause", "Pause a schedule without stopping its active runs", "is paused", (*windrow.ScheduleService).Pause),
		g.scheduleVerb("resume", "Resume a paused schedule", "is resumed", (*windrow.ScheduleService).Resume),
		g.scheduleTrigger(),
		g.scheduleDelete(),
	)
	return cmd
}

func scheduleNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return cli.Pick(c.Schedules.List(ctx), func(s wire.Schedule) []string { return []string{s.Name} })
}

func (g *Group) scheduleList() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List schedules with their next ticks",
		Example: "  windrow schedule list",
		Args:    cli.ArgCount(0, 0),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := terminal.NewTable("NAME", "STATE", "NEXT", "LAST", "?>FIRED", "?>SKIPPED", "?>MISSED", "WHEN", "WHAT")
			return cli.ShowList(g.app, c.Schedules.List(cmd.Context()), 0, t, func(s wire.Schedule) []string {
				when, what := summary(&s)
				return []string{s.Name, scheduleState(&s), g.nextFire(&s), g.app.Ago(s.LastTick.Time),
					fmt.Sprint(s.Fired), fmt.Sprint(s.Skipped), fmt.Sprint(s.Missed), when, what}
			})
		}),
	}
}

func (g *Group) nextFire(s *wire.Schedule) string {
	if len(s.NextFires) == 0 {
		return ""
	}
	return g.app.Ago(s.NextFires[0].Time)
}

func scheduleState(s *wire.Schedule) string {
	switch {
	case s.Paused:
		return "paused"
	case s.LastError != "":
		return "failing"
	case len(s.NextFires) == 0 && assetsOf(s) == "":
		return "over"
	}
	return "on"
}

// assetsOf returns the asset rule in a schedule's definition.
func assetsOf(s *wire.Schedule) string {
	var d struct{ Assets json.RawMessage }
	if json.Unmarshal(s.Definition, &d) != nil {
		return ""
	}
	var name string
	if json.Unmarshal(d.Assets, &name) == nil {
		return name
	}
	return string(d.Assets)
}

// summary describes when a schedule is due and what it runs. It ignores unknown
// fields of the definition, which a newer version may have added.
func summary(s *wire.Schedule) (when, what string) {
	var d struct {
		Cron, Timezone, Task string
		Every                *wire.Duration
		At                   []string
		Solar                *wire.Solar
		Next                 struct{ Task string }
		Canvas               map[string]json.RawMessage
		Workflow             string
	}
	if json.Unmarshal(s.Definition, &d) != nil {
		return "", ""
	}
	switch {
	case d.Cron != "":
		when = strings.TrimSpace(d.Cron + " " + d.Timezone)
	case d.Every != nil:
		when = "every " + d.Every.String()
	case d.Next.Task != "":
		when = "computed by " + d.Next.Task
	case len(d.At) == 1:
		when = "at " + d.At[0]
	case len(d.At) > 1:
		when = fmt.Sprintf("at %d times", len(d.At))
	case d.Solar != nil:
		when = fmt.Sprintf("%s %g %g", d.Solar.Event, d.Solar.Latitude, d.Solar.Longitude)
	}
	if assets := assetsOf(s); assets != "" {
		when = strings.TrimPrefix(when+", after "+assets, ", ")
	}
	what = d.Task + d.Workflow
	for kind := range d.Canvas {
		if kind != "labels" && kind != "link" && kind != "link_error" {
			what = kind
		}
	}
	return when, what
}

func (g *Group) scheduleFields(f *terminal.Fields, s *wire.Schedule) {
	when, what := summary(s)
	f.Add("Name", s.Name)
	f.Add("State", scheduleState(s))
	f.Add("When", when)
	f.Add("What", what)
	var next []string
	for _, t := range s.NextFires {
		next = append(next, fmt.Sprintf("%s (%s)", t.UTC().Format("2006-01-02 15:04:05 MST"), g.app.Ago(t.Time)))
	}
	f.Add("Next", strings.Join(next, "\n"))
	f.Add("Last tick", g.app.Ago(s.LastTick.Time))
	f.Add("Last run", s.LastRun)
	f.Add("Waits", g.app.Ago(s.Buffered.Time))
	f.Add("Fired", fmt.Sprint(s.Fired))
	f.Add("Skipped", fmt.Sprint(s.Skipped))
	f.Add("Missed", fmt.Sprint(s.Missed))
	f.Add("Failed to start", fmt.Sprint(s.Failed))
	f.Add("Last error", s.LastError)
	if s.Version > 0 {
		f.Add("Version", fmt.Sprint(s.Version))
	}
	f.Add("Definition", string(s.Definition))
}

func (g *Group) scheduleShow() *cobra.Command {
	return &cobra.Command{
		Use:               "show SCHEDULE",
		Short:             "Show a schedule with its next ticks",
		Example:           "  windrow schedule show nightly",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(scheduleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			s, err := c.Schedules.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Show(s, func(f *terminal.Fields) { g.scheduleFields(f, s) })
		}),
	}
}

// scheduleVerb returns a command that applies one operation to a schedule.
func (g *Group) scheduleVerb(verb, about, done string, do func(*windrow.ScheduleService, context.Context, string) (*wire.Schedule, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " SCHEDULE",
		Short:             about,
		Example:           "  windrow schedule " + verb + " nightly",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(scheduleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			s, err := do(c.Schedules, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.app.Say(s, "schedule %s %s%s", s.Name, done, g.dueNext(s))
		}),
	}
}

func (g *Group) dueNext(s *wire.Schedule) string {
	if next := g.nextFire(s); next != "" {
		return ", due " + next
	}
	return ""
}

func (g *Group) scheduleTrigger() *cobra.Command {
	var wait, raw bool
	cmd := &cobra.Command{
		Use:   "trigger SCHEDULE",
		Short: "Run a schedule now",
		Long: `Start a run of a schedule now, even if the schedule is paused, and print the run's id.
This fails if the schedule's overlap is skip or buffer and a run is still running.`,
		Example:           "  windrow schedule trigger nightly\n  windrow schedule trigger nightly --wait",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(scheduleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			s, err := c.Schedules.Trigger(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if wait {
				return runcmd.AwaitRun(cmd.Context(), g.app, c, s.ID, raw)
			}
			return g.app.Say(s, "%s", s.ID)
		}),
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait for the run to finish and print its result")
	cmd.Flags().BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	return cmd
}

func (g *Group) scheduleDelete() *cobra.Command {
	return &cobra.Command{
		Use:               "delete SCHEDULE",
		Short:             "Delete a schedule without stopping its active runs",
		Example:           "  windrow schedule delete nightly",
		Args:              cli.ArgCount(1, 1),
		ValidArgsFunction: g.app.CompleteFirst(scheduleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Schedules.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return g.app.Removed(args[0], "schedule "+args[0])
		}),
	}
}
