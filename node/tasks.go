package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/lead"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/cluster/tasklog"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/workflow"
)

// taskReader reads tasks for the API. It adds what is not in the log: when an attempt has begun,
// its progress and its live log.
type taskReader struct {
	*server.Server
	leader *lead.Leader
	live   *tasklog.Live
}

func (n *Node) taskReader() *taskReader {
	return &taskReader{Server: n.server, leader: n.leader, live: n.live}
}

// TaskState implements tasks.Backend.
func (r *taskReader) TaskState(namespace string, id queue.ID) (queue.View, bool, error) {
	v, ok, err := r.State.TaskState(namespace, id)
	if b, begun := r.leader.Observed(id, v.Fence); begun && v.State == queue.Received {
		v.State, v.StartedAt = queue.Started, b.At
	}
	return v, ok, err
}

// Task implements tasks.Backend.
func (r *taskReader) Task(namespace string, id queue.ID) (queue.Detail, bool, error) {
	d, ok, err := r.State.Task(namespace, id)
	if ok && !d.Run.IsZero() && !tracing.Mentioned(d.Payload.Headers) {
		r.addTrace(&d)
	}
	r.observe(true, &d.View)
	r.addLocalProgress(&d)
	return d, ok, err
}

// Arguments implements tasks.Backend.
func (r *taskReader) Arguments(ctx context.Context, id queue.ID) (queue.Payload, error) {
	p, err := r.State.Arguments(id)
	if errors.Is(err, replica.ErrBusy) {
		return p, fmt.Errorf("%w: %w", endpoint.ErrBusy, err)
	}
	if err == nil && p.Blob != "" {
		err = blobs.APIError(r.Blobs.Ensure(ctx, p.Blob))
	}
	return p, err
}

// Tasks implements tasks.Backend.
func (r *taskReader) Tasks(ctx context.Context, f queue.Filter) (tasks.Page, error) {
	items, next, err := r.State.Tasks(ctx, f)
	views := make([]*queue.View, len(items))
	for i := range items {
		views[i] = &items[i]
	}
	r.observe(false, views...)
	return tasks.Page{Items: items, Next: next}, err
}

// RunTasks implements runs.TaskReader.
func (r *taskReader) RunTasks(namespace string, id queue.ID, after uint32, limit int) ([]workflow.NodeView, bool, error) {
	nodes, more, err := r.State.RunTasks(namespace, id, after, limit)
	r.observeNodes(nodes)
	return nodes, more, err
}

// RunDetail implements runs.TaskReader.
func (r *taskReader) RunDetail(namespace string, id queue.ID, maxTasks int) (workflow.RunDetail, bool, error) {
	d, ok, err := r.State.RunDetail(namespace, id, maxTasks)
	r.observeNodes(d.Nodes)
	return d, ok, err
}

func (r *taskReader) observeNodes(nodes []workflow.NodeView) {
	views := make([]*queue.View, len(nodes))
	for i := range nodes {
		views[i] = &nodes[i].Task
	}
	r.observe(false, views...)
}

// Dead implements tasks.Backend.
func (r *taskReader) Dead(_ context.Context, f queue.Filter) (tasks.Page, error) {
	p := tasks.Page{Items: r.State.Machine().Dead(f.Namespace, f.Queue, f.Before, f.Limit)}
	if len(p.Items) > 0 && len(p.Items) == f.Limit {
		p.Next = p.Items[len(p.Items)-1].ID
	}
	return p, nil
}

// TaskLog implements streams.Backend.
func (r *taskReader) TaskLog(ctx context.Context, namespace string, id queue.ID, q queue.LogQuery, to queue.LogSink) error {
	logs := tasklog.Reader{Tasks: r.State, Open: r.Blobs.Open, Live: r.live, Net: r.Net, Node: r.ID, Addr: r.AddrOf}
	found, err := logs.Read(ctx, namespace, id, q, to)
	if err == nil && !found {
		return endpoint.ErrNotFound
	}
	return err
}

