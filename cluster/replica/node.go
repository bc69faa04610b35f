package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// This file reads what the leader needs for decisions about the nodes of
// workflows.

// Graph returns the graph of a run.
func (r *Replica) Graph(run queue.ID) (g state.RunGraph, err error) {
	err = r.readInSteps(func(r reader) (err error) { g, err = r.graph(run); return err })
	return g, err
}

// Node returns a node of a graph with its call. Callers must not change it.
func (r *Replica) Node(g *state.RunGraph, node uint32) (n *command.GraphNode, err error) {
	err = r.readInSteps(func(r reader) (err error) { n, err = r.node(g, node); return err })
	return n, err
}

func (r reader) node(g *state.RunGraph, node uint32) (*command.GraphNode, error) {
	part, at := g.NodePart(node)
	p, err := r.part(g.Plan, part)
	if err != nil {
		return nil, err
	}
	return &p.Nodes[at], nil
}

// NodeState returns the state of a node, or 0 while it waits, and its error.
func (r *Replica) NodeState(run queue.ID, node uint32) (s queue.State, fault *queue.Error, err error) {
	err = r.read(func(r reader) (err error) { s, fault, err = r.nodeState(run, node); return err })
	return s, fault, err
}

func (r reader) nodeState(run queue.ID, node uint32) (queue.State, *queue.Error, error) {
	g, err := r.graph(run)
	if err != nil {
		return 0, nil, err
	}
	if g.Kind(node) == workflow.Task {
		v, _, _, err := r.find(g.Task(run, node))
		return v.State, v.Error, err
	}
	s, cause, err := r.nodeEnd(run, node)
	if err != nil || cause.IsZero() {
		return s, nil, err
	}
	v, _, _, err := r.find(cause)
	return s, v.Error, err
}

// NodeResult returns the result of a node. It is null if the node has not ended
// or has no result. A failed map still returns the results of its successful
// items.
func (r *Replica) NodeResult(run queue.ID, node uint32) (result workflow.Result, err error) {
	err = r.assemble(func(r assembler) error {
		var s queue.State
		var g state.RunGraph
		err := r.atOneIndex(func(r reader) (err error) {
			if s, _, err = r.nodeState(run, node); err == nil {
				g, err = r.graph(run)
			}
			return err
		})
		result = (workflow.Result{})
		if err == nil && (s == queue.Success || s == queue.Failure) {
			result, err = asResult(r.valueOf(run, g, node))
		}
		return err
	})
	return result, err
}

// Outcome returns a task with its result and its artifacts. Unlike Task, it assembles no arguments.
func (r *Replica) Outcome(namespace string, id queue.ID) (d queue.Detail, ok bool, err error) {
	err = r.read(func(r reader) (err error) { d, ok, err = r.task(namespace, id); return err })
	return d, ok, err
}

// Stdout opens the stdout of a task that has kept it.
func (r *Replica) Stdout(ctx context.Context, task *queue.Detail) (io.ReadCloser, error) {
	return task.Stdout(func(digest string) (io.ReadCloser, error) {
		blob, _, err := r.opt.Values.OpenValue(ctx, digest)
		return blob, err
	})
}

// DecisionState returns the decision state of a node's task, and the runs that
// the task has waited for.
func (r *Replica) DecisionState(task queue.ID) (note []byte, runs []queue.ID, err error) {
	err = r.read(func(r reader) error {
		note, runs, err = r.decisionState(task)
		return err
	})
	return note, runs, err
}

func (r reader) decisionState(task queue.ID) (note []byte, runs []queue.ID, err error) {
	raw, err := r.get(keys.DecisionState(task))
	if raw == nil || err != nil {
		return nil, nil, err
	}
	return state.DecodeResume(raw)
}

// Attempt returns the result of the last attempt of a node's task, which the
// leader must evaluate.
func (r *Replica) Attempt(v *queue.View) (result workflow.Result, err error) {
	if v.ResultBlob != "" {
		return workflow.Result{Blob: v.ResultBlob}, nil
	}
	err = r.read(func(r reader) (err error) { result.JSON, err = r.get(keys.Result(v.ID)); return err })
	return result, err
}

// Text returns a large value of at most limit bytes. For a longer one it returns
// only the size.
func (r *Replica) Text(ctx context.Context, digest string, limit int64) (text []byte, size int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, valuePatience)
	defer cancel()
	f, size, err := r.opt.Values.OpenValue(ctx, digest)
	if err != nil {
		return nil, 0, fmt.Errorf("open a large value: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if size > limit {
		return nil, size, nil
	}
	text = make([]byte, size)
	_, err = io.ReadFull(f, text)
	return text, size, err
}

