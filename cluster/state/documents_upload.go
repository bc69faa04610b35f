package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// upload holds what a PutModule or PutWorkflow command brings, while the machine checks it. The
// workflows and schedules of the command can use the module and the workflows before they are
// stored.
type upload struct {
	module    *command.Document // nil if the stored version is the same
	workflows map[string]bool
	schedules int // number of new schedules that were admitted
	planBytes int // change of the size of all schedules that were admitted
}

// putModule stores a module with the workflows and schedules of its manifest, or nothing.
func (dc *documents) putModule(c *command.PutModule) command.Result {
	c, refused := dc.withStaged(c)
	if refused != nil {
		return *refused
	}
	newest := dc.newestOf(&c.Module)
	if c.Previous != 0 && newest == nil || newest != nil && newest.Version != c.Previous {
		return *command.Refuse(command.CodeConflict, "module_changed", c.Module.Name)
	}
	refused = dc.admitVersion(&c.Module, newest)
	if refused == nil {
		refused = dc.admitDocument(&c.Module, newest)
	}
	if refused != nil {
		return *refused
	}
	dc.admission.upload = newUpload(c, newest)
	defer func() { dc.admission.upload = nil }()
	plans, refused := dc.admitManifest(c)
	if refused != nil {
		for _, p := range plans {
			dc.releasePlan(c.Module.Namespace, p)
		}
		return *refused
	}
	dc.admission.upload = nil
	result := dc.storeDocument(&c.Module)
	for i := range c.Workflows {
		dc.storeWorkflow(&c.Workflows[i], plans[i])
	}
	for i := range c.Schedules {
		dc.storeSchedule(&c.Schedules[i])
	}
	for i := range c.Delete {
		dc.removeDeclared(&c.Delete[i])
	}
	return result
}

// withStaged returns an upload with the documents of its stage, and drops the stage.
func (dc *documents) withStaged(c *command.PutModule) (*command.PutModule, *command.Result) {
	if c.Parts == 0 {
		return c, nil
	}
	g := dc.taskTable.stages[c.Stage]
	if g == nil || g.dropped || g.accepted || g.parts != c.Parts || g.namespace != c.Module.Namespace {
		return nil, command.Refuse(command.CodeStage, "workflow_incomplete")
	}
	whole := *c
	whole.Workflows, whole.Schedules = slices.Clone(c.Workflows), slices.Clone(c.Schedules)
	for i := range g.documents {
		if d := &g.documents[i]; d.Kind == command.KindWorkflow {
			whole.Workflows = append(whole.Workflows, *d)
		} else {
			whole.Schedules = append(whole.Schedules, *d)
		}
	}
	dc.intake.drop(g)
	return &whole, nil
}

// deleteDeclared deletes the workflows and schedules of a module, unless one of them is in use. Somebody may have
// deleted some of them before.
func (dc *documents) deleteDeclared(module *catalog.Entry, declared *command.Declared) *command.Result {
	if declared == nil || module.Kind != command.KindModule {
		return nil
	}
	if module.Newest().Version != declared.Version {
		return command.Refuse(command.CodeConflict, "module_changed", module.Name)
	}
	for _, name := range declared.Workflows {
		if e := dc.catalog.Get(documentName(command.KindWorkflow, module.Namespace, name)); e != nil {
			if refused := dc.inUse(e, 0); refused != nil {
				return refused
			}
		}
	}
	for _, name := range declared.Schedules {
		dc.deleteDocument(&command.DeleteDocument{Kind: command.KindSchedule, Namespace: module.Namespace, Name: name})
	}
	for _, name := range declared.Workflows {
		dc.deleteDocument(&command.DeleteDocument{Kind: command.KindWorkflow, Namespace: module.Namespace, Name: name})
	}
	return nil
}

// positionKept is the time in nanoseconds for which a removed workflow or schedule keeps its position.
const positionKept = int64(30 * 24 * 3600e9)

// removeDeclared deletes a workflow or schedule that a module no longer declares, unless it is in use. It remembers
// their positions, so that a rollback neither repeats ticks nor ends a pause.
func (dc *documents) removeDeclared(c *command.DeleteDocument) {
	s := dc.schedules.byName[workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name}] // it is deleted with its workflow
	runs := dc.runTable.queues[runQueueName{c.Namespace, c.Name, ""}]
	if dc.deleteDocument(c).Code != command.OK {
		return
	}
	remember := func(kind string, p catalog.Position) {
		if e := dc.catalog.Get(documentName(kind, c.Namespace, c.Name)); e != nil && e.Newest() == nil {
			e.Removed = &p
			dc.saveLastVersion(e)
		}
	}
	if s != nil {
		remember(command.KindSchedule, catalog.Position{Paused: s.paused, LastTick: s.seen, LastRun: s.last})
	}
	if runs != nil && c.Kind == command.KindWorkflow {
		remember(command.KindWorkflow, catalog.Position{Paused: runs.paused})
	}
}

