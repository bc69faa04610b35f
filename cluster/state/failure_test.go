package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// fail lets task n fail.
func (r *rig) fail(n byte, change func(*queue.Spec, *command.Call)) {
	r.t.Helper()
	s := r.worker("w", 1)
	a := r.submit(n, change).Effects.Assigned
	if len(a) != 1 {
		r.t.Fatalf("task %d was not assigned", n)
	}
	r.complete(s, a[0], queue.Outcome{Error: &queue.Error{Type: "http", Message: strings.Repeat("ü", 300)}})
}

func (r *rig) failure(n byte) (f queue.FailedTask, ok bool) {
	r.t.Helper()
	raw, ok := r.sink[string(keys.Failure(id(n)))]
	if !ok {
		return f, false
	}
	f, err := DecodeFailure(id(n), raw)
	if err != nil {
		r.t.Fatal(err)
	}
	return f, true
}

func TestFailure_hasARecordAsLongAsTheTask(t *testing.T) {
	r := newRig(t)
	r.fail(1, nil)
	f, ok := r.failure(1)
	if !ok || f.Name != "mod.main" || f.Type != "http" || f.Message != strings.Repeat("ü", 200) || f.At != r.now || f.RemovedAt != r.now+queue.DefaultFailureTTL {
		t.Fatalf("%+v %v", f, ok)
	}
	if v := r.state(1); v.RemovedAt != f.RemovedAt {
		t.Errorf("the task is deleted at %d, its record at %d", v.RemovedAt, f.RemovedAt)
	}
	r.now = f.RemovedAt
	r.entry(&command.Continue{})
	r.entry(&command.Continue{})
	if _, ok := r.failure(1); ok {
		t.Error("the record stays after the task")
	}
}

func TestFailure_staysForItsOwnResultTTL(t *testing.T) {
	r := newRig(t)
	r.fail(1, func(s *queue.Spec, _ *command.Call) { s.ResultTTL = 60e9 })
	if v := r.state(1); v.RemovedAt != r.now+60e9 {
		t.Errorf("deleted after %d ns", v.RemovedAt-r.now)
	}
}

func TestRetry_failedTaskRunsAgainOnce(t *testing.T) {
	r := newRig(t)
	r.fail(1, nil)
	retry := func(n byte) command.Code {
		return r.submit(n, func(_ *queue.Spec, c *command.Call) { c.RetryOf = id(1) }).Results[0].Code
	}
	if code := retry(2); code != command.OK {
		t.Fatalf("refused: %s", code)
	}
	if as := r.sink[string(keys.Retried(id(1)))]; queue.ID(as) != id(2) {
		t.Errorf("retried as %x", as)
	}
	if v := r.state(2); v.RetryOf != id(1) {
		t.Errorf("%+v", v)
	}
	r.m.WriteChanges()
	r.m = emptyLike(r.m, r.sink)
	if err := r.m.Load(scanOf(r.sink)); err != nil {
		t.Fatal(err)
	}
	if code := retry(3); code != command.CodeConflict {
		t.Errorf("a second retry: %q", code)
	}
	if code := r.submit(4, func(_ *queue.Spec, c *command.Call) { c.RetryOf = id(2) }).Results[0].Code; code != command.CodeConflict {
		t.Errorf("a retry of an unfinished task: %q", code)
	}
}

func TestFailure_deletedWithTheTask(t *testing.T) {
	r := newRig(t)
	r.fail(1, nil)
	r.do(&command.DeleteFinished{Namespace: "default", Tasks: []command.FinishedTask{{ID: id(1), Attempts: 1}}})
	if _, ok := r.failure(1); ok {
		t.Error("the record stays after the task")
	}
}
