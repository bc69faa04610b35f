package replica

import (
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// RunProgress returns the state of a workflow run and of all its nodes. It
// returns false if there is no such run.
func (r *Replica) RunProgress(namespace string, id queue.ID) (c workflow.RunProgress, ok bool, err error) {
	err = r.read(func(r reader) (err error) { c, ok, err = r.runProgress(namespace, id); return err })
	return c, ok, err
}

func (r reader) runProgress(namespace string, id queue.ID) (c workflow.RunProgress, ok bool, err error) {
	v, ok, err := r.findRun(id)
	if err != nil || !ok || v.Namespace != namespace || v.Workflow == "" {
		return c, false, err
	}
	c.View = v
	if v.State.Final() {
		if c.Record, err = r.get(keys.EndedRun(id)); err != nil {
			return c, false, err
		}
		if c.ItemRecords, err = itemRecords(r, id); err != nil {
			return c, false, err
		}
	}
	g, err := r.graph(id)
	if err != nil {
		return c, false, err
	}
	c.Graph, c.Nodes = g.Graph, make([]workflow.NodeStatus, 0, g.Len())
	for n := range g.Parts {
		part, err := r.part(g.Plan, n)
		if err != nil {
			return c, false, err
		}
		for i := range part.Nodes {
			node := uint32(len(c.Nodes))
			s := workflow.NodeStatus{Name: part.Nodes[i].Name, Cause: workflow.NoNode, Clears: g.Clears[node], Logic: part.Nodes[i].Logic}
			if err := r.nodeStatus(&s, &v, g, node); err != nil {
				return c, false, err
			}
			c.Nodes = append(c.Nodes, s)
		}
	}
	return c, true, nil
}

// maxItemRuns limits the runs of maps and loops that a repair keeps, newest first, so that its command stays small.
const maxItemRuns = 2000

// itemRecords returns the stored records of the runs of an ended run's maps and loops.
func itemRecords(r reader, run queue.ID) (records [][]byte, err error) {
	prefix := keys.ItemsOf(run)
	var ids []queue.ID
	err = r.store.Scan(prefix, nil, true, func(key, _ []byte) bool {
		ids = append(ids, queue.ID(key[len(prefix):]))
		return len(ids) < maxItemRuns
	})
	for i := 0; i < len(ids) && err == nil; i++ {
		var record []byte
		if record, err = r.get(keys.EndedRun(ids[i])); record != nil {
			records = append(records, record)
		}
	}
	return records, err
}

// nodeStatus sets the state of a node.
func (r reader) nodeStatus(s *workflow.NodeStatus, run *workflow.View, g state.RunGraph, node uint32) error {
	t, _, ok, err := r.find(g.Task(run.ID, node))
	if !ok || err != nil {
		return err
	}
	s.State, s.Interrupted = t.State, t.State == queue.Revoked && state.Interrupted(t.Error)
	if !t.Cause.IsZero() {
		s.Cause = t.Cause.Ordinal() - 1
	}
	return nil
}