// RunFor returns the newest run of a workflow for a logical date, without its Modules.
func (r *Replica) RunFor(namespace, name string, logical int64) (v workflow.View, ok bool, err error) {
	err = r.readInSteps(func(r reader) (err error) { v, ok, err = r.runFor(namespace, name, logical); return err })
	return v, ok, err
}

func (r reader) runFor(namespace, name string, logical int64) (found workflow.View, ok bool, err error) {
	err = r.atOneIndex(func(r reader) error {
		found, ok = workflow.View{}, false
		r.machine.NewestRuns(1, func(v *workflow.View) bool {
			if v.Namespace == namespace && v.Workflow == name && v.LogicalDate == logical && v.ID.Compare(found.ID) > 0 {
				found, ok = *v, true
				found.Meta = slices.Clone(v.Meta)
			}
			return false
		})
		return nil
	})
	if err != nil {
		return found, false, err
	}
	// A run that has ended since then is among the ended ones. It is read again, so its state is one that existed.
	var ended queue.ID
	err = r.endedDates(namespace, name, func(dates map[int64]queue.ID) { ended = dates[logical] })
	if err != nil || ended.Compare(found.ID) <= 0 {
		return found, ok, err
	}
	v, known, err := r.findRun(ended)
	if err != nil || !known { // the run has expired
		return found, ok, err
	}
	v.Modules = nil // it has them if it was cleared meanwhile
	return v, true, nil
}

// RunStates returns the state of the newest run of a workflow for each logical
// date.
func (r *Replica) RunStates(namespace, name string) (states map[int64]workflow.RunState, err error) {
	err = r.readInSteps(func(r reader) error {
		states = map[int64]workflow.RunState{}
		newest := map[int64]queue.ID{}
		return r.eachRun(namespace, name, func(v *workflow.View) bool {
			if v.ID.Compare(newest[v.LogicalDate]) > 0 {
				states[v.LogicalDate], newest[v.LogicalDate] = v.State, v.ID
			}
			return true
		})
	})
	return states, err
}

// BackfillDates returns the logical dates for which a backfill has started
// runs.
func (r *Replica) BackfillDates(namespace, name, backfill string) (dates map[int64]bool, err error) {
	err = r.readInSteps(func(r reader) error {
		dates = map[int64]bool{}
		return r.eachRun(namespace, name, func(v *workflow.View) bool {
			if v.Backfill == backfill {
				dates[v.LogicalDate] = true
			}
			return true
		})
	})
	return dates, err
}

// CountBackfillRuns counts the runs of all backfills by state. It includes runs
// that were created since a time.
func (r *Replica) CountBackfillRuns(namespace string, since int64) (runs map[string]map[workflow.RunState]int, err error) {
	err = r.readInSteps(func(r reader) error {
		runs = map[string]map[workflow.RunState]int{}
		return r.eachRun(namespace, "", func(v *workflow.View) bool {
			if v.Backfill != "" {
				if runs[v.Backfill] == nil {
					runs[v.Backfill] = map[workflow.RunState]int{}
				}
				runs[v.Backfill][v.State]++
			}
			return !v.State.Final() || v.CreatedAt >= since // all following runs are older
		})
	})
	return runs, err
}

// eachRun calls take for the runs of a workflow, or of all workflows if name is
// empty. It starts with the unfinished runs in no order, followed by the ended
// ones, newest first. It stops when take returns false.
func (r reader) eachRun(namespace, name string, take func(*workflow.View) bool) error {
	is := func(v *workflow.View) bool {
		return v.Namespace == namespace && v.Workflow != "" && (name == "" || v.Workflow == name)
	}
	var now int64
	var live []workflow.View
	ended, done, err := r.openScans(func(r reader) error {
		now, live = r.machine.Now(), nil
		r.machine.NewestRuns(1, func(v *workflow.View) bool {
			if is(v) {
				live = append(live, *v)
			}
			return false
		})
		return nil
	}, r.newestFirst(keys.EndedRun, queue.ID{}))
	defer done()
	if err != nil || slices.ContainsFunc(live, func(v workflow.View) bool { return !take(&v) }) {
		return err
	}
	var bad error
	err = ended[0].Each(func(_, raw []byte) bool {
		var v workflow.View
		v, bad = state.DecodeRun(raw)
		if bad != nil {
			return false
		}
		return !is(&v) || v.RemovedAt <= now || take(&v)
	})
	return errors.Join(err, bad)
}
