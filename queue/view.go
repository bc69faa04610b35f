package queue

import "cmp"

// View is a task as readers see it, finished or not. It is part of the stored record, except for the fields that are computed for readers.
type View struct {
	ID ID
	// Client is the id that the client chose, or nil.
	Client *ClientID
	Spec   Spec
	State  State
	// Dead reports whether the task is dead-lettered, because its worker was
	// lost too many times.
	Dead bool
	// RetryOf is the failed task or dead letter that this task runs again.
	// RetriedAs is the same link in the other direction.
	RetryOf, RetriedAs ID
	// Dismissed reports whether a person has dismissed the failure.
	Dismissed bool `codec:"-"`
	// Run is the run that the task belongs to. Cause is the task whose failure
	// kept this one from running. Both may be zero.
	Run, Cause       ID
	Attempt          uint32 // number of attempts in the log, including the current one
	Delivery         uint32 // number of assignments whose attempt started
	CreatedAt        int64  // machine time at which the task was accepted
	ReadyAt          int64  // earliest start: the ETA or the time of the next attempt
	ExpiresAt        int64  // 0 for never
	StartedAt        int64  // start of the last attempt, by the worker's clock
	FinishedAt       int64  // machine time of the end, 0 if unfinished
	RemovedAt        int64  // when the record and its result are deleted, 0 if unfinished
	Worker           string // of the last assignment
	Fence            Fence  // of the current assignment
	FairnessKey      string
	UniqueKey        string
	ConcurrencyKey   string
	ConcurrencyLimit uint32
	// Shadow is shown to people instead of the task's name. DebounceKey is set
	// while a newer call can still replace the task.
	Shadow, DebounceKey string
	Error               *Error
	Usage               Usage
	LogLen              int64
	ResultBlob          string
	// WaitsFor names the thing that a waiting task waits for: "time", "slot",
	// "pool NAME", "concurrency_key KEY", "rate_limit", "paused queue" or
	// "runs". Tasks of a run can also wait for "upstream". Tasks of a workflow
	// run can also wait for "decision", "answer", "sensor", "signal NAME", "quota tasks", "quota bytes",
	// "turn of the run", "paused run" or "paused workflow".
	WaitsFor string `codec:"-"`
	// WaitsUntil is the time at which a deferred task continues at the latest, or 0.
	WaitsUntil int64 `codec:"-"`
	// UnreadSignals has the names of the signals that the task has not received, oldest first.
	UnreadSignals []string
	// Resumes counts how many times the task was deferred.
	Resumes uint32
	// Durable reports that the task's current call has waited or made an exactly_once commit.
	// Starting it again would repeat finished work.
	Durable bool `codec:"-"`
	// ResumePoint is set for a failed task that had waited or committed.
	ResumePoint *ResumePoint
	// BegunBy is set if the task resumes a failed call. It is the task that ran the call's first line.
	BegunBy ID
	// Retries counts the retries of an unfinished task.
	Retries uint32 `codec:"-"`
	// Decisions counts the leader's decisions about a workflow's node.
	// ResultPending reports whether an attempt has succeeded and the leader
	// must still evaluate its result.
	Decisions     uint32 `codec:"-"`
	ResultPending bool   `codec:"-"`
	Signal        string `codec:"-"` // the signal that the task waits for
	// Progress is the last progress report of the current attempt, one JSON
	// text. Only nodes that observe the attempt have it.
	Progress []byte `codec:"-"`
	// Repeats is nil unless the task was queued again after a lost attempt.
	Repeats *Repeats
	// Charge is set for a finished task that belongs to no run.
	Charge Charge
	// History is nil unless the task is a durable function that has waited.
	History *History
}

// Charge is what the records of a finished task or run count towards the quota for bytes. Blobs count separately.
type Charge struct {
	Bytes int64
	Until int64 // machine time, soon after the records expire
}

// CallID returns the id to which the task's records belong.
func (v *View) CallID() ID { return cmp.Or(v.BegunBy, v.ID) }

// ResumePoint describes the last wait or commit of a failed durable function.
type ResumePoint struct {
	Waited          bool
	Committed       bool  // after that wait, if there was one
	StartedChildren bool  // after that wait, in the attempt that failed
	Until           int64 // until when the call can be resumed; 0 if it never could, such as after it had returned
}

// WaitsForDecision is the value of [View.WaitsFor] for a workflow's node that
// waits for the leader's decision.
const WaitsForDecision = "decision"

// WaitsForVersion is its value while the leader checks whether a deferred task can continue with newer code.
const WaitsForVersion = "version"

// WaitsForColdStart is its value for an assigned task whose worker is still fetching, compiling or importing the module.
const WaitsForColdStart = "cold start"

// Attempt is a finished attempt in a task's history.
type Attempt struct {
	Number     uint32
	Worker     string
	StartedAt  int64
	FinishedAt int64
	Error      *Error // nil for success
	Usage      Usage
	LogLen     int64
	LogTail    []byte
	LogBlob    string // digest of the whole log if it is longer than LogTail
	Progress   []byte // last progress report, one JSON text
}

