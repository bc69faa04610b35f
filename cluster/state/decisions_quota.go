package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// A map or a child workflow can need more tasks or bytes than the namespace's quotas have
// left. Its run was accepted, so the node waits for quota instead of failing:
//
//   - Nodes get quota in the order of their tasks. What the first one needs is
//     kept free, so new work cannot take it.
//   - Quota is reserved for a node until the leader has decided about it again,
//     because the machine does not store what the node wanted to start.
//   - If every unfinished task of the namespace waits for quota, or for runs
//     whose tasks do, nothing can free quota. Then the newest node fails. Bytes
//     can also become free when results expire.

// maxQuotaGrants is the number of nodes that get quota in one entry.
const maxQuotaGrants = 100

// quotaShare is a part of a namespace's quotas for tasks and bytes.
type quotaShare struct{ tasks, bytes int64 }

func (r quotaShare) plus(o quotaShare) quotaShare {
	return quotaShare{r.tasks + o.tasks, r.bytes + o.bytes}
}
func (r quotaShare) minus(o quotaShare) quotaShare {
	return quotaShare{r.tasks - o.tasks, r.bytes - o.bytes}
}

// reservedQuota returns the quota that the node has reserved. t may be nil.
func (t *task) reservedQuota() quotaShare {
	if t == nil || t.extra == nil || t.extra.decision == nil || t.extra.deferral == nil || !t.extra.deferral.decide {
		return quotaShare{}
	}
	return t.extra.decision.quota
}

// quotaNeeded returns the quota for the runs that a node wants to start.
func (ds *decisions) quotaNeeded(h *command.Suspend) quotaShare {
	need := quotaShare{int64(h.Tasks), int64(min(h.Bytes, 1<<62))}
	for i := range h.Runs {
		need.bytes += int64(h.Runs[i].Part.MaxSize())
		for k := range h.Runs[i].Part.Nodes {
			switch n := &h.Runs[i].Part.Nodes[k]; n.Kind {
			case workflow.Task:
				need.tasks++
			case workflow.Map:
				need.tasks += int64(n.Size)
			case workflow.Join:
			}
		}
	}
	for i := range h.Starts {
		if d := ds.versionOf(h.Starts[i].Namespace, h.Starts[i].Workflow, h.Starts[i].Version); d != nil {
			need.tasks += int64(ds.runTable.plans[d.Workflow.Plan].build.Tasks())
		}
	}
	need.bytes = max(need.bytes, min(need.tasks, 1)) // see admitTasks
	return need
}

// awaitQuota lets a node wait if its runs exceed a quota now. It refuses runs that
// exceed the quota by themselves.
func (ds *decisions) awaitQuota(t *task, h *command.Suspend) (waits bool, refused *command.Result) {
	need := ds.quotaNeeded(h)
	if h.Tasks == 0 && ds.admission.admitNodeRuns(t, need) == nil {
		return false, nil
	}
	if refused := ds.admission.checkQuotas(t.spec.Namespace, quotaShare{}, need, quotaShare{}); refused != nil {
		return false, refused
	}
	ds.queues.releaseQuota(t)
	delete(ds.taskTable.deciding, t.id)
	t.extra.deferral, t.extra.decision.quota = &deferral{}, need
	ds.taskTable.addQuotaWaiter(t)
	ds.countBlocked(t)
	ds.dirty.task(t)
	ds.recordTransition(t, queue.Deferred, nil)
	return true, nil
}

// addQuotaWaiter adds a node to those that wait for quota.
func (tt *taskTable) addQuotaWaiter(t *task) {
	line := tt.waitingForQuota[t.spec.Namespace]
	at, _ := slices.BinarySearchFunc(line, t, compareTasks)
	tt.waitingForQuota[t.spec.Namespace] = slices.Insert(line, at, t)
}

func compareTasks(a, b *task) int { return cmp.Compare(a.Seq, b.Seq) }

func (tt *taskTable) removeQuotaWaiter(t *task) {
	line := slices.DeleteFunc(tt.waitingForQuota[t.spec.Namespace], func(o *task) bool { return o == t })
	tt.waitingForQuota[t.spec.Namespace] = line
	if len(line) == 0 {
		delete(tt.waitingForQuota, t.spec.Namespace)
	}
}

// grantQuota lets nodes continue for which there is quota now.
func (ds *decisions) grantQuota() {
	if len(ds.taskTable.waitingForQuota) == 0 {
		return
	}
	left := maxQuotaGrants
	for _, n := range slices.Sorted(maps.Keys(ds.taskTable.waitingForQuota)) {
		for left > 0 && ds.grantNext(n) {
			left--
		}
	}
	ds.hasWork = ds.hasWork || left == 0
}

// grantNext gives quota to the next node of a namespace. If nothing can free quota,
// it takes any node that fits, or fails the newest one.
func (ds *decisions) grantNext(namespace string) bool {
	line := ds.taskTable.waitingForQuota[namespace]
	refuses := func(t *task) *command.Result {
		return ds.admission.checkQuotas(namespace, ds.admission.used(namespace).plus(ds.admission.reserved(namespace)), t.extra.decision.quota, quotaShare{})
	}
	fits := func(t *task) bool { return refuses(t) == nil }
	if len(line) == 0 || !fits(line[0]) && !ds.isDeadlocked(line[0].spec.Namespace, line[0].extra.decision.quota) {
		return false
	}
	if at := slices.IndexFunc(line, fits); at >= 0 {
		ds.decideAgain(line[at])
		return true
	}
	t := line[len(line)-1]
	refused := refuses(t)
	ds.tasks.endNode(t, &queue.Outcome{Error: queue.NewError(string(refused.Code), "quota_deadlock", refused.Reason)}, "")
	return true
}

// decideAgain reserves quota for a node and lets the leader decide about it as if
// for the first time.
func (ds *decisions) decideAgain(t *task) {
	ds.taskTable.removeQuotaWaiter(t)
	ds.queues.reserve(t.spec.Namespace, t.extra.decision.quota)
	t.extra.deferral.decide = true
	ds.taskTable.deciding[t.id] = t
	ds.effects.Decide = true
	ds.countBlocked(t)
	ds.dirty.task(t)
}

// isDeadlocked reports whether nothing can free quota for the first waiting node of a
// namespace: no unfinished task can end before another one does, and no result expires
// that may free the bytes that the node lacks.
func (ds *decisions) isDeadlocked(namespace string, need quotaShare) bool {
	s := ds.quotas.Of(namespace)
	if s.Live != s.Blocked || ds.work.pending() || len(ds.runTable.due) > 0 || slices.ContainsFunc(ds.runTable.pastsToCheck.Items(), ds.runTable.releasesHeld) {
		return false
	}
	fitsLater := ds.quotas.Admit(namespace, command.QuotaBytes, s.Bytes-s.ExpiringBytes+s.ReservedBytes, need.bytes) == nil
	return s.Expiring == 0 && !fitsLater || ds.admission.missingQuota(namespace, need) != command.QuotaBytes
}

// blocks reports whether a task can only continue after others of its namespace:
// it waits for quota, for child runs or for the previous run, without a time limit.
func (t *task) blocks() bool {
	x := t.extra
	if t.state != queue.Deferred || x.deferral == nil || x.deferral.decide || t.timerPos >= 0 {
		return false
	}
	if a := x.decision; a != nil && (a.open || a.past || a.quota != (quotaShare{})) {
		return !a.open
	}
	w := t.extra.lastWait()
	return len(x.deferral.wait) > 0 && (w == nil || len(w.signals) == 0)
}
