package replica

import (
	"errors"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
)

// maxUpstream is the limit of Upstream, in bytes of names.
const maxUpstream = 4 << 20

// Upstream returns, for each node of a graph that has upstream nodes, their
// names. A graph is that of a run, or of a workflow version by its plan. The map
// is nil if there is no such graph, or if its names are longer than 4 MiB
// together.
func (r *Replica) Upstream(id queue.ID) (up map[string][]string, err error) {
	err = r.readInSteps(func(r reader) (err error) { up, err = r.upstream(id); return err })
	return up, err
}

func (r reader) upstream(id queue.ID) (map[string][]string, error) {
	g, ok := r.machine.PlanGraph(id)
	if !ok {
		var err error
		g, err = r.graph(id)
		if errors.Is(err, errNoRun) {
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
	}
	names, err := r.nodeNames(g)
	if err != nil {
		return nil, err
	}
	up, size := map[string][]string{}, 0
	for n, name := range names {
		for _, u := range g.Ups(uint32(n)) {
			if size += len(names[u]); size > maxUpstream {
				return nil, nil
			}
			up[name] = append(up[name], names[u])
		}
	}
	return up, nil
}

// nodeNames reads the names of a graph's nodes.
func (r reader) nodeNames(g state.RunGraph) ([]string, error) {
	names := make([]string, 0, g.Len())
	for n := range g.Parts {
		part, err := r.part(g.Plan, n)
		if err != nil {
			return nil, err
		}
		for i := range part.Nodes {
			names = append(names, part.Nodes[i].Name)
		}
	}
	return names, nil
}
