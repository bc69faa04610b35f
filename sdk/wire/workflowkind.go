package wire

import "encoding/json"

// DynamicMap creates a task or a child run for each item of a list that is
// known only during the run.
type DynamicMap struct {
	// Over is a list, or an expression that returns one. In the modes product,
	// zip and concat, it is a list or an object of lists.
	Over        json.RawMessage `json:"over"`
	Do          MapBody         `json:"do"` // its expressions can use item and index
	Mode        string          `json:"mode,omitempty"`
	MaxParallel int             `json:"max_parallel,omitempty"` // maximum number of concurrent items; the default is no limit
}

// MapBody is what a map runs for each item: a call or a workflow.
type MapBody struct {
	*Call
	Workflow *ChildWorkflow `json:"workflow,omitempty"`
}

// Branch skips the direct downstream steps that it does not choose. An
// expression chooses them, or the result of a call, whose fields are part of
// this object. The value is the name of a step, a list of names, or null.
type Branch struct {
	Choose string `json:"choose,omitempty"`
	*Call
}

// ShortCircuit skips all downstream steps if a value is null, false, 0, "" or
// empty. The value comes from an expression, or from the result of a call,
// whose fields are part of this object.
type ShortCircuit struct {
	If string `json:"if,omitempty"`
	*Call
	// Latest continues only in the latest run of the workflow's schedule.
	Latest bool `json:"latest,omitempty"`
	// Direct skips only the direct downstream steps. The trigger rules of the
	// other steps apply as usual.
	Direct bool `json:"direct,omitempty"`
}

// Sensor waits for a condition without using a worker slot. Exactly one of
// Poll, Run, Event and Asset is set.
type Sensor struct {
	Poll  *Call     `json:"poll,omitempty"`  // ends when a result is not null, false, 0, "" or empty
	Run   *OtherRun `json:"run,omitempty"`   // run of another workflow
	Event string    `json:"event,omitempty"` // name of a signal
	Asset string    `json:"asset,omitempty"` // asset whose next event ends the wait

	Every    *Duration `json:"every,omitempty"`     // polling interval; the default is 1m
	Timeout  *Duration `json:"timeout,omitempty"`   // counted from the first check; the default is no limit
	SoftFail bool      `json:"soft_fail,omitempty"` // a timeout skips the step instead of failing it
}

// OtherRun selects the run of another workflow with the same logical date.
type OtherRun struct {
	Workflow string    `json:"workflow"`
	Node     string    `json:"node,omitempty"`   // wait only for this step
	Before   *Duration `json:"before,omitempty"` // the logical date is this much earlier
	States   []string  `json:"states,omitempty"` // the default is "success"
}

// Wait waits for a duration or until a time.
type Wait struct {
	For   *Duration `json:"for,omitempty"`
	Until string    `json:"until,omitempty"` // a time, or an expression that returns one
}

// Approval waits for a person's answer.
type Approval struct {
	Subject   string          `json:"subject,omitempty"` // question to the person; can contain expressions
	Form      json.RawMessage `json:"form,omitempty"`    // JSON Schema of the answer
	Default   json.RawMessage `json:"default,omitempty"` // answer to use after a timeout
	Timeout   *Duration       `json:"timeout,omitempty"`
	Assignees []string        `json:"assignees,omitempty"` // only these people, and tokens as token:NAME, can answer
	SoftFail  bool            `json:"soft_fail,omitempty"`
}

// Signal waits for POST /v1/runs/{id}/signals/{name}.
type Signal struct {
	Name     string          `json:"name"`
	Default  json.RawMessage `json:"default,omitempty"`
	Timeout  *Duration       `json:"timeout,omitempty"`
	SoftFail bool            `json:"soft_fail,omitempty"`
}

// ChildWorkflow runs another workflow.
type ChildWorkflow struct {
	Name    string          `json:"name"`
	Params  json.RawMessage `json:"params,omitempty"`  // can contain expressions
	Version int             `json:"version,omitempty"` // 0 means the newest version at the start of the child run
}

// Loop repeats a call until an expression is true.
type Loop struct {
	Do    Call      `json:"do"`    // its expressions can use the last result and index
	Until string    `json:"until"` // expression that can use result and index
	Max   int       `json:"max"`   // maximum number of iterations
	Every *Duration `json:"every,omitempty"`
}
