package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// A map or a child workflow can need more tasks or bytes than the namespace's quotas have
// left. Its run was accepted, so the node waits for room instead of failing:
//
//   - Nodes get room in the order of their tasks. What the first one needs is
//     kept free, so new work cannot take it.
//   - Room is reserved for a node until the leader has decided about it again,
//     because the machine does not store what the node wanted to start.
//   - If every unfinished task of the namespace waits for room, or for runs
//     whose tasks do, nothing can make room. Then the newest node fails. Bytes
//     can also become free when results expire.

// maxRooms is the number of nodes that get room in one entry.
const maxRooms = 100

// room is a part of a namespace's quotas for tasks and bytes.
type room struct{ tasks, bytes int64 }

func (r room) plus(o room) room  { return room{r.tasks + o.tasks, r.bytes + o.bytes} }
func (r room) minus(o room) room { return room{r.tasks - o.tasks, r.bytes - o.bytes} }

// used returns what the namespace uses now. s may be nil.
func (s *namespaceUsage) used() room {
	if s == nil {
		return room{}
	}
	return room{s.tasks, s.bytes}
}

// LacksRoom reports whether a node has to wait for room before it can start runs
// with this many tasks and this size.
func (m *Machine) LacksRoom(id queue.ID, tasks, bytes int64) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	t := m.tasks[id]
	return t != nil && m.roomForNode(t, room{tasks, bytes}) != nil
}

// roomForNode refuses runs of a node that exceed a quota.
func (m *Machine) roomForNode(t *task, more room) *command.Result {
	return m.overRoom(t.spec.Namespace, m.usage[t.spec.Namespace].used(), more, m.keptFree(t.spec.Namespace, t))
}

// overRoom refuses work that exceeds the quota for tasks or bytes, or that would take
// the room that is kept for waiting nodes.
func (m *Machine) overRoom(namespace string, used, more, kept room) *command.Result {
	refused := m.overKept(namespace, command.QuotaTasks, used.tasks, more.tasks, kept.tasks)
	if refused == nil {
		refused = m.overKept(namespace, command.QuotaBytes, used.bytes, more.bytes, kept.bytes)
	}
	return refused
}

func (m *Machine) overKept(namespace string, q command.Quota, used, more, kept int64) *command.Result {
	refused := m.overQuota(namespace, q, used+kept, more)
	if refused != nil && kept > 0 {
		return command.Refuse(refused.Code, "quota_reserved", refused.Reason, kept)
	}
	return refused
}

// keptFree returns the room that is kept free for nodes other than t, which can be
// nil. A node with reserved room comes before those that wait.
func (m *Machine) keptFree(namespace string, t *task) room {
	s := m.usage[namespace]
	if s == nil {
		return room{}
	}
	if own := t.reservedRoom(); own != (room{}) {
		return s.reserved.minus(own)
	}
	if line := m.crowded[namespace]; len(line) > 0 {
		return s.reserved.plus(line[0].extra.decision.room)
	}
	return s.reserved
}

// reservedRoom returns the room that the node has reserved. t may be nil.
func (t *task) reservedRoom() room {
	if t == nil || t.extra == nil || t.extra.decision == nil || t.extra.deferral == nil || !t.extra.deferral.decide {
		return room{}
	}
	return t.extra.decision.room
}

// roomFor returns the room for the runs that a node wants to start.
func (m *Machine) roomFor(h *command.Suspend) room {
	need := room{int64(h.Tasks), int64(min(h.Bytes, 1<<62))}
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
			need.tasks += int64(m.plans[d.Workflow.Plan].build.Tasks())
		}
	}
	need.bytes = max(need.bytes, min(need.tasks, 1)) // see roomForTasks
	return need
}

// awaitRoom lets a node wait if its runs exceed a quota now. It refuses runs that
// exceed the quota by themselves.
func (m *Machine) awaitRoom(t *task, h *command.Suspend) (waits bool, refused *command.Result) {
	need := m.roomFor(h)
	if h.Tasks == 0 && m.roomForNode(t, need) == nil {
		return false, nil
	}
	if refused := m.overRoom(t.spec.Namespace, room{}, need, room{}); refused != nil {
		return false, refused
	}
	m.leaveRoom(t)
	delete(m.deciding, t.id)
	t.extra.deferral, t.extra.decision.room = &deferral{}, need
	m.enterCrowded(t)
	m.countBlocked(t)
	m.dirty.task(t)
	m.recordTransition(t, queue.Deferred, nil)
	return true, nil
}

