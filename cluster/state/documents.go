package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/token"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// documents stores and deletes modules, workflows, schedules and settings, and passes each change
// to the part that it configures.
type documents struct {
	*ledger
	taskTable *taskTable
	runTable  *runTable
	assets    *asset.Store
	queues    *queues
	admission *admission
	runs      *runs
	workflows *workflows
	intake    *intake
	sessions  *sessions
	schedules *schedules

	inUseBy      map[string]bool // namespaces that have modules
	deletedNames []deletedName   // ordered by expiry
}

func (dc *documents) putDocument(c *command.PutDocument) command.Result {
	newest := dc.newestOf(c)
	if refused := dc.admitVersion(c, newest); refused != nil {
		return *refused
	}
	switch {
	case c.Kind == command.KindWorkflow:
		return dc.putWorkflow(c)
	case dc.unchangedSchedule(c, newest):
		return command.Result{Version: newest.Version}
	}
	if refused := dc.admitDocument(c, newest); refused != nil {
		return *refused
	}
	return dc.storeDocument(c)
}

func (dc *documents) newestOf(c *command.PutDocument) *command.Document {
	return dc.catalog.Get(catalog.Key{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name}).Newest()
}

// admitVersion refuses a document that is too large, or whose newest version is
// not the expected one.
func (dc *documents) admitVersion(c *command.PutDocument, newest *command.Document) *command.Result {
	if size := c.Size(); size > queue.MaxDocument {
		return command.Refuse(command.CodeTooLarge, "document_too_large", c.Kind, c.Name, size>>10, queue.MaxDocument>>10)
	}
	current := uint32(command.NoVersion)
	if newest != nil {
		current = newest.Version
	}
	if c.IfVersion != 0 && c.IfVersion != current {
		return command.VersionConflict(c.Name, c.IfVersion)
	}
	return nil
}

// unchangedSchedule reports whether a schedule has the same content as before.
// It then keeps its ticks as they are.
func (dc *documents) unchangedSchedule(c *command.PutDocument, newest *command.Document) bool {
	return c.Kind == command.KindSchedule && newest != nil && newest.Digest == c.Digest
}

// admitDocument refuses a document that exceeds a quota or limit, or that
// names something that does not exist.
func (dc *documents) admitDocument(c *command.PutDocument, newest *command.Document) *command.Result {
	var refused *command.Result
	switch {
	case c.Kind == command.KindQueue:
		refused = dc.admission.admitQueues([]queue.Spec{{Namespace: c.Namespace, Queue: c.Name}})
	case c.Kind == command.KindSchedule:
		refused = dc.schedules.admitSchedule(c, newest)
	case c.Kind == command.KindToken:
		refused = token.Admit(&dc.entry, dc.catalog, c)
	case c.Kind == command.KindWebhook:
		refused = dc.hooks.Admit(c.Namespace, c.Name)
	case c.Kind == command.KindModule && (newest == nil || newest.Digest != c.Digest):
		if name, owner := dc.catalog.TakenName(c); owner != "" {
			return command.Refuse(command.CodeNameTaken, "task_name_taken", name, owner)
		}
		refused = dc.quotas.Admit(c.Namespace, command.QuotaModules, int64(dc.catalog.Size(c.Kind, c.Namespace).Documents), 1)
		if refused == nil {
			refused = cmp.Or(dc.admission.admitBlob(c.Namespace),
				dc.quotas.AdmitDefinition(c.Namespace, definitionBytes(dc.catalog, dc.quotas, c.Namespace), int64(len(c.Body))))
		}
	}
	if refused != nil {
		return refused
	}
	return dc.admitSetting(c, newest)
}

// storeDocument stores a document after all checks.
func (dc *documents) storeDocument(c *command.PutDocument) command.Result {
	// A conditional module upload may change more than the digest, so it always
	// creates a version.
	always := c.Kind == command.KindModule && c.IfVersion != 0
	doc, created, gone := dc.catalog.Put(c, dc.entry.Now, always)
	for _, d := range gone {
		dc.entry.Delete(keys.Document(d))
		dc.blobs.Unref(d.Namespace, documentBlobs(d))
	}
	if created || len(gone) > 0 {
		dc.entry.Put(keys.Document(doc), codec.Encode(doc))
		dc.blobs.Ref(doc.Namespace, documentBlobs(doc))
	}
	dc.applyDocument(doc)
	switch c.Kind {
	case command.KindSchedule:
		dc.schedules.applySchedule(doc, dc.takePosition(doc))
	case command.KindWebhook:
		dc.hooks.Put(doc)
	case command.KindBackfill:
		dc.effects.Backfill = true
	}
	return command.Result{Version: doc.Version, Created: created}
}

