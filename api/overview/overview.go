package overview

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	maxEntries = wire.MaxOverviewEntries
	maxNext    = 20
)

// getOverview returns what needs attention.
func (h *Handlers) getOverview(req *endpoint.Request) error {
	now := time.Now()
	since, until, err := rangeOf(req, now, 24*time.Hour)
	if err != nil {
		return err
	}
	closed, err := req.Flag("closed")
	if err != nil {
		return err
	}
	failures := queue.FailureFilter{Namespace: req.Namespace, Open: !closed, Runs: !closed}
	if closed {
		failures.Since = since
		if until != now.UnixNano() { // the cluster's time can be a bit ahead of this node's
			failures.Until = until
		}
	}
	problems := make(chan []wire.SystemProblem, 1) // a server that does not answer takes some time
	go func() { problems <- h.problems(req) }()
	out := wire.Overview{Since: endpoint.TimeAt(since), Until: endpoint.TimeAt(until), Waits: []wire.WaitGroup{}, Approvals: []wire.OpenApproval{},
		Next: h.next(req.Namespace)}
	err = h.count(req.Context, req.Namespace, &out, since, until)
	if err == nil {
		err = h.addFailures(req.Context, failures, &out)
	}
	if err == nil {
		err = h.addApprovals(req.Namespace, &out)
	}
	for _, w := range h.backend.Waits(req.Namespace) {
		if len(out.Waits) < maxEntries {
			out.Waits = append(out.Waits, waitGroupOf(&w))
		}
	}
	out.Problems = <-problems
	if err != nil {
		return err
	}
	return req.Send(http.StatusOK, &out)
}

// count counts the tasks that have ended, and those that have not.
func (h *Handlers) count(ctx context.Context, namespace string, out *wire.Overview, since, until int64) error {
	groups, err := h.backend.History(ctx, &history.Query{Namespace: namespace, Since: since, Until: until, Step: int64(24 * time.Hour)})
	if err != nil {
		return err
	}
	for i := range groups {
		n := &groups[i].Total.Events
		out.Ended = wire.OverviewEnded{Success: int64(n[history.Success]), Failure: int64(n[history.Failure]), Revoked: int64(n[history.Revoked])}
	}
	for _, q := range h.backend.Queues(namespace) {
		out.Waiting, out.Running, out.Dead = out.Waiting+q.Pending+q.Scheduled, out.Running+q.Running, out.Dead+q.Dead
	}
	return nil
}

// maxFailures limits the failed tasks that one request groups.
const maxFailures = 20_000

// addFailures groups the failed tasks by cause. Expected errors, and failures that others have
// caused, need no attention.
func (h *Handlers) addFailures(ctx context.Context, f queue.FailureFilter, out *wire.Overview) error {
	groups := map[string]*wire.FailureGroup{}
	seen := 0
	more, err := h.backend.Failures(ctx, f, func(x *queue.FailedTask) bool {
		if !x.Expected && !x.Consequence {
			addFailure(groups, x)
			seen++
		}
		return seen < maxFailures
	})
	if err != nil {
		return err
	}
	out.Failures = make([]wire.FailureGroup, 0, len(groups))
	for _, g := range groups {
		out.Failures = append(out.Failures, *g)
	}
	slices.SortFunc(out.Failures, func(a, b wire.FailureGroup) int {
		return cmp.Or(b.LastAt.Compare(a.LastAt.Time), cmp.Compare(a.Cause, b.Cause))
	})
	out.FailuresTruncated = !more.IsZero() || len(out.Failures) > maxEntries
	out.Failures = out.Failures[:min(len(out.Failures), maxEntries)]
	for i := range out.Failures {
		if err := h.addNode(f.Namespace, &out.Failures[i]); err != nil {
			return err
		}
	}
	return nil
}

func addFailure(groups map[string]*wire.FailureGroup, x *queue.FailedTask) {
	cause, at := x.Cause(), endpoint.TimeAt(x.At)
	g := groups[cause]
	if g == nil {
		g = &wire.FailureGroup{Cause: cause, Task: x.Name, FirstAt: at}
		groups[cause] = g
	}
	g.Count++
	if x.Open() && !x.IsRun() {
		g.Retryable++
	}
	if at.Before(g.FirstAt.Time) {
		g.FirstAt = at
	}
	if at.After(g.LastAt.Time) {
		g.LastAt, g.TaskID, g.Error = at, x.ID.String(), &wire.Error{Type: x.Type, Message: x.Message}
		if x.IsRun() {
			g.Task = ""
			g.TaskID = ""
			g.Workflow = x.Name
			g.RunID = x.ID.String()
		}
	}
}

// addNode adds the node of a workflow to which the newest task of a group belongs.
func (h *Handlers) addNode(namespace string, g *wire.FailureGroup) error {
	if g.TaskID == "" {
		return nil
	}
	id, err := queue.ParseID(g.TaskID)
	if err != nil {
		return err
	}
	n, ok, err := h.backend.NodeOf(id)
	if ok {
		g.Workflow = n.Workflow
		g.Node = n.Node
		g.RunID = n.Run.String()
		g.LogicalDate = endpoint.TimeAt(n.LogicalDate)
		g.Timezone = endpoint.Timezone(h.backend, namespace, n.Workflow)
	}
	return err
}

func (h *Handlers) addApprovals(namespace string, out *wire.Overview) error {
	list, err := h.backend.Approvals(namespace, maxEntries)
	for i := range list {
		a := &list[i]
		v := wire.OpenApproval{RunID: a.Run.String(), Workflow: a.Workflow, Node: a.Node, LogicalDate: endpoint.TimeAt(a.LogicalDate),
			Since: endpoint.TimeAt(a.Since), ExpiresAt: endpoint.TimeAt(a.Until), Timezone: endpoint.Timezone(h.backend, namespace, a.Workflow)}
		var asks struct {
			Subject json.RawMessage `json:"subject"`
		}
		if json.Unmarshal(a.Request, &asks) == nil {
			v.Approval = a.Request
			if json.Unmarshal(asks.Subject, &v.Subject) != nil { // an expression can return any JSON
				v.Subject = string(asks.Subject)
			}
		}
		out.Approvals = append(out.Approvals, v)
	}
	return err
}

// next returns the next ticks of all schedules, the soonest first.
func (h *Handlers) next(namespace string) []wire.NextStart {
	list := []wire.NextStart{}
	for _, s := range h.backend.Schedules(namespace) {
		if s.Paused || s.Next == 0 {
			continue
		}
		n := wire.NextStart{At: endpoint.TimeAt(s.Next), Schedule: s.Name}
		var target struct{ Workflow, Task string }
		if json.Unmarshal(s.Body, &target) == nil {
			n.Workflow, n.Task = target.Workflow, target.Task
		}
		list = append(list, n)
	}
	slices.SortStableFunc(list, func(a, b wire.NextStart) int { return a.At.Compare(b.At.Time) })
	return list[:min(len(list), maxNext)]
}
