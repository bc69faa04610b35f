package replica

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

// at applies a command at a time.
func (r *rig) at(now int64, c command.Command) command.Result {
	r.t.Helper()
	r.index++
	return r.Apply(r.index, 1, command.EncodeBatch(now, command.Encode(c)))[0]
}

// TestHistory_joinsMinutesAndHours submits and revokes a task every minute for three hours.
func TestHistory_joinsMinutesAndHours(t *testing.T) {
	r := newRig(t)
	r.ended(queue.ID{6: 0x70, 15: 1})
	begin := int64(1e18) + 2*hour
	begin -= begin % hour
	const minutes = 3*60 + 10
	for i := range minutes {
		id := queue.ID{6: 0x70, 14: byte(i + 1)}
		spec := queue.DefaultSpec("default", "mod", "main")
		spec.Queue = []string{"a", "b"}[i%2]
		calls := command.Calls{Specs: []queue.Spec{spec}, List: []command.Call{{ID: id, Payload: (&queue.Payload{}).Append(nil)}}}
		now := begin + int64(i)*minute
		r.at(now, &command.Submit{Namespace: "default", Calls: calls})
		r.at(now, &command.Revoke{Namespace: "default", ID: id})
	}
	end := begin + minutes*minute
	for name, c := range map[string]struct {
		q       history.Query
		groups  int
		buckets int
		revoked uint64
	}{
		"by hour":       {history.Query{Since: begin, Until: end, Step: hour}, 1, 4, minutes},
		"partly":        {history.Query{Since: begin + 30*minute, Until: end, Step: hour}, 1, 4, minutes - 30},
		"by minute":     {history.Query{Since: end - 20*minute, Until: end, Step: minute}, 1, 20, 20},
		"by 5 minutes":  {history.Query{Since: begin, Until: begin + hour, Step: 5 * minute}, 1, 12, 60},
		"one queue":     {history.Query{Since: begin, Until: end, Step: hour, Queue: "b"}, 1, 4, minutes / 2},
		"by queue":      {history.Query{Since: begin, Until: end, Step: 24 * hour, By: history.ByQueue}, 2, 1, minutes / 2},
		"another task":  {history.Query{Since: begin, Until: end, Step: hour, Task: "mod.other"}, 0, 0, 0},
		"by the module": {history.Query{Since: begin, Until: end, Step: hour, Task: "mod", By: history.ByTask}, 1, 4, minutes},
	} {
		c.q.Namespace = "default"
		groups, err := r.History(t.Context(), &c.q)
		if err != nil || len(groups) != c.groups {
			t.Errorf("%s: %d groups, %v", name, len(groups), err)
			continue
		}
		if c.groups > 0 && (len(groups[0].Buckets) != c.buckets || groups[0].Total.Events[history.Revoked] != c.revoked) {
			t.Errorf("%s: %d buckets with %d revoked tasks", name, len(groups[0].Buckets), groups[0].Total.Events[history.Revoked])
		}
	}
}
