package workflow

import (
	"cmp"

	"github.com/windrow-dev/windrow/queue"
)

// RunState is the state of a run.
type RunState uint8

// States of a run. The last three are final.
const (
	Queued RunState = iota + 1
	Running
	Success
	Failed
	Cancelled
)

var runStates = [...]string{"", "queued", "running", "success", "failed", "cancelled"}

// String returns the name that users see.
func (s RunState) String() string { return runStates[min(int(s), len(runStates)-1)] }

// ParseRunState parses the result of String.
func ParseRunState(name string) (RunState, bool) {
	for i, n := range runStates {
		if i > 0 && n == name {
			return RunState(i), true
		}
	}
	return 0, false
}

// WithParent is the RemovedAt of a run that has the items of an unfinished workflow run. It is set when that run ends.
const WithParent = int64(1<<63 - 1)

// EventLate is the event of a run that has missed its deadline and continues.
const EventLate = "late"

// EventOf returns the state of a run after a transition, and the name of the
// event. Transitions of runs are stored as task states.
func EventOf(s queue.State) (state RunState, event string) {
	switch s {
	case queue.Pending:
		state = Queued
	case queue.Success:
		state = Success
	case queue.Failure:
		state = Failed
	case queue.Revoked:
		state = Cancelled
	case queue.Deferred:
		return Running, EventLate
	default:
		state = Running
	}
	return state, state.String()
}

// Final reports whether the run has ended.
func (s RunState) Final() bool { return s >= Success }

// View is a run as readers see it, finished or not. It is part of the stored record of an ended run.
type View struct {
	ID         queue.ID
	Namespace  string
	Kind       string // "chain", "group" … for a canvas
	State      RunState
	Paused     bool  `codec:"-"`
	CreatedAt  int64 // machine time at which the run was accepted
	FinishedAt int64 // machine time of the end, 0 if unfinished
	RemovedAt  int64 // when the run and its tasks are deleted, 0 if unfinished
	Meta       []byte
	Nodes      uint32   // number of nodes
	Tasks      uint32   // largest possible number of tasks
	Open       uint32   `codec:"-"` // number of nodes that have not ended
	Cause      queue.ID // the task whose failure made the run fail, or zero
	Error      *queue.Error
	Parent     queue.ID // the task that started it, or zero
	Modules    []string `codec:"-"` // "NAME@VERSION" of the code of an unfinished run
	// The following fields are set for runs of workflows only.
	Workflow string
	Version  uint32
	Backfill string // the backfill that it belongs to
	// BackfillRuns is the limit of concurrent runs in its backfill. It is set
	// once the run has ended.
	BackfillRuns uint32
	LogicalDate  int64             // the time that the run is for
	BeganAt      int64             // machine time of the start, 0 while it is queued
	Late         bool              // it has missed its deadline
	Note         string            `codec:"-"` // note that users can edit
	GraphID      queue.ID          // the id under which its graph is stored; zero for its own id
	Clears       map[uint32]uint32 `codec:"-"`

	Charge queue.Charge // of any run that has ended, with its tasks
}

// Result is the result of a successful run: a JSON text, or the digest of a
// blob that the queried server has.
type Result struct {
	JSON []byte
	Blob string
	// TooLarge reports that the result is too large to be assembled. The
	// results of the tasks are still available.
	TooLarge bool
}

// RunDetail is a run with its result and its tasks, all at the same log index.
type RunDetail struct {
	View
	Result Result     // empty unless the run has succeeded
	Nodes  []NodeView // in the order of the graph; nil if there are too many
}

// NodeView is a node of a run, or one task of a Map, as readers see it.
type NodeView struct {
	Node     uint32
	Name     string // for a task of a Map with its number: "map-3"
	Callback bool
	// Task is the node's task. Only ID, Spec and State are set if the node
	// still waits or has ended without running its task.
	Task queue.View
	// Result is the task's result if it is short enough to be stored inline.
	Result []byte
	// Upstream names up to ten unfinished nodes that a node waits for, if its
	// task waits for "upstream".
	Upstream []string
}

// Filter selects runs for a list, newest first. Zero fields select all.
type Filter struct {
	Namespace    string
	States       []RunState
	Kind         string
	Workflow     string
	NoItems      bool  // without the runs of maps and loops
	TopLevel     bool  // only runs without a Parent
	Since, Until int64 // bounds of CreatedAt, [Since, Until)
	Before       queue.ID
	Limit        int
}

