package state

import (
	"cmp"
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/quota"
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

// used returns what a namespace uses now.
func (m *Machine) used(namespace string) quotaShare {
	u := m.quotas.Of(namespace)
	return quotaShare{u.Tasks, u.Bytes}
}

// reserved returns what is reserved for the nodes of a namespace.
func (m *Machine) reserved(namespace string) quotaShare {
	u := m.quotas.Of(namespace)
	return quotaShare{u.ReservedTasks, u.ReservedBytes}
}

// LacksQuota reports whether a node has to wait for quota before it can start runs
// with this many tasks and this size.
func (m *Machine) LacksQuota(id queue.ID, tasks, bytes int64) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	t := m.tasks.byID[id]
	return t != nil && m.admitNodeRuns(t, quotaShare{tasks, bytes}) != nil
}

// admitNodeRuns refuses runs of a node that exceed a quota.
func (m *Machine) admitNodeRuns(t *task, more quotaShare) *command.Result {
	return m.overQuotas(t.spec.Namespace, m.used(t.spec.Namespace), more, m.keptFree(t.spec.Namespace, t))
}

// overQuotas refuses work that exceeds the quota for tasks or bytes, or that would take
// the quota that is kept for waiting nodes.
func (m *Machine) overQuotas(namespace string, used, more, kept quotaShare) *command.Result {
	refused := m.overKept(namespace, command.QuotaTasks, used.tasks, more.tasks, kept.tasks)
	if refused == nil {
		refused = m.overKept(namespace, command.QuotaBytes, used.bytes, more.bytes, kept.bytes)
	}
	return refused
}

func (m *Machine) overKept(namespace string, q command.Quota, used, more, kept int64) *command.Result {
	refused := m.quotas.Admit(namespace, q, used+kept, more)
	if refused != nil && kept > 0 {
		return command.Refuse(refused.Code, "quota_reserved", refused.Reason, kept)
	}
	return refused
}

// keptFree returns the quota that is kept free for nodes other than t, which can be
// nil. A node with reserved quota comes before those that wait.
func (m *Machine) keptFree(namespace string, t *task) quotaShare {
	if own := t.reservedQuota(); own != (quotaShare{}) {
		return m.reserved(namespace).minus(own)
	}
	if line := m.tasks.waitingForQuota[namespace]; len(line) > 0 {
		return m.reserved(namespace).plus(line[0].extra.decision.quota)
	}
	return m.reserved(namespace)
}

// reservedQuota returns the quota that the node has reserved. t may be nil.
func (t *task) reservedQuota() quotaShare {
	if t == nil || t.extra == nil || t.extra.decision == nil || t.extra.deferral == nil || !t.extra.deferral.decide {
		return quotaShare{}
	}
	return t.extra.decision.quota
}

// quotaNeeded returns the quota for the runs that a node wants to start.
func (m *Machine) quotaNeeded(h *command.Suspend) quotaShare {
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
		if d := m.versionOf(h.Starts[i].Namespace, h.Starts[i].Workflow, h.Starts[i].Version); d != nil {
			need.tasks += int64(m.runs.plans[d.Workflow.Plan].build.Tasks())
		}
	}
	need.bytes = max(need.bytes, min(need.tasks, 1)) // see admitTasks
	return need
}

// awaitQuota lets a node wait if its runs exceed a quota now. It refuses runs that
// exceed the quota by themselves.
func (m *Machine) awaitQuota(t *task, h *command.Suspend) (waits bool, refused *command.Result) {
	need := m.quotaNeeded(h)
	if h.Tasks == 0 && m.admitNodeRuns(t, need) == nil {
		return false, nil
	}
	if refused := m.overQuotas(t.spec.Namespace, quotaShare{}, need, quotaShare{}); refused != nil {
		return false, refused
	}
	m.releaseQuota(t)
	delete(m.tasks.deciding, t.id)
	t.extra.deferral, t.extra.decision.quota = &deferral{}, need
	m.tasks.addQuotaWaiter(t)
	m.countBlocked(t)
	m.dirty.task(t)
	m.recordTransition(t, queue.Deferred, nil)
	return true, nil
}

// addQuotaWaiter adds a node to those that wait for quota.
func (ts *tasks) addQuotaWaiter(t *task) {
	line := ts.waitingForQuota[t.spec.Namespace]
	at, _ := slices.BinarySearchFunc(line, t, compareTasks)
	ts.waitingForQuota[t.spec.Namespace] = slices.Insert(line, at, t)
}

func compareTasks(a, b *task) int { return cmp.Compare(a.Seq, b.Seq) }

