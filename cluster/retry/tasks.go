package retry

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Task retries one failed task.
func (r *Retrier) Task(ctx context.Context, req Request, id queue.ID, o Options) (*wire.TaskRetry, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	task, ok, err := r.state.TaskState(req.Namespace, id)
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, noTask(req.Namespace, id)
	case req.isRepeated():
		return r.replacement(req.Namespace, id)
	case task.State != queue.Failure:
		return nil, refusal.New(wire.CodeConflict, "task %s has not failed: its state is %s", id, task.State)
	case !task.RetriedAs.IsZero():
		return nil, refusal.New(wire.CodeConflict, "task %s was already retried, by task or map %s", id, task.RetriedAs)
	}
	f, err := r.locate(req.Namespace, &task)
	switch {
	case err != nil:
		return nil, err
	case !f.parent.IsZero() && f.durable == nil: // the retry of its run cannot offer the choice that a durable function needs
		return nil, r.refuseChildRetry(req.Namespace, f)
	case !f.step.IsZero():
		return r.taskOfStep(req, f, o)
	}
	if _, _, err := r.resubmitter.Resubmit(ctx, req, []queue.ID{id}, o); err != nil {
		return nil, err
	}
	return r.replacement(req.Namespace, id)
}

// taskOfStep retries one task of a workflow run.
func (r *Retrier) taskOfStep(req Request, f failure, o Options) (*wire.TaskRetry, error) {
	if err := (durableSiblings{}).addTo(&f, r.state, req.Namespace); err != nil {
		return nil, err
	}
	cleared, err := r.retryStep(req, f, o, false, req.Idempotency)
	switch {
	case errors.Is(err, errStepReplaced):
		return nil, refusal.New(wire.CodeConflict, "task %s cannot be retried: its step has since been retried or marked", f.task)
	case errors.Is(err, errStepRunning):
		return nil, refusal.New(wire.CodeConflict, "task %s belongs to a step that is still running: retry it after the step has ended", f.task)
	case err != nil:
		return nil, err
	}
	out, err := r.replacement(req.Namespace, f.task)
	if err != nil {
		return nil, err
	}
	out.RunID, out.Nodes = cleared.ID, cleared.Nodes
	out.Module, out.Version = cleared.Module, cleared.Version
	return out, nil
}

// replacement describes the task that has replaced a failed one. Until that task exists, it has the id of the failed one.
func (r *Retrier) replacement(namespace string, failed queue.ID) (*wire.TaskRetry, error) {
	out := &wire.TaskRetry{ID: failed.String(), RetryOf: failed.String(), State: queue.Pending.String()}
	old, ok, err := r.state.TaskState(namespace, failed)
	if err != nil || !ok || old.RetriedAs.IsZero() {
		return out, err
	}
	out.ID = old.RetriedAs.String()
	if now, ok, err := r.state.TaskState(namespace, old.RetriedAs); err == nil && ok {
		out.State = now.State.String()
		if now.Spec.Module != queue.Builtin {
			out.Module, out.Version = now.Spec.Module, now.Spec.Version
		}
	}
	return out, nil
}

// Selection says which failed tasks to retry, and how.
type Selection struct {
	Options
	IDs    []queue.ID
	Filter *queue.FailureFilter // instead of IDs
	Limit  int                  // of the tasks that Filter selects
	DryRun bool
}

// Tasks retries the selected tasks. It leaves out those in child runs, and returns an error if there are no others.
func (r *Retrier) Tasks(ctx context.Context, req Request, s *Selection) (*wire.RetriedMany, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	found, err := r.find(ctx, req.Namespace, s)
	if err != nil {
		return nil, err
	}
	if len(found.failures) == 0 && found.inChildRun != nil {
		return nil, r.refuseChildRetry(req.Namespace, *found.inChildRun)
	}
	if s.Version != 0 {
		if err := checkOneModule(found.failures); err != nil {
			return nil, err
		}
	}
	var standalone, created []queue.ID
	var ofSteps []failure
	siblings := durableSiblings{}
	for _, f := range found.failures {
		if err := siblings.addTo(&f, r.state, req.Namespace); err != nil {
			return nil, err
		}
		if _, err := s.forFailure(f); err != nil { // before any step is cleared
			return nil, err
		}
		if f.step.IsZero() {
			standalone = append(standalone, f.task)
		} else {
			ofSteps = append(ofSteps, f)
		}
	}
	out, err := r.retrySteps(req, ofSteps, s.Options, s.DryRun)
	if err != nil {
		return nil, err
	}
	if s.DryRun {
		_, err = r.resubmitter.batch(ctx, req.Namespace, standalone, s.Options) // only to report its errors
	} else if len(standalone) > 0 || req.isRepeated() {
		standalone, created, err = r.resubmitter.Resubmit(ctx, req, standalone, s.Options)
	}
	if err != nil {
		return nil, err
	}
	out.IDs = append(out.IDs, idStrings(standalone)...)
	out.NewIDs = idStrings(created)
	out.Retried = len(out.IDs)
	out.More = found.more
	return out, nil
}

