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

// Blobs returns the digests that the calls of a part reference.
func (p *GraphPart) Blobs() []string {
	var all []string
	for i := range p.Nodes {
		all = append(all, p.Nodes[i].Call.Blobs...)
	}
	return all
}
