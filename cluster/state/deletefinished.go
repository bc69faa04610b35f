package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// deleteFinished deletes ended tasks and runs before they expire. Readers no
// longer find them from now on, and the next sweep deletes their other records.
func (m *Machine) deleteFinished(c *command.DeleteFinished) command.Result {
	var out command.Result
	for i := range c.Tasks {
		m.entry.Spend()
		if !m.deleteTask(c.Namespace, &c.Tasks[i]) {
			out.Refused = append(out.Refused, uint32(i))
		}
	}
	for i := range c.Runs {
		m.entry.Spend()
		if !m.deleteRun(&c.Runs[i]) {
			out.Refused = append(out.Refused, uint32(len(c.Tasks)+i))
		}
	}
	return out
}

func (m *Machine) deleteTask(namespace string, f *command.FinishedTask) bool {
	if m.runs.byID[f.ID.Run()] != nil {
		return false // the run still needs the task's record
	}
	if t := m.tasks.byID[f.ID]; t != nil {
		if t.flags&flagDead == 0 || t.flags&flagRun != 0 || t.spec.Namespace != namespace {
			return false
		}
		m.expireDeadLetter(t, m.entry.Now) // a dead letter is still in memory
	}
	m.entry.Delete(keys.Finished(m.entry.Shard, f.ID))
	m.entry.Delete(keys.Failure(m.entry.Shard, f.ID)) // that it was retried expires later, at its own time
	m.entry.Expire(m.entry.Now, f.ID, f.Attempts)
	if h := m.blobs.Retained(f.ID); h != nil {
		m.blobs.Release(h)
	}
	return true
}

// deletedFor is the time in nanoseconds for which a deleted workflow run is
// remembered. During this time a command to clear it may arrive from a client
// that has read it before.
const deletedFor = int64(600e9)

func (m *Machine) deleteRun(f *command.FinishedRun) bool {
	id := f.ID.Run()
	if m.runs.byID[id] != nil || m.runs.items[id] != nil || m.runs.held[id] != nil || len(m.tasks.awaiting[id]) > 0 {
		return false
	}
	if f.Step == 0 {
		m.entry.Delete(keys.EndedRun(m.entry.Shard, id))
		m.entry.ExpireRun(m.entry.Now, id, f.Tasks)
		if f.Workflow {
			m.runs.noteDeleted(id)
		}
	}
	m.dropRunBlobs(f)
	return true
}

// noteDeleted makes the machine refuse to reopen a run that was deleted.
func (rs *runs) noteDeleted(id queue.ID) {
	rs.keepReopened(&reopened{id: id, ended: -1, due: rs.entry.After(deletedFor)})
}

// dropRunBlobs releases the blobs of one step of a run's tasks. With the last
// step it also releases those of the run's own calls, whose ids follow those of
// the tasks.
func (m *Machine) dropRunBlobs(f *command.FinishedRun) {
	if !m.blobs.RetainsAny() {
		return
	}
	from := uint64(f.Step) * command.DeleteStep
	to := from + command.DeleteStep
	m.entry.Charge(command.DeleteStep)
	for n := from; n < to; n++ {
		if h := m.blobs.Retained(f.ID.Run().Plus(uint32(n))); h != nil {
			m.blobs.Release(h)
		}
	}
	if f.Step+1 < f.Steps() {
		return
	}
	for n := to; m.blobs.Retained(f.ID.Run().Plus(uint32(n))) != nil; n++ {
		m.blobs.Release(m.blobs.Retained(f.ID.Run().Plus(uint32(n))))
	}
}
