package lead

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// Nodes reads the data for decisions about workflow nodes.
type Nodes interface {
	Maps
	NodeTasks
	// Graph returns the graph of a run.
	Graph(run queue.ID) (state.RunGraph, error)
	// Node returns a node of a graph with its call, which must not be changed.
	Node(g *state.RunGraph, node uint32) (*command.GraphNode, error)
	// NodeState returns the state of a node, 0 while it waits, and its error.
	NodeState(run queue.ID, node uint32) (queue.State, *queue.Error, error)
	// NodeResult returns the result of a finished node.
	NodeResult(run queue.ID, node uint32) (workflow.Result, error)
	// DecisionState returns what an earlier decision stored for a node's task, and the
	// runs that the task waited for.
	DecisionState(task queue.ID) (note []byte, runs []queue.ID, err error)
	// Attempt returns the result of a node's attempt that the decision is about.
	Attempt(v *queue.View) (workflow.Result, error)
	// Text reads a blob of at most this many bytes. For a larger one it only returns the
	// size.
	Text(ctx context.Context, digest string, limit int64) (text []byte, size int64, err error)
	// RunFor returns the newest run of a workflow for a logical date.
	RunFor(namespace, workflow string, logical int64) (workflow.View, bool, error)
	// AssetEvents returns the newest events of an asset, the last one first.
	AssetEvents(name workflow.AssetName, limit int) ([]workflow.AssetEvent, error)
}

// NodeTasks reads the tasks of nodes and items.
type NodeTasks interface {
	// TaskState returns a task without its payload.
	TaskState(namespace string, id queue.ID) (queue.View, bool, error)
	// Outcome returns a task with its result and its artifacts.
	Outcome(namespace string, id queue.ID) (queue.Detail, bool, error)
	// Stdout opens the stdout of a task that has kept it.
	Stdout(ctx context.Context, task *queue.Detail) (io.ReadCloser, error)
	// KnownArguments returns the payload of a task as far as it is cheap to read.
	KnownArguments(id queue.ID) queue.Payload
}

// Maps reads the tasks of map nodes.
type Maps interface {
	// Succeeded reports for each task of a map node's run whether it succeeded.
	Succeeded(run queue.ID) ([]bool, error)
	// MapItems returns the arguments of each task of a map node's run.
	MapItems(run queue.ID) ([][]byte, error)
	// ListOf returns the list of the results of some tasks, with null for a zero id.
	ListOf(tasks []queue.ID) (workflow.Result, error)
}

// node decides what happens to a workflow's node.
func (d *decider) node(ctx context.Context, v *queue.View) (*command.Decide, error) {
	q, err := d.question(ctx, v)
	if err != nil {
		return nil, err
	}
	if w, ok := q.Lookup.(*nodeLookup); ok {
		defer w.close()
	}
	a, err := decide.Node(ctx, q, &d.programs)
	if err != nil {
		return nil, err
	}
	c := &command.Decide{ID: v.ID, Resumes: v.Decisions}
	if a.Suspend != nil {
		if a.Outcome, err = d.suspend(ctx, v, q, a, c); err != nil {
			return nil, err
		}
	}
	switch {
	case a.Outcome != nil:
		c.Suspend, c.Outcome = nil, *a.Outcome
		return c, d.keepResult(ctx, v, c)
	case a.StartTask != nil:
		return c, d.startTask(ctx, v.Spec.Namespace, a.StartTask.Payload, c)
	}
	return c, nil
}

// question returns the input of a decision. It reads only what the decision may need.
func (d *decider) question(ctx context.Context, v *queue.View) (*decide.Input, error) {
	run, ok, err := d.cfg.Runs.Run(v.Spec.Namespace, v.Run)
	switch {
	case err != nil:
		return nil, fmt.Errorf("read run %s: %w", v.Run, err)
	case !ok:
		return nil, fmt.Errorf("run %s is not on this server", v.Run)
	}
	g, err := d.cfg.Nodes.Graph(v.Run)
	if err != nil {
		return nil, err
	}
	at, _ := g.At(v.ID.Ordinal() - 1)
	n, err := d.cfg.Nodes.Node(&g, at)
	if err != nil {
		return nil, err
	}
	q := &decide.Input{Task: v.ID, Decisions: v.Decisions, Node: at, Rule: n.Rule, Graph: g.Graph, Since: v.CreatedAt, Now: d.cfg.Now(),
		ResultReady: v.ResultPending,
		Run: decide.Run{ID: run.ID, Namespace: run.Namespace, Version: run.Version, CreatedAt: run.CreatedAt, State: run.State, Cause: run.Cause,
			Error: run.Error}}
	q.Lookup = &nodeLookup{decider: d, ctx: ctx, task: v.ID, run: &q.Run, graph: &g}
	if len(n.Logic) > 0 {
		if err := json.Unmarshal(n.Logic, &q.Rules); err != nil {
			return nil, fmt.Errorf("read the definition of node %s: %w", n.Name, err)
		}
	}
	if len(run.Meta) > 0 {
		if err := json.Unmarshal(run.Meta, &q.Run.Meta); err != nil {
			return nil, fmt.Errorf("read the values of run %s: %w", run.ID, err)
		}
	}
	q.Run.Workflow = cmp.Or(q.Run.Workflow, run.Workflow)
	q.Payload, err = queue.DecodePayload(n.Call.Payload)
	if err != nil && len(n.Call.Payload) > 0 {
		return nil, err
	}
	if v.ResultPending {
		if q.Result, err = d.cfg.Nodes.Attempt(v); err != nil {
			return nil, err
		}
	}
	if v.Decisions > 1 {
		err = d.recall(q)
	} else if q.Rules.Map != nil || q.Rules.Workflow != nil {
		err = d.recallCleared(q)
	}
	return q, err
}

