package keys

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/internal/secretfile"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// callKeyFile asks a server to change its keys for secrets. Only servers of the same cluster may
// use it.
const callKeyFile = "node.key_file"

// keyChange changes the keys of a server. The zero value only lists them.
type keyChange struct {
	Add    []string `json:"add,omitempty"`    // lines of a key file
	Remove string   `json:"remove,omitempty"` // id of a key
	Give   []string `json:"give,omitempty"`   // ids of keys that the caller lacks
	// OnlyStored limits Give to the keys in the data directory.
	OnlyStored bool `json:"only_stored,omitempty"`
}

// keyAnswer is the answer of a server.
type keyAnswer struct {
	IDs   []string `json:"ids"`             // of its keys after the change
	Given []string `json:"given,omitempty"` // those of the keys in Give that it has, as lines of a key file
}

// answerKeyFile changes the keys for another server of the cluster.
func (m *Manager) answerKeyFile(_ context.Context, body []byte) ([]byte, error) {
	var c keyChange
	if err := json.Unmarshal(body, &c); err != nil {
		return nil, fmt.Errorf("decode the change of keys: %w", err)
	}
	a, err := m.changeKeys(&c)
	if err != nil {
		return nil, &peer.Error{Code: wire.CodeConflict, Message: err.Error()}
	}
	return json.Marshal(a)
}

// changeKeys changes the keys of this server.
func (m *Manager) changeKeys(c *keyChange) (*keyAnswer, error) {
	if len(c.Add) > 0 || c.Remove != "" {
		if err := m.changeKeyFile(c); err != nil {
			return nil, err
		}
	}
	from := m.secrets.Keys
	if c.OnlyStored {
		var err error
		if from, err = storedKeys(m.file); err != nil {
			return nil, err
		}
	}
	return &keyAnswer{IDs: m.secrets.Keys.IDs(), Given: from.Lines(c.Give...)}, nil
}

// changeKeyFile changes the keys in the data directory, and then those in memory. It never writes
// to --secrets-key-file, which belongs to people. They can restore an old copy of it without
// losing a key.
func (m *Manager) changeKeyFile(c *keyChange) error {
	m.writing.Lock()
	defer m.writing.Unlock()
	stored, err := storedKeys(m.file)
	if err != nil {
		return err
	}
	added, before := &keyring.Keyring{}, stored.IDs()
	if len(c.Add) > 0 {
		if added, err = keyring.Parse([]byte(strings.Join(c.Add, "\n"))); err != nil {
			return fmt.Errorf("read the new keys: %w", err)
		}
	}
	stored.Add(added)
	stored.Remove(c.Remove)
	switch name, after := m.file, stored.IDs(); {
	case slices.Equal(before, after):
	case len(after) == 0:
		err = os.Remove(name) // a file without a key counts as damaged
	default:
		err = secretfile.Replace(name, strings.Join(stored.Lines(after...), "\n")+"\n")
	}
	if err != nil {
		return fmt.Errorf("store the keys for secrets: %w", err)
	}
	m.secrets.Keys.Add(added)
	m.secrets.Keys.Remove(c.Remove)
	return nil
}

// changeKeysOf changes the keys of any server.
func (m *Manager) changeKeysOf(ctx context.Context, of *wire.Node, c *keyChange) (*keyAnswer, error) {
	if of.ID == m.server.ID {
		return m.changeKeys(c)
	}
	body, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	if body, err = m.server.Net.Call(ctx, of.RaftAddr, callKeyFile, body); err != nil {
		return nil, err
	}
	a := &keyAnswer{}
	return a, json.Unmarshal(body, a)
}
