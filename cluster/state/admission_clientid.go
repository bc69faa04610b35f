package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Clients can choose the ids of tasks. Two things belong to such an id:
//
//   - An alias: a record with the task's own id, which readers use. It expires with the task.
//   - An idempotency key, which expires after minutes. It refuses a call whose id is in use.
//
// The machine does not know ended tasks, so it cannot refuse the ids of older ones. Whoever
// proposes a call looks for its alias first. The keys cover the time from there to here.

// clientIDRoute is the route of the idempotency keys. No endpoint has this name.
const clientIDRoute = "client id"

func clientIDKey(c *queue.ClientID) *command.Idempotency {
	return &command.Idempotency{Route: clientIDRoute, Key: c.Text, Body: c.Call, Brief: true}
}

func aliasOf(namespace, text string) queue.ID {
	return queue.AliasID(idempotency.HashOf(namespace, &command.Idempotency{Route: clientIDRoute, Key: text}))
}

// AliasKey returns the key of the record that finds a task by the id that a client chose.
func AliasKey(namespace, text string) []byte {
	return keys.ByID(keys.KindAlias, aliasOf(namespace, text))
}

// DecodeAlias decodes the record of an alias. removed is the time at which the task's record
// expires, or 0 if the task has not ended.
func DecodeAlias(b []byte) (task queue.ID, removed int64, err error) {
	record, err := codec.Decode[aliasRecord](b)
	return record.Task, record.RemovedAt, err
}

func (ad *admission) putAlias(namespace, text string, task queue.ID, removed int64) {
	ad.entry.Put(AliasKey(namespace, text), codec.Encode(&aliasRecord{Task: task, RemovedAt: removed}))
}

// admitClientIDs refuses calls with ids that are in use, or that occur twice.
func (ad *admission) admitClientIDs(namespace string, calls *command.Calls, runs []command.NewRun) *command.Result {
	var seen map[string]bool
	admit := func(c *queue.ClientID) *command.Result {
		if c == nil {
			return nil
		}
		if seen[c.Text] {
			return command.Refuse(command.CodeConflict, "client_id_repeated", c.Text)
		}
		if seen == nil {
			seen = map[string]bool{}
		}
		seen[c.Text] = true
		r, known := ad.idem.Check(namespace, clientIDKey(c))
		switch {
		case !known || c.Reuse && ad.isReusable(namespace, c):
			return nil
		case r.Code == command.CodeIdempotency:
			r = *command.Refuse(r.Code, "client_id_taken", c.Text)
		case r.Code == command.OK:
			return command.Refuse(command.CodeExists, "client_id_exists", c.Text).About(r.IDs...)
		}
		return &r
	}
	if calls != nil {
		for i := range calls.List {
			if refused := admit(calls.List[i].Client); refused != nil {
				return refused
			}
		}
	}
	for i := range runs {
		for n := range runs[i].Part.Nodes {
			if refused := admit(runs[i].Part.Nodes[n].Call.Client); refused != nil {
				return refused
			}
		}
	}
	return nil
}

// isReusable reports whether the task that has an id has ended, so that another one can get it.
func (ad *admission) isReusable(namespace string, c *queue.ClientID) bool {
	first, known := ad.idem.First(namespace, clientIDKey(c))
	if !known { // refused for another reason
		return false
	}
	if t := ad.taskTable.byID[first]; t != nil {
		return t.flags&flagDead != 0
	}
	r := ad.runTable.byID[first.Run()]
	if r == nil || !r.begun() {
		return r == nil
	}
	n, _ := r.progress.Graph().At(first.Ordinal() - 1)
	if n == workflow.NoNode {
		return true
	}
	state, _, _ := r.progress.State(n)
	return state.Final()
}

// nameTask makes a task known by the id that a client chose.
func (ad *admission) nameTask(namespace string, c *queue.ClientID, task queue.ID) {
	ad.putAlias(namespace, c.Text, task, 0)
	ad.idem.Remember(namespace, clientIDKey(c), []queue.ID{task})
}

// nameNodes does the same for the tasks of a new part of a run, whose first node is given.
func (ad *admission) nameNodes(r *run, part *command.GraphPart, first int) {
	for i := range part.Nodes {
		if c := part.Nodes[i].Call.Client; c != nil {
			ad.nameTask(r.namespace, c, r.id.Plus(r.plan.build.Ordinal(uint32(first+i))+1))
		}
	}
}

// expireAlias lets an alias expire together with its task, unless a newer task has the id.
func (ad *admission) expireAlias(namespace string, c *queue.ClientID, task queue.ID, removed int64) {
	if first, known := ad.idem.First(namespace, clientIDKey(c)); known && first != task {
		return
	}
	ad.putAlias(namespace, c.Text, task, removed)
	ad.entry.Expire(removed, aliasOf(namespace, c.Text), 0)
}

// dropAlias forgets the id of a task that was never accepted, so that it can be used again,
// unless another task has it by now.
func (ad *admission) dropAlias(namespace string, c *queue.ClientID, task queue.ID) {
	if first, known := ad.idem.First(namespace, clientIDKey(c)); known && first != task {
		return
	}
	ad.idem.Delete(idempotency.HashOf(namespace, clientIDKey(c)))
	ad.entry.Delete(AliasKey(namespace, c.Text))
}

// eachAlias calls do for the tasks of a run whose ids a client chose.
func (ad *admission) eachAlias(r *run, do func(c *queue.ClientID, task queue.ID)) {
	for n := range r.plan.calls {
		if o := r.plan.calls[n].options; o != nil && o.Client != nil {
			ad.entry.Charge(1)
			do(o.Client, r.id.Plus(r.plan.build.Ordinal(uint32(n))+1))
		}
	}
}

// dropAliases calls dropAlias for all tasks of a run.
func (ad *admission) dropAliases(r *run) {
	ad.eachAlias(r, func(c *queue.ClientID, task queue.ID) { ad.dropAlias(r.namespace, c, task) })
}
