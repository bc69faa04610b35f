package lead_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/workflow"
)

// known is what a Submitter reads of a machine. It cannot catch up with other servers.
type known struct{ *state.Machine }

func (known) CatchUp(context.Context) error { return errors.New("no leader") }

func (known) RunExists(queue.ID) (bool, error) { return false, nil }

func (known) ClientTask(string, string) (queue.View, bool, error) { return queue.View{}, false, nil }

func (known) Put(context.Context, io.Reader, string) (string, int64, error) {
	return "", 0, errors.New("no majority")
}

func (known) KeepBlob(context.Context, string, bool) (bool, error) { return true, nil }

func newSubmitter(t testing.TB, m *state.Machine) *submit.Submitter {
	return submit.New(submit.Config{Cluster: known{m}, Log: logger(t)})
}

// group is a canvas with n nodes.
func group(n int) string {
	if n == 1 {
		return `{"task":"mod.main"}`
	}
	return `{"group":[` + strings.Repeat(`{"task":"mod.main"},`, n-2) + `{"task":"mod.main"}]}` // and a join
}

// unknownTask is a canvas that cannot be checked now, because the server cannot catch up.
const unknownTask = `{"task":"new.main"}`

// runs reads the records of the state machine. The result of a run is that of
// its first task.
type runs struct {
	*records
	mu     sync.Mutex
	faults int    // number of reads that fail next
	large  string // digest of the last stored value
}

func (r *runs) fault() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.faults > 0 {
		r.faults--
		return errors.New("the disk is slow")
	}
	return nil
}

func (r *runs) Awaits(task queue.ID) ([]queue.ID, error) {
	raw, ok := r.get(keys.Resume(task))
	if !ok {
		return nil, errors.New("no resume point")
	}
	_, wait, err := state.DecodeResume(raw)
	return wait, errors.Join(err, r.fault())
}

func (r *runs) Run(_ string, id queue.ID) (workflow.View, bool, error) {
	raw, ok := r.get(keys.EndedRun(id))
	if !ok {
		return workflow.View{}, false, nil
	}
	v, err := state.DecodeRun(raw)
	if !v.Cause.IsZero() {
		if raw, ok := r.get(keys.Finished(v.Cause)); ok {
			t, _, _ := state.DecodeTask(raw)
			v.Error = t.Error
		}
	}
	return v, true, err
}

func (r *runs) RunResult(_ string, id queue.ID) (workflow.Result, error) {
	raw, _ := r.get(keys.Finished(id.Plus(1)))
	_, result, err := state.DecodeTask(raw)
	if result == nil {
		result, _ = r.get(keys.Result(id.Plus(1)))
	}
	switch {
	case bytes.HasPrefix(result, []byte(`"xxx`)): // as if the result were a list that was stored as a blob
		return workflow.Result{Blob: "sha256:large"}, err
	case string(result) == `"huge"`:
		return workflow.Result{TooLarge: true}, err
	}
	return workflow.Result{JSON: result}, err
}

func (r *runs) Ensure(_ context.Context, digest string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.large = digest
	return nil
}

func (r *runs) KeepAll(context.Context, []byte) (string, error) { return "", errors.New("not here") }

func (r *runs) OpenValue(context.Context, string) (io.ReadCloser, int64, error) {
	return nil, 0, errors.New("not here")
}

func runNo(n int) queue.ID {
	return queue.ID{0, 0, 0, 0, 0, 2, 0x70, 0, 0x80, 10: byte(n >> 8), 11: byte(n)}
}

// answer reports the outcome of an assignment.
func (h *hand) answer(a *workerproto.Assignment, o queue.Outcome) workerproto.ReportReply {
	h.t.Helper()
	answer, err := h.Report(h.t.Context(), &workerproto.Report{Results: []workerproto.Result{{ID: a.ID, Fence: a.Fence, Outcome: o}}})
	if err != nil {
		h.t.Fatal(err)
	}
	return answer
}

func replaced(run queue.ID, canvas string) queue.Outcome {
	return queue.Outcome{OK: true, Started: 1, Finished: 2, Children: []queue.ChildRun{{ID: run, Canvas: []byte(canvas)}},
		Defer: &queue.Deferral{Wait: []queue.ID{run}, Replace: true}}
}

