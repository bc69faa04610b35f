package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
)

// The settings of a worker limit its credit. Paused gives it none, and Slots is
// an upper bound. If the worker could run more, up to Slots, the leader asks it to request
// more. Settings outlive the session.

// workerSettings returns the settings of the worker with this name.
func (m *Machine) workerSettings(name string) command.Attributes {
	d := m.catalog.Get(catalog.Key{Kind: command.KindWorker, Name: name}).Newest()
	if d == nil {
		return command.Attributes{}
	}
	return d.Attributes
}

// grant sets a session's credit to what the worker asked for, within the
// worker's settings.
func (m *Machine) grant(s *session) {
	a := m.workerSettings(s.worker)
	s.Running, s.Prefetch = s.running, s.prefetch
	switch {
	case a.Paused:
		s.Running, s.Prefetch = 0, 0
	case a.Slots > 0 && a.Slots < s.running:
		s.Running, s.Prefetch = a.Slots, 0 // no prefetch: the worker would start prefetched tasks itself, above the limit
	}
}

// applyWorkerSettings applies changed settings to a worker's session. If the
// worker holds more tasks than its new credit, it is asked to return those that
// have not started.
func (m *Machine) applyWorkerSettings(name string) {
	s := m.sessions.byWorker[name]
	if s == nil {
		return
	}
	m.grant(s)
	m.effects.WorkerLimits = append(m.effects.WorkerLimits, WorkerLimit{Session: s.id, Concurrency: m.workerSettings(name).Slots})
	m.matching.Update(&s.Session)
	m.dirty.sessions[s] = true
	if s.Outstanding <= s.Running+s.Prefetch {
		return
	}
	for t := s.head; t != nil; t = t.assignment.next {
		m.entry.Spend()
		m.effects.Kills = append(m.effects.Kills, Kill{Session: s.id, Fence: t.assignment.fence, ID: t.id})
	}
}
