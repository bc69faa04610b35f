package runs

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// CopyFrom copies from the run to be repeated what the request leaves out.
func (h *Handlers) CopyFrom(namespace, name string, in *wire.WorkflowStart) error {
	if in.Again == "" {
		in.Again = in.RerunOf
	}
	if in.Again == "" {
		return nil
	}
	id, err := queue.ParseID(in.Again)
	if err != nil {
		return endpoint.FieldError("again", err.Error())
	}
	v, err := h.Find(namespace, id)
	if err != nil {
		return err
	}
	if v.Workflow != name {
		return endpoint.FieldError("again", "not a run of workflow "+name)
	}
	var m submit.WorkflowRunMeta
	if err := json.Unmarshal(v.Meta, &m); err != nil {
		return err
	}
	if len(in.Params) <= len("{}") { // none
		in.Params = m.Params
	}
	if in.Labels == nil {
		in.Labels = m.Labels
	}
	if in.LogicalDate == nil {
		in.LogicalDate = &m.LogicalDate
		in.DataIntervalStart = cmp.Or(in.DataIntervalStart, &m.DataIntervalStart)
		in.DataIntervalEnd = cmp.Or(in.DataIntervalEnd, &m.DataIntervalEnd)
	}
	return nil
}

// maxOtherRuns limits the other runs in which one request clears nodes.
const maxOtherRuns = 1000

// clearOthers clears the same nodes in other runs of a workflow. It starts with
// the earliest run, because later runs may depend on it. Nodes that have not
// run there stay unchanged.
func (h *Handlers) clearOthers(req *endpoint.Request, v *workflow.RunProgress, nodes []uint32, in *wire.Clear, others []queue.ID,
	idem *command.Idempotency) (done []string, err error) {
	names := map[string]bool{}
	for _, n := range nodes {
		names[v.Nodes[n].Name] = true
	}
	for _, id := range others {
		other, err := h.localProgress(v.Namespace, id)
		if err != nil {
			return nil, err
		}
		var same []uint32
		for n := range other.Nodes {
			if names[other.Nodes[n].Name] {
				same = append(same, uint32(n))
			}
		}
		if same = chosen(&other, same, in.FailedOnly); len(same) == 0 {
			continue
		}
		if _, err := h.clearNodes(req, &other, requestedClear(req, same, in, idem.In("runs/"+id.String()+"/clear from "+v.ID.String()))); err != nil {
			return nil, err
		}
		done = append(done, id.String())
	}
	return done, nil
}

// otherRuns finds the runs of a workflow with an earlier or a later date, as
// far as the request asks for them. It returns the earliest first.
func (h *Handlers) otherRuns(ctx context.Context, v *workflow.RunProgress, in *wire.Clear) (earlier, later []queue.ID, err error) {
	if !in.Past && !in.Future {
		return nil, nil, nil
	}
	var found []workflow.View
	f := workflow.Filter{Namespace: v.Namespace, Workflow: v.Workflow, Limit: 200}
	for {
		page, next, err := h.backend.Runs(ctx, f)
		if err != nil {
			return nil, nil, err
		}
		for i := range page {
			x := &page[i]
			if x.ID != v.ID && (in.Past && x.LogicalDate < v.LogicalDate || in.Future && x.LogicalDate > v.LogicalDate) {
				found = append(found, workflow.View{ID: x.ID, LogicalDate: x.LogicalDate})
			}
		}
		if len(found) > maxOtherRuns {
			return nil, nil, submit.Refuse(wire.CodeTooLarge, "more than %d runs match: clear them in parts, starting from several runs", maxOtherRuns)
		}
		if next.IsZero() {
			break
		}
		f.Before = next
	}
	slices.SortFunc(found, func(a, b workflow.View) int {
		return cmp.Or(cmp.Compare(a.LogicalDate, b.LogicalDate), a.ID.Compare(b.ID))
	})
	for i := range found {
		if found[i].LogicalDate < v.LogicalDate {
			earlier = append(earlier, found[i].ID)
		} else {
			later = append(later, found[i].ID)
		}
	}
	return earlier, later, nil
}

// putNote changes the note that people read about a run.
func (h *Handlers) putNote(req *endpoint.Request) error {
	var in wire.RunNote
	if err := req.Decode(&in); err != nil {
		return err
	}
	switch {
	case len(in.Note) > submit.MaxNote:
		return endpoint.FieldError("note", "longer than 4 KiB")
	case strings.Contains(in.Note, noteSeparator):
		return endpoint.FieldError("note", "contains a zero character")
	}
	v, err := h.Find(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	if v.Workflow == "" {
		return submit.Refuse(wire.CodeConflict, "run %s is a canvas run: only workflow runs can have notes", req.ID)
	}
	if _, _, err := req.Propose(&command.NoteRun{ID: req.ID, Text: storedNote(in.Note, req.User())}); err != nil {
		return err
	}
	return req.SendNothing()
}
