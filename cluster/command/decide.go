package command

import "github.com/windrow-dev/windrow/queue"

// Decide delivers a decision that Apply cannot make itself: the result of a
// task that is replaced by another run, or the next step of a workflow's node.
// A repeated or late decision is refused.
type Decide struct {
	ID      queue.ID
	Resumes uint32 // the task's Resumes, or the node's decision count, when the leader read it
	// Outcome ends the task, unless StartTask or Suspend is set.
	Outcome   queue.Outcome
	Blobs     []string // digests that a large result references
	StartTask *StartTask
	Suspend   *Suspend
}

// StartTask runs the task of a node.
type StartTask struct {
	Payload []byte // an encoded queue.Payload; nil keeps that of the node's call
	Blobs   []string
}

// Suspend parks a node's task, without using a worker slot, until the first of
// its events. All its runs are started, or none and the task fails.
type Suspend struct {
	// Until ends the wait at this time, 0 for never. The task then ends with
	// OnTimeout, or if that is nil, the leader decides again.
	Until     int64
	OnTimeout *queue.Outcome
	// Open allows an Answer to end the wait. With Signal, only a signal with
	// that name does.
	Open   bool
	Signal string
	// Runs, Starts and the run in Stage are started for the node. Stage is zero
	// if there is none, and Parts is its number of parts. The leader decides
	// again once all runs have ended.
	Runs   []NewRun
	Starts []StartRun
	Stage  queue.ID
	Parts  uint32
	// Wait lists other runs that must also end.
	Wait []queue.ID
	// Tasks is set if the quota is too small for the runs that the node would
	// start. It is the number of their tasks. The node then only waits for
	// quota, and all other fields are empty.
	Tasks uint32
	// Bytes is the size of the runs' graphs, if Tasks is set.
	Bytes uint64
	// DecisionState is passed to the leader with the next decision, as JSON.
	DecisionState []byte
	// Subject is the question of an approval request, for its event. It has at most workflow.MaxSubject bytes.
	Subject string
}

func (c *Decide) write(w *Writer) {
	w.ID(c.ID)
	w.Uint(uint64(c.Resumes))
	writeOutcome(w, &c.Outcome)
	w.Strings(c.Blobs)
	w.Bool(c.StartTask != nil)
	if c.StartTask != nil {
		w.Bool(c.StartTask.Payload != nil)
		w.Bytes(c.StartTask.Payload)
		w.Strings(c.StartTask.Blobs)
	}
	w.Bool(c.Suspend != nil)
	if c.Suspend != nil {
		c.Suspend.write(w)
	}
}

func (c *Decide) read(r *Reader) {
	c.ID, c.Resumes = r.ID(), r.Uint32()
	readOutcome(r, &c.Outcome)
	c.Blobs = r.Strings()
	if r.Bool() {
		c.StartTask = &StartTask{}
		given := r.Bool()
		if c.StartTask.Payload = r.Bytes(); given && c.StartTask.Payload == nil {
			c.StartTask.Payload = []byte{}
		}
		c.StartTask.Blobs = r.Strings()
	}
	if r.Bool() {
		c.Suspend = &Suspend{}
		c.Suspend.read(r)
	}
}

func (h *Suspend) write(w *Writer) {
	w.Int(h.Until)
	w.Bool(h.OnTimeout != nil)
	if h.OnTimeout != nil {
		writeOutcome(w, h.OnTimeout)
	}
	w.Bool(h.Open)
	w.String(h.Signal)
	writeRuns(w, h.Runs)
	w.Uint(uint64(len(h.Starts)))
	for i := range h.Starts {
		h.Starts[i].writeChild(w)
	}
	w.ID(h.Stage)
	w.Uint(uint64(h.Parts))
	w.IDs(h.Wait)
	w.Bytes(h.DecisionState)
	w.Uint(uint64(h.Tasks))
	w.Uint(h.Bytes)
	w.String(h.Subject)
}

// minStart is the length of the shortest encoded StartRun.
const minStart = 16 + 8

func (h *Suspend) read(r *Reader) {
	h.Until = r.Int()
	if r.Bool() {
		h.OnTimeout = &queue.Outcome{}
		readOutcome(r, h.OnTimeout)
	}
	h.Open, h.Signal, h.Runs = r.Bool(), r.String(), readRuns(r)
	h.Starts = make([]StartRun, r.Count(minStart))
	for i := range h.Starts {
		h.Starts[i].readChild(r)
	}
	h.Stage, h.Parts, h.Wait, h.DecisionState = r.ID(), r.Uint32(), r.IDs(), r.Bytes()
	h.Tasks = r.Uint32()
	h.Bytes, h.Subject = r.Uint(), r.String()
}
