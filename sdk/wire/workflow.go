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
	Tags        []string `json:"tags,omitempty"`
	// Params is the JSON Schema of a run's parameters. Its defaults fill in
	// missing ones.
	Params json.RawMessage `json:"params,omitempty"`
	// Schedule starts runs automatically. It is the definition of a schedule
	// without what it runs.
	Schedule *ScheduleDefinition `json:"schedule,omitempty"`

	MaxActiveRuns      int `json:"max_active_runs,omitempty"`      // further runs are queued; the default is no limit
	MaxActiveTasks     int `json:"max_active_tasks,omitempty"`     // concurrent tasks of one run; the default is no limit
	PauseAfterFailures int `json:"pause_after_failures,omitempty"` // number of consecutive failed runs after which the workflow is paused; the default is never

	Timeout  *Duration `json:"timeout,omitempty"`  // a run that takes longer fails
	Deadline *Duration `json:"deadline,omitempty"` // a run that takes longer calls on_deadline and continues
	RunTTL   *Duration `json:"run_ttl,omitempty"`  // time for which finished runs are kept; the default is 30d

	// These tasks are called when a run has ended with success or failure, or
	// misses its deadline.
	OnSuccess  []Call `json:"on_success,omitempty"`
	OnFailure  []Call `json:"on_failure,omitempty"`
	OnDeadline []Call `json:"on_deadline,omitempty"`

	RunState     string `json:"run_state,omitempty"`     // "leaves" or "any_failed": which failed steps make the run fail
	FailFast     bool   `json:"fail_fast,omitempty"`     // the first failure ends the run
	ShareFiles   bool   `json:"share_files,omitempty"`   // each step sees the files that earlier ones of its run have written
	PriorityRule string `json:"priority_rule,omitempty"` // "absolute", "downstream" or "upstream"

	Defaults *WorkflowGroup           `json:"defaults,omitempty"` // options for all steps
	Groups   map[string]WorkflowGroup `json:"groups,omitempty"`   // groups by path, such as "load.eu"
	Tasks    WorkflowNodes            `json:"tasks"`
}

// WorkflowGroup sets options for the steps of a group and its nested groups,
// unless they set them themselves.
type WorkflowGroup struct {
	Description       string   `json:"description,omitempty"`
	After             []string `json:"after,omitempty"` // steps and groups that all its steps wait for
	TriggerRule       string   `json:"trigger_rule,omitempty"`
	DependsOnPast     bool     `json:"depends_on_past,omitempty"`
	WaitForDownstream bool     `json:"wait_for_downstream,omitempty"`
	WaitForPast       bool     `json:"wait_for_past,omitempty"`
	Call                       // only options, no task and no arguments
}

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

// UnmarshalJSON decodes a definition as strictly as a call.
func (d *WorkflowDefinition) UnmarshalJSON(b []byte) error {
	return DecodeWorkflow(bytes.Clone(b), d)
}

// DecodeWorkflow works like UnmarshalJSON without copying: raw values in calls
// alias b.
func DecodeWorkflow(b []byte, d *WorkflowDefinition) error {
	s := scanner{b: b}
	if err := s.utf8(); err != nil {
		return err
	}
	*d = WorkflowDefinition{}
	if err := s.workflow(d); err != nil {
		return err
	}
	return s.end()
}

var workflowFields = []string{"tasks", "name", "description", "tags", "params", "schedule", "max_active_runs", "max_active_tasks",
	"pause_after_failures", "timeout", "deadline", "run_ttl", "on_success", "on_failure", "on_deadline", "run_state", "fail_fast", "priority_rule",
	"share_files", "defaults", "groups"}

// Limits of a definition.
const (
	maxTags      = 64
	maxRuns      = 1_000_000
	maxCallbacks = 100
	maxGroups    = 1000
	maxAfter     = 100_000
)

func (s *scanner) workflow(d *WorkflowDefinition) error {
	seen, err := s.record(`a workflow such as {"tasks": {"load": {"task": "MODULE.TASK"}}}`, workflowFields, nil, func(name string) error {
		return s.workflowField(d, name)
	})
	if err == nil && seen&1 == 0 {
		err = &FieldError{Field: "tasks", Reason: `required: set at least one step, such as {"load": {"task": "MODULE.TASK"}}`}
	}
	return err
}

