package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/token"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/workflow"
)

func (m *Machine) putDocument(c *command.PutDocument) command.Result {
	newest := m.newestOf(c)
	if refused := m.admitVersion(c, newest); refused != nil {
		return *refused
	}
	switch {
	case c.Kind == command.KindWorkflow:
		return m.putWorkflow(c)
	case m.unchangedSchedule(c, newest):
		return command.Result{Version: newest.Version}
	}
	if refused := m.admitDocument(c, newest); refused != nil {
		return *refused
	}
	return m.storeDocument(c)
}

func (m *Machine) newestOf(c *command.PutDocument) *command.Document {
	return m.catalog.Get(catalog.Key{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name}).Newest()
}

// admitVersion refuses a document that is too large, or whose newest version is
// not the expected one.
func (m *Machine) admitVersion(c *command.PutDocument, newest *command.Document) *command.Result {
	if size := c.Size(); size > queue.MaxDocument {
		return command.Refuse(command.CodeTooLarge, "document_too_large", c.Kind, c.Name, size>>10, queue.MaxDocument>>10)
	}
	current := uint32(command.NoVersion)
	if newest != nil {
		current = newest.Version
	}
	if c.IfVersion != 0 && c.IfVersion != current {
		return command.Refuse(command.CodeConflict, "version_outdated", c.IfVersion)
	}
	return nil
}

// unchangedSchedule reports whether a schedule has the same content as before.
// It then keeps its ticks as they are.
func (m *Machine) unchangedSchedule(c *command.PutDocument, newest *command.Document) bool {
	return c.Kind == command.KindSchedule && newest != nil && newest.Digest == c.Digest
}

// admitDocument refuses a document that exceeds a quota or limit, or that
// names something that does not exist.
func (m *Machine) admitDocument(c *command.PutDocument, newest *command.Document) *command.Result {
	var refused *command.Result
	switch {
	case c.Kind == command.KindQueue:
		refused = m.admitQueues([]queue.Spec{{Namespace: c.Namespace, Queue: c.Name}})
	case c.Kind == command.KindSchedule:
		refused = m.admitSchedule(c, newest)
	case c.Kind == command.KindToken:
		refused = token.Admit(&m.entry, m.catalog, c)
	case c.Kind == command.KindWebhook:
		refused = m.hooks.Admit(c.Namespace, c.Name)
	case c.Kind == command.KindModule && (newest == nil || newest.Digest != c.Digest):
		if name, owner := m.catalog.TakenName(c); owner != "" {
			return command.Refuse(command.CodeNameTaken, "task_name_taken", name, owner)
		}
		if refused = m.quotas.Admit(c.Namespace, command.QuotaModules, int64(m.catalog.Size(c.Kind, c.Namespace).Documents), 1); refused == nil {
			refused = cmp.Or(m.admitBlob(c.Namespace),
				m.quotas.AdmitDefinition(c.Namespace, definitionBytes(m.catalog, m.quotas, c.Namespace), int64(len(c.Body))))
		}
	}
	if refused != nil {
		return refused
	}
	return m.admitSetting(c, newest)
}

// storeDocument stores a document after all checks.
func (m *Machine) storeDocument(c *command.PutDocument) command.Result {
	// A conditional module upload may change more than the digest, so it always
	// creates a version.
	always := c.Kind == command.KindModule && c.IfVersion != 0
	doc, created, gone := m.catalog.Put(c, m.entry.Now, always)
	for _, d := range gone {
		m.entry.Delete(keys.Document(m.entry.Shard, d))
		m.blobs.Unref(d.Namespace, documentBlobs(d))
	}
	if created || len(gone) > 0 {
		m.entry.Put(keys.Document(m.entry.Shard, doc), doc.Append(nil))
		m.blobs.Ref(doc.Namespace, documentBlobs(doc))
	}
	m.applyDocument(doc)
	switch c.Kind {
	case command.KindSchedule:
		m.applySchedule(doc)
	case command.KindWebhook:
		m.hooks.Put(doc)
	case command.KindBackfill:
		m.effects.Backfill = true
	}
	return command.Result{Version: doc.Version, Created: created}
}

func documentBlobs(d *command.Document) []string {
	switch d.Kind {
	case command.KindModule:
		return append([]string{d.Digest}, d.Attributes.Parts...)
	case command.KindSchedule:
		plan, _ := command.DecodeRunTemplate(d.Attributes.RunTemplate) // valid, because admitSchedule has decoded them
		ask, _ := command.DecodeRunTemplate(d.Attributes.NextTickRun)
		return append(plan.Part.Blobs(), ask.Part.Blobs()...)
	}
	return nil
}

// applyDocument applies the settings in a document's attributes.
func (m *Machine) applyDocument(d *command.Document) {
	a := &d.Attributes
	switch d.Kind {
	case command.KindPool:
		l := m.limits.Need(limit.Name{Kind: limit.Pool, Namespace: d.Namespace, Name: d.Name})
		l.Limit = a.Slots
		m.matching.Wake(l)
	case command.KindWorker:
		m.applyWorkerSettings(d.Name)
	case command.KindModule:
		m.countModules(d.Namespace)
	case command.KindNamespace:
		m.applyNamespace(d.Name, d)
	case command.KindModuleStop:
		m.applyModuleStop(d.Namespace, d.Name)
	case command.KindQueue:
		l := m.matching.ReadyQueue(d.Namespace, d.Name)
		l.Paused = a.Paused
		l.SetRate(queue.Rate{N: a.RateN, Per: a.RatePer})
		if m.effects != nil {
			l.Rate().Retime(m.entry.Now)
			m.ReadyQueueChanged(l)
		}
		m.markQueueUsed(m.queueList(d.Namespace, d.Name))
		m.matching.Refresh(l, m.entry.Now)
		if l.RateLimited() && l.RateNext() > m.entry.Now {
			m.startRateTimer(l)
		}
	}
}

