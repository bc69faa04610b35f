package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// recordAssetEvent records an event that a user has sent.
func (m *Machine) recordAssetEvent(c *command.RecordAssetEvent) command.Result {
	name := workflow.AssetName{Namespace: c.Namespace, Name: c.Name}
	bytes, refused := m.assets.Admit(name, c.Extra)
	if refused == nil {
		refused = m.admitTasks(c.Namespace, 0, bytes)
	}
	if refused != nil {
		return *refused
	}
	m.assets.Record(name, queue.ID{}, c.Extra)
	return command.Result{}
}

// recordOutletEvents records an event for each asset that a successful node
// produces.
func (m *Machine) recordOutletEvents(r *run, t *task) {
	if r.workflow == nil || len(r.plan.outlets) == 0 || r.outdated(t) {
		return
	}
	node, _ := r.plan.graph().At(t.id.Ordinal() - 1)
	for _, n := range r.plan.outlets[node] {
		name := workflow.AssetName{Namespace: r.namespace, Name: n}
		if _, refused := m.assets.Admit(name, nil); refused == nil {
			m.assets.Record(name, t.id, nil)
		}
	}
}

// A schedule that waits for assets stores a second time beside its next tick:
// asset events count from this time on. The leader finds out whether these
// events suffice to start a run. Its Fire command then moves the time past the
// events that it used, so that each event counts once.

// applyScheduleAssets makes the events of a schedule's assets count from now
// on. If the new document names the same assets, earlier events still count.
func (m *Machine) applyScheduleAssets(s *schedule, d *command.Document) {
	names := assetsOf(d)
	switch {
	case len(names) == 0:
		s.heard = 0
	case s.doc == nil || !slices.Equal(names, assetsOf(s.doc)):
		s.heard = m.assets.LastEvent() + 1
	}
}

// assetsOf returns the assets whose events start runs of a schedule.
func assetsOf(d *command.Document) []string {
	plan, _ := command.DecodeRunTemplate(d.Attributes.RunTemplate) // admitPlan has decoded it before
	return plan.Assets
}

// fireForAssets starts the run for the asset events up to c.Tick.
func (m *Machine) fireForAssets(s *schedule, c *command.Fire) command.Result {
	if s.doc.Version != c.Version || s.paused || s.heard != c.EventsSince || c.Tick < c.EventsSince || c.Tick > m.assets.LastEvent() {
		return *command.Refuse(command.CodeConflict, "no_events_expected", c.Name)
	}
	m.scheduleChanged(s)
	s.heard = c.Tick + 1
	return m.tick(s, c)
}
