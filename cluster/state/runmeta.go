package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
)

// admitMeta refuses a run whose metadata has no room in memory. The quota for bytes is
// meant for the disk, and far too large for that.
func (m *Machine) admitMeta(namespace string, more int64) *command.Result {
	if more <= 0 || m.quotas.Of(namespace).Meta+more <= m.max.openMeta {
		return nil
	}
	return command.Refuse(command.CodeQuota, "parameters_too_large", namespace, m.max.openMeta>>20)
}
