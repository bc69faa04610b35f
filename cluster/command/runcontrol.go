package command

import "github.com/windrow-dev/windrow/queue"

// RunAction is a control action on runs.
type RunAction uint8

// Control actions.
const (
	ActionCancel RunAction = iota + 1
	ActionPause            // start no new tasks
	ActionResume
)

// ControlRun cancels, pauses or resumes an unfinished run.
type ControlRun struct {
	Namespace string
	ID        queue.ID
	Action    RunAction
	Idem      *Idempotency
}

func (c *ControlRun) write(w *Writer) {
	w.String(c.Namespace)
	w.ID(c.ID)
	w.Byte(byte(c.Action))
	c.Idem.write(w)
}

func (c *ControlRun) read(r *Reader) {
	c.Namespace, c.ID, c.Action = r.String(), r.ID(), RunAction(r.Byte())
	c.Idem = readIdem(r)
}
