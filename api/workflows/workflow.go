package workflows

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/schedules"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// workflowOf converts a version of a workflow to the form that clients see,
// without its definition.
func (h *Handlers) workflowOf(d *command.Document) (wire.Workflow, submit.WorkflowDoc, error) {
	doc, err := submit.ReadWorkflow(d)
	if err != nil {
		return wire.Workflow{}, doc, err
	}
	w := wire.Workflow{Name: d.Name, Version: d.Version, Description: doc.Description, Tags: doc.Tags, Module: doc.Module, TaskCount: doc.Tasks,
		InUseBy: d.Live, CreatedAt: endpoint.TimeAt(d.CreatedAt)}
	stand := h.backend.RunCounts(d.Namespace, d.Name)
	w.Paused, w.Running, w.Queued = stand.Paused, stand.Running, stand.Queued
	if v, ok := h.backend.Schedule(workflow.ScheduleName{Namespace: d.Namespace, Name: d.Name}); ok && submit.BelongsToWorkflow(&v) {
		w.NextFires = schedules.View(&v).NextFires
	}
	return w, doc, nil
}

// getWorkflow returns one version with its definition, and the numbers of all
// versions.
func (h *Handlers) getWorkflow(req *endpoint.Request) error {
	version, err := req.Version()
	if err != nil {
		return err
	}
	return h.sendWorkflow(req, http.StatusOK, req.Namespace, req.Name, version)
}

// getRunWorkflow returns the version that a run uses. Its workflow can be deleted before it.
func (h *Handlers) getRunWorkflow(req *endpoint.Request) error {
	v, err := h.runs.Find(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	if v.Workflow == "" {
		return refusal.New(wire.CodeConflict, "run %s is a canvas run: it has no workflow", req.ID)
	}
	return h.sendWorkflow(req, http.StatusOK, req.Namespace, v.Workflow, v.Version)
}

func (h *Handlers) sendWorkflow(req *endpoint.Request, status int, namespace, name string, version uint32) error {
	d, err := h.submitter.FindWorkflow(namespace, name, version)
	if err != nil {
		return err
	}
	w, doc, err := h.workflowOf(&d)
	if err != nil {
		return err
	}
	w.Definition, err = doc.Definition()
	if err != nil {
		return fmt.Errorf("decompress the definition of workflow %s: %w", name, err)
	}
	w.Upstream, err = h.backend.Upstream(d.Workflow.Plan)
	if err != nil {
		return err
	}
	for _, v := range h.backend.Versions(command.KindWorkflow, namespace, name) {
		w.Versions = append(w.Versions, v.Version)
	}
	return req.Send(status, &w)
}

// listWorkflows returns the newest version of each workflow, sorted by name.
// ?tag= selects the workflows that have all given tags.
func (h *Handlers) listWorkflows(req *endpoint.Request) error {
	tags := req.QueryList("tag")
	return endpoint.SendDocuments(req, command.KindWorkflow, func(d *command.Document) (wire.Workflow, bool, error) {
		w, _, err := h.workflowOf(d)
		return w, !slices.ContainsFunc(tags, func(t string) bool { return !slices.Contains(w.Tags, t) }), err
	})
}

// deleteWorkflow deletes a workflow with its schedule, or only the version in
// ?version=. Finished runs remain.
func (h *Handlers) deleteWorkflow(req *endpoint.Request) error {
	version, err := req.Version()
	if err != nil {
		return err
	}
	_, _, err = req.Propose(&command.DeleteDocument{Kind: command.KindWorkflow, Namespace: req.Namespace, Name: req.Name, Version: version})
	if err != nil {
		return err
	}
	return req.SendNothing()
}

func (h *Handlers) pauseWorkflow(req *endpoint.Request) error {
	return h.controlWorkflow(req, command.ActionPause)
}

func (h *Handlers) resumeWorkflow(req *endpoint.Request) error {
	return h.controlWorkflow(req, command.ActionResume)
}

// controlWorkflow pauses or resumes the start of new runs of a workflow, and its schedule.
func (h *Handlers) controlWorkflow(req *endpoint.Request, do command.RunAction) error {
	_, err := req.Update(command.KindWorkflow, func() (command.Command, error) {
		if _, err := h.submitter.FindWorkflow(req.Namespace, req.Name, 0); err != nil {
			return nil, err
		}
		cmd := &command.ControlWorkflowRuns{Namespace: req.Namespace, Workflow: req.Name, Action: do, Idem: req.Idempotency}
		if v, ok := h.backend.Schedule(workflow.ScheduleName{Namespace: req.Namespace, Name: req.Name}); ok && submit.BelongsToWorkflow(&v) {
			cmd.Schedule = schedules.Control(&v, do == command.ActionPause)
		}
		return cmd, nil
	})
	if err != nil {
		return err
	}
	return h.sendWorkflow(req, http.StatusOK, req.Namespace, req.Name, 0)
}
