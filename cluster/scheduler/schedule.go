package scheduler

import (
	"encoding/json"
	"math"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

// schedule is a schedule with its parsed definition. Times are in Unix nanoseconds of the
// cluster's time.
type schedule struct {
	view  workflow.ScheduleView
	fault error // the definition is not valid, because another version of this program wrote it

	rule    calendar.Schedule
	catchup bool  // each missed tick gets a run
	grace   int64 // how late a tick may still start a run, 0 for any time
	// oneByOne is set if no tick may be lost and the state machine buffers only one:
	// the next tick waits until the buffered one has started.
	oneByOne bool
	rest     int64 // no ticks before this time
	meta     []byte
	nodes    int // of each run, at least 1

	task   *tickTask     // computes the ticks; nil if the rule does
	assets *assetTrigger // nil if the schedule waits for no assets
}

const (
	// skipGrace is the grace of schedules that skip missed ticks. It is longer than a
	// change of leader.
	skipGrace = int64(10 * time.Second)
	// catchupRest is the pause after a full entry of missed ticks, so that one schedule
	// does not use the whole log.
	catchupRest = int64(time.Second)
	// maxMissed limits the missed ticks that one command counts.
	maxMissed = 100_000
)

func newSchedule(v *workflow.ScheduleView) *schedule {
	s := &schedule{nodes: 1}
	s.fault = s.parse(v)
	return s
}

func (s *schedule) parse(v *workflow.ScheduleView) error {
	var d calendar.Definition
	err := json.Unmarshal(v.Body, &d)
	if err != nil {
		return err
	}
	if s.assets, err = newAssetTrigger(v); err != nil {
		return err
	}
	switch {
	case len(v.NextTickRun) > 0:
		s.task, err = newTickTask(v.NextTickRun)
	case s.assets == nil || !d.HasNoTicks():
		s.rule, err = calendar.Parse(d.Rule)
	}
	if err != nil {
		return err
	}
	run, err := codec.Decode[command.NewRun](v.RunTemplate)
	if err != nil {
		return err
	}
	s.meta, s.nodes = run.Meta, min(max(len(run.Part.Nodes), 1), maxNodes)
	if s.catchup, s.grace, err = d.Policy(); err != nil {
		return err
	}
	if d.Misfire == calendar.MisfireSkip && s.grace == 0 {
		s.grace = skipGrace
	}
	s.oneByOne = s.catchup && d.Overlap == "buffer"
	return nil
}

// due returns when the schedule next needs a command.
func (s *schedule) due(now int64) int64 { return min(s.dueTick(now), s.dueAssets()) }

func (s *schedule) dueTick(now int64) int64 {
	switch {
	case s.fault != nil || s.view.Paused:
		return math.MaxInt64
	case s.task != nil:
		return s.task.due(&s.view, now)
	case s.view.Next == 0 || s.oneByOne && s.view.Buffered != 0:
		return math.MaxInt64
	case s.rest > now:
		return s.rest
	}
	return s.startOf(time.Unix(0, s.view.Next))
}

// startOf returns when the run of a tick starts.
func (s *schedule) startOf(tick time.Time) int64 {
	return tick.UnixNano() + int64(s.rule.Delay(s.view.Name, tick))
}

// tickCommands returns at most limit commands for ticks.
func (s *schedule) tickCommands(now int64, limit int, runs Runs) []command.Command {
	switch {
	case s.dueTick(now) > now:
	case s.task == nil:
		return s.fires(now, limit)
	case limit > 0:
		return []command.Command{s.taskCommand(now, runs)}
	}
	return nil
}

// fires returns at most limit commands that start runs: one for each tick that gets a
// run, or one for the last tick, with the number of missed ones.
func (s *schedule) fires(now int64, limit int) []command.Command {
	var out []command.Command
	expected := s.view.Next
	for len(out) < limit && expected != 0 {
		tick := time.Unix(0, expected)
		if s.startOf(tick) > now {
			return out
		}
		f := s.fire(tick, now)
		out = append(out, f)
		expected = f.Next
		if s.oneByOne {
			return out
		}
	}
	if s.catchup && len(out) == command.MaxFires {
		s.rest = now + catchupRest
	}
	return out
}

// tooLate reports whether a missed tick gets no run any more.
func (s *schedule) tooLate(tick time.Time, now int64) bool {
	return s.grace != 0 && now-s.startOf(tick) > s.grace
}

// fire returns the command for the expected tick and the missed ticks after it.
func (s *schedule) fire(tick time.Time, now int64) *command.Fire {
	f := &command.Fire{Namespace: s.view.Namespace, Name: s.view.Name, Version: s.view.Version, Expected: tick.UnixNano(), Run: submit.NewRunID()}
	for range maxMissed {
		next, ok := s.rule.Next(tick)
		f.Next = 0
		if ok {
			f.Next = next.UnixNano()
		}
		if !ok || s.startOf(next) > now || s.catchup && !s.tooLate(tick, now) {
			if s.tooLate(tick, now) {
				f.Missed++
				return f
			}
			f.Tick = tick.UnixNano()
			f.Meta = s.rule.Stamp(s.meta, s.view.Name, f.Tick, now)
			return f
		}
		f.Missed++
		tick = next
	}
	return f // the next command continues
}
