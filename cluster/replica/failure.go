package replica

import (
	"context"
	"errors"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// failureVisits limits the failures that one call reads. Most of them are skipped without decoding.
const failureVisits = 10 * visits

// Failures calls take for the failed tasks and dead letters that match a filter, newest
// first, until take returns false. It reads a limited number of records: next is the
// cursor for the others, or zero at the end.
func (r *Replica) Failures(ctx context.Context, f queue.FailureFilter, take func(*queue.FailedTask) bool) (next queue.ID, err error) {
	more := true
	err = r.readInSteps(func(r reader) (err error) {
		if more { // after a restore, it continues with the next task
			next, err = r.failures(ctx, f, func(x *queue.FailedTask) bool { f.Before, more = x.ID, take(x); return more })
		}
		return err
	})
	return next, err
}

func (r reader) failures(ctx context.Context, f queue.FailureFilter, take func(*queue.FailedTask) bool) (next queue.ID, err error) {
	s := failureScan{r: r, f: &f, now: r.machine.Now(), runs: map[queue.ID]failedRun{}}
	zero := keys.Failure(queue.ID{})
	prefix := zero[:len(zero)-len(queue.ID{})]
	var from []byte
	if !f.Before.IsZero() {
		from = keys.Failure(f.Before)
	}
	var marks queue.FailedTask // the records of a retry and of a dismissal come before that of their task
	var bad error
	seen := 0
	err = r.store.Scan(prefix, from, true, func(k, v []byte) bool {
		id := queue.ID(k[len(prefix):])
		if marks.ID != id {
			marks = queue.FailedTask{ID: id}
		}
		switch {
		case len(k) > len(zero) && len(v) == len(id):
			marks.RetriedAs = queue.ID(v)
			return true
		case len(k) > len(zero):
			marks.Dismissed = true
			return true
		case !f.Before.IsZero() && id.Compare(f.Before) >= 0:
			return true
		}
		more := true
		seen++
		if !f.Open || marks.Open() {
			var x queue.FailedTask
			x, bad = state.DecodeFailure(id, v)
			if bad != nil {
				return false
			}
			x.RetriedAs, x.Dismissed = marks.RetriedAs, marks.Dismissed
			more = !s.matches(&x) || take(&x)
		}
		if !more || seen >= failureVisits || ctx.Err() != nil {
			next = id
			return false
		}
		return true
	})
	return next, errors.Join(err, bad, ctx.Err())
}

// failureScan remembers the runs of failed tasks, because a run can have many.
type failureScan struct {
	r    reader
	f    *queue.FailureFilter
	now  int64
	runs map[queue.ID]failedRun
}

// failedRun says whether a run still exists, and whether the node that started it has run
// again since.
type failedRun struct {
	exists, replaced bool
	by               queue.ID   // the task of a map that has started again
	kept             []queue.ID // the items of that map, sorted. They include failed ones if only others were retried
}

// replaces reports whether a task of the run no longer counts.
func (r failedRun) replaces(task queue.ID) bool {
	_, kept := slices.BinarySearchFunc(r.kept, task, queue.ID.Compare)
	return r.replaced && !kept
}

func (s *failureScan) matches(x *queue.FailedTask) bool {
	if !s.f.Matches(x) || x.RemovedAt != 0 && x.RemovedAt <= s.now {
		return false
	}
	if x.RemovedAt == 0 {
		run := s.run(x.ID.Run(), 0)
		x.RetriedWithRun = run.replaces(x.ID)
		if !run.exists || s.f.Open && x.RetriedWithRun {
			return false
		}
	}
	if len(s.f.Labels) == 0 {
		return true
	}
	l := lister{r: s.r, f: queue.Filter{Labels: s.f.Labels}}
	return l.labelled(x.ID)
}

// deepest limits the parents of a run that are looked up.
const deepest = 20

func (s *failureScan) run(id queue.ID, depth int) failedRun {
	if known, ok := s.runs[id]; ok {
		return known
	}
	v, ok, err := s.r.findRun(id)
	out := failedRun{exists: ok && err == nil}
	if out.exists && !v.Parent.IsZero() && depth < deepest {
		out = replacement(s.r, &v)
		if s.run(v.Parent.Run(), depth+1).replaces(v.Parent) {
			out.replaced, out.kept = true, nil
		}
	}
	s.runs[id] = out
	return out
}

// replacement finds out whether the parent of a run has run again, and what it has kept of that run.
func replacement(r reader, v *workflow.View) failedRun {
	as, err := r.retriedAs(v.Parent)
	out := failedRun{exists: true, replaced: err == nil && !as.IsZero()}
	if as.Run() != v.Parent.Run() && (v.Kind != command.KindItems || v.State != workflow.Cancelled) { // a revoked step has no record of its retry
		return out
	}
	g, err := r.graph(v.Parent.Run())
	if err != nil {
		return out
	}
	node, _ := g.At(v.Parent.Ordinal() - 1)
	if node == workflow.NoNode {
		return out
	}
	now := g.Task(v.Parent.Run(), node)
	note, runs, _ := r.decisionState(now) // without it, nothing is kept
	out.replaced = now != v.Parent
	if v.Kind != command.KindItems {
		out.replaced = !slices.Contains(runs, v.ID)
	} else if len(runs) > 0 && r.opt.ItemTasks != nil {
		out.by, out.kept = now, r.opt.ItemTasks(note, runs)
		slices.SortFunc(out.kept, queue.ID.Compare)
	}
	return out
}

// addRetry sets the task that ran a failed one again, and whether its failure was dismissed. For an item, that is the
// new task of its map. runs is a cache for the items of a list.
func (r reader) addRetry(v *queue.View, runs *map[queue.ID]failedRun) (err error) {
	if v.State != queue.Failure || !v.RetriedAs.IsZero() {
		return nil
	}
	if v.RetriedAs, err = r.retriedAs(v.ID); err != nil {
		return err
	}
	if v.RetriedAs.IsZero() && !v.Run.IsZero() {
		if *runs == nil {
			*runs = map[queue.ID]failedRun{}
		}
		if run := (&failureScan{r: r, runs: *runs}).run(v.Run, 0); run.replaces(v.ID) {
			v.RetriedAs = run.by
		}
	}
	mark, err := r.get(keys.Dismissed(v.ID))
	v.Dismissed = mark != nil
	return err
}

// retriedAs returns the task that ran a failed one again, or zero.
func (r reader) retriedAs(id queue.ID) (as queue.ID, err error) {
	raw, err := r.get(keys.Retried(id))
	copy(as[:], raw)
	return as, err
}
