package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// putWorkflow stores a new version of a workflow with its graph.
func (dc *documents) putWorkflow(c *command.PutDocument) command.Result {
	p, refused := dc.admitWorkflow(c)
	if refused != nil {
		return *refused
	}
	return dc.storeWorkflow(c, p)
}

// admitWorkflowVersion is admitWorkflow, but also checks the size and the expected version.
func (dc *documents) admitWorkflowVersion(c *command.PutDocument) (*plan, *command.Result) {
	if refused := dc.admitVersion(c, dc.newestOf(c)); refused != nil {
		return nil, refused
	}
	return dc.admitWorkflow(c)
}

// admitWorkflow checks a new version of a workflow and adds its plan. The caller
// must pass the plan to storeWorkflow or releasePlan. It is nil if the newest
// version has the same content.
func (dc *documents) admitWorkflow(c *command.PutDocument) (*plan, *command.Result) {
	newest := dc.newestOf(c)
	staged := dc.taskTable.stages[c.Stage]
	if newest != nil && newest.Digest == c.Digest {
		if staged != nil {
			dc.intake.drop(staged)
		}
		return nil, nil
	}
	p, refused := dc.planOf(c, staged)
	if refused != nil {
		return nil, refused
	}
	if refused := dc.admitPlanSize(c, p); refused != nil {
		dc.runs.dropPlan(p)
		return nil, refused
	}
	dc.runTable.plans[p.id] = p
	dc.countNodes(c.Namespace, p, 1)
	return p, nil
}

func (dc *documents) admitPlanSize(c *command.PutDocument, p *plan) *command.Result {
	if dc.runTable.planNodes+p.size() > dc.max.planNodes {
		return command.Refuse(command.CodeConflict, "too_many_nodes", c.Name, dc.max.planNodes)
	}
	if n := p.nameSize(); p.dependsOnPast && n > queue.MaxNodeNames {
		return command.Refuse(command.CodeTooLarge, "node_names_too_large", c.Name, n>>10, queue.MaxNodeNames>>10)
	}
	return cmp.Or(dc.admitWorkflowNodes(c.Namespace, p.size()),
		dc.quotas.AdmitDefinition(c.Namespace, definitionBytes(dc.catalog, dc.quotas, c.Namespace), int64(len(c.Body))+p.bytes))
}

// storeWorkflow stores the version for which admitWorkflow returned the plan.
func (dc *documents) storeWorkflow(c *command.PutDocument, p *plan) command.Result {
	if p == nil {
		return command.Result{Version: dc.newestOf(c).Version}
	}
	p.complete(c.Workflow)
	dc.entry.Charge(p.size())
	doc, _, _ := dc.catalog.Put(c, dc.entry.Now, false)
	dc.entry.Put(keys.Document(doc), codec.Encode(doc))
	runs := dc.runTable.runQueueOf(runQueueName{c.Namespace, c.Name, ""})
	if was := dc.takePosition(doc); was != nil {
		runs.paused = was.Paused
		dc.dirty.runQueues[runs] = true
	}
	dc.workflows.updateRunQueue(runs)
	dc.pruneVersions(catalog.Key{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name})
	return command.Result{Version: doc.Version, Created: true}
}

// releasePlan removes a plan that admitWorkflow has added.
func (dc *documents) releasePlan(namespace string, p *plan) {
	if p == nil {
		return
	}
	delete(dc.runTable.plans, p.id)
	dc.countNodes(namespace, p, -1)
	dc.entry.Charge(p.size())
	dc.runs.dropPlan(p)
}

