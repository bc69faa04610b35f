package wire

import "encoding/json"

// WorkflowNode is a step of a workflow: a call or one of the other kinds, and
// the conditions for running it. Every kind can have the options of a call.
type WorkflowNode struct {
	Name string `json:"-"`
	Call

	// One of these fields replaces the task.
	Map          *DynamicMap    `json:"map,omitempty" wire:"alternative"`
	Branch       *Branch        `json:"branch,omitempty" wire:"alternative"`
	ShortCircuit *ShortCircuit  `json:"short_circuit,omitempty" wire:"alternative"`
	Sensor       *Sensor        `json:"sensor,omitempty" wire:"alternative"`
	Wait         *Wait          `json:"wait,omitempty" wire:"alternative"`
	Approve      *Approval      `json:"approve,omitempty" wire:"alternative"`
	Signal       *Signal        `json:"signal,omitempty" wire:"alternative"`
	Workflow     *ChildWorkflow `json:"workflow,omitempty" wire:"alternative"`
	Loop         *Loop          `json:"loop,omitempty" wire:"alternative"`

	Description string   `json:"description,omitempty"`
	After       []string `json:"after,omitempty" as:"one-or-many" max:"100000"` // steps and groups that it waits for
	// When is an expression that is evaluated after TriggerRule allows the step
	// to run. If it is false, the step is skipped.
	When        string   `json:"when,omitempty" as:"expression"`
	TriggerRule string   `json:"trigger_rule,omitempty"` // one of Airflow's names; the default is "all_success"
	Group       string   `json:"group,omitempty"`        // path such as "load.eu"
	Setup       bool     `json:"setup,omitempty"`
	TeardownOf  []string `json:"teardown_of,omitempty" as:"one-or-many" max:"100000"` // names of the setup steps

	// AllowFailure declares that the workflow handles a failure of this step, so
	// that it does not fail the run. Downstream steps still see the step as
	// failed, and need a trigger rule such as "all_done" or "one_failed" to run.
	AllowFailure *bool `json:"allow_failure,omitempty"`

	// DependsOnPast delays the step until it has succeeded or was skipped in
	// the previous run. WaitForDownstream also waits for its direct downstream
	// steps there. If one of them has failed, the step ends as upstream_failed.
	// With WaitForPast, it waits instead until somebody clears or marks the failed
	// one.
	DependsOnPast     *bool `json:"depends_on_past,omitempty"`
	WaitForDownstream *bool `json:"wait_for_downstream,omitempty"`
	WaitForPast       *bool `json:"wait_for_past,omitempty"`

	// Deadline is counted from the start of the run. A step that misses it
	// causes the event task.late and continues.
	Deadline *Duration `json:"deadline,omitempty"`

	Outlets []string `json:"outlets,omitempty" as:"one-or-many" max:"100000"` // assets that it produces: its success sends an event for each
	Inlets  []string `json:"inlets,omitempty" as:"one-or-many" max:"100000"`  // assets that it reads; for information only
}

func (*WorkflowNode) example() string {
	return `a step such as {"task": "MODULE.TASK", "after": ["load"]}`
}

// UnmarshalJSON decodes a step as strictly as [Decode]. The step keeps its name.
func (n *WorkflowNode) UnmarshalJSON(b []byte) error {
	*n = WorkflowNode{Name: n.Name}
	return Decode(b, n)
}

func (n *WorkflowNode) validate() error {
	switch kinds := alternatives(n); {
	case len(kinds) == 0 && n.Task == "":
		return &FieldError{Field: "task", Reason: `required: set a task as "MODULE.TASK", or instead one of ` + listAlternatives(n)}
	case len(kinds) > 0 && n.Task != "":
		return conflict(kinds[0], "task")
	case len(kinds) > 1:
		return conflict(kinds[1], kinds[0])
	}
	return nil
}

// callOrAlternative validates a struct that must have either its embedded call or one of its alternatives.
func callOrAlternative(x exemplified, call *Call) error {
	switch set := alternatives(x); {
	case call == nil && len(set) == 0:
		return reason("must be %s", x.example())
	case call == nil:
		return exactlyOne(x)
	case len(set) > 0:
		return &FieldError{Field: set[0], Reason: "cannot be used together with fields of a call: use " + x.example()}
	case call.Task == "":
		return &FieldError{Field: "task", Reason: "required: set " + x.example()}
	}
	return nil
}

// DynamicMap creates a task or a child run for each item of a list that is
// known only during the run.
type DynamicMap struct {
	// Over is a list, or an expression that returns one. In the modes product,
	// zip and concat, it is a list or an object of lists.
	Over        json.RawMessage `json:"over" wire:"required" as:"list-or-expression"`
	Do          MapBody         `json:"do" wire:"required"` // its expressions can use item and index
	Mode        string          `json:"mode,omitempty" enum:"expand,product,zip,concat" default:"expand"`
	MaxParallel int             `json:"max_parallel,omitempty" range:"1,1000000"` // maximum number of concurrent items; the default is no limit
	// SkipIfEmpty skips the step if Over is empty or null, as in Airflow. By
	// default, its result is then [].
	SkipIfEmpty bool `json:"skip_if_empty,omitempty"`
}

func (*DynamicMap) example() string { return `{"over": "${…}", "do": {"task": "MODULE.TASK"}}` }

// MapBody is what a map runs for each item: a call or a workflow.
type MapBody struct {
	*Call
	Workflow *ChildWorkflow `json:"workflow,omitempty" wire:"alternative"`
}

func (*MapBody) example() string {
	return `a call such as {"task": "MODULE.TASK"}, or {"workflow": {"name": "…"}}`
}

func (m *MapBody) validate() error { return callOrAlternative(m, m.Call) }

