package runs

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/api/tasks"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// retryTask runs a failed task again. The result of a task never changes, so a new task
// gets the same call. If a workflow run has made the task, its node is cleared.
func (h *Handlers) retryTask(req *endpoint.Request) error {
	var ask wire.RetryOne
	if err := req.Decode(&ask); err != nil {
		return err
	}
	v, ok, err := h.backend.TaskState(req.Namespace, req.ID)
	switch _, repeated := req.Earlier(); {
	case err != nil:
		return err
	case !ok:
		return submit.Refuse(wire.CodeNotFound, "no task %s in namespace %q", req.ID, req.Namespace)
	case repeated:
		req.MarkReplayed(true)
		return h.sendRetry(req, nil)
	case v.State != queue.Failure:
		return submit.Refuse(wire.CodeConflict, "task %s has not failed: its state is %s", v.ID, v.State)
	case !v.ReplayedAs.IsZero():
		return submit.Refuse(wire.CodeConflict, "task %s was already retried, by task or map %s", v.ID, v.ReplayedAs)
	}
	node, parent, err := h.nodeToClear(req.Namespace, v.ID, !v.Run.IsZero())
	if err != nil {
		return err
	}
	if !parent.IsZero() {
		return h.refuseChildRetry(req.Namespace, v.ID, node, parent)
	}
	if !node.IsZero() {
		cleared, err := h.retryNode(req, node, &clearing{code: codeOf(&v.Spec, ask.Version), idem: req.Idempotency})
		switch {
		case errors.Is(err, errNodeRanAgain):
			return submit.Refuse(wire.CodeConflict, "task %s cannot be retried: its step has since been retried or marked", v.ID)
		case errors.Is(err, errNodeRuns):
			return submit.Refuse(wire.CodeConflict, "task %s belongs to a step that is still running: retry it after the step has ended", v.ID)
		case err != nil:
			return err
		}
		return h.sendRetry(req, cleared)
	}
	if _, _, err := h.retryAlone(req, []queue.ID{v.ID}, ask.Version); err != nil {
		return err
	}
	return h.sendRetry(req, nil)
}

// sendRetry responds with the task that has replaced the failed one.
func (h *Handlers) sendRetry(req *endpoint.Request, cleared *wire.Cleared) error {
	out := wire.TaskRetry{ID: req.ID.String(), RetryOf: req.ID.String(), State: queue.Pending.String()}
	old, ok, err := h.backend.TaskState(req.Namespace, req.ID)
	if err != nil {
		return err
	}
	if ok && !old.ReplayedAs.IsZero() {
		out.ID = old.ReplayedAs.String()
		if now, ok, err := h.backend.TaskState(req.Namespace, old.ReplayedAs); err == nil && ok {
			out.State = now.State.String()
			if now.Spec.Module != queue.Builtin {
				out.Module, out.Version = now.Spec.Module, now.Spec.Version
			}
		}
	}
	if cleared != nil {
		out.RunID, out.Nodes, out.Module, out.Version = cleared.ID, cleared.Nodes, cleared.Module, cleared.Version
	}
	return req.Send(http.StatusAccepted, &out)
}

// deepest limits the runs above a task that are looked up.
const deepest = 20

// nodeToClear returns the task of the node that must run again to retry a failed task: the
// task itself, or the map, loop or child canvas to which it belongs. It returns zero if the task
// belongs to no workflow run, so that it can run alone. parent is set if the node's run is a
// child run of that task.
func (h *Handlers) nodeToClear(namespace string, task queue.ID, inRun bool) (node, parent queue.ID, err error) {
	for range deepest {
		if !inRun {
			break
		}
		run, ok, err := h.backend.Run(namespace, task.Run())
		if err != nil || !ok {
			return node, parent, err
		}
		above, ok, err := h.backend.TaskState(namespace, run.Parent)
		switch {
		case err != nil:
			return node, parent, err
		case run.Workflow != "" && ok && above.Spec.IsNode():
			return task, above.ID, nil
		case run.Workflow != "":
			return task, parent, nil
		}
		if run.Kind == command.KindItems && (!above.ReplayedAs.IsZero() || above.State == queue.Revoked) {
			if above.ID, err = mapWithItem(h.backend, namespace, above.ID, task); err != nil {
				return node, parent, err
			}
		}
		task, inRun = above.ID, ok && (above.Spec.IsNode() || above.State == queue.Failure) && !above.Run.IsZero()
	}
	return node, parent, nil
}

