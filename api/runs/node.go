package runs

import (
	"cmp"
	"encoding/json"
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// getRunTask returns one node of a workflow run with its earlier attempts.
func (h *Handlers) getRunTask(req *endpoint.Request) error {
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	n, err := requestedNode(req, &v)
	if err != nil {
		return err
	}
	base, _ := v.Graph.Ordinals(n)
	nodes, _, err := h.backend.RunTasks(req.Namespace, req.ID, base, 1)
	if err != nil || len(nodes) == 0 { // deleted meanwhile
		return cmp.Or(err, noRun(req.Namespace, req.ID))
	}
	out := wire.RunNode{RunTask: runTaskOf(&nodes[0]), After: namesOf(&v, v.Graph.Ups(n)), Before: namesOf(&v, v.Graph.After(n))}
	out.Node = nodes[0].Name
	if nodes[0].Task.State == queue.Success && nodes[0].Task.ResultBlob == "" {
		out.Result = endpoint.JSONOr(nodes[0].Result, "null")
	}
	if err := h.addWaitDetails(&out.RunTask, &nodes[0].Task); err != nil {
		return err
	}
	out.Items, err = itemsOf(h.backend, h.tasks, req.Namespace, &nodes[0].Task)
	if err != nil {
		return err
	}
	for times := v.Nodes[n].Clears; times > 0; times-- {
		d, ok, err := h.backend.Task(req.Namespace, req.ID.Plus(workflow.PlaceOf(base, times-1)+1))
		if err != nil {
			return err
		}
		if !ok {
			continue // the earlier attempt has expired
		}
		var t wire.Task
		if err := json.Unmarshal(append(tasks.AppendDetail(tasks.AppendView(nil, &d.View), &d), '}'), &t); err != nil {
			return err
		}
		out.Earlier = append(out.Earlier, t)
	}
	return req.Send(http.StatusOK, &out)
}

// getRunStates returns the states of all nodes of a workflow run.
func (h *Handlers) getRunStates(req *endpoint.Request) error {
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	out := wire.RunStates{ID: req.ID.String(), Version: v.Version, State: v.State.String(), Nodes: map[string][]string{}}
	for i := range v.Nodes {
		state := queue.Pending
		if v.Nodes[i].State != 0 {
			state = v.Nodes[i].State
		}
		out.Nodes[state.String()] = append(out.Nodes[state.String()], v.Nodes[i].Name)
	}
	return req.Send(http.StatusOK, &out)
}

// rejectedSteps returns the names of the approvals that were rejected.
func rejectedSteps(nodes []workflow.NodeView) (names []string) {
	for i := range nodes {
		if t := &nodes[i].Task; t.Spec.IsNode() && t.Spec.Task == "approve" {
			var answer map[string]json.RawMessage
			_ = json.Unmarshal(nodes[i].Result, &answer) // an answer can be any JSON
			if string(answer["approved"]) == "false" || t.Error != nil && t.Error.Reason.Code == "rejected" {
				names = append(names, nodes[i].Name)
			}
		}
	}
	return names
}

func namesOf(v *workflow.RunProgress, nodes []uint32) []string {
	names := make([]string, len(nodes))
	for i, n := range nodes {
		names[i] = v.Nodes[n].Name
	}
	return names
}

// addWaitDetails adds what a waiting node asks for, and the runs that a node
// has started.
func (h *Handlers) addWaitDetails(t *wire.RunTask, v *queue.View) error {
	if !v.Spec.IsNode() && v.State != queue.Deferred {
		return nil
	}
	note, runs, err := h.backend.DecisionState(v.ID)
	if err != nil {
		return err
	}
	for _, id := range runs {
		t.Runs = append(t.Runs, id.String())
	}
	if v.Spec.Task == "approve" && v.State == queue.Deferred && json.Valid(note) {
		t.Approval = note
	}
	var waiting struct{ Sensor *wire.SensorWait }
	if v.State == queue.Deferred && json.Unmarshal(note, &waiting) == nil {
		t.Sensor = waiting.Sensor
	}
	return nil
}