func (m *Machine) deleteDocument(c *command.DeleteDocument) command.Result {
	k := catalog.Key{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name}
	e := m.catalog.Get(k)
	if c.Kind == command.KindAsset && m.assets.Delete(workflow.AssetName{Namespace: c.Namespace, Name: c.Name}) && e.Newest() == nil {
		return command.Result{}
	}
	if e.Version(c.Version) == nil {
		return *command.Refuse(command.CodeNotFound, "no_document", c.Kind, c.Name, c.Namespace)
	}
	if refused := m.inUse(e, c.Version); refused != nil {
		return *refused
	}
	for _, d := range m.catalog.Delete(k, c.Version) {
		m.forgetTaskLimits(d)
		m.entry.Delete(keys.Document(m.entry.Shard, d))
		if d.Workflow != nil {
			m.retirePlan(d)
		}
		m.blobs.Unref(d.Namespace, documentBlobs(d))
	}
	switch c.Kind {
	case command.KindModule:
		m.countModules(c.Namespace)
	case command.KindNamespace:
		m.applyNamespace(c.Name, nil)
	case command.KindModuleStop:
		m.applyModuleStop(c.Namespace, c.Name)
	case command.KindPool:
		m.limits.Forget(limit.Name{Kind: limit.Pool, Namespace: c.Namespace, Name: c.Name})
	}
	if !command.IsSetting(c.Kind) {
		m.keepLast(e)
	}
	if c.Kind == command.KindWorkflow {
		l := m.runs.runQueueOf(runQueueName{c.Namespace, c.Name, ""})
		if m.updateRunQueue(l); e.Newest() == nil {
			m.runs.forgetPasts(l.runQueueName)
			m.deleteScheduleOf(c.Namespace, c.Name)
		}
	}
	if c.Kind == command.KindSchedule && e.Newest() == nil {
		m.dropSchedule(workflow.ScheduleName{Namespace: c.Namespace, Name: c.Name})
	}
	if c.Kind == command.KindWebhook && e.Newest() == nil {
		m.hooks.Delete(c.Namespace, c.Name)
	}
	if c.Kind == command.KindQueue {
		m.applyDocument(&command.Document{Kind: c.Kind, Namespace: c.Namespace, Name: c.Name})
		m.markQueueIdle(m.queueList(c.Namespace, c.Name))
	}
	return command.Result{}
}

// inUse refuses to delete a document that unfinished tasks or runs need.
func (m *Machine) inUse(e *catalog.Entry, version uint32) *command.Result {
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
		if l := m.limits.Get(limit.Name{Kind: limit.Pool, Namespace: e.Namespace, Name: e.Name}); l != nil && l.Refs > 0 {
			return command.Refuse(command.CodeInUse, "pool_in_use", e.Name)
		}
	}
	return nil
}

// reencrypt replaces the encrypted secrets in documents. A webhook that was disabled stays
// disabled.
func (m *Machine) reencrypt(c *command.Reencrypt) command.Result {
	m.entry.Charge(len(c.Documents))
	for i := range c.Documents {
		d := &c.Documents[i]
		k := catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}
		newest := m.catalog.Get(k).Newest()
		if newest == nil || newest.Version != d.Version || !slices.Contains(command.KindsWithSecrets, d.Kind) {
			continue
		}
		doc := m.catalog.ReplaceBody(k, d.Body)
		m.entry.Put(keys.Document(m.entry.Shard, doc), doc.Append(nil))
		if d.Kind == command.KindWebhook {
			m.hooks.Reencrypted(doc)
		}
	}
	return command.Result{}
}

// SecretsKey returns the id of the key that encrypts secrets, or nothing if nobody has
// chosen one.
func (m *Machine) SecretsKey() string {
	d, _ := m.Document(command.KindSecretsKey, "", command.SecretsKeyName, 0)
	return d.Digest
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
func (m *Machine) admitSetting(c *command.PutDocument, newest *command.Document) *command.Result {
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
	case namespace != "" && over(m.catalog.Size(c.Kind, namespace), maxSettings, maxSettingBytes):
		return command.Refuse(command.CodeSettingsFull, "too_many_namespace_settings", maxSettings, c.Kind, maxSettingBytes>>20)
	case over(m.catalog.Size(c.Kind, ""), allSettings, allSettingsBytes):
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

// Variable returns a variable's value from memory, as JSON without white space.
// The caller must not change the bytes.
func (m *Machine) Variable(namespace, key string) (json []byte, ok bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	d := m.catalog.Get(catalog.Key{Kind: command.KindVariable, Namespace: namespace, Name: key}).Newest()
	if d == nil {
		return nil, false
	}
	return command.VariableOf(d.Body).Value, true
}