func documentBlobs(d *command.Document) []string {
	switch d.Kind {
	case command.KindModule:
		digests := append([]string{d.Digest}, d.Attributes.Parts...)
		if d.Attributes.SDK != "" {
			digests = append(digests, d.Attributes.SDK)
		}
		return digests
	case command.KindSchedule:
		plan, _ := codec.Decode[command.NewRun](d.Attributes.RunTemplate) // valid, because admitSchedule has decoded them
		ask, _ := codec.Decode[command.NewRun](d.Attributes.NextTickRun)
		return append(plan.Part.Blobs(), ask.Part.Blobs()...)
	}
	return nil
}

// applyDocument applies the settings in a document's attributes.
func (dc *documents) applyDocument(d *command.Document) {
	a := &d.Attributes
	switch d.Kind {
	case command.KindPool:
		l := dc.queues.limits.Need(limit.Name{Kind: limit.Pool, Namespace: d.Namespace, Name: d.Name})
		l.Limit = a.PoolSlots
		dc.queues.matching.Wake(l)
	case command.KindWorker:
		dc.sessions.applyWorkerSettings(d.Name)
	case command.KindModule:
		dc.countModules(d.Namespace)
	case command.KindNamespace:
		dc.applyNamespace(d.Name, d)
	case command.KindModuleStop:
		dc.applyModuleStop(d.Namespace, d.Name)
	case command.KindQueue:
		l := dc.queues.matching.ReadyQueue(d.Namespace, d.Name)
		l.Paused = a.Paused
		l.SetRate(queue.Rate{N: a.RateN, Per: a.RatePer})
		if dc.effects != nil {
			l.Rate().Retime(dc.entry.Now)
			dc.ReadyQueueChanged(l)
		}
		dc.queues.markQueueUsed(dc.queues.queueList(d.Namespace, d.Name))
		dc.queues.matching.Refresh(l, dc.entry.Now)
		if l.RateLimited() && l.RateNext() > dc.entry.Now {
			dc.queues.startQueueRateTimer(l)
		}
	}
}

func (dc *documents) deleteDocument(c *command.DeleteDocument) command.Result {
	k := catalog.Key{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name}
	e := dc.catalog.Get(k)
	if c.Kind == command.KindAsset && dc.assets.Delete(workflow.AssetName{Namespace: c.Namespace, Name: c.Name}) && e.Newest() == nil {
		return command.Result{}
	}
	if e.Version(c.Version) == nil {
		return *command.Refuse(command.CodeNotFound, "no_document", c.Kind, c.Name, c.Namespace)
	}
	if refused := dc.inUse(e, c.Version); refused != nil {
		return *refused
	}
	if refused := dc.deleteDeclared(e, c.Declared); refused != nil {
		return *refused
	}
	for _, d := range dc.catalog.Delete(k, c.Version) {
		dc.queues.forgetTaskLimits(d)
		dc.entry.Delete(keys.Document(d))
		if d.Workflow != nil {
			dc.retirePlan(d)
		}
		dc.blobs.Unref(d.Namespace, documentBlobs(d))
	}
	switch c.Kind {
	case command.KindModule:
		dc.countModules(c.Namespace)
	case command.KindNamespace:
		dc.applyNamespace(c.Name, nil)
	case command.KindModuleStop:
		dc.applyModuleStop(c.Namespace, c.Name)
	case command.KindPause:
		dc.effects.Resumed = true
	case command.KindPool:
		dc.queues.limits.Forget(limit.Name{Kind: limit.Pool, Namespace: c.Namespace, Name: c.Name})
	}
	dc.saveLastVersion(e)
	if c.Kind == command.KindWorkflow {
		l := dc.runTable.runQueueOf(runQueueName{c.Namespace, c.Name, ""})
		dc.workflows.updateRunQueue(l)
		if e.Newest() == nil {
			dc.runTable.forgetPasts(l.runQueueName)
			dc.deleteScheduleOf(c.Namespace, c.Name)
		}
	}
	if c.Kind == command.KindSchedule && e.Newest() == nil {
		dc.schedules.dropSchedule(workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name})
	}
	if c.Kind == command.KindWebhook && e.Newest() == nil {
		dc.hooks.Delete(c.Namespace, c.Name)
	}
	if c.Kind == command.KindQueue {
		dc.applyDocument(&command.Document{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name})
		dc.queues.markQueueIdle(dc.queues.queueList(c.Namespace, c.Name))
	}
	return command.Result{}
}