// enterCrowded adds a node to those that wait for room.
func (m *Machine) enterCrowded(t *task) {
	line := m.crowded[t.spec.Namespace]
	at, _ := slices.BinarySearchFunc(line, t, compareTasks)
	m.crowded[t.spec.Namespace] = slices.Insert(line, at, t)
}

func compareTasks(a, b *task) int { return cmp.Compare(a.Seq, b.Seq) }

// leaveRoom gives up the room that a node waits for or has reserved.
func (m *Machine) leaveRoom(t *task) {
	if t.extra == nil || t.extra.decision == nil || t.extra.decision.room == (room{}) {
		return
	}
	if reserved := t.reservedRoom(); reserved != (room{}) {
		m.reserve(t.spec.Namespace, room{}.minus(reserved))
	} else {
		m.leaveCrowded(t)
	}
	t.extra.decision.room = room{}
}

func (m *Machine) leaveCrowded(t *task) {
	line := slices.DeleteFunc(m.crowded[t.spec.Namespace], func(o *task) bool { return o == t })
	if m.crowded[t.spec.Namespace] = line; len(line) == 0 {
		delete(m.crowded, t.spec.Namespace)
	}
}

func (m *Machine) reserve(namespace string, more room) {
	s := m.usageOf(namespace)
	s.reserved = s.reserved.plus(more)
	m.dropEmptyUsage(s)
}

// giveRoom lets nodes continue for which there is room now.
func (m *Machine) giveRoom() {
	if len(m.crowded) == 0 {
		return
	}
	left := maxRooms
	names := make([]string, 0, len(m.crowded))
	for n := range m.crowded { // order: sorted below
		names = append(names, n)
	}
	slices.Sort(names)
	for _, n := range names {
		for left > 0 && m.giveNext(n) {
			left--
		}
	}
	m.more = m.more || left == 0
}

// giveNext gives room to the next node of a namespace. If nothing can make room,
// it takes any node that fits, or fails the newest one.
func (m *Machine) giveNext(namespace string) bool {
	line := m.crowded[namespace]
	refuses := func(t *task) *command.Result {
		s := m.usage[namespace]
		return m.overRoom(namespace, s.used().plus(s.reserved), t.extra.decision.room, room{})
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

// decideAgain reserves room for a node and lets the leader decide about it as if
// for the first time.
func (m *Machine) decideAgain(t *task) {
	m.leaveCrowded(t)
	m.reserve(t.spec.Namespace, t.extra.decision.room)
	t.extra.deferral.decide = true
	m.deciding[t.id] = t
	m.effects.Decide = true
	m.countBlocked(t)
	m.dirty.task(t)
}

// stuck reports whether nothing can make room for the first waiting node of a
// namespace: no unfinished task can end before another one does, and no result expires
// that may free the bytes that the node lacks.
func (m *Machine) stuck(first *task) bool {
	s := m.usage[first.spec.Namespace]
	if s.live != s.blocked || m.work.pending() || len(m.due) > 0 || slices.ContainsFunc(m.ended.Items(), m.releasesHeld) {
		return false
	}
	return s.expiring == 0 || m.lacks(first) != command.QuotaBytes
}

// lacks returns the quota that a node waits for.
func (m *Machine) lacks(t *task) command.Quota {
	s, need := m.usage[t.spec.Namespace], t.extra.decision.room
	if used := s.used().plus(s.reserved); m.overQuota(t.spec.Namespace, command.QuotaTasks, used.tasks, need.tasks) == nil &&
		m.overQuota(t.spec.Namespace, command.QuotaBytes, used.bytes, need.bytes) != nil {
		return command.QuotaBytes
	}
	return command.QuotaTasks
}

// blocks reports whether a task can only continue after others of its namespace:
// it waits for room, for child runs or for the previous run, without a time limit.
func (t *task) blocks() bool {
	x := t.extra
	if t.state != queue.Deferred || x.deferral == nil || x.deferral.decide || t.timerPos >= 0 {
		return false
	}
	if a := x.decision; a != nil && (a.open || a.past || a.room != (room{})) {
		return !a.open
	}
	return len(x.deferral.wait) > 0
}

// countBlocked updates the number of blocked tasks after a change of the task.
func (m *Machine) countBlocked(t *task) {
	if t.extra == nil || t.extra.blocked == t.blocks() {
		return
	}
	s := m.usageOf(t.spec.Namespace)
	if t.extra.blocked = !t.extra.blocked; t.extra.blocked {
		s.blocked++
	} else {
		s.blocked--
	}
}