// addTrace adds the trace of a task's run to the headers of the task, as the task itself sees them.
func (r *taskReader) addTrace(d *queue.Detail) {
	if run, ok, err := r.State.Run(d.Spec.Namespace, d.Run); ok && err == nil {
		d.Payload.Headers = submit.TraceOfRun(run.Meta).AddTo(d.Payload.Headers)
	}
}

// observation is what the leader knows about an assignment.
type observation struct {
	ID       queue.ID        `json:"id"`
	Fence    queue.Fence     `json:"fence"`
	At       int64           `json:"at,omitempty"`
	Progress json.RawMessage `json:"progress,omitempty"`
	Cold     bool            `json:"cold,omitempty"`
}

const (
	// callObserved requests observations from the leader.
	callObserved = "node.observed"
	// observeWithin limits the time that a response waits for observations. Without them
	// it is still useful.
	observeWithin = 500 * time.Millisecond
)

// observedAsk is the request of another node.
type observedAsk struct {
	List     []observation `json:"list"`
	Progress bool          `json:"progress"` // include the progress
}

// answerObserved returns the observations of this node if it leads.
func (r *taskReader) answerObserved(_ context.Context, body []byte) ([]byte, error) {
	var ask observedAsk
	if err := json.Unmarshal(body, &ask); err != nil {
		return nil, fmt.Errorf("decode the request for observations: %w", err)
	}
	for i := range ask.List {
		x := &ask.List[i]
		b, ok := r.leader.Observed(x.ID, x.Fence)
		if !ok {
			x.Cold = r.leader.IsCold(x.ID, x.Fence)
			continue
		}
		x.At = b.At
		if ask.Progress {
			x.Progress = b.Progress
		}
	}
	return json.Marshal(ask.List)
}

// observe adds what is not in the log: when the attempts have begun or why not, and optionally
// their progress. If the leader does not respond, the tasks stay as they are in the log.
func (r *taskReader) observe(progress bool, views ...*queue.View) {
	ask := observedAsk{Progress: progress}
	var open []*queue.View
	for _, v := range views {
		if v.State != queue.Received {
			continue
		}
		if b, ok := r.leader.Observed(v.ID, v.Fence); ok {
			observed(v, b.At, b.Progress)
			continue
		}
		if r.leader.IsCold(v.ID, v.Fence) {
			v.WaitsFor = queue.WaitsForColdStart
			continue
		}
		ask.List = append(ask.List, observation{ID: v.ID, Fence: v.Fence})
		open = append(open, v)
	}
	l, _ := r.Cluster().Leadership()
	if len(ask.List) == 0 || l.Self || l.Addr == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), observeWithin)
	defer cancel()
	body, err := json.Marshal(ask)
	if err != nil {
		return
	}
	body, err = r.Net.Call(ctx, l.Addr, callObserved, body)
	var list []observation
	if err != nil || json.Unmarshal(body, &list) != nil || len(list) != len(open) {
		r.Log.Debug("get the leader's observations", "leader", l.ID, "err", err)
		return
	}
	for i, v := range open {
		observed(v, list[i].At, list[i].Progress)
		if list[i].Cold {
			v.WaitsFor = queue.WaitsForColdStart
		}
	}
}

func observed(v *queue.View, at int64, progress []byte) {
	if at != 0 {
		v.State, v.StartedAt, v.Progress = queue.Started, at, progress
	}
}

// addLocalProgress adds the newest progress of an attempt on this node, which the leader
// may not know yet, or the last progress of a finished task.
func (r *taskReader) addLocalProgress(d *queue.Detail) {
	if d.State.Final() {
		for i := range d.Attempts {
			if a := &d.Attempts[i]; a.Number == d.Attempt {
				d.Progress = a.Progress
			}
		}
		return
	}
	for i := len(d.Attempts) - 1; i >= 0 && d.Progress == nil && d.Attempts[i].Error == nil; i-- { // from before a wait
		d.Progress = d.Attempts[i].Progress
	}
	if d.State == queue.Started && d.Worker == r.ID {
		if progress := r.live.LastProgress(d.ID, d.Attempt); progress != nil {
			d.Progress = progress
		}
	}
}
