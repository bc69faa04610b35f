package main

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func scheduleCommand(a *app) *cobra.Command {
	cmd := group(&cobra.Command{
		Use:   "schedule",
		Short: "Run tasks, canvases and workflows on a schedule",
		Example: `  windrow schedule put nightly report --cron '0 2 * * *' --timezone Europe/Berlin
  windrow schedule apply schedules.json
  windrow schedule list`,
	})
	cmd.AddCommand(
		scheduleApply(a),
		schedulePut(a),
		scheduleList(a),
		scheduleShow(a),
		scheduleVerb(a, "pause", "Pause a schedule; its running runs continue", "is paused", (*windrow.ScheduleService).Pause),
		scheduleVerb(a, "resume", "Resume a paused schedule", "is resumed", (*windrow.ScheduleService).Resume),
		scheduleTrigger(a),
		scheduleRemove(a),
	)
	return cmd
}

func scheduleNames(ctx context.Context, c *windrow.Client) iter.Seq2[string, error] {
	return pick(c.Schedules.List(ctx), func(s wire.Schedule) []string { return []string{s.Name} })
}

func scheduleList(a *app) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List schedules with their next ticks",
		Example: "  windrow schedule list",
		Args:    want(0, 0),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, _ []string) error {
			t := newTable("NAME", "STATE", "NEXT", "LAST", "?>FIRED", "?>SKIPPED", "?>MISSED", "WHEN", "WHAT")
			return showList(a, c.Schedules.List(cmd.Context()), 0, t, func(s wire.Schedule) []string {
				when, what := summary(&s)
				return []string{s.Name, scheduleState(&s), a.nextFire(&s), ago(a.now(), s.LastTick.Time),
					fmt.Sprint(s.Fired), fmt.Sprint(s.Skipped), fmt.Sprint(s.Missed), when, what}
			})
		}),
	}
}

func (a *app) nextFire(s *wire.Schedule) string {
	if len(s.NextFires) == 0 {
		return ""
	}
	return ago(a.now(), s.NextFires[0].Time)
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

func (a *app) scheduleFields(f *fields, s *wire.Schedule) {
	when, what := summary(s)
	f.add("Name", s.Name)
	f.add("State", scheduleState(s))
	f.add("When", when)
	f.add("What", what)
	var next []string
	for _, t := range s.NextFires {
		next = append(next, fmt.Sprintf("%s (%s)", t.UTC().Format("2006-01-02 15:04:05 MST"), ago(a.now(), t.Time)))
	}
	f.add("Next", strings.Join(next, "\n"))
	f.add("Last tick", ago(a.now(), s.LastTick.Time))
	f.add("Last run", s.LastRun)
	f.add("Waits", ago(a.now(), s.Buffered.Time))
	f.add("Fired", fmt.Sprint(s.Fired))
	f.add("Skipped", fmt.Sprint(s.Skipped))
	f.add("Missed", fmt.Sprint(s.Missed))
	f.add("Failed to start", fmt.Sprint(s.Failed))
	f.add("Last error", s.LastError)
	if s.Version > 0 {
		f.add("Version", fmt.Sprint(s.Version))
	}
	f.add("Definition", string(s.Definition))
}

func scheduleShow(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "show SCHEDULE",
		Short:             "Show a schedule with its next ticks",
		Example:           "  windrow schedule show nightly",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(scheduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			s, err := c.Schedules.Get(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.show(s, func(f *fields) { a.scheduleFields(f, s) })
		}),
	}
}

// scheduleVerb returns a command that applies one operation to a schedule.
func scheduleVerb(a *app, verb, about, done string, do func(*windrow.ScheduleService, context.Context, string) (*wire.Schedule, error)) *cobra.Command {
	return &cobra.Command{
		Use:               verb + " SCHEDULE",
		Short:             about,
		Example:           "  windrow schedule " + verb + " nightly",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(scheduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			s, err := do(c.Schedules, cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return a.say(s, "schedule %s %s%s", s.Name, done, a.dueNext(s))
		}),
	}
}

func (a *app) dueNext(s *wire.Schedule) string {
	if next := a.nextFire(s); next != "" {
		return ", due " + next
	}
	return ""
}

func scheduleTrigger(a *app) *cobra.Command {
	var wait, raw bool
	cmd := &cobra.Command{
		Use:   "trigger SCHEDULE",
		Short: "Run a schedule now",
		Long: `Start a run of a schedule now, even if the schedule is paused, and print the run's id.
This fails if the schedule's overlap is skip or buffer and a run is still running.`,
		Example:           "  windrow schedule trigger nightly\n  windrow schedule trigger nightly --wait",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(scheduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			s, err := c.Schedules.Trigger(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if wait {
				return a.awaitRun(cmd.Context(), c, s.ID, raw)
			}
			return a.say(s, "%s", s.ID)
		}),
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait for the run to finish and print its result")
	cmd.Flags().BoolVarP(&raw, "raw-output", "r", false, "print a string result without quotes")
	return cmd
}

func scheduleRemove(a *app) *cobra.Command {
	return &cobra.Command{
		Use:               "remove SCHEDULE",
		Short:             "Delete a schedule; its running runs continue",
		Example:           "  windrow schedule remove nightly",
		Args:              want(1, 1),
		ValidArgsFunction: a.completeFirst(scheduleNames),
		RunE: connected(a, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			if err := c.Schedules.Delete(cmd.Context(), args[0]); err != nil {
				return err
			}
			return a.removed(args[0], "schedule "+args[0])
		}),
	}
}
