package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// admitTasks refuses tasks that exceed the namespace's quotas for tasks or
// bytes. A task without arguments counts as one byte, because its result needs
// space too.
func (m *Machine) admitTasks(namespace string, tasks, bytes int64) *command.Result {
	return m.overQuotas(namespace, m.used(namespace), quotaShare{tasks, max(bytes, min(tasks, 1))}, m.keptFree(namespace, m.tasks.starting))
}

// admitBlob refuses a blob if the namespace has no bytes left. The size of
// the blob is not known yet.
func (m *Machine) admitBlob(namespace string) *command.Result {
	return m.overQuotas(namespace, m.used(namespace), quotaShare{bytes: 1}, m.keptFree(namespace, nil))
}

// admitWork refuses new work if the namespace or a module is stopped, or if it
// exceeds the namespace's quotas.
func (m *Machine) admitWork(namespace string, calls *command.Calls, runs []command.NewRun) *command.Result {
	if refused := m.admitStopped(namespace, calls.Specs); refused != nil {
		return refused
	}
	for i := range runs {
		if refused := m.admitStopped(namespace, runs[i].Part.Specs); refused != nil {
			return refused
		}
	}
	bytes := 0
	for i := range calls.List {
		bytes += len(calls.List[i].Payload)
	}
	return m.admitTasks(namespace, int64(len(calls.List)), int64(bytes))
}

func (m *Machine) admitStopped(namespace string, specs []queue.Spec) *command.Result {
	if m.quotas.Of(namespace).Stopped {
		return command.Refuse(command.CodeNamespaceStop, "namespace_stopped", namespace)
	}
	for i := range specs {
		if module := specs[i].Module; m.moduleStopped(specs[i].Namespace, module) {
			return command.Refuse(command.CodeModuleStop, "module_stopped", module)
		}
	}
	return nil
}

// sizeTask records the size of a new task's arguments, for the quota. Tasks of
// a run are counted with their run.
func (m *Machine) sizeTask(t *task, payload []byte) {
	if t.flags&flagRun == 0 {
		t.size = uint32(len(payload))
	}
}

// countTask adds a task to the usage (by = 1) or removes it (by = -1).
func (m *Machine) countTask(t *task, by int64) {
	var more quota.Amounts
	if t.flags&flagDead == 0 {
		more.Live = by
	}
	if t.flags&flagRun == 0 {
		more.Tasks, more.Bytes = by, by*int64(t.size)
	}
	m.quotas.Add(t.spec.Namespace, more)
}

// measureRun counts the tasks that a run can create and the size of its graph,
// as far as they are known. It refuses a run that exceeds a quota; the caller
// must then drop the run.
func (m *Machine) measureRun(r *run) *command.Result {
	if r.plan.shared && r.workflow == nil { // a new workflow version that is not complete
		return nil
	}
	was := quotaShare{r.tasks, r.bytes}
	refused := m.admitMeta(r.namespace, queue.CountedMeta(r.meta)-r.countedMeta)
	if m.remeasureRun(r, int64(r.plan.build.Tasks()), r.ownBytes(), queue.CountedMeta(r.meta)); refused != nil {
		return refused
	}
	more := quotaShare{r.tasks, r.bytes}.minus(was)
	used, kept := m.used(r.namespace).minus(more), quotaShare{}
	if r.stage == nil { // otherwise it can belong to a node with reserved quota; submitStaged checks the others
		kept = m.keptFree(r.namespace, m.tasks.starting)
	}
	return m.overQuotas(r.namespace, used, more, kept)
}

func (m *Machine) remeasureRun(r *run, tasks, bytes, meta int64) {
	m.quotas.Add(r.namespace, quota.Amounts{Tasks: tasks - r.tasks, Bytes: bytes - r.bytes, Meta: meta - r.countedMeta})
	r.tasks, r.bytes, r.countedMeta = tasks, bytes, meta
}

// ownBytes returns the size of a canvas run's graph. Workflow runs share
// theirs, so they return 0.
func (r *run) ownBytes() int64 {
	if r.plan.shared {
		return 0
	}
	return r.plan.bytes
}

// countModules updates the set of namespaces that have modules. If several have
// some, they share the workers' slots.
func (m *Machine) countModules(namespace string) {
	if namespace == "" { // the built-in tasks
		return
	}
	if m.catalog.Size(command.KindModule, namespace).Documents > 0 {
		m.inUseBy[namespace] = true
	} else {
		delete(m.inUseBy, namespace)
	}
	m.matching.Share(len(m.inUseBy) > 1)
}

