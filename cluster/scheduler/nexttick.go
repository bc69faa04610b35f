package scheduler

import (
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

const (
	// firstTickRetry is the shortest time between two runs of a task that computes
	// ticks. It doubles with each failure, up to longTickRetry.
	firstTickRetry = int64(100 * time.Millisecond)
	longTickRetry  = int64(10 * time.Minute)
)

// tickTask is the task that computes the next tick of a schedule.
type tickTask struct {
	meta     []byte
	payload  queue.Payload
	started  int   // runs since the last valid result
	earliest int64 // of the next run
}

func newTickTask(template []byte) (*tickTask, error) {
	run, err := codec.Decode[command.NewRun](template)
	if err != nil {
		return nil, err
	}
	if len(run.Part.Nodes) != 1 {
		return nil, fmt.Errorf("the next tick is computed by %d tasks instead of one", len(run.Part.Nodes))
	}
	t := &tickTask{meta: run.Meta}
	t.payload, err = queue.DecodePayload(run.Part.Nodes[0].Call.Payload)
	t.payload.Args, t.payload.Kwargs, t.payload.Blob = nil, nil, ""
	return t, err
}

func (t *tickTask) due(v *workflow.ScheduleView, now int64) int64 {
	switch {
	case v.Next != 0:
		return v.Next
	case !v.Wants || v.Asking:
		return math.MaxInt64
	case v.Asked.IsZero():
		return max(t.earliest, now)
	}
	return now
}

// taskCommand returns the next command of a schedule whose ticks a task computes. It
// starts the run of a tick, asks the task for the next tick, or sets that tick.
func (s *schedule) taskCommand(now int64, runs Runs) command.Command {
	v, t := &s.view, s.task
	switch {
	case v.Next != 0:
		f := &command.Fire{Namespace: v.Namespace, Name: v.Name, Version: v.Version, Expected: v.Next, Tick: v.Next, Run: submit.NewRunID()}
		f.Meta = s.rule.Stamp(s.meta, v.Name, f.Tick, now)
		return f
	case v.Asked.IsZero():
		t.earliest = now + min(firstTickRetry<<min(t.started, 20), longTickRetry)
		t.started++
		return &command.RequestNextTick{Namespace: v.Namespace, Name: v.Name, Version: v.Version, Run: submit.NewRunID(),
			Meta: s.rule.Stamp(t.meta, v.Name, 0, now), Payload: t.input(v, now)}
	}
	c := &command.SetNextTick{Namespace: v.Namespace, Name: v.Name, Run: v.Asked}
	var err error
	if c.Next, err = computedTick(v, runs); err != nil {
		c.Fault = err.Error()
	} else {
		t.started = 0
	}
	return c
}

// input returns the payload of a run that computes the next tick.
func (t *tickTask) input(v *workflow.ScheduleView, now int64) []byte {
	in := struct {
		Schedule string     `json:"schedule"`
		LastTick *time.Time `json:"last_tick"`
		Now      time.Time  `json:"now"`
	}{Schedule: v.Name, Now: time.Unix(0, now).UTC()}
	if v.LastTick != 0 {
		in.LastTick = new(time.Unix(0, v.LastTick).UTC())
	}
	payload := t.payload
	payload.Input, _ = json.Marshal(&in) // times and texts always have a JSON form
	return payload.Append(nil)
}

// computedTick reads the tick that a task has returned, 0 if it returned null: then the
// schedule has no more ticks. Users see the errors.
func computedTick(v *workflow.ScheduleView, runs Runs) (int64, error) {
	r, ok, err := runs.Run(v.Namespace, v.Asked)
	switch {
	case err != nil:
		return 0, fmt.Errorf("read run %s: %w", v.Asked, err)
	case !ok:
		return 0, fmt.Errorf("run %s, which computes the next tick, no longer exists", v.Asked)
	case r.State != workflow.Success:
		return 0, fmt.Errorf("run %s, which computes the next tick, ended in state %s", v.Asked, r.State)
	}
	raw, err := runs.RunResult(v.Namespace, v.Asked)
	if err != nil {
		return 0, fmt.Errorf("read the result of run %s: %w", v.Asked, err)
	}
	var text *string
	if err := json.Unmarshal(raw.JSON, &text); err != nil {
		return 0, fmt.Errorf("the result of run %s is neither a time nor null", v.Asked)
	}
	if text == nil {
		return 0, nil
	}
	t, err := time.Parse(time.RFC3339Nano, *text)
	if err != nil {
		t, err = time.Parse(time.DateOnly, *text)
	}
	if err != nil || t.Year() < 1970 || t.Year() >= 2262 {
		return 0, fmt.Errorf("the result of run %s is %.60q, but must be a time such as 2027-01-31T09:00:00Z", v.Asked, *text)
	}
	return max(t.UnixNano(), 1), nil
}
