package state

import (
	"cmp"
	"slices"
	"strings"
	"unique"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/quota"
	"github.com/windrow-dev/windrow/queue"
)

// function holds what Apply must know about the records and the signals of a task. Their bytes are only in the store.
type function struct {
	record storedRecord // from which the next attempt continues
	failed storedRecord // of the last failed attempt
	wait   *lastWait    // nil unless the record ends in a wait
	inbox  []taskSignal // oldest first
	// skipped counts the task's resumes that have left no state of DEFER for the next attempt.
	skipped uint32
	revoked bool // it runs only to clean up
}

// lastWait is a function's last wait, with its answer. All attempts get that answer, until one of them stores the next record.
type lastWait struct {
	runs     []queue.ID
	signals  []string
	any      bool
	shielded bool // a revoke does not end it

	open      []queue.ID // the runs that had not ended
	signal    uint64     // number of the signal in the inbox, or 0
	cancelled bool
	fixed     bool // the record was extended, so not even a revoke may change the answer
}

// storedRecord describes a record in the store. It is zero if there is none.
type storedRecord struct {
	size uint32
	// blobs has the digests, separated by spaces. Most functions name the same code, and share this memory.
	blobs unique.Handle[string]
}

func (s *storedRecord) digests() []string {
	if s.size == 0 {
		return nil
	}
	return strings.Fields(s.blobs.Value())
}

// count adds a record to the usage of a namespace.
func (s *storedRecord) count(m *Machine, namespace string) {
	m.blobs.Ref(namespace, s.digests())
	m.quotas.Add(namespace, quota.Amounts{Bytes: int64(s.size)})
}

// uncount undoes count.
func (s *storedRecord) uncount(m *Machine, namespace string) {
	m.blobs.Unref(namespace, s.digests())
	m.quotas.Add(namespace, quota.Amounts{Bytes: -int64(s.size)})
}

// replace stores another record of a task, or none if r is nil.
func (s *storedRecord) replace(m *Machine, t *task, kind byte, r *queue.Record) {
	old, key := *s, keys.ByID(m.entry.Shard, kind, t.id)
	if *s = (storedRecord{}); r != nil {
		value := r.Append(nil)
		*s = storedRecord{uint32(len(value)), unique.Make(strings.Join(r.Blobs(), " "))}
		m.entry.Put(key, value)
	} else if old.size > 0 {
		m.entry.Delete(key)
	}
	s.count(m, t.spec.Namespace) // first, so that the blobs of both keep their sizes
	old.uncount(m, t.spec.Namespace)
	if kind == keys.KindRecord {
		m.quotas.Add(t.spec.Namespace, quota.Amounts{Recorded: int64(min(s.size, 1)) - int64(min(old.size, 1))})
	}
	m.dirty.task(t)
}

// admit refuses a record that needs more bytes than this one, if the namespace has none left. The size of a blob is not known yet.
func (s *storedRecord) admit(m *Machine, namespace string, r *queue.Record) *command.Result {
	more := int64(len(r.Data)) - int64(s.size)
	if r.Blob != "" {
		more = 1
	}
	return m.admitTasks(namespace, 0, more)
}

// function returns nil for most tasks.
func (t *task) function() *function {
	if t.extra == nil {
		return nil
	}
	return t.extra.function
}

func (t *task) ensureFunction() *function {
	if t.function() == nil {
		t.ensureExtra().function = &function{}
	}
	return t.extra.function
}

// lastWait returns the wait at which the task continues, or nil.
func (t *task) lastWait() *lastWait {
	if f := t.function(); f != nil {
		return f.wait
	}
	return nil
}

// cleansUp reports whether the task was revoked, and continues only so that its function can clean up.
func (t *task) cleansUp() bool { return t.function() != nil && t.extra.function.revoked }

// deferrals returns how often the task was deferred, without the waits of its function.
func (t *task) deferrals() uint32 { return t.resumes() - cmp.Or(t.function(), &function{}).skipped }

