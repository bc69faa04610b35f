package replica

import (
	"maps"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// runDates caches the newest ended run for each logical date, for workflows
// that sensors have asked about. So only the first request has to read all
// ended runs.
type runDates struct {
	mu    sync.Mutex // protects all fields except those after changed; held while runs are read
	of    map[workflowName]map[int64]queue.ID
	order []workflowName // oldest first
	from  *generation    // the generation that was read

	changed sync.Mutex
	ended   []queue.ID // runs that ended since the last call of take
	asked   bool
	lost    bool // too many runs have ended, or an entry was missed
}

type workflowName struct{ namespace, name string }

const (
	// keptDates is the limit of cached workflows. keptEnds is the limit of
	// ended runs that are recorded between two requests.
	keptDates = 100
	keptEnds  = 100_000
)

// applied records the runs that an entry has ended.
func (d *runDates) applied(moves []entry.Transition) {
	d.changed.Lock()
	defer d.changed.Unlock()
	if !d.asked || d.lost {
		return
	}
	for i := range moves {
		if moves[i].Run && moves[i].To.Final() {
			d.ended = append(d.ended, moves[i].ID)
		}
	}
	if len(d.ended) > keptEnds {
		d.ended, d.lost = nil, true
	}
}

func (d *runDates) missed() {
	d.changed.Lock()
	defer d.changed.Unlock()
	d.ended, d.lost = nil, true
}

// take returns the runs that ended since its last call. all is false if the
// list is incomplete.
func (d *runDates) take() (ended []queue.ID, all bool) {
	d.changed.Lock()
	defer d.changed.Unlock()
	ended, all = d.ended, d.asked && !d.lost
	d.ended, d.asked, d.lost = nil, true, false
	return ended, all
}

// RunDates returns the logical dates of a workflow's runs in ascending order. Some of the runs can have expired.
func (r *Replica) RunDates(namespace, name string) (dates []int64, err error) {
	err = r.readInSteps(func(r reader) error {
		err := r.atOneIndex(func(r reader) error {
			dates = nil
			r.machine.NewestRuns(1, func(v *workflow.View) bool {
				if v.Namespace == namespace && v.Workflow == name {
					dates = append(dates, v.LogicalDate)
				}
				return false
			})
			return nil
		})
		if err != nil {
			return err
		}
		return r.endedDates(namespace, name, func(ended map[int64]queue.ID) { dates = slices.AppendSeq(dates, maps.Keys(ended)) })
	})
	slices.Sort(dates)
	return slices.Compact(dates), err
}

// endedDates calls read with the newest ended run of a workflow for each logical date. read must not keep the map.
func (r reader) endedDates(namespace, name string, read func(map[int64]queue.ID)) error {
	d := &r.dates
	d.mu.Lock()
	defer d.mu.Unlock()
	now := r.generation
	ended, all := d.take()
	if !all || d.from != now {
		d.of, d.order, d.from = map[workflowName]map[int64]queue.ID{}, nil, now
	}
	for _, id := range ended {
		v, ok, err := r.findRun(id)
		if err != nil {
			d.from = nil // read everything again
			return err
		}
		if dates := d.of[workflowName{v.Namespace, v.Workflow}]; ok && dates != nil {
			dates[v.LogicalDate] = newer(dates[v.LogicalDate], v.ID)
		}
	}
	of := workflowName{namespace, name}
	if d.of[of] == nil {
		dates, err := r.readDates(of)
		if err != nil {
			return err
		}
		d.of[of] = dates
		d.order = append(d.order, of)
		if len(d.order) > keptDates {
			delete(d.of, d.order[0])
			d.order = slices.Delete(d.order, 0, 1)
		}
	}
	read(d.of[of])
	return nil
}

func newer(a, b queue.ID) queue.ID {
	if a.Compare(b) > 0 {
		return a
	}
	return b
}

func (r reader) readDates(of workflowName) (map[int64]queue.ID, error) {
	dates := map[int64]queue.ID{}
	prefix := keys.EndedRun(queue.ID{})
	var bad error
	err := r.store.Scan(prefix[:len(prefix)-16], nil, true, func(_, raw []byte) bool {
		var v workflow.View
		v, bad = state.DecodeRun(raw)
		if bad != nil {
			return false
		}
		if v.Namespace == of.namespace && v.Workflow == of.name {
			dates[v.LogicalDate] = newer(dates[v.LogicalDate], v.ID)
		}
		return true
	})
	if err == nil {
		err = bad
	}
	return dates, err
}
