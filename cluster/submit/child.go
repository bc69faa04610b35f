package submit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Error types of attempts and nodes that start runs which cannot exist.
const (
	ErrInvalidCanvas  = "invalid_canvas"
	ErrInvalidParams  = "invalid_params"
	ErrCanvasTooLarge = "canvas_too_large"
)

// Parent holds what child runs inherit from the task that starts them.
type Parent struct {
	Task *queue.View
	// Versions lists the code of its run. Children use these versions, and the task's own version of its module.
	Versions command.Versions
	Labels   []byte // a JSON object, or nil
	// NewCode lets children use the newest versions instead, where those are compatible.
	NewCode bool
}

// Child is a checked child run: the parts of a canvas's graph, or the start of a workflow. It is empty if the run has started before.
type Child struct {
	Parts    []command.NewRun
	Workflow *command.StartRun
}

// Child checks a run that a task starts. ".TASK" names a task of the parent's module.
// failed says what is wrong with the request; after any other error, try again.
func (s *Submitter) Child(ctx context.Context, parent *Parent, c *queue.ChildRun) (child Child, failed *queue.Error, err error) {
	// A resumed call requests the children from before its last commit again. The task that failed has usually started them.
	if !parent.Task.BegunBy.IsZero() && errors.Is(s.checkRunID(c.ID), errRunExists) {
		return Child{}, nil, nil
	}
	if isWorkflowCall(c.Canvas) {
		child.Workflow, err = s.childWorkflow(ctx, parent, c)
	} else {
		child.Parts, err = s.childParts(ctx, parent, c)
	}
	if err != nil {
		failed, err = taskError(ErrInvalidCanvas, err)
	}
	return child, failed, err
}

// Callback checks a single call that the cluster makes on behalf of a task, and returns its run. It reports errors like Child.
func (s *Submitter) Callback(ctx context.Context, parent *Parent, call []byte) (run command.NewRun, failed *queue.Error, err error) {
	child, failed, err := s.Child(ctx, parent, &queue.ChildRun{ID: NewRunID(), Canvas: call})
	switch {
	case failed != nil || err != nil:
		return run, failed, err
	case len(child.Parts) != 1:
		return run, &queue.Error{Type: ErrCanvasTooLarge, Message: "a callback must be a single call"}, nil
	}
	return child.Parts[0], nil, nil
}

func (s *Submitter) childParts(ctx context.Context, parent *Parent, c *queue.ChildRun) ([]command.NewRun, error) {
	r, err := s.childWithBestCode(ctx, parent, c)
	if err != nil {
		return nil, err
	}
	parts := make([]command.NewRun, len(r.parts.list))
	for i := range parts {
		if parts[i], err = r.part(i); err != nil {
			return nil, err
		}
		for k := range parts[i].Part.Specs {
			if spec := &parts[i].Part.Specs[k]; parent.Task.Spec.VersionNamed && spec.Module == parent.Task.Spec.Module {
				spec.VersionNamed = true
			}
		}
	}
	return parts, nil
}

// workflowCall is what a task sends instead of a canvas to start a workflow.
type workflowCall struct {
	Workflow string          `json:"workflow"`
	Params   json.RawMessage `json:"params"`
}

// isWorkflowCall looks only at the first member, because a canvas can be large.
func isWorkflowCall(text []byte) bool {
	return bytes.HasPrefix(bytes.TrimLeft(text, "{ \t\r\n"), []byte(`"workflow"`))
}

func (s *Submitter) childWorkflow(ctx context.Context, parent *Parent, c *queue.ChildRun) (*command.StartRun, error) {
	var call workflowCall
	decoder := json.NewDecoder(bytes.NewReader(c.Canvas))
	decoder.DisallowUnknownFields()
	if len(c.Canvas) > queue.MaxRunMeta || decoder.Decode(&call) != nil {
		return nil, fieldError("workflow", fmt.Sprintf(`must be {"workflow": NAME, "params": {…}}, with at most %d KiB`, queue.MaxRunMeta>>10))
	}
	spec := &parent.Task.Spec
	version := parent.Versions.Of(command.KindWorkflow, call.Workflow)
	d, err := s.FindWorkflow(spec.Namespace, call.Workflow, version)
	if err != nil {
		return nil, err
	}
	if err := s.checkMayStart(spec, &d); err != nil {
		return nil, err
	}
	var inherited wire.Canvas
	if err := inheritLabels(&inherited, parent.Labels); err != nil {
		return nil, err
	}
	in := &wire.WorkflowStart{Params: call.Params, Labels: inherited.Labels, Version: int(version)}
	start, err := s.StartRun(ctx, &d, in, "task:"+parent.Task.ID.String())
	if err != nil {
		return nil, err
	}
	start.ID = c.ID
	return start, s.checkRunID(c.ID)
}

// checkMayStart lets a task start the workflows of its own module. Others can use connections
// that the module has no access to, so they need a capability.
func (s *Submitter) checkMayStart(spec *queue.Spec, workflow *command.Document) error {
	doc, err := ReadWorkflow(workflow)
	if err != nil || doc.Module == spec.Module {
		return err
	}
	d, err := s.findTaskDefaults(scope{namespace: spec.Namespace}, spec.Module, spec.Task, spec.Version)
	if err != nil || d != nil && d.startsWorkflows {
		return err
	}
	return fieldError("workflow", workflow.Name+` does not belong to this module: give the task the capability "workflows"`)
}

