package workflowcmd

import (
	"encoding/json"
	"errors"
	"maps"
	"reflect"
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

// clockFields are the alternative ways to define the ticks of a schedule.
var clockFields = []string{"cron", "every", "at", "solar", "next"}

// scheduleFlags contains the flags of schedule set.
type scheduleFlags struct {
	call               callargs.Flags
	at, assets, unset  []string
	next               string
	canvas, definition string
	catchup, dryRun    bool
}

// textFlags lists the flags whose value is the field of the same name in a schedule's definition.
var textFlags = []struct{ name, usage string }{
	{"cron", "cron `EXPRESSION` with five fields, or a name such as @daily"},
	{"every", "run at this `INTERVAL`, such as 15m"},
	{"timezone", "IANA time `ZONE` for --cron (default UTC)"},
	{"overlap", "`POLICY` if the previous run is still running: allow, skip, buffer or cancel (default allow)"},
	{"start", "do not run before this `TIME`"},
	{"end", "do not run after this `TIME`"},
	{"jitter", "delay each run randomly by up to this `DURATION`"},
	{"days", "if --cron has a day of the month and a day of the week, `WHICH` must match: either or both (default either)"},
	{"misfire", "`WHICH` missed ticks to run later: once, skip or all (default once)"},
	{"misfire-grace", "ignore missed ticks that are older than this `DURATION`"},
}

func (s *scheduleFlags) add(a *cli.App, cmd *cobra.Command) {
	f := cmd.Flags()
	for _, flag := range textFlags {
		f.String(flag.name, "", flag.usage)
	}
	f.BoolVar(&s.catchup, "catchup", false, "run all missed ticks since --start")
	f.StringArrayVar(&s.at, "at", nil, "run at this `TIME`; repeatable")
	f.StringArrayVar(&s.assets, "asset", nil, "run when this `ASSET` changes; repeat it to wait for all of them")
	f.StringVar(&s.next, "next", "", "`TASK` that receives {\"schedule\", \"last_tick\", \"now\"} and returns the next tick, or null")
	f.StringVar(&s.canvas, "canvas", "", "run the canvas in this `FILE` instead of a task, - for standard input")
	f.StringVar(&s.definition, "definition", "", "replace the whole definition with this `JSON`, @FILE to read a file, - for standard input")
	cli.UnsetVar(cmd, &s.unset, "end or kwargs.day")
	f.BoolVar(&s.dryRun, "dry-run", false, "validate the schedule and show its next ticks without saving it")
	callargs.AddFlags(a, cmd, &s.call)
	cli.Complete(cmd, "days", "either", "both")
	cli.Complete(cmd, "overlap", "allow", "skip", "buffer", "cancel")
	cli.Complete(cmd, "misfire", "once", "skip", "all")
}

// timing returns the fields that say when the schedule runs, as far as the flags name them.
func (s *scheduleFlags) timing(cmd *cobra.Command) cli.Object {
	given := cli.Object{}
	for _, flag := range textFlags {
		if f := cmd.Flag(flag.name); f.Changed {
			given.Set(strings.ReplaceAll(flag.name, "-", "_"), f.Value.String())
		}
	}
	if cmd.Flags().Changed("catchup") {
		given.Set("catchup", s.catchup)
	}
	if s.at != nil {
		given.Set("at", s.at)
	}
	if s.next != "" {
		given.Set("next.task", s.next)
	}
	if s.assets != nil {
		given.Set("assets.all", s.assets)
	}
	return given
}

// scheduleUpdate is the change that one command line makes to a schedule.
type scheduleUpdate struct {
	whole  cli.Object // replaces the stored definition, unless it is nil
	timing cli.Object
	task   string
	canvas *wire.Canvas
	call   *callargs.Update
	unset  []string
}

// read reads the flags and the files that they name.
func (s *scheduleFlags) read(a *cli.App, cmd *cobra.Command, task string) (*scheduleUpdate, error) {
	u := &scheduleUpdate{timing: s.timing(cmd), task: task, unset: s.unset}
	if s.definition != "" {
		text, err := cli.FlagText("definition", s.definition, a.In)
		if err != nil {
			return nil, err
		}
		if json.Unmarshal(text, &u.whole) != nil || u.whole == nil {
			return nil, cli.Usagef(`--definition: use a JSON object, such as '{"every": "15m", "task": "feeds.read"}'`)
		}
	}
	if s.canvas != "" {
		if task != "" {
			return nil, cli.Usagef("use either a TASK or --canvas FILE")
		}
		canvas, err := runcmd.ReadCanvas(s.canvas, a.In)
		if err != nil {
			return nil, err
		}
		u.canvas = &canvas
	}
	var err error
	u.call, err = s.call.UpdateWithFiles(cmd.Context(), a)
	return u, err
}

// apply returns the definition that results from updating a stored one, which is nil for a new schedule.
func (u *scheduleUpdate) apply(stored json.RawMessage) (d wire.ScheduleDefinition, err error) {
	fields := cli.ObjectOf(stored)
	if u.whole != nil {
		fields = maps.Clone(u.whole)
	}
	if slices.ContainsFunc(clockFields, u.timing.Has) {
		fields.Remove(clockFields...)
		if !u.timing.Has("cron") {
			fields.Remove("days")
		}
	}
	maps.Copy(fields, u.timing)
	switch {
	case u.task != "":
		fields.Remove("canvas", "workflow", "params")
		fields.Set("task", u.task)
	case u.canvas != nil:
		for _, f := range wire.FieldsOf(reflect.TypeFor[wire.Call]()) {
			fields.Remove(f.Key)
		}
		fields.Remove("workflow", "params")
		fields.Set("canvas", u.canvas)
	}
	if !slices.ContainsFunc([]string{"task", "canvas", "workflow"}, fields.Has) {
		return d, cli.Usagef("a new schedule needs something to run: add a TASK or --canvas FILE")
	}
	if flag := u.call.FirstFlag(); flag != "" && !fields.Has("task") {
		return d, cli.Usagef("%s applies to a task: set it inside the canvas or workflow", flag)
	}
	if err := errors.Join(u.call.Apply(fields), fields.Unset(u.unset)); err != nil {
		return d, err
	}
	return d, fields.Decode(&d)
}

func (g *Group) scheduleSet() *cobra.Command {
	var flags scheduleFlags
	cmd := &cobra.Command{
		Use:   "set SCHEDULE [TASK]",
		Short: "Create or update a schedule",
		Long: `Create or update a schedule. TASK accepts the same arguments and options as in
"windrow task run".

An update changes only the settings that you name. It keeps the schedule's counters, and a
paused schedule stays paused. Use --unset to remove a setting, or --definition to replace
all of them with the JSON that the HTTP API accepts.`,
		Example: `  windrow schedule set nightly report --cron '0 2 * * *' --timezone Europe/Berlin --overlap skip
  windrow schedule set poll feeds.read --every 15m --jitter 1m --input '{"all": true}'
  windrow schedule set poll --every 5m --unset jitter
  windrow schedule set load --every 1h --canvas load.json --dry-run`,
		Args:              cli.ArgCount(1, 2),
		ValidArgsFunction: g.app.CompleteFirst(scheduleNames),
		RunE: cli.Connected(g.app, func(cmd *cobra.Command, c *windrow.Client, args []string) error {
			update, err := flags.read(g.app, cmd, strings.Join(args[1:], ""))
			if err != nil {
				return err
			}
			if update.timing.Has("every") && update.timing.Has("timezone") {
				g.app.Note("--every ignores the time zone: for a local time of day, use --cron")
			}
			var d wire.ScheduleDefinition
			s, err := cli.Update(cmd.Context(), args[0], c.Schedules.Get, func(old *wire.Schedule) (*wire.Schedule, error) {
				d, err = update.apply(old.Definition)
				if err != nil {
					return nil, err
				}
				if flags.dryRun {
					return c.Schedules.Check(cmd.Context(), args[0], d)
				}
				return c.Schedules.Put(cmd.Context(), args[0], d, windrow.IfVersion(old.Version))
			})
			if err != nil {
				return err
			}
			if flags.dryRun {
				return g.app.Show(s, func(f *terminal.Fields) { g.scheduleFields(f, s) })
			}
			return g.app.Say(s, "saved schedule %s%s%s", s.Name, g.dueNext(s), never(s, &d))
		}),
	}
	flags.add(g.app, cmd)
	return cmd
}

// never returns a warning if all ticks of a schedule are in the past.
func never(s *wire.Schedule, d *wire.ScheduleDefinition) string {
	timed := d.At != nil || d.Cron != "" || d.Every != nil || d.Solar != nil
	if !timed || s.Paused || len(s.NextFires) > 0 || s.Fired+s.Skipped+s.Missed+s.Failed > 0 {
		return ""
	}
	return ", but it will never run: all its ticks are in the past"
}