// takePosition returns and forgets the position of a document that was removed and has just been stored again, or nil.
func (dc *documents) takePosition(d *command.Document) *catalog.Position {
	e := dc.catalog.Get(documentName(d.Kind, d.Namespace, d.Name))
	was := e.Removed
	if was != nil {
		e.Removed = nil
		dc.saveLastVersion(e)
	}
	return was
}

// putScheduledWorkflow stores a workflow with its schedule, or nothing.
func (dc *documents) putScheduledWorkflow(c *command.PutWorkflow) command.Result {
	dc.admission.upload = &upload{workflows: map[string]bool{c.Workflow.Name: true}}
	defer func() { dc.admission.upload = nil }()
	p, refused := dc.admitWorkflowVersion(&c.Workflow)
	if refused == nil && c.Schedule != nil {
		refused = dc.admitUploadedSchedule(c.Schedule)
	}
	if refused != nil {
		dc.releasePlan(c.Workflow.Namespace, p)
		return *refused
	}
	dc.admission.upload = nil
	result := dc.storeWorkflow(&c.Workflow, p)
	if c.Schedule != nil {
		dc.storeSchedule(c.Schedule)
	} else {
		dc.deleteScheduleOf(c.Workflow.Namespace, c.Workflow.Name)
	}
	return result
}

// storeSchedule stores a schedule after all checks, unless it has the same content as before.
func (dc *documents) storeSchedule(c *command.PutDocument) {
	if !dc.unchangedSchedule(c, dc.newestOf(c)) {
		dc.storeDocument(c)
	}
}

func newUpload(c *command.PutModule, newest *command.Document) *upload {
	u := &upload{workflows: map[string]bool{}}
	for i := range c.Workflows {
		u.workflows[c.Workflows[i].Name] = true
	}
	if newest == nil || newest.Digest != c.Module.Digest || c.Module.IfVersion != 0 { // see storeDocument
		u.module = &command.Document{Kind: command.KindModule, Namespace: c.Module.Namespace, Name: c.Module.Name, Attributes: c.Module.Attributes}
		u.module.Version = c.Previous + 1
	}
	return u
}

// admitManifest checks all workflows and schedules of a command. It returns the plans of the
// workflows that it has checked, also if it refuses a later one.
func (dc *documents) admitManifest(c *command.PutModule) (plans []*plan, refused *command.Result) {
	for i := range c.Workflows {
		p, refused := dc.admitWorkflowVersion(&c.Workflows[i])
		if refused != nil {
			return plans, in(&c.Workflows[i], refused)
		}
		plans = append(plans, p)
	}
	for i := range c.Schedules {
		if refused := dc.admitUploadedSchedule(&c.Schedules[i]); refused != nil {
			return plans, in(&c.Schedules[i], refused)
		}
	}
	return plans, nil
}

// admitUploadedSchedule checks a schedule of an upload and counts it.
func (dc *documents) admitUploadedSchedule(c *command.PutDocument) *command.Result {
	newest := dc.newestOf(c)
	if dc.unchangedSchedule(c, newest) {
		return nil
	}
	refused := dc.admitVersion(c, newest)
	if refused == nil {
		refused = dc.admitDocument(c, newest)
	}
	if refused != nil {
		return refused
	}
	dc.admission.upload.planBytes += scheduleSize(c) - storedScheduleSize(newest)
	if newest == nil {
		dc.admission.upload.schedules++
	}
	return nil
}

// in adds the part of the manifest to a refusal.
func in(c *command.PutDocument, refused *command.Result) *command.Result {
	return command.Refuse(refused.Code, "manifest_refused", c.Kind, c.Name, refused.Reason).About(refused.IDs...)
}

// moduleFor returns the uploaded module if a spec uses it, otherwise nil.
func (u *upload) moduleFor(s *queue.Spec) *command.Document {
	if u == nil || u.module == nil || s.Version != 0 || s.Module != u.module.Name || s.Namespace != u.module.Namespace {
		return nil
	}
	return u.module
}

// hasWorkflow reports whether the upload contains a workflow.
func (u *upload) hasWorkflow(name string) bool { return u != nil && u.workflows[name] }

// admitted returns the number and the size of the schedules that were admitted before this one.
func (u *upload) admitted() (schedules, bytes int) {
	if u == nil {
		return 0, 0
	}
	return u.schedules, u.planBytes
}
