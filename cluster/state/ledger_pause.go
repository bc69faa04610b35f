package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
)

// A backup contains work that has been done since. So a restored cluster is paused until its operator resumes it:
// the machine assigns no task, and the leader makes no decision and runs none of its services. The pause is a document
// of its own, so that it leaves the settings of namespaces, queues and schedules as they were.

// PauseRecord returns the record that pauses a machine which loads it. It is added to the snapshot itself, because
// work could start between a restore and any command that follows it.
func PauseRecord() (key, value []byte) {
	d := &command.Document{Kind: command.KindPause, Version: 1, Body: []byte("{}")}
	return keys.Document(d), codec.Encode(d)
}

func (lg *ledger) clusterPaused() bool {
	return lg.catalog.Get(catalog.Key{Kind: command.KindPause}).Newest() != nil
}

// Paused reports whether the cluster waits to be resumed after a restore.
func (m *Machine) Paused() bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.clusterPaused()
}