func TestReplacedTaskEndsAsItsRun(t *testing.T) {
	long := `"` + strings.Repeat("x", queue.MaxInline) + `"`
	for name, c := range map[string]struct {
		of    queue.Outcome
		state queue.State
		want  string
	}{
		"success": {queue.Outcome{OK: true, Result: []byte("42")}, queue.Success, "42"},
		"large":   {queue.Outcome{OK: true, Result: []byte(long)}, queue.Success, ""},
		"huge":    {queue.Outcome{OK: true, Result: []byte(`"huge"`)}, queue.Failure, ""},
		"failure": {queue.Outcome{Error: &queue.Error{Type: "no_stock", Message: "sold out"}}, queue.Failure, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t)
				cl.lead()
				defer cl.depose()
				h := attachHand(t, cl, "w", 4)
				defer h.Close()
				id := cl.submit(1, nil)
				parent := h.take().Assignments[0]
				h.answer(&parent, replaced(runNo(1), group(1)))
				child := h.take().Assignments[0]
				if v, _ := cl.machine.Task(id); v.State != queue.Deferred || child.ID != runNo(1).Plus(1) {
					t.Fatalf("%+v, %+v", v, child)
				}
				cl.runs.mu.Lock()
				cl.runs.faults = 3
				cl.runs.mu.Unlock()
				c.of.Started, c.of.Finished = 3, 4
				h.answer(&child, c.of)
				v, result := cl.await(id)
				if v.State != c.state || result != c.want {
					t.Fatalf("%+v with %q", v, result)
				}
				if name == "large" && (v.ResultBlob != "sha256:large" || cl.runs.large != v.ResultBlob) {
					t.Errorf("the large result is %q", v.ResultBlob)
				}
				if name == "huge" && v.Error.Type != queue.ErrOutputTooLarge {
					t.Errorf("%+v", v.Error)
				}
				if e := v.Error; name == "failure" && (e.Type != queue.ErrDependency || !strings.HasSuffix(e.Message, "failed: no_stock: sold out")) {
					t.Errorf("%+v", e)
				}
			})
		})
	}
}

// If a leader stops before a decision, the next leader makes it.
func TestNextLeaderDecides(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.lead()
		defer c.depose()
		h := attachHand(t, c, "w", 4)
		var ids []queue.ID
		for n := range 2 {
			ids = append(ids, c.submit(n+1, nil))
			parent := h.take().Assignments[0]
			h.answer(&parent, replaced(runNo(n), group(1)))
			child := h.take().Assignments[0]
			c.runs.mu.Lock()
			c.runs.faults = 1 << 20 // all reads fail
			c.runs.mu.Unlock()
			h.answer(&child, queue.Outcome{OK: true, Result: fmt.Appendf(nil, "%d", n), Started: 3})
		}
		pass(time.Minute)
		if left := c.machine.Deciding(); len(left) != 2 {
			t.Fatalf("%d wait for a decision", len(left))
		}
		c.depose()
		c.runs.mu.Lock()
		c.runs.faults = 0
		c.runs.mu.Unlock()
		c.lead()
		for n, id := range ids {
			if v, result := c.await(id); v.State != queue.Success || result != fmt.Sprint(n) {
				t.Errorf("%+v with %q", v, result)
			}
		}
	})
}