// inUse refuses to delete a document that unfinished tasks or runs need.
func (dc *documents) inUse(e *catalog.Entry, version uint32) *command.Result {
	switch e.Kind {
	case command.KindModule:
		var live uint32
		for _, d := range e.Versions {
			if version == 0 || d.Version == version {
				live += d.Live
			}
		}
		if live > 0 {
			return command.Refuse(command.CodeInUse, "module_in_use", live, e.Name)
		}
	case command.KindWorkflow:
		for _, d := range e.Versions {
			if d.Live > 0 && (version == 0 || d.Version == version) {
				return command.Refuse(command.CodeRunning, "workflow_in_use", d.Live, d.Version, e.Name)
			}
		}
	case command.KindPool:
		if l := dc.queues.limits.Get(limit.Name{Kind: limit.Pool, Namespace: e.Namespace, Name: e.Name}); l != nil && l.Refs > 0 {
			return command.Refuse(command.CodeInUse, "pool_in_use", e.Name)
		}
	}
	return nil
}

// reencrypt replaces the encrypted secrets in documents. A webhook that was disabled stays
// disabled.
func (dc *documents) reencrypt(c *command.Reencrypt) command.Result {
	dc.entry.Charge(len(c.Documents))
	for i := range c.Documents {
		d := &c.Documents[i]
		k := catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}
		newest := dc.catalog.Get(k).Newest()
		if newest == nil || newest.Version != d.Version || !slices.Contains(command.KindsWithSecrets, d.Kind) {
			continue
		}
		doc := dc.catalog.ReplaceBody(k, d.Body)
		dc.entry.Put(keys.Document(doc), codec.Encode(doc))
		if d.Kind == command.KindWebhook {
			dc.hooks.Reencrypted(doc)
		}
	}
	return command.Result{}
}

// Every server holds all variables, secrets and connections in memory, so that
// reads need no network request. These limits bound the memory. Each applies to
// one kind of setting.
const (
	maxSettings      = 10_000   // in a namespace
	maxSettingBytes  = 16 << 20 // in a namespace
	allSettings      = 100_000
	allSettingsBytes = 128 << 20
)

// admitSetting refuses a setting that exceeds the limits. newest is the
// version that it replaces, or nil.
func (dc *documents) admitSetting(c *command.PutDocument, newest *command.Document) *command.Result {
	counts := countsAsSetting(c.Kind) || c.Kind == command.KindBackfill && newest == nil // one that exists must be able to go on
	if !command.IsSetting(c.Kind) && !counts {
		return nil
	}
	more := catalog.Size{Documents: 1, Bytes: len(c.Body)}
	if newest != nil {
		more = catalog.Size{Bytes: len(c.Body) - len(newest.Body)}
	}
	if more.Documents <= 0 && more.Bytes <= 0 {
		return nil // it frees room
	}
	over := func(l catalog.Size, documents, bytes int) bool {
		return more.Documents > 0 && l.Documents >= documents || l.Bytes+more.Bytes > bytes
	}
	switch namespace := cmp.Or(c.Namespace, c.Attributes.Owner); {
	case namespace != "" && over(dc.catalog.Size(c.Kind, namespace), maxSettings, maxSettingBytes):
		return command.Refuse(command.CodeSettingsFull, "too_many_namespace_settings", maxSettings, c.Kind, maxSettingBytes>>20)
	case over(dc.catalog.Size(c.Kind, ""), allSettings, allSettingsBytes):
		return command.Refuse(command.CodeSettingsFull, "too_many_settings", allSettings, c.Kind, allSettingsBytes>>20)
	}
	return nil
}

// countsAsSetting reports whether the limits for settings also apply to other documents of
// this kind, which have no limits of their own.
func countsAsSetting(kind string) bool {
	switch kind {
	case command.KindPool, command.KindWorker, command.KindAsset, command.KindNamespace, command.KindModuleStop:
		return true
	}
	return false
}

// nameKept is the time in nanoseconds for which the last version number of a
// deleted document is remembered. A new document with the same name continues
// from it, so that a client which has read the old document cannot mistake the
// new one for it.
const nameKept = int64(3600e9)

