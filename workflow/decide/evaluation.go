package decide

import (
	"context"
	"encoding/json"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// evaluation is the evaluation of one node, with the values that were read for
// it.
type evaluation struct {
	*Input
	ctx      context.Context
	programs *Programs
	values   *expr.Values
}

func (q *evaluation) open() {
	r := &q.Run
	q.values = &expr.Values{
		Params: r.Params,
		Run: expr.Run{ID: r.ID.String(), Workflow: r.Workflow, Type: r.Type, Version: uint64(r.Version), State: r.State.String(),
			LogicalDate: r.LogicalDate, DataIntervalStart: r.DataIntervalStart, DataIntervalEnd: r.DataIntervalEnd, Events: r.Events, Files: r.Files},
		Node: q.nodeOf, Result: q.resultOf, Artifact: q.artifactOf, Var: q.Lookup.Var, Latest: q.Lookup.Latest,
	}
}

// find returns the node with a name from a list. Every node that an expression
// uses is an upstream node; the compiler ensures this.
func (q *evaluation) find(name string, among []uint32) (uint32, bool, error) {
	for _, n := range among {
		if is, err := q.Lookup.Name(n); err != nil || is == name {
			return n, err == nil, err
		}
	}
	return workflow.NoNode, false, nil
}

func (q *evaluation) upstream(name string) (uint32, error) {
	n, ok, err := q.find(name, q.Graph.Ups(q.Node))
	if err == nil && !ok {
		err = fault("tasks."+name, "is not upstream of this step")
	}
	return n, err
}

func (q *evaluation) nodeOf(name string) (state string, reason []byte, err error) {
	n, err := q.upstream(name)
	if err != nil {
		return "", nil, err
	}
	s, e, err := q.Lookup.State(n)
	if err != nil || e == nil {
		return s.String(), nil, err
	}
	reason, err = json.Marshal(e)
	return s.String(), reason, err
}

func (q *evaluation) resultOf(name string) ([]byte, error) {
	n, err := q.upstream(name)
	if err != nil {
		return nil, err
	}
	return q.Lookup.Result(n)
}

// holds evaluates a condition.
func (q *evaluation) holds(field, text string) (bool, error) {
	e, err := q.programs.condition(text, expr.Scope{Field: field})
	if err != nil {
		return false, err
	}
	return e.EvalBool(q.ctx, q.values)
}

// eval evaluates an expression.
func (q *evaluation) eval(field, text string) ([]byte, error) {
	e, err := q.programs.expression(text, expr.Scope{Field: field})
	if err != nil {
		return nil, err
	}
	return e.Eval(q.ctx, q.values)
}

// render evaluates a template. It returns nil for nil.
func (q *evaluation) render(field string, text []byte) ([]byte, error) {
	return q.renderWith(expr.Scope{Field: field}, text, q.values)
}

func (q *evaluation) renderWith(s expr.Scope, text []byte, v *expr.Values) ([]byte, error) {
	if text == nil {
		return nil, nil
	}
	t, err := q.programs.template(text, s)
	if err != nil {
		return nil, err
	}
	return t.Eval(q.ctx, v)
}

// nothing reports whether a short circuit or a sensor treats a value as empty.
// As in Python, these are null, false, 0, "", and empty lists and objects.
func nothing(r workflow.Result) (bool, error) {
	if r.Blob != "" || r.TooLarge {
		return false, nil
	}
	if len(r.JSON) == 0 {
		return true, nil
	}
	var v any
	if err := json.Unmarshal(r.JSON, &v); err != nil {
		return false, err
	}
	switch v := v.(type) {
	case nil:
		return true, nil
	case bool:
		return !v, nil
	case float64:
		return v == 0, nil
	case string:
		return v == "", nil
	case []any:
		return len(v) == 0, nil
	case map[string]any:
		return len(v) == 0, nil
	}
	return false, nil
}

// failedRun returns the decision for a node whose child run did not succeed.
// what describes the run in the error message.
func failedRun(c *Child, what string) *Decision {
	e := &queue.Error{Type: queue.ErrDependency, Message: "run " + c.ID.String() + ", " + what + ", "}
	switch c.State {
	case 0:
		e.Message += "is no longer stored"
	case workflow.Cancelled:
		e.Message += "was cancelled"
	default:
		e.Message += "has failed"
	}
	if c.Error != nil {
		e.Message += ": " + c.Error.Type
		if c.Error.Message != "" {
			e.Message += ": " + c.Error.Message
		}
		e.ExitCode, e.Trace, e.Value = c.Error.ExitCode, c.Error.Trace, c.Error.Value
	}
	return &Decision{Outcome: &queue.Outcome{Error: e}}
}

// Node decides about a node. If the definition or its values contain an error,
// the node fails. Node itself returns an error only for problems that do not
// concern the node.
func Node(ctx context.Context, question *Input, p *Programs) (*Decision, error) {
	q := &evaluation{Input: question, ctx: ctx, programs: p}
	q.open()
	a, err := q.decide()
	if err != nil {
		return faulty(err)
	}
	return a, nil
}

func (q *evaluation) decide() (*Decision, error) {
	if q.ResultReady && !q.rested() {
		return q.evaluateResult()
	}
	for _, c := range [...]struct{ condition, reason string }{
		{q.Rules.Approved, "the approval was rejected"}, {q.Rules.When, "when: " + q.Rules.When + " is false"},
	} {
		if c.condition == "" || q.State != nil {
			continue
		}
		if runs, err := q.holds("when", c.condition); err != nil {
			return nil, err
		} else if !runs {
			return skipped(c.reason), nil
		}
	}
	switch r := &q.Rules; {
	case r.Branch != nil && r.Branch.Choose != "":
		chosen, err := q.eval("branch.choose", r.Branch.Choose)
		if err != nil {
			return nil, err
		}
		return q.choose(ended(chosen))
	case r.Map != nil:
		return q.mapped(r.Map)
	case r.Loop != nil:
		return q.loop(r.Loop)
	case r.Poll != nil:
		return q.poll(r.Poll)
	case r.Wait != nil:
		return q.wait(r.Wait)
	case r.Answer != nil:
		return q.awaitAnswer(r.Answer)
	case r.Workflow != nil:
		return q.workflow(r.Workflow)
	}
	return q.begin()
}

// evaluateResult evaluates the result of the node's own task.
func (q *evaluation) evaluateResult() (*Decision, error) {
	switch r := &q.Rules; {
	case r.Branch != nil:
		return q.choose(same(q.Result))
	case r.Poll != nil:
		none, err := nothing(q.Result)
		if err != nil || !none {
			return same(q.Result), err
		}
		return q.again(r.Poll), nil
	}
	return same(q.Result), nil
}