func TestChildren_startUnlessTheyCannotExist(t *testing.T) {
	noPool := `{"group":[` + strings.Repeat(`{"task":"mod.main"},`, 3000) + `{"task":"mod.main","pool":"none"}` + strings.Repeat(`,{"task":"mod.main"}`, 3000) + `]}`
	for name, x := range map[string]struct {
		canvases []string
		leftOver bool // an interrupted report has staged a part
		runs     int
		want     string
	}{
		"one is invalid":         {[]string{`{"chain":[]}`, group(1)}, false, 1, "invalid_canvas"},
		"many":                   {slices.Repeat([]string{group(1)}, 1200), false, 1200, "success"},
		"after an interruption":  {[]string{group(300), group(201)}, true, 2, "success"},
		"a large one is refused": {[]string{group(1), noPool, group(1)}, false, 2, "pool_not_found"},
		"the leader cannot tell": {[]string{unknownTask}, false, 0, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t)
			c.lead()
			defer c.depose()
			h := attachHand(t, c, "w", 1)
			defer h.Close()
			id := c.submit(1, nil)
			a := h.take().Assignments[0]
			o := queue.Outcome{OK: true, Started: 1}
			for i, text := range x.canvases {
				o.Children = append(o.Children, queue.ChildRun{ID: runNo(i), Canvas: []byte(text)})
			}
			if x.leftOver {
				_, err := c.Propose(t.Context(), &command.Stage{Namespace: "default", Stage: id, Children: true})
				if reply := h.answer(&a, o); err != nil || len(reply.Later) != 1 {
					t.Fatalf("%s: %+v, %v", name, reply, err)
				}
			}
			h.answer(&a, o)
			v, _, _ := c.ended(id)
			got := v.State.String()
			if v.Error != nil {
				got = v.Error.Type
			}
			if runs := len(c.machine.Runs()); got != x.want || runs != x.runs {
				t.Errorf("%s: %q with %d runs", name, got, runs)
			}
		})
	}
}

// During an upgrade, older servers may not know the command with a child run. Other results are
// accepted.
func TestChild_waitsForTheUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.behind.Store(1)
		c.lead()
		defer c.depose()
		h := attachHand(t, c, "w", 2)
		defer h.Close()
		r := &workerproto.Report{}
		var ids []queue.ID
		for n := range 2 {
			ids = append(ids, c.submit(n+1, nil))
			a := h.take().Assignments[0]
			r.Results = append(r.Results, workerproto.Result{ID: a.ID, Fence: a.Fence, Outcome: queue.Outcome{OK: true, Started: 1}})
		}
		r.Results[0].Outcome.Children = []queue.ChildRun{{ID: runNo(1), Canvas: []byte(`{"task":"mod.main","cpu_timeout":"1s"}`)}}
		a, err := h.Report(t.Context(), r)
		if err != nil || len(a.Later) != 1 || a.Later[0] != r.Results[0].Fence {
			t.Fatalf("%+v, %v", a, err)
		}
		if _, _, ok := c.ended(ids[1]); !ok {
			t.Error("the other result was not accepted")
		}
		c.behind.Store(0)
		r.Results = r.Results[:1]
		if a, err := h.Report(t.Context(), r); err != nil || len(a.Later)+len(a.Refused) > 0 || len(c.machine.Runs()) != 1 {
			t.Errorf("after the upgrade: %+v, %v", a, err)
		}
	})
}

// One command cannot contain the runs of several attempts together.
func TestChildren_areSplitIntoCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.lead()
		defer c.depose()
		h := attachHand(t, c, "w", 3)
		defer h.Close()
		var ids []queue.ID
		r := &workerproto.Report{}
		for n := range 3 {
			ids = append(ids, c.submit(n+1, nil))
			a := h.take().Assignments[0]
			r.Results = append(r.Results, workerproto.Result{ID: a.ID, Fence: a.Fence, Outcome: queue.Outcome{OK: true, Started: 1,
				Children: []queue.ChildRun{{ID: runNo(n), Canvas: []byte(group(400))}}}})
		}
		r.Results[2].Fence.Index++ // the assignment belongs to another worker now
		before := len(c.log())
		a, err := h.Report(t.Context(), r)
		if err != nil || len(a.Refused) != 1 || a.Refused[0] != r.Results[2].Fence {
			t.Fatalf("%+v, %v", a, err)
		}
		completes := strings.Count(strings.Join(c.log()[before:], " "), "*command.Complete")
		if all := c.machine.Runs(); completes != 2 || len(all) != 2 {
			t.Errorf("%d commands, %d runs", completes, len(all))
		}
		if v, _, ok := c.ended(ids[1]); !ok || v.State != queue.Success {
			t.Errorf("%+v", v)
		}
	})
}