// Detached checks a canvas that a task starts while it runs, and returns its run, which can have
// any size. It calls the newest version of the module, so that a task that starts itself again
// does not stay with an old one. It returns nil if the canvas has ids of tasks that exist and
// have not ended, or if the run exists, as when a worker repeats its request.
func (s *Submitter) Detached(ctx context.Context, task *queue.View, labels []byte, c *queue.ChildRun) (*Run, error) {
	r, err := s.childCanvas(ctx, task, nil, labels, c)
	if errors.Is(err, errRunExists) {
		return nil, nil //nolint:nilnil // there is nothing to start
	}
	if err == nil {
		r.meta.Starter = &Starter{Module: task.Spec.Module, Task: task.Spec.Task, Version: task.Spec.Version}
		r.ReuseIDs()
		var earlier []queue.ID
		if earlier, err = r.Earlier(); earlier != nil {
			r = nil
		}
	}
	if err == nil {
		return r, nil
	}
	failed, err := taskError(ErrInvalidCanvas, err)
	if err != nil {
		return nil, err
	}
	return nil, errors.New(failed.Message)
}

func (s *Submitter) child(ctx context.Context, parent *queue.View, versions command.Versions, labels []byte, c *queue.ChildRun) (*Run, error) {
	r, err := s.childCanvas(ctx, parent, versions, labels, c)
	if err != nil {
		return nil, err
	}
	switch earlier, err := r.Earlier(); {
	case err != nil:
		return nil, err
	case earlier != nil:
		return nil, fieldError("id", fmt.Sprintf("a task with the id %q exists", r.clients[0].Text))
	}
	return r, nil
}

// childCanvas reads a canvas, and adds what it inherits from the task.
func (s *Submitter) childCanvas(ctx context.Context, parent *queue.View, versions command.Versions, labels []byte, c *queue.ChildRun) (*Run, error) {
	var canvas wire.Canvas
	if err := wire.DecodeNoCopy(c.Canvas, &canvas); err != nil {
		return nil, err
	}
	if canvas.Call != nil && canvas.Call.IdempotencyKey != "" {
		return nil, fieldError("idempotency_key", "not supported for child runs: a task starts each of them once, when its attempt is accepted")
	}
	changeCanvas(&canvas, qualifier(parent.Spec.Module))
	if err := inheritLabels(&canvas, labels); err != nil {
		return nil, err
	}
	r, err := s.singleCanvas(ctx, scope{namespace: parent.Spec.Namespace, versions: versions}, &canvas)
	if err != nil {
		return nil, err
	}
	r.ID = c.ID
	return r, s.checkRunID(c.ID)
}

var errRunExists = fieldError("id", "a run with this id exists: use a new id")

// checkRunID checks an id that a sandbox has chosen. The state machine knows only unfinished runs,
// so it would let the new run overwrite the results of an ended one, even in another namespace.
func (s *Submitter) checkRunID(id queue.ID) error {
	if !id.IsReservedForRuns() {
		return fieldError("id", fmt.Sprintf("%s cannot be the id of a new run", id))
	}
	exists, err := s.cluster.RunExists(id)
	if err != nil {
		return fmt.Errorf("look up run %s: %w", id, err)
	}
	if exists {
		return errRunExists
	}
	return nil
}

// inheritLabels adds the labels of the parent task, except those that the canvas sets itself.
func inheritLabels(c *wire.Canvas, labels []byte) error {
	if len(labels) == 0 {
		return nil
	}
	all := map[string]string{}
	if err := json.Unmarshal(labels, &all); err != nil {
		return fmt.Errorf("read the labels of a task: %w", err)
	}
	own := &c.Labels
	if c.Call != nil {
		own = &c.Call.Labels
	}
	maps.Copy(all, *own)
	*own = all
	if len(all) > MaxLabels {
		return fieldError("labels", fmt.Sprintf("more than %d, including those of the parent task", MaxLabels))
	}
	return nil
}

// ChildParams checks the parameters that a node passes to runs of another workflow, and adds
// their defaults. failed says what is wrong with them.
func (s *Submitter) ChildParams(namespace, name string, version uint32, params []json.RawMessage) (all [][]byte, failed *queue.Error, err error) {
	if all, err = s.childParams(namespace, name, version, params); err != nil {
		failed, err = taskError(ErrInvalidParams, err)
		return nil, failed, err
	}
	if all == nil {
		return nil, TooManyParams(name), nil
	}
	return all, nil, nil
}

// childParams returns nil as soon as the parameters do not fit one command.
func (s *Submitter) childParams(namespace, name string, version uint32, params []json.RawMessage) ([][]byte, error) {
	d, err := s.FindWorkflow(namespace, name, version)
	if err != nil {
		return nil, err
	}
	doc, err := ReadWorkflow(&d)
	if err != nil {
		return nil, err
	}
	compiled, err := schema.CompileParams(doc.Params)
	if err != nil {
		return nil, err
	}
	all, size := make([][]byte, len(params)), 0
	for i := range params {
		all[i], err = compiled.Complete(params[i])
		if err != nil {
			return nil, err
		}
		size += len(all[i])
		if size > command.MaxCommand {
			return nil, nil
		}
	}
	return all, nil
}

// TooManyParams returns the error of a node whose runs of a workflow do not fit one command.
func TooManyParams(workflow string) *queue.Error {
	return &queue.Error{Type: ErrCanvasTooLarge, Message: fmt.Sprintf("the runs of workflow %s need more than %d KiB of parameters in total, "+
		"which is the limit: map over fewer items, or pass references to large data", workflow, command.MaxCommand>>10)}
}
