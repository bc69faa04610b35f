package replica

import (
	"context"
	"errors"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

const (
	// shortVisits limits the finished tasks or runs among which a short id is looked up.
	shortVisits = 200_000
	// shortMatches limits the ids that are returned.
	shortMatches = 5
)

// FindShort returns the ids of tasks or runs with a short id (see queue.ID.IsShort). It looks
// at unfinished ones first, and at finished ones only if none matches, newest first.
func (r *Replica) FindShort(ctx context.Context, namespace, text string, runs bool) (ids []queue.ID, err error) {
	err = r.readInSteps(func(r reader) (err error) { ids, err = r.findShort(ctx, namespace, text, runs); return err })
	return ids, err
}

func (r reader) findShort(ctx context.Context, namespace, text string, runs bool) ([]queue.ID, error) {
	live, finished := keys.Live, keys.Finished
	if runs {
		live, finished = keys.LiveRun, keys.EndedRun
	}
	var ids []queue.ID // the store has the others at all later indexes
	var all bool
	_ = r.atOneIndex(func(r reader) error { ids, all = r.machine.FindShort(namespace, text, runs, shortMatches); return nil })
	if !all {
		stored, err := r.scanShort(ctx, namespace, text, runs, live)
		if err != nil {
			return nil, err
		}
		ids = slices.Compact(slices.SortedFunc(slices.Values(append(ids, stored...)), queue.ID.Compare))
	}
	if len(ids) > 0 {
		return ids, nil
	}
	return r.scanShort(ctx, namespace, text, runs, finished)
}

func (r reader) scanShort(ctx context.Context, namespace, text string, runs bool, key func(queue.ID) []byte) (ids []queue.ID, err error) {
	zero := key(queue.ID{})
	prefix := zero[:len(zero)-len(queue.ID{})]
	seen := 0
	var bad error
	err = r.store.Scan(prefix, nil, true, func(k, _ []byte) bool {
		var id queue.ID
		copy(id[:], k[len(prefix):])
		if id.IsShort(text) {
			var ok bool
			if ok, bad = r.isIn(namespace, id, runs); ok {
				ids = append(ids, id)
			}
		}
		seen++
		return seen < shortVisits && len(ids) < shortMatches && bad == nil && ctx.Err() == nil
	})
	return ids, errors.Join(err, bad, ctx.Err())
}

// isIn reports whether a task or run exists in a namespace.
func (r reader) isIn(namespace string, id queue.ID, run bool) (bool, error) {
	if run {
		v, ok, err := r.findRun(id)
		return ok && v.Namespace == namespace, err
	}
	v, _, ok, err := r.find(id)
	return ok && v.Spec.Namespace == namespace, err
}
