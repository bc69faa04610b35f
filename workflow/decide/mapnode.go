package decide

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/expr"
)

const (
	// MaxItems is the limit of items in a map.
	MaxItems = 100_000
	// maxItemBytes is the limit in bytes for the arguments of all tasks of a map
	// together.
	maxItemBytes = 64 << 20
	// maxStarts is the limit of workflow runs that a map can start, because
	// one command contains all of them.
	maxStarts = workflow.MaxStarts
)

// mapped starts a run for all items, or ends the node with their results. After
// a clear it may start a run for some items only.
func (q *evaluation) mapped(m *dag.Map) (*Decision, error) {
	w := mapsWorkflow(m.Do)
	if q.State != nil {
		return q.collect(w != nil)
	}
	over, err := q.mapItems(m.Over)
	if err != nil {
		return nil, err
	}
	items, err := itemsOf(over, m.Mode)
	switch {
	case err != nil:
		return nil, err
	case len(items) == 0 && m.SkipIfEmpty:
		return skipped("map.over is empty"), nil
	case len(items) == 0:
		return ended([]byte("[]")), nil
	}
	if w != nil {
		return q.mapWorkflow(m, w, items)
	}
	s, err := q.spawn("map.do", m.Do, items, 0, expr.Scope{Mapped: true})
	if err != nil {
		return nil, err
	}
	s.MaxParallel = m.MaxParallel
	return q.startItems(&Decision{MapRun: s}, &s.Items)
}

// mapItems returns the value over which a map iterates. An unchanged result of
// another node may exceed the size limit for expressions.
func (q *evaluation) mapItems(text []byte) ([]byte, error) {
	s := expr.Scope{Field: "map.over"}
	t, err := q.programs.template(text, s)
	if err != nil {
		return nil, err
	}
	name, path, ok := t.Part()
	if !ok {
		return t.Eval(q.ctx, q.values)
	}
	n, err := q.upstream(name)
	if err != nil {
		return nil, err
	}
	if len(path) > 0 {
		return q.overPart(t, n, path)
	}
	list, err := q.Lookup.FullResult(n)
	if err == nil && len(list) == 0 {
		list = []byte("null")
	}
	return list, err
}

// overPart returns a part of another node's result. If the result is too large
// for expressions, overPart follows the path itself.
func (q *evaluation) overPart(t *expr.Template, node uint32, path []string) ([]byte, error) {
	list, fault := t.Eval(q.ctx, q.values)
	if _, ok := errors.AsType[*expr.Fault](fault); !ok {
		return list, fault
	}
	list, err := q.Lookup.FullResult(node)
	if err != nil {
		return nil, err
	}
	for _, name := range path {
		var object map[string]json.RawMessage
		if json.Unmarshal(list, &object) != nil || object[name] == nil {
			return nil, fault
		}
		list = object[name]
	}
	return list, nil
}

// mapsWorkflow returns the workflow that a map runs for each item, or nil if it
// runs a task.
func mapsWorkflow(do json.RawMessage) *dag.Workflow {
	var body struct{ Workflow *dag.Workflow }
	if json.Unmarshal(do, &body) != nil {
		return nil
	}
	return body.Workflow
}

func (q *evaluation) mapWorkflow(m *dag.Map, w *dag.Workflow, items []json.RawMessage) (*Decision, error) {
	if len(items) > maxStarts {
		return nil, fault("map.over",
			fmt.Sprintf("has %d items; the limit is %d if each starts a workflow. Map over pages of them, or use a task", len(items), maxStarts))
	}
	s := &WorkflowRuns{Workflow: w.Name, Version: w.Version, MaxParallel: m.MaxParallel}
	size := 0
	for i, item := range items {
		params := item
		if w.Params != nil {
			made, err := q.renderWith(expr.Scope{Field: "map.do.workflow.params", Mapped: true}, w.Params, q.values.At(item, i))
			if err != nil {
				return nil, err
			}
			params = made
		}
		if params[0] != '{' {
			return nil, fault("map.do.workflow.params", "the result is "+clip(params)+"; it must be an object")
		}
		size += len(params)
		if size > maxItemBytes {
			return nil, tooLarge("map.do.workflow.params", "parameters of the items")
		}
		s.Params = append(s.Params, params)
	}
	return q.startItems(&Decision{WorkflowRuns: s}, &s.Params)
}

