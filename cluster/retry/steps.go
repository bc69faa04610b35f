package retry

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// ClearStep runs a step of a workflow run again, and by default also the steps downstream of it.
func (r *Retrier) ClearStep(ctx context.Context, req Request, v *workflow.RunProgress, n uint32, options wire.Clear) (*wire.Cleared, error) {
	if err := r.checkItems(v, n, &options); err != nil {
		return nil, err
	}
	nodes := []uint32{n}
	if options.Downstream == nil || *options.Downstream {
		nodes = append(nodes, v.Graph.Descendants(n)...)
	}
	if options.Upstream {
		nodes = append(nodes, ancestors(v.Graph, n)...)
	}
	return r.clearInRuns(ctx, req, v, &clearing{nodes: nodes, named: v.Nodes[n].Name, options: options, idem: req.Idempotency})
}

// ClearRun runs all steps of a workflow run again. With FailedOnly, it selects the failed steps and those that did not
// run because of them.
func (r *Retrier) ClearRun(ctx context.Context, req Request, v *workflow.RunProgress, options wire.Clear) (*wire.Cleared, error) {
	if len(options.Items) > 0 {
		return nil, fieldError("items", "only for a single step: name the step of the map after the id of the run")
	}
	nodes := make([]uint32, len(v.Nodes))
	for i := range nodes {
		nodes[i] = uint32(i)
	}
	return r.clearInRuns(ctx, req, v, &clearing{nodes: nodes, options: options, idem: req.Idempotency})
}

// Mark sets the final state of a step, whatever its present state is. The result lists the step, and those that it no
// longer blocks.
func (r *Retrier) Mark(req Request, v *workflow.RunProgress, n uint32, state queue.State, user string) (*wire.Cleared, error) {
	repeat := dag.Repeat{FailedOnly: true} // a mark never makes a map repeat its successful items
	mark := &command.ClearNodes{
		Nodes: []uint32{n}, Mark: state, By: user,
		DecisionState: repeat.DecisionState(), Interrupted: v.Interrupted(), Idem: req.Idempotency,
	}
	out, err := r.propose(req, v, mark)
	if err != nil || state == queue.Failure {
		return out, err
	}
	stateOf := func(n uint32) queue.State { return v.Nodes[n].State }
	for _, blocked := range v.Graph.Blocked(mark.Nodes, mark.Interrupted, stateOf) {
		out.Nodes = append(out.Nodes, v.Nodes[blocked].Name)
	}
	return out, nil
}

// clearing says which nodes of a run execute again, and with which code.
type clearing struct {
	nodes   []uint32
	named   string // the node that the request names, if any
	options wire.Clear
	module  string   // that options.Version refers to; empty for the workflow's module
	resume  queue.ID // see command.ClearNodes
	chosen  bool     // Options.forFailure has checked the consent that durable functions need
	idem    *command.Idempotency
}

// clearInRuns clears nodes in a run, and in the earlier and later runs that the options select. It starts with the
// earliest run, because later runs may depend on it.
func (r *Retrier) clearInRuns(ctx context.Context, req Request, v *workflow.RunProgress, c *clearing) (*wire.Cleared, error) {
	c.nodes = clearable(v, c.nodes, c.options.FailedOnly)
	if len(c.nodes) == 0 {
		switch {
		case c.options.DryRun:
			return clearedOf(v, nil), nil
		case c.options.FailedOnly:
			return nil, refusal.New(wire.CodeConflict, "nothing to retry: none of these steps has failed. To run a step again anyway, name it, or select all steps")
		}
		return nil, refusal.New(wire.CodeConflict, "nothing to retry: none of these steps has run. To run a step that a branch skipped, retry the branch")
	}
	earlier, later, err := r.otherRuns(ctx, v, &c.options)
	if err != nil {
		return nil, err
	}
	clearedEarlier, err := r.clearOthers(req, v, c, earlier)
	if err != nil {
		return nil, err
	}
	out, err := r.clear(req, v, c)
	if err != nil {
		return nil, err
	}
	clearedLater, err := r.clearOthers(req, v, c, later)
	if err != nil {
		return nil, err
	}
	out.Runs = slices.Concat(clearedEarlier, clearedLater)
	return out, nil
}

