package wire

import "bytes"

// WorkflowNode is a step of a workflow: a call or one of the other kinds, and
// the conditions for running it. Every kind can have the options of a call.
type WorkflowNode struct {
	Name string `json:"-"`
	Call

	// One of these fields replaces the task.
	Map          *DynamicMap    `json:"map,omitempty"`
	Branch       *Branch        `json:"branch,omitempty"`
	ShortCircuit *ShortCircuit  `json:"short_circuit,omitempty"`
	Sensor       *Sensor        `json:"sensor,omitempty"`
	Wait         *Wait          `json:"wait,omitempty"`
	Approve      *Approval      `json:"approve,omitempty"`
	Signal       *Signal        `json:"signal,omitempty"`
	Workflow     *ChildWorkflow `json:"workflow,omitempty"`
	Loop         *Loop          `json:"loop,omitempty"`

	Description string   `json:"description,omitempty"`
	After       []string `json:"after,omitempty"` // steps and groups that it waits for
	// When is an expression that is evaluated after TriggerRule allows the step
	// to run. If it is false, the step is skipped.
	When        string   `json:"when,omitempty"`
	TriggerRule string   `json:"trigger_rule,omitempty"` // one of Airflow's names; the default is "all_success"
	Group       string   `json:"group,omitempty"`        // path such as "load.eu"
	Setup       bool     `json:"setup,omitempty"`
	TeardownOf  []string `json:"teardown_of,omitempty"` // names of the setup steps

	// DependsOnPast delays the step until it has succeeded or was skipped in
	// the previous run. WaitForDownstream also waits for its direct downstream
	// steps there. If one of them has failed, the step ends as upstream_failed.
	// With WaitForPast, it waits instead until somebody clears or marks the failed
	// one.
	DependsOnPast     bool `json:"depends_on_past,omitempty"`
	WaitForDownstream bool `json:"wait_for_downstream,omitempty"`
	WaitForPast       bool `json:"wait_for_past,omitempty"`

	// Deadline is counted from the start of the run. A step that misses it
	// causes the event task.late and continues.
	Deadline *Duration `json:"deadline,omitempty"`

	Outlets []string `json:"outlets,omitempty"` // assets that it produces: its success sends an event for each
	Inlets  []string `json:"inlets,omitempty"`  // assets that it reads; for information only
}

// MarshalJSON omits the task if another kind replaces it.
func (n WorkflowNode) MarshalJSON() ([]byte, error) {
	type plain WorkflowNode
	return unescaped(struct {
		Task string `json:"task,omitempty"`
		plain
	}{n.Task, plain(n)})
}

// MarshalJSON omits the task, because a group has none.
func (g WorkflowGroup) MarshalJSON() ([]byte, error) {
	type plain WorkflowGroup
	return unescaped(struct {
		Task string `json:"task,omitempty"`
		plain
	}{"", plain(g)})
}

// UnmarshalJSON decodes a step as strictly as a call.
func (n *WorkflowNode) UnmarshalJSON(b []byte) error {
	*n = WorkflowNode{Name: n.Name}
	return alone(b, func(s *scanner) error { return s.node(n) })
}

// UnmarshalJSON decodes an object with the names of the steps as keys.
func (l *WorkflowNodes) UnmarshalJSON(b []byte) error {
	return alone(b, func(s *scanner) (err error) {
		*l, err = s.nodes()
		return err
	})
}

// UnmarshalJSON decodes the options of a group. Without it, the method of the
// embedded Call would apply.
func (g *WorkflowGroup) UnmarshalJSON(b []byte) error {
	*g = WorkflowGroup{}
	return alone(b, func(s *scanner) error { return s.group(g) })
}

// UnmarshalJSON decodes a call or a workflow.
func (x *MapBody) UnmarshalJSON(b []byte) error {
	*x = MapBody{}
	return alone(b, func(s *scanner) error { return s.mapBody(x) })
}

// UnmarshalJSON decodes an expression or a call.
func (x *Branch) UnmarshalJSON(b []byte) error {
	*x = Branch{}
	return alone(b, func(s *scanner) error { return s.branch(x) })
}

// UnmarshalJSON decodes an expression or a call.
func (x *ShortCircuit) UnmarshalJSON(b []byte) error {
	*x = ShortCircuit{}
	return alone(b, func(s *scanner) error { return s.shortCircuit(x) })
}

// alone decodes a complete value from a copy of b.
func alone(b []byte, read func(s *scanner) error) error {
	s := scanner{b: bytes.Clone(b)}
	if err := s.utf8(); err != nil {
		return err
	}
	if err := read(&s); err != nil {
		return err
	}
	return s.end()
}

