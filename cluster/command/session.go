package command

import "github.com/windrow-dev/windrow/queue"

// OpenSession opens a worker's session and immediately ends its older one. It is refused
// if that has another LockID. The id of the session is its place in the log.
type OpenSession struct {
	Worker      string   // stable name of the worker: its node id
	Incarnation uint64   // new for each start of the worker's process
	Queues      []string // empty for all
	Labels      []string // "key=value", sorted
	// Begun lists assignments of older sessions whose attempts have started.
	Begun []queue.Fence
	// Namespaces lists the namespaces that the worker serves; empty means all.
	Namespaces []string
	LockID     string // see workerproto.Hello
	Timeout    int64  // nanoseconds of silence after which any leader may end the session
}

// ReasonLeft is the Reason of EndSession for a worker that has stopped as planned.
const ReasonLeft = "the worker has left"

// EndSession releases all assignments of a lost or leaving worker.
type EndSession struct {
	Session queue.Fence
	Begun   []queue.Fence // attempts that are known to have started; the list is complete only with ReasonLeft
	Reason  string
}

// MarkSessionSilent stops or resumes new assignments to a worker that sends no
// heartbeats. The worker's credit stays the same.
type MarkSessionSilent struct {
	Session queue.Fence
	Silent  bool
}

// SetLimit sets a session's credit, which limits its assignments. The values
// are absolute, and a command with an older Seq changes nothing. So repeated
// commands and leader changes do no harm.
type SetLimit struct {
	Session  queue.Fence
	Seq      uint64
	Running  uint32
	Prefetch uint32
}

// TaskResult is the result of one assignment.
type TaskResult struct {
	ID      queue.ID
	Fence   queue.Fence
	Outcome queue.Outcome
	// Blobs lists the digests that a large result references.
	Blobs []string
	// Runs lists the child runs that the attempt starts. The leader creates
	// them from the Children in Outcome.
	Runs []NewRun
	// StagedParts is the number of parts in which the leader has sent child runs ahead, see Stage.Children.
	StagedParts uint32
	// Workflows lists the children that are runs of workflows.
	Workflows []StartRun
	// ChildError is the error of the first child that the leader could not create.
	ChildError *queue.Error
}

// Complete reports the results of assignments.
type Complete struct {
	Session queue.Fence
	Results []TaskResult
}

// HandBack returns assignments whose attempts have not started. This counts
// neither as a delivery nor as a retry.
type HandBack struct {
	Session queue.Fence
	Items   []queue.AssignmentRef
	// To lists sessions that could start the tasks sooner. Each task goes straight to the one with the most room,
	// and keeps its limits. If none has room, it is assigned to its old session again. If that has no room either,
	// or if To is empty, the task returns to its queue.
	To []queue.Fence
}
