package replica

import (
	"fmt"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

func failedID(n int) queue.ID { return queue.ID{6: 0x70, 14: byte(n >> 8), 15: byte(n)} }

// fail lets n tasks fail.
func (r *rig) fail(n int) {
	r.t.Helper()
	r.do(&command.PutDocument{Kind: command.KindModule, Namespace: "default", Name: "mod", Digest: "sha256:00",
		Attributes: command.Attributes{Tasks: []string{"main"}}})
	session := r.at(1e18, &command.OpenSession{Worker: "w"}).Session
	r.do(&command.SetLimit{Session: session, Seq: 1, Running: uint32(n)})
	for i := range n {
		payload := (&queue.Payload{Labels: fmt.Appendf(nil, `{"customer":"c%d"}`, i%2)}).Append(nil)
		r.do(&command.Submit{Namespace: "default",
			Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, List: []command.Call{{ID: failedID(i + 1), Payload: payload}}}})
	}
	assigned, _ := r.Machine().Outstanding(session)
	done := &command.Complete{Session: session}
	for i, a := range assigned {
		done.Results = append(done.Results, command.TaskResult{ID: a.ID, Fence: a.Fence,
			Outcome: queue.Outcome{Error: &queue.Error{Type: "http", Message: fmt.Sprintf("customer %d timed out", i)}}})
	}
	r.do(done)
}

func TestTasks_findsFailuresByTheirRecords(t *testing.T) {
	r := newRig(t)
	r.fail(30)
	retry := command.Call{ID: failedID(500), RetryOf: failedID(7), Payload: (&queue.Payload{}).Append(nil)}
	r.do(&command.Submit{Namespace: "default",
		Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}, List: []command.Call{retry}}})
	cause := queue.CauseOf("mod.main", "http", "customer 99 timed out")
	for name, c := range map[string]struct {
		f    queue.Filter
		want int
	}{
		"state": {queue.Filter{States: []queue.State{queue.Failure}}, 30}, "cause": {queue.Filter{Cause: cause}, 30},
		"other cause": {queue.Filter{Cause: "0123456789abcdef"}, 0},
		"error":       {queue.Filter{Error: "CUSTOMER 12 "}, 1}, "text": {queue.Filter{Text: "customer 12 "}, 1}, "label": {queue.Filter{Text: "c1"}, 15},
		"name":            {queue.Filter{Text: "mod.m"}, 31},
		"state and label": {queue.Filter{States: []queue.State{queue.Failure}, Labels: map[string]string{"customer": "c0"}}, 15},
	} {
		c.f.Namespace, c.f.Limit = "default", 7
		found := map[queue.ID]bool{}
		for {
			items, next, err := r.Tasks(t.Context(), c.f)
			if err != nil {
				t.Fatal(err)
			}
			for _, v := range items {
				if found[v.ID] {
					t.Errorf("%s: task %s is on two pages", name, v.ID)
				}
				found[v.ID] = true
				if retried := v.ID == failedID(7); retried != !v.RetriedAs.IsZero() {
					t.Errorf("%s: task %s was retried as %s", name, v.ID, v.RetriedAs)
				}
			}
			if next.IsZero() {
				break
			}
			c.f.Before = next
		}
		if len(found) != c.want {
			t.Errorf("%s: found %d tasks, want %d", name, len(found), c.want)
		}
	}
	open := 0
	if _, err := r.Failures(t.Context(), queue.FailureFilter{Namespace: "default", Open: true},
		func(*queue.FailedTask) bool { open++; return true }); err != nil || open != 29 {
		t.Errorf("%d failures can be retried, %v", open, err)
	}
}

func TestFindShort_findsTasksAnywhere(t *testing.T) {
	r := newRig(t)
	id := queue.ID{6: 0x70, 12: 0x12, 13: 0x34, 14: 0x56, 15: 0x78}
	r.ended(id)
	for text, want := range map[string]int{"12345678": 1, "12345679": 0} {
		ids, err := r.FindShort(t.Context(), "default", text, false)
		if err != nil || len(ids) != want || want > 0 && ids[0] != id {
			t.Errorf("%s: %v, %v", text, ids, err)
		}
	}
	if ids, _ := r.FindShort(t.Context(), "other", "12345678", false); len(ids) != 0 {
		t.Errorf("found in another namespace: %v", ids)
	}
}

// With very many unfinished tasks, the machine does not look at all of them.
func TestFindShort_findsAllMatchesAmongManyTasks(t *testing.T) {
	r := newRig(t)
	r.ended(queue.ID{1})
	submit := func(ids ...queue.ID) {
		calls := command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
		for _, id := range ids {
			calls.List = append(calls.List, command.Call{ID: id, Payload: (&queue.Payload{}).Append(nil)})
		}
		r.do(&command.Submit{Namespace: "default", Calls: calls})
	}
	const parts, size = 160, 250
	twin := func(kind, n byte) queue.ID { return queue.ID{0: kind, 6: 0x70, 12: 0x12, 13: 0x34, 14: n} }
	for n := range byte(parts) {
		ids := []queue.ID{twin(2, n)}
		for i := range byte(size) {
			ids = append(ids, queue.ID{0: 3, 6: 0x70, 14: n, 15: i})
		}
		submit(ids...)
	}
	if err := r.Checkpoint(t.Context()); err != nil {
		t.Fatal(err)
	}
	for n := range byte(10) {
		submit(twin(4, n))
		if n%2 == 1 { // then the store has both, far apart
			if err := r.Checkpoint(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		ids, err := r.FindShort(t.Context(), "default", fmt.Sprintf("1234%02x00", n), false)
		if want := []queue.ID{twin(2, n), twin(4, n)}; err != nil || !slices.Equal(ids, want) {
			t.Errorf("found %v instead of %v, %v", ids, want, err)
		}
	}
}
