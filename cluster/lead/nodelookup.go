package lead

import (
	"context"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/calltext"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/decide"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// nodeLookup implements decide.Lookup for one decision.
type nodeLookup struct {
	*decider
	ctx   context.Context
	task  queue.ID
	run   *decide.Run
	graph *state.RunGraph
	read  int64 // size of the values read, in bytes
	large bool  // holds the permit for a larger value
}

const (
	// maxText limits the size of a value that an expression can read, and maxRead that
	// of all values of one node, in bytes.
	maxText = 4 << 20
	maxRead = 8 << 20
)

// Name implements decide.Lookup.
func (w *nodeLookup) Name(node uint32) (string, error) {
	n, err := w.cfg.Nodes.Node(w.graph, node)
	if err != nil {
		return "", err
	}
	return n.Name, nil
}

// State implements decide.Lookup.
func (w *nodeLookup) State(node uint32) (queue.State, *queue.Error, error) {
	return w.cfg.Nodes.NodeState(w.run.ID, node)
}

// Result implements decide.Lookup.
func (w *nodeLookup) Result(node uint32) ([]byte, error) {
	r, err := w.cfg.Nodes.NodeResult(w.run.ID, node)
	if err != nil {
		return nil, err
	}
	return w.Read(r)
}

// Task implements decide.Lookup.
func (w *nodeLookup) Task(node uint32) queue.ID { return w.graph.Task(w.run.ID, node) }

// Outcome implements decide.Lookup.
func (w *nodeLookup) Outcome(task queue.ID) (queue.Detail, error) {
	d, _, err := w.cfg.Nodes.Outcome(w.run.Namespace, task)
	return d, err
}

// ItemTasks implements decide.Lookup.
func (w *nodeLookup) ItemTasks(task queue.ID) ([]queue.ID, error) {
	note, runs, err := w.cfg.Nodes.DecisionState(task)
	if err != nil || len(runs) == 0 {
		return nil, err
	}
	first, _, err := w.cfg.Runs.Run(w.run.Namespace, runs[0])
	if err != nil || first.Kind != command.KindItems { // its items are workflows
		return nil, err
	}
	return decide.ItemTasks(note, runs), nil
}

// StoreStdout implements decide.Lookup.
func (w *nodeLookup) StoreStdout(task *queue.Detail) (string, error) {
	stdout, err := w.cfg.Nodes.Stdout(w.ctx, task)
	if err != nil {
		return "", err
	}
	defer stdout.Close()
	digest, err := w.cfg.Submitter.StoreFile(w.ctx, w.run.Namespace, stdout)
	if refused, ok := errors.AsType[*refusal.Error](err); ok && refused.Code == string(command.CodeQuota) {
		return "", &queue.PermanentError{Err: &queue.Error{Type: refused.Code, Message: refused.Detail}}
	}
	return digest, err
}

// maxWhole limits the size of the list of a map node, in bytes.
const maxWhole = 64 << 20

// FullResult implements decide.Lookup. Only one decision at a time can hold a value
// larger than maxText, to limit the memory of the leader.
func (w *nodeLookup) FullResult(node uint32) ([]byte, error) {
	r, err := w.cfg.Nodes.NodeResult(w.run.ID, node)
	if err != nil || r.Blob == "" {
		if r.TooLarge {
			return nil, tooLongToMap("too much to combine")
		}
		return r.JSON, err
	}
	text, size, err := w.cfg.Nodes.Text(w.ctx, r.Blob, maxText)
	if err != nil || text != nil {
		return text, err
	}
	if size > maxWhole {
		return nil, tooLongToMap(fmt.Sprintf("%d MiB", size>>20))
	}
	if !w.large {
		select {
		case w.lists <- struct{}{}:
			w.large = true
		case <-w.ctx.Done():
			return nil, w.ctx.Err()
		}
	}
	text, _, err = w.cfg.Nodes.Text(w.ctx, r.Blob, maxWhole)
	return text, err
}

// close releases the permit for a large value.
func (w *nodeLookup) close() {
	if w.large {
		w.large = false
		<-w.lists
	}
}

func tooLongToMap(size string) error {
	return &expr.Fault{Field: "map.over",
		Reason: fmt.Sprintf("the list has %s; the limit is %d MiB. Return references to large data, or map over pages", size, maxWhole>>20)}
}

// RunResult implements decide.Lookup.
func (w *nodeLookup) RunResult(id queue.ID) (workflow.Result, error) {
	return w.cfg.Runs.RunResult(w.run.Namespace, id)
}

// Succeeded implements decide.Lookup.
func (w *nodeLookup) Succeeded(run queue.ID) ([]bool, error) { return w.cfg.Nodes.Succeeded(run) }

// Items implements decide.Lookup.
func (w *nodeLookup) Items(run queue.ID) ([][]byte, error) { return w.cfg.Nodes.MapItems(run) }

// List implements decide.Lookup.
func (w *nodeLookup) List(tasks []queue.ID) (workflow.Result, error) {
	return w.cfg.Nodes.ListOf(tasks)
}

// Item implements decide.Lookup.
func (w *nodeLookup) Item(task queue.ID) (arguments string, s queue.State, e *queue.Error, err error) {
	v, _, err := w.cfg.Nodes.TaskState(w.run.Namespace, task)
	p := w.cfg.Nodes.KnownArguments(task)
	return calltext.Short(&p, w.cfg.Submitter.Parameters(&v.Spec)), v.State, v.Error, err
}

// Read implements decide.Lookup.
func (w *nodeLookup) Read(r workflow.Result) ([]byte, error) {
	if r.TooLarge {
		return nil, tooLong("too much to combine")
	}
	if r.Blob == "" {
		return r.JSON, nil
	}
	text, size, err := w.cfg.Nodes.Text(w.ctx, r.Blob, min(maxText, maxRead-w.read))
	if err != nil || text != nil {
		w.read += size
		return text, err
	}
	return nil, tooLong(fmt.Sprintf("%d KiB", size>>10))
}

func tooLong(size string) error {
	return &expr.Fault{Reason: fmt.Sprintf("result too large for an expression: "+
		"%s (limit %d MiB each, %d MiB in total). Pass it on unchanged as ${tasks.STEP.result}",
		size, maxText>>20, maxRead>>20)}
}

// Var implements decide.Lookup.
func (w *nodeLookup) Var(name string) ([]byte, error) {
	value, ok := w.cfg.Machine.Variable(w.run.Namespace, name)
	if !ok {
		return nil, nil
	}
	return value, nil
}

// Latest implements decide.Lookup.
func (w *nodeLookup) Latest() (bool, error) {
	if w.run.Schedule == "" || w.run.LogicalDate.IsZero() {
		return true, nil // started manually
	}
	s, ok := w.cfg.Machine.Schedule(workflow.ScheduleName{Namespace: w.run.Namespace, Name: w.run.Schedule})
	return !ok || s.LastTick <= w.run.LogicalDate.UnixNano(), nil
}

// WorkflowRun implements decide.Lookup.
func (w *nodeLookup) WorkflowRun(name string, logical int64, node string, wanted []string) (decide.OtherRun, bool, error) {
	w.notifier.watch(workflowName{w.run.Namespace, name}, w.task, runSensor{logical, node, wanted}) // before reading, so that no change is missed
	return otherRun(w.cfg, w.run.Namespace, name, logical, node)
}

// otherRun returns the state of the newest run of a workflow for a logical date, or that
// of one of its nodes.
func otherRun(cfg *Config, namespace, name string, logical int64, node string) (decide.OtherRun, bool, error) {
	v, ok, err := cfg.Nodes.RunFor(namespace, name, logical)
	if err != nil || !ok {
		return decide.OtherRun{}, false, err
	}
	o := decide.OtherRun{Run: v.ID, State: v.State.String(), Ended: v.State.Final()}
	if node == "" {
		return o, true, nil
	}
	o.State = ""
	g, err := cfg.Nodes.Graph(v.ID)
	if err != nil {
		return o, true, err
	}
	for n := range uint32(g.Len()) {
		of, err := cfg.Nodes.Node(&g, n)
		if err != nil {
			return o, true, err
		}
		if of.Name == node {
			s, _, err := cfg.Nodes.NodeState(v.ID, n)
			if s != 0 {
				o.State = s.String()
			}
			return o, true, err
		}
	}
	return o, true, &expr.Fault{Field: "sensor.run", Reason: fmt.Sprintf("workflow %s has no step %s", name, node)}
}

// Asset implements decide.Lookup.
func (w *nodeLookup) Asset(name string) (workflow.AssetEvent, bool, error) {
	of := workflow.AssetName{Namespace: w.run.Namespace, Name: name}
	w.assetNotifier.watch(of, w.task) // before reading, so that no event is missed
	list, err := w.cfg.Nodes.AssetEvents(of, 1)
	if err != nil || len(list) == 0 {
		return workflow.AssetEvent{}, false, err
	}
	return list[0], true, nil
}
