package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// mayTakeNewCode reports whether calls that a task has not begun can move to newer code. A version
// that the caller has named stays, and so does the code of a workflow run with all its descendants.
func mayTakeNewCode(tt *taskTable, rt *runTable, t taskRef) bool {
	return !t.spec.VersionNamed && t.spec.Module != queue.Builtin && workflowAbove(tt, rt, t) == nil
}

// hasNewerCode reports whether the next call of a task could use a newer version of its module.
func (ts *tasks) hasNewerCode(t taskRef) bool {
	newest := ts.catalog.Get(documentName(command.KindModule, t.spec.Namespace, t.spec.Module)).Newest()
	return newest != nil && newest.Version != t.spec.Version && mayTakeNewCode(ts.taskTable, ts.runTable, t)
}

// withVersion exchanges a task's spec for one with another version, unless that has been deleted in the meantime.
func (ts *tasks) withVersion(old *spec, version uint32) *spec {
	changed := old.Spec
	changed.Version = version
	doc, _ := ts.admission.moduleOf(&changed)
	if doc == nil || doc.Attributes.HasFullName(old.Task) != old.FullName { // its limits belong to its name
		return old
	}
	s := ts.queues.internSpec(&changed, doc)
	ts.queues.holdSpec(s)
	ts.queues.releaseSpec(old)
	return s
}
