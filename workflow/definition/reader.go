package definition

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// reader compiles the fields of one node.
type reader struct {
	c    *compiler
	n    *wire.WorkflowNode
	s    *Node
	refs *[]string // nodes in its expressions
}

func (r *reader) rules() *dag.NodeLogic {
	if r.s.Rules == nil {
		r.s.Rules = &dag.NodeLogic{}
	}
	return r.s.Rules
}

// refer records the nodes in an expression.
func (r *reader) refer(to *reference, err error) (*reference, error) {
	if err != nil {
		return nil, err
	}
	for _, n := range to.nodes {
		if !slices.Contains(*r.refs, n) {
			*r.refs = append(*r.refs, n)
		}
	}
	return to, nil
}

func (r *reader) bare(field, text string) error {
	_, err := r.refer(r.c.bare(text, r.c.scope(field), false))
	return err
}

func (r *reader) template(field string, value json.RawMessage) (*reference, error) {
	return r.refer(r.c.template(value, r.c.scope(field)))
}

// trigger reads the fields that decide when the node starts.
func (r *reader) trigger() error {
	n, s := r.n, r.s
	rule, past, downstream, waits := n.TriggerRule, n.DependsOnPast, n.WaitForDownstream, n.WaitForPast
	allowFailure := n.AllowFailure
	for _, g := range r.c.inheritedDefaults(n.Group) {
		rule = cmp.Or(rule, g.TriggerRule)
		past = cmp.Or(past, g.DependsOnPast)
		downstream = cmp.Or(downstream, g.WaitForDownstream)
		waits = cmp.Or(waits, g.WaitForPast)
		allowFailure = cmp.Or(allowFailure, g.AllowFailure)
	}
	s.AllowFailure = isTrue(allowFailure)
	var err error
	switch {
	case s.Teardown && n.TriggerRule != "" && n.TriggerRule != workflow.SetupSuccess.String():
		return wrong("trigger_rule", "is not allowed for a teardown, because it always runs if one of its setups has succeeded")
	case s.Teardown:
		s.Rule = workflow.SetupSuccess
	default:
		if s.Rule, err = ruleOf(rule); err != nil {
			return err
		}
	}
	switch {
	case isTrue(downstream):
		s.Past = workflow.PastDownstream
	case isTrue(past) || isTrue(waits):
		s.Past = workflow.PastSame
	}
	if isTrue(waits) {
		s.Past |= workflow.PastWaits
	}
	if n.Deadline != nil {
		s.Deadline = int64(*n.Deadline)
	}
	if condition := r.c.approved[n.Name]; condition != "" {
		r.rules().Approved = condition
	}
	if n.When != "" {
		r.rules().When = n.When
		_, err = r.refer(r.c.bare(n.When, r.c.scope("when"), true))
	}
	return err
}

// isTrue reports whether an option is set and true.
func isTrue(option *bool) bool { return option != nil && *option }

// own makes the call of a kind's field the call of the node. The options of the
// node apply to it, too.
func (r *reader) own(c *wire.Call, field string) {
	call := *c
	r.s.Field = field
	if call.Args == nil && call.Kwargs == nil && call.Input == nil {
		call.Args = r.n.Args
		call.Kwargs = r.n.Kwargs
		call.Input = r.n.Input
		call.Headers = r.n.Headers
	}
	r.fill(&call)
	r.s.Call = call
}

// fill adds the options of the node and of its groups to a call.
func (r *reader) fill(c *wire.Call) {
	c.Fill(&r.n.Call)
	if c.Files == nil {
		c.Files = r.n.Files
	}
	link(c, &r.n.Call)
	for _, g := range r.c.inheritedDefaults(r.n.Group) {
		c.Fill(&g.Call)
		link(c, &g.Call)
	}
}

// link copies the callbacks of another call if c has none.
func link(c, of *wire.Call) {
	if c.Link == nil {
		c.Link = of.Link
	}
	if c.LinkError == nil {
		c.LinkError = of.LinkError
	}
}

