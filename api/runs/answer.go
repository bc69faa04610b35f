package runs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/definition"
)

// approvalRequest contains the note that the leader stores for a node that
// waits for a person.
type approvalRequest struct {
	Form      json.RawMessage `json:"form"`
	Assignees []string        `json:"assignees"`
	form      *schema.Schema  // Form, compiled
}

// answerNode passes an answer to a waiting node. The answer becomes the node's
// result.
func (h *Handlers) answerNode(req *endpoint.Request) error {
	body, err := req.Value()
	if err != nil {
		return err
	}
	v, err := h.localProgress(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	n, err := requestedNode(req, &v)
	if err != nil {
		return err
	}
	task := v.Task(n)
	note, _, err := h.backend.DecisionState(task)
	if err != nil {
		return err
	}
	// The node can begin to wait, or with another request, before the command is applied.
	a := &command.Answer{Namespace: req.Namespace, Run: req.ID, Task: task, Result: body, By: req.User(),
		Request: command.RequestDigest(note), Idem: req.Idempotency}
	var q approvalRequest
	if len(note) > 0 { // otherwise the state machine refuses the answer
		if err := json.Unmarshal(note, &q); err != nil {
			return fmt.Errorf("read the approval request of task %s: %w", task, err)
		}
	}
	if len(q.Form) > 0 {
		q.form, err = schema.Compile(q.Form)
		if err != nil {
			return err
		}
	}
	if req.Has("approved") {
		approved, err := req.Flag("approved")
		if err == nil {
			err = q.decide(a, approved)
		}
		if err != nil {
			return err
		}
	}
	if err := q.checkAssignee(a.By); err != nil {
		return err
	}
	if len(note) > 0 && !a.Skip && signalOf(&v.Nodes[n]) == "" {
		a.Result, err = definition.CheckAnswer("answer", q.form, a.Result)
		if err != nil {
			return err
		}
	}
	return h.giveAnswer(req, a)
}

// decide turns an answer into an approval or a rejection. If the form has no field for that, the
// workflow could not see a rejection, so the node is skipped.
func (q *approvalRequest) decide(a *command.Answer, approved bool) (err error) {
	if q.form != nil && !q.form.HasProperty("approved") {
		a.Skip = !approved
		if string(a.Result) == "null" {
			a.Result = []byte("{}")
		}
		return nil
	}
	var fields map[string]json.RawMessage
	if json.Unmarshal(a.Result, &fields) != nil {
		return refusal.New(wire.CodeBadRequest, "with ?approved, the answer must be an object with the other fields of the form, or empty")
	}
	if fields == nil {
		fields = map[string]json.RawMessage{}
	}
	if given, ok := fields["approved"]; ok && string(given) != strconv.FormatBool(approved) {
		return refusal.New(wire.CodeBadRequest, `the field "approved" contradicts your decision: remove the field, and either approve or reject`)
	}
	fields["approved"] = strconv.AppendBool(nil, approved)
	a.Result, err = json.Marshal(fields)
	if len(a.Result) > queue.MaxInline {
		return refusal.New(wire.CodeTooLarge, "the answer is larger than 64 KiB: pass a reference to large data, such as a URL")
	}
	return err
}

// checkAssignee checks that a user may answer.
func (q *approvalRequest) checkAssignee(user string) error {
	if len(q.Assignees) > 0 && !slices.Contains(q.Assignees, user) {
		return refusal.New(wire.CodeNotAssigned, "only an assignee can answer this: sign in as one, or use a token that is on the list as token:NAME. "+
			"With the administrator's token or none, set the header %s", wire.HeaderUser)
	}
	return nil
}

// signalOf returns the name of the signal that a step waits for, or "" if it is another kind of step.
func signalOf(step *workflow.NodeStatus) string {
	var logic dag.NodeLogic
	if json.Unmarshal(step.Logic, &logic) != nil || logic.Answer == nil {
		return ""
	}
	return logic.Answer.Signal
}

// signalsOf returns the sorted names of the signals that steps wait for.
func signalsOf(steps []workflow.NodeStatus) []string {
	var names []string
	for i := range steps {
		if name := signalOf(&steps[i]); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// signalRun sends a signal to a run. The node that waits for it receives it, or
// else the first node that will wait for it.
func (h *Handlers) signalRun(req *endpoint.Request) error {
	name := req.Param("name")
	if !definition.IsSignal(name) {
		return refusal.New(wire.CodeBadRequest, "invalid signal name %q: use up to 128 of A-Z, a-z, 0-9, _, ., : and -", endpoint.Clip(name))
	}
	body, err := req.Value()
	if err != nil {
		return err
	}
	v, _, err := h.backend.RunProgress(req.Namespace, req.ID) // a canvas has no steps
	if err != nil {
		return err
	}
	if known := signalsOf(v.Nodes); !slices.Contains(known, name) {
		advice := "it waits for no signals"
		if len(known) > 0 {
			advice = "use one of " + queue.Clip(strings.Join(known, ", "), 500)
		}
		_, err := h.Find(req.Namespace, req.ID)
		return cmp.Or[error](err, refusal.New(wire.CodeConflict, "run %s has no step for the signal %q: %s. "+
			"If a task calls wait_for, send it to the id of that task: windrow signal ID %[2]s", req.ID, name, advice))
	}
	return h.giveAnswer(req, &command.Answer{Namespace: req.Namespace, Run: req.ID, Signal: name, Result: body, Idem: req.Idempotency})
}

func (h *Handlers) giveAnswer(req *endpoint.Request, a *command.Answer) error {
	_, index, err := req.Propose(a)
	if err != nil {
		return h.explainAnswer(a, err)
	}
	req.CatchUp(index)
	v, err := h.Find(a.Namespace, a.Run)
	if err != nil {
		return err
	}
	started := StartedOf(&v)
	return req.Send(http.StatusOK, &started)
}

// explainAnswer finds out whether a run has ended or never existed.
func (h *Handlers) explainAnswer(a *command.Answer, err error) error {
	if v, ok, readErr := h.backend.Run(a.Namespace, a.Run); readErr == nil && ok && v.State.Final() {
		return refusal.New(wire.CodeAlreadyEnded, "run %s has already finished: %s", a.Run, v.State)
	}
	return err
}
