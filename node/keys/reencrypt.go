package keys

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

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
