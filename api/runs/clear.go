package runs

import (
	"cmp"
	"errors"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// clearing says which nodes of a run execute again, and with which code.
type clearing struct {
	nodes   []uint32
	named   string // the node that the request names, if any
	options wire.Clear
	// code is a version of a module. Without a name it is the workflow's module, and without a version the newest.
	code command.DocumentVersion
	idem *command.Idempotency
}

func requestedClear(req *endpoint.Request, nodes []uint32, in *wire.Clear, idem *command.Idempotency) *clearing {
	return &clearing{nodes: nodes, named: req.Param("node"), options: *in, code: command.DocumentVersion{Version: in.Version}, idem: idem}
}

// clearNodes makes nodes run again, and reports the code with which their run continues. A dry run only reports.
func (h *Handlers) clearNodes(req *endpoint.Request, v *workflow.RunProgress, c *clearing) (*wire.Cleared, error) {
	var doc submit.WorkflowDoc
	d, err := h.submitter.FindWorkflow(v.Namespace, v.Workflow, v.Version)
	if err == nil { // otherwise the state machine refuses the command
		if doc, err = submit.ReadWorkflow(&d); err != nil {
			return nil, err
		}
	}
	repeat := c.repeat(v, d.Workflow != nil && d.Workflow.ShareFiles)
	if _, repeated := req.Earlier(); repeat != nil && !repeated {
		if err := checkChildRuns(h.backend, v, c.nodes, repeat); err != nil {
			return nil, err
		}
	}
	set := &command.ClearNodes{Nodes: c.nodes, DecisionState: repeat.DecisionState(), Idem: c.idem}
	var module command.Document
	switch name := cmp.Or(c.code.Name, doc.Module); {
	case name != "":
		if module, err = h.submitter.FindModule(v.Namespace, name, c.code.Version); err != nil {
			return nil, err
		}
		set.Code = command.Versions{{Kind: command.KindModule, Name: name, Version: module.Version}}
	case c.code.Version != 0:
		return nil, endpoint.FieldError("version", "workflow "+v.Workflow+" belongs to no module: retry a failed task of the run with a version instead")
	}
	items, err := repeatedItems(h.backend, v, c.nodes, cmp.Or(repeat, &dag.Repeat{}))
	out := clearedOf(v, c.nodes)
	if err == nil && !c.options.DryRun {
		out, err = h.setNodes(req, v, set)
	}
	if e, ok := errors.AsType[*submit.Error](err); ok && e.Code == wire.CodeTaskNotFound {
		return nil, submit.Refuse(e.Code, "%s. The run keeps the steps that it started with: set version to one that has their tasks, or start a new run", e.Detail)
	}
	if err != nil {
		return nil, err
	}
	out.Module, out.Version, out.Items = module.Name, module.Version, items
	return out, nil
}

// repeatedItems counts the items that run again in each of the maps among some nodes.
func repeatedItems(b Backend, v *workflow.RunProgress, nodes []uint32, repeat *dag.Repeat) (map[string]int, error) {
	counts := map[string]int{}
	for _, n := range nodes {
		ids, unread := b.ItemTasks(v.Namespace, v.Task(n))
		states, err := statesOf(b, ids)
		if err = errors.Join(unread, err); err != nil {
			return nil, err
		}
		failedOnly, named := repeat.Of(v.Nodes[n].Name)
		if len(named) > 0 {
			counts[v.Nodes[n].Name] = len(slices.Compact(slices.Sorted(slices.Values(named))))
		} else if len(ids) > 0 {
			counts[v.Nodes[n].Name] = len(slices.DeleteFunc(states, func(s queue.State) bool { return failedOnly && s == queue.Success }))
		}
	}
	return counts, nil
}

// repeat returns the items of cleared maps that run again, or nil for all. If the request names a node and repairs
// a failure, items that have succeeded with the same arguments do not run again. The exceptions are a successful map
// that it names, and the other maps of a run that shares files, because arguments are not their whole input.
func (c *clearing) repeat(v *workflow.RunProgress, sharesFiles bool) *dag.Repeat {
	switch {
	case c.options.AllItems:
		return nil
	case c.options.FailedOnly && len(c.options.Items) == 0:
		return &dag.Repeat{FailedOnly: true}
	case c.named == "":
		return nil
	}
	r := &dag.Repeat{Node: c.named, Items: c.options.Items}
	for _, n := range c.nodes {
		if x := &v.Nodes[n]; slices.Contains([]queue.State{queue.Failure, queue.Revoked, queue.UpstreamFailed}, x.State) {
			r.Others = !sharesFiles
			r.FailedOnly = r.FailedOnly || x.Name == c.named && len(r.Items) == 0
		}
	}
	if !r.Others && !r.FailedOnly && len(r.Items) == 0 {
		return nil
	}
	return r
}

// checkChildRuns refuses a repair that would replace a failed child run by a new one, if that repeats successful items of its maps.
func checkChildRuns(b Backend, v *workflow.RunProgress, nodes []uint32, repeat *dag.Repeat) error {
	for _, n := range nodes {
		if keeps, _ := repeat.Of(v.Nodes[n].Name); !keeps || v.Nodes[n].State == queue.Success {
			continue
		}
		_, children, err := b.DecisionState(v.Task(n))
		if err != nil {
			return err
		}
		for _, id := range children {
			child, found, err := b.Run(v.Namespace, id)
			if found = found && child.State.Final() && child.State != workflow.Success; found {
				found, err = hasSuccessfulItems(b, v.Namespace, id)
			}
			if err != nil {
				return err
			}
			if found {
				return submit.Refuse(wire.CodeConflict, "step %s would repeat the successful items of its child run: use `windrow run retry %s` first, "+
					"and retry this run after that one has succeeded. To repeat all items, use `windrow run retry %s %[1]s --all-items`", v.Nodes[n].Name, id, v.ID)
			}
		}
	}
	return nil
}

// hasSuccessfulItems reports whether an item of a map has succeeded in a workflow run, or in the runs below it.
func hasSuccessfulItems(b Backend, namespace string, run queue.ID) (bool, error) {
	for runs := []queue.ID{run}; len(runs) > 0; runs = runs[1:] {
		v, _, err := b.RunProgress(namespace, runs[0]) // other kinds of runs have no nodes
		if err != nil {
			return false, err
		}
		for n := range uint32(len(v.Nodes)) {
			task, _, unread := b.TaskState(namespace, v.Task(n))
			_, children, err := b.DecisionState(v.Task(n))
			if err = errors.Join(unread, err); err != nil {
				return false, err
			}
			for i := 0; task.Spec.IsNode() && task.Spec.Task == "map" && i < len(children); i++ {
				child, _, err := b.Run(namespace, children[i])
				var items []queue.State
				if err == nil && child.Kind == command.KindItems {
					items, err = b.FinalStates(child.ID)
				}
				if err != nil || child.State == workflow.Success || slices.Contains(items, queue.Success) {
					return err == nil, err
				}
			}
			runs = append(runs, children...)
		}
	}
	return false, nil
}
