package schedules

import (
	"net/http"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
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
		return refusal.New(wire.CodeInvalidJSON, `the body is empty: send a schedule such as {"every": "15m", "task": "MODULE.TASK"}`)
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
	if dry {
		if _, err := h.replaced(req, &d); err != nil {
			return err
		}
		return h.sendDry(req, req.Namespace, req.Name, p)
	}
	return h.save(req, &d, p)
}

// replaced returns the schedule that d would replace, or an error if it must not.
// If there is none, the version is command.NoVersion.
func (h *Handlers) replaced(req *endpoint.Request, d *wire.ScheduleDefinition) (workflow.ScheduleView, error) {
	old, exists := h.backend.Schedule(workflow.ScheduleName{Namespace: req.Namespace, Name: req.Name})
	if !exists {
		old.Version = command.NoVersion
	} else if submit.BelongsToWorkflow(&old) && d.Workflow != req.Name {
		return old, refusal.New(wire.CodeConflict, "schedule %q starts the workflow with that name: change it in the workflow, or choose another name", req.Name)
	}
	return old, req.CheckVersion(req.Name, old.Version)
}

// save stores a schedule and returns it to the client. It tries again if a tick or another change came in between.
func (h *Handlers) save(req *endpoint.Request, d *wire.ScheduleDefinition, p *submit.Schedule) error {
	for try := range endpoint.ChangeTries {
		if err := req.Refresh(try); err != nil {
			return err
		}
		old, err := h.replaced(req, d)
		if err != nil {
			return err
		}
		put := p.Command(old.LastTick)
		put.IfVersion = old.Version
		r, index, err := req.Propose(put)
		if r.Code == command.CodeConflict {
			continue
		}
		if err != nil {
			return err
		}
		req.CatchUp(index)
		status := http.StatusOK
		if r.Created {
			status = http.StatusCreated
		}
		return h.sendSchedule(req, status, req.Namespace, req.Name)
	}
	return refusal.New(wire.CodeConflict, "schedule %q changes too often because of its frequent ticks: pause it first", req.Name)
}

// sendDry returns the schedule that a definition would create, without storing
// it.
func (h *Handlers) sendDry(req *endpoint.Request, namespace, name string, p *submit.Schedule) error {
	v, _ := h.backend.Schedule(workflow.ScheduleName{Namespace: namespace, Name: name})
	v.Name = name
	v.Body = p.Body
	v.Version = 0
	v.CreatedAt = 0
	v.Next = p.Next(v.LastTick)
	out := View(&v)
	return req.Send(http.StatusOK, &out)
}
