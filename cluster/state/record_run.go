package state

import (
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// runRecord is the stored form of an unfinished run. Its graph and its ended nodes have records of their own.
type runRecord struct {
	ID                            queue.ID
	Namespace, Kind               string
	Meta                          []byte
	TTL, Created, KeepUntil, Due  int64
	Order                         uint64
	Paused                        bool
	RetainedBlobs                 uint32
	Stage                         queue.ID
	Parent, Root, Holder, Lineage queue.ID
	Depth                         uint32
	ParentFault                   string
	OfFunction, Tied              bool
	Revoking                      spanRecord
	PassingNode, PassingIndex     uint32
	EarlySignals                  []earlySignalRecord
	Progress                      *progressRecord // nil while the run is staged or queued
	Workflow                      *workflowRunRecord
	Stored                        int64
}

type spanRecord struct{ At, End uint32 }

type earlySignalRecord struct {
	Task   queue.ID
	Signal signalRecord
}

type progressRecord struct {
	Aborted, MissedDeadline, Cancelled bool
	CancelPlace                        uint32
}

func (r *run) record() []byte {
	record := runRecord{
		ID: r.id, Namespace: r.namespace, Kind: r.kind, Meta: r.meta,
		TTL: r.ttl, Created: r.created, KeepUntil: r.keepUntil, Due: r.due, Stored: r.stored,
		Order: r.order, Paused: r.paused, RetainedBlobs: uint32(r.retainedBlobs), Tied: r.tied,
		Parent: r.parent, Root: r.root, Holder: r.holder, Lineage: r.lineage, Depth: r.depth, ParentFault: r.parentFault, OfFunction: r.ofFunction,
		Revoking: spanRecord{r.revoking.at, r.revoking.end}, PassingNode: r.passing.node, PassingIndex: r.passing.index,
	}
	if r.stage != nil {
		record.Stage = r.stage.id
	}
	for _, s := range r.early {
		record.EarlySignals = append(record.EarlySignals, earlySignalRecord{Task: s.task, Signal: s.record()})
	}
	if p := r.progress; p != nil {
		record.Progress = &progressRecord{Aborted: p.Aborted(), MissedDeadline: p.MissedDeadline(), Cancelled: p.Cancelled(), CancelPlace: p.CancelPlace()}
	}
	if r.workflow != nil {
		record.Workflow = r.workflowRecord()
	}
	return codec.Encode(&record)
}

// restore returns the run without the parts that refer to other records.
func (r *runRecord) restore() *run {
	restored := &run{
		id: r.ID, namespace: r.Namespace, kind: r.Kind, meta: slices.Clone(r.Meta),
		ttl: r.TTL, created: r.Created, keepUntil: r.KeepUntil, due: r.Due, stored: r.Stored,
		order: r.Order, paused: r.Paused, retainedBlobs: int(r.RetainedBlobs), tied: r.Tied,
		parent: r.Parent, root: r.Root, holder: r.Holder, lineage: r.Lineage, depth: r.Depth, parentFault: r.ParentFault, ofFunction: r.OfFunction,
		revoking: span{r.Revoking.At, r.Revoking.End}, passing: nodeTask{r.PassingNode, r.PassingIndex},
	}
	for _, s := range r.EarlySignals {
		restored.early = append(restored.early, earlySignal{s.Signal.restore(), s.Task})
	}
	return restored
}

// workflowRunRecord has the fields that only runs of workflows have.
type workflowRunRecord struct {
	Name               string
	Version            uint32
	Backfill           string
	Ticket             uint64
	LogicalDate, Began int64
	Fault              string
	Cancelling         bool
	Reopens            bool // it was reopened, and waits for its turn
	Passed             uint32
	Clears             []clearsRecord
	Signals            []runSignalRecord
	Pinned             []uint32 // the module version of each spec
	Code               command.Versions
	KeepsCode          bool
	Scheduled          bool
}

type runSignalRecord struct {
	Name   string
	Result []byte
}

func (r *run) workflowRecord() *workflowRunRecord {
	w := r.workflow
	record := &workflowRunRecord{
		Name: w.doc.Name, Version: w.doc.Version, Backfill: w.runQueue.backfill,
		Ticket: w.ticket, LogicalDate: w.logical, Began: w.began, Fault: w.fault, KeepsCode: w.keepsCode, Scheduled: w.scheduled,
		Cancelling: w.cancelPos >= 0, Reopens: r.reopens(), Passed: w.passed, Clears: listClears(w.clears),
	}
	for _, s := range w.signals {
		record.Signals = append(record.Signals, runSignalRecord{Name: s.name, Result: s.result})
	}
	for _, s := range r.specs {
		record.Pinned = append(record.Pinned, s.Version)
	}
	for _, d := range w.code {
		record.Code = append(record.Code, documentVersion(d))
	}
	return record
}

// clearsRecord says how many times a node was cleared.
type clearsRecord struct{ Node, Times uint32 }

func listClears(clears map[uint32]uint32) (list []clearsRecord) {
	for _, node := range slices.Sorted(maps.Keys(clears)) {
		list = append(list, clearsRecord{Node: node, Times: clears[node]})
	}
	return list
}

func restoreClears(list []clearsRecord) map[uint32]uint32 {
	if len(list) == 0 {
		return nil
	}
	clears := make(map[uint32]uint32, len(list))
	for _, c := range list {
		clears[c.Node] = c.Times
	}
	return clears
}

type endedRunRecord struct {
	View   workflow.View
	Clears []clearsRecord
}

func encodeEndedRun(v *workflow.View) []byte {
	return codec.Encode(&endedRunRecord{View: *v, Clears: listClears(v.Clears)})
}

// DecodeRun decodes an ended run. Meta aliases b.
func DecodeRun(b []byte) (workflow.View, error) {
	record, err := codec.Decode[endedRunRecord](b)
	record.View.Clears = restoreClears(record.Clears)
	return record.View, err
}

type nodeRecord struct {
	State queue.State
	Cause uint32
}

// DecodeNode decodes the final state of a join or a map, and the ordinal of the
// task that made it fail, or workflow.NoNode.
func DecodeNode(b []byte) (queue.State, uint32, error) {
	record, err := codec.Decode[nodeRecord](b)
	return record.State, record.Cause, err
}

// revokedRecord lists the tasks of a run that were revoked before they started.
type revokedRecord struct{ Spans []spanRecord }

type familyRecord struct{ Descendants int64 }

func (f *family) record() []byte { return codec.Encode(&familyRecord{Descendants: f.made}) }

type heldRunRecord struct {
	ID, Holder queue.ID
	Due        int64
	Tasks      uint32
	Namespace  string
	Charge     queue.Charge
}

type reopenedRecord struct{ Ended, Due int64 }

func (x *reopened) record() []byte { return codec.Encode(&reopenedRecord{Ended: x.ended, Due: x.due}) }

type runQueueRecord struct {
	Limit, Failures uint32
	Paused, OfMap   bool
	Cancel          uint64
	CancelOrder     uint64
	CancelNext      queue.ID
}

func (l *runQueue) record() []byte {
	return codec.Encode(&runQueueRecord{
		Limit: l.limit, Failures: l.failures, Paused: l.paused, OfMap: l.ofMap,
		Cancel: l.cancel, CancelOrder: l.cancelling.order, CancelNext: l.cancelling.next,
	})
}

type pastRunRecord struct {
	Nodes                 []pastNodeRecord // those that have ended, sorted by name
	Start, Cleared, Ended uint64
	Alone                 bool
}

type pastNodeRecord struct {
	Name  string
	State queue.State
}

func (p *pastRunStates) record() []byte {
	record := pastRunRecord{Start: p.start, Cleared: p.cleared, Ended: p.ended, Alone: p.alone}
	for i, state := range p.states.is {
		if state != 0 {
			record.Nodes = append(record.Nodes, pastNodeRecord{Name: p.states.names[i], State: state})
		}
	}
	return codec.Encode(&record)
}
