package nodes

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func workerOf(v *queue.WorkerView) wire.Worker {
	w := wire.Worker{ID: v.Worker, Session: v.Session.String(), Queues: v.Queues, Namespaces: v.Namespaces, Labels: v.Labels, Concurrency: v.Running,
		Prefetch: v.Prefetch, Outstanding: v.Outstanding, Limit: v.Limit, Drained: v.Drained, State: "ready", ConnectedAt: wire.At(v.OpenedAt)}
	switch {
	case v.LostAt != 0:
		w.State, w.LostAt, w.Session = "lost", endpoint.TimeAt(v.LostAt), ""
	case v.Silent:
		w.State = "silent"
	case v.Drained && v.Outstanding == 0:
		w.State = "drained"
	case v.Running == 0:
		w.State = "draining"
	}
	_, w.MaxConcurrency = rangeOf(v)
	for _, l := range v.Labels {
		if text, ok := strings.CutPrefix(l, MissingLayersLabel); ok {
			w.MissingLayers = strings.Split(text, "+")
		}
	}
	if w.Queues == nil {
		w.Queues = []string{}
	}
	if w.Labels == nil {
		w.Labels = []string{}
	}
	return w
}

// ConcurrencyLabel starts the label with a worker's concurrency: the initial
// number of simultaneous attempts, and the limit that it can be raised to, such
// as "4-16".
const ConcurrencyLabel = "windrow/concurrency="

// MissingLayersLabel starts the label that lists the sandbox layers that a
// worker lacks, separated by +.
const MissingLayersLabel = "windrow/missing-layers="

// rangeOf parses the ConcurrencyLabel of a worker. It returns 0 and 0 if there
// is none.
func rangeOf(v *queue.WorkerView) (base, limit uint32) {
	for _, l := range v.Labels {
		if text, ok := strings.CutPrefix(l, ConcurrencyLabel); ok {
			if _, err := fmt.Sscanf(text, "%d-%d", &base, &limit); err != nil {
				return 0, 0
			}
		}
	}
	return base, limit
}

// listWorkers returns all workers with an open session, and those that were lost lately.
func (h *Handlers) listWorkers(req *endpoint.Request) error {
	usage := map[string]wire.MachineUsage{}
	if st, err := h.backend.Status(req.Context); err == nil { // only servers report it
		for i := range st.Nodes {
			usage[st.Nodes[i].ID] = st.Nodes[i].MachineUsage
		}
	}
	list := req.VisibleWorkers(slices.Concat(h.backend.Workers(), h.backend.LostWorkers()))
	slices.SortStableFunc(list, func(a, b queue.WorkerView) int { return cmp.Compare(a.Worker, b.Worker) })
	return endpoint.SendList(req, list, func(v *queue.WorkerView) (string, wire.Worker) {
		w := workerOf(v)
		if v.LostAt == 0 {
			w.MachineUsage = usage[v.Worker]
		}
		return v.Worker, w
	})
}

// findWorker returns a worker with an open session.
func (h *Handlers) findWorker(req *endpoint.Request) (queue.WorkerView, error) {
	id := req.Param("id")
	for _, v := range req.VisibleWorkers(h.backend.Workers()) {
		if v.Worker == id {
			return v, nil
		}
	}
	return queue.WorkerView{}, refusal.New(wire.CodeNotFound, "no worker %q is connected: GET /v1/workers lists all workers", endpoint.Clip(id))
}

// getWorker returns one worker.
func (h *Handlers) getWorker(req *endpoint.Request) error {
	v, err := h.findWorker(req)
	if err != nil {
		return err
	}
	w := workerOf(&v)
	return req.Send(http.StatusOK, &w)
}

// drainWorker stops assigning tasks to a worker.
func (h *Handlers) drainWorker(req *endpoint.Request) error {
	return h.pauseWorker(req, true)
}

// resumeWorker assigns tasks to a drained worker again.
func (h *Handlers) resumeWorker(req *endpoint.Request) error {
	return h.pauseWorker(req, false)
}

func (h *Handlers) pauseWorker(req *endpoint.Request, paused bool) error {
	return h.controlWorker(req, func(d *command.PutDocument) { d.Attributes.Paused = paused })
}

// boundWorker sets the number of simultaneous attempts of a worker, below or
// above its initial value.
func (h *Handlers) boundWorker(req *endpoint.Request) error {
	var ask wire.WorkerLimit
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if ask.Limit == nil {
		return endpoint.FieldError("limit", `required: set how many attempts the worker can run at the same time, such as {"limit": 4}, or 0 for its --concurrency`)
	}
	return h.controlWorker(req, func(d *command.PutDocument) { d.Attributes.Concurrency = *ask.Limit })
}

// workerLimitTimeout limits the wait for a worker to apply its new limit. The
// worker may be disconnected.
const workerLimitTimeout = time.Second

// waitForWorkerLimit waits until a worker has applied its new limit, as far as
// it can.
func (h *Handlers) waitForWorkerLimit(req *endpoint.Request) (queue.WorkerView, error) {
	ctx, cancel := context.WithTimeout(req.Context, workerLimitTimeout)
	defer cancel()
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		v, err := h.findWorker(req)
		base, limit := rangeOf(&v)
		if err != nil || limit == 0 || v.RequestedSlots == max(base, min(v.Limit, limit)) {
			return v, err
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return v, nil
		}
	}
}

func (h *Handlers) controlWorker(req *endpoint.Request, fn func(*command.PutDocument)) error {
	v, err := h.findWorker(req)
	if err != nil {
		return err
	}
	if _, err := req.Change(command.KindWorker, v.Worker, fn); err != nil {
		return err
	}
	if v, err = h.waitForWorkerLimit(req); err != nil {
		return err
	}
	w := workerOf(&v)
	return req.Send(http.StatusOK, &w)
}
