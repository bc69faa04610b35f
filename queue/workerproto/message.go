package workerproto

import (
	"context"
	"errors"
	"time"

	"github.com/windrow-dev/windrow/queue"
)

// Connector opens connections to the leader. Connect returns an error if no
// leader can be reached now.
type Connector interface {
	Connect(ctx context.Context, h *Hello) (Conn, error)
}

// Conn connects a worker to the leader, in the same process or over a stream.
// It ends with any error except that of a ctx passed to it. The worker then
// connects again. Only one goroutine may call Recv; the other methods are safe
// for concurrent use.
type Conn interface {
	HelloReply() HelloReply
	// Recv waits for the next push.
	Recv(ctx context.Context) (Push, error)
	// Heartbeat returns once the leader has received it, and has confirmed that it still leads.
	Heartbeat(ctx context.Context, b Heartbeat) error
	// Report returns once the report is committed. After an error it may or may
	// not be committed. Sending it again is safe.
	Report(ctx context.Context, r *Report) (ReportReply, error)
	// End ends the session of a worker whose sandboxes have stopped. begun lists the attempts
	// whose results will not be reported. No other assignment may have started.
	End(ctx context.Context, begun []queue.Fence) error
	Close()
}

// Hello is the first message of a worker.
type Hello struct {
	Worker string // permanent name: the node's id
	// Incarnation increases with each start of the worker's process. A live session of the
	// same incarnation is resumed. An older one is ended, and a newer one stays.
	Incarnation uint64
	// LockID identifies a lock that the process holds for its whole life. If the worker's open session has the
	// same one, no other process can still run its tasks. Otherwise the hello fails with ErrIDInUse.
	LockID     string
	Queues     []string // empty: all
	Labels     []string // "key=value", sorted
	Namespaces []string // empty: all
	// Session is the session of the assignments in Held, or zero if there is
	// none.
	Session queue.Fence
	// Held lists the assignments that the worker received and has not reported.
	Held []HeldAssignment
}

// HeldAssignment is an assignment that the worker holds.
type HeldAssignment struct {
	ID    queue.ID
	Fence queue.Fence
	Begun bool // an attempt has started, whether or not it has ended
}

// HelloReply is the leader's reply to Hello.
type HelloReply struct {
	Session queue.Fence
	// Resumed reports whether this is the session of the Hello. Otherwise the
	// worker must drop all its assignments, because other workers may run them
	// already.
	Resumed bool
	// Concurrency is the limit of concurrent attempts that an operator has set
	// for the worker. 0 means the number with which it was started.
	Concurrency uint32
	// Timeout is the silence after which a leader may end the session. It never changes.
	Timeout time.Duration
}

// The default and the minimum for the timeout of a session.
const (
	DefaultTimeout = 30 * time.Second
	MinTimeout     = 3 * time.Second
)

// Push sends assignments and orders to a worker. Seq increases by one on each
// connection.
type Push struct {
	Seq         uint64
	Assignments []Assignment
	Kills       []Kill  // of assignments in this push or an earlier one
	Concurrency *uint32 // as in HelloReply; nil if it has not changed
	WarmUp      *WarmUp // the answer to Heartbeat.WantsWarmUp, or nil
}

// Assignment is a task for the worker to run.
type Assignment struct {
	Fence    queue.Fence
	ID       queue.ID
	Spec     *queue.Spec `codec:"-"` // shared between assignments: do not change it
	Digest   string      // of the module
	SDK      string      // digest of its SDK, if it is a script module
	Attempt  uint32      // 1 for the first
	Delivery uint32
	Payload  []byte // an encoded queue.Payload
	Origin   Origin
	// Fault is the reason why the leader cannot send the payload, or empty.
	// With a FaultType the attempt fails with that type. Without one the worker
	// returns the assignment.
	Fault, FaultType string
	// Repeated reports that an earlier assignment of this attempt may have started.
	Repeated  bool
	Evictions queue.Evictions
}

// Origin says how a task came about. All fields are empty for most tasks.
type Origin struct {
	ClientID string // the id that the client chose
	// Root is the first task of the tree that the task belongs to, and Parent the task
	// before it. Empty if there is none, or if Root is the task itself.
	Root, Parent string
	Retries      uint32 // attempts that ended in a retry
}

// Kill drops an assignment that has not started. With Terminate it also kills a
// running one. With Interrupt, that is cancelled, and killed only after a grace period.
type Kill struct {
	ID        queue.ID
	Fence     queue.Fence
	Terminate bool
	Interrupt bool
}

// Heartbeat is a worker's sign of life.
type Heartbeat struct {
	Seq   uint64  // of the last push that arrived
	Begun []Begun // attempts that have started and are not reported yet
	// Cold lists the assignments that wait until the worker has prepared their code, oldest first.
	Cold []ColdAssignment
	// Warm lists all code that the worker has prepared, newest first. It is nil if the list has not changed on this connection.
	Warm *WarmCode
	// WantsWarmUp asks for the modules in use. The worker repeats it until a push answers.
	WantsWarmUp bool
}

// Begun is an attempt that has started.
type Begun struct {
	ID    queue.ID
	Fence queue.Fence
	At    int64 // worker's wall clock, in Unix nanoseconds
	// Progress is the newest progress of the attempt, one JSON text; nil if it has
	// not changed since the last heartbeat.
	Progress []byte
}

// Report contains everything that a worker wants to commit. All of it takes
// effect in one step, the limit first.
type Report struct {
	Limit         Limit
	HandBacks     []queue.AssignmentRef
	ColdHandBacks []ColdAssignment // further hand-backs, which should go to a worker that has their code
	Results       []Result
}

// Limit is the number of assignments that a session may hold. Seq 0 means that the
// report sets no limit.
type Limit struct {
	Seq               uint64
	Running, Prefetch uint32
}

// Result is the result of an attempt.
type Result struct {
	ID      queue.ID
	Fence   queue.Fence
	Outcome queue.Outcome
	Blobs   []string // digests that the outcome references
}

// FinishDecoding refuses an error with a reason. Only servers create reasons, and they act on them.
func (r *Result) FinishDecoding() error {
	if e := r.Outcome.Error; e != nil && e.Reason != (queue.Reason{}) {
		return errors.New("a worker cannot set the reason of an error")
	}
	return nil
}

// ReportReply confirms that a report is committed.
type ReportReply struct {
	// Refused lists the hand-backs and results whose task has a newer fence.
	// Another worker has the task, or it has ended.
	Refused []queue.Fence
	// Later lists the results that the leader could not accept now. The worker must
	// report them again.
	Later []queue.Fence
}

// Reasons why a connection ends. After each of them the worker connects again.
var (
	ErrNotLeader = errors.New("this node is not the leader")
	ErrEnded     = errors.New("the session has ended")
	ErrReplaced  = errors.New("the worker has connected again")
	ErrSilent    = errors.New("the worker does not acknowledge what it was sent")
	ErrBusy      = errors.New("another connection of this worker is being opened")
	ErrIDInUse   = errors.New("another process with this node id may still be running tasks")
	ErrClosed    = errors.New("the connection is closed")
)
