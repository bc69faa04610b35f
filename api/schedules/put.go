package schedules

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// putSchedule creates a schedule (201) or changes it (200). The schedule keeps
// its last tick. Repeating the present definition changes nothing.
func (h *Handlers) putSchedule(req *endpoint.Request) error {
	dry, err := req.Flag("dry_run")
	if err != nil {
		return err
	}
	body, err := req.Body(endpoint.SmallLimit, wire.TypeJSON)
	if err != nil {
		return err
	}
	defer body.Free()
	if len(body.Bytes) == 0 {
		return submit.Refuse(wire.CodeInvalidJSON, `the body is empty: send a schedule such as {"every": "15m", "task": "MODULE.TASK"}`)
	}
	if err := body.Reserve(submit.DefinitionSize * int64(len(body.Bytes))); err != nil {
		return err
	}
	var d wire.ScheduleDefinition
	if err := wire.DecodeNoCopy(body.Bytes, &d); err != nil {
		return err
	}
	if err := req.Start(""); err != nil {
		return err
	}
	p, err := h.submitter.Schedule(req.Context, req.Namespace, req.Name, &d)
	if err != nil {
		return err
	}
	if v, ok := h.backend.Schedule(workflow.ScheduleName{Namespace: req.Namespace, Name: req.Name}); ok && submit.BelongsToWorkflow(&v) && d.Workflow != req.Name {
		return submit.Refuse(wire.CodeConflict, "schedule %q starts the workflow with that name: change it in the workflow, or choose another name", req.Name)
	}
	if dry {
		return h.sendDry(req, req.Namespace, req.Name, p)
	}
	return h.proposeSchedule(req, req.Namespace, req.Name, p)
}

// proposeSchedule stores a schedule and returns it to the client.
func (h *Handlers) proposeSchedule(req *endpoint.Request, namespace, name string, p *submit.Schedule) error {
	created, err := h.Save(req, namespace, name, p)
	if err != nil {
		return err
	}
	status := http.StatusOK
	if created {
		status = http.StatusCreated
	}
	return h.sendSchedule(req, status, namespace, name)
}

// Save creates or updates a schedule. It tries again if a tick came in between.
func (h *Handlers) Save(req *endpoint.Request, namespace, name string, p *submit.Schedule) (created bool, err error) {
	for range endpoint.ChangeTries {
		v, _ := h.backend.Schedule(workflow.ScheduleName{Namespace: namespace, Name: name})
		r, index, err := h.backend.Propose(req.Context, p.Command(v.LastTick))
		if err != nil {
			return false, err
		}
		req.SetIndex(index)
		req.CatchUp(index)
		if r.Code == command.CodeConflict {
			continue
		}
		return r.Created, endpoint.Refused(&r)
	}
	return false, submit.Refuse(wire.CodeConflict, "schedule %q changes too often because of its frequent ticks: pause it first", name)
}

// sendDry returns the schedule that a definition would create, without storing
// it.
func (h *Handlers) sendDry(req *endpoint.Request, namespace, name string, p *submit.Schedule) error {
	v, _ := h.backend.Schedule(workflow.ScheduleName{Namespace: namespace, Name: name})
	v.Name, v.Body, v.Version, v.CreatedAt = name, p.Body, 0, 0
	v.Next = p.Next(v.LastTick)
	out := View(&v)
	return req.Send(http.StatusOK, &out)
}
