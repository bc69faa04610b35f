package state

import (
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
