package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/throttle"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// intake accepts new work from clients: tasks and runs, in one command or staged in parts, and
// the events of assets.
type intake struct {
	*ledger
	taskTable   *taskTable
	runTable    *runTable
	failedCalls *failedCalls
	assets      *asset.Store
	throttles   *throttle.Keys
	queues      *queues
	admission   *admission
	tasks       *tasks
	runs        *runs
}

// submit creates all tasks and runs of a command, or none.
func (in *intake) submit(c *command.Submit) command.Result {
	if r, done := in.idem.Check(c.Namespace, c.Idem); done {
		return r
	}
	docs, refused := in.admission.resolve(&c.Calls)
	if refused == nil {
		refused = in.admission.admitWork(c.Namespace, &c.Calls, c.Runs)
	}
	if refused == nil {
		refused = in.admit(c.Namespace, &c.Calls)
	}
	for i := range c.Runs {
		if refused == nil {
			refused = in.admission.admitRun(&c.Runs[i], true)
		}
	}
	if refused == nil {
		refused = in.admission.admitClientIDs(c.Namespace, &c.Calls, c.Runs)
	}
	if refused != nil {
		return *refused
	}
	runs, refused := in.runs.newRuns(c.Namespace, c.Runs)
	if refused != nil {
		return *refused
	}
	encoded := encodeSpecs(c.Calls.Specs)
	for i := range c.Calls.List {
		call := &c.Calls.List[i]
		t := in.newTask(call, in.queues.specOf(encoded[call.Spec], &c.Calls.Specs[call.Spec], docs[call.Spec]))
		in.throttleAndDebounce(t, call)
		in.tasks.start(t)
	}
	for _, r := range runs {
		r.holder = in.taskTable.callOf(c.Holder)
		in.runs.beginRun(r)
	}
	in.idem.Remember(c.Namespace, c.Idem, idsOf(c))
	return command.Result{}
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

// admit refuses the calls if a single one of them is not allowed: its id or
// unique key is in use, its throttle key blocks it, or the task that it replays
// is not dead-lettered.
func (in *intake) admit(namespace string, calls *command.Calls) *command.Result {
	if refused := in.throttles.Admit(namespace, calls); refused != nil {
		return refused
	}
	var seen map[string]bool
	ids, retried := map[queue.ID]bool{}, map[queue.ID]bool{}
	for i := range calls.List {
		call := &calls.List[i]
		if in.taskTable.byID[call.ID] != nil || ids[call.ID] {
			return command.Refuse(command.CodeExists, "task_exists").About(call.ID)
		}
		ids[call.ID] = true
		if !call.RetryOf.IsZero() {
			if !in.admission.canRetry(call.RetryOf) || retried[call.RetryOf] {
				return command.Refuse(command.CodeConflict, "not_retryable", call.RetryOf)
			}
			if call.Resume && !in.failedCalls.has(namespace, call.RetryOf) {
				return command.Refuse(command.CodeConflict, "not_resumable", call.RetryOf)
			}
			retried[call.RetryOf] = true
		}
		if call.UniqueKey == "" {
			continue
		}
		name := keyName(namespace, call.UniqueKey)
		if t := in.taskTable.unique[name]; t != nil {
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
func (in *intake) newTask(call *command.Call, s *spec) *task {
	t := in.tasks.makeTask(call, s)
	in.sizeTask(t, call.Payload)
	in.entry.Put(keys.Input(t.id), call.Payload)
	if call.Client != nil {
		in.admission.nameTask(s.Namespace, call.Client, t.id)
	}
	in.tasks.enter(t)
	return t
}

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

// throttleAndDebounce applies the throttle and debounce keys of a new task's call. It starts
// the throttle's time and replaces the task that waits under the same debounce
// key.
func (in *intake) throttleAndDebounce(t *task, call *command.Call) {
	if call.Throttle.Key != "" {
		in.throttles.Start(t.spec.Namespace, call)
	}
	d := &call.Debounce
	if d.Key == "" {
		return
	}
	name := keyName(t.spec.Namespace, d.Key)
	since := in.entry.Now
	if old := in.taskTable.debounced[name]; old != nil {
		since = old.extra.debounce.get().since
		in.entry.Spend()
		in.tasks.end(old, queue.Revoked, &queue.Outcome{Error: queue.NewError(queue.ErrReplaced, "debounced", t.id, d.Key)}, "")
	}
	due := in.entry.After(d.Wait)
	if d.MaxWait > 0 {
		due = min(due, entry.AddTime(since, d.MaxWait))
	}
	t.ready = max(t.ready, due)
	x := t.ensureExtra()
	x.debounce = rareOf(debounceWindow{d.Key, since})
	in.taskTable.debounced[name] = t
	in.dirty.task(t)
}

// endDebounce releases a task once its debounce time has passed. A newer
// call with the same key starts a new wait.
func (tt *taskTable) endDebounce(t *task) {
	if t.extra == nil || t.extra.debounce.get().key == "" {
		return
	}
	tt.forgetDebounce(t)
	t.extra.debounce = rare[debounceWindow]{}
	t.trim()
	tt.dirty.task(t)
}

func (tt *taskTable) forgetDebounce(t *task) {
	if t.extra == nil || t.extra.debounce.get().key == "" {
		return
	}
	if name := keyName(t.spec.Namespace, t.extra.debounce.get().key); tt.debounced[name] == t {
		delete(tt.debounced, name)
	}
}

// recordAssetEvent records an event that a user has sent.
func (in *intake) recordAssetEvent(c *command.RecordAssetEvent) command.Result {
	name := workflow.AssetName{Namespace: c.Namespace, Name: c.Name}
	bytes, refused := in.assets.Admit(name, c.Extra)
	if refused == nil {
		refused = in.admission.admitTasks(c.Namespace, 0, bytes)
	}
	if refused != nil {
		return *refused
	}
	in.assets.Record(name, queue.ID{}, c.Extra)
	return command.Result{}
}
