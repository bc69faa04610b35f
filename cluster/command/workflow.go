package command

import (
	"crypto/sha256"

	"github.com/windrow-dev/windrow/queue"
)

// WorkflowOptions holds the options for all runs of a workflow's version.
// Durations are nanoseconds.
type WorkflowOptions struct {
	// Plan is the id under which the graph is stored, like that of a run.
	Plan     queue.ID
	MaxRuns  uint32 // limit of concurrent runs; others are queued. 0 for no limit
	MaxTasks uint32 // limit of a run's concurrent tasks; 0 for no limit
	Timeout  int64  // a run that takes longer fails; 0 for no limit
	Deadline int64  // a run that takes longer is late; 0 for no deadline
	TTL      int64  // how long runs are stored after their end
	// PauseAfter pauses the workflow after this number of consecutive failed
	// runs. 0 means never.
	PauseAfter uint32
	Leaves     bool // only the last nodes decide whether a run fails
	FailFast   bool // the first failure stops the run
	ShareFiles bool // the tasks of a run see each other's files
	// ParamsDigest identifies the schema of the parameters. Queued runs move to a new version only if it stays the same.
	ParamsDigest [16]byte
}

// StartRun starts a run of a workflow or adds it to its run queue.
type StartRun struct {
	Namespace   string
	Workflow    string
	Version     uint32 // 0 for the newest
	ID          queue.ID
	LogicalDate int64  // the time that the run is for; nodes can depend on the run before it
	Meta        []byte // JSON for readers and the leader: parameters, labels …
	// Backfill is the id of the run's backfill, or "". A backfill has its own
	// limit of concurrent runs, BackfillRuns.
	Backfill     string
	BackfillRuns uint32
	Idem         *Idempotency
	// Alone makes the run's nodes ignore the previous run, even if they depend
	// on it.
	Alone bool
	// Files lists the files of the run, which it retains until it expires.
	Files []queue.File
}

// MapQueuePrefix starts the Backfill of the runs that a map with max_parallel
// starts. Unlike those of a backfill, they also obey the limit of their workflow.
const MapQueuePrefix = "map of "

// ClearNodes clears nodes of a workflow run, so that they run again. The run then
// continues with the newest code. With Mark it gives them this state instead, and
// an unfinished run keeps its code.
type ClearNodes struct {
	Namespace string
	ID        queue.ID
	Nodes     []uint32 // ascending
	Mark      queue.State
	// Ended holds the stored data of the run if it has ended. The command is
	// refused if the run was reopened since.
	Ended *EndedRun
	Idem  *Idempotency
	// DecisionState is stored for the new tasks of cleared or marked nodes that
	// need a decision by the leader.
	DecisionState []byte
	// Interrupted lists the nodes that are revoked although no user has revoked
	// their task, in ascending order. A mark releases no other revoked nodes.
	Interrupted []uint32
	// By is the name of the person or the token that marks the nodes.
	By string
	// Code lists the versions with which the run continues instead of the newest.
	Code Versions
	// Resume is the failed task of a cleared node whose durable function the node's next task continues, or zero.
	Resume queue.ID
}

// EndedRun holds the data that the machine does not keep for an ended run.
type EndedRun struct {
	Record []byte    // the stored record
	Nodes  []NodeEnd // all nodes of the run
	Items  [][]byte  // the stored records of the runs of its maps and loops
}

// NodeEnd is the final state of a node. See workflow.Run for Cause and Clears.
type NodeEnd struct {
	State  queue.State
	Cause  uint32
	Clears uint32
}

// Answer answers a node that waits for an approval, an input or a signal.
type Answer struct {
	Namespace string
	Run       queue.ID
	Task      queue.ID // the node's task; zero with a Signal
	// Signal goes to the first node of the run that waits for it. If there is
	// none, it is stored for the next one.
	Signal string
	Result []byte // one JSON text of at most queue.MaxInline bytes
	Idem   *Idempotency
	// By is the name of the person or the token that answers.
	By string
	// Request is the RequestDigest of the approval request against which By and Result were
	// checked. The answer is refused unless the node waits with that request.
	Request string
	// Skip ends the node as skipped, without a result.
	Skip bool
}

// RequestDigest identifies an approval request, which is the decision state of its node. It
// returns "" if there is none.
func RequestDigest(decisionState []byte) string {
	if len(decisionState) == 0 {
		return ""
	}
	sum := sha256.Sum256(decisionState)
	return string(sum[:])
}

// ControlWorkflowRuns pauses or resumes the start of a workflow's queued runs,
// or cancels all its unfinished runs. With Backfill it affects only the runs of
// that backfill.
type ControlWorkflowRuns struct {
	Namespace string
	Workflow  string
	Backfill  string
	Action    RunAction
	Idem      *Idempotency
	// Schedule or Document applies the same action to what creates the runs: the workflow's schedule, or the
	// backfill's document. At most one is set. If it is refused, nothing changes.
	Schedule *ControlSchedule
	Document *PutDocument
}

// RecordAssetEvent records an event of an asset.
type RecordAssetEvent struct {
	Namespace string
	Name      string
	Extra     []byte // one JSON text or nil
	Idem      *Idempotency
}

// NoteRun sets the note of a run, which may have ended.
type NoteRun struct {
	Namespace string
	ID        queue.ID
	Note      []byte
	Idem      *Idempotency // keeps two concurrent changes from replacing the same note
}
