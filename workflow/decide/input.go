package decide

import (
	"encoding/json"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// Input describes a node about which the leader must decide.
type Input struct {
	Task      queue.ID
	Decisions uint32 // number of earlier decisions about it
	Node      uint32
	Rules     dag.NodeLogic
	// Rule is the node's trigger rule. It selects the state that callbacks of
	// the whole run receive.
	Rule workflow.Rule
	// Payload is the payload of the node's own call.
	Payload queue.Payload
	Run     Run
	Graph   *workflow.Graph
	Lookup  Lookup
	// Since is the time at which the node's rule was fulfilled. Now is the
	// current time. Both are machine time.
	Since, Now int64
	// ResultReady reports that an attempt of the node's task has succeeded.
	// Result is its result.
	ResultReady bool
	Result      workflow.Result
	// State is the state that the previous decision stored, or nil for the
	// first decision. Children holds the runs that it started or waited for.
	State    []byte
	Children []Child
	// Repeat selects the items of a cleared map that run again. Before is the
	// state of the map before the clear. Both are nil if all items run. The run
	// of a workflow node counts as its only item.
	Repeat *dag.Repeat
	Before *PreviousMap
}

// Run describes the node's run.
type Run struct {
	ID        queue.ID
	Namespace string
	Version   uint32
	CreatedAt int64
	State     workflow.RunState
	Cause     queue.ID     // the task that made it fail, or zero
	Error     *queue.Error // the error of that task
	Meta
}

// Meta holds the stored fields of a workflow run.
type Meta struct {
	Workflow          string            `json:"workflow,omitempty"`
	Type              string            `json:"type,omitempty"` // "manual", "scheduled" …
	Params            json.RawMessage   `json:"params,omitempty"`
	Files             json.RawMessage   `json:"files,omitempty"`
	Labels            map[string]string `json:"labels,omitempty"`
	LogicalDate       time.Time         `json:"logical_date,omitzero"`
	DataIntervalStart time.Time         `json:"data_interval_start,omitzero"`
	DataIntervalEnd   time.Time         `json:"data_interval_end,omitzero"`
	Parent            string            `json:"parent,omitempty"`
	Schedule          string            `json:"schedule,omitempty"`
	Events            json.RawMessage   `json:"events,omitempty"` // asset events that started the run
	Trace             json.RawMessage   `json:"trace,omitempty"`  // see submit.RunMeta
}

// Child is a run that a node has started or waited for.
type Child struct {
	ID    queue.ID
	State workflow.RunState // 0 if it was deleted
	Error *queue.Error
	// Cleared is set if a user has cleared or marked nodes of the run.
	Cleared bool
}

// Lookup fetches values that an expression or a sensor uses. If it returns an
// error that is not an *expr.Fault, the definition is not the cause, and the
// decision is retried.
type Lookup interface {
	ItemLookup
	ArtifactLookup
	// Name returns the name of a node of the run.
	Name(node uint32) (string, error)
	// State returns the final state of a node and its error.
	State(node uint32) (queue.State, *queue.Error, error)
	// Result returns the result of a node, or nil for null.
	Result(node uint32) ([]byte, error)
	// FullResult returns the result of a node without the size limit for
	// expressions, or nil for null.
	FullResult(node uint32) ([]byte, error)
	// RunResult returns the result of a successful run.
	RunResult(id queue.ID) (workflow.Result, error)
	// Read returns the text of a result, unless it is too large.
	Read(r workflow.Result) ([]byte, error)
	// Var returns the value of a variable, or nil if it does not exist.
	Var(name string) ([]byte, error)
	// Latest reports whether the run's schedule has had no later tick.
	Latest() (bool, error)
	// WorkflowRun returns the run of another workflow for a logical date. With
	// a node it returns the state of that node. From then on, a signal informs
	// the waiting node when the run or node reaches one of the wanted states;
	// see RunSignal.
	WorkflowRun(workflow string, logical int64, node string, wanted []string) (OtherRun, bool, error)
	// Asset returns the newest event of an asset, or false if there is none. It
	// also registers the node as waiting for this asset.
	Asset(name string) (workflow.AssetEvent, bool, error)
}

// ItemLookup fetches the tasks of maps.
type ItemLookup interface {
	// Succeeded reports for each task of a map's run whether it succeeded.
	Succeeded(run queue.ID) ([]bool, error)
	// Items returns the arguments of each task of a map's run.
	Items(run queue.ID) ([][]byte, error)
	// Item returns the arguments of a map's task for people, its state and its error.
	Item(task queue.ID) (arguments string, s queue.State, e *queue.Error, err error)
	// List returns the list of the results of some tasks. A zero id becomes
	// null.
	List(tasks []queue.ID) (workflow.Result, error)
}

// OtherRun is a run of another workflow, or a node in it.
type OtherRun struct {
	Run   queue.ID
	State string // state of the run, or of the node
	Ended bool   // whether the run has ended
}
