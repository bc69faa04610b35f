package state

import (
	"cmp"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

func (m *Machine) scheduleView(s *schedule) workflow.ScheduleView {
	v := workflow.ScheduleView{ScheduleName: s.name, Version: s.doc.Version, Body: s.doc.Body, CreatedAt: s.doc.CreatedAt, RunTemplate: s.doc.Attributes.RunTemplate,
		NextTickRun: s.doc.Attributes.NextTickRun, Wants: s.wants, Asked: s.asked, Asking: m.runs.byID[s.asked] != nil, Paused: s.paused, Next: s.next, LastTick: s.seen, LastRun: s.last,
		Fired: s.fired, Skipped: s.skipped, Missed: s.missed, Failed: s.failed, EventsSince: s.heard}
	if s.fault != nil {
		v.LastError = queue.ClipText(s.fault.Summary(), maxFault)
	}
	if s.buffered != nil {
		v.Buffered = s.buffered.tick
	}
	return v
}

// Schedule returns one schedule, and false if there is none with this name.
func (m *Machine) Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	s := m.schedules.byName[name]
	if s == nil {
		return workflow.ScheduleView{}, false
	}
	return m.scheduleView(s), true
}

// Schedules returns the schedules of a namespace, or of all if namespace is
// empty, ordered by namespace and name.
func (m *Machine) Schedules(namespace string) []workflow.ScheduleView {
	return readInParts(m, func() map[workflow.ScheduleName]*schedule { return m.schedules.byName },
		func(n workflow.ScheduleName, _ *schedule) bool { return namespace == "" || n.Namespace == namespace },
		compareScheduleNames, m.scheduleView)
}

func compareScheduleNames(a, b workflow.ScheduleName) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
}
