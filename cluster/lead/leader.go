package lead

import (
	"context"
	"encoding/json"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead/poison"
	"github.com/windrow-dev/windrow/cluster/lead/tasktrace"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/workflow"
)

// Sessions reads the sessions of workers.
type Sessions interface {
	// Workers lists the open worker sessions.
	Workers() []queue.WorkerView
	// Outstanding lists the assignments of an open session, and those of them to kill.
	Outstanding(session queue.Fence) ([]state.Assigned, []state.Kill)
	// Movable returns those assignments of a session for which other sessions have room.
	Movable(from queue.Fence, assignments []queue.AssignmentRef, to []queue.Fence) []queue.AssignmentRef
}

// Machine reads the current state machine.
type Machine interface {
	ChildVersions
	Sessions

	// Due returns when the state machine next needs a log entry, 0 for now.
	Due() (due int64, ok bool)
	// Version returns the version of the state machine that all servers support.
	Version() uint32
	// Paused reports whether the cluster waits to be resumed after a restore.
	Paused() bool
	// Task returns an unfinished task.
	Task(id queue.ID) (queue.View, bool)
	// Deciding lists the tasks that wait for a decision.
	Deciding() []queue.View
	// LacksQuota reports whether a node has to wait before it can start runs with this
	// many tasks and this size, because of its namespace's quotas.
	LacksQuota(node queue.ID, tasks, bytes int64) bool
	// HasStage reports whether a batch with this id exists.
	HasStage(id queue.ID) bool
	// UnsizedBlobs lists the blobs whose size the state machine does not know.
	UnsizedBlobs() []command.BlobSize
	// Variable returns the value of a variable as JSON, which must not be changed.
	Variable(namespace, key string) (json []byte, ok bool)
	// Schedule reads a schedule.
	Schedule(name workflow.ScheduleName) (workflow.ScheduleView, bool)
}

// ChildVersions tells which code the children of a task run.
type ChildVersions interface {
	// RunVersions returns the versions for the tasks and runs that a task starts.
	RunVersions(task queue.ID) command.Versions
	// ChildrenTakeNewCode reports whether the children that a task starts now may use newer versions than those.
	ChildrenTakeNewCode(task queue.ID) bool
}

// Service does other work of the leader, such as starting the runs of schedules. It
// changes the state by commands alone, so that the next leader can continue its work.
type Service interface {
	// Run works until ctx ends.
	Run(ctx context.Context)
	// Applied receives the effects of each log entry. It must not block.
	Applied(e *state.Effects)
	// WakeUp is called when the cluster's time has jumped.
	WakeUp()
}

// Payloads reads payloads as of the last applied entry.
type Payloads interface {
	// Payload returns the payload of a task. computed reports whether its arguments contain
	// results of other tasks, so that they must be checked.
	Payload(id queue.ID) (payload []byte, computed bool, err error)
	// Labels returns the labels of a task as a JSON object, or nil.
	Labels(id queue.ID) ([]byte, error)
	// FailedAttempt returns the input of a callback that handles a failed attempt.
	FailedAttempt(task *queue.View, e *queue.Error) (json.RawMessage, error)
}

// Config holds what a leader works with. WorkerTimeout, Confirm, BlobSize, WaitIdle, Awaited, Services, Poison and Traces are optional.
type Config struct {
	Machine   Machine
	Proposer  submit.Proposer
	Payloads  Payloads
	Submitter *submit.Submitter
	Runs      Runs
	Nodes     Nodes
	Values    Values
	// WorkerTimeout is the timeout of the sessions that this leader opens. Others keep their own.
	WorkerTimeout time.Duration
	// Confirm returns nil if no other node had become the leader before the call.
	Confirm func(ctx context.Context) error
	// Services creates the services of a term.
	Services func(log *slog.Logger) []Service
	// BlobSize returns the size of a blob that this node has.
	BlobSize func(digest string) (int64, error)
	// CurrentModule reports whether new tasks of a module would run this code, and returns the digest of its SDK.
	// Only workers that warm up need it.
	CurrentModule func(workerproto.Code) (sdk string, ok bool)
	// WaitIdle waits until the store has written what the last entries have changed, or
	// until ctx ends. The backlog calls it between its entries while users wait for
	// single tasks.
	WaitIdle func(ctx context.Context)
	// Awaited reports whether users may be waiting for single tasks.
	Awaited func() bool
	// Now returns the cluster time that a new log entry would get.
	Now    func() int64
	Logger *slog.Logger
	Traces *tasktrace.Recorder
	// Poison runs everything that the leader computes from the data of one task.
	Poison *poison.Detector
}

// Leader does the work of a leader while its node leads.
type Leader struct {
	cfg  Config
	term atomic.Pointer[term] // nil while the node does not lead
}

var _ workerproto.Connector = (*Leader)(nil)

// New returns a Leader. Run starts it.
func New(cfg Config) *Leader { return &Leader{cfg: cfg} }

// Run leads until ctx ends. The node must be the leader in this term and must have
// applied all earlier entries. All worker connections end with it.
func (l *Leader) Run(ctx context.Context, number uint64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	t := newTerm(ctx, &l.cfg, number)
	t.stop = cancel
	l.term.Store(t)
	if t.paused != l.cfg.Machine.Paused() { // it has changed before Restart could reach this term
		cancel()
	}
	t.run()
	l.term.Store(nil)
	t.close()
	return context.Cause(ctx)
}

// Applied receives the effects of each log entry, from the applying goroutine and after
// the entry's payloads can be read. It does not block.
func (l *Leader) Applied(e *state.Effects) {
	if t := l.term.Load(); t != nil {
		t.applied(e)
	}
	if e.Resumed {
		l.Restart()
	}
}

// Restart makes Run return if the node leads, because the leader may have
// missed an entry. The next Run reads everything from the state machine again.
func (l *Leader) Restart() {
	if t := l.term.Load(); t != nil {
		t.stop()
	}
}

// ClockChanged checks all timers, after the cluster's time has jumped.
func (l *Leader) ClockChanged() {
	if t := l.term.Load(); t != nil {
		t.driver.wakeUp()
		for _, s := range t.services {
			s.WakeUp()
		}
	}
}

// Connect implements workerproto.Connector. It opens a session, unless the worker has
// one with the same incarnation.
func (l *Leader) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	t := l.term.Load()
	if t == nil {
		return nil, workerproto.ErrNotLeader
	}
	c, err := t.attach(ctx, h)
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Observed returns when the attempt of an assignment began, by the worker's clock, and
// its newest progress.
func (l *Leader) Observed(id queue.ID, assignment queue.Fence) (workerproto.Begun, bool) {
	t := l.term.Load()
	if t == nil {
		return workerproto.Begun{}, false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	b, ok := t.begun[id]
	if !ok || b.Fence != assignment {
		return workerproto.Begun{}, false
	}
	return b, true
}

// IsCold reports whether an assignment waits until its worker has prepared the module.
func (l *Leader) IsCold(id queue.ID, assignment queue.Fence) bool {
	t := l.term.Load()
	return t != nil && t.warmth.isCold(queue.AssignmentRef{ID: id, Fence: assignment})
}
