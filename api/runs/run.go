package runs

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// View returns the fields of a run that lists contain.
func View(v *workflow.View) wire.Run {
	r := wire.Run{ID: v.ID.String(), Kind: v.Kind, State: v.State.String(), Paused: v.Paused, TaskCount: v.Tasks, UnfinishedNodes: v.Open,
		CreatedAt: endpoint.TimeAt(v.CreatedAt), FinishedAt: endpoint.TimeAt(v.FinishedAt), RemovedAt: endpoint.TimeAt(v.RemovedAt), Modules: v.Modules}
	if v.RemovedAt == workflow.WithParent {
		r.RemovedAt = wire.Time{}
	}
	var m submit.RunMeta
	if json.Unmarshal(v.Meta, &m) == nil {
		r.Labels = m.Labels
		r.Calls = m.Calls
		r.Schedule = m.Schedule
		r.Tick = m.Tick
		r.TraceID = tracing.FromHeaders(m.Trace).TraceID()
	}
	if !v.Cause.IsZero() {
		r.Cause = v.Cause.String()
	}
	if v.Error != nil {
		r.Error = errorOf(v.Error)
	} else if v.State == workflow.Failed && r.Cause != "" {
		r.Error = &wire.Error{Type: queue.ErrDependency, Message: "task " + r.Cause + " has failed"}
	}
	if v.Workflow != "" {
		r.WorkflowRunFields = runOfWorkflow(v)
	}
	if !v.Parent.IsZero() {
		r.Parent = v.Parent.String()
	}
	return r
}

// viewWithNode works like View, and adds the node that made the run fail, or whose items the run has.
func (h *Handlers) viewWithNode(v *workflow.View) (wire.Run, error) {
	r := View(v)
	if v.Workflow != "" {
		r.Timezone = endpoint.Timezone(h.backend, v.Namespace, v.Workflow)
	}
	if v.Kind == command.KindItems {
		n, ok, err := h.backend.NodeOf(v.Parent)
		if ok {
			r.ParentRun, r.ParentNode = n.Run.String(), n.Node
		}
		return r, err
	}
	if v.State != workflow.Failed || v.Cause.IsZero() || v.Workflow == "" {
		return r, nil
	}
	n, ok, err := h.backend.NodeOf(v.Cause)
	if ok && n.Run == v.ID {
		r.FailedNode = n.Node
	}
	return r, err
}

// StartedOf returns the short form of a run, as the response of a submission has it.
func StartedOf(v *workflow.View) wire.Started {
	return wire.Started{ID: v.ID.String(), Kind: v.Kind, State: v.State.String(), Paused: v.Paused}
}

func errorOf(e *queue.Error) *wire.Error {
	return &wire.Error{Type: e.Type, Message: e.Message, Reason: e.Reason.Code, Details: e.DetailsJSON(), ExitCode: e.ExitCode, Trace: e.Trace}
}

// runTaskOf returns a task of a run without its result.
func runTaskOf(n *workflow.NodeView) wire.RunTask {
	v := &n.Task
	t := wire.RunTask{TaskID: v.ID.String(), Task: v.Spec.Name(), State: v.State.String(), Callback: n.Callback, Attempt: v.Attempt,
		ResultDigest: v.ResultBlob, StartedAt: endpoint.TimeAt(v.StartedAt), FinishedAt: endpoint.TimeAt(v.FinishedAt)}
	t.Worker, t.AnsweredBy = tasks.WhoEnded(v)
	if v.State == queue.Deferred && v.StartedAt == 0 { // a node without attempts
		t.StartedAt = endpoint.TimeAt(v.CreatedAt)
	}
	if e := tasks.ErrorOf(v); e != nil {
		t.Error = errorOf(e)
	}
	if !v.State.Final() {
		t.WaitsFor, t.WaitsUntil, t.Upstream = v.WaitsFor, endpoint.TimeAt(v.WaitsUntil), n.Upstream
	}
	return t
}

// getRun returns a run. With ?wait= it answers when the run has ended or the
// time is over.
func (h *Handlers) getRun(req *endpoint.Request) error {
	v, err := h.currentRun(req)
	if err != nil {
		return err
	}
	if req.Waits && !v.State.Final() {
		if err := h.awaitRun(req, req.ID); err != nil {
			return err
		}
	}
	return h.sendRun(req, req.ID, http.StatusOK)
}

// currentRun returns a run. A finished canvas never changes, so any node can
// answer immediately. Otherwise the state must be at least as new as the
// request: a user can clear a finished run of a workflow.
func (h *Handlers) currentRun(req *endpoint.Request) (workflow.View, error) {
	v, ok, err := h.backend.Run(req.Namespace, req.ID)
	if err != nil {
		return v, err
	}
	usual := endpoint.Linearizable
	if ok && v.State.Final() && v.Workflow == "" && req.Query("consistency") == "" {
		usual = endpoint.Stale
	}
	if err := req.Sync(usual); err != nil {
		return v, err
	}
	return h.Find(req.Namespace, req.ID)
}

// Find reads a run from the state that this node has applied.
func (h *Handlers) Find(namespace string, id queue.ID) (workflow.View, error) {
	v, ok, err := h.backend.Run(namespace, id)
	if err == nil && !ok {
		err = noRun(namespace, id)
	}
	return v, err
}

func noRun(namespace string, id queue.ID) error {
	return refusal.New(wire.CodeNotFound, "no run %s in namespace %q: it never existed, or has expired", id, namespace)
}

