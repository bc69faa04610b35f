package state

import (
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/queue/match"
)

// submit creates all tasks and runs of a command, or none.
func (m *Machine) submit(c *command.Submit) command.Result {
	if r, done := m.idem.Check(c.Namespace, c.Idem); done {
		return r
	}
	docs, refused := m.resolve(&c.Calls)
	if refused == nil {
		refused = m.admitWork(c.Namespace, &c.Calls, c.Runs)
	}
	if refused == nil {
		refused = m.admit(c.Namespace, &c.Calls)
	}
	for i := range c.Runs {
		if refused == nil {
			refused = m.admitRun(&c.Runs[i], true)
		}
	}
	if refused == nil {
		refused = m.admitClientIDs(c.Namespace, &c.Calls, c.Runs)
	}
	if refused != nil {
		return *refused
	}
	runs, refused := m.newRuns(c.Namespace, c.Runs)
	if refused != nil {
		return *refused
	}
	for i := range c.Calls.List {
		call := &c.Calls.List[i]
		t := m.newTask(call, m.internSpec(&c.Calls.Specs[call.Spec], docs[call.Spec]))
		m.pace(t, call)
		m.start(t)
	}
	for _, r := range runs {
		r.holder = c.Holder
		m.beginRun(r)
	}
	m.idem.Remember(c.Namespace, c.Idem, idsOf(c))
	return command.Result{}
}

// newRuns creates the runs of a command with their graphs, all or none.
func (m *Machine) newRuns(namespace string, list []command.NewRun) ([]*run, *command.Result) {
	var runs []*run
	for i := range list {
		r := m.runs.newRun(namespace, &list[i])
		runs = append(runs, r)
		if refused := m.extend(r, &list[i].Part); refused != nil {
			for _, r := range runs {
				m.dropRun(r)
			}
			return nil, refused
		}
	}
	return runs, nil
}

// resolve sets the module version of each spec. It refuses the calls if a
// module, task or pool does not exist.
func (m *Machine) resolve(calls *command.Calls) ([]*command.Document, *command.Result) {
	if refused := m.admitQueues(calls.Specs); refused != nil {
		return nil, refused
	}
	docs := make([]*command.Document, len(calls.Specs))
	for i := range calls.Specs {
		s := &calls.Specs[i]
		doc, refused := m.moduleOf(s)
		if refused == nil {
			refused = m.checkPool(s)
		}
		if refused != nil {
			return nil, refused
		}
		if docs[i] = doc; doc == nil {
			return nil, m.refuseBuiltin(s)
		}
		useVersion(s, doc)
	}
	return docs, nil
}

// useVersion sets the module version of a spec, and whether that version has a full name for the task.
func useVersion(s *queue.Spec, doc *command.Document) {
	s.Version, s.FullName = doc.Version, doc.Attributes.HasFullName(s.Task)
}

// documentName returns the key of a document. The module of the built-in tasks belongs to
// no namespace.
func documentName(kind, namespace, name string) catalog.Key {
	if kind == command.KindModule && name == queue.Builtin {
		namespace = ""
	}
	return catalog.Key{Kind: kind, Namespace: namespace, Name: name}
}

