package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/windrow-dev/windrow/sdk/wire"
)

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
	complete(cmd, "days", "either", "both")
	complete(cmd, "overlap", "allow", "skip", "buffer", "cancel")
	complete(cmd, "misfire", "once", "skip", "all")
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
	p := &flagParser{}
	d.Every = optional(p, "every", w.every, wire.ParseDuration)
	d.Start = optional(p, "start", w.start, wire.ParseTime)
	d.End = optional(p, "end", w.end, wire.ParseTime)
	d.Jitter = optional(p, "jitter", w.jitter, wire.ParseDuration)
	d.MisfireGrace = optional(p, "misfire-grace", w.grace, wire.ParseDuration)
	for _, text := range w.at {
		if t := optional(p, "at", text, wire.ParseTime); t != nil {
			d.At = append(d.At, *t)
		}
	}
	return d, p.err
}

func schedulePut(a *app) *cobra.Command {
	var when whenFlags
	var flags callFlags
	cmd := &cobra.Command{
		Use:   "put SCHEDULE (TASK | --canvas FILE)",
		Short: "Create or update a schedule",
		Long: `Create or update a schedule. An update keeps the counters, and a paused schedule stays
paused. TASK accepts all options of task submit.`,
		Example: `  windrow schedule put nightly report --cron '0 2 * * *' --timezone Europe/Berlin --overlap skip
  windrow schedule put poll feeds.read --every 15m --jitter 1m --input '{"all": true}'
  windrow schedule put load --every 1h --canvas load.json --dry-run`,
		Args: want(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if (len(args) == 2) == (when.canvas != "") {
				return usagef("use either a TASK or --canvas FILE")
			}
			if when.every != "" && when.timezone != "" {
				a.note("--every ignores the time zone: for a local time of day, use --cron")
			}
			d, err := when.definition()
			if err != nil {
				return err
			}
			if when.canvas != "" {
				canvas, err := readCanvas(when.canvas, a.in)
				if err = cmp.Or(flags.refuse(cmd, "set it in the signatures of the canvas"), err); err != nil {
					return err
				}
				d.Canvas = &canvas
			} else {
				call, err := flags.call(args[1], cmd.Flags(), a.in)
				if err != nil {
					return err
				}
				d.Call = &call
			}
			return a.putSchedules(cmd.Context(), []namedSchedule{{args[0], d}}, when.dry)
		},
	}
	when.add(cmd)
	a.addCallFlags(cmd, &flags)
	return cmd
}

// namedSchedule is a definition with its name.
type namedSchedule struct {
	name string
	wire.ScheduleDefinition
}

// putSchedules creates or updates schedules one by one and reports each.
func (a *app) putSchedules(ctx context.Context, list []namedSchedule, dry bool) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	put, done := c.Schedules.Put, "is saved"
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
			noteRemoved(a, "schedule "+d.name, old.Definition, s.Definition)
		}
		if dry && !a.json() {
			if err := a.show(s, func(f *fields) { a.scheduleFields(f, s) }); err != nil {
				return err
			}
			continue
		}
		if err := a.say(s, "schedule %s %s%s%s", s.Name, done, a.dueNext(s), never(s, &d.ScheduleDefinition)); err != nil {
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

func scheduleApply(a *app) *cobra.Command {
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
		Args: want(1, -1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var all []namedSchedule
			for _, file := range args {
				list, err := readSchedules(file, a.in)
				if err != nil {
					return err
				}
				all = append(all, list...)
			}
			return a.putSchedules(cmd.Context(), all, dry)
		},
	}
	cmd.Flags().BoolVar(&dry, "dry-run", false, "only validate, and show the next ticks")
	return cmd
}

// readSchedules reads the schedules in a file, sorted by name.
func readSchedules(file string, stdin io.Reader) ([]namedSchedule, error) {
	b, err := readFile(file, stdin)
	if err != nil {
		return nil, err
	}
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(b, &raw); err != nil {
		return nil, usagef(`%s: use an object with one definition per name, such as {"poll": {"every": "15m", "task": "feeds.read"}}: %w`, file, err)
	}
	var list []namedSchedule
	for _, name := range slices.Sorted(maps.Keys(raw)) {
		var d wire.ScheduleDefinition
		if err := wire.DecodeSchedule(raw[name], &d); err != nil {
			return nil, usagef("%s: %s: %w", file, name, err)
		}
		list = append(list, namedSchedule{name, d})
	}
	return list, nil
}
