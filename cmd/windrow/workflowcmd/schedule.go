package workflowcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/cmd/windrow/callargs"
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
		Example: `  windrow schedule put nightly report --cron '0 2 * * *' --timezone Europe/Berlin
  windrow schedule apply schedules.json
  windrow schedule list`,
	})
	cmd.AddCommand(
		g.scheduleApply(),
		g.schedulePut(),
		g.scheduleList(),
		g.scheduleShow(),
		g.scheduleVerb("pause", "Pause a schedule; its running runs continue", "is paused", (*windrow.ScheduleService).Pause),
		g.scheduleVerb("resume", "Resume a paused schedule", "is resumed", (*windrow.ScheduleService).Resume),
		g.scheduleTrigger(),
		g.scheduleRemove(),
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

func (g *Group) scheduleRemove() *cobra.Command {
	return &cobra.Command{
		Use:               "remove SCHEDULE",
		Short:             "Delete a schedule; its running runs continue",
		Example:           "  windrow schedule remove nightly",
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

// whenFlags contains the flags that define when a schedule is due.
type whenFlags struct {
	next                        string
	cron, days, every, timezone string
	at, assets                  []string
	start, end, jitter          string
	overlap, misfire, grace     string
	catchup, dry                bool
	canvas                      string
}

func (w *whenFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&w.cron, "cron", "", "cron expression: five `FIELDS` from minute to day of week, or a name such as @daily")
	f.StringVar(&w.days, "days", "", "if --cron has both a day of month and a day of week, run when `either` or both match (default either)")
	f.StringVar(&w.every, "every", "", "run every `DURATION`, such as 15m")
	f.StringArrayVar(&w.at, "at", nil, "run at this `TIME`; repeatable")
	f.StringVar(&w.next, "next", "", "`TASK` that computes the next tick: its input is {\"schedule\", \"last_tick\", \"now\"}, its result a time or null")
	f.StringArrayVar(&w.assets, "asset", nil, "run after an event of this `ASSET`; repeat it to wait for all of them")
	f.StringVar(&w.timezone, "timezone", "", "IANA `NAME` of the time zone of --cron (default UTC)")
	f.StringVar(&w.start, "start", "", "no ticks before this `TIME`")
	f.StringVar(&w.end, "end", "", "no ticks after this `TIME`")
	f.StringVar(&w.jitter, "jitter", "", "delay each run randomly by up to this `DURATION`")
	f.StringVar(&w.overlap, "overlap", "", "`WHAT` to do if the previous run is still running: allow, skip, buffer or cancel (default allow)")
	f.StringVar(&w.misfire, "misfire", "", "`WHICH` missed ticks to run later: once, skip or all (default once)")
	f.StringVar(&w.grace, "misfire-grace", "", "ignore missed ticks that are older than this `DURATION`")
	f.BoolVar(&w.catchup, "catchup", false, "run all missed ticks since --start")
	f.StringVar(&w.canvas, "canvas", "", "run the canvas in this `FILE` instead of a task, - for standard input")
	f.BoolVar(&w.dry, "dry-run", false, "only validate, and show the next ticks")
	cli.Complete(cmd, "days", "either", "both")
	cli.Complete(cmd, "overlap", "allow", "skip", "buffer", "cancel")
	cli.Complete(cmd, "misfire", "once", "skip", "all")
}

// definition returns a definition with the values of the flags.
func (w *whenFlags) definition() (wire.ScheduleDefinition, error) {
	d := wire.ScheduleDefinition{Cron: w.cron, Days: w.days, Timezone: w.timezone, Overlap: w.overlap, Misfire: w.misfire, Catchup: w.catchup}
	if w.next != "" {
		d.Next = &wire.Call{Task: w.next}
	}
	if len(w.assets) > 0 {
		d.Assets = &wire.AssetRule{}
		for _, name := range w.assets {
			d.Assets.All = append(d.Assets.All, wire.AssetRule{Asset: name})
		}
	}
	p := &cli.FlagParser{}
	d.Every = cli.Optional(p, "every", w.every, wire.ParseDuration)
	d.Start = cli.Optional(p, "start", w.start, wire.ParseTime)
	d.End = cli.Optional(p, "end", w.end, wire.ParseTime)
	d.Jitter = cli.Optional(p, "jitter", w.jitter, wire.ParseDuration)
	d.MisfireGrace = cli.Optional(p, "misfire-grace", w.grace, wire.ParseDuration)
	for _, text := range w.at {
		if t := cli.Optional(p, "at", text, wire.ParseTime); t != nil {
			d.At = append(d.At, *t)
		}
	}
	return d, p.Err
}

func (g *Group) schedulePut() *cobra.Command {
	var when whenFlags
	var flags callargs.Flags
	cmd := &cobra.Command{
		Use:   "put SCHEDULE (TASK | --canvas FILE)",
		Short: "Create or update a schedule",
		Long: `Create or update a schedule. An update keeps the counters, and a paused schedule stays
paused. TASK accepts all options of task submit.`,
		Example: `  windrow schedule put nightly report --cron '0 2 * * *' --timezone Europe/Berlin --overlap skip
  windrow schedule put poll feeds.read --every 15m --jitter 1m --input '{"all": true}'
  windrow schedule put load --every 1h --canvas load.json --dry-run`,
		Args: cli.ArgCount(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if (len(args) == 2) == (when.canvas != "") {
				return cli.Usagef("use either a TASK or --canvas FILE")
			}
			if when.every != "" && when.timezone != "" {
				g.app.Note("--every ignores the time zone: for a local time of day, use --cron")
			}
			d, err := when.definition()
			if err != nil {
				return err
			}
			if when.canvas != "" {
				canvas, err := runcmd.ReadCanvas(when.canvas, g.app.In)
				if err = cmp.Or(flags.Refuse(cmd, "set it in the signatures of the canvas"), err); err != nil {
					return err
				}
				d.Canvas = &canvas
			} else {
				call, err := flags.CallWithFiles(cmd.Context(), g.app, args[1])
				if err != nil {
					return err
				}
				d.Call = &call
			}
			return g.putSchedules(cmd.Context(), []namedSchedule{{args[0], d}}, when.dry)
		},
	}
	when.add(cmd)
	callargs.AddFlags(g.app, cmd, &flags)
	return cmd
}

// namedSchedule is a definition with its name.
type namedSchedule struct {
	name string
	wire.ScheduleDefinition
}

// putSchedules creates or updates schedules one by one and reports each.
func (g *Group) putSchedules(ctx context.Context, list []namedSchedule, dry bool) error {
	c, err := g.app.Connect()
	if err != nil {
		return err
	}
	put := func(ctx context.Context, name string, d wire.ScheduleDefinition) (*wire.Schedule, error) {
		return c.Schedules.Put(ctx, name, d)
	}
	done := "is saved"
	if dry {
		put, done = c.Schedules.Check, "is valid"
	}
	for _, d := range list {
		old, oldErr := c.Schedules.Get(ctx, d.name)
		s, err := put(ctx, d.name, d.ScheduleDefinition)
		if err != nil {
			return fmt.Errorf("schedule %s: %w", d.name, err)
		}
		if oldErr == nil {
			cli.NoteRemoved(g.app, "schedule "+d.name, old.Definition, s.Definition)
		}
		if dry && !g.app.JSON() {
			if err := g.app.Show(s, func(f *terminal.Fields) { g.scheduleFields(f, s) }); err != nil {
				return err
			}
			continue
		}
		if err := g.app.Say(s, "schedule %s %s%s%s", s.Name, done, g.dueNext(s), never(s, &d.ScheduleDefinition)); err != nil {
			return err
		}
	}
	return nil
}

// never returns a warning if all ticks of a schedule are in the past.
func never(s *wire.Schedule, d *wire.ScheduleDefinition) string {
	timed := d.At != nil || d.Cron != "" || d.Every != nil || d.Solar != nil
	if !timed || s.Paused || len(s.NextFires) > 0 || s.Fired+s.Skipped+s.Missed+s.Failed > 0 {
		return ""
	}
	return ", but never runs: all its times are in the past"
}

func (g *Group) scheduleApply() *cobra.Command {
	var dry bool
	cmd := &cobra.Command{
		Use:   "apply FILE…",
		Short: "Create and update schedules from files",
		Long: `Create and update schedules from files; - is standard input. Each file is a JSON object
with one definition per name, as PUT /v1/schedules/{name} accepts it. Unchanged schedules
are not touched, so that you can apply the same files after each change. Schedules that
no file names stay as they are.`,
		Example: `  windrow schedule apply schedules.json
  echo '{"poll": {"every": "15m", "task": "feeds.read"}}' | windrow schedule apply - --dry-run`,
		Args: cli.ArgCount(1, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var all []namedSchedule
			for _, file := range args {
				list, err := readSchedules(file, g.app.In)
				if err != nil {
					return err
				}
				all = append(all, list...)
			}
			return g.putSchedules(cmd.Context(), all, dry)
		},
	}
	cmd.Flags().BoolVar(&dry, "dry-run", false, "only validate, and show the next ticks")
	return cmd
}

// readSchedules reads the schedules in a file, sorted by name.
func readSchedules(file string, stdin io.Reader) ([]namedSchedule, error) {
	b, err := cli.ReadFile(file, stdin)
	if err != nil {
		return nil, err
	}
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(b, &raw); err != nil {
		return nil, cli.Usagef(`%s: use an object with one definition per name, such as {"poll": {"every": "15m", "task": "feeds.read"}}: %w`, file, err)
	}
	var list []namedSchedule
	for _, name := range slices.Sorted(maps.Keys(raw)) {
		var d wire.ScheduleDefinition
		if err := wire.DecodeNoCopy(raw[name], &d); err != nil {
			return nil, cli.Usagef("%s: %s: %w", file, name, err)
		}
		list = append(list, namedSchedule{name, d})
	}
	return list, nil
}
