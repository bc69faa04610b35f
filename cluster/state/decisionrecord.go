package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

const (
	askedHolds = 1 << iota
	askedOpen
	askedRan
	askedLapse
	askedDecide
	askedPast
	askedQuota
	askedBytes
)

// appendDecision encodes the pending decision of a workflow node.
func (r *record) appendDecision(w *command.Writer) {
	a := r.decision
	var flags byte
	for i, set := range [...]bool{a.suspended, a.open, a.ran != nil, a.onTimeout != nil, a.suspended && r.deferral.decide, a.past, a.quota.tasks > 0, a.quota.bytes > 0} {
		if set {
			flags |= 1 << i
		}
	}
	w.Byte(flags)
	w.Uint(uint64(a.decisions))
	w.Uint(uint64(a.evaluatedAttempts))
	w.String(a.signal)
	if a.waitsForPerson() {
		w.String(a.request)
	}
	for _, o := range []*queue.Outcome{a.ran, a.onTimeout} {
		if o != nil {
			w.Bytes(command.AppendOutcome(nil, o))
		}
	}
	if a.suspended {
		w.IDs(r.deferral.wait)
	}
	for _, n := range [...]int64{a.quota.tasks, a.quota.bytes} {
		if n > 0 {
			w.Int(n)
		}
	}
}

func (r *record) readDecision(rd *command.Reader) {
	flags := rd.Byte()
	a := &pendingDecision{suspended: flags&askedHolds != 0, past: flags&askedPast != 0, open: flags&askedOpen != 0, decisions: rd.Uint32(), evaluatedAttempts: rd.Uint32(), signal: rd.String()}
	if a.waitsForPerson() {
		a.request = rd.String()
	}
	if flags&askedRan != 0 {
		a.ran = readKept(rd)
	}
	if flags&askedLapse != 0 {
		a.onTimeout = readKept(rd)
	}
	if a.suspended {
		r.deferral = &deferral{wait: rd.IDs(), decide: flags&askedDecide != 0}
	}
	if flags&askedQuota != 0 {
		a.quota.tasks = rd.Int()
	}
	if flags&askedBytes != 0 {
		a.quota.bytes = rd.Int()
	}
	r.decision = a
	if r.Decisions = a.decisions; a.ran != nil {
		r.ResultPending, r.ResultBlob = true, a.ran.Blob
	}
	r.Signal = a.signal
}

// readKept decodes an outcome and copies it, because the record's bytes are
// reused.
func readKept(rd *command.Reader) *queue.Outcome {
	o, _, err := command.DecodeOutcome(rd.Bytes())
	if err != nil {
		rd.Fail()
	}
	return cloneOutcome(&o)
}
