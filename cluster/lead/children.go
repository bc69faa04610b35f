package lead

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead/poison"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// taskResults converts a worker's results for a command. Each child run that an attempt
// requests becomes a run. later lists the results whose runs cannot be created at the moment;
// the worker reports them again.
func (t *term) taskResults(ctx context.Context, results []workerproto.Result) (out []command.TaskResult, later []queue.Fence, err error) {
	out = make([]command.TaskResult, 0, len(results))
	for i := range results {
		r := command.TaskResult{ID: results[i].ID, Fence: results[i].Fence, Outcome: results[i].Outcome, Blobs: results[i].Blobs}
		if len(r.Outcome.Children) > 0 || r.Outcome.ChildrenBlob != "" {
			err := t.cfg.Poison.Run("children-"+r.ID.String(), false, func() error { return t.addChildren(ctx, &r) })
			if errors.Is(err, poison.ErrPoison) {
				r.Outcome.Fail(poisonError())
				err = nil
			}
			r.Outcome.Children, r.Outcome.ChildrenBlob = nil, ""
			if ctx.Err() != nil {
				return nil, nil, ctx.Err()
			}
			if err != nil {
				t.log.Warn("failed to create the child runs of a task, retrying", "task_id", r.ID.String(), "error", err)
				later = append(later, r.Fence)
				continue
			}
		}
		if err := t.addFailureCallback(ctx, &r); err != nil {
			if ctx.Err() != nil {
				return nil, nil, ctx.Err()
			}
			t.log.Warn("failed to start the callback of a failed attempt, retrying", "task_id", r.ID.String(), "error", err)
			later = append(later, r.Fence)
			continue
		}
		if len(r.Outcome.State) > 0 && checkVersion(t.cfg.Machine, &command.Complete{Results: []command.TaskResult{r}}) != nil {
			later = append(later, r.Fence)
			continue
		}
		out = append(out, r)
	}
	return out, later, nil
}

// addChildren adds the runs that an attempt requests. If they do not fit the command with its
// result, it sends them ahead as a stage, which that command accepts.
func (t *term) addChildren(ctx context.Context, r *command.TaskResult) error {
	task, ok := t.cfg.Machine.Task(r.ID)
	if !ok || task.Fence != r.Fence {
		return nil // the state machine refuses the result
	}
	stage := childStage{cfg: t.cfg, namespace: task.Spec.Namespace, result: r}
	if err := stage.checkUnused(ctx); err != nil {
		return err
	}
	if r.Outcome.ChildrenBlob != "" {
		release, err := t.loadChildren(ctx, task.Spec.Namespace, r)
		if err != nil {
			return err
		}
		defer release()
	}
	list, err := t.checkChildren(ctx, &task, r)
	if err != nil {
		return err
	}
	if err := stage.checkUnused(ctx); err != nil { // a part from an interrupted report can have arrived since
		return err
	}
	r.Runs, r.Workflows = list.parts, list.workflows
	if err := checkVersion(t.cfg.Machine, &command.Complete{Results: []command.TaskResult{*r}}); err != nil || list.fitsCommand() {
		return err
	}
	r.Runs = nil
	return stage.send(ctx, list.parts)
}

const (
	// maxChildBytes limits the children of one attempt, with their ids and all that they inherit.
	maxChildBytes = queue.MaxChildBytes + 16<<20
	// childMemory is the memory that a byte of their canvases needs while it is checked, in bytes.
	childMemory = 8
)

// loadChildren reads the children of a result from their blob. release returns their memory to the budget.
func (t *term) loadChildren(ctx context.Context, namespace string, r *command.TaskResult) (release func(), err error) {
	blob, size, err := t.cfg.Values.OpenValue(ctx, r.Outcome.ChildrenBlob)
	if err != nil {
		return nil, fmt.Errorf("open the list of children: %w", err)
	}
	defer blob.Close()
	memory := t.cfg.Submitter.Memory
	need := min(size*childMemory, memory.Share())
	if !memory.TakeFor(namespace, need) {
		return nil, errors.New("no memory is left for large requests")
	}
	release = func() { memory.GiveFor(namespace, need) }
	encoded := make([]byte, min(size, maxChildBytes))
	if _, err := io.ReadFull(blob, encoded); err != nil {
		release()
		return nil, fmt.Errorf("read the list of children: %w", err)
	}
	if list, err := codec.Decode[queue.ChildList](encoded); err == nil && len(list.Children) <= queue.MaxChildren {
		r.Outcome.Children = list.Children
	} else {
		r.ChildError = &queue.Error{Type: queue.ErrInvalidOutput, Message: "the worker has sent a damaged list of children"}
	}
	return release, nil
}

