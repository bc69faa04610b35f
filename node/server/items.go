package server

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// ItemTasks implements runs.GraphReader.
func (s State) ItemTasks(namespace string, node queue.ID) ([]queue.ID, error) {
	state, runs, err := s.DecisionState(node)
	if err != nil || len(runs) == 0 {
		return nil, err
	}
	if first, _, err := s.Run(namespace, runs[0]); err != nil || first.Kind != command.KindItems {
		return nil, err
	}
	return decide.ItemTasks(state, runs), nil
}