// planOf returns the plan that a command brings, either in itself or as a
// stage.
func (dc *documents) planOf(c *command.PutDocument, staged *stage) (*plan, *command.Result) {
	switch {
	case c.Workflow == nil:
		return nil, command.Refuse(command.CodeConflict, "graph_missing", c.Name)
	case c.Graph != nil:
		if refused := dc.admission.admitRun(&command.NewRun{ID: c.Workflow.Plan, Kind: command.KindWorkflow, Part: *c.Graph}, true); refused != nil {
			return nil, refused
		}
		p := &plan{id: c.Workflow.Plan, shared: true}
		if refused := dc.runs.savePart(p, c.Graph); refused != nil {
			dc.runs.dropPlan(p)
			return nil, refused
		}
		return p, nil
	case staged == nil || staged.dropped || staged.accepted || staged.parts != c.Parts || len(staged.runs) != 1 || staged.runs[0].id != c.Workflow.Plan ||
		!staged.runs[0].plan.shared:
		return nil, command.Refuse(command.CodeStage, "workflow_incomplete")
	}
	p := staged.runs[0].plan
	dc.runs.forgetRun(staged.runs[0])
	dc.timers.unstage(staged)
	dc.taskTable.forgetStage(staged)
	// stageRun has left this to the end, because the module may be uploaded together with the workflow
	if refused := dc.admission.admitSpecs(p.specs); refused != nil {
		dc.runs.dropPlan(p)
		return nil, refused
	}
	return p, nil
}

// pruneVersions deletes the oldest versions above the limits that have no
// unfinished runs.
func (dc *documents) pruneVersions(k catalog.Key) {
	nodes := 0
	list := slices.Clone(dc.catalog.Get(k).Versions)
	slices.Reverse(list) // newest first
	for i, d := range list {
		nodes += dc.runTable.plans[d.Workflow.Plan].size()
		if d.Live == 0 && i > 0 && (i >= keptVersions || nodes > keptNodes) {
			dc.catalog.Delete(k, d.Version)
			dc.entry.Delete(keys.Document(d))
			dc.retirePlan(d)
		}
	}
}

// retirePlan lets the graph of a deleted version expire after its last run.
func (dc *documents) retirePlan(d *command.Document) {
	p := dc.runTable.plans[d.Workflow.Plan]
	if p == nil {
		return
	}
	delete(dc.runTable.plans, p.id)
	dc.countNodes(d.Namespace, p, -1)
	dc.entry.Charge(p.size())
	dc.blobs.Unref(p.namespace, p.blobs)
	removed := dc.entry.After(entry.AddTime(d.Workflow.TTL, planGrace))
	dc.entry.ExpireRun(removed, p.id, 0)
	dc.expiring.Add(d.Namespace, queue.Charge{Bytes: p.bytes, Until: dc.expiring.Until(removed)})
}

// admitWorkflowNodes refuses a workflow if those of its namespace would have more
// than half of the nodes that the cluster allows.
func (dc *documents) admitWorkflowNodes(namespace string, more int) *command.Result {
	if s := dc.quotas.Of(namespace); dc.quotas.Has(namespace) && s.Nodes+int64(more) > int64(dc.max.planNodes+1)/2 {
		return command.Refuse(command.CodeQuota, "too_many_namespace_nodes", namespace, s.Nodes, (dc.max.planNodes+1)/2)
	}
	return nil
}

// countNodes adds the plan of a workflow to the usage (by = 1) or removes it (by = -1).
func (dc *documents) countNodes(namespace string, p *plan, by int) {
	dc.runTable.planNodes += by * p.size()
	dc.quotas.Add(namespace, quota.Amounts{Nodes: int64(by * p.size()), GraphBytes: int64(by) * p.bytes})
}

// controlWorkflow pauses, resumes or cancels runs together with the schedule or the backfill that creates them.
func (dc *documents) controlWorkflow(c *command.ControlWorkflowRuns) command.Result {
	var source command.Result
	switch {
	case c.Schedule != nil:
		source = dc.schedules.controlSchedule(c.Schedule)
	case c.Document != nil:
		source = dc.putDocument(c.Document)
	default:
		return dc.workflows.controlWorkflowRuns(c)
	}
	if source.Code == command.OK {
		dc.workflows.controlWorkflowRuns(c) // it refuses only if there are no runs to control
	}
	return source
}
