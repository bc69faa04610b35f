package keys

import (
	"context"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
