package command

import "github.com/windrow-dev/windrow/queue"

// Decide delivers a decision that Apply cannot make itself: the result of a
// task that is replaced by another run, or the next step of a workflow's node.
// A repeated or late decision is refused.
type Decide struct {
	ID      queue.ID
	Resumes uint32 // the task's Resumes, or the node's decision count, when the leader read it
	// Outcome ends the task, unless StartTask or Suspend is set.
	Outcome   queue.Outcome
	Blobs     []string // digests that a large result references
	StartTask *StartTask
	Suspend   *Suspend
	// Version is the version of its module with which a deferred task is called again, or 0 for other decisions.
	Version uint32
}

// StartTask runs the task of a node.
type StartTask struct {
	Payload []byte // an encoded queue.Payload; nil keeps that of the node's call
	Blobs   []string
}

// Suspend parks a node's task, without using a worker slot, until the first of
// its events. All its runs are started, or none and the task fails.
type Suspend struct {
	// Until ends the wait at this time, 0 for never. The task then ends with
	// OnTimeout, or if that is nil, the leader decides again.
	Until     int64
	OnTimeout *queue.Outcome
	// Open allows an Answer to end the wait. With Signal, only a signal with
	// that name does.
	Open   bool
	Signal string
	// Runs, Starts and the run in Stage are started for the node. Stage is zero
	// if there is none, and Parts is its number of parts. The leader decides
	// again once all runs have ended.
	Runs   []NewRun
	Starts []StartRun
	Stage  queue.ID
	Parts  uint32
	// Wait lists other runs that must also end.
	Wait []queue.ID
	// Tasks is set if the quota is too small for the runs that the node would
	// start. It is the number of their tasks. The node then only waits for
	// quota, and all other fields are empty.
	Tasks uint32
	// Bytes is the size of the runs' graphs, if Tasks is set.
	Bytes uint64
	// DecisionState is passed to the leader with the next decision, as JSON.
	DecisionState []byte
	// Subject is the question of an approval request, for its event. It has at most workflow.MaxSubject bytes.
	Subject string
}