// minSleep is the shortest time limit of a wait, in nanoseconds.
const minSleep = int64(1e6)

// beginWait stores the record of a task that has just been deferred. The wait can be over at once.
func (t *task) beginWait(m *Machine, o *queue.Outcome) {
	f, d := t.ensureFunction(), t.extra.deferral
	f.record.replace(m, t, keys.KindRecord, o.Record)
	w := &lastWait{runs: o.Defer.Wait, signals: o.Defer.Signals, any: o.Defer.Any, shielded: o.Defer.Cancelled}
	f.wait = w
	f.skipped++
	t.expires, t.delivery = 0, uint16(t.ended()) // it has started, and max_deliveries applies between two waits
	ended := len(w.runs) > 0 && len(d.wait) == 0 || w.any && slices.ContainsFunc(w.runs, func(id queue.ID) bool { return !slices.Contains(d.wait, id) })
	switch {
	case ended, f.revoked && !w.shielded, f.chooseSignal():
		m.resume(t)
	case o.Defer.After > 0 || len(w.runs)+len(w.signals) == 0:
		m.wait(t, m.entry.After(max(o.Defer.After, minSleep)))
	}
	m.countBlocked(t)
}

// spareBytes, and half of the quota, must be free for the record of a failed attempt. No task needs it, and the size of its code is not known yet.
const spareBytes = 256 << 20

// settleRecords applies the end of an attempt to the records of its task, except that beginWait stores the next one.
func (t *task) settleRecords(m *Machine, o *queue.Outcome) {
	if t.function() == nil && o.Record == nil {
		return
	}
	f := t.ensureFunction()
	if n := t.ended() + 1; n > queue.MaxAttempts { // keepAttempt does so only if this attempt is stored
		m.entry.Delete(keys.Attempt(m.entry.Shard, t.id, n-queue.MaxAttempts))
	}
	if w := f.wait; o.OK && w != nil { // the function has received the answer for good
		f.dropSignals(m, t, func(s taskSignal) bool { return s.number == w.signal })
		for _, id := range w.runs {
			if h := m.runs.held[id]; h != nil && h.holder == t.id && !slices.Contains(w.open, id) && (!o.Waits() || !slices.Contains(o.Defer.Wait, id)) {
				m.runs.release(h)
			}
		}
	}
	if !o.OK {
		if limit := m.quotas.Of(t.spec.Namespace).Limits.Of(command.QuotaBytes); m.admitTasks(t.spec.Namespace, 0, max(limit/2, spareBytes)) != nil {
			o.Record = nil
		}
		f.failed.replace(m, t, keys.KindFailedRecord, o.Record)
	}
	if o.OK && !o.Waits() || !o.OK && o.Error.Restart {
		f.dropRecord(m, t)
	}
}

// dropRecord lets the next attempt start at the first line.
func (f *function) dropRecord(m *Machine, t *task) {
	f.record.replace(m, t, keys.KindRecord, nil)
	f.wait = nil
}

// endFunction releases what a task needs only while it is unfinished. The record of a failed attempt expires with the task.
func (t *task) endFunction(m *Machine) {
	m.runs.releaseAll(t.id)
	f := t.function()
	if f == nil {
		return
	}
	m.blobsOf(t, f.failed.digests())
	f.failed.uncount(m, t.spec.Namespace)
	f.dropRecord(m, t)
	f.dropSignals(m, t, func(taskSignal) bool { return true })
	t.extra.function = nil
}

// cancel revokes a task that has waited. Its function learns that from the answer to this wait, or else to the next one.
func (t *task) cancel(m *Machine) {
	f := t.function()
	if f.revoked {
		return
	}
	f.revoked = true
	m.dirty.task(t)
	switch a := t.assignment; {
	case a != nil: // the worker hands it back unless it has begun
		m.effects.Kills = append(m.effects.Kills, Kill{Session: a.session.id, Fence: a.fence, ID: t.id})
	case f.wait.shielded:
	case t.state == queue.Deferred:
		m.resume(t)
	case t.state == queue.Retrying:
		m.unwait(t)
		t.ready = m.entry.Now
		m.requeue(t)
	default:
		t.answerCancelled(m)
	}
}

