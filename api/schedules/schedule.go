package schedules

import (
	"net/http"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// nextShown is the number of future ticks in an answer.
const nextShown = 5

// View converts a schedule to the form that clients see.
func View(v *workflow.ScheduleView) wire.Schedule {
	out := wire.Schedule{Name: v.Name, Version: v.Version, Definition: v.Body, Paused: v.Paused, NextFires: []wire.Time{},
		LastTick: endpoint.TimeAt(v.LastTick), Buffered: endpoint.TimeAt(v.Buffered), Fired: v.Fired, Skipped: v.Skipped, Missed: v.Missed, Failed: v.Failed,
		LastError: v.LastError, UpdatedAt: endpoint.TimeAt(v.CreatedAt)}
	if !v.LastRun.IsZero() {
		out.LastRun = v.LastRun.String()
	}
	if len(v.NextTickRun) > 0 && v.Next != 0 && !v.Paused {
		out.NextFires = append(out.NextFires, endpoint.TimeAt(v.Next))
	} else if rule, _, ok := submit.RuleOf(v); ok && v.Next != 0 && !v.Paused {
		for _, t := range rule.Upcoming(time.Unix(0, v.Next-1), nextShown) {
			out.NextFires = append(out.NextFires, wire.Time{Time: t.UTC()})
		}
	}
	return out
}

// listSchedules returns all schedules of a namespace, by name.
func (h *Handlers) listSchedules(req *endpoint.Request) error {
	return endpoint.SendList(req, h.backend.Schedules(req.Namespace), func(v *workflow.ScheduleView) (string, wire.Schedule) { return v.Name, View(v) })
}

// getSchedule returns a schedule.
func (h *Handlers) getSchedule(req *endpoint.Request) error {
	return h.sendSchedule(req, http.StatusOK, req.Namespace, req.Name)
}

func (h *Handlers) sendSchedule(req *endpoint.Request, status int, namespace, name string) error {
	v, err := h.localSchedule(namespace, name)
	if err != nil {
		return err
	}
	out := View(&v)
	return req.Send(status, &out)
}

func (h *Handlers) localSchedule(namespace, name string) (workflow.ScheduleView, error) {
	v, ok := h.backend.Schedule(workflow.ScheduleName{Namespace: namespace, Name: name})
	if !ok {
		return v, refusal.New(wire.CodeNotFound, "no schedule %q in namespace %q: create it with PUT /v1/schedules/%s", name, namespace, name)
	}
	return v, nil
}

// deleteSchedule deletes a schedule. Its runs continue.
func (h *Handlers) deleteSchedule(req *endpoint.Request) error {
	if _, err := req.Delete(command.KindSchedule, req.Name); err != nil {
		return err
	}
	return req.SendNothing()
}

func (h *Handlers) pauseSchedule(req *endpoint.Request) error {
	return h.controlSchedule(req, true)
}
func (h *Handlers) resumeSchedule(req *endpoint.Request) error {
	return h.controlSchedule(req, false)
}

func (h *Handlers) controlSchedule(req *endpoint.Request, pause bool) error {
	_, err := req.Update(command.KindSchedule, func() (command.Command, error) {
		v, err := h.localSchedule(req.Namespace, req.Name)
		if err != nil {
			return nil, err
		}
		cmd := Control(&v, pause)
		cmd.Idem = req.Idempotency
		return cmd, nil
	})
	if err != nil {
		return err
	}
	return h.sendSchedule(req, http.StatusOK, req.Namespace, req.Name)
}

// Control returns the command that pauses or resumes a schedule. A resumed schedule continues with the next tick.
// If its policy catches up on missed ticks, it continues with the first tick of the pause.
func Control(v *workflow.ScheduleView, pause bool) *command.ControlSchedule {
	cmd := &command.ControlSchedule{Namespace: v.Namespace, Name: v.Name, Pause: pause}
	cmd.Keep = len(v.NextTickRun) > 0 // the task has chosen the next tick
	if rule, d, ok := submit.RuleOf(v); ok && !pause {
		cmd.Keep, _, _ = d.Policy()
		d.Catchup = d.Catchup && !cmd.Keep
		cmd.Next = d.First(rule, time.Now().UnixNano(), v.LastTick)
	}
	return cmd
}

// triggerSchedule starts a run immediately.
func (h *Handlers) triggerSchedule(req *endpoint.Request) error {
	v, err := h.localSchedule(req.Namespace, req.Name)
	if err != nil {
		return err
	}
	run, err := codec.Decode[command.NewRun](v.RunTemplate)
	if err != nil {
		return err
	}
	rule, _, _ := submit.RuleOf(&v)
	id := submit.NewRunID()
	meta := submit.TraceRun(rule.Stamp(run.Meta, req.Name, 0, time.Now().UnixNano()), tracing.Of(req.Context))
	r, index, err := req.Propose(&command.Fire{Namespace: req.Namespace, Name: req.Name, Manual: true, Run: id, Meta: meta, Idem: req.Idempotency})
	if err != nil {
		return err
	}
	req.CatchUp(index)
	if r.Replayed && len(r.IDs) > 0 {
		id = r.IDs[0]
	}
	return req.Send(http.StatusAccepted, &wire.Started{ID: id.String(), Kind: run.Kind, State: workflow.Running.String()})
}
