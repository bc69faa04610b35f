package state

import "github.com/windrow-dev/windrow/workflow"

// RunCounts returns how many runs of a workflow are running and waiting.
func (m *Machine) RunCounts(namespace, name string) workflow.RunCounts {
	m.mu.RLock()
	defer m.mu.RUnlock()
	l := m.runs.queues[runQueueName{namespace, name, ""}]
	if l == nil {
		return workflow.RunCounts{}
	}
	return workflow.RunCounts{Paused: l.paused, Running: uint32(len(l.running) + l.maps.running), Queued: uint32(l.waiting + l.maps.waiting), Failures: l.failures}
}