// spawn renders the arguments of a call for each item. The first item has the
// index from. If the call has no arguments, its input is the item.
func (q *evaluation) spawn(field string, do json.RawMessage, items []json.RawMessage, from int, s expr.Scope) (*MapRun, error) {
	var call map[string]json.RawMessage
	if err := json.Unmarshal(do, &call); err != nil {
		return nil, fault(field, "is not a valid call: "+err.Error())
	}
	of := dag.Arguments{Input: call["input"], Args: call["args"], Kwargs: call["kwargs"]}
	delete(call, "input")
	delete(call, "args")
	delete(call, "kwargs")
	computesOptions := false
	takeTemplate := func(option string) json.RawMessage {
		value := call[option]
		if !bytes.Contains(value, []byte("${")) {
			return nil
		}
		computesOptions = true
		delete(call, option)
		return value
	}
	of.Argv = takeTemplate("argv")
	of.Files = takeTemplate("files")
	of.Outputs = takeTemplate("outputs")
	of.Env = takeTemplate("env")
	rest, err := json.Marshal(call)
	if err != nil {
		return nil, err
	}
	out := &MapRun{Call: rest, Items: make([]json.RawMessage, len(items))}
	plain := of.Input == nil && of.Args == nil && of.Kwargs == nil
	namesStdin := declaresStdin(of.Files)
	size := 0
	for i, item := range items {
		made := dag.Arguments{Input: item}
		if !plain || computesOptions {
			if made, err = q.arguments(field+".", &of, q.values.At(item, from+i), s); err != nil {
				return nil, err
			}
		}
		if plain {
			made.Input = item
		}
		if !plain || !namesStdin {
			if err := checkNoStdin(field+".files", made.Files); err != nil {
				return nil, err
			}
		}
		text := written(&made)
		if len(text) > queue.MaxInline {
			return nil, fault(field, fmt.Sprintf("the arguments of item %d are larger than 64 KiB: pass a reference to large data", from+i))
		}
		size += len(text)
		if size > maxItemBytes {
			return nil, tooLarge(field, "arguments of the items")
		}
		out.Items[i] = text
	}
	return out, nil
}

// collect ends a map with the results of its items.
func (q *evaluation) collect(workflows bool) (*Decision, error) {
	var note mapState
	if err := json.Unmarshal(q.State, &note); err != nil {
		return nil, err
	}
	succeededInOneRun := note.Places == nil && len(q.Children) == 1 && q.Children[0].State == workflow.Success
	if !workflows && (succeededInOneRun || note.Items == 0) {
		return q.finishMap("with all items of this map") // as a single value, which is fastest
	}
	items, gone, err := q.itemsOfRuns(&note, q.Children, workflows)
	if err != nil {
		return nil, err
	}
	if gone != nil {
		return failedRun(gone, "with items of this map"), nil
	}
	return q.listItems(items[:note.Items])
}

// listItems ends a map. If some items failed, the map fails, but its result
// still contains the results of the others, with null for the failed ones.
func (q *evaluation) listItems(items []item) (*Decision, error) {
	a := ended(nil)
	var failures []int
	for i := range items {
		if !items[i].ok {
			failures = append(failures, i)
		}
	}
	if len(failures) > 0 {
		e, err := q.itemError(items, failures)
		if err != nil {
			return nil, err
		}
		a.Outcome = &queue.Outcome{Error: e}
	}
	list, err := q.listOf(items)
	switch {
	case err != nil:
		return nil, err
	case list.TooLarge && len(failures) == 0:
		return failed(queue.ErrOutputTooLarge, "the results of this map are too large to combine: return references to large data"), nil
	case !list.TooLarge:
		a.Outcome.Result, a.Outcome.Blob = list.JSON, list.Blob
	}
	return a, nil
}

// listOf returns the list of the items' results.
func (q *evaluation) listOf(items []item) (workflow.Result, error) {
	if len(items) > 0 && !items[0].task.IsZero() {
		tasks := make([]queue.ID, len(items))
		for i := range items {
			if items[i].ok {
				tasks[i] = items[i].task
			}
		}
		return q.Lookup.List(tasks)
	}
	all := make([]json.RawMessage, len(items))
	size := 0
	for i := range items {
		all[i] = json.RawMessage("null")
		if !items[i].ok {
			continue
		}
		r, err := q.Lookup.RunResult(items[i].child.ID)
		if err != nil {
			return r, err
		}
		if all[i], err = q.Lookup.Read(r); err != nil {
			return r, err
		}
		size += len(all[i])
		if size > maxItemBytes {
			return workflow.Result{TooLarge: true}, nil
		}
	}
	return workflow.Result{JSON: listed(all)}, nil
}

