package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/blobref"
	"github.com/windrow-dev/windrow/queue"
)

// The shared files of a run are a list of blobs, each with the changes of one attempt (package sharedfiles). The retention
// with the id of the run has that list. So the files count towards the quota, and expire with the run's other blobs.

// sharing returns the run whose files a task uses, or nil. The shell also uses those of the task that has started it,
// and the items of a map or a loop those of their step.
func (t *task) sharing(m *Machine) *run {
	r := m.runs.runOf(t)
	for r != nil && r.workflow == nil && (r.kind == command.KindItems || t.spec.Module == queue.Builtin && t.spec.Task == "bash") {
		if t = m.tasks.byID[r.parent]; t == nil {
			return nil
		}
		r = m.runs.runOf(t)
	}
	if r == nil || r.workflow == nil || !r.workflow.doc.Workflow.ShareFiles || r.due != 0 || r.progress == nil || r.outdated(t) {
		return nil
	}
	return r
}

// admitFiles returns an error if no more attempts can change the files of a run. r can be nil.
func (r *run) admitFiles(blobs *blobref.Table) *queue.Error {
	if r != nil && len(blobs.Retained(r.id).Digests()) >= queue.MaxFileLayers {
		return queue.NewError(queue.ErrOutputTooLarge, "too_many_file_changes", queue.MaxFileLayers)
	}
	return nil
}

// addFiles adds the changes of an attempt to the files of a run.
func (r *run) addFiles(m *Machine, digest string) {
	h := m.blobs.Retained(r.id)
	if h == nil {
		r.holds = append(r.holds, m.blobs.Retain(r.id, r.namespace, []string{digest}, blobref.Never))
		return
	}
	m.entry.Charge(len(h.Digests()))
	m.blobs.Extend(h, digest)
}
