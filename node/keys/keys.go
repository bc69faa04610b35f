// Package keys loads, lists, rotates and deletes the keys that encrypt secrets, on all servers.
package keys

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/internal/secretfile"
	"github.com/windrow-dev/windrow/node/doctor"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// FileName is the name of the file in the data directory with the keys that the cluster has
// created or stored.
const FileName = "secrets.key"

// Load reads the keys that encrypt secrets: those of --secrets-key-file, and those in the
// data directory. Without that option, a new node that is a cluster of its own creates one.
// Servers that join others get their keys from people or from the other servers.
func Load(dataDir, file string, newCluster bool) (*keyring.Keyring, error) {
	own := filepath.Join(dataDir, FileName)
	if file == "" && newCluster {
		if _, err := secretfile.Ensure(own); err != nil {
			return nil, err
		}
	}
	keys, err := keyring.Load(file)
	if err != nil {
		return nil, err
	}
	stored, err := storedKeys(own)
	if err != nil {
		return nil, err
	}
	keys.Add(stored) // below, because before the first rotation the first key encrypts
	return keys, nil
}

// storedKeys reads the keys in the data directory.
func storedKeys(name string) (*keyring.Keyring, error) {
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
		return &keyring.Keyring{}, nil
	}
	return keyring.Load(name)
}

// Manager changes the keys of the cluster's servers.
type Manager struct {
	server  *server.Server
	secrets *secret.Store
	file    string // with the keys in the data directory

	writing  sync.Mutex // held while this server changes its file
	rotating sync.Mutex // held while this server changes the keys of all servers
}

// NewManager returns the manager of a server.
func NewManager(s *server.Server, secrets *secret.Store, dataDir string) *Manager {
	return &Manager{server: s, secrets: secrets, file: filepath.Join(dataDir, FileName)}
}

// Serve answers the managers of other servers. The server must have started.
func (m *Manager) Serve() {
	m.server.Net.HandleCall(callKeyFile, m.answerKeyFile)
	m.server.Net.HandleCall(callSecretsKey, m.answerSecretsKey)
}

// LacksKeys reports whether this server lacks a key that the cluster uses.
func (m *Manager) LacksKeys() bool { return len(m.missing()) > 0 }

// MissingKeys returns the number of such keys.
func (m *Manager) MissingKeys() int { return len(m.missing()) }

func (m *Manager) missing() []string { return slices.DeleteFunc(m.needed(), m.Has) }

// Has reports whether this server has the key with an id.
func (m *Manager) Has(id string) bool { return m.secrets.Keys.Has(id) }

// InUse returns the ids of the keys that encrypt the cluster's secrets.
func (m *Manager) InUse() []string { return slices.Sorted(maps.Keys(m.secretsByKey(false))) }

// Examine reports the keys that this server needs and lacks.
func (m *Manager) Examine(r *doctor.Report) {
	fix := "Restart the node with a --secrets-key-file that contains the key."
	if l, _ := m.server.Cluster().Leadership(); l.ID != "" {
		fix = "Run windrow cluster secrets-key rotate, which gives all servers the same keys."
	}
	for _, id := range m.missing() {
		r.Add(wire.SeverityError, "secrets", fix, "The node lacks the key %s for secrets.", id)
	}
}

// secretsByKey counts the documents that each key encrypts. Unless all is set, it leaves out keys of records that no task needs.
func (m *Manager) secretsByKey(all bool) map[string]int {
	count := map[string]int{}
	for _, kind := range command.KindsWithSecrets {
		for _, d := range m.server.Machine().DocumentsOfKind(kind) {
			if id := secret.KeyOf(&d); id != "" && (all || kind != command.KindRecordKey || m.server.Machine().NeedsRecordKey(d.Namespace)) {
				count[id]++
			}
		}
	}
	return count
}

// SecretsKeys implements nodes.Backend.
func (m *Manager) SecretsKeys(ctx context.Context) (wire.SecretsKeys, error) {
	if err := m.server.CatchUp(ctx); err != nil {
		return wire.SecretsKeys{}, err
	}
	servers, err := m.server.Status(ctx)
	if err != nil {
		return wire.SecretsKeys{}, err
	}
	count := m.secretsByKey(true)
	held := map[string][]string{} // ids by server
	for i := range servers.Nodes {
		s := &servers.Nodes[i]
		if s.State == string(cluster.MemberUnreachable) {
			continue
		}
		a, err := m.changeKeysOf(ctx, s, &keyChange{})
		if err != nil {
			m.server.Log.Warn("a server does not list its keys for secrets", "server", s.ID, "err", err)
			continue
		}
		held[s.ID] = a.IDs
		for _, id := range a.IDs {
			count[id] += 0
		}
	}
	out := wire.SecretsKeys{Active: m.activeKey(), Keys: []wire.SecretsKey{}}
	for id, secrets := range count {
		k := wire.SecretsKey{ID: id, Secrets: secrets}
		for i := range servers.Nodes {
			if s := servers.Nodes[i].ID; !slices.Contains(held[s], id) {
				k.MissingOn = append(k.MissingOn, s)
			}
		}
		if id != out.Active && len(k.MissingOn) < len(servers.Nodes) {
			out.Remaining += secrets
		}
		out.Keys = append(out.Keys, k)
	}
	slices.SortFunc(out.Keys, func(a, b wire.SecretsKey) int {
		switch out.Active {
		case a.ID:
			return -1
		case b.ID:
			return 1
		}
		return strings.Compare(a.ID, b.ID)
	})
	return out, nil
}
