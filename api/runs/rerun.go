package runs

import (
	"cmp"
	"encoding/json"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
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
	if in.Files == nil {
		in.Files = m.Files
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
