package state

import (
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// admission decides whether the cluster accepts more work: its module and pool must exist,
// the ids that a client chose must be free, and the namespace must have quota left.
type admission struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	queues    *queues

	upload *upload // set while a PutModule or PutWorkflow command is checked
}

// admitRun checks whether the next part of a run can be accepted.
func (ad *admission) admitRun(c *command.NewRun, first bool) *command.Result {
	if refused := ad.runTable.admitRunID(c, first); refused != nil {
		return refused
	}
	if refused := ad.admitSpecs(c.Part.Specs); refused != nil {
		return refused
	}
	if r := ad.runTable.byID[c.ID]; c.Kind == command.KindWorkflow || r != nil && r.plan.shared {
		return nil
	}
	for i := range c.Part.Specs {
		s := &c.Part.Specs[i]
		doc, _ := ad.moduleOf(s)
		if doc == nil {
			return ad.refuseBuiltin(s)
		}
		useVersion(s, doc)
	}
	return nil
}

// refuseBuiltin refuses node kinds that only workflows have.
func (ad *admission) refuseBuiltin(s *queue.Spec) *command.Result {
	return command.Refuse(command.CodeModuleNotFound, "no_builtin_task", s.Module, s.Task)
}

// admitSpecs checks that the queues, modules and pools of calls exist or can be
// created.
func (ad *admission) admitSpecs(specs []queue.Spec) *command.Result {
	if refused := ad.admitQueues(specs); refused != nil {
		return refused
	}
	for i := range specs {
		var refused *command.Result
		if i == 0 || !sameTask(&specs[i-1], &specs[i]) {
			_, refused = ad.moduleOf(&specs[i])
		}
		if refused == nil {
			refused = ad.checkPool(&specs[i])
		}
		if refused != nil {
			return refused
		}
	}
	return nil
}

// resolve sets the module version of each spec. It refuses the calls if a
// module, task or pool does not exist.
func (ad *admission) resolve(calls *command.Calls) ([]*command.Document, *command.Result) {
	if refused := ad.admitQueues(calls.Specs); refused != nil {
		return nil, refused
	}
	docs := make([]*command.Document, len(calls.Specs))
	for i := range calls.Specs {
		s := &calls.Specs[i]
		doc, refused := ad.moduleOf(s)
		if refused == nil {
			refused = ad.checkPool(s)
		}
		if refused != nil {
			return nil, refused
		}
		docs[i] = doc
		if doc == nil {
			return nil, ad.refuseBuiltin(s)
		}
		useVersion(s, doc)
	}
	return docs, nil
}

// moduleOf returns the module of a spec, or nil if it is a node of a workflow without a
// module.
func (ad *admission) moduleOf(s *queue.Spec) (*command.Document, *command.Result) {
	e := ad.catalog.Get(documentName(command.KindModule, s.Namespace, s.Module))
	doc := e.Version(s.Version)
	if s.Module == queue.Builtin && (doc == nil || !slices.Contains(doc.Attributes.Tasks, s.Task)) {
		return nil, nil // a node of a workflow
	}
	if uploaded := ad.upload.moduleFor(s); uploaded != nil {
		doc = uploaded
	}
	if doc == nil {
		if s.Version > 0 && e.Newest() != nil {
			return nil, command.Refuse(command.CodeModuleNotFound, "no_module_version", s.Version, s.Module, s.Namespace)
		}
		return nil, command.Refuse(command.CodeModuleNotFound, "no_module", s.Module, s.Namespace)
	}
	if _, ok := slices.BinarySearch(doc.Attributes.Tasks, s.Task); ok || slices.Contains(doc.Attributes.Tasks, s.Task) { // all are sorted, but nothing checks it
		return doc, nil
	}
	return nil, command.Refuse(command.CodeTaskNotFound, "no_task_in_module", s.Module, doc.Version, s.Task, fmt.Sprintf("%q", doc.Attributes.Tasks))
}

func (ad *admission) checkPool(s *queue.Spec) *command.Result {
	if s.Pool == "" {
		return nil
	}
	doc := ad.catalog.Get(catalog.Key{Kind: command.KindPool, Namespace: s.Namespace, Name: s.Pool}).Newest()
	if doc == nil {
		return command.Refuse(command.CodePoolNotFound, "no_pool", s.Pool, s.Namespace)
	}
	if s.PoolSlots > doc.Attributes.PoolSlots {
		return command.Refuse(command.CodePoolTooSmall, "pool_too_small", s.PoolSlots, s.Pool, doc.Attributes.PoolSlots)
	}
	return nil
}

// admitQueues refuses tasks that would create too many queues.
func (ad *admission) admitQueues(specs []queue.Spec) *command.Result {
	var made map[queueName]bool
	var last queueName
	for i := range specs {
		n := queueName{specs[i].Namespace, specs[i].Queue}
		if n == last || ad.taskTable.queues[n] != nil || made[n] {
			last = n
			continue
		}
		if refused := ad.quotas.Admit(n.namespace, command.QuotaQueues, int64(ad.queues.matching.ReadyQueueCount(n.namespace)+len(made)), 1); refused != nil {
			refused.Code = command.CodeTooManyQueues
			return refused
		}
		if len(ad.taskTable.queues)+len(made) >= maxAllQueues {
			return command.Refuse(command.CodeTooManyQueues, "too_many_queues", n.name, maxQueues, maxAllQueues)
		}
		if made == nil {
			made = map[queueName]bool{}
		}
		made[n] = true
	}
	return nil
}

// admitDescendants refuses child runs that would exceed the quota of
// descendants.
func (ad *admission) admitDescendants(t taskRef, runs ...*run) *command.Result {
	var used, more int64
	if f := ad.runTable.families[ad.runTable.rootOf(t)]; f != nil {
		used = f.made
	}
	for _, r := range runs {
		more += max(r.tasks, 1)
	}
	return ad.quotas.Admit(t.spec.Namespace, command.QuotaDescendants, used, more)
}

// canRetry reports whether a task can be run again: it is a dead letter, or it has ended
// and nobody has retried it lately. The proposer has checked that it failed.
func (ad *admission) canRetry(id queue.ID) bool {
	return ad.runTable.reopened[id] == nil && (ad.taskTable.byID[id] == nil || ad.taskTable.dead[id] != nil)
}

// admitWorkflowRun refuses a run whose tasks do not exist, or that has no room.
func (ad *admission) admitWorkflowRun(namespace string, p *plan, specs []queue.Spec, meta []byte) *command.Result {
	if refused := ad.admitSpecs(specs); refused != nil {
		return refused
	}
	if refused := ad.admitTasks(namespace, int64(p.build.Tasks()), 0); refused != nil {
		return refused
	}
	return ad.admitMeta(namespace, queue.CountedMeta(meta))
}

// admitReplayLog refuses a record that needs more bytes than the stored one, if the namespace has none left. The size of a blob is not known yet.
func (ad *admission) admitReplayLog(namespace string, s *storedReplayLog, r *queue.OpaqueRecord) *command.Result {
	more := int64(len(r.Data)) - int64(s.size)
	if r.Blob != "" {
		more = 1
	}
	return ad.admitTasks(namespace, 0, more)
}
