package replica

import (
	"errors"
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

// errNoRun reports that a run does not exist or was deleted.
var errNoRun = errors.New("no such run")

// keptParts is the limit of cached graph parts. Tasks of the same part are
// usually assigned one after another.
const keptParts = 64

// graphCache caches the last used graphs.
type graphCache struct {
	mu    sync.Mutex
	parts map[partName]*command.GraphPart
	order []partName // oldest first
	whole map[queue.ID]state.RunGraph
}

type partName struct {
	plan queue.ID
	part int
}

// part returns a stored part of a graph.
func (r reader) part(plan queue.ID, n int) (*command.GraphPart, error) {
	c := &r.graphs
	name := partName{plan, n}
	c.mu.Lock()
	p := c.parts[name]
	c.mu.Unlock()
	if p != nil {
		return p, nil
	}
	raw, err := r.store.Get(keys.Graph(plan, uint32(n)))
	if err != nil {
		return nil, fmt.Errorf("part %d of graph %s: %w", n, plan, err)
	}
	made, err := codec.Decode[command.GraphPart](raw)
	if err != nil {
		return nil, fmt.Errorf("part %d of graph %s: %w", n, plan, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.parts == nil {
		c.parts = map[partName]*command.GraphPart{}
	}
	if c.parts[name] == nil {
		c.order = append(c.order, name)
	}
	c.parts[name] = &made
	for len(c.order) > keptParts {
		delete(c.parts, c.order[0])
		c.order = c.order[1:]
	}
	return &made, nil
}

// graph returns the graph of a run. For an ended run it is assembled from the
// stored parts, and the last of these graphs is cached.
func (r reader) graph(run queue.ID) (state.RunGraph, error) {
	g, live := r.machine.RunGraph(run) // one look is at one index, and need not wait for an entry
	if live {
		return g, nil
	}
	var raw []byte
	err := r.atOneIndex(func(r reader) (err error) {
		g, live = r.machine.RunGraph(run)
		if !live {
			raw, err = r.get(keys.EndedRun(run))
		}
		return err
	})
	if live {
		return g, nil
	}
	if err != nil || raw == nil {
		return state.RunGraph{}, fmt.Errorf("run %s: %w", run, errors.Join(errNoRun, err))
	}
	v, err := state.DecodeRun(raw)
	if err != nil {
		return state.RunGraph{}, err
	}
	if v.GraphID.IsZero() {
		return r.planGraph(run)
	}
	g, ok := r.machine.PlanGraph(v.GraphID)
	if !ok {
		if g, err = r.planGraph(v.GraphID); err != nil {
			return g, err
		}
	}
	g.Clears = v.Clears
	return g, nil
}

// planGraph assembles a graph from its stored parts.
func (r reader) planGraph(plan queue.ID) (state.RunGraph, error) {
	c := &r.graphs
	c.mu.Lock()
	g, ok := c.whole[plan]
	c.mu.Unlock()
	if ok {
		return g, nil
	}
	var parts []command.GraphPart
	var bad error
	err := r.store.Scan(keys.GraphPrefix(plan), nil, false, func(_, v []byte) bool {
		var p command.GraphPart
		p, bad = codec.Decode[command.GraphPart](append([]byte(nil), v...))
		if bad != nil {
			return false
		}
		parts = append(parts, p)
		return true
	})
	if err = errors.Join(err, bad); err != nil {
		return g, fmt.Errorf("graph %s: %w", plan, err)
	}
	if len(parts) == 0 {
		return g, fmt.Errorf("graph %s: %w", plan, errNoRun)
	}
	if g, err = state.NewRunGraph(plan, parts); err != nil {
		return g, fmt.Errorf("graph %s: %w", plan, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.whole = map[queue.ID]state.RunGraph{plan: g}
	return g, nil
}
