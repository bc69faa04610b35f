package runs

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/canvas"
)

// listRuns returns runs, newest first.
func (h *Handlers) listRuns(req *endpoint.Request) error {
	f, err := runFilterOf(req)
	if err != nil {
		return err
	}
	withCode, err := req.Flag("modules")
	if err != nil {
		return err
	}
	items, next, err := h.backend.Runs(req.Context, f)
	if err != nil {
		return err
	}
	page := make([]wire.Run, len(items))
	for i := range items {
		page[i], err = h.viewWithNode(&items[i])
		if err != nil {
			return err
		}
		v := &items[i]
		endedOrCleared := v.State.Final() || len(v.Clears) > 0
		if withCode && v.Workflow != "" && endedOrCleared && v.Tasks <= wire.MaxRunTasks {
			nodes, _, unread := h.backend.RunTasks(v.Namespace, v.ID, 0, wire.MaxRunTasks)
			page[i].Rejected = rejectedSteps(nodes)
			page[i].Modules, err = codeOfSteps(h.backend, v, nodes)
			if err = cmp.Or(unread, err, req.Context.Err()); err != nil {
				return err
			}
		}
	}
	last := ""
	if !next.IsZero() {
		last = string(next[:])
	}
	return endpoint.SendPage(req, page, last)
}

func runFilterOf(req *endpoint.Request) (workflow.Filter, error) {
	f := workflow.Filter{Namespace: req.Namespace, Limit: req.Limit}
	for _, raw := range req.QueryList("state") {
		for name := range strings.SplitSeq(raw, ",") {
			if name == wire.StateFailure {
				name = wire.RunFailed // the state of a failed task has another name
			}
			st, ok := workflow.ParseRunState(name)
			if !ok {
				return f, refusal.New(wire.CodeBadRequest, "invalid state %q: use queued, running, success, failed or cancelled", endpoint.Clip(name))
			}
			f.States = append(f.States, st)
		}
	}
	f.Kind = req.Query("kind")
	if f.Kind != "" && !slices.Contains(Kinds(), f.Kind) {
		return f, refusal.New(wire.CodeBadRequest, "invalid kind %q: use %s", endpoint.Clip(f.Kind), strings.Join(Kinds(), ", "))
	}
	f.Workflow = req.Query("workflow")
	if f.Workflow != "" && !submit.IsName(f.Workflow) {
		return f, refusal.New(wire.CodeBadRequest, "invalid workflow name %q: %s", endpoint.Clip(f.Workflow), submit.NameRules["workflow"])
	}
	f.NoItems = f.Kind == ""
	var err error
	f.TopLevel, err = req.Flag("top_level")
	if err != nil {
		return f, err
	}
	f.Since, err = req.Time("since")
	if err != nil {
		return f, err
	}
	f.Until, err = req.Time("until")
	if err != nil {
		return f, err
	}
	if req.After != "" && len(req.After) != len(f.Before) {
		return f, req.BadCursor()
	}
	copy(f.Before[:], req.After)
	return f, nil
}

// Kinds returns the kinds of runs.
func Kinds() []string {
	names := []string{command.KindWorkflow}
	for k := canvas.Task; k <= canvas.Chunks; k++ {
		names = append(names, k.String())
	}
	return append(names, command.KindItems)
}

// listRunTasks returns the tasks of a run in the order of its graph.
func (h *Handlers) listRunTasks(req *endpoint.Request) error {
	after := uint64(0)
	if req.After != "" {
		var err error
		if after, err = strconv.ParseUint(req.After, 10, 32); err != nil {
			return req.BadCursor()
		}
	}
	if _, err := h.Find(req.Namespace, req.ID); err != nil {
		return err
	}
	nodes, more, err := h.backend.RunTasks(req.Namespace, req.ID, uint32(after), req.Limit)
	if err != nil {
		return err
	}
	b := []byte(`{"items":[`)
	for i := range nodes {
		if i > 0 {
			b = append(b, ',')
		}
		if b, err = h.appendRunTask(b, &nodes[i], true); err != nil {
			return err
		}
		if len(b) > maxShown && i < len(nodes)-1 {
			nodes, more = nodes[:i+1], true
			break
		}
	}
	b = append(b, ']')
	if more && len(nodes) > 0 {
		b = append(b, `,"next_cursor":"`...)
		b = append(b, endpoint.Cursor(strconv.FormatUint(uint64(nodes[len(nodes)-1].Task.ID.Ordinal()), 10))...)
		b = append(b, '"')
	}
	return req.SendRaw(http.StatusOK, append(b, '}'))
}
