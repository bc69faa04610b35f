package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// startNextTickRun starts the run that computes the next tick of a schedule. If
// the run cannot start, the fault is recorded, and the leader tries again.
func (m *Machine) startNextTickRun(c *command.RequestNextTick) command.Result {
	s := m.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if s == nil || s.doc.Version != c.Version || s.paused || !s.wants || !s.asked.IsZero() {
		return *command.Refuse(command.CodeConflict, "no_next_tick_needed", c.Name)
	}
	plan, err := command.DecodeRunTemplate(s.doc.Attributes.NextTickRun)
	if err != nil || len(plan.Part.Nodes) != 1 {
		return *command.Refuse(command.CodeConflict, "next_tick_task_damaged", c.Name).Because(err)
	}
	m.scheduleChanged(s)
	plan.ID, plan.Meta = c.Run, slices.Clone(c.Meta)
	plan.Part.Nodes[0].Call.Payload = c.Payload
	if refused := m.beginPlan(s, &plan, 0); refused != nil {
		m.faulty(s, refused)
		return command.Result{}
	}
	s.asked = c.Run
	m.schedules.nextTickRuns[c.Run] = s
	return command.Result{IDs: []queue.ID{c.Run}}
}

// setTick stores the next tick that this run has computed.
func (m *Machine) setTick(c *command.SetNextTick) command.Result {
	s := m.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}]
	if s == nil || c.Run.IsZero() || s.asked != c.Run {
		return *command.Refuse(command.CodeConflict, "no_run_expected", c.Name, c.Run)
	}
	m.schedules.unask(s)
	m.scheduleChanged(s)
	switch {
	case c.Fault != "":
		m.faulty(s, &command.Result{Code: command.CodeNextTick, Detail: c.Fault}) // the words of the leader or the guest
	case c.Next != 0 && c.Next <= s.seen:
		m.faulty(s, command.Refuse(command.CodeNextTick, "next_tick_not_later"))
	default:
		s.next, s.wants = c.Next, false
	}
	return command.Result{}
}

func (ss *schedules) unask(s *schedule) {
	delete(ss.nextTickRuns, s.asked)
	s.asked = queue.ID{}
}
