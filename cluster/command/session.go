package command

import "github.com/windrow-dev/windrow/queue"

// OpenSession opens a worker's session and immediately ends its older ones. The
// id of the session is its place in the log.
type OpenSession struct {
	Worker      string   // stable name of the worker: its node id
	Incarnation uint64   // new for each start of the worker's process
	Queues      []string // empty for all
	Labels      []string // "key=value", sorted
	// Begun lists assignments of older sessions whose attempts have started.
	Begun []queue.Fence
	// Namespaces lists the namespaces that the worker serves; empty means all.
	Namespaces []string
}

// ReasonLeft is the Reason of EndSession for a worker that has stopped as planned.
const ReasonLeft = "the worker has left"

// EndSession releases all assignments of a lost or leaving worker.
type EndSession struct {
	Session queue.Fence
	Begun   []queue.Fence // assignments whose attempts have started; all others count as not started
	Reason  string
}

// MarkSessionSilent stops or resumes new assignments to a worker that sends no
// heartbeats. The worker's credit stays the same.
type MarkSessionSilent struct {
	Session queue.Fence
	Silent  bool
}

// SetLimit sets a session's credit, which limits its assignments. The values
// are absolute, and a command with an older Seq changes nothing. So repeated
// commands and leader changes do no harm.
type SetLimit struct {
	Session  queue.Fence
	Seq      uint64
	Running  uint32
	Prefetch uint32
}

// TaskResult is the result of one assignment.
type TaskResult struct {
	ID      queue.ID
	Fence   queue.Fence
	Outcome queue.Outcome
	// Blobs lists the digests that a large result references.
	Blobs []string
	// Runs lists the child runs that the attempt starts. The leader creates
	// them from the Children in Outcome.
	Runs []NewRun
}

// Complete reports the results of assignments.
type Complete struct {
	Session queue.Fence
	Results []TaskResult
}

// HandBack returns assignments whose attempts have not started. This counts
// neither as a delivery nor as a retry.
type HandBack struct {
	Session queue.Fence
	Items   []queue.AssignmentRef
}

func (c *OpenSession) write(w *Writer) {
	w.String(c.Worker)
	w.Uint(c.Incarnation)
	w.Strings(c.Queues)
	w.Strings(c.Labels)
	w.Fences(c.Begun)
	w.Strings(c.Namespaces)
}

func (c *OpenSession) read(r *Reader) {
	c.Worker, c.Incarnation = r.String(), r.Uint()
	c.Queues, c.Labels = r.Strings(), r.Strings()
	c.Begun = r.Fences()
	c.Namespaces = r.Strings()
}

func (c *EndSession) write(w *Writer) {
	w.Fence(c.Session)
	w.Fences(c.Begun)
	w.String(c.Reason)
}

func (c *EndSession) read(r *Reader) {
	c.Session, c.Begun, c.Reason = r.Fence(), r.Fences(), r.String()
}

func (c *MarkSessionSilent) write(w *Writer) {
	w.Fence(c.Session)
	w.Bool(c.Silent)
}

func (c *MarkSessionSilent) read(r *Reader) { c.Session, c.Silent = r.Fence(), r.Bool() }

func (c *SetLimit) write(w *Writer) {
	w.Fence(c.Session)
	w.Uint(c.Seq)
	w.Uint(uint64(c.Running))
	w.Uint(uint64(c.Prefetch))
}

func (c *SetLimit) read(r *Reader) {
	c.Session, c.Seq, c.Running, c.Prefetch = r.Fence(), r.Uint(), r.Uint32(), r.Uint32()
}

func (c *Complete) write(w *Writer) {
	w.Fence(c.Session)
	w.Uint(uint64(len(c.Results)))
	for i := range c.Results {
		t := &c.Results[i]
		w.ID(t.ID)
		w.Fence(t.Fence)
		writeOutcome(w, &t.Outcome)
		w.Strings(t.Blobs)
		writeRuns(w, t.Runs)
	}
	for i := range c.Results { // few have these, and an outcome has no flag left
		if files := c.Results[i].Outcome.Files; files != "" {
			w.Uint(uint64(i))
			w.String(files)
		}
		if record := c.Results[i].Outcome.Record; record != nil {
			w.Uint(uint64(i))
			w.String("") // instead of files
			w.Bytes(record.Append(nil))
		}
	}
}

func (c *Complete) read(r *Reader) {
	c.Session = r.Fence()
	c.Results = make([]TaskResult, r.Count(24))
	for i := range c.Results {
		t := &c.Results[i]
		t.ID, t.Fence = r.ID(), r.Fence()
		readOutcome(r, &t.Outcome)
		t.Blobs, t.Runs = r.Strings(), readRuns(r)
	}
	for r.HasMore() {
		i, files := r.Uint(), r.String()
		switch {
		case i >= uint64(len(c.Results)):
			r.Fail()
		case files == "":
			c.Results[i].Outcome.Record = readRecord(r)
		default:
			c.Results[i].Outcome.Files = files
		}
	}
}

func (c *HandBack) write(w *Writer) {
	w.Fence(c.Session)
	w.Uint(uint64(len(c.Items)))
	for _, h := range c.Items {
		w.ID(h.ID)
		w.Fence(h.Fence)
	}
}

func (c *HandBack) read(r *Reader) {
	c.Session = r.Fence()
	c.Items = make([]queue.AssignmentRef, r.Count(18))
	for i := range c.Items {
		c.Items[i] = queue.AssignmentRef{ID: r.ID(), Fence: r.Fence()}
	}
}
