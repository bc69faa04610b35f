package runs

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

func (h *Handlers) localProgress(namespace string, id queue.ID) (workflow.RunProgress, error) {
	v, ok, err := h.backend.RunProgress(namespace, id)
	if err != nil || ok {
		return v, err
	}
	if _, err := h.Find(namespace, id); err != nil {
		return v, err
	}
	return v, submit.Refuse(wire.CodeConflict, "run %s is a canvas run: only the steps of workflow runs can be controlled", id)
}

// requestedNode returns the node in the path.
func requestedNode(req *endpoint.Request, v *workflow.RunProgress) (uint32, error) {
	name := req.Param("node")
	if n := slices.IndexFunc(v.Nodes, func(x workflow.NodeStatus) bool { return x.Name == name }); n >= 0 {
		return uint32(n), nil
	}
	names := make([]string, len(v.Nodes))
	for i := range v.Nodes {
		names[i] = v.Nodes[i].Name
	}
	e := submit.Refuse(wire.CodeNotFound, "run %s has no step %q", v.ID, endpoint.Clip(name))
	if near := wire.Nearest(name, names); near != "" {
		e.Detail += "; did you mean " + near + "?"
	}
	return 0, e
}

// MaxItems limits the items of a map that one request can name. Each cleared
// node stores them until it runs again.
const MaxItems = 1000

// clearNode runs a node again, and by default also all nodes downstream of it.
func (h *Handlers) clearNode(req *endpoint.Request) error {
	return h.clear(req, func(v *workflow.RunProgress, in *wire.Clear) ([]uint32, error) {
		n, err := requestedNode(req, v)
		if err != nil {
			return nil, err
		}
		if len(in.Items) > 0 {
			if in.AllItems {
				return nil, endpoint.FieldError("all_items", "cannot be used together with items")
			}
			if in.Past || in.Future {
				return nil, endpoint.FieldError("items", "other runs have other items at these positions: leave out past and future")
			}
			if len(in.Items) > MaxItems {
				return nil, endpoint.FieldError("items",
					fmt.Sprintf("has %d entries; the limit is %d: leave it out to repeat all that failed, or use all_items", len(in.Items), MaxItems))
			}
			if err := cmp.Or(isMap(h.submitter, v, n), hasItem(h.backend, v, n, slices.Max(in.Items))); err != nil {
				return nil, err
			}
		}
		nodes := []uint32{n}
		if in.Downstream == nil || *in.Downstream {
			nodes = append(nodes, v.Graph.Descendants(n)...)
		}
		if in.Upstream {
			nodes = append(nodes, before(v.Graph, n)...)
		}
		return nodes, nil
	})
}

// clearRun runs all nodes of a run again. With failed_only it selects the
// failed nodes and the nodes that did not run because of them.
func (h *Handlers) clearRun(req *endpoint.Request) error {
	return h.clear(req, func(v *workflow.RunProgress, in *wire.Clear) ([]uint32, error) {
		if len(in.Items) > 0 {
			return nil, endpoint.FieldError("items", "only for a single step: name the step of the map after the id of the run")
		}
		nodes := make([]uint32, len(v.Nodes))
		for i := range nodes {
			nodes[i] = uint32(i)
		}
		return nodes, nil
	})
}

// isMap returns an error if the request names items of a node that is not a
// map.
func isMap(s *submit.Submitter, v *workflow.RunProgress, n uint32) error {
	d, err := s.FindWorkflow(v.Namespace, v.Workflow, v.Version)
	if err != nil {
		return err
	}
	doc, err := submit.ReadWorkflow(&d)
	if err != nil {
		return err
	}
	def, err := doc.Read()
	if err != nil {
		return err
	}
	for i := range def.Tasks {
		if x := &def.Tasks[i]; x.Name == v.Nodes[n].Name && x.Map == nil {
			return endpoint.FieldError("items", "only for map steps; "+x.Name+" is not one")
		}
	}
	return nil
}

// hasItem returns an error if a map has no item with this index. If its items are not tasks, the leader checks the index later.
func hasItem(b Backend, v *workflow.RunProgress, n, item uint32) error {
	items, err := b.ItemTasks(v.Namespace, v.Task(n))
	if len(items) > 0 && int(item) >= len(items) {
		return endpoint.FieldError("items", fmt.Sprintf("there is no item %d: use 0 to %d", item, len(items)-1))
	}
	return err
}

// before returns all nodes upstream of a node.
func before(g *workflow.Graph, n uint32) (all []uint32) {
	seen := map[uint32]bool{n: true}
	for next := []uint32{n}; len(next) > 0; {
		at := next[len(next)-1]
		next = next[:len(next)-1]
		for _, u := range g.Ups(at) {
			if !seen[u] {
				seen[u] = true
				all, next = append(all, u), append(next, u)
			}
		}
	}
	return all
}