// Detail is a task with everything that is stored for it.
type Detail struct {
	View
	Payload   Payload
	Result    []byte // inline result as JSON, or nil
	Attempts  []Attempt
	Artifacts Artifacts
}

// Range is a range of N tasks with consecutive ids.
type Range struct {
	First ID
	N     uint32
}

// Filter selects tasks for a list, newest first. Zero fields select all.
type Filter struct {
	Namespace    string
	States       []State
	Task         string // see Spec.IsNamed
	Version      uint32 // of the module
	Queue        string
	Worker       string            // worker of the last assignment
	Since, Until int64             // bounds of CreatedAt, [Since, Until)
	Labels       map[string]string // the task must have all of them
	Error        string            // a part of the type or message of the error
	Cause        string            // see CauseOf
	Text         string            // a part of the name, the call, the error or a label, or the short form of the id
	// Arguments returns the redacted arguments in which Text is searched. It can be nil.
	Arguments   func(*Spec, *Payload) string
	Open        bool  // only failed tasks that nobody has retried or dismissed
	MinDuration int64 // of the last attempt
	Before      ID    // cursor: only older tasks; zero starts with the newest
	Limit       int
}

// OnlyFailures reports whether the filter selects nothing but failed tasks.
func (f *Filter) OnlyFailures() bool {
	return f.Cause != "" || f.Open || len(f.States) == 1 && f.States[0] == Failure
}

// TakesError reports whether a task has the error that the filter selects.
func (f *Filter) TakesError(v *View) bool {
	switch e := v.Error; {
	case f.Error == "" && f.Cause == "":
		return true
	case e == nil || f.Cause != "" && (v.State != Failure || CauseOf(v.Spec.Name(), e.Type, e.Message) != f.Cause):
		return false
	default:
		return f.Error == "" || ContainsFold(e.Message, f.Error) || ContainsFold(e.Type, f.Error)
	}
}

// Duration returns the run time of the last attempt, also if it is still running.
func (v *View) Duration(now int64) int64 {
	switch {
	case v.StartedAt == 0:
		return 0
	case v.Usage.WallNanos != 0 && v.FinishedAt != 0:
		return v.Usage.WallNanos
	case v.FinishedAt != 0:
		return v.FinishedAt - v.StartedAt
	}
	return now - v.StartedAt
}

// Contains reports whether the name, the error or the id of a task contains a text.
func (v *View) Contains(text string) bool {
	inName := ContainsFold(v.Spec.Name(), text) || Finds(text, v.Shadow)
	inError := v.Error != nil && (Finds(text, v.Error.Message) || ContainsFold(v.Error.Type, text))
	return inName || inError || v.ID.IsShort(text)
}

// QueueView is the state of a queue.
type QueueView struct {
	Namespace, Name                   string
	Pending, Scheduled, Running, Dead int
	OldestReadyAt                     int64 // when the first ready task became ready; 0 if none is among the first 1,000 tasks
	Paused                            bool
	Rate                              Rate
	DeadTTL                           int64 // how long dead letters are stored
}

// WorkerView is a worker's open session.
type WorkerView struct {
	Session           Fence
	Worker            string
	Incarnation       uint64
	LockID            string // see workerproto.Hello
	Timeout           int64  // nanoseconds of silence after which the session ends
	Queues, Labels    []string
	Namespaces        []string // namespaces that it serves; empty: all
	Running, Prefetch uint32
	Outstanding       uint32
	Silent            bool // sends no heartbeats and gets no tasks
	OpenedAt          int64
	// RequestedSlots is the number of slots that the worker asked for. Limit is
	// the limit that a user set, 0 for none. A drained worker gets no new tasks
	// until it is resumed.
	RequestedSlots, Limit uint32
	Drained               bool
	LostAt                int64 // when the worker was lost; 0 for an open session
}

// PoolView is a pool with its usage.
type PoolView struct {
	Namespace, Name string
	Slots, Used     uint32
	Waiting         int
}

// WaitView counts the tasks that wait for the same thing.
type WaitView struct {
	Reason string // one of the constants WaitsFor…
	Name   string // of the limit
	Queue  string // empty if the tasks can be in several queues
	Count  int
	Since  int64 // when the first of them was ready; 0 if it is not known
	Rate   Rate  // of the rate limit
}

// Reasons of a WaitView. A task has the same ones, followed by the name of its pool or key.
const (
	WaitsForSlot      = "slot"
	WaitsForWorker    = "worker" // no worker serves the queue
	WaitsForTime      = "time"
	WaitsForRate      = "rate_limit"
	WaitsForPool      = "pool"
	WaitsForKey       = "concurrency_key"
	WaitsForRun       = "max_active_tasks"
	WaitsForResume    = "paused run"
	WaitsForQueue     = "paused queue"
	WaitsForNamespace = "stopped namespace"
	WaitsForModule    = "stopped module"
	WaitsForCluster   = "paused cluster" // after a restore
)

// ApprovalView is a workflow's node that waits for an answer.
type ApprovalView struct {
	Task         ID
	Since, Until int64 // Until is 0 if there is no time limit
}
