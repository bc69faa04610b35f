package replica

import (
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/workflow"
)

// maxBlockers is the limit of upstream nodes in a task's description.
const maxBlockers = 10

// blocked returns the reason why a node has not started: its run, or unfinished
// upstream nodes.
func (r reader) blocked(run *workflow.View, g state.RunGraph, node uint32) (by string, names []string, err error) {
	obeysWorkflow := run.Backfill == "" || strings.HasPrefix(run.Backfill, command.MapQueuePrefix)
	switch {
	case run.State == workflow.Queued && obeysWorkflow && r.machine.RunCounts(run.Namespace, run.Workflow).Paused:
		return "paused workflow", nil, nil
	case run.State == workflow.Queued:
		return "turn of the run", nil, nil
	case run.Paused:
		return "paused run", nil, nil
	}
	for _, up := range g.Ups(node) {
		if len(names) == maxBlockers {
			break
		}
		if s, _ := r.machine.NodeState(run.ID, up); s.Final() {
			continue
		}
		n, err := r.node(&g, up)
		if err != nil {
			return "", nil, err
		}
		names = append(names, n.Name)
	}
	return "upstream", names, nil
}
