package retry

import (
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Options says how to retry failed tasks. A durable function that has waited or committed needs Resume or FromStart,
// because both can repeat work. They have no effect on other tasks.
type Options wire.RetryOne

func (o Options) check() error {
	switch {
	case o.Resume && o.FromStart:
		return fieldError("resume", "cannot be used together with from_start")
	case o.Resume && o.Version != 0:
		return fieldError("version", "a resumed function keeps its code: to run another version, use from_start")
	}
	return nil
}

// forTask returns the options that apply to one failed task, or an error if they lack the consent that it needs.
func (o Options) forTask(task *queue.View) (Options, error) {
	switch {
	case task.ResumePoint == nil, o.FromStart:
		return Options{Version: o.Version}, nil
	case o.Resume:
		return Options{Version: task.Spec.Version, Resume: true}, nil
	}
	return o, refusal.New(wire.CodeChoiceRequired,
		"task %s has already waited or committed, so a retry can repeat work: choose resume or from_start. windrow task retry %[1]s explains both", task.ID)
}

// forFailure is forTask for all tasks that run again because of a failure.
func (o Options) forFailure(f failure) (Options, error) {
	if f.durable == nil {
		return Options{Version: o.Version}, nil
	}
	isPart := !f.step.IsZero() && f.durable.ID != f.step
	if isPart && o.Resume {
		return o, refusal.New(wire.CodeConflict, "task %s is only a part of its step, such as an item of a map: retry it from the start", f.durable.ID)
	}
	if isPart && !o.FromStart {
		return o, refusal.New(wire.CodeChoiceRequired, "the retry would call task %s from its first line, although it has already waited or committed. "+
			"It is only a part of its step, and cannot resume: choose from_start (--from-start) to repeat its work", f.durable.ID)
	}
	return o.forTask(f.durable)
}
