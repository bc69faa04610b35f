package state

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// maxRevokedSpans is the limit of separate ranges of revoked future tasks in a
// run.
const maxRevokedSpans = 10_000

// upcoming returns the run and the node of a task that does not exist yet.
func (rs *runs) upcoming(namespace string, id queue.ID) (*run, uint32, *command.Result) {
	notFound := command.Refuse(command.CodeNotFound, "no_open_task", id)
	r := rs.runTable.byID[id.Run()]
	if r == nil || r.namespace != namespace || r.hidden() || id.Ordinal() == 0 {
		return nil, 0, notFound
	}
	if r.progress == nil && r.workflow == nil {
		rs.beginStaged(r)
	}
	place := id.Ordinal() - 1
	n, index := r.plan.graph().At(place)
	if n == workflow.NoNode || workflow.PlaceOf(r.base(n), r.clears()[n])+index != place {
		return nil, 0, notFound
	}
	if r.progress != nil {
		if state, made, _ := r.progress.State(n); state.Final() || index < made {
			return nil, 0, notFound
		}
	}
	return r, n, nil
}

// revokeUpcoming revokes a task of a run that does not exist yet. If the task
// has a node of its own, the node ends immediately. An item of a map, or a task
// of a run that has not started, ends later.
func (rs *runs) revokeUpcoming(namespace string, id queue.ID) *command.Result {
	r, n, refused := rs.upcoming(namespace, id)
	if refused != nil {
		return refused
	}
	if !r.begun() || r.plan.graph().Kind(n) != workflow.Task {
		return rs.rememberRevoked(r, id.Ordinal()-1)
	}
	if s, ok := r.progress.Mark(n, queue.Revoked); ok {
		rs.entry.Spend()
		rs.nodeEnded(r, s)
		rs.wakeRun(r)
	}
	return nil
}

// endRevokedNode ends the next node that was revoked while its workflow run was
// queued. Otherwise the node could end as upstream_failed, and a mark would run
// it. It returns false if nothing is left to do.
func (rs *runs) endRevokedNode(r *run) bool {
	if r.workflow == nil || len(r.revoked) == 0 {
		return false
	}
	place := r.revoked[0].at
	n, _ := r.progress.Graph().At(place)
	if n == workflow.NoNode || r.progress.Graph().Kind(n) != workflow.Task {
		return false
	}
	rs.entry.Spend()
	r.revoked[0].at++
	if r.revoked[0].at == r.revoked[0].end {
		r.revoked = r.revoked[1:]
	}
	r.revokedDirty = len(r.revoked) > 0
	if !r.revokedDirty { // not at the checkpoint, because forgetRevoked must not depend on its time
		rs.entry.Delete(keys.ByID(keys.KindRevoked, r.id))
	}
	rs.dirty.run(r)
	if r.progress.Place(n) == place {
		if s, ok := r.progress.Mark(n, queue.Revoked); ok {
			rs.nodeEndedWith(r, s, revokedError) // also if the run was cancelled since
		}
	}
	return true
}

// base returns the ordinal of a node's first task.
func (r *run) base(n uint32) uint32 {
	base, _ := r.plan.graph().Ordinals(n)
	return base
}

// rememberRevoked stores that a future task must end as soon as it is created.
func (rs *runs) rememberRevoked(r *run, place uint32) *command.Result {
	at, ok := r.revokedAt(place)
	if ok {
		return nil
	}
	rs.entry.Spend()
	if len(r.revoked) >= maxRevokedSpans {
		return command.Refuse(command.CodeConflict, "too_many_revoked_tasks", r.id, maxRevokedSpans)
	}
	list := slices.Insert(r.revoked, at, span{place, place + 1})
	if at+1 < len(list) && list[at+1].at == place+1 {
		list[at].end = list[at+1].end
		list = slices.Delete(list, at+1, at+2)
	}
	if at > 0 && list[at-1].end == place {
		list[at-1].end = list[at].end
		list = slices.Delete(list, at, at+1)
	}
	r.revoked, r.revokedDirty = list, true
	rs.dirty.run(r)
	return nil
}

// revokedAt finds the range of revoked future tasks that contains a place, or
// the index at which to insert it.
func (r *run) revokedAt(place uint32) (at int, ok bool) {
	at, _ = slices.BinarySearchFunc(r.revoked, place, func(s span, p uint32) int { return cmp.Compare(s.end, p+1) })
	return at, at < len(r.revoked) && r.revoked[at].at <= place
}