// deletedName is the name of a deleted document, which is forgotten at due.
type deletedName struct {
	due int64
	catalog.Key
}

func compareDeletedNames(a, b deletedName) int {
	return cmp.Or(cmp.Compare(a.due, b.due), a.Compare(b.Key))
}

// saveLastVersion stores a document's last version number. It is kept as long as the
// document has versions, and for nameKept afterwards.
func (dc *documents) saveLastVersion(e *catalog.Entry) {
	if i, ok := slices.BinarySearchFunc(dc.deletedNames, deletedName{e.ForgetAt, e.Key}, compareDeletedNames); ok {
		dc.deletedNames = slices.Delete(dc.deletedNames, i, i+1) // a restart finds only one for each name
	}
	if e.Newest() != nil {
		dc.entry.Put(keys.LastVersion(e.Key), codec.Encode(&lastVersionRecord{Version: e.Last}))
		return
	}
	e.ForgetAt = dc.entry.After(nameKept)
	if e.Removed != nil {
		e.ForgetAt = dc.entry.After(positionKept)
	}
	dc.deletedNames = heap.InsertSorted(dc.deletedNames, deletedName{e.ForgetAt, e.Key}, compareDeletedNames)
	dc.entry.Put(keys.LastVersion(e.Key), codec.Encode(&lastVersionRecord{Version: e.Last, ForgetAt: e.ForgetAt, Removed: e.Removed}))
}

// forgetNames forgets, within the budget, names that are due. They set no
// timer, so this can happen late.
func (dc *documents) forgetNames() {
	for dc.entry.Budget > 0 && len(dc.deletedNames) > 0 && (dc.deletedNames[0].due <= dc.entry.Now || len(dc.deletedNames) > dc.max.deletedNames) {
		n := dc.deletedNames[0]
		dc.deletedNames = dc.deletedNames[1:]
		dc.entry.Spend()
		if e := dc.catalog.Get(n.Key); e != nil && e.Newest() != nil { // the name was used again
			dc.saveLastVersion(e)
		} else {
			dc.catalog.Forget(n.Key)
			dc.entry.Delete(keys.LastVersion(n.Key))
		}
	}
}

// deleteScheduleOf deletes the schedule that belongs to a workflow, if there is one. It has the
// workflow's name and starts its runs.
func (dc *documents) deleteScheduleOf(namespace, name string) {
	s := dc.schedules.byName[workflow.ScheduleName{Namespace: namespace, Name: name}]
	if s == nil {
		return
	}
	if run, err := codec.Decode[command.NewRun](s.doc.Attributes.RunTemplate); err == nil && run.Workflow == name {
		dc.deleteDocument(&command.DeleteDocument{Kind: command.KindSchedule, Namespace: namespace, Name: name})
	}
}

// countModules updates the set of namespaces that have modules. If several have
// some, they share the workers' slots.
func (dc *documents) countModules(namespace string) {
	if namespace == "" { // the built-in tasks
		return
	}
	if dc.catalog.Size(command.KindModule, namespace).Documents > 0 {
		dc.inUseBy[namespace] = true
	} else {
		delete(dc.inUseBy, namespace)
	}
	dc.queues.matching.Share(len(dc.inUseBy) > 1)
}

// applyNamespace applies the settings of a namespace. nil restores the
// defaults.
func (dc *documents) applyNamespace(name string, d *command.Document) {
	was := dc.quotas.Of(name).Stopped
	stopped, limits := false, command.Limits{}
	if d != nil {
		stopped, limits = d.Attributes.Paused, command.NamespaceOf(d.Body).Limits
	}
	dc.quotas.Set(name, limits, stopped)
	dc.queues.matching.Set(name, match.Settings{Stopped: stopped, Running: uint32(min(limits.Of(command.QuotaRunning), 1<<32-1))})
	if stopped && !was && dc.effects != nil {
		dc.sessions.stopRunning()
	}
	if was && !stopped && dc.effects != nil {
		dc.effects.Decide = true
	}
}

// applyModuleStop stops or resumes a module.
func (dc *documents) applyModuleStop(namespace, module string) {
	if dc.queues.limits.Get(limit.Name{Kind: limit.Module, Namespace: namespace, Name: module}) == nil {
		return // it has no unfinished tasks
	}
	l := dc.queues.moduleLimiter(namespace, module)
	dc.queues.matching.Wake(l)
	if l.Limit == 0 && dc.effects != nil {
		dc.sessions.stopRunning()
	}
}
