package scheduler

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

const (
	// maxRunEvents limits the asset events in a run's metadata to the newest ones, and
	// maxRunExtra the bytes of their extra data.
	maxRunEvents = 100
	maxRunExtra  = queue.MaxInline
	// eventsRetry is the pause of a schedule whose events cannot be read.
	eventsRetry = int64(time.Second)
)

// assetTrigger starts a schedule's runs after events of assets.
type assetTrigger struct {
	rule  *workflow.AssetRule
	names []workflow.AssetName
	// newest is the time of the last event for the next run, 0 while the events do not
	// meet the rule.
	newest   int64
	earliest int64 // of the next run
}

// newAssetTrigger returns nil if the schedule waits for no assets.
func newAssetTrigger(v *workflow.ScheduleView) (*assetTrigger, error) {
	var d struct {
		Assets *workflow.AssetRule `json:"assets"`
	}
	if err := json.Unmarshal(v.Body, &d); err != nil || d.Assets == nil {
		return nil, err
	}
	t := &assetTrigger{rule: d.Assets}
	for _, name := range d.Assets.Names() {
		t.names = append(t.names, workflow.AssetName{Namespace: v.Namespace, Name: name})
	}
	return t, nil
}

// check sets newest. The state machine orders events by time: when it shows an event,
// all earlier ones are there. So a run for the events up to the newest misses none.
func (t *assetTrigger) check(v *workflow.ScheduleView, machine Machine) {
	t.newest = 0
	if v.EventsSince == 0 {
		return
	}
	changed, newest := map[string]bool{}, int64(0)
	for _, name := range t.names {
		if a, ok := machine.Asset(name); ok && a.LastAt >= v.EventsSince {
			changed[name.Name], newest = true, max(newest, a.LastAt)
		}
	}
	if t.rule.Met(func(name string) bool { return changed[name] }) {
		t.newest = newest
	}
}

// dueAssets returns when a run for asset events is due. While one is buffered, new
// events wait for the run after it.
func (s *schedule) dueAssets() int64 {
	if s.assets == nil || s.assets.newest == 0 || s.fault != nil || s.view.Paused || s.view.Buffered != 0 {
		return math.MaxInt64
	}
	return s.assets.earliest
}

// fireForAssets returns the command that starts the run for all new events.
func (s *schedule) fireForAssets(now int64, runs Runs) (*command.Fire, error) {
	v, t := &s.view, s.assets
	events, err := t.read(v.EventsSince, runs)
	if err != nil {
		t.earliest = now + eventsRetry
		return nil, err
	}
	f := &command.Fire{Namespace: v.Namespace, Name: v.Name, Version: v.Version, EventsSince: v.EventsSince, Tick: t.newest, Run: submit.NewRunID()}
	f.Meta, err = addEvents(s.rule.Stamp(s.meta, v.Name, f.Tick, now), events)
	t.newest = 0 // until the schedule is read again
	return f, err
}

// runAssetEvent is an asset event in a run's metadata.
type runAssetEvent struct {
	Asset  string          `json:"asset"`
	Number uint64          `json:"number"`
	At     time.Time       `json:"at"`
	TaskID string          `json:"task_id,omitempty"`
	RunID  string          `json:"run_id,omitempty"`
	Extra  json.RawMessage `json:"extra,omitempty"`
}

// read returns the events between a time and the newest, in order.
func (t *assetTrigger) read(since int64, runs Runs) ([]runAssetEvent, error) {
	var all []runAssetEvent
	for _, name := range t.names {
		events, err := runs.AssetEvents(name, maxRunEvents)
		if err != nil {
			return nil, err
		}
		for _, e := range events {
			if e.At < since || e.At > t.newest {
				continue
			}
			x := runAssetEvent{Asset: name.Name, Number: e.Number, At: time.Unix(0, e.At).UTC(), Extra: e.Extra}
			if !e.Task.IsZero() {
				x.TaskID, x.RunID = e.Task.String(), e.Task.Run().String()
			}
			all = append(all, x)
		}
	}
	slices.SortFunc(all, func(a, b runAssetEvent) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Asset, b.Asset)) })
	all = all[max(0, len(all)-maxRunEvents):]
	remaining := maxRunExtra
	for i := len(all) - 1; i >= 0; i-- {
		remaining -= len(all[i].Extra)
		if remaining < 0 {
			all[i].Extra = nil // users can read it from the asset
		}
	}
	return all, nil
}

// addEvents adds asset events to a run's metadata. For the run of a workflow they also
// set its data interval, as in Airflow.
func addEvents(meta []byte, events []runAssetEvent) ([]byte, error) {
	all := map[string]json.RawMessage{}
	if err := json.Unmarshal(meta, &all); err != nil {
		return nil, err
	}
	add := map[string]any{"events": events}
	if all["workflow"] != nil {
		add["type"] = "asset"
		if len(events) > 0 {
			add["data_interval_start"], add["data_interval_end"] = events[0].At, events[len(events)-1].At
		}
	}
	for name, v := range add {
		raw, err := json.Marshal(v)
		if err != nil {
			return nil, err
		}
		all[name] = raw
	}
	return json.Marshal(all)
}