// recallCleared finds the state of a map or workflow node before it was cleared, if only some of its
// items must run again. If it was cleared several times before it ran, the last time
// counts.
func (d *decider) recallCleared(q *decide.Input) error {
	clears := workflow.ClearsOf(q.Task.Ordinal() - 1)
	base, _ := q.Graph.Ordinals(q.Node)
	for n := clears; ; n-- {
		note, runs, err := d.cfg.Nodes.DecisionState(q.Run.ID.Plus(workflow.PlaceOf(base, n) + 1))
		if err != nil {
			return err
		}
		repeat := dag.ReadRepeat(note)
		switch {
		case repeat == nil && (n == clears || len(runs) == 0): // all items run again
			q.Repeat = nil
			return nil
		case repeat == nil:
			q.Before = &decide.PreviousMap{State: note}
			q.Before.Children, err = d.children(q, runs)
			return err
		case q.Repeat == nil:
			q.Repeat = repeat
		}
		if n == 0 {
			q.Repeat = nil
			return nil
		}
	}
}

// recall adds what an earlier decision stored for a node, and the results of the runs
// that it has waited for.
func (d *decider) recall(q *decide.Input) error {
	note, runs, err := d.cfg.Nodes.DecisionState(q.Task)
	if err != nil {
		return err
	}
	if dag.ReadRepeat(note) == nil { // otherwise it belongs to a clear
		q.State = note
	}
	q.Children, err = d.children(q, runs)
	return err
}

// children returns the results of the runs that a node has started or waited for.
func (d *decider) children(q *decide.Input, runs []queue.ID) (list []decide.Child, err error) {
	for _, id := range runs {
		r, _, err := d.cfg.Runs.Run(q.Run.Namespace, id)
		if err != nil {
			return nil, err
		}
		list = append(list, decide.Child{ID: id, State: r.State, Error: r.Error, Cleared: len(r.Clears) > 0})
	}
	return list, nil
}

// keepResult adds a result to a decision. It stores a large one as a blob.
func (d *decider) keepResult(ctx context.Context, v *queue.View, c *command.Decide) error {
	o := &c.Outcome
	switch {
	case v.Spec.IgnoreResult:
		o.Result, o.Blob = nil, ""
	case o.Blob != "":
		if err := d.cfg.Values.Ensure(ctx, o.Blob); err != nil {
			return fmt.Errorf("store the result: %w", err)
		}
	case len(o.Result) > queue.MaxInline:
		digest, err := d.cfg.Values.KeepAll(ctx, o.Result)
		if err != nil {
			return fmt.Errorf("store the result: %w", err)
		}
		o.Result, o.Blob = nil, digest
	}
	if o.Blob != "" {
		c.Blobs = []string{o.Blob}
	}
	return nil
}

// startTask completes the decision to start a task. It stores large parts of the payload as a blob. If the payload names a
// file that the namespace cannot read, the task fails instead.
func (d *decider) startTask(ctx context.Context, namespace string, p *queue.Payload, c *command.Decide) error {
	if p == nil {
		c.StartTask = &command.StartTask{}
		return nil
	}
	blobs, failed, err := d.cfg.Submitter.ClaimFiles(ctx, namespace, p)
	if failed != nil || err != nil {
		c.Outcome.Error = failed
		return err
	}
	if large := p.ExtractLarge(); large != nil {
		digest, err := d.cfg.Values.KeepAll(ctx, bytes.Join(large, nil))
		if err != nil {
			return fmt.Errorf("store the task's input: %w", err)
		}
		p.Blob = digest
	}
	if p.Blob != "" {
		blobs = append(blobs, p.Blob)
	}
	c.StartTask = &command.StartTask{Payload: p.Append(nil), Blobs: blobs}
	return nil
}