// candidates holds the tasks that a Selection matches.
type candidates struct {
	failures   []failure
	inChildRun *failure // the first one that was left out
	more       bool     // further tasks match
}

func (r *Retrier) find(ctx context.Context, namespace string, s *Selection) (*candidates, error) {
	found := &candidates{}
	if s.Filter == nil {
		return found, r.collect(found, namespace, s.IDs)
	}
	filter := *s.Filter
	for {
		var page []queue.ID
		next, err := r.state.Failures(ctx, filter, func(task *queue.FailedTask) bool {
			if !task.Consequence {
				page = append(page, task.ID)
			}
			return len(found.failures)+len(page) < s.Limit
		})
		if err != nil {
			return nil, err
		}
		if err := r.collect(found, namespace, page); err != nil {
			return nil, err
		}
		found.more = !next.IsZero()
		if !found.more || len(found.failures) >= s.Limit {
			return found, nil
		}
		filter.Before = next
	}
}

// collect adds the tasks that can be retried to the candidates.
func (r *Retrier) collect(found *candidates, namespace string, ids []queue.ID) error {
	for _, id := range ids {
		task, ok, err := r.state.TaskState(namespace, id)
		if err != nil {
			return err
		}
		if !ok {
			continue // deleted in the meantime
		}
		f, err := r.locate(namespace, &task)
		switch {
		case err != nil:
			return err
		case f.parent.IsZero():
			found.failures = append(found.failures, f)
		case found.inChildRun == nil:
			found.inChildRun = &f
		}
	}
	return nil
}

// checkOneModule refuses a version for tasks of several modules, because each module counts its own versions.
func checkOneModule(failures []failure) error {
	first := ""
	for _, f := range failures {
		first = cmp.Or(first, f.module)
		if f.module != "" && f.module != first {
			return fieldError("version", "the tasks belong to the modules "+first+" and "+f.module+": select one of them with task")
		}
	}
	return nil
}

// retrySteps clears the step of each failure. The items of a map share their step, which is cleared only once.
func (r *Retrier) retrySteps(req Request, failures []failure, o Options, dryRun bool) (*wire.RetriedMany, error) {
	out := &wire.RetriedMany{IDs: []string{}, Runs: []string{}}
	tried, cleared := map[queue.ID]bool{}, map[queue.ID]bool{}
	for _, f := range failures {
		if tried[f.step] {
			continue
		}
		tried[f.step] = true
		result, err := r.retryStep(req, f, o, dryRun, req.Idempotency.In("tasks/"+f.step.String()+"/retry"))
		switch {
		case errors.Is(err, errStepReplaced): // for example, because this request has cleared a step upstream of it
			continue
		case errors.Is(err, errStepRunning):
			out.Running++
			continue
		case err != nil:
			return nil, err
		}
		cleared[f.step] = true
		for _, items := range result.Items {
			out.Items += items
		}
		if !slices.Contains(out.Runs, result.ID) {
			out.Runs = append(out.Runs, result.ID)
		}
	}
	for _, f := range failures {
		if cleared[f.step] {
			out.IDs = append(out.IDs, f.task.String())
		}
	}
	return out, nil
}

// Reasons why retryStep does not clear a step.
var (
	errStepReplaced = errors.New("the step has a newer task")
	errStepRunning  = errors.New("the step has not ended") // such as a map whose other items run
)

// retryStep clears the step of a failure with everything downstream.
func (r *Retrier) retryStep(req Request, f failure, o Options, dryRun bool, idem *command.Idempotency) (*wire.Cleared, error) {
	v, err := r.progress(req.Namespace, f.step.Run())
	if err != nil {
		return nil, err
	}
	n := nodeOf(v, f.step)
	if n == workflow.NoNode || v.Task(n) != f.step {
		return nil, errStepReplaced
	}
	if !v.Nodes[n].State.Final() {
		return nil, errStepRunning
	}
	nodes := clearable(v, append([]uint32{n}, v.Graph.Descendants(n)...), false)
	o, err = o.forFailure(f)
	if err != nil {
		return nil, err
	}
	c := &clearing{nodes: nodes, named: v.Nodes[n].Name, options: wire.Clear{Version: o.Version, DryRun: dryRun}, module: f.module, chosen: true, idem: idem}
	if o.Resume {
		c.resume, c.module = f.step, f.durable.Spec.Module
	}
	return r.clear(req, v, c)
}