func (rt *runTable) loadRevoked(key, v []byte) error {
	if len(key) != 1+16 {
		return fmt.Errorf("%w: key of revoked tasks", codec.ErrDamaged)
	}
	r := rt.byID[queue.ID(key[1:])]
	if r == nil {
		return fmt.Errorf("%w: revoked tasks of no run", codec.ErrDamaged)
	}
	record, err := codec.Decode[revokedRecord](v)
	for _, s := range record.Spans {
		r.revoked = append(r.revoked, span{s.At, s.End})
	}
	return err
}

// aheadVisits is the number of nodes that one call of UpcomingTasks visits.
const aheadVisits = 100_000

// ahead appends the tasks that a run has yet to create.
func (r *run) ahead(list []queue.Range, wanted func(*queue.Spec) bool) []queue.Range {
	if r.progress == nil && r.workflow == nil || r.progress != nil && r.progress.Cancelled() {
		return list // it is about to start, or cancelled
	}
	g := r.plan.graph()
	for n := range uint32(g.Len()) {
		base, size := g.Ordinals(n)
		made := uint32(0)
		if r.progress != nil {
			var state queue.State
			state, made, _ = r.progress.State(n)
			if state.Final() {
				continue
			}
		}
		if made >= size || !wanted(&r.specs[r.plan.calls[n].spec].Spec) {
			continue
		}
		place := workflow.PlaceOf(base, r.clears()[n])
		list = r.unrevoked(list, span{place + made, place + size})
	}
	return list
}

// unrevoked appends the parts of a range that were not revoked.
func (r *run) unrevoked(list []queue.Range, of span) []queue.Range {
	for of.at < of.end {
		end, next := of.end, of.end
		if i, gone := r.revokedAt(of.at); gone {
			of.at = r.revoked[i].end
			continue
		} else if i < len(r.revoked) && r.revoked[i].at < of.end {
			end, next = r.revoked[i].at, r.revoked[i].end
		}
		list = append(list, queue.Range{First: r.id.Plus(of.at + 1), N: end - of.at})
		of.at = next
	}
	return list
}

// forgetRevoked deletes the run's stored ranges.
func (rs *runs) forgetRevoked(r *run) {
	if len(r.revoked) > 0 {
		rs.entry.Delete(keys.ByID(keys.KindRevoked, r.id))
	}
}

// revoke cancels a task, or terminates it.
func (rs *runs) revoke(c *command.Revoke) command.Result {
	t := rs.taskTable.byID[c.ID]
	if t == nil {
		if refused := rs.revokeUpcoming(c.Namespace, c.ID); refused != nil {
			return *refused
		}
		return command.Result{}
	}
	if t.spec.Namespace != c.Namespace || t.flags&flagStaged != 0 && !t.extra.stage.accepted {
		return *command.Refuse(command.CodeNotFound, "no_open_task", c.ID)
	}
	if t.flags&flagDead != 0 {
		return *command.Refuse(command.CodeEnded, "task_finished", c.ID)
	}
	if c.Terminate {
		rs.tasks.terminate(t)
	} else {
		rs.tasks.cancel(t, atNextWait)
	}
	return command.Result{}
}

// revokeMany revokes the unfinished tasks of a list. A revoked task stays unfinished while it runs,
// or while its batch starts. It counts as refused unless this command is the first to terminate it.
func (rs *runs) revokeMany(c *command.RevokeMany) command.Result {
	var out command.Result
	for i, id := range c.IDs {
		t := rs.taskTable.byID[id]
		if t == nil && rs.revokeUpcoming(c.Namespace, id) == nil {
			continue
		}
		if t == nil || t.spec.Namespace != c.Namespace || t.flags&flagDead != 0 || t.hidden() {
			out.Refused = append(out.Refused, uint32(i))
			continue
		}
		// Revoking a task again only has an effect if it now terminates the running attempt.
		escalates := c.Terminate && t.assignment != nil && t.flags&flagTerminate == 0
		redundant := t.flags&flagRevoked != 0 && !escalates
		if redundant || t.extra.cancelling() != nil && !c.Terminate {
			out.Refused = append(out.Refused, uint32(i))
		}
		rs.entry.Spend()
		if c.Terminate {
			rs.tasks.terminate(t)
		} else {
			rs.tasks.cancel(t, atNextWait)
		}
	}
	return out
}
