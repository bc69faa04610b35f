package overview

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Severities of problems.
const (
	severe  = "error"
	warning = "warning"
)

// report collects problems.
type report []wire.SystemProblem

func (r *report) add(severity, about, name, format string, args ...any) {
	*r = append(*r, wire.SystemProblem{Severity: severity, About: about, Name: name, Text: fmt.Sprintf(format, args...)})
}

// problems returns what is wrong with the cluster and with the objects of a namespace, errors
// first.
func (h *Handlers) problems(req *endpoint.Request) []wire.SystemProblem {
	r, namespace := report{}, req.Namespace
	if h.backend.Paused() {
		r.add(severe, "node", "", "The cluster is paused after a restore, so nothing runs. Resume it with: windrow cluster resume")
	}
	h.checkServers(req, &r)
	h.checkWorkers(req, &r)
	for _, w := range h.backend.Waits(namespace) {
		if w.Reason == queue.WaitsForWorker {
			r.add(severe, "queue", w.Queue, "No worker serves queue %s, where %d tasks wait.", w.Queue, w.Count)
		}
	}
	for _, o := range h.backend.Outboxes(namespace) {
		if o.Disabled != "" {
			r.add(severe, "webhook", o.Name, "Webhook %s is disabled: %s.", o.Name, o.Disabled)
		} else if retried := len(o.Slots); retried > 0 && !o.Paused {
			r.add(warning, "webhook", o.Name, "Webhook %s has %d events that the receiver has not accepted yet.", o.Name, o.Pending)
		}
	}
	for _, s := range h.backend.Schedules(namespace) {
		if s.LastError != "" {
			r.add(severe, "schedule", s.Name, "Schedule %s could not start its last run: %s", s.Name, s.LastError)
		}
	}
	slices.SortStableFunc(r, func(a, b wire.SystemProblem) int { return cmp.Compare(a.Severity, b.Severity) }) // "error" comes first
	return r[:min(len(r), maxEntries)]
}

func (h *Handlers) checkServers(req *endpoint.Request, r *report) {
	if why := h.backend.LowDisk(); why != "" {
		r.add(severe, "disk", "", "New work is refused: %s.", why)
	}
	st, err := h.backend.Status(req.Context)
	if err != nil {
		r.add(severe, "node", "", "The state of the cluster is unknown: %s.", err)
		return
	}
	if st.Leader == "" {
		r.add(severe, "node", "", "The cluster has no leader, so it accepts no work.")
	}
	for i := range st.Nodes {
		switch n := &st.Nodes[i]; {
		case n.State == "unreachable":
			r.add(severe, "node", n.ID, "Server %s does not respond.", n.ID)
		case n.Problem != "":
			r.add(severe, "node", n.ID, "Server %s: %s", n.ID, n.Problem)
		}
	}
	h.checkHealth(req, &st, r)
	if n := len(st.IsolatedEntries); n > 0 {
		r.add(warning, "node", "", "%d log entries were skipped in part. Please report them: GET /v1/cluster has the details.", n)
	}
}

// checkHealth adds what the servers, and the workers that the client can see, report about themselves.
func (h *Handlers) checkHealth(req *endpoint.Request, st *wire.Cluster, r *report) {
	visible := map[string]bool{}
	for i := range st.Nodes {
		visible[st.Nodes[i].ID] = true
	}
	for _, w := range req.VisibleWorkers(h.backend.Workers()) {
		visible[w.Worker] = true
	}
	for _, f := range h.backend.Health(req.Context, st) {
		if visible[f.Node] && (f.Severity == severe || f.Severity == warning) {
			r.add(f.Severity, "node", f.Node, "Node %s: %.300s %.300s", f.Node, f.Text, f.Fix)
		}
	}
}

func (h *Handlers) checkWorkers(req *endpoint.Request, r *report) {
	workers := req.VisibleWorkers(h.backend.Workers())
	if len(workers) == 0 {
		r.add(severe, "worker", "", "No worker is connected, so no task runs.")
	}
	for i := range workers {
		if w := &workers[i]; w.Silent {
			r.add(warning, "worker", w.Worker, "Worker %s sends no heartbeats and gets no tasks.", w.Worker)
		}
	}
	for _, w := range req.VisibleWorkers(h.backend.LostWorkers()) {
		r.add(warning, "worker", w.Worker, "Worker %s was lost and has not returned.", w.Worker)
	}
}