func (s *scanner) workflowField(d *WorkflowDefinition, name string) (err error) {
	switch name {
	case "tasks":
		d.Tasks, err = s.nodes()
	case "name":
		d.Name, err = s.string()
	case "description":
		d.Description, err = s.string()
	case "tags":
		d.Tags, err = s.strings(maxTags)
	case "params":
		d.Params, err = s.object(1)
	case "schedule":
		d.Schedule, err = s.timing()
	case "max_active_runs":
		d.MaxActiveRuns, err = s.int(1, maxRuns)
	case "max_active_tasks":
		d.MaxActiveTasks, err = s.int(1, maxRuns)
	case "pause_after_failures":
		d.PauseAfterFailures, err = s.int(1, maxRuns)
	case "timeout":
		d.Timeout, err = some(s.duration())
	case "deadline":
		d.Deadline, err = some(s.duration())
	case "run_ttl":
		d.RunTTL, err = some(s.duration())
	default:
		return s.workflowPolicy(d, name)
	}
	return err
}

func (s *scanner) workflowPolicy(d *WorkflowDefinition, name string) (err error) {
	switch name {
	case "on_success":
		d.OnSuccess, err = s.calls()
	case "on_failure":
		d.OnFailure, err = s.calls()
	case "on_deadline":
		d.OnDeadline, err = s.calls()
	case "run_state":
		d.RunState, err = s.choice("leaves", "any_failed")
	case "fail_fast":
		d.FailFast, err = s.bool()
	case "share_files":
		d.ShareFiles, err = s.bool()
	case "priority_rule":
		d.PriorityRule, err = s.choice("absolute", "downstream", "upstream")
	case "defaults":
		d.Defaults = &WorkflowGroup{}
		err = s.group(d.Defaults)
	case "groups":
		d.Groups, err = s.groups()
	}
	return err
}

// timing decodes the schedule of a workflow. A string is a cron expression.
func (s *scanner) timing() (*ScheduleDefinition, error) {
	d := &ScheduleDefinition{}
	if s.peek() == '"' {
		cron, err := s.string()
		d.Cron = cron
		return d, err
	}
	return d, s.schedule(d, true)
}

// calls decodes a call or a list of calls.
func (s *scanner) calls() ([]Call, error) {
	if s.peek() != '[' {
		list := make([]Call, 1)
		return list, s.call(&list[0], 1)
	}
	return listOf(s, maxCallbacks, func(c *Call) error { return s.call(c, 2) })
}

var groupFields = []string{"description", "after", "trigger_rule", "depends_on_past", "wait_for_downstream", "wait_for_past"}

// group decodes the options that the steps of a group share.
func (s *scanner) group(g *WorkflowGroup) error {
	seen, err := s.record(`defaults such as {"retry": {"max": 3}}`, groupFields, &g.Call, func(name string) error { return s.groupField(g, name) })
	if err != nil {
		return err
	}
	for _, f := range ownFields {
		if seen&(1<<placeOf([]byte(f))) != 0 {
			return &FieldError{Field: f, Reason: "has no default: set it in each step"}
		}
	}
	return nil
}

// ownFields lists the fields of a call that a group cannot set.
var ownFields = []string{"task", "args", "kwargs", "input", "eta", "countdown", "idempotency_key", "unique_key", "version", "immutable", "headers",
	"debounce", "throttle", "shadow"}

func (s *scanner) groupField(g *WorkflowGroup, name string) (err error) {
	switch name {
	case "description":
		g.Description, err = s.string()
	case "after":
		g.After, err = s.names()
	case "trigger_rule":
		g.TriggerRule, err = s.string()
	case "depends_on_past":
		g.DependsOnPast, err = s.bool()
	case "wait_for_downstream":
		g.WaitForDownstream, err = s.bool()
	case "wait_for_past":
		g.WaitForPast, err = s.bool()
	}
	return err
}

// names decodes a string or a list of strings.
func (s *scanner) names() ([]string, error) {
	if s.peek() == '"' {
		v, err := s.string()
		return []string{v}, err
	}
	return s.strings(maxAfter)
}

func (s *scanner) groups() (map[string]WorkflowGroup, error) {
	groups := map[string]WorkflowGroup{}
	return groups, s.each(`groups such as {"load": {"retry": {"max": 3}}}`, func(name string) error {
		if _, twice := groups[name]; twice {
			return reason("is set twice")
		}
		if len(groups) == maxGroups {
			return reason("is more than the limit of %d groups in a workflow", maxGroups)
		}
		var g WorkflowGroup
		err := s.group(&g)
		groups[name] = g
		return err
	})
}
