package replica

import (
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// TaskCheckpoint returns the checkpoint of a task as JSON, or nil. present
// reports whether fence belongs to the task's current attempt.
func (r *Replica) TaskCheckpoint(id queue.ID, fence queue.Fence) (value []byte, present bool, err error) {
	err = r.read(func(r reader) (err error) {
		var keeps bool
		if keeps, present = r.machine.HasTaskCheckpoint(id, fence); !keeps {
			value = nil
			return nil
		}
		value, err = r.get(keys.TaskCheckpoint(r.opt.Shard, id))
		return err
	})
	return value, present, err
}