// finishMap ends a node with the result of its only run.
func (q *evaluation) finishMap(what string) (*Decision, error) {
	c := &q.Children[0]
	if c.State != workflow.Success {
		return failedRun(c, what), nil
	}
	r, err := q.Lookup.RunResult(c.ID)
	if err != nil {
		return nil, err
	}
	if r.TooLarge {
		return failed(queue.ErrOutputTooLarge, "the results of run "+c.ID.String()+" are too large to combine: return references to large data"), nil
	}
	return same(r), nil
}

// written encodes the arguments of a task as an item of a map.
func written(a *dag.Arguments) json.RawMessage {
	b := make([]byte, 0, len(a.Input)+len(a.Args)+len(a.Kwargs)+len(a.Argv)+48)
	for _, x := range [...]struct {
		name  string
		value json.RawMessage
	}{
		{`"args":`, a.Args}, {`"kwargs":`, a.Kwargs}, {`"input":`, a.Input}, {`"argv":`, a.Argv},
		{`"files":`, a.Files}, {`"outputs":`, a.Outputs}, {`"env":`, a.Env},
	} {
		if x.value != nil {
			b = append(append(append(b, ','), x.name...), x.value...)
		}
	}
	if len(b) == 0 {
		return json.RawMessage("{}")
	}
	b[0] = '{'
	return append(b, '}')
}

// listed encodes a list of values.
func listed(values []json.RawMessage) []byte {
	b := []byte("[")
	for i, v := range values {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, v...)
	}
	return append(b, ']')
}

// workflow runs another workflow as this node.
func (q *evaluation) workflow(w *dag.Workflow) (*Decision, error) {
	if q.State != nil {
		return q.finishMap("of the workflow " + w.Name)
	}
	params, err := q.render("workflow.params", w.Params)
	switch {
	case err != nil:
		return nil, err
	case params == nil:
		params = []byte("{}")
	case params[0] != '{':
		return nil, fault("workflow.params", "the result is "+clip(params)+"; it must be an object")
	}
	s := &WorkflowRuns{Workflow: w.Name, Version: w.Version, Params: []json.RawMessage{params}}
	hold := &Suspension{}
	if hold.DecisionState, err = json.Marshal(&mapState{Items: 1, Digest: digestOf(s.Params)}); err != nil {
		return nil, err
	}
	hold.Wait, err = q.repairedRun(hold.DecisionState)
	if len(hold.Wait) > 0 {
		s = nil
	}
	return &Decision{Suspend: hold, WorkflowRuns: s}, err
}

const (
	// maxItemsRead limits the items among which the error of a map looks for a failed one.
	maxItemsRead = 100
	// maxQuoted limits the message that the error of a map or loop quotes, in bytes.
	maxQuoted = 2 << 10
)

// itemError returns the error of a map. It names the first failed item, or else the first that did not succeed.
func (q *evaluation) itemError(items []item, failures []int) (first *queue.Error, err error) {
	for _, i := range failures[:min(len(failures), maxItemsRead)] {
		x := &items[i]
		what, s, e := "run "+x.child.ID.String(), queue.Failure, x.child.Error
		if !x.task.IsZero() {
			if what, s, e, err = q.Lookup.Item(x.task); err != nil {
				return nil, err
			}
		} else if x.child.State != workflow.Failed {
			s = queue.Revoked
		}
		switch {
		case s == queue.Failure && e != nil && len(failures) == 1:
			return withTrace(queue.NewError(queue.ErrDependency, "item_failed", i, what, e.Clip(maxQuoted)), e), nil
		case s == queue.Failure && e != nil:
			return withTrace(queue.NewError(queue.ErrDependency, "items_failed", len(failures), len(items), i, what, e.Clip(maxQuoted)), e), nil
		case first == nil: // without the reason, because no failure of a task stands for it
			e = cmp.Or(e, &queue.Error{Type: queue.ErrRevoked}).Clip(maxQuoted)
			first = &queue.Error{Type: queue.ErrDependency, Message: queue.NewReason("items_failed", len(failures), len(items), i, what, e).String()}
		}
	}
	return first, nil
}

// withTrace adds the exit code and the trace of a task's error to that of its node.
func withTrace(node, task *queue.Error) *queue.Error {
	node.ExitCode, node.Trace, node.Value = task.ExitCode, task.Trace, task.Value
	return node
}