// builtin makes the node a built-in task, which needs no sandbox. Only some
// options apply to it.
func (r *reader) builtin(kind string) error {
	n := &r.n.Call
	for _, f := range [...]struct {
		name  string
		given bool
	}{{"args", n.Args != nil}, {"kwargs", n.Kwargs != nil}, {"input", n.Input != nil}, {"files", n.Files != nil && r.s.Repeats == nil}} {
		if f.given {
			return wrong(f.name, "is not allowed here, because this step calls no task; "+kind+" has its own fields")
		}
	}
	all := wire.Call{}
	r.fill(&all)
	r.s.Builtin = true
	r.s.Call = wire.Call{Task: queue.Builtin + "." + kind, Queue: all.Queue, Priority: all.Priority, ResultTTL: all.ResultTTL, Labels: all.Labels,
		Shadow: n.Shadow, Link: all.Link, LinkError: all.LinkError}
	return nil
}

// arguments reads the arguments of the node's task. They are constant, contain
// expressions, or are the result of another node. The last case needs no
// decision.
func (r *reader) arguments() error {
	c, s := &r.s.Call, r.s
	if s.Builtin {
		return nil
	}
	var late dag.Arguments
	if err := r.programOptions(&late); err != nil {
		return err
	}
	for _, x := range [...]struct {
		field string
		value *json.RawMessage
		late  *json.RawMessage
	}{{"input", &c.Input, &late.Input}, {"args", &c.Args, &late.Args}, {"kwargs", &c.Kwargs, &late.Kwargs}} {
		if *x.value == nil {
			continue
		}
		t, err := r.template(x.field, *x.value)
		if err != nil {
			return err
		}
		if t.plain != nil {
			*x.value = t.plain
			continue
		}
		if from, mode := r.passed(x.field, *x.value, t); from != "" && !r.before() && s.Rule == workflow.AllSuccess {
			*x.value, s.Rendered, s.InputMode = nil, true, mode
			r.c.given[r.n.Name] = from
			return nil
		}
		*x.late, *x.value = *x.value, nil
		s.Rendered, r.rules().Call = true, &late
	}
	return nil
}

// passed returns the node whose unchanged result is the input or the only
// positional argument of this node, or "".
func (r *reader) passed(field string, value json.RawMessage, t *reference) (from string, mode workflow.InputMode) {
	switch {
	case field == "input":
		return t.whole, workflow.InputWhole
	case field == "args" && r.s.Call.Kwargs == nil:
		var args []json.RawMessage
		if err := json.Unmarshal(value, &args); err != nil || len(args) != 1 {
			return "", 0
		}
		if only, err := r.c.template(args[0], r.c.scope("args")); err == nil {
			return only.whole, workflow.InputFirstArg
		}
	}
	return "", 0
}

// before reports whether the leader must decide before the node's task starts.
// A decision about its result comes later.
func (r *reader) before() bool {
	x := r.s.Rules
	if x == nil {
		return false
	}
	hasCondition := x.When != "" || x.Approved != ""
	return r.s.Builtin || hasCondition || x.Call != nil || x.Summary
}

// maxAssets limits the assets that a node produces, and those that it reads.
const maxAssets = 100

// assets reads the assets that the node produces. Those that it reads are only
// shown to people.
func (r *reader) assets() error {
	for _, x := range [...]struct {
		field string
		names []string
	}{{"outlets", r.n.Outlets}, {"inlets", r.n.Inlets}} {
		if len(x.names) > maxAssets {
			return wrong(x.field, fmt.Sprintf("has more than %d assets", maxAssets))
		}
		for i, name := range x.names {
			if err := AssetName(name); err != nil {
				return wire.InField(fmt.Sprintf("%s[%d]", x.field, i), err)
			}
			if slices.Contains(x.names[:i], name) {
				return wrong(fmt.Sprintf("%s[%d]", x.field, i), "is used twice")
			}
		}
	}
	r.s.Outlets = r.n.Outlets
	return nil
}

// AssetName returns an error if s is not a valid name of an asset.
func AssetName(s string) error {
	if IsSignal(s) && s[0] != '-' && s[0] != '.' && s[0] != ':' {
		return nil
	}
	return wrong("", fmt.Sprintf("%.40q is not a valid asset name: use up to 128 of A-Z, a-z, 0-9, _, -, . and :, starting with a letter, a digit or _", s))
}