// nodeOf returns the node for which a run has created a task, or workflow.NoNode.
func nodeOf(v *workflow.RunProgress, task queue.ID) uint32 {
	n, _ := v.Graph.At(task.Ordinal() - 1)
	return n
}

// failure is a failed task with its place in a workflow run.
type failure struct {
	task   queue.ID
	module string // empty for a built-in task
	// step is the task of the step that must run again: the failed task itself, or the map, loop or task whose child it is.
	// It is zero if the task can run again on its own.
	step queue.ID
	// parent is set if the step's run is a child workflow. It is the task of the step that has started that run.
	parent queue.ID
	// durable is the outermost of the tasks that would run again which has waited or committed, or nil.
	durable *queue.View
}

// maxAncestors limits how many runs above a task locate looks at.
const maxAncestors = 20

// locate climbs from a task through the runs above it until it reaches a workflow run. It stops early at an ordinary
// task that has not failed: the failure of its child did not affect that task, so it must not run again.
func (r *Retrier) locate(namespace string, task *queue.View) (failure, error) {
	f := failure{task: task.ID}
	if task.Spec.Module != queue.Builtin {
		f.module = task.Spec.Module
	}
	if task.ResumePoint != nil {
		f.durable = task
	}
	if task.Run.IsZero() {
		return f, nil
	}
	current, durable := task.ID, f.durable
	for range maxAncestors {
		run, ok, err := r.state.Run(namespace, current.Run())
		if err != nil || !ok {
			return f, err
		}
		parent, hasParent, err := r.state.TaskState(namespace, run.Parent)
		if err != nil {
			return f, err
		}
		if run.Workflow != "" {
			f.step, f.durable = current, durable
			if hasParent && parent.Spec.IsNode() {
				f.parent = parent.ID
			}
			return f, nil
		}
		affectsParent := hasParent && (parent.Spec.IsNode() || parent.State == queue.Failure)
		if !affectsParent || parent.Run.IsZero() {
			return f, nil
		}
		if parent.ResumePoint != nil {
			durable = &parent
		}
		mapWasCleared := run.Kind == command.KindItems && (!parent.RetriedAs.IsZero() || parent.State == queue.Revoked)
		if !mapWasCleared {
			current = parent.ID
			continue
		}
		current, err = r.mapWithItem(namespace, parent.ID, current)
		if err != nil {
			return f, err
		}
	}
	return f, nil
}

// mapWithItem returns the current task of a cleared map if it has kept an item, and otherwise the old task.
func (r *Retrier) mapWithItem(namespace string, old, item queue.ID) (queue.ID, error) {
	v, ok, err := r.state.RunProgress(namespace, old.Run())
	if err != nil || !ok {
		return old, err
	}
	current := v.Task(nodeOf(&v, old))
	items, err := r.state.ItemTasks(namespace, current)
	if slices.Contains(items, item) {
		return current, nil
	}
	return old, err
}

// refuseChildRetry refuses to retry a task in the child run of a workflow. Clearing its step
// would leave the parent failed, and clearing the parent's step would repeat the whole child.
func (r *Retrier) refuseChildRetry(namespace string, f failure) error {
	first, _, err := r.commandLine(namespace, f.step)
	if err != nil {
		return err
	}
	then, parentFailed, err := r.commandLine(namespace, f.parent)
	if err != nil {
		return err
	}
	advice := "use `" + first + "`"
	if parentFailed { // otherwise the command would repeat all of the parent's step
		advice += ". After that run has succeeded, continue its parent with `" + then + "`"
	}
	return refusal.New(wire.CodeConflict, "task %s belongs to a child run, and a retry would repeat all of that run: %s", f.task, advice)
}

// commandLine returns the CLI command that clears the step of a task. failed reports that
// the step still has this task, and has ended without success.
func (r *Retrier) commandLine(namespace string, task queue.ID) (text string, failed bool, err error) {
	v, err := r.progress(namespace, task.Run())
	if err != nil {
		return "", false, err
	}
	text = "windrow run retry " + v.ID.String()
	n := nodeOf(v, task)
	if n == workflow.NoNode {
		return text + " --all", false, nil
	}
	state := v.Nodes[n].State
	failed = v.Task(n) == task && (state == queue.Failure || state == queue.Revoked)
	return text + " " + v.Nodes[n].Name, failed, nil
}

func idStrings(ids []queue.ID) []string {
	texts := make([]string, len(ids))
	for i := range ids {
		texts[i] = ids[i].String()
	}
	return texts
}
