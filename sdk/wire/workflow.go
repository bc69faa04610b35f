package wire

import (
	"bytes"
	"encoding/json"
	"fmt"
)

// WorkflowDefinition is the body of PUT /v1/workflows/{name}. Only Tasks is
// required.
type WorkflowDefinition struct {
	Name        string   `json:"name,omitempty"` // if set, it must be the name in the path
	Description string   `json:"description,omitempty"`
	Tags        []string `json:"tags,omitempty" max:"64"`
	// Params is the JSON Schema of a run's parameters. Its defaults fill in
	// missing ones.
	Params json.RawMessage `json:"params,omitempty" as:"object"`
	// Schedule starts runs automatically. It is the definition of a schedule
	// without what it runs.
	Schedule *ScheduleDefinition `json:"schedule,omitempty" as:"workflow-schedule"`

	MaxActiveRuns  int `json:"max_active_runs,omitempty" range:"1,1000000"`  // further runs are queued; the default is no limit
	MaxActiveTasks int `json:"max_active_tasks,omitempty" range:"1,1000000"` // concurrent tasks of one run; the default is no limit
	// PauseAfterFailures is the number of consecutive failed runs after which the workflow is paused. The default is never.
	PauseAfterFailures int `json:"pause_after_failures,omitempty" range:"1,1000000"`

	Timeout  *Duration `json:"timeout,omitempty"`  // a run that takes longer fails
	Deadline *Duration `json:"deadline,omitempty"` // a run that takes longer calls on_deadline and continues
	RunTTL   *Duration `json:"run_ttl,omitempty"`  // time for which finished runs are kept; the default is 30d

	// These tasks are called when a run has ended with success or failure, or
	// misses its deadline.
	OnSuccess  []Call `json:"on_success,omitempty" as:"one-or-many" max:"100"`
	OnFailure  []Call `json:"on_failure,omitempty" as:"one-or-many" max:"100"`
	OnDeadline []Call `json:"on_deadline,omitempty" as:"one-or-many" max:"100"`

	// RunState selects which failed steps make the run fail. With "any_failed", all steps do, unless they have
	// allow_failure. With "leaves", only steps without downstream steps do, as in Airflow.
	RunState string `json:"run_state,omitempty" enum:"any_failed,leaves" default:"any_failed"`
	FailFast bool   `json:"fail_fast,omitempty"` // the first failure ends the run
	// ShareFiles lets each step see the files that earlier steps of its run have written.
	ShareFiles   bool   `json:"share_files,omitempty"`
	PriorityRule string `json:"priority_rule,omitempty" enum:"absolute,downstream,upstream" default:"absolute"`

	Defaults *WorkflowGroup           `json:"defaults,omitempty"`          // options for all steps
	Groups   map[string]WorkflowGroup `json:"groups,omitempty" max:"1000"` // groups by path, such as "load.eu"
	Tasks    WorkflowNodes            `json:"tasks" wire:"required"`
}

func (*WorkflowDefinition) example() string {
	return `a workflow such as {"tasks": {"load": {"task": "MODULE.TASK"}}}`
}

// UnmarshalJSON decodes a definition as strictly as [Decode].
func (w *WorkflowDefinition) UnmarshalJSON(b []byte) error { return unmarshal(b, w) }

// WorkflowGroup sets options for the steps of a group and its nested groups,
// unless they set them themselves.
type WorkflowGroup struct {
	Description       string   `json:"description,omitempty"`
	After             []string `json:"after,omitempty" as:"one-or-many" max:"100000"` // steps and groups that all its steps wait for
	TriggerRule       string   `json:"trigger_rule,omitempty"`
	AllowFailure      *bool    `json:"allow_failure,omitempty"`
	DependsOnPast     *bool    `json:"depends_on_past,omitempty"`
	WaitForDownstream *bool    `json:"wait_for_downstream,omitempty"`
	WaitForPast       *bool    `json:"wait_for_past,omitempty"`

	Call `scope:"group"`
}

func (*WorkflowGroup) example() string { return `defaults such as {"retry": {"max": 3}}` }

// UnmarshalJSON decodes the options of a group as strictly as [Decode].
func (g *WorkflowGroup) UnmarshalJSON(b []byte) error { return unmarshal(b, g) }

// WorkflowNodes lists the steps of a workflow. In JSON it is an object with the
// names as keys. Their order is kept.
type WorkflowNodes []WorkflowNode

// MaxWorkflowNodes is the maximum number of steps in a workflow.
const MaxWorkflowNodes = 20_000

// MarshalJSON encodes an object with the names as keys.
func (l WorkflowNodes) MarshalJSON() ([]byte, error) {
	b := []byte("{")
	for i := range l {
		if i > 0 {
			b = append(b, ',')
		}
		name, err := json.Marshal(l[i].Name)
		if err != nil {
			return nil, err
		}
		node, err := unescaped(&l[i])
		if err != nil {
			return nil, fmt.Errorf("step %s: %w", l[i].Name, err)
		}
		b = append(append(append(b, name...), ':'), bytes.TrimSpace(node)...)
	}
	return append(b, '}'), nil
}

// UnmarshalJSON decodes an object with the names of the steps as keys.
func (l *WorkflowNodes) UnmarshalJSON(b []byte) error { return unmarshal(b, l) }

func (l *WorkflowNodes) decode(d *decoder) error {
	names := map[string]bool{}
	return d.members(`an object of steps such as {"load": {"task": "MODULE.TASK"}}`, func(key []byte) error {
		name := string(key)
		if names[name] {
			return atKey(key, reason("is used twice: each step needs its own name"))
		}
		if len(*l) == MaxWorkflowNodes {
			const advice = "move some into other workflows, and run them with steps of kind workflow"
			return atKey(key, reason("is more than the limit of %d steps in a workflow: %s", MaxWorkflowNodes, advice))
		}
		names[name] = true
		*l = append(*l, WorkflowNode{Name: name})
		return atKey(key, d.value(&(*l)[len(*l)-1]))
	})
}
