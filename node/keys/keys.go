// Package keys loads, lists, rotates and deletes the keys that encrypt secrets, on all servers.
package keys

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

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
// Servers that join others get their keys from people or by a rotation.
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

// NewManager returns the manager of a started server, and answers those of other servers.
func NewManager(s *server.Server, secrets *secret.Store, dataDir string) *Manager {
	m := &Manager{server: s, secrets: secrets, file: filepath.Join(dataDir, FileName)}
	s.Net.HandleCall(callKeyFile, m.answerKeyFile)
	s.Net.HandleCall(callSecretsKey, m.answerSecretsKey)
	return m
}

// Has reports whether this server has the key with an id.
func (m *Manager) Has(id string) bool { return m.secrets.Keys.Has(id) }

// InUse returns the ids of the keys that encrypt the cluster's secrets.
func (m *Manager) InUse() []string { return slices.Sorted(maps.Keys(m.secretsByKey(false))) }

// Examine reports the keys that this server needs and lacks.
func (m *Manager) Examine(r *doctor.Report) {
	for _, id := range m.needed() {
		if !m.Has(id) {
			r.Add(wire.SeverityError, "secrets", "Run windrow cluster secrets-key rotate, which gives all servers the same keys.",
				"The node lacks the key %s for secrets.", id)
		}
	}
}
