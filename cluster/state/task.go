package state

import (
	"cmp"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// task is an unfinished or dead-lettered task, with the fields that Apply needs
// for decisions. It is kept small; fields that only readers need are in the
// store.
type task struct {
	match.Item
	id         queue.ID
	spec       *spec
	list       *taskList
	prev       *task // neighbours in the queue's task list
	next       *task
	assignment *assignment // nil unless the task is assigned
	extra      *extra      // fields that few tasks need
	created    int64
	ready      int64 // earliest start: its ETA or the time of its next attempt
	due        int64 // when its timer fires
	expires    int64 // 0 for never
	timerPos   int32
	size       uint32 // bytes that it occupies, see sizeTask
	retries    uint32
	delivery   uint16
	state      queue.State
	flags      taskFlags
}

// taskRef identifies a task and its place in a run. Code that takes a taskRef neither depends on
// the task's state nor alters it.
type taskRef struct {
	id    queue.ID
	call  queue.ID // the same, unless the task resumes a failed call; see failedCalls
	spec  *spec
	inRun bool // id.Run() is the task's run
}

func (t *task) ref() taskRef {
	ref := taskRef{id: t.id, call: t.id, spec: t.spec, inRun: t.flags&flagRun != 0}
	if t.extra != nil {
		ref.call = cmp.Or(t.extra.begunBy, t.id)
	}
	return ref
}

type taskFlags uint8

const (
	flagRevoked        taskFlags = 1 << iota // terminated while it was assigned, or revoked while it was staged
	flagTerminate                            // the running attempt must stop: its task was revoked, or its namespace or module was stopped
	flagDead                                 // dead-lettered
	flagStaged                               // part of a stage that is not accepted yet
	flagDirty                                // must be written at the next checkpoint
	flagScheduled                            // waits for its start time, not for a slot
	flagRun                                  // belongs to a run, see queue.ID.Run
	flagTaskCheckpoint                       // has a task checkpoint
)

// extra holds the fields that few tasks need. Most tasks have none, so its methods accept a nil receiver.
type extra struct {
	fairness     string
	unique       string
	key          string
	keyLimit     uint32
	callBlobs    uint32 // number of the first blobs that hold its arguments and files
	blobs        []string
	stage        *stage
	retry        rare[retryLinks]
	begunBy      queue.ID           // see queue.View
	resumePoint  *queue.ResumePoint // set when it fails
	lastError    *queue.Error       // of the last failed attempt, until the next one ends
	worker       string             // of the last assignment
	started      int64              // start of the last attempt
	removedAt    int64              // when a dead letter is deleted
	finished     int64
	usage        queue.Usage
	deferral     *deferral            // set while it waits without a slot
	decision     *pendingDecision     // set for a node that needs a decision by the leader
	continuation *continuation        // set once it has a record or a signal
	cancellation *cancellation        // set once it is cancelled, or if it has a total timeout
	shadow       string               // name shown to people
	client       *queue.ClientID      // id that the client chose
	debounce     rare[debounceWindow] // set while a newer call with the same key can replace it
	blocked      bool                 // see countBlocked
	takesOver    bool                 // see command.Call.Resume
	repeats      *queue.Repeats
	history      *queue.History
	sizes        recordSizes
	resumes      uint32 // number of times that it was deferred
}

// retryLinks connects the tasks before and after a manual retry.
type retryLinks struct{ of, as queue.ID }

type debounceWindow struct {
	key   string
	since int64 // time of the first call that the task replaces
}

// rare holds a value that is zero for most tasks. It then takes only the space of a pointer.
type rare[T comparable] struct{ value *T }

func rareOf[T comparable](value T) rare[T] {
	var zero T
	if value == zero {
		return rare[T]{}
	}
	return rare[T]{new(value)}
}

func (r rare[T]) get() (value T) {
	if r.value != nil {
		value = *r.value
	}
	return value
}

func (x *extra) repeatHistory() *queue.Repeats {
	if x == nil {
		return nil
	}
	return x.repeats
}

// assignment links a task to a session.
type assignment struct {
	session    *session
	fence      queue.Fence
	prev, next *task // neighbours in the session's list
}

// spec is an interned queue.Spec with pointers to the objects that it names.
type spec struct {
	queue.Spec
	key        string // its encoding
	name       string // see queue.Spec.Name
	refs       int
	readyQueue *match.ReadyQueue
	flow       *match.Flow  // of the empty fairness key
	claim      *limit.Claim // shared by tasks without a concurrency key
	speedHint  *limit.Limiter
	module     *command.Document
	series     stats.Series
}

func (t *task) ensureExtra() *extra {
	if t.extra == nil {
		t.extra = &extra{}
	}
	return t.extra
}

// trim releases an extra whose fields are all empty.
func (t *task) trim() {
	x := t.extra
	if x.fairness == "" && x.unique == "" && x.key == "" && len(x.blobs) == 0 && x.stage == nil && x.continuation == nil && x.cancellation == nil &&
		x.retry.get().of.IsZero() && x.lastError == nil && x.worker == "" && x.resumes == 0 && x.client == nil && x.shadow == "" && x.debounce.get().key == "" &&
		x.decision == nil && x.repeats == nil && x.history == nil && x.sizes == (recordSizes{}) {
		t.extra = nil
	}
}

// attempts returns the number of attempts that the log knows, including the
// assigned one.
func (t *task) attempts() uint32 {
	if t.assignment != nil {
		return t.ended() + 1
	}
	return t.ended()
}

// ended returns the number of attempts that have ended in a retry, a deferral
// or a decision.
func (t *task) ended() uint32 {
	n := t.retries + t.extra.resumeCount()
	if t.extra != nil && t.extra.decision != nil {
		n += t.extra.decision.evaluatedAttempts
	}
	return n
}

// losses returns the number of lost attempts since the last wait or commit. The field delivery also counts attempts that
// ended. It may wrap if a task is deferred very often, but the difference of the two uint16 values is still right.
func (t *task) losses() uint16 { return t.delivery - uint16(t.ended()) }

func (tt *taskTable) forgetUnique(t *task) {
	if t.extra == nil || t.extra.unique == "" {
		return
	}
	name := keyName(t.spec.Namespace, t.extra.unique)
	if tt.unique[name] == t {
		delete(tt.unique, name)
	}
}

func keyName(namespace, key string) string { return namespace + "\x00" + key }

// view returns the task as readers see it.
func (t *task) view() queue.View {
	v := queue.View{
		ID: t.id, Spec: t.spec.Spec, State: t.state, Dead: t.flags&flagDead != 0,
		Attempt: t.attempts(), Delivery: uint32(t.delivery),
		CreatedAt: t.created, ReadyAt: t.ready, ExpiresAt: t.expires, Retries: t.retries,
	}
	if t.flags&flagRun != 0 {
		v.Run = t.id.Run()
	}
	if x := t.extra; x != nil {
		v.FairnessKey, v.UniqueKey = x.fairness, x.unique
		v.ConcurrencyKey, v.ConcurrencyLimit = x.key, x.keyLimit
		v.RetryOf, v.RetriedAs = x.retry.get().of, x.retry.get().as
		v.Error, v.Worker, v.StartedAt = x.lastError, x.worker, x.started
		v.FinishedAt, v.RemovedAt, v.Usage = x.finished, x.removedAt, x.usage
		v.BegunBy, v.ResumePoint = x.begunBy, x.resumePoint
		v.Repeats, v.History = x.repeats, x.history
		v.Resumes, v.Durable = x.resumes, x.isDurable()
		if a := x.decision; a != nil {
			v.Decisions, v.Signal = a.decisions, a.signal
			v.ResultPending = a.ran != nil
			if v.ResultPending {
				v.ResultBlob = a.ran.Blob
			}
		}
		v.Shadow, v.DebounceKey, v.Client = x.shadow, x.debounce.get().key, x.client
	}
	if t.assignment != nil {
		v.Fence, v.Worker = t.assignment.fence, t.assignment.session.worker
	}
	return v
}