// RunCounts counts the unfinished runs of a workflow.
type RunCounts struct {
	Paused   bool
	Running  uint32 // started runs
	Queued   uint32 // runs that wait in the run queue
	Failures uint32 // consecutive failed runs
}

// RunProgress is the state of a workflow run and of all its nodes.
type RunProgress struct {
	View
	Graph *Graph
	Nodes []NodeStatus // ordered by number
	// Record is the stored record of an ended run. Clear needs it to reopen the
	// run.
	Record []byte
	// ItemRecords are those of the runs of its maps and loops, which expire with it.
	ItemRecords [][]byte
}

// NodeStatus is the state of a node.
type NodeStatus struct {
	Name   string
	State  queue.State // 0 while it waits for upstream nodes
	Cause  uint32      // place of the task that caused this state, or NoNode
	Clears uint32
	// Interrupted is set if the node is revoked although no user has revoked its task.
	Interrupted bool
	Logic       []byte // dag.NodeLogic as JSON, if it has any
}

// Task returns the id of a node's current task.
func (c *RunProgress) Task(n uint32) queue.ID {
	base, _ := c.Graph.Ordinals(n)
	return c.ID.Plus(PlaceOf(base, c.Nodes[n].Clears) + 1)
}

// Interrupted returns the nodes that are revoked although no user has revoked their task.
func (c *RunProgress) Interrupted() (nodes []uint32) {
	for n := range c.Nodes {
		if c.Nodes[n].Interrupted {
			nodes = append(nodes, uint32(n))
		}
	}
	return nodes
}

// NodeName says where a node is.
type NodeName struct {
	Run      queue.ID
	Workflow string
	Node     string
	// LogicalDate is that of the run, or 0.
	LogicalDate int64
}

// Approval is a node that waits for an answer.
type Approval struct {
	NodeName
	Request      []byte // subject, form, default and assignees as JSON
	Since, Until int64  // Until is 0 if there is no time limit
}

// AssetName identifies an asset within its namespace.
type AssetName struct{ Namespace, Name string }

// Compare orders assets by namespace and name.
func (n AssetName) Compare(o AssetName) int {
	return cmp.Or(cmp.Compare(n.Namespace, o.Namespace), cmp.Compare(n.Name, o.Name))
}

// AssetView summarizes the events of an asset.
type AssetView struct {
	AssetName
	Events uint64 // number of events
	LastAt int64  // time of the last event; no two events have the same time
}

// AssetEvent is a change of an asset.
type AssetEvent struct {
	Number uint64   // starts at 1
	At     int64    // machine time, shifted if necessary to be unique
	Task   queue.ID // the task that produced it, or zero
	Extra  []byte   // JSON, or nil
}

// ScheduleName identifies a schedule within its namespace.
type ScheduleName struct{ Namespace, Name string }

// ScheduleView is a schedule as readers see it.
type ScheduleView struct {
	ScheduleName
	Version     uint32
	Body        []byte // its definition as JSON; callers must not change it
	CreatedAt   int64  // machine time at which this version was created
	RunTemplate []byte // the encoded run that each tick starts; callers must not change it
	Paused      bool
	// NextTickRun is the encoded run that computes the next tick, if the
	// schedule has one. Wants reports that it must be started. Asked is the id
	// of the last such run, and Asking reports that it has not ended.
	NextTickRun []byte
	Wants       bool
	Asked       queue.ID
	Asking      bool
	Next        int64 // the next tick, 0 for none
	EventsSince int64 // asset events count from this time on; 0 if it waits for no assets
	// LastTick is the last handled tick, whether it started a run or not.
	LastTick int64
	LastRun  queue.ID // the last started run, or zero
	Buffered int64    // a tick that waits for the end of LastRun, or 0
	Fired    uint64   // number of runs started for ticks or by hand
	Skipped  uint64   // number of ticks that the overlap policy skipped
	Missed   uint64   // number of ticks that were missed and not made up for
	Failed   uint64   // number of ticks whose run could not start
	// LastError is the error of the last failed start. The next successful
	// start clears it.
	LastError string
}