// UnmarshalJSON decodes a call or a workflow.
func (m *MapBody) UnmarshalJSON(b []byte) error { return unmarshal(b, m) }

// Branch skips the direct downstream steps that it does not choose. An
// expression chooses them, or the result of a call, whose fields are part of
// this object. The value is the name of a step, a list of names, or null.
type Branch struct {
	Choose string `json:"choose,omitempty" wire:"alternative" as:"expression"`
	*Call
}

func (*Branch) example() string {
	return `{"choose": "…"}, or a call such as {"task": "MODULE.TASK"}`
}

func (b *Branch) validate() error { return callOrAlternative(b, b.Call) }

// UnmarshalJSON decodes an expression or a call.
func (b *Branch) UnmarshalJSON(text []byte) error { return unmarshal(text, b) }

// ShortCircuit skips all downstream steps if a value is null, false, 0, "" or
// empty. The value comes from an expression, or from the result of a call,
// whose fields are part of this object.
type ShortCircuit struct {
	If string `json:"if,omitempty" wire:"alternative" as:"expression"`
	*Call
	// Latest continues only in the latest run of the workflow's schedule.
	Latest bool `json:"latest,omitempty" wire:"alternative"`
	// Direct skips only the direct downstream steps. The trigger rules of the
	// other steps apply as usual.
	Direct bool `json:"direct,omitempty"`
}

func (*ShortCircuit) example() string {
	return `{"if": "…"}, {"latest": true}, or a call such as {"task": "MODULE.TASK"}`
}

func (s *ShortCircuit) validate() error { return callOrAlternative(s, s.Call) }

// UnmarshalJSON decodes an expression or a call.
func (s *ShortCircuit) UnmarshalJSON(b []byte) error { return unmarshal(b, s) }

// Sensor waits for a condition without using a worker slot. Exactly one of
// Poll, Run and Asset is set.
type Sensor struct {
	Poll  *Call     `json:"poll,omitempty" wire:"alternative"`  // ends when a result is not null, false, 0, "" or empty
	Run   *OtherRun `json:"run,omitempty" wire:"alternative"`   // run of another workflow
	Asset string    `json:"asset,omitempty" wire:"alternative"` // asset whose next event ends the wait

	Every    *Duration `json:"every,omitempty"`     // polling interval; the default is 1m
	Timeout  *Duration `json:"timeout,omitempty"`   // counted from the first check; the default is no limit
	SoftFail bool      `json:"soft_fail,omitempty"` // a timeout skips the step instead of failing it
}

func (*Sensor) example() string {
	return `a sensor such as {"poll": {"task": "MODULE.TASK"}, "every": "1m"}`
}

func (s *Sensor) validate() error { return exactlyOne(s) }

// OtherRun selects the run of another workflow with the same logical date.
type OtherRun struct {
	Workflow string    `json:"workflow" wire:"required"`
	Node     string    `json:"node,omitempty"`            // wait only for this step
	Before   *Duration `json:"before,omitempty"`          // the logical date is this much earlier
	States   []string  `json:"states,omitempty" max:"64"` // the default is "success"
}

func (*OtherRun) example() string { return `{"workflow": "…"}` }

// Wait waits for a duration or until a time.
type Wait struct {
	For   *Duration `json:"for,omitempty" wire:"alternative"`
	Until string    `json:"until,omitempty" wire:"alternative"` // a time, or an expression that returns one
}

func (*Wait) example() string { return `{"for": "1h"} or {"until": "2027-01-31T09:00:00Z"}` }

func (w *Wait) validate() error { return exactlyOne(w) }

// Approval waits for a person's answer.
type Approval struct {
	Subject   string          `json:"subject,omitempty"`               // question to the person; can contain expressions
	Form      json.RawMessage `json:"form,omitempty" as:"object"`      // JSON Schema of the answer
	Default   json.RawMessage `json:"default,omitempty" as:"non-null"` // answer to use after a timeout
	Timeout   *Duration       `json:"timeout,omitempty"`
	Assignees []string        `json:"assignees,omitempty" max:"100"` // only these people, and tokens as token:NAME, can answer
	SoftFail  bool            `json:"soft_fail,omitempty"`
}

func (*Approval) example() string {
	return `an approval such as {"subject": "Publish?", "timeout": "24h"}`
}

// Signal waits for POST /v1/runs/{id}/signals/{name}.
type Signal struct {
	Name     string          `json:"name" wire:"required"`
	Default  json.RawMessage `json:"default,omitempty" as:"non-null"`
	Timeout  *Duration       `json:"timeout,omitempty"`
	SoftFail bool            `json:"soft_fail,omitempty"`
}

func (*Signal) example() string { return `{"name": "…"}` }

// ChildWorkflow runs another workflow.
type ChildWorkflow struct {
	Name    string          `json:"name" wire:"required,shorthand"`
	Params  json.RawMessage `json:"params,omitempty" as:"object-or-expression"` // can contain expressions
	Version int             `json:"version,omitempty" range:"1,2147483647"`     // 0 means the newest version at the start of the child run
}

func (*ChildWorkflow) example() string { return `{"name": "…", "params": {…}}` }

// Loop repeats a call until an expression is true.
type Loop struct {
	Do    Call      `json:"do" wire:"required"`                    // its expressions can use the last result and index
	Until string    `json:"until" wire:"required" as:"expression"` // expression that can use result and index
	Max   int       `json:"max" wire:"required" range:"1,1000000"` // maximum number of iterations
	Every *Duration `json:"every,omitempty"`
}

func (*Loop) example() string {
	return `{"do": {"task": "MODULE.TASK"}, "until": "result.done", "max": 100}`
}