// mapWithItem returns the current task of a cleared map if it has kept an item, and otherwise the old task.
func mapWithItem(b Backend, namespace string, old, item queue.ID) (queue.ID, error) {
	v, ok, err := b.RunProgress(namespace, old.Run())
	if err != nil || !ok {
		return old, err
	}
	n, _ := v.Graph.At(old.Ordinal() - 1)
	items, err := b.ItemTasks(namespace, v.Task(n))
	if slices.Contains(items, item) {
		return v.Task(n), nil
	}
	return old, err
}

// refuseChildRetry refuses to retry a task in the child run of a workflow. Clearing its node
// would leave the parent failed, and clearing the parent's node would repeat the whole child.
func (h *Handlers) refuseChildRetry(namespace string, task, node, parent queue.ID) error {
	first, _, err := h.clearCommand(namespace, node)
	if err != nil {
		return err
	}
	then, failed, err := h.clearCommand(namespace, parent)
	if err != nil {
		return err
	}
	advice := "use `" + first + "`"
	if failed { // otherwise the command would repeat all of the parent's node
		advice += ". After that run has succeeded, continue its parent with `" + then + "`"
	}
	return submit.Refuse(wire.CodeConflict, "task %s belongs to a child run, and a retry would repeat all of that run: %s", task, advice)
}

// clearCommand returns the command that clears the node of a task. failed reports that
// the node still has this task, and has ended without success.
func (h *Handlers) clearCommand(namespace string, task queue.ID) (text string, failed bool, err error) {
	v, err := h.localProgress(namespace, task.Run())
	if err != nil {
		return "", false, err
	}
	text = "windrow run retry " + v.ID.String()
	n, _ := v.Graph.At(task.Ordinal() - 1)
	if n == workflow.NoNode {
		return text + " --all", false, nil
	}
	state := v.Nodes[n].State
	return text + " " + v.Nodes[n].Name, v.Task(n) == task && (state == queue.Failure || state == queue.Revoked), nil
}

// childFilter leaves out the tasks in child runs of workflows, which cannot be retried.
type childFilter struct {
	h         *Handlers
	namespace string
	refused   error // why the first one was left out
}

// others returns the tasks that can be retried.
func (f *childFilter) others(tasks []queue.ID) (rest []queue.ID, err error) {
	for _, id := range tasks {
		v, ok, err := f.h.backend.TaskState(f.namespace, id)
		if err != nil {
			return nil, err
		}
		node, parent, err := f.h.nodeToClear(f.namespace, id, ok && !v.Run.IsZero())
		switch {
		case err != nil:
			return nil, err
		case parent.IsZero():
			rest = append(rest, id)
		case f.refused == nil:
			f.refused = f.h.refuseChildRetry(f.namespace, id, node, parent)
		}
	}
	return rest, nil
}

// Reasons why a node is not cleared.
var (
	errNodeRanAgain = errors.New("the step has a newer task")
	errNodeRuns     = errors.New("the step has not ended") // such as a map whose other items run
)

// retryNode clears the node of a task with everything downstream.
func (h *Handlers) retryNode(req *endpoint.Request, task queue.ID, c *clearing) (*wire.Cleared, error) {
	v, err := h.localProgress(req.Namespace, task.Run())
	if err != nil {
		return nil, err
	}
	n, _ := v.Graph.At(task.Ordinal() - 1)
	if n == workflow.NoNode || v.Task(n) != task {
		return nil, errNodeRanAgain
	}
	if !v.Nodes[n].State.Final() {
		return nil, errNodeRuns
	}
	c.named, c.nodes = v.Nodes[n].Name, chosen(&v, append([]uint32{n}, v.Graph.Descendants(n)...), false)
	return h.clearNodes(req, &v, c)
}

// codeOf returns a version of a task's module. It has no name for a built-in task.
func codeOf(spec *queue.Spec, version uint32) command.DocumentVersion {
	if spec.Module == queue.Builtin {
		return command.DocumentVersion{Version: version}
	}
	return command.DocumentVersion{Name: spec.Module, Version: version}
}

