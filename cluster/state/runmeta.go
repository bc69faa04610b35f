package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// maxOpenMeta is queue.MaxOpenMeta, except in tests.
var maxOpenMeta int64 = queue.MaxOpenMeta

// roomForMeta refuses a run whose metadata has no room in memory. The quota for bytes is
// meant for the disk, and far too large for that.
func (m *Machine) roomForMeta(namespace string, more int64) *command.Result {
	var used int64
	if s := m.usage[namespace]; s != nil {
		used = s.meta
	}
	if m.version < 2 || more <= 0 || used+more <= maxOpenMeta {
		return nil
	}
	return refuse(command.CodeQuota, "the unfinished runs of namespace %q have too large parameters: the limit is %d MiB in total. Wait until some end, or pass references to large data",
		namespace, maxOpenMeta>>20)
}