// clearOthers clears the nodes with the same names in other runs of a workflow, and returns the runs that it has
// changed. Nodes that have not run there stay unchanged.
func (r *Retrier) clearOthers(req Request, v *workflow.RunProgress, c *clearing, others []queue.ID) (changed []string, err error) {
	names := map[string]bool{}
	for _, n := range c.nodes {
		names[v.Nodes[n].Name] = true
	}
	for _, id := range others {
		other, err := r.progress(v.Namespace, id)
		if err != nil {
			return nil, err
		}
		var nodes []uint32
		for n := range other.Nodes {
			if names[other.Nodes[n].Name] {
				nodes = append(nodes, uint32(n))
			}
		}
		same := *c
		same.nodes = clearable(other, nodes, c.options.FailedOnly)
		same.idem = c.idem.In("runs/" + id.String() + "/clear from " + v.ID.String())
		if len(same.nodes) == 0 {
			continue
		}
		if _, err := r.clear(req, other, &same); err != nil {
			return nil, err
		}
		changed = append(changed, id.String())
	}
	return changed, nil
}

// maxOtherRuns limits the other runs in which one request clears nodes.
const maxOtherRuns = 1000

// otherRuns finds the runs of a workflow with an earlier or a later date, as
// far as the request asks for them. It returns the earliest first.
func (r *Retrier) otherRuns(ctx context.Context, v *workflow.RunProgress, in *wire.Clear) (earlier, later []queue.ID, err error) {
	if !in.Past && !in.Future {
		return nil, nil, nil
	}
	var found []workflow.View
	f := workflow.Filter{Namespace: v.Namespace, Workflow: v.Workflow, Limit: 200}
	for {
		page, next, err := r.state.Runs(ctx, f)
		if err != nil {
			return nil, nil, err
		}
		for i := range page {
			x := &page[i]
			selected := in.Past && x.LogicalDate < v.LogicalDate || in.Future && x.LogicalDate > v.LogicalDate
			if selected && x.ID != v.ID {
				found = append(found, workflow.View{ID: x.ID, LogicalDate: x.LogicalDate})
			}
		}
		if len(found) > maxOtherRuns {
			return nil, nil, refusal.New(wire.CodeTooLarge, "more than %d runs match: clear them in parts, starting from several runs", maxOtherRuns)
		}
		if next.IsZero() {
			break
		}
		f.Before = next
	}
	slices.SortFunc(found, func(a, b workflow.View) int {
		return cmp.Or(cmp.Compare(a.LogicalDate, b.LogicalDate), a.ID.Compare(b.ID))
	})
	for i := range found {
		if found[i].LogicalDate < v.LogicalDate {
			earlier = append(earlier, found[i].ID)
		} else {
			later = append(later, found[i].ID)
		}
	}
	return earlier, later, nil
}

// clear makes nodes run again, and reports the code with which their run continues. A dry run only reports.
func (r *Retrier) clear(req Request, v *workflow.RunProgress, c *clearing) (*wire.Cleared, error) {
	var doc submit.WorkflowDoc
	d, err := r.submitter.FindWorkflow(v.Namespace, v.Workflow, v.Version)
	if err == nil { // otherwise the state machine refuses the command
		if doc, err = submit.ReadWorkflow(&d); err != nil {
			return nil, err
		}
	}
	if !req.isRepeated() {
		if err := checkDurableSteps(r.state, v, c); err != nil {
			return nil, err
		}
	}
	repeat := c.repeat(v, d.Workflow != nil && d.Workflow.ShareFiles)
	if repeat != nil && !req.isRepeated() {
		if err := checkChildRuns(r.state, v, c.nodes, repeat); err != nil {
			return nil, err
		}
	}
	set := &command.ClearNodes{Nodes: c.nodes, DecisionState: repeat.DecisionState(), Resume: c.resume, Idem: c.idem}
	var module command.Document
	switch name := cmp.Or(c.module, doc.Module); {
	case name != "":
		if module, err = r.submitter.FindModule(v.Namespace, name, c.options.Version); err != nil {
			return nil, err
		}
		set.Code = command.Versions{{Kind: command.KindModule, Name: name, Version: module.Version}}
	case c.options.Version != 0:
		return nil, fieldError("version", "workflow "+v.Workflow+" belongs to no module, and a retry keeps the run's definition. "+
			`To use a newer definition, start a run with {"again": "RUN_ID"}. To use other code, retry a failed task of the run with a version`)
	}
	items, err := repeatedItems(r.state, v, c.nodes, cmp.Or(repeat, &dag.Repeat{}))
	out := clearedOf(v, c.nodes)
	if err == nil && !c.options.DryRun {
		out, err = r.propose(req, v, set)
	}
	if e, ok := errors.AsType[*refusal.Error](err); ok && e.Code == wire.CodeTaskNotFound {
		return nil, refusal.New(e.Code, "%s. The run keeps the steps that it started with: set version to one that has their tasks, or start a new run", e.Detail)
	}
	if err != nil {
		return nil, err
	}
	out.Module, out.Version, out.Items = module.Name, module.Version, items
	return out, nil
}

