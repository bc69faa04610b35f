package replica

import (
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// upcomingTask returns a task of a run that does not exist yet. Only the run's
// graph contains it. Clients may already know its id from the run or from a
// batch.
func (r reader) upcomingTask(id queue.ID) (queue.View, bool, error) {
	run, ok := r.machine.Run(id.Run())
	if !ok || id.Ordinal() == 0 {
		return queue.View{}, false, nil
	}
	g, err := r.graph(run.ID)
	if err != nil {
		return queue.View{}, false, err
	}
	node, index := g.At(id.Ordinal() - 1)
	if node == workflow.NoNode || g.Task(run.ID, node).Plus(index) != id {
		return queue.View{}, false, nil
	}
	base, _ := g.Ordinals(node)
	v, err := r.nodeView(&run, g, base+index)
	return v.Task, err == nil, err
}