// checkChildren returns the children that can exist, and notes the first error of the others in the result.
func (t *term) checkChildren(ctx context.Context, task *queue.View, r *command.TaskResult) (*childList, error) {
	labels, err := t.cfg.Payloads.Labels(r.ID)
	if err != nil {
		return nil, fmt.Errorf("read the labels of the parent task: %w", err)
	}
	ctx = t.cfg.Traces.Of(task).Attempt(r.ID, r.Fence).In(ctx)
	parent := &submit.Parent{Task: task, Versions: t.cfg.Machine.RunVersions(r.ID), Labels: labels, NewCode: t.cfg.Machine.ChildrenTakeNewCode(r.ID)}
	list := &childList{}
	for i := 0; i < len(r.Outcome.Children) && list.bytes <= maxChildBytes; i++ {
		child, failed, err := t.cfg.Submitter.Child(ctx, parent, &r.Outcome.Children[i])
		if err != nil {
			return nil, err
		}
		if failed == nil {
			failed = list.add(child)
		}
		r.ChildError = cmp.Or(r.ChildError, failed)
	}
	return list, nil
}

// childList collects the checked children of an attempt.
type childList struct {
	parts         []command.NewRun // those of one run follow each other
	workflows     []command.StartRun
	length, bytes int // of the parts
	workflowBytes int
	split         bool // a run has several parts
}

func (l *childList) add(c submit.Child) *queue.Error {
	if c.Workflow != nil {
		l.workflowBytes += command.SizeOf(c.Workflow)
		if len(l.workflows) == command.MaxSubmit || l.workflowBytes > command.MaxCommand {
			return tooManyChildren(fmt.Sprintf("%d workflows with %d KiB of parameters", command.MaxSubmit, command.MaxCommand>>10))
		}
		l.workflows = append(l.workflows, *c.Workflow)
		return nil
	}
	for i := range c.Parts {
		l.length += runLength(&c.Parts[i])
		l.bytes += c.Parts[i].Size()
	}
	if l.bytes > maxChildBytes {
		return tooManyChildren(fmt.Sprintf("%d MiB of calls, including their labels and defaults,", maxChildBytes>>20))
	}
	l.parts = append(l.parts, c.Parts...)
	l.split = l.split || len(c.Parts) > 1
	return nil
}

func (l *childList) fitsCommand() bool {
	return !l.split && l.length+len(l.workflows) <= command.MaxSubmit && l.bytes+l.workflowBytes <= command.MaxCommand
}

func tooManyChildren(limit string) *queue.Error {
	return &queue.Error{Type: submit.ErrCanvasTooLarge, Message: "a task can start at most " + limit + " between two waits: call sleep(0) in between"}
}

// childStage sends the children of one result in parts. The stage has the id of their parent.
type childStage struct {
	cfg       *Config
	namespace string
	result    *command.TaskResult
	refused   queue.ID // the last run that was refused
}

// checkUnused returns an error if an interrupted report has left a stage, whose runs have the ids
// that the children need. It starts to drop that stage, by sending a part that is out of order.
func (s *childStage) checkUnused(ctx context.Context) error {
	if !s.cfg.Machine.HasStage(s.result.ID) {
		return nil
	}
	_, err := s.cfg.Proposer.Propose(ctx, &command.Stage{Namespace: s.namespace, Stage: s.result.ID, Part: math.MaxUint32, Children: true})
	return cmp.Or(err, errors.New("earlier children of the task are still being started or dropped"))
}

func (s *childStage) send(ctx context.Context, parts []command.NewRun) error {
	for len(parts) > 0 {
		if parts[0].ID == s.refused { // it would begin a new run with only the rest of the graph
			parts = parts[1:]
			continue
		}
		n := partsInCommand(parts)
		if err := s.propose(ctx, parts[:n]); err != nil {
			return err
		}
		parts = parts[n:]
	}
	return nil
}

// partsInCommand returns how many parts the next command takes. It takes only one of each run.
func partsInCommand(parts []command.NewRun) int {
	length, size := 0, 0
	for i := range parts {
		length += runLength(&parts[i])
		size += parts[i].Size()
		full := length > command.MaxSubmit || size > command.MaxCommand
		if i > 0 && (full || parts[i].ID == parts[i-1].ID) {
			return i
		}
	}
	return len(parts)
}

func (s *childStage) propose(ctx context.Context, runs []command.NewRun) error {
	r := s.result
	results, err := s.cfg.Proposer.Propose(ctx, &command.Stage{Namespace: s.namespace, Stage: r.ID, Part: r.StagedParts, Runs: runs, Children: true})
	if err != nil {
		return fmt.Errorf("send a part of the children: %w", err)
	}
	switch result := &results[0]; {
	case len(result.Refused) > 0:
		s.refused = runs[slices.Max(result.Refused)].ID
		r.ChildError = cmp.Or(r.ChildError, &queue.Error{Type: string(result.Code), Message: "cannot start a child run: " + result.Detail})
	case result.Code != command.OK:
		return fmt.Errorf("send a part of the children: %s", result.Detail)
	}
	r.StagedParts++
	return nil
}

// checkVersion returns an error for a command that some servers do not support yet. The caller
// tries it again, until they are upgraded. Otherwise, the command would hold up those that are
// proposed together with it.
func checkVersion(m Machine, c command.Command) error {
	if need := command.Since(c); need > m.Version() {
		return fmt.Errorf("some servers do not support this yet: upgrade them (required: state machine version %d)", need)
	}
	return nil
}

// runLength returns the number of nodes and items of a run. A command has a limit for them.
func runLength(r *command.NewRun) int {
	n := len(r.Part.Nodes)
	for i := range r.Part.Items {
		n += len(r.Part.Items[i].Values)
	}
	return n
}