// propose clears or marks nodes and returns the new state of the run.
func (r *Retrier) propose(req Request, v *workflow.RunProgress, set *command.ClearNodes) (*wire.Cleared, error) {
	set.Namespace, set.ID = v.Namespace, v.ID
	if v.Record != nil {
		set.Ended = &command.EndedRun{Record: v.Record, Items: v.ItemRecords}
		for _, n := range v.Nodes {
			set.Ended.Nodes = append(set.Ended.Nodes, command.NodeEnd{State: n.State, Cause: n.Cause, Clears: n.Clears})
		}
	}
	_, index, err := req.Propose(set)
	if e, ok := errors.AsType[*refusal.Error](err); ok && e.Code == wire.CodeNotFound {
		return nil, refusal.New(wire.CodeConflict, "run %s has just finished: try again", v.ID)
	}
	if err != nil {
		return nil, err
	}
	req.CatchUp(index)
	out := clearedOf(v, set.Nodes)
	if now, ok, err := r.state.Run(v.Namespace, v.ID); err == nil && ok {
		out.State = now.State.String()
	}
	return out, nil
}

func clearedOf(v *workflow.RunProgress, nodes []uint32) *wire.Cleared {
	out := &wire.Cleared{ID: v.ID.String(), State: v.State.String(), Nodes: []string{}}
	for _, n := range nodes {
		out.Nodes = append(out.Nodes, v.Nodes[n].Name)
	}
	return out
}

// clearable returns the selected nodes that can run again, with the setup and
// teardown nodes that belong to them.
func clearable(v *workflow.RunProgress, nodes []uint32, failedOnly bool) []uint32 {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n uint32) bool {
		state := v.Nodes[n].State
		return state == 0 || failedOnly && !hasFailed(state)
	})
	for _, n := range slices.Clone(nodes) {
		nodes = append(nodes, v.Graph.SetupScope(n)...)
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	return slices.DeleteFunc(nodes, func(n uint32) bool { // a branch that does not run again still skips this node
		x := &v.Nodes[n]
		if x.State != queue.Skipped || x.Cause == workflow.NoNode {
			return false
		}
		branch, _ := v.Graph.At(x.Cause)
		_, cleared := slices.BinarySearch(nodes, branch)
		return !cleared
	})
}

// hasFailed reports whether a step has failed, or did not finish because of a failure or a cancellation.
func hasFailed(state queue.State) bool {
	return state == queue.Failure || state == queue.UpstreamFailed || state == queue.Revoked
}

// ancestors returns all nodes upstream of a node.
func ancestors(g *workflow.Graph, n uint32) (all []uint32) {
	seen := map[uint32]bool{n: true}
	for next := []uint32{n}; len(next) > 0; {
		at := next[len(next)-1]
		next = next[:len(next)-1]
		for _, u := range g.Ups(at) {
			if !seen[u] {
				seen[u] = true
				all = append(all, u)
				next = append(next, u)
			}
		}
	}
	return all
}
