package replica

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/workflow"
)

// AssetEvents returns up to limit events of an asset, newest first.
func (r *Replica) AssetEvents(name workflow.AssetName, limit int) (events []workflow.AssetEvent, err error) {
	err = r.read(func(r reader) error {
		a, _ := r.machine.Asset(name)
		events = nil
		for n := a.Events; n > 0 && len(events) < limit; n-- {
			raw, err := r.get(asset.EventKey(r.opt.Shard, name, asset.Place(n)))
			if err != nil || raw == nil {
				return err
			}
			e, err := asset.DecodeEvent(slices.Clone(raw))
			if err != nil {
				return err
			}
			if e.Number != n { // overwritten by a newer event
				return nil
			}
			events = append(events, e)
		}
		return nil
	})
	return events, err
}
