package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
)

// admitTasks refuses tasks that exceed the namespace's quotas for tasks or
// bytes. A task without arguments counts as one byte, because its result needs
// space too.
func (ad *admission) admitTasks(namespace string, tasks, bytes int64) *command.Result {
	return ad.checkQuotas(namespace, ad.used(namespace), quotaShare{tasks, max(bytes, min(tasks, 1))}, ad.reservedForOthers(namespace, ad.taskTable.starting))
}

// admitBlob refuses a blob if the namespace has no bytes left. The size of
// the blob is not known yet.
func (ad *admission) admitBlob(namespace string) *command.Result {
	return ad.checkQuotas(namespace, ad.used(namespace), quotaShare{bytes: 1}, ad.reservedForOthers(namespace, nil))
}

// admitValue returns the error of accepted work that cannot store a value, because its namespace has reached the hard limit.
// Small values always fit, so that most tasks can still finish.
func (ad *admission) admitValue(namespace string, bytes int) *queue.Error {
	if bytes <= inlineResult || !ad.quotas.Exhausted(namespace) {
		return nil
	}
	e := queue.NewError(string(command.CodeQuota), "quota_exhausted", namespace, ad.quotas.Of(namespace).Limits.Of(command.QuotaBytes))
	e.Retry = new(false)
	return e
}

// admitWork refuses new work if the namespace or a module is stopped, or if it
// exceeds the namespace's quotas.
func (ad *admission) admitWork(namespace string, calls *command.Calls, runs []command.NewRun) *command.Result {
	if refused := ad.admitStopped(namespace, calls.Specs); refused != nil {
		return refused
	}
	for i := range runs {
		if refused := ad.admitStopped(namespace, runs[i].Part.Specs); refused != nil {
			return refused
		}
	}
	bytes := 0
	for i := range calls.List {
		bytes += len(calls.List[i].Payload)
	}
	return ad.admitTasks(namespace, int64(len(calls.List)), int64(bytes))
}

func (ad *admission) admitStopped(namespace string, specs []queue.Spec) *command.Result {
	if ad.quotas.Of(namespace).Stopped {
		return command.Refuse(command.CodeNamespaceStop, "namespace_stopped", namespace)
	}
	for i := range specs {
		if module := specs[i].Module; ad.moduleStopped(specs[i].Namespace, module) {
			return command.Refuse(command.CodeModuleStop, "module_stopped", module)
		}
	}
	return nil
}

// measureRun counts the tasks that a run can create and the size of its graph,
// as far as they are known. It refuses a run that exceeds a quota; the caller
// must then drop the run.
func (ad *admission) measureRun(r *run) *command.Result {
	if r.plan.shared && r.workflow == nil { // a new workflow version that is not complete
		return nil
	}
	was := quotaShare{r.tasks, r.bytes}
	refused := ad.admitMeta(r.namespace, queue.CountedMeta(r.meta)-r.countedMeta)
	ad.remeasureRun(r, int64(r.plan.build.Tasks()), r.ownBytes(), queue.CountedMeta(r.meta))
	if refused != nil {
		return refused
	}
	more := quotaShare{r.tasks, r.bytes}.minus(was)
	used, kept := ad.used(r.namespace).minus(more), quotaShare{}
	if r.stage == nil { // otherwise it can belong to a node with reserved quota; submitStaged checks the others
		kept = ad.reservedForOthers(r.namespace, ad.taskTable.starting)
	}
	return ad.checkQuotas(r.namespace, used, more, kept)
}

// ownBytes returns the size of a canvas run's graph. Workflow runs share
// theirs, so they return 0.
func (r *run) ownBytes() int64 {
	if r.plan.shared {
		return 0
	}
	return r.plan.bytes
}

// moduleNotStopped is the size of the limiter of a module that is not stopped.
const moduleNotStopped = 1<<32 - 1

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
func (ad *admission) admitMeta(namespace string, more int64) *command.Result {
	if more <= 0 || ad.quotas.Of(namespace).Meta+more <= ad.max.openMeta {
		return nil
	}
	return command.Refuse(command.CodeQuota, "parameters_too_large", namespace, ad.max.openMeta>>20)
}

// used returns what a namespace uses now.
func (ad *admission) used(namespace string) quotaShare {
	u := ad.quotas.Of(namespace)
	return quotaShare{u.Tasks, u.Bytes}
}

// reserved returns what is reserved for the nodes of a namespace.
func (ad *admission) reserved(namespace string) quotaShare {
	u := ad.quotas.Of(namespace)
	return quotaShare{u.ReservedTasks, u.ReservedBytes}
}

// admitNodeRuns refuses runs of a node that exceed a quota.
func (ad *admission) admitNodeRuns(t *task, more quotaShare) *command.Result {
	return ad.checkQuotas(t.spec.Namespace, ad.used(t.spec.Namespace), more, ad.reservedForOthers(t.spec.Namespace, t))
}

// checkQuotas refuses work that exceeds the quota for tasks or bytes, or that would take
// the quota that is kept for waiting nodes.
func (ad *admission) checkQuotas(namespace string, used, more, kept quotaShare) *command.Result {
	refused := ad.checkQuota(namespace, command.QuotaTasks, used.tasks, more.tasks, kept.tasks)
	if refused == nil {
		refused = ad.checkQuota(namespace, command.QuotaBytes, used.bytes, more.bytes, kept.bytes)
	}
	return refused
}

func (ad *admission) checkQuota(namespace string, q command.Quota, used, more, kept int64) *command.Result {
	refused := ad.quotas.Admit(namespace, q, used+kept, more)
	if refused != nil && kept > 0 {
		return command.Refuse(refused.Code, "quota_reserved", refused.Reason, kept)
	}
	return refused
}

// reservedForOthers returns the quota that is kept free for nodes other than t, which can be
// nil. A node with reserved quota comes before those that wait.
func (ad *admission) reservedForOthers(namespace string, t *task) quotaShare {
	if own := t.reservedQuota(); own != (quotaShare{}) {
		return ad.reserved(namespace).minus(own)
	}
	if line := ad.taskTable.waitingForQuota[namespace]; len(line) > 0 {
		return ad.reserved(namespace).plus(line[0].extra.decision.quota)
	}
	return ad.reserved(namespace)
}

// missingQuota returns the quota that a node waits for.
func (ad *admission) missingQuota(namespace string, need quotaShare) command.Quota {
	if used := ad.used(namespace).plus(ad.reserved(namespace)); ad.quotas.Admit(namespace, command.QuotaTasks, used.tasks, need.tasks) == nil &&
		ad.quotas.Admit(namespace, command.QuotaBytes, used.bytes, need.bytes) != nil {
		return command.QuotaBytes
	}
	return command.QuotaTasks
}