// retryAlone creates new tasks with the calls of failed ones. If an earlier request with the
// same idempotency key has done so, it returns the tasks of that request.
func (h *Handlers) retryAlone(req *endpoint.Request, old []queue.ID, version uint32) (retried, news []queue.ID, err error) {
	if _, repeated := req.Earlier(); len(old) == 0 && !repeated {
		return nil, nil, nil
	}
	batch, err := h.tasks.Replays(req.Context, req.Namespace, old, version)
	if err != nil {
		return nil, nil, err
	}
	news, index, replayed, err := h.tasks.SubmitBatch(req, batch)
	if err != nil {
		return nil, nil, err
	}
	req.CatchUp(index)
	if replayed {
		old = h.tasks.ReplayedFrom(req.Namespace, news)
	}
	return old, news, nil
}

// retryTasks retries the failed tasks that match.
func (h *Handlers) retryTasks(req *endpoint.Request) error {
	ask := wire.RetryMany{Limit: 1000}
	if err := req.Decode(&ask); err != nil {
		return err
	}
	out := wire.RetriedMany{IDs: []string{}, NewIDs: []string{}, Runs: []string{}}
	var found []queue.ID
	if _, repeated := req.Earlier(); !repeated || ask.DryRun {
		var err error
		children := &childFilter{h: h, namespace: req.Namespace}
		if found, out.More, err = h.failedTasks(req, &ask, children); err != nil {
			return err
		}
		if len(found) == 0 && children.refused != nil {
			return children.refused
		}
	}
	if err := checkOneModule(h.backend, req.Namespace, found, ask.Version); err != nil {
		return err
	}
	alone, err := h.retryNodes(req, found, &ask, &out)
	if err != nil {
		return err
	}
	old, news := alone, []queue.ID(nil)
	if !ask.DryRun {
		old, news, err = h.retryAlone(req, alone, ask.Version)
	} else if len(alone) > 0 {
		_, err = h.tasks.Replays(req.Context, req.Namespace, alone, ask.Version)
	}
	if err != nil {
		return err
	}
	out.IDs, out.NewIDs = append(out.IDs, textsOf(old)...), textsOf(news)
	out.Retried = len(out.IDs)
	return req.Send(http.StatusOK, &out)
}

// checkOneModule refuses a version for tasks of several modules, because each module counts its own versions.
func checkOneModule(reader TaskReader, namespace string, failed []queue.ID, version uint32) error {
	module := ""
	for i := 0; version != 0 && i < len(failed); i++ {
		v, _, err := reader.TaskState(namespace, failed[i])
		if err != nil {
			return err
		}
		name := codeOf(&v.Spec, version).Name
		if module = cmp.Or(module, name); name != "" && name != module {
			return endpoint.FieldError("version", "the tasks belong to the modules "+module+" and "+name+": select one of them with task")
		}
	}
	return nil
}

func textsOf(ids []queue.ID) []string {
	texts := make([]string, len(ids))
	for i := range ids {
		texts[i] = ids[i].String()
	}
	return texts
}

// retryNodes clears the nodes to which failed tasks belong, and returns the tasks that belong
// to no workflow run. Tasks of the same map share a node.
func (h *Handlers) retryNodes(req *endpoint.Request, failed []queue.ID, ask *wire.RetryMany, out *wire.RetriedMany) (alone []queue.ID, err error) {
	nodes := map[queue.ID]bool{} // whether this request has cleared them
	for _, id := range failed {
		v, ok, err := h.backend.TaskState(req.Namespace, id)
		if err != nil {
			return nil, err
		}
		if !ok {
			continue // deleted in the meantime
		}
		node, _, err := h.nodeToClear(req.Namespace, id, !v.Run.IsZero())
		if err != nil {
			return nil, err
		}
		if node.IsZero() {
			alone = append(alone, id)
			continue
		}
		if _, known := nodes[node]; !known {
			cleared, err := h.retryNode(req, node, &clearing{code: codeOf(&v.Spec, ask.Version), options: wire.Clear{DryRun: ask.DryRun},
				idem: req.Idempotency.In("tasks/" + node.String() + "/retry")})
			if err != nil && !errors.Is(err, errNodeRanAgain) && !errors.Is(err, errNodeRuns) {
				return nil, err
			}
			if nodes[node] = cleared != nil; errors.Is(err, errNodeRuns) {
				out.Running++
			} else if cleared != nil {
				for _, n := range cleared.Items {
					out.Items += n
				}
			}
			if run := node.Run().String(); cleared != nil && !slices.Contains(out.Runs, run) {
				out.Runs = append(out.Runs, run)
			}
		}
		if nodes[node] {
			out.IDs = append(out.IDs, id.String())
		}
	}
	return alone, nil
}