// answerCancelled puts a revoke into the answer for the next attempt, and cancels the children that the function has waited for.
func (t *task) answerCancelled(m *Machine) {
	if w := t.lastWait(); w != nil && t.cleansUp() && !w.shielded && !w.fixed {
		w.cancelled, w.signal = true, 0
		t.cancelChildren(m, w.open)
	}
}

// cancelChildren cancels those of the runs that the task itself has started.
func (t *task) cancelChildren(m *Machine, runs []queue.ID) {
	for _, id := range runs {
		if r := m.runs.byID[id]; r != nil && (r.parent == t.id || r.holder == t.id && t.lastWait() != nil && r.begun()) {
			m.cancelChild(r, m.runs.runOf(t))
		}
	}
}

// applyRevoke decides what a revoke means for an attempt that has ended. It sets flagRevoked unless the function can go on cleaning up.
// It reports whether the function has finished that, so that the task is revoked although the attempt has succeeded.
func (t *task) applyRevoke(m *Machine, o *queue.Outcome) (cleanedUp bool) {
	switch w := t.lastWait(); {
	case o.Waits():
		if t.flags&(flagRevoked|flagTerminate) == flagRevoked { // before its first wait
			t.flags &^= flagRevoked
			t.ensureFunction().revoked = true
		}
	case w == nil || !t.cleansUp():
	case o.OK && o.Defer == nil && (w.cancelled || w.shielded):
		return true
	case !o.OK && o.Error.Type == queue.ErrCancelled:
		o.Error, o.Record = m.runs.whyRevoked(t), nil
	case o.OK:
		t.flags |= flagRevoked
	}
	return false
}

// saveRecord replaces a record during an attempt.
func (ts *tasks) saveRecord(m *Machine, c *command.SaveRecord) command.Result {
	t := ts.byID[c.ID]
	if t == nil || t.assignment == nil || t.assignment.fence != c.Fence {
		return *command.Refuse(command.CodeSession, "attempt_outdated")
	}
	f := t.ensureFunction()
	m.dirty.task(t)
	if refused := f.record.admit(m, t.spec.Namespace, &c.Record); refused != nil {
		return *refused
	}
	if f.record.replace(m, t, keys.KindRecord, &c.Record); f.wait != nil {
		f.wait.fixed = true
	}
	return command.Result{}
}

// unfinished returns a task that a user's command names.
func (ts *tasks) unfinished(namespace string, id queue.ID) (*task, *command.Result) {
	t := ts.byID[id]
	if t == nil || t.spec.Namespace != namespace || t.hidden() || t.flags&flagDead != 0 {
		return nil, command.Refuse(command.CodeNotFound, "no_open_task", id)
	}
	return t, nil
}

// restart lets a waiting task start at its first line with the newest code. It keeps its checkpoint and its inbox.
func (ts *tasks) restart(m *Machine, c *command.RestartTask) command.Result {
	t, refused := ts.unfinished(c.Namespace, c.ID)
	switch {
	case refused != nil:
		return *refused
	case t.assignment != nil:
		return *command.Refuse(command.CodeRunning, "restart_while_running", c.ID)
	case t.held() || t.cleansUp() || t.spec.IsNode():
		return *command.Refuse(command.CodeConflict, "not_restartable", c.ID)
	}
	old, newest := t.spec, t.spec.Spec
	newest.Version = 0
	doc, refused := m.moduleOf(&newest)
	if doc == nil {
		return *cmp.Or(refused, m.refuseBuiltin(&newest))
	}
	m.entry.Spend()
	if t.state == queue.Deferred {
		m.dropDeferral(t)
		delete(ts.deciding, t.id)
	}
	f := t.ensureFunction()
	f.dropRecord(m, t)
	m.runs.releaseAll(t.id)
	useVersion(&newest, doc)
	t.spec = m.internSpec(&newest, doc)
	m.holdSpec(t.spec)
	m.releaseSpec(old)
	if f.skipped = t.resumes(); t.state != queue.Pending { // a pending task keeps its turn or its time
		m.unwait(t)
		t.setPending()
		t.extra.deferral, t.ready, t.expires = nil, m.entry.Now, 0
		m.countBlocked(t)
		m.requeue(t)
	}
	return command.Result{Version: doc.Version}
}

