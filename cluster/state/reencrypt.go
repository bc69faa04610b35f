package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
)

// reencrypt replaces the encrypted secrets in documents. A webhook that was disabled stays
// disabled.
func (m *Machine) reencrypt(c *command.Reencrypt) command.Result {
	m.entry.Charge(len(c.Documents))
	for i := range c.Documents {
		d := &c.Documents[i]
		k := catalog.Key{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name}
		newest := m.catalog.Get(k).Newest()
		if newest == nil || newest.Version != d.Version || !slices.Contains(command.KindsWithSecrets, d.Kind) {
			continue
		}
		doc := m.catalog.ReplaceBody(k, d.Body)
		m.entry.Put(keys.Document(m.entry.Shard, doc), doc.Append(nil))
		if d.Kind == command.KindWebhook {
			m.hooks.Reencrypted(doc)
		}
	}
	return command.Result{}
}

// SecretsKey returns the id of the key that encrypts secrets, or nothing if nobody has
// chosen one.
func (m *Machine) SecretsKey() string {
	d, _ := m.Document(command.KindSecretsKey, "", command.SecretsKeyName, 0)
	return d.Digest
}