// awaitRun waits until a run has ended or the time is over.
func (h *Handlers) awaitRun(req *endpoint.Request, id queue.ID) error {
	return req.AwaitEnd(func(ctx context.Context) error { return h.backend.WaitRun(ctx, id) })
}

// SendWaited answers a submission with ?wait=.
func (h *Handlers) SendWaited(req *endpoint.Request, id queue.ID) error {
	if err := h.awaitRun(req, id); err != nil {
		return err
	}
	return h.sendRun(req, id, http.StatusAccepted)
}

// maxShown limits the results of tasks in the answer for a run, in bytes.
const maxShown = 4 << 20

// sendRun returns a run and its result. If the run has few tasks, the answer
// contains them in the order of the graph. status is for a run that has not ended.
func (h *Handlers) sendRun(req *endpoint.Request, id queue.ID, status int) error {
	d, ok, err := h.backend.RunDetail(req.Namespace, id, wire.MaxRunTasks)
	if err != nil || !ok {
		return cmp.Or(err, noRun(req.Namespace, id))
	}
	v, result := &d.View, d.Result
	if v.State.Final() {
		status = http.StatusOK
	}
	out, err := h.viewWithNode(v)
	if err != nil {
		return err
	}
	out.TraceURL = req.TraceURL(submit.TraceOfRun(v.Meta))
	if v.Workflow != "" && v.Tasks <= wire.MaxRunTasks {
		out.Upstream, err = h.backend.Upstream(v.ID)
		if err == nil && (v.State.Final() || len(v.Clears) > 0) {
			out.Rejected = rejectedSteps(d.Nodes)
			out.Modules, err = codeOfSteps(h.backend, v, d.Nodes)
		}
		if err != nil {
			return err
		}
	}
	b, err := json.Marshal(&out)
	if err != nil {
		return err
	}
	b = b[:len(b)-1]
	if result.TooLarge {
		b = append(b, `,"result_too_large":true`...)
	} else if result.JSON != nil {
		b = append(append(b, `,"result":`...), result.JSON...)
	}
	tasks, whole, err := h.runTasks(&d)
	if err != nil {
		return err
	}
	if whole {
		b = append(append(b, `,"tasks":{`...), tasks...)
		b = append(b, '}')
	} else {
		b = append(b, `,"tasks_truncated":true`...)
	}
	if result.Blob != "" {
		return h.sendLong(req, status, append(b, `,"result":`...), result.Blob)
	}
	return req.SendRaw(status, append(b, '}'))
}

// sendLong returns an object whose last member is a large value. It streams the
// value, so that many requests need little memory.
func (h *Handlers) sendLong(req *endpoint.Request, status int, head []byte, digest string) error {
	f, size, err := h.backend.Open(req.Context, digest)
	if err != nil {
		return err
	}
	all := io.MultiReader(bytes.NewReader(head), f, strings.NewReader("}"))
	return req.SendStream(status, wire.TypeJSON, all, int64(len(head))+size+1, func() { _ = f.Close() })
}

// runTasks returns all tasks of a run as members of an object. whole is false
// if they are too many or too large.
func (h *Handlers) runTasks(d *workflow.RunDetail) (b []byte, whole bool, err error) {
	if d.Tasks > wire.MaxRunTasks {
		return nil, false, nil
	}
	nodes := d.Nodes
	for i := range nodes {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(endpoint.AppendString(b, nodes[i].Name), ':')
		if b, err = h.appendRunTask(b, &nodes[i], false); err != nil {
			return nil, false, err
		}
		if len(b) > maxShown {
			return nil, false, nil
		}
	}
	return b, true, nil
}

// appendRunTask appends a task of a run with its result, and what it asks people.
func (h *Handlers) appendRunTask(b []byte, n *workflow.NodeView, named bool) ([]byte, error) {
	t := runTaskOf(n)
	if err := h.addWaitDetails(&t, &n.Task); err != nil {
		return nil, err
	}
	if named {
		t.Node = n.Name
	}
	if n.Task.State == queue.Success && t.Error == nil && t.Runs == nil {
		b = appendSucceeded(b, &t)
	} else {
		j, err := json.Marshal(&t)
		if err != nil {
			return nil, err
		}
		b = append(b, j...)
	}
	if n.Task.State == queue.Success && n.Task.ResultBlob == "" {
		b = append(append(b[:len(b)-1], `,"result":`...), endpoint.JSONOr(n.Result, "null")...)
		b = append(b, '}')
	}
	return b, nil
}

// runOfWorkflow returns the fields that only runs of workflows have.
func runOfWorkflow(v *workflow.View) wire.WorkflowRunFields {
	var m submit.WorkflowRunMeta
	_ = json.Unmarshal(v.Meta, &m) // invalid metadata is not shown
	r := wire.WorkflowRunFields{Workflow: v.Workflow, Version: v.Version, Type: m.Type, Params: m.Params, LogicalDate: m.LogicalDate,
		DataIntervalStart: m.DataIntervalStart,
		DataIntervalEnd:   m.DataIntervalEnd, StartedAt: endpoint.TimeAt(v.BeganAt), StartedBy: m.StartedBy, Note: m.Note, NoteBy: noteAtStart(&m),
		Backfill: v.Backfill, Late: v.Late, Events: m.Events, Cleared: len(v.Clears) > 0}
	if v.Note != "" {
		note := readNote(v.Note)
		r.Note, r.NoteBy, r.NoteVersion = note.Text, note.Author, note.Version
	}
	return r
}