// moduleOf returns the module of a spec, or nil if it is a node of a workflow without a
// module.
func (m *Machine) moduleOf(s *queue.Spec) (*command.Document, *command.Result) {
	e := m.catalog.Get(documentName(command.KindModule, s.Namespace, s.Module))
	doc := e.Version(s.Version)
	if s.Module == queue.Builtin && (doc == nil || !slices.Contains(doc.Attributes.Tasks, s.Task)) {
		return nil, nil // a node of a workflow
	}
	if uploaded := m.upload.moduleFor(s); uploaded != nil {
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

func (m *Machine) checkPool(s *queue.Spec) *command.Result {
	if s.Pool == "" {
		return nil
	}
	doc := m.catalog.Get(catalog.Key{Kind: command.KindPool, Namespace: s.Namespace, Name: s.Pool}).Newest()
	if doc == nil {
		return command.Refuse(command.CodePoolNotFound, "no_pool", s.Pool, s.Namespace)
	}
	if s.PoolSlots > doc.Attributes.Slots {
		return command.Refuse(command.CodePoolTooSmall, "pool_too_small", s.PoolSlots, s.Pool, doc.Attributes.Slots)
	}
	return nil
}

// admit refuses the calls if a single one of them is not allowed: its id or
// unique key is in use, its throttle key blocks it, or the task that it replays
// is not dead-lettered.
func (m *Machine) admit(namespace string, calls *command.Calls) *command.Result {
	if refused := m.throttles.Admit(namespace, calls); refused != nil {
		return refused
	}
	var seen map[string]bool
	ids, replays := map[queue.ID]bool{}, map[queue.ID]bool{}
	for i := range calls.List {
		call := &calls.List[i]
		if m.tasks.byID[call.ID] != nil || ids[call.ID] {
			return command.Refuse(command.CodeExists, "task_exists").About(call.ID)
		}
		ids[call.ID] = true
		if !call.Replays.IsZero() {
			if !m.canRetry(call.Replays) || replays[call.Replays] {
				return command.Refuse(command.CodeConflict, "not_retryable", call.Replays)
			}
			replays[call.Replays] = true
		}
		if call.UniqueKey == "" {
			continue
		}
		name := keyName(namespace, call.UniqueKey)
		if t := m.tasks.unique[name]; t != nil {
			return command.Refuse(command.CodeDuplicate, "unique_key_in_use", t.id, call.UniqueKey).About(t.id)
		}
		if seen == nil {
			seen = map[string]bool{}
		}
		if seen[name] {
			return command.Refuse(command.CodeDuplicate, "unique_key_repeated", call.UniqueKey)
		}
		seen[name] = true
	}
	return nil
}

// newTask creates a task from a call and stores its payload.
func (m *Machine) newTask(call *command.Call, s *spec) *task {
	t := m.makeTask(call, s)
	m.sizeTask(t, call.Payload)
	m.entry.Put(keys.Input(m.entry.Shard, t.id), call.Payload)
	if call.Client != nil {
		m.nameTask(s.Namespace, call.Client, t.id)
	}
	m.enter(t)
	return t
}

// makeTask creates a task that nothing references yet.
func (m *Machine) makeTask(call *command.Call, s *spec) *task {
	m.seq++
	m.dirty.machine = true
	t := &task{id: call.ID, spec: s, created: m.entry.Now, ready: m.entry.Now, state: queue.Pending, timerPos: -1}
	t.Owner, t.Seq = t, m.seq
	t.ready = max(m.entry.Now, call.ETA, m.entry.After(call.Countdown))
	switch {
	case call.ExpiresAt != 0:
		t.expires = call.ExpiresAt
	case call.ExpiresIn != 0:
		t.expires = m.entry.After(call.ExpiresIn)
	}
	if call.FairnessKey != "" || call.UniqueKey != "" || call.ConcurrencyKey != "" || len(call.Blobs) > 0 || !call.Replays.IsZero() || call.Shadow != "" ||
		call.Client != nil {
		t.extra = &extra{fairness: call.FairnessKey, unique: call.UniqueKey, key: call.ConcurrencyKey,
			keyLimit: max(call.ConcurrencyLimit, 1), blobs: call.Blobs, replayOf: call.Replays, shadow: call.Shadow, client: call.Client}
	}
	return t
}

// enter adds a new task to the machine.
func (m *Machine) enter(t *task) {
	m.linkTask(t)
	m.dirty.task(t)
	m.newest(t)
}

// newest applies the limits of the newest call: its concurrency limit and its
// rate replace the older values.
func (m *Machine) newest(t *task) {
	if t.Claim == nil {
		return
	}
	if k := t.Claim.Key; k != nil && k.Limit != t.extra.keyLimit {
		k.Limit = t.extra.keyLimit
		m.LimiterChanged(k)
		m.matching.Wake(k)
	}
	if r := t.Claim.Rate; r != nil && r.Rate != t.spec.Rate {
		r.Rate = t.spec.Rate
		r.Retime(m.entry.Now)
		m.LimiterChanged(r)
		m.rateWaits(r)
	}
}

// replay links a new task to the failed task or dead letter that it runs again. It
// reports whether that is still possible, since another batch may have done it first.
func (m *Machine) replay(t *task) bool {
	if t.extra == nil || t.extra.replayOf.IsZero() {
		return true
	}
	if !m.canRetry(t.extra.replayOf) {
		return false
	}
	m.runs.noteRetried(t.extra.replayOf, t.id)
	d := m.tasks.dead[t.extra.replayOf]
	if d == nil {
		return true
	}
	d.ensureExtra().replayedAs = t.id
	m.expireDeadLetter(d, m.entry.After(d.spec.ResultTTL))
	return true
}

// start makes a new task wait for its start time or for a slot.
func (m *Machine) start(t *task) {
	m.entry.Spend()
	m.recordTransition(t, queue.Pending, nil)
	if t.flags&flagRun == 0 {
		m.countsOf(t).Count(history.Submitted)
	}
	if t.flags&flagRevoked != 0 || !m.replay(t) { // revoked or replayed elsewhere while its stage waited
		m.end(t, queue.Revoked, &queue.Outcome{Error: revokedError()}, "")
		return
	}
	if t.ready > m.entry.Now {
		m.schedule(t)
		return
	}
	m.makeReady(t)
}

// makeReady puts a task into its ready queue. A timer watches its expiry there.
func (m *Machine) makeReady(t *task) {
	m.tasks.endDebounce(t)
	t.answerCancelled(m)
	if t.expires != 0 && t.expires <= m.entry.Now {
		m.expire(t)
		return
	}
	if t.expires != 0 {
		m.wait(t, t.expires)
	}
	t.Rank = rankOf(t)
	m.matching.Push(&t.Item, m.flowOf(t), m.entry.Now)
	m.dirty.task(t)
}

// rankOf returns a task's rank among the tasks with its fairness key.
func rankOf(t *task) int64 { return match.RankOf(t.ready, t.spec.Priority) }

// idsOf returns the ids of the tasks and runs that a command creates.
func idsOf(c *command.Submit) []queue.ID {
	ids := make([]queue.ID, 0, len(c.Calls.List)+len(c.Runs))
	for i := range c.Calls.List {
		ids = append(ids, c.Calls.List[i].ID)
	}
	for i := range c.Runs {
		ids = append(ids, c.Runs[i].ID)
	}
	return ids
}

// pace applies the throttle and debounce keys of a new task's call. It starts
// the throttle's time and replaces the task that waits under the same debounce
// key.
func (m *Machine) pace(t *task, call *command.Call) {
	if call.Throttle.Key != "" {
		m.throttles.Start(t.spec.Namespace, call)
	}
	d := &call.Debounce
	if d.Key == "" {
		return
	}
	name := keyName(t.spec.Namespace, d.Key)
	since := m.entry.Now
	if old := m.tasks.debounced[name]; old != nil {
		since = old.extra.since
		m.entry.Spend()
		m.end(old, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrReplaced, "debounced", t.id, d.Key)}, "")
	}
	due := m.entry.After(d.Wait)
	if d.MaxWait > 0 {
		due = min(due, entry.AddTime(since, d.MaxWait))
	}
	t.ready = max(t.ready, due)
	x := t.ensureExtra()
	x.debounce, x.since = d.Key, since
	m.tasks.debounced[name] = t
	m.dirty.task(t)
}

// endDebounce releases a task once its debounce time has passed. A newer
// call with the same key starts a new wait.
func (ts *tasks) endDebounce(t *task) {
	if t.extra == nil || t.extra.debounce == "" {
		return
	}
	ts.forgetDebounce(t)
	t.extra.debounce, t.extra.since = "", 0
	t.trim()
	ts.dirty.task(t)
}

func (ts *tasks) forgetDebounce(t *task) {
	if t.extra == nil || t.extra.debounce == "" {
		return
	}
	if name := keyName(t.spec.Namespace, t.extra.debounce); ts.debounced[name] == t {
		delete(ts.debounced, name)
	}
}
