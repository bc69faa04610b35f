package definition

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// compiler compiles one definition.
type compiler struct {
	ctx      context.Context
	d        *wire.WorkflowDefinition
	steps    []Node
	paths    []string          // of the groups, in order
	names    []string          // of the parameters; nil allows all names
	given    map[string]string // nodes whose input is the unchanged result of another node, with that node
	approved map[string]string // NodeLogic.Approved, by node
	known    map[string]*reference
	repeated int // bytes, see maxRepeated
}

// step compiles one node.
func (c *compiler) step(n *wire.WorkflowNode, s *Node, order *dag.Node) error {
	if !IsNode(n.Name) {
		return wrong("", "is not a valid step name: use up to 128 of A-Z, a-z, 0-9, _ and -, starting with a letter or _")
	}
	if n.Group != "" && !isGroup(n.Group) {
		return wrong("group", `is not a valid path of groups: use names with dots between them, such as "load.eu"`)
	}
	*order = dag.Node{Name: n.Name, After: n.After, Group: n.Group, Setup: n.Setup, Teardown: n.TeardownOf}
	s.Node = workflow.Node{Name: n.Name, From: workflow.NoNode, Setup: n.Setup, Teardown: len(n.TeardownOf) > 0}
	s.source = n
	r := &reader{c: c, n: n, s: s, refs: &order.Refs}
	for _, read := range [...]func() error{r.trigger, r.kind, r.arguments, r.assets} {
		if err := read(); err != nil {
			return err
		}
	}
	order.Weight = queue.DefaultPriority
	if s.Call.Priority != nil {
		order.Weight = uint8(*s.Call.Priority)
	}
	if r.before() {
		s.Ask |= workflow.DecideBeforeTask
	}
	return nil
}

// IsNode reports whether s is a valid name of a node: [A-Za-z_][A-Za-z0-9_-]*.
func IsNode(s string) bool {
	return len(s) <= 128 && word(strings.ReplaceAll(s, "-", "_")) && s[0] != '-'
}

func isGroup(path string) bool {
	return !slices.ContainsFunc(strings.Split(path, "."), func(s string) bool { return !IsNode(s) })
}

func wrong(field, reason string) error { return &wire.FieldError{Field: field, Reason: reason} }

// groups checks all fields of the groups except their defaults.
func (c *compiler) groups() error {
	for path := range c.d.Groups { // order: sorted below
		c.paths = append(c.paths, path)
	}
	slices.Sort(c.paths)
	for _, path := range c.paths {
		if !isGroup(path) {
			return wrong("groups", strconv.Quote(path)+` is not a valid path of groups: use names with dots between them, such as "load.eu"`)
		}
		if !slices.ContainsFunc(c.d.Tasks, func(n wire.WorkflowNode) bool { return n.Group == path || strings.HasPrefix(n.Group, path+".") }) {
			return wrong("groups."+path, `has no steps. To add a step to the group, set its "group": "`+path+`"`)
		}
	}
	if d := c.d.Defaults; d != nil && len(d.After) > 0 {
		return wrong("defaults.after", "is only for steps and groups")
	}
	return nil
}

// params finds the names of the parameters if the schema allows no others.
func (c *compiler) params() {
	var schema struct {
		Properties map[string]json.RawMessage `json:"properties"`
		Additional json.RawMessage            `json:"additionalProperties"`
	}
	_ = json.Unmarshal(c.d.Params, &schema) // errors are reported when the schema is compiled
	if string(schema.Additional) != "false" {
		return
	}
	c.names = []string{}
	for name := range schema.Properties { // order: sorted below
		c.names = append(c.names, name)
	}
	slices.Sort(c.names)
}

// inheritedDefaults returns the defaults that apply to a node of this group,
// nearest group first.
func (c *compiler) inheritedDefaults(group string) (list []*wire.WorkflowGroup) {
	for path := group; path != ""; path = path[:max(strings.LastIndexByte(path, '.'), 0)] {
		if g, ok := c.d.Groups[path]; ok {
			list = append(list, &g)
		}
	}
	if c.d.Defaults != nil {
		list = append(list, c.d.Defaults)
	}
	return list
}

// ruleOf parses the name of a trigger rule. It accepts the old names that
// Airflow had for some rules.
func ruleOf(name string) (workflow.Rule, error) {
	switch name {
	case "dummy":
		name = "always"
	case "none_failed_or_skipped":
		name = "none_failed_min_one_success"
	}
	rule, ok := workflow.ParseRule(name)
	if !ok {
		var names []string
		for r := workflow.AllSuccess; r <= workflow.Always; r++ {
			names = append(names, r.String())
		}
		return rule, wrong("trigger_rule", fmt.Sprintf("%.40q is not a trigger rule: use one of %s", name, strings.Join(names, ", ")))
	}
	return rule, nil
}

// scope returns the scope for an expression in this field of a node.
func (c *compiler) scope(field string) expr.Scope { return expr.Scope{Field: field, Params: c.names} }

// callbacks appends the callbacks of the run after all other nodes. A callback
// without its own arguments receives a summary of the run.
func (c *compiler) callbacks(steps []Node) ([]Node, error) {
	at := make(map[string]uint32, len(steps))
	for i := range steps {
		at[steps[i].Name] = uint32(i)
	}
	for _, x := range [...]struct {
		field string
		calls []wire.Call
		rule  workflow.Rule
	}{{"on_success", c.d.OnSuccess, workflow.RunSucceeded}, {"on_failure", c.d.OnFailure, workflow.RunFailed},
		{"on_deadline", c.d.OnDeadline, workflow.DeadlineMissed}} {
		if x.rule == workflow.DeadlineMissed && len(x.calls) > 0 && c.d.Deadline == nil {
			return nil, wrong(x.field, "needs a deadline: set after how long a run is late")
		}
		for i := range x.calls {
			s, err := c.callback(&x.calls[i], at)
			if err != nil {
				return nil, wire.InField(x.field, wire.InField("["+strconv.Itoa(i)+"]", err))
			}
			s.Name, s.Rule = x.field+"-"+strconv.Itoa(i), x.rule
			if _, twice := at[s.Name]; twice {
				return nil, wrong("tasks."+s.Name, "is also the name of a callback of the run: choose another name")
			}
			steps = append(steps, s)
		}
	}
	return steps, nil
}

func (c *compiler) callback(call *wire.Call, at map[string]uint32) (Node, error) {
	s := Node{Node: workflow.Node{From: workflow.NoNode, Callback: true}, Rendered: true, Ask: workflow.DecideBeforeTask, Rules: &dag.NodeLogic{Summary: true}}
	if call.Link != nil || call.LinkError != nil {
		return s, wrong("link", "link and link_error are not allowed for callbacks of a run")
	}
	var refs []string
	r := &reader{c: c, n: &wire.WorkflowNode{Call: *call}, s: &s, refs: &refs}
	r.own(call, "")
	s.Call.Link, s.Call.LinkError = nil, nil
	if err := r.arguments(); err != nil {
		return s, err
	}
	for _, name := range refs {
		n, ok := at[name]
		if !ok {
			return s, wrong("", "there is no step "+strconv.Quote(name))
		}
		s.Ups = append(s.Ups, n)
	}
	slices.Sort(s.Ups)
	return s, nil
}