// failedTasks returns the tasks that a request selects.
func (h *Handlers) failedTasks(req *endpoint.Request, ask *wire.RetryMany, children *childFilter) (ids []queue.ID, more bool, err error) {
	if ask.Limit < 1 || ask.Limit > wire.MaxBatch {
		return nil, false, endpoint.FieldError("limit", "must be between 1 and 10000")
	}
	if len(ask.IDs) > 0 {
		if ids, err = namedFailures(h.backend, req, ask); err == nil {
			ids, err = children.others(ids)
		}
		return ids, false, err
	}
	f, err := failureFilterOf(req.Namespace, ask, time.Now())
	if err != nil {
		return nil, false, err
	}
	for {
		var page []queue.ID
		f.Before, err = h.backend.Failures(req.Context, f, func(x *queue.FailedTask) bool {
			if !x.Consequence {
				page = append(page, x.ID)
			}
			return len(ids)+len(page) < ask.Limit
		})
		if err == nil {
			page, err = children.others(page)
		}
		if ids = append(ids, page...); err != nil || f.Before.IsZero() || len(ids) >= ask.Limit {
			return ids, !f.Before.IsZero(), err
		}
	}
}

// namedFailures returns the failed tasks among those that the request names. Tasks that were
// already retried are left out.
func namedFailures(reader TaskReader, req *endpoint.Request, ask *wire.RetryMany) (ids []queue.ID, err error) {
	if len(ask.IDs) > wire.MaxBatch {
		return nil, endpoint.FieldError("ids", "must have at most 10000 entries")
	}
	for i, text := range ask.IDs {
		id, err := req.TaskID(text)
		if err != nil {
			return nil, wire.InField("ids["+strconv.Itoa(i)+"]", err)
		}
		v, ok, err := reader.TaskState(req.Namespace, id)
		if err != nil {
			return nil, err
		}
		if !ok || v.State != queue.Failure {
			return nil, submit.Refuse(wire.CodeConflict, "task %s has not failed: leave it out", id)
		}
		if v.ReplayedAs.IsZero() && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

func failureFilterOf(namespace string, ask *wire.RetryMany, now time.Time) (queue.FailureFilter, error) {
	f := queue.FailureFilter{Namespace: namespace, Task: ask.Task, Queue: ask.Queue, Labels: ask.Labels, Cause: ask.Cause, Type: ask.ErrorType, Text: ask.Error,
		Since: timeOf(ask.Since, now), Until: timeOf(ask.Until, now), Open: true}
	if f.Task == "" && f.Queue == "" && len(f.Labels) == 0 && f.Cause == "" && f.Type == "" && f.Text == "" && f.Since == 0 && f.Until == 0 {
		return f, endpoint.FieldError("ids", "required, unless cause, task, queue, labels, error_type, error, since or until is given")
	}
	if f.Cause != "" && !queue.IsCause(f.Cause) {
		return f, endpoint.FieldError("cause", "not a cause from GET /v1/overview")
	}
	if f.Queue != "" && !submit.IsName(f.Queue) {
		return f, endpoint.FieldError("queue", "not a valid queue name: "+submit.NameRules["queue"])
	}
	if f.Task != "" && !submit.IsTaskName(f.Task) {
		return f, endpoint.FieldError("task", "must be the name of a task, or of a module")
	}
	return f, nil
}

// timeOf returns a time, or the time that long ago, in Unix nanoseconds. It returns 0 if
// nothing is given.
func timeOf(e *wire.Expires, now time.Time) int64 {
	switch {
	case e == nil:
		return 0
	case !e.At.IsZero():
		return tasks.TimeBound(e.At)
	}
	return now.Add(-e.In.Std()).UnixNano()
}
