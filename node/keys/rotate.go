package keys

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// callSecretsKey asks the leader to rotate the key for secrets, or to delete an old one.
const callSecretsKey = "node.secrets_key"

// keyRequest asks for a rotation, unless Delete is the id of a key.
type keyRequest struct {
	Delete string `json:"delete,omitempty"`
}

// answerSecretsKey rotates or deletes a key for another server.
func (m *Manager) answerSecretsKey(ctx context.Context, body []byte) ([]byte, error) {
	var r keyRequest
	if err := json.Unmarshal(body, &r); err != nil {
		return nil, fmt.Errorf("decode the request for a key: %w", err)
	}
	if r.Delete != "" {
		return nil, server.PeerError(m.deleteKeyHere(ctx, r.Delete))
	}
	return nil, server.PeerError(m.rotateKeyHere(ctx))
}

// RotateSecretsKey implements nodes.Backend. Only the leader rotates, so that there is one rotation
// at a time.
func (m *Manager) RotateSecretsKey(ctx context.Context) error {
	if leads, err := m.server.AskLeader(ctx, callSecretsKey, &keyRequest{}); !leads {
		return err
	}
	return m.rotateKeyHere(ctx)
}

// DeleteSecretsKey implements nodes.Backend.
func (m *Manager) DeleteSecretsKey(ctx context.Context, id string) error {
	if leads, err := m.server.AskLeader(ctx, callSecretsKey, &keyRequest{Delete: id}); !leads {
		return err
	}
	return m.deleteKeyHere(ctx, id)
}

// reachableServers returns all servers, and this one last. It refuses to continue if one of them
// does not answer, because it would lack the change. It leaves out those that have not joined yet.
func (m *Manager) reachableServers(ctx context.Context) ([]wire.Node, error) {
	status, err := m.server.Status(ctx)
	if err != nil {
		return nil, err
	}
	lost := func(s wire.Node) bool { return s.State == string(cluster.MemberUnreachable) }
	status.Nodes = slices.DeleteFunc(status.Nodes, func(s wire.Node) bool { return lost(s) && !s.Voter })
	if i := slices.IndexFunc(status.Nodes, lost); i >= 0 {
		id := status.Nodes[i].ID
		return nil, refusal.New(wire.CodeConflict,
			"nothing was changed: server %s does not answer. Start it, or run windrow cluster remove %s if it is lost", id, id)
	}
	own := slices.IndexFunc(status.Nodes, func(s wire.Node) bool { return s.ID == m.server.ID })
	if own < 0 {
		return nil, refusal.New(wire.CodeConflict, "server %s has not joined the cluster yet", m.server.ID)
	}
	self := status.Nodes[own]
	return append(slices.Delete(status.Nodes, own, own+1), self), nil
}

// errRotating refuses a second change at the same time.
var errRotating = refusal.New(wire.CodeBusy, "another change of the keys is in progress: try again soon")

// maxKeys is the limit of keys on a server.
const maxKeys = 20

// rotateKeyHere makes a new key encrypt secrets. The cluster uses it only after all servers have
// stored it. If a step fails, the old key stays in use.
func (m *Manager) rotateKeyHere(ctx context.Context) error {
	if !m.rotating.TryLock() {
		return errRotating
	}
	defer m.rotating.Unlock()
	if r := m.server.CheckVersion(&command.Reencrypt{}); r.Code != command.OK {
		return endpoint.Refused(&r)
	}
	if err := m.server.CatchUp(ctx); err != nil {
		return err
	}
	servers, err := m.reachableServers(ctx)
	if err != nil {
		return err
	}
	if err := m.fetchKeys(ctx, servers); err != nil {
		return err
	}
	if old := len(m.secrets.Keys.IDs()); old >= maxKeys {
		return refusal.New(wire.CodeConflict, "there are %d old keys: delete those that no backup needs any more with windrow cluster secrets-key delete", old)
	}
	created, before := keyring.New(), m.activeKey()
	next := created.IDs()[0]
	// The old keys come first, because before the first rotation the first key encrypts.
	lines := append(m.secrets.Keys.Lines(m.needed()...), created.Lines(next)...)
	for i := range servers {
		if _, err := m.changeKeysOf(ctx, &servers[i], &keyChange{Add: lines}); err != nil {
			return keyError(&servers[i], "store the new key", err)
		}
	}
	m.server.Log.Warn("a new key encrypts secrets", "key", next, "before", before, "fix", "copy "+m.file+" to the place where you keep your keys")
	return m.useSecretsKey(ctx, next)
}

// keyError says which server cannot change its keys.
func keyError(of *wire.Node, what string, err error) error {
	return refusal.New(wire.CodeConflict, "server %s cannot %s: %v", of.ID, what, err)
}

// activeKey returns the id of the key that encrypts, even if this server lacks it.
func (m *Manager) activeKey() string {
	return cmp.Or(m.server.Machine().SecretsKey(), m.secrets.Keys.Encrypting())
}

// needed returns the ids of the keys that all servers need.
func (m *Manager) needed() []string {
	ids := slices.Sorted(maps.Keys(m.secretsByKey(true)))
	if active := m.activeKey(); active != "" && !slices.Contains(ids, active) {
		ids = append(ids, active)
	}
	return ids
}