// clear determines the selected nodes and runs them again.
func (h *Handlers) clear(req *endpoint.Request, choose func(*workflow.RunProgress, *wire.Clear) ([]uint32, error)) error {
	var in wire.Clear
	if err := req.Decode(&in); err != nil {
		return err
	}
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	nodes, err := choose(&v, &in)
	if err != nil {
		return err
	}
	nodes = chosen(&v, nodes, in.FailedOnly)
	if in.DryRun && len(nodes) == 0 {
		return req.Send(http.StatusOK, clearedOf(&v, nodes))
	}
	if len(nodes) == 0 && in.FailedOnly {
		return submit.Refuse(wire.CodeConflict, "nothing to retry: none of these steps has failed. To run a step again anyway, name it, or select all steps")
	}
	if len(nodes) == 0 {
		return submit.Refuse(wire.CodeConflict, "nothing to retry: none of these steps has run. To run a step that a branch skipped, retry the branch")
	}
	earlier, later, err := h.otherRuns(req.Context, &v, &in)
	if err != nil {
		return err
	}
	runs, err := h.clearOthers(req, &v, nodes, &in, earlier, req.Idempotency)
	if err != nil {
		return err
	}
	out, err := h.clearNodes(req, &v, requestedClear(req, nodes, &in, req.Idempotency))
	if err != nil {
		return err
	}
	rest, err := h.clearOthers(req, &v, nodes, &in, later, req.Idempotency)
	if err != nil {
		return err
	}
	out.Runs = append(runs, rest...)
	return req.Send(http.StatusOK, out)
}

// chosen returns the selected nodes that can run again, with the setup and
// teardown nodes that belong to them.
func chosen(v *workflow.RunProgress, nodes []uint32, failed bool) []uint32 {
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n uint32) bool {
		switch state := v.Nodes[n].State; {
		case state == 0:
			return true
		case failed:
			return state != queue.Failure && state != queue.UpstreamFailed && state != queue.Revoked
		}
		return false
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

func clearedOf(v *workflow.RunProgress, nodes []uint32) *wire.Cleared {
	out := &wire.Cleared{ID: v.ID.String(), State: v.State.String(), Nodes: []string{}}
	for _, n := range nodes {
		out.Nodes = append(out.Nodes, v.Nodes[n].Name)
	}
	return out
}

// markNode sets the final state of a node, whatever its present state is.
func (h *Handlers) markNode(req *endpoint.Request) error {
	var in wire.Mark
	if err := req.Decode(&in); err != nil {
		return err
	}
	state, ok := map[string]queue.State{wire.StateSuccess: queue.Success, wire.StateFailure: queue.Failure, wire.StateSkipped: queue.Skipped}[in.State]
	if !ok {
		return endpoint.FieldError("state", `must be "success", "failure" or "skipped", not "`+endpoint.Clip(in.State)+`"`)
	}
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	n, err := requestedNode(req, &v)
	if err != nil {
		return err
	}
	repeat := dag.Repeat{FailedOnly: true} // a mark never makes a map repeat its successful items
	mark := &command.ClearNodes{Nodes: []uint32{n}, Mark: state, DecisionState: repeat.DecisionState(), Interrupted: v.Interrupted(), Idem: req.Idempotency,
		By: req.User()}
	out, err := h.setNodes(req, &v, mark)
	if err != nil {
		return err
	}
	if state != queue.Failure { // nodes that were blocked by this one run now
		for _, b := range v.Graph.Blocked(mark.Nodes, mark.Interrupted, func(n uint32) queue.State { return v.Nodes[n].State }) {
			out.Nodes = append(out.Nodes, v.Nodes[b].Name)
		}
	}
	return req.Send(http.StatusOK, out)
}

// setNodes clears or marks nodes and returns the new state of the run.
func (h *Handlers) setNodes(req *endpoint.Request, v *workflow.RunProgress, set *command.ClearNodes) (*wire.Cleared, error) {
	set.Namespace, set.ID = v.Namespace, v.ID
	if v.Record != nil {
		set.Ended = &command.EndedRun{Record: v.Record, Items: v.ItemRecords}
		for _, n := range v.Nodes {
			set.Ended.Nodes = append(set.Ended.Nodes, command.NodeEnd{State: n.State, Cause: n.Cause, Clears: n.Clears})
		}
	}
	_, index, err := req.Propose(set)
	if e, ok := errors.AsType[*submit.Error](err); ok && e.Code == wire.CodeNotFound {
		return nil, submit.Refuse(wire.CodeConflict, "run %s has just finished: try again", v.ID)
	}
	if err != nil {
		return nil, err
	}
	req.CatchUp(index)
	out := clearedOf(v, set.Nodes)
	if now, ok, err := h.backend.Run(v.Namespace, v.ID); err == nil && ok {
		out.State = now.State.String()
	}
	return out, nil
}
