package state

import (
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/workflow"
)

// appendWorkflow encodes the fields that only runs of workflows have.
func (r *run) appendWorkflow(w *command.Writer) {
	f := r.workflow
	w.String(f.doc.Name)
	w.Uint(uint64(f.doc.Version))
	w.String(f.runQueue.backfill)
	w.Uint(f.ticket)
	w.Int(f.logical)
	w.Int(f.began)
	w.String(f.fault)
	w.Bool(f.cancelPos >= 0)
	w.Uint(uint64(f.passed))
	appendClears(w, f.clears)
	w.Uint(uint64(len(f.signals)))
	for _, s := range f.signals {
		w.String(s.name)
		w.Bytes(s.result)
	}
	pinned := make([]uint32, len(r.specs))
	for i, s := range r.specs {
		pinned[i] = s.Version
	}
	w.Numbers(pinned)
	f.code.write(w)
}

func (m *Machine) readWorkflow(r *run, rd *command.Reader) (pinned []uint32) {
	name, version, backfill := rd.String(), rd.Uint32(), rd.String()
	f := &workflowRun{doc: m.versionOf(r.namespace, name, version), pos: -1, cancelPos: -1}
	f.ticket, f.logical, f.began, f.fault = rd.Uint(), rd.Int(), rd.Int(), rd.String()
	if rd.Bool() {
		f.cancelPos = 0 // the real place is set by loadRunQueues
	}
	f.passed = rd.Uint32()
	f.clears = readClears(rd)
	f.signals = make([]signal, rd.Count(2))
	for i := range f.signals {
		f.signals[i] = signal{rd.String(), slices.Clone(rd.Bytes())}
	}
	pinned = rd.Numbers()
	f.code = m.readRunCode(r.namespace, rd)
	if f.doc == nil {
		rd.Fail()
		return nil
	}
	r.workflow, r.plan = f, m.runs.plans[f.doc.Workflow.Plan]
	f.runQueue = m.runs.runQueueOf(runQueueName{r.namespace, name, backfill})
	f.doc.Live++
	f.code.retain()
	return pinned
}

// pinAgain pins the same module versions as before the restart.
func (m *Machine) pinAgain(r *run, versions []uint32) {
	specs := slices.Clone(r.plan.specs)
	for i := range specs {
		if i < len(versions) {
			specs[i].Version = versions[i]
		}
	}
	m.pin(r, specs)
}

// appendClears encodes how many times each node was cleared.
func appendClears(w *command.Writer, clears map[uint32]uint32) {
	w.Uint(uint64(len(clears)))
	for _, n := range slices.Sorted(maps.Keys(clears)) {
		w.Uint(uint64(n))
		w.Uint(uint64(clears[n]))
	}
}

func readClears(rd *command.Reader) map[uint32]uint32 {
	n := rd.Count(2)
	if n == 0 {
		return nil
	}
	clears := make(map[uint32]uint32, n)
	for range n {
		node := rd.Uint32()
		clears[node] = rd.Uint32()
	}
	return clears
}

// appendEndedWorkflow encodes the fields that only ended runs of workflows
// have.
func appendEndedWorkflow(w *command.Writer, v *workflow.View) {
	w.Uint(uint64(v.Version))
	w.String(v.Backfill)
	w.Int(v.LogicalDate)
	w.Int(v.BeganAt)
	w.Bool(v.Late)
	w.ID(v.GraphID)
	appendClears(w, v.Clears)
	w.Uint(uint64(v.BackfillRuns))
}

func readEndedWorkflow(r *command.Reader, v *workflow.View) {
	v.Version, v.Backfill = r.Uint32(), r.String()
	v.LogicalDate, v.BeganAt, v.Late = r.Int(), r.Int(), r.Bool()
	v.GraphID, v.Clears, v.BackfillRuns = r.ID(), readClears(r), r.Uint32()
}
