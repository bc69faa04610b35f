package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
)

// Namespaces returns all namespaces that have modules, queues or settings,
// ordered by name.
func (m *Machine) Namespaces() []command.NamespaceView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	names := m.matching.Namespaces()
	for _, n := range m.quotas.Namespaces() {
		if n != "" { // the module of the built-in tasks belongs to none
			names = append(names, n)
		}
	}
	for n := range m.inUseBy { // order: sorted below
		names = append(names, n)
	}
	for _, d := range m.catalog.List(command.KindNamespace, "", "", 1<<30) {
		names = append(names, d.Name)
	}
	slices.Sort(names)
	var out []command.NamespaceView
	for _, n := range slices.Compact(names) {
		out = append(out, m.namespaceView(n))
	}
	return out
}

// Namespace returns the limits and the usage of a namespace. An unknown
// namespace has the default limits.
func (m *Machine) Namespace(name string) command.NamespaceView {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.namespaceView(name)
}

func (m *Machine) namespaceView(name string) command.NamespaceView {
	v := command.NamespaceView{Name: name}
	if d := m.catalog.Get(catalog.Key{Kind: command.KindNamespace, Name: name}).Newest(); d != nil {
		set := command.NamespaceOf(d.Body)
		v.Description, v.Limits, v.Stopped = set.Description, set.Limits, d.Attributes.Paused
	}
	s := m.quotas.Of(name)
	v.Used[command.QuotaTasks], v.Used[command.QuotaBytes] = s.Tasks, s.Bytes
	v.Used[command.QuotaStateKeys], v.Used[command.QuotaStateBytes] = s.StateKeys, s.StateBytes
	v.Used[command.QuotaRunning] = int64(m.matching.Assigned(name))
	v.Used[command.QuotaSchedules] = int64(m.catalog.Size(command.KindSchedule, name).Documents)
	v.Used[command.QuotaKeys] = m.idem.Count(name)
	v.Used[command.QuotaThrottleKeys] = m.throttles.Count(name)
	v.Used[command.QuotaQueues] = int64(m.matching.ReadyQueueCount(name))
	v.Used[command.QuotaModules] = int64(m.catalog.Size(command.KindModule, name).Documents)
	return v
}

// ModuleStopped reports whether a module is stopped.
func (m *Machine) ModuleStopped(namespace, module string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.moduleStopped(namespace, module)
}