// nodeKinds lists the kinds of steps that replace a task, with their decoders.
// The names are the JSON names of the fields of WorkflowNode.
var nodeKinds = []struct {
	name string
	read func(s *scanner, n *WorkflowNode) error
}{
	{"map", func(s *scanner, n *WorkflowNode) error { return created(&n.Map, s.dynamicMap) }},
	{"branch", func(s *scanner, n *WorkflowNode) error { return created(&n.Branch, s.branch) }},
	{"short_circuit", func(s *scanner, n *WorkflowNode) error { return created(&n.ShortCircuit, s.shortCircuit) }},
	{"sensor", func(s *scanner, n *WorkflowNode) error { return created(&n.Sensor, s.sensor) }},
	{"wait", func(s *scanner, n *WorkflowNode) error { return created(&n.Wait, s.wait) }},
	{"approve", func(s *scanner, n *WorkflowNode) error { return created(&n.Approve, s.approval) }},
	{"signal", func(s *scanner, n *WorkflowNode) error { return created(&n.Signal, s.signal) }},
	{"workflow", func(s *scanner, n *WorkflowNode) error { return created(&n.Workflow, s.childWorkflow) }},
	{"loop", func(s *scanner, n *WorkflowNode) error { return created(&n.Loop, s.loop) }},
}

// created sets a field to a new value and decodes it.
func created[T any](field **T, read func(*T) error) error {
	*field = new(T)
	return read(*field)
}

func kindNames() []string {
	names := make([]string, len(nodeKinds))
	for i, kind := range nodeKinds {
		names[i] = kind.name
	}
	return names
}

var nodeFields = append(kindNames(), "description", "after", "when", "trigger_rule", "group", "setup", "teardown_of",
	"depends_on_past", "wait_for_downstream", "wait_for_past", "deadline", "outlets", "inlets")

func (s *scanner) nodes() (WorkflowNodes, error) {
	var list WorkflowNodes
	names := map[string]bool{}
	return list, s.each(`an object of steps such as {"load": {"task": "MODULE.TASK"}}`, func(name string) error {
		if names[name] {
			return reason("is used twice: each step needs its own name")
		}
		if names[name] = true; len(list) == MaxWorkflowNodes {
			return reason("is more than the limit of %d steps in a workflow: move some into other workflows, and run them with steps of kind workflow", MaxWorkflowNodes)
		}
		list = append(list, WorkflowNode{Name: name})
		return s.node(&list[len(list)-1])
	})
}

func (s *scanner) node(n *WorkflowNode) error {
	seen, err := s.record(`a step such as {"task": "MODULE.TASK", "after": ["load"]}`, nodeFields, &n.Call, func(name string) error {
		return s.nodeField(n, name)
	})
	if err != nil {
		return err
	}
	var kinds []string
	if seen&1 != 0 {
		kinds = append(kinds, "task")
	}
	for i, kind := range nodeKinds {
		if seen&(1<<(kindPlace+i)) != 0 {
			kinds = append(kinds, kind.name)
		}
	}
	switch len(kinds) {
	case 0:
		return &FieldError{Field: "task", Reason: `required: set a task as "MODULE.TASK", or instead one of ` + list(kindNames())}
	case 1:
		return nil
	}
	return &FieldError{Field: kinds[1], Reason: "cannot be used together with " + kinds[0] + ": use only one of them"}
}

func (s *scanner) nodeField(n *WorkflowNode, name string) (err error) {
	switch name {
	case "description":
		n.Description, err = s.string()
	case "after":
		n.After, err = s.names()
	case "when":
		n.When, err = s.expression()
	case "trigger_rule":
		n.TriggerRule, err = s.string()
	case "group":
		n.Group, err = s.string()
	case "setup":
		n.Setup, err = s.bool()
	case "teardown_of":
		n.TeardownOf, err = s.names()
	case "depends_on_past":
		n.DependsOnPast, err = s.bool()
	case "wait_for_downstream":
		n.WaitForDownstream, err = s.bool()
	case "wait_for_past":
		n.WaitForPast, err = s.bool()
	case "deadline":
		n.Deadline, err = some(s.duration())
	case "outlets":
		n.Outlets, err = s.names()
	case "inlets":
		n.Inlets, err = s.names()
	default:
		for _, kind := range nodeKinds {
			if kind.name == name {
				return kind.read(s, n)
			}
		}
	}
	return err
}

// expression decodes an expression, which is a string, true or false.
func (s *scanner) expression() (string, error) {
	if c := s.peek(); c == 't' || c == 'f' {
		v, err := s.raw(0)
		return string(v), err
	}
	return s.string()
}
