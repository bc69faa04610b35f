package tasks

import (
	"context"
	"net/http"
	"strings"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/calltext"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// listTasks returns the tasks that match the query parameters, newest first.
func (h *Handlers) listTasks(req *endpoint.Request) error {
	f, err := filterOf(req)
	if err != nil {
		return err
	}
	f.Version, err = req.Version()
	if err != nil {
		return err
	}
	// The names of positional arguments are not stored with a task. A name alone would find only some calls, so names need "=".
	named := strings.Contains(f.Text, "=")
	f.Arguments = func(s *queue.Spec, p *queue.Payload) string {
		return calltext.Whole(p, h.submitter.Parameters(s), named)
	}
	return h.sendPage(req, f, h.backend.Tasks)
}

// listDead returns the dead letters of a queue.
func (h *Handlers) listDead(req *endpoint.Request) error {
	f, err := filterOf(req)
	if err != nil {
		return err
	}
	f.Queue = req.Name
	return h.sendPage(req, f, h.backend.Dead)
}

func (h *Handlers) sendPage(req *endpoint.Request, f queue.Filter, read func(context.Context, queue.Filter) (Page, error)) error {
	page, err := read(req.Context, f)
	if err != nil {
		return err
	}
	b := make([]byte, 0, 64+512*len(page.Items))
	b = append(b, `{"items":[`...)
	for i := range page.Items {
		if i > 0 {
			b = append(b, ',')
		}
		b = h.AppendRow(b, &page.Items[i])
	}
	b = append(b, ']')
	if !page.Next.IsZero() {
		b = append(b, `,"next_cursor":"`...)
		b = append(b, endpoint.Cursor(string(page.Next[:]))...)
		b = append(b, '"')
	}
	return req.SendRaw(http.StatusOK, append(b, '}'))
}

// maxWorker is the limit of a worker's id, in bytes.
const maxWorker = 255

// maxText is the limit of a text to search for, in bytes.
const maxText = 255

// filterOf parses the filters, limit and cursor.
func filterOf(req *endpoint.Request) (queue.Filter, error) {
	f := queue.Filter{Namespace: req.Namespace, Limit: req.Limit}
	var err error
	f.States, err = statesOf(req)
	if err != nil {
		return f, err
	}
	f.Task, f.Queue, f.Worker = req.Query("task"), req.Query("queue"), req.Query("worker")
	if f.Task != "" && !submit.IsTaskName(f.Task) {
		return f, refusal.New(wire.CodeBadRequest, "invalid task %q: use its name, or that of a module", endpoint.Clip(f.Task))
	}
	if len(f.Worker) > maxWorker {
		return f, refusal.New(wire.CodeBadRequest, "invalid worker %q: longer than 255 bytes", endpoint.Clip(f.Worker))
	}
	f.Labels, err = labelsOf(req)
	if err != nil {
		return f, err
	}
	if f.Queue != "" && !submit.IsName(f.Queue) {
		return f, refusal.New(wire.CodeBadRequest, "invalid queue name %q: %s", endpoint.Clip(f.Queue), submit.NameRules["queue"])
	}
	f.Text, f.Error, f.Cause = req.Query("q"), req.Query("error"), req.Query("cause")
	if len(f.Text) > maxText || len(f.Error) > maxText {
		return f, refusal.New(wire.CodeBadRequest, "the text to search for has more than %d bytes", maxText)
	}
	if f.Cause != "" && !queue.IsCause(f.Cause) {
		return f, refusal.New(wire.CodeBadRequest, "invalid cause %q: use one from GET /v1/overview", endpoint.Clip(f.Cause))
	}
	f.Open, err = req.Flag("open")
	if err != nil {
		return f, err
	}
	if text := req.Query("min_duration"); text != "" {
		d, err := wire.ParseDuration(text)
		if err != nil {
			return f, refusal.New(wire.CodeBadRequest, "?min_duration: %v", err)
		}
		f.MinDuration = int64(d)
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

// labelsOf parses ?label=NAME=VALUE, which may be repeated.
func labelsOf(req *endpoint.Request) (map[string]string, error) {
	var labels map[string]string
	for _, raw := range req.QueryList("label") {
		name, value, ok := strings.Cut(raw, "=")
		if !ok || name == "" || len(raw) > 2*submit.MaxLabel+1 || len(labels) == submit.MaxLabels {
			return nil, refusal.New(wire.CodeBadRequest, "invalid label %q: use NAME=VALUE, and repeat the parameter for more labels", endpoint.Clip(raw))
		}
		if labels == nil {
			labels = map[string]string{}
		}
		labels[name] = value
	}
	return labels, nil
}

// statesOf parses one or more states, separated by commas or in repeated
// parameters ?state=.
func statesOf(req *endpoint.Request) ([]queue.State, error) {
	var states []queue.State
	for _, raw := range req.QueryList("state") {
		for name := range strings.SplitSeq(raw, ",") {
			named := StatesNamed(name)
			if named == nil {
				return nil, refusal.New(wire.CodeBadRequest,
					"invalid state %q: use pending, received, started, retry, success, failure, revoked, skipped, upstream_failed, deferred or removed", endpoint.Clip(name))
			}
			states = append(states, named...)
		}
	}
	return states, nil
}

// StatesNamed returns the states that a name selects, or nil. The log knows only that a task
// is assigned to a worker, so that started also selects received ones. The state failed is
// that of a run.
func StatesNamed(name string) []queue.State {
	switch name {
	case wire.RunFailed:
		return []queue.State{queue.Failure}
	case wire.StateStarted:
		return []queue.State{queue.Received, queue.Started}
	}
	if state, ok := queue.ParseState(name); ok {
		return []queue.State{state}
	}
	return nil
}