// useSecretsKey makes all servers encrypt with a key.
func (m *Manager) useSecretsKey(ctx context.Context, id string) error {
	r, _, err := m.server.Propose(ctx, &command.PutDocument{Kind: command.KindSecretsKey, Name: command.SecretsKeyName, Digest: id})
	if err == nil && r.Code != command.OK {
		err = endpoint.Refused(&r)
	}
	if err != nil {
		return err
	}
	return m.server.CatchUp(ctx)
}

// deleteKeyHere deletes an unused key from all servers. The leader deletes it last: a request in
// progress on another server can still have used the key, and then the leader needs it.
func (m *Manager) deleteKeyHere(ctx context.Context, id string) error {
	if !m.rotating.TryLock() {
		return errRotating
	}
	defer m.rotating.Unlock()
	servers, err := m.reachableServers(ctx)
	if err != nil {
		return err
	}
	found := false
	for i := range servers {
		if err := m.deletableKey(ctx, id); err != nil {
			return err
		}
		a, err := m.changeKeysOf(ctx, &servers[i], &keyChange{})
		if err == nil && slices.Contains(a.IDs, id) {
			found = true
			_, err = m.changeKeysOf(ctx, &servers[i], &keyChange{Remove: id})
		}
		if err != nil {
			return keyError(&servers[i], "delete the key", err)
		}
	}
	if !found {
		return refusal.New(wire.CodeNotFound, "no server has the key %s", id)
	}
	m.server.Log.Warn("deleted a key for secrets", "key", id)
	return nil
}

// deletableKey refuses to delete a key that is in use.
func (m *Manager) deletableKey(ctx context.Context, id string) error {
	if err := m.server.CatchUp(ctx); err != nil {
		return err
	}
	if id == m.activeKey() {
		return refusal.New(wire.CodeConflict, "key %s encrypts new secrets: run windrow cluster secrets-key rotate first", id)
	}
	if used := m.secretsByKey(true)[id]; used > 0 {
		return refusal.New(wire.CodeConflict,
			"key %s still encrypts %d secrets: wait until the leader has encrypted them again. windrow cluster secrets-key list shows the progress", id, used)
	}
	return nil
}

// checkKeyEvery is the time between looks whether the key has changed.
const checkKeyEvery = time.Second

// Times between looks for secrets that another key encrypts. Shortly after a rotation, a server that
// lags behind can still use the old one.
const (
	searchSoonEvery  = 5 * time.Second
	searchLaterEvery = 5 * time.Minute
	soon             = time.Minute
)

// Reencrypt encrypts all secrets again after a rotation of their key, until ctx ends. The
// documents themselves tell what is left. So the next leader continues.
func (m *Manager) Reencrypt(ctx context.Context) {
	var known string            // the key of the last look
	var since, looked time.Time // since when the key is known, and the time of the last look without an error
	tick := time.NewTicker(checkKeyEvery)
	defer tick.Stop()
	for {
		active := m.server.Machine().SecretsKey()
		if active != known {
			known, since, looked = active, time.Now(), time.Time{}
		}
		pause := searchLaterEvery
		if time.Since(since) < soon {
			pause = searchSoonEvery
		}
		if active != "" && m.secrets.Keys.Has(active) && time.Since(looked) > pause {
			if err := m.reencryptOnce(ctx, looked.IsZero()); err == nil {
				looked = time.Now()
			} else if ctx.Err() == nil {
				m.server.Log.Error("failed to encrypt secrets with the new key, retrying", "err", err)
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
	}
}

// reencryptOnce encrypts all secrets again that another key encrypts.
func (m *Manager) reencryptOnce(ctx context.Context, report bool) error {
	c, size, changed, unreadable := &command.Reencrypt{}, 0, 0, 0
	send := func() error {
		if len(c.Documents) == 0 {
			return nil
		}
		_, err := m.server.AsLeader().Propose(ctx, c)
		changed += len(c.Documents)
		c, size = &command.Reencrypt{}, 0
		return err
	}
	for _, kind := range command.KindsWithSecrets {
		for _, d := range m.server.Machine().DocumentsOfKind(kind) {
			body, err := m.secrets.Reencrypt(&d)
			if err != nil {
				unreadable++
				continue
			}
			if body == nil {
				continue
			}
			if len(c.Documents) == command.MaxReencrypted || size+len(body) > queue.CommandSize {
				if err := send(); err != nil {
					return err
				}
			}
			c.Documents = append(c.Documents, command.Reencrypted{Kind: d.Kind, Namespace: d.Namespace, Name: d.Name, Version: d.Version, Body: body})
			size += len(body)
		}
	}
	if err := send(); err != nil {
		return err
	}
	if changed > 0 {
		m.server.Log.Info("encrypted secrets with the new key", "secrets", changed)
	}
	if unreadable > 0 && report {
		m.server.Log.Error("some secrets cannot be encrypted with the new key, because their old key is missing",
			"secrets", unreadable, "fix", "start all servers with a --secrets-key-file that contains the old key, or set these secrets again")
	}
	return nil
}
