package command

import "github.com/windrow-dev/windrow/queue"

// Overlap is the policy for a tick whose schedule still has a running run.
type Overlap uint8

// Overlap policies.
const (
	OverlapAllow  Overlap = iota // run both
	OverlapSkip                  // skip the tick
	OverlapBuffer                // start one tick after the end of the run, skip the others
	OverlapCancel                // cancel the earlier run
)

// MaxFires is the limit of Fire commands that a leader puts into one log entry.
const MaxFires = 100

// Fire starts the run of a schedule's tick. Each Fire names the tick that the
// schedule expects. So a repeated Fire, or one from an old leader or for a
// replaced version, is refused.
//
// It contains no graph: the schedule's document has the run template.
type Fire struct {
	Namespace string
	Name      string
	Version   uint32 // of the document
	// Expected is the tick that the schedule waits for. Tick is the tick for
	// which a run starts. It is later than Expected if earlier ones were
	// missed, and 0 if all were missed.
	Expected, Tick int64
	Next           int64 // the tick to expect next, 0 for none
	Missed         uint32
	// Manual starts a run by hand, without a tick.
	Manual bool
	Run    queue.ID
	Meta   []byte // stored fields of the run
	Idem   *Idempotency
	// EventsSince, if it is not 0, starts a run for asset events. They are the
	// events from EventsSince, which the schedule must expect, up to Tick. The
	// schedule's next tick does not change.
	EventsSince int64
}

// ControlSchedule pauses or resumes a schedule.
type ControlSchedule struct {
	Namespace string
	Name      string
	Pause     bool
	// Next is the tick that a resumed schedule waits for. With Keep it waits
	// for the same tick as before the pause, so that missed ticks can be made
	// up for.
	Next int64
	Keep bool
	Idem *Idempotency
}

// RequestNextTick starts the run that computes a schedule's next tick.
// SetNextTick then delivers its result.
type RequestNextTick struct {
	Namespace string
	Name      string
	Version   uint32
	Run       queue.ID
	Meta      []byte // stored fields of the run
	Payload   []byte // payload of its task
}

// SetNextTick delivers the result of such a run: the next tick, 0 for none, or
// the run's error.
type SetNextTick struct {
	Namespace string
	Name      string
	Run       queue.ID
	Next      int64
	Fault     string
}

func (c *Fire) write(w *Writer) {
	w.String(c.Namespace)
	w.String(c.Name)
	w.Uint(uint64(c.Version))
	w.Int(c.Expected)
	w.Int(c.Tick)
	w.Int(c.Next)
	w.Uint(uint64(c.Missed))
	w.Bool(c.Manual)
	w.ID(c.Run)
	w.Bytes(c.Meta)
	c.Idem.write(w)
	w.Int(c.EventsSince)
}

func (c *Fire) read(r *Reader) {
	c.Namespace, c.Name, c.Version = r.String(), r.String(), r.Uint32()
	c.Expected, c.Tick, c.Next, c.Missed = r.Int(), r.Int(), r.Int(), r.Uint32()
	c.Manual, c.Run, c.Meta = r.Bool(), r.ID(), r.Bytes()
	c.Idem = readIdem(r)
	c.EventsSince = r.Int()
}

func (c *ControlSchedule) write(w *Writer) {
	w.String(c.Namespace)
	w.String(c.Name)
	w.Bool(c.Pause)
	w.Int(c.Next)
	w.Bool(c.Keep)
	c.Idem.write(w)
}

func (c *ControlSchedule) read(r *Reader) {
	c.Namespace, c.Name = r.String(), r.String()
	c.Pause, c.Next, c.Keep = r.Bool(), r.Int(), r.Bool()
	c.Idem = readIdem(r)
}

func (c *RequestNextTick) write(w *Writer) {
	w.String(c.Namespace)
	w.String(c.Name)
	w.Uint(uint64(c.Version))
	w.ID(c.Run)
	w.Bytes(c.Meta)
	w.Bytes(c.Payload)
}

func (c *RequestNextTick) read(r *Reader) {
	c.Namespace, c.Name, c.Version = r.String(), r.String(), r.Uint32()
	c.Run, c.Meta, c.Payload = r.ID(), r.Bytes(), r.Bytes()
}

func (c *SetNextTick) write(w *Writer) {
	w.String(c.Namespace)
	w.String(c.Name)
	w.ID(c.Run)
	w.Int(c.Next)
	w.String(c.Fault)
}

func (c *SetNextTick) read(r *Reader) {
	c.Namespace, c.Name, c.Run, c.Next, c.Fault = r.String(), r.String(), r.ID(), r.Int(), r.String()
}

// Append appends the encoded run template to dst, as a schedule's document
// stores it.
func (x *NewRun) Append(dst []byte) []byte {
	w := &Writer{b: dst}
	x.write(w)
	w.String(x.Workflow)
	w.Strings(x.Assets)
	return w.b
}

// DecodeRunTemplate decodes the result of Append. The run aliases b.
func DecodeRunTemplate(b []byte) (NewRun, error) {
	r := &Reader{b: b}
	var x NewRun
	x.read(r)
	x.Workflow, x.Assets = r.String(), r.Strings()
	if r.HasMore() {
		r.Fail()
	}
	return x, r.Err("plan")
}

// Blobs returns the digests that the calls of a part reference.
func (p *GraphPart) Blobs() []string {
	var all []string
	for i := range p.Nodes {
		all = append(all, p.Nodes[i].Call.Blobs...)
	}
	return all
}
