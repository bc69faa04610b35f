package definition

import (
	"context"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// Node is a compiled node of the graph.
type Node struct {
	workflow.Node
	// Call is the call of the node's task. If the node needs no sandbox,
	// Builtin is set and the task is "windrow.KIND".
	Call    wire.Call
	Builtin bool
	// Rendered is set if some arguments are known only when the node starts.
	Rendered bool
	// Files has the files with a fixed digest that are not in Call, because the leader completes or repeats their call.
	Files    map[string]string
	Ask      workflow.DecisionPoint
	Past     workflow.PastDependency
	Deadline int64    // nanoseconds after the start of the run, 0 for none
	Outlets  []string // assets that the node produces
	Rules    *dag.NodeLogic
	Field    string // path of the call in the node, "" for the node itself
	// Repeats is the call that a map or a loop repeats. Its expressions are not
	// evaluated.
	Repeats *wire.Call
	// Child is the workflow that the node starts, once or for each item.
	Child *wire.ChildWorkflow

	source             *wire.WorkflowNode // nil for a callback
	succeedsIfRejected bool               // a rejection skips other approvals
}

// Compile returns the nodes of a definition in the order of their dependencies.
// If the definition is invalid, it returns a *wire.FieldError. The calls share
// memory with the definition.
func Compile(ctx context.Context, d *wire.WorkflowDefinition) ([]Node, error) {
	nodes, err := compile(ctx, d, nil)
	if approved := approvalConditions(nodes); err == nil && len(approved) > 0 { // they depend on the order of the nodes
		return compile(ctx, d, approved)
	}
	return nodes, err
}

func compile(ctx context.Context, d *wire.WorkflowDefinition, approved map[string]string) ([]Node, error) {
	c := &compiler{d: d, steps: make([]Node, len(d.Tasks)), known: map[string]*reference{}, given: map[string]string{}, approved: approved, ctx: ctx}
	if err := c.groups(); err != nil {
		return nil, err
	}
	c.params()
	order := dag.Definition{Nodes: make([]dag.Node, len(d.Tasks)), Priority: priorities[d.PriorityRule]}
	for i := range d.Tasks {
		if err := c.step(&d.Tasks[i], &c.steps[i], &order.Nodes[i]); err != nil {
			return nil, wire.InField("tasks", wire.InField(d.Tasks[i].Name, err))
		}
	}
	for _, path := range c.paths {
		order.Groups = append(order.Groups, dag.Group{Path: path, After: d.Groups[path].After})
	}
	placed, err := dag.Sort(&order)
	if err != nil {
		return nil, c.misplaced(err)
	}
	return c.callbacks(c.place(placed))
}

var priorities = map[string]dag.Priority{"downstream": dag.Downstream, "upstream": dag.Upstream}

// misplaced converts an error in the order of the nodes, and suggests a
// correction.
func (c *compiler) misplaced(err error) error {
	e, ok := errors.AsType[*dag.Error](err)
	if !ok {
		return err
	}
	field, reason := "tasks", e.Reason
	if e.Group {
		field = "groups"
	}
	if e.Unknown != "" {
		names := append([]string(nil), c.paths...)
		for i := range c.d.Tasks {
			names = append(names, c.d.Tasks[i].Name)
		}
		if near := wire.Nearest(e.Unknown, names); near != "" {
			reason += fmt.Sprintf("; did you mean %q?", near)
		}
	}
	at := field + "." + e.Name
	if e.Field != "" {
		at += "." + e.Field
	}
	return &wire.FieldError{Field: at, Reason: reason}
}

// place returns the nodes in order. It connects nodes whose input is the
// unchanged result of another node, which needs no decision.
func (c *compiler) place(placed []dag.SortedNode) []Node {
	at := make(map[string]uint32, len(placed))
	out := make([]Node, len(placed))
	for i, p := range placed {
		s := c.steps[p.Node]
		at[s.Name] = uint32(i)
		s.Ups, s.RequiredSetups = p.Ups, p.RequiredSetups
		if c.d.PriorityRule != "" {
			s.Call.Priority = new(int(p.Weight))
		}
		if from, ok := c.given[s.Name]; ok {
			s.From = at[from]
		}
		out[i] = s
	}
	return out
}
