package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

var seriesOfMain = history.Name{Namespace: "default", Task: "mod.main", Queue: "default"}

func (r *rig) storedHistory(key []byte) *history.Table {
	r.t.Helper()
	raw, ok := r.sink[string(key)]
	if !ok {
		return history.NewTable(0)
	}
	t, err := history.Decode(raw, "")
	if err != nil {
		r.t.Fatal(err)
	}
	return t
}

func TestHistory_countsByMinuteAndHour(t *testing.T) {
	r := newRig(t)
	r.now = 1e18 - 1e18%stats.Hour + 58*stats.Minute // two minutes before the hour
	s := r.worker("w", 1)
	for i := range 4 {
		started := r.now + 2e9
		a := r.submit(byte(i+1), nil).Effects.Assigned[0]
		r.complete(s, a, queue.Outcome{OK: i != 0, Error: map[bool]*queue.Error{true: {Type: "http"}}[i == 0], Started: started, Finished: started + 1e9})
		r.now += stats.Minute
	}
	first := r.now - 4*stats.Minute
	minute := r.storedHistory(stats.MinuteKey(first))
	if c := minute.Counts(seriesOfMain); minute.Start != first || c.Events[history.Submitted] != 1 || c.Events[history.Failure] != 1 || c.Wait.Max != 2e6 ||
		c.Run.Sum != 1e6 {
		t.Errorf("the first minute at %d has %+v", minute.Start, c)
	}
	hour := r.storedHistory(stats.HourKey(first))
	if c := hour.Counts(seriesOfMain); hour.Start != first-58*stats.Minute || c.Events[history.Submitted] != 2 || c.Events[history.Success] != 1 {
		t.Errorf("the finished hour at %d has %+v", hour.Start, c)
	}
	r.m.WriteChanges()
	r.m = emptyLike(r.m, r.sink)
	if err := r.m.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	now, current := r.m.History("default")
	if now.Counts(seriesOfMain).Events[history.Success] != 1 || current.Counts(seriesOfMain).Events[history.Success] != 1 {
		t.Errorf("after the load, the current minute is %+v and the hour %+v", now, current)
	}
}

func TestHistory_idleClusterWritesNothing(t *testing.T) {
	r := newRig(t)
	r.submit(1, nil)
	r.do(&command.Revoke{Namespace: "default", ID: id(1)})
	r.m.WriteChanges()
	before := string(r.sink[string(append(keys.Prefix(keys.KindCurrentHistory), 'm'))])
	r.now += 3 * stats.Hour
	r.entry(&command.Continue{})
	r.m.WriteChanges()
	if after := string(r.sink[string(append(keys.Prefix(keys.KindCurrentHistory), 'm'))]); before == "" || after != before ||
		r.sink[string(stats.MinuteKey(1e18))] != nil {
		t.Error("the history was written although nothing happened")
	}
}
