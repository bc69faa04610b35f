package dag

import (
	"encoding/json"

	"github.com/windrow-dev/windrow/queue"
)

// NodeLogic holds what a leader needs to decide about a node: the fields with
// expressions, and the actions that are not tasks. It is stored with the graph
// as JSON. A template is any JSON value whose strings may contain ${…}.
// Durations are nanoseconds.
type NodeLogic struct {
	// When is an expression. If it is false, the node is skipped.
	When string `json:"when,omitempty"`
	// Approved works like When. It is false if an approval before the node was rejected.
	Approved string `json:"approved,omitempty"`
	// Call holds the argument templates of the node's own task. It is nil if
	// they contain no expressions.
	Call *Arguments `json:"call,omitempty"`
	// At most one of the following fields is set.
	Branch   *Branch        `json:"branch,omitempty"`
	Map      *Map           `json:"map,omitempty"`
	Loop     *Loop          `json:"loop,omitempty"`
	Poll     *Poll          `json:"poll,omitempty"`
	Wait     *Wait          `json:"wait,omitempty"`
	Answer   *ExternalInput `json:"answer,omitempty"`
	Workflow *Workflow      `json:"workflow,omitempty"`
	// Summary passes a summary of the run to a callback.
	Summary bool `json:"summary,omitempty"`
}

// Arguments holds the templates of a call's arguments.
type Arguments struct {
	Input   json.RawMessage `json:"input,omitempty"`
	Args    json.RawMessage `json:"args,omitempty"`
	Kwargs  json.RawMessage `json:"kwargs,omitempty"`
	Argv    json.RawMessage `json:"argv,omitempty"`
	Files   json.RawMessage `json:"files,omitempty"`
	Outputs json.RawMessage `json:"outputs,omitempty"`
	Env     json.RawMessage `json:"env,omitempty"`
}

// ApplyTo copies the rendered arguments that are set to a payload.
func (a *Arguments) ApplyTo(p *queue.Payload) {
	replace := func(field *[]byte, value []byte) {
		if value != nil {
			*field = value
		}
	}
	replace(&p.Input, a.Input)
	replace(&p.Args, a.Args)
	replace(&p.Kwargs, a.Kwargs)
	replace(&p.Argv, a.Argv)
	replace(&p.Files, a.Files)
	replace(&p.Outputs, a.Outputs)
	replace(&p.Env, a.Env)
}

// Branch skips the downstream nodes that it does not choose. Without Choose,
// the result of the node's task is the choice.
type Branch struct {
	Choose string `json:"choose,omitempty"` // an expression that returns a name, a list of names, or null
	// Short makes the branch a short circuit. An empty result (null, false, 0,
	// "" or an empty list or object) skips all downstream nodes. With Direct it
	// skips only the direct ones.
	Short  bool `json:"short,omitempty"`
	Direct bool `json:"direct,omitempty"`
}

// Map runs a task or a workflow for each item of a list.
type Map struct {
	Over json.RawMessage `json:"over"` // a template: a list, or for the modes product, zip and concat an object or a list of lists
	Mode string          `json:"mode,omitempty"`
	// Do is the call for each item, in the format of POST /v1/tasks. Its
	// argument templates can also use item and index.
	Do          json.RawMessage `json:"do"`
	MaxParallel uint32          `json:"max_parallel,omitempty"`
	SkipIfEmpty bool            `json:"skip_if_empty,omitempty"` // otherwise a map without items has the result []
}

// Loop repeats a call until an expression is true, at most Max times. The
// expression can use result and index.
type Loop struct {
	Do    json.RawMessage `json:"do"`
	Until string          `json:"until"`
	Max   uint32          `json:"max"`
	Every int64           `json:"every,omitempty"`
}

// Poll checks a condition at an interval until it is true. The condition is the
// result of the node's own task, another run, or an event of an asset.
type Poll struct {
	Every    int64     `json:"every"`
	Timeout  int64     `json:"timeout,omitempty"`
	SoftFail bool      `json:"soft_fail,omitempty"` // skip the node on a timeout, instead of failing it
	Run      *OtherRun `json:"run,omitempty"`
	Asset    string    `json:"asset,omitempty"`
}

// OtherRun selects a run of another workflow: the run for the same logical
// date, or for the date that is Before nanoseconds earlier.
type OtherRun struct {
	Workflow string   `json:"workflow"`
	Node     string   `json:"node,omitempty"`
	Before   int64    `json:"before,omitempty"`
	States   []string `json:"states,omitempty"`
}

// Wait waits for the duration For, or until the time that the template Until
// gives.
type Wait struct {
	For   int64           `json:"for,omitempty"`
	Until json.RawMessage `json:"until,omitempty"`
}

// ExternalInput waits for an approval by a person, or for a signal.
type ExternalInput struct {
	Signal  string          `json:"signal,omitempty"`
	Subject json.RawMessage `json:"subject,omitempty"` // a template, shown to the person who answers
	Form    json.RawMessage `json:"form,omitempty"`    // JSON Schema of the answer
	Default json.RawMessage `json:"default,omitempty"` // the answer after a timeout; if nil, the node fails
	Timeout int64           `json:"timeout,omitempty"`
	// Assignees lists the only users who may answer. If it is empty, everybody
	// may.
	Assignees []string `json:"assignees,omitempty"`
	SoftFail  bool     `json:"soft_fail,omitempty"`
}

// Workflow runs another workflow as this node.
type Workflow struct {
	Name    string          `json:"name"`
	Version uint32          `json:"version,omitempty"` // 0 for the newest when the run starts
	Params  json.RawMessage `json:"params,omitempty"`  // a template
}

// Repeat selects the items of a map that run again after a clear.
type Repeat struct {
	FailedOnly bool     `json:"failed_only,omitempty"` // only items that did not succeed
	Items      []uint32 `json:"items,omitempty"`       // only these items, by index
	// Node limits this selection to one map. If it is empty, the selection applies
	// to all maps.
	Node string `json:"node,omitempty"`
	// Others makes the other maps repeat only items that did not succeed, instead of all.
	Others bool `json:"others,omitempty"`
}

// Of returns the selection for a map. If both results are empty, all items run again.
func (r *Repeat) Of(node string) (failedOnly bool, items []uint32) {
	if r.Node != "" && r.Node != node {
		return r.Others, nil
	}
	return r.FailedOnly, r.Items
}

// cleared is the decision state of a task whose node was cleared, until the
// leader decides about it.
type cleared struct {
	Repeat *Repeat `json:"repeat"`
}

// DecisionState returns the decision state for the new tasks of cleared nodes.
// A nil Repeat repeats all items.
func (r *Repeat) DecisionState() []byte {
	if r == nil {
		return nil
	}
	note, _ := json.Marshal(cleared{r}) // numbers and strings always encode
	return note
}

// ReadRepeat decodes the decision state of a clear. It returns nil for any
// other state.
func ReadRepeat(note []byte) *Repeat {
	var c cleared
	if len(note) == 0 || json.Unmarshal(note, &c) != nil {
		return nil
	}
	return c.Repeat
}
