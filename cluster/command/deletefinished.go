package command

import "github.com/windrow-dev/windrow/queue"

// DeleteFinished deletes finished tasks and runs before they expire. The
// proposer has checked that they have finished. Unfinished ones are refused by
// their index, tasks before runs. A command has at most MaxSubmit tasks and
// runs.
type DeleteFinished struct {
	Namespace string
	Tasks     []FinishedTask
	Runs      []FinishedRun
}

// FinishedTask identifies a task that belongs to no run. Attempts is the number
// of its attempts.
type FinishedTask struct {
	ID       queue.ID
	Attempts uint32
}

// FinishedRun identifies one step of deleting a run. Each step releases the
// blobs of DeleteStep tasks, and the first one also deletes the run's records.
// Tasks is the largest number of tasks that the run could have.
type FinishedRun struct {
	ID       queue.ID
	Tasks    uint32
	Step     uint32
	Workflow bool // it is a workflow run, which can be reopened, or has the items of one
}

// DeleteStep is the number of a run's tasks that one command handles.
const DeleteStep = 10_000

// Steps returns the number of commands that are needed to delete a run.
func (r *FinishedRun) Steps() uint32 { return r.Tasks/DeleteStep + 1 }

// DismissFailures marks failures as needing no attention. The proposer has checked that they belong
// to its namespace. A command has at most MaxSubmit ids.
type DismissFailures struct {
	Namespace string
	IDs       []queue.ID // of failed tasks, and of runs that have exceeded their timeout
}