// Continuation says how the next attempt of a task continues. Its lists must not be changed.
type Continuation struct {
	Namespace string
	Deferred  bool // the store has the state of a DEFER
	Recorded  bool // the store has a record
	// Waited reports that the record ends in a wait. The other fields are the answer.
	Waited     bool
	Runs, Open []queue.ID // Open lists those that had not ended
	Signal     string
	SignalKey  []byte // of its value
	Cancelled  bool
}

// Continuation returns the zero value for a task that starts at its first line, or has finished.
func (m *Machine) Continuation(id queue.ID) (c Continuation) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	t := m.tasks.byID[id]
	if t == nil {
		return c
	}
	f := cmp.Or(t.function(), &function{})
	c = Continuation{Namespace: t.spec.Namespace, Deferred: t.deferrals() > 0, Recorded: f.record.size > 0}
	if w := f.wait; w != nil {
		c.Waited, c.Runs, c.Open, c.Cancelled = true, w.runs, w.open, w.cancelled
		if i := slices.IndexFunc(f.inbox, func(s taskSignal) bool { return s.number == w.signal }); i >= 0 {
			c.Signal, c.SignalKey = f.inbox[i].name, keys.Signal(m.entry.Shard, id, w.signal)
		}
	}
	return c
}

// NeedsRecordKey reports whether an unfinished task of a namespace continues from a record.
func (m *Machine) NeedsRecordKey(namespace string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.quotas.Of(namespace).Recorded > 0
}

func (f *function) write(w *command.Writer) {
	for _, s := range [...]storedRecord{f.record, f.failed} {
		if w.Uint(uint64(s.size)); s.size > 0 {
			w.String(s.blobs.Value())
		}
	}
	w.Uint(uint64(f.skipped))
	w.Bool(f.revoked)
	w.Uint(uint64(len(f.inbox)))
	for _, s := range f.inbox {
		s.write(w)
	}
	w.Bool(f.wait != nil)
	if x := f.wait; x != nil {
		w.IDs(x.runs)
		w.Strings(x.signals)
		w.IDs(x.open)
		w.Uint(x.signal)
		for _, b := range [...]bool{x.any, x.shielded, x.cancelled, x.fixed} {
			w.Bool(b)
		}
	}
}

func readFunction(r *command.Reader) *function {
	f := &function{}
	for _, s := range [...]*storedRecord{&f.record, &f.failed} {
		if s.size = r.Uint32(); s.size > 0 {
			s.blobs = unique.Make(r.String())
		}
	}
	f.skipped, f.revoked = r.Uint32(), r.Bool()
	for range r.Count(3) {
		f.inbox = append(f.inbox, readTaskSignal(r))
	}
	if r.Bool() {
		f.wait = &lastWait{runs: r.IDs(), signals: r.Strings(), open: r.IDs(), signal: r.Uint(),
			any: r.Bool(), shielded: r.Bool(), cancelled: r.Bool(), fixed: r.Bool()}
	}
	return f
}

// count adds the records and signals of a loaded task to the usage of its namespace.
func (f *function) count(m *Machine, namespace string) {
	f.record.count(m, namespace)
	f.failed.count(m, namespace)
	m.quotas.Add(namespace, quota.Amounts{Bytes: f.inboxSize(), Recorded: int64(min(f.record.size, 1))})
}