// releaseQuota gives up the quota that a node waits for or has reserved.
func (m *Machine) releaseQuota(t *task) {
	if t.extra == nil || t.extra.decision == nil || t.extra.decision.quota == (quotaShare{}) {
		return
	}
	if reserved := t.reservedQuota(); reserved != (quotaShare{}) {
		m.reserve(t.spec.Namespace, quotaShare{}.minus(reserved))
	} else {
		m.tasks.removeQuotaWaiter(t)
	}
	t.extra.decision.quota = quotaShare{}
}

func (ts *tasks) removeQuotaWaiter(t *task) {
	line := slices.DeleteFunc(ts.waitingForQuota[t.spec.Namespace], func(o *task) bool { return o == t })
	if ts.waitingForQuota[t.spec.Namespace] = line; len(line) == 0 {
		delete(ts.waitingForQuota, t.spec.Namespace)
	}
}

func (m *Machine) reserve(namespace string, more quotaShare) {
	m.quotas.Add(namespace, quota.Amounts{ReservedTasks: more.tasks, ReservedBytes: more.bytes})
}

// grantQuota lets nodes continue for which there is quota now.
func (m *Machine) grantQuota() {
	if len(m.tasks.waitingForQuota) == 0 {
		return
	}
	left := maxQuotaGrants
	for _, n := range slices.Sorted(maps.Keys(m.tasks.waitingForQuota)) {
		for left > 0 && m.grantNext(n) {
			left--
		}
	}
	m.hasWork = m.hasWork || left == 0
}

// grantNext gives quota to the next node of a namespace. If nothing can free quota,
// it takes any node that fits, or fails the newest one.
func (m *Machine) grantNext(namespace string) bool {
	line := m.tasks.waitingForQuota[namespace]
	refuses := func(t *task) *command.Result {
		return m.overQuotas(namespace, m.used(namespace).plus(m.reserved(namespace)), t.extra.decision.quota, quotaShare{})
	}
	fits := func(t *task) bool { return refuses(t) == nil }
	if len(line) == 0 || !fits(line[0]) && !m.stuck(line[0]) {
		return false
	}
	if at := slices.IndexFunc(line, fits); at >= 0 {
		m.decideAgain(line[at])
		return true
	}
	t := line[len(line)-1]
	refused := refuses(t)
	m.endNode(t, &queue.Outcome{Error: queue.NewError(string(refused.Code), "quota_deadlock", refused.Reason)})
	return true
}

// decideAgain reserves quota for a node and lets the leader decide about it as if
// for the first time.
func (m *Machine) decideAgain(t *task) {
	m.tasks.removeQuotaWaiter(t)
	m.reserve(t.spec.Namespace, t.extra.decision.quota)
	t.extra.deferral.decide = true
	m.tasks.deciding[t.id] = t
	m.effects.Decide = true
	m.countBlocked(t)
	m.dirty.task(t)
}

// stuck reports whether nothing can free quota for the first waiting node of a
// namespace: no unfinished task can end before another one does, and no result expires
// that may free the bytes that the node lacks.
func (m *Machine) stuck(first *task) bool {
	s := m.quotas.Of(first.spec.Namespace)
	if s.Live != s.Blocked || m.work.pending() || len(m.runs.due) > 0 || slices.ContainsFunc(m.runs.pastsToCheck.Items(), m.runs.releasesHeld) {
		return false
	}
	return s.Expiring == 0 || m.lacks(first) != command.QuotaBytes
}

// lacks returns the quota that a node waits for.
func (m *Machine) lacks(t *task) command.Quota {
	namespace, need := t.spec.Namespace, t.extra.decision.quota
	if used := m.used(namespace).plus(m.reserved(namespace)); m.quotas.Admit(namespace, command.QuotaTasks, used.tasks, need.tasks) == nil &&
		m.quotas.Admit(namespace, command.QuotaBytes, used.bytes, need.bytes) != nil {
		return command.QuotaBytes
	}
	return command.QuotaTasks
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
	w := t.lastWait()
	return len(x.deferral.wait) > 0 && (w == nil || len(w.signals) == 0)
}

// countBlocked updates the number of blocked tasks after a change of the task.
func (m *Machine) countBlocked(t *task) {
	if t.extra == nil || t.extra.blocked == t.blocks() {
		return
	}
	by := int64(-1)
	if t.extra.blocked = !t.extra.blocked; t.extra.blocked {
		by = 1
	}
	m.quotas.Add(t.spec.Namespace, quota.Amounts{Blocked: by})
}
