package state

import (
	"maps"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/internal/codec"
)

// A backup contains work that has been done since. So a restored cluster is paused until its operator resumes it:
// the machine assigns no task, and the leader makes no decision and runs none of its services. The pause is a document
// of its own, so that it leaves the settings of namespaces, queues and schedules as they were.

// RestoreEdit changes the records of a backup whose keys have a prefix. Apply gets them by key.
type RestoreEdit struct {
	Prefix []byte
	Apply  func(records map[string][]byte) error
}

// RestoreEdits returns the changes that a backup needs before it replaces this machine. They pause the cluster, retire
// the backup's worker sessions, and stop the namespaces and modules that are stopped now. They go into the snapshot
// itself, because work could start between a restore and any command that follows it.
func (m *Machine) RestoreEdits() []RestoreEdit {
	edits := []RestoreEdit{setPaused(catalog.Key{Kind: command.KindPause}), {keys.Prefix(keys.KindSession), retireSessions}}
	for _, d := range slices.Concat(m.DocumentsOfKind(command.KindNamespace), m.DocumentsOfKind(command.KindModuleStop)) {
		if d.Attributes.Paused {
			edits = append(edits, setPaused(catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}))
		}
	}
	return edits
}

// setPaused sets the attribute Paused of a document, which it creates if the backup lacks it.
func setPaused(k catalog.Key) RestoreEdit {
	return RestoreEdit{keys.ByNames(keys.KindDocument, k.Kind, k.Namespace, k.Name), func(records map[string][]byte) (err error) {
		delete(records, string(keys.LastVersion(k)))
		d := command.Document{Kind: k.Kind, Namespace: k.Namespace, Name: k.Name, Version: 1}
		if versions := slices.Sorted(maps.Keys(records)); len(versions) > 0 {
			if d, err = codec.Decode[command.Document](records[versions[len(versions)-1]]); err != nil {
				return err
			}
		}
		d.Attributes.Paused = true
		records[string(keys.Document(&d))] = codec.Encode(&d)
		return nil
	}}
}

// retireSessions makes each session look like that of an earlier process. If its worker is still alive, it gets a new
// session, and so kills the attempts that the restored state knows nothing about. Otherwise the session times out.
// Either way, the assignments in the backup count as lost, and the session gets no new ones.
func retireSessions(records map[string][]byte) error {
	for key, value := range records { // order: each record changes on its own
		s, err := codec.Decode[sessionRecord](value)
		if err != nil {
			return err
		}
		s.Incarnation, s.Silent = 0, true
		records[key] = codec.Encode(&s)
	}
	return nil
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