// applyNamespace applies the settings of a namespace. nil restores the
// defaults.
func (m *Machine) applyNamespace(name string, d *command.Document) {
	was := m.quotas.Of(name).Stopped
	stopped, limits := false, command.Limits{}
	if d != nil {
		stopped, limits = d.Attributes.Paused, command.NamespaceOf(d.Body).Limits
	}
	m.quotas.Set(name, limits, stopped)
	m.matching.Set(name, match.Settings{Stopped: stopped, Running: uint32(min(limits.Of(command.QuotaRunning), 1<<32-1))})
	if stopped && !was && m.effects != nil {
		m.stopRunning()
	}
	if was && !stopped && m.effects != nil {
		m.effects.Decide = true
	}
}

// moduleStopped reports whether a module is stopped, so that none of its tasks
// may run.
func (m *Machine) moduleStopped(namespace, module string) bool {
	if m.catalog.Size(command.KindModuleStop, namespace).Documents == 0 {
		return false
	}
	d := m.catalog.Get(catalog.Key{Kind: command.KindModuleStop, Namespace: namespace, Name: module}).Newest()
	return d != nil && d.Attributes.Paused
}

// moduleLimiter returns the limiter that blocks a module's tasks while the
// module is stopped.
func (m *Machine) moduleLimiter(namespace, module string) *limit.Limiter {
	l := m.limits.Need(limit.Name{Kind: limit.Module, Namespace: namespace, Name: module})
	l.Limit = moduleNotStopped
	if m.moduleStopped(namespace, module) {
		l.Limit = 0
	}
	return l
}

// moduleNotStopped is the size of the limiter of a module that is not stopped.
const moduleNotStopped = 1<<32 - 1

// applyModuleStop stops or resumes a module.
func (m *Machine) applyModuleStop(namespace, module string) {
	if m.limits.Get(limit.Name{Kind: limit.Module, Namespace: namespace, Name: module}) == nil {
		return // it has no unfinished tasks
	}
	l := m.moduleLimiter(namespace, module)
	m.matching.Wake(l)
	if l.Limit == 0 && m.effects != nil {
		m.stopRunning()
	}
}

// admitScheduleSize refuses a schedule that exceeds the namespace's quota, or if
// the definitions of its schedules take more than a fourth of the cluster's
// limit.
func (m *Machine) admitScheduleSize(c *command.PutDocument, s *schedule, newest *command.Document) *command.Result {
	schedules, bytes := m.upload.admitted()
	if s == nil {
		if refused := m.quotas.Admit(c.Namespace, command.QuotaSchedules, int64(m.catalog.Size(c.Kind, c.Namespace).Documents+schedules), 1); refused != nil {
			refused.Code = command.CodeTooManySchedules
			return refused
		}
	}
	more := scheduleSize(c) - storedScheduleSize(newest)
	if more > 0 && m.quotas.Of(c.Namespace).Plans+int64(bytes+more) > maxPlans/4 {
		return command.Refuse(command.CodeTooManySchedules, "schedules_too_large", c.Namespace, maxPlans/4>>20)
	}
	return nil
}

// countPlan changes the recorded size of schedule definitions.
func (m *Machine) countPlan(namespace string, bytes int) {
	m.schedules.planBytes += bytes
	m.quotas.Add(namespace, quota.Amounts{Plans: int64(bytes)})
}

// admitWorkflowNodes refuses a workflow if those of its namespace would have more
// than half of the nodes that the cluster allows.
func (m *Machine) admitWorkflowNodes(namespace string, more int) *command.Result {
	if s := m.quotas.Of(namespace); m.quotas.Has(namespace) && s.Nodes+int64(more) > int64(m.max.planNodes+1)/2 {
		return command.Refuse(command.CodeQuota, "too_many_namespace_nodes", namespace, s.Nodes, (m.max.planNodes+1)/2)
	}
	return nil
}

// countNodes adds the plan of a workflow to the usage (by = 1) or removes it (by = -1).
func (m *Machine) countNodes(namespace string, p *plan, by int) {
	m.runs.planNodes += by * p.size()
	m.quotas.Add(namespace, quota.Amounts{Nodes: int64(by * p.size()), GraphBytes: int64(by) * p.bytes})
}

// definitionBytes returns what a namespace uses of command.QuotaDefinitionBytes.
func definitionBytes(documents *catalog.Catalog, quotas *quota.Table, namespace string) int64 {
	if namespace == "" { // the built-in tasks
		return 0
	}
	bodies := documents.Size(command.KindModule, namespace).Bytes + documents.Size(command.KindWorkflow, namespace).Bytes
	return int64(bodies) + quotas.Of(namespace).GraphBytes
}

// admitMeta refuses a run whose metadata has no room in memory. The quota for bytes is
// meant for the disk, and far too large for that.
func (m *Machine) admitMeta(namespace string, more int64) *command.Result {
	if more <= 0 || m.quotas.Of(namespace).Meta+more <= m.max.openMeta {
		return nil
	}
	return command.Refuse(command.CodeQuota, "parameters_too_large", namespace, m.max.openMeta>>20)
}
