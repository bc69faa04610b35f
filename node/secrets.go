package node

import (
	"context"
	"net/url"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/internal/keyring"
	"github.com/windrow-dev/windrow/node/keys"
	"github.com/windrow-dev/windrow/node/server"
	"github.com/windrow-dev/windrow/queue"
)

// openSecrets reads the cluster's keys for secrets.
func (n *Node) openSecrets(context.Context) error {
	ring, err := n.loadKeys()
	if err != nil {
		return err
	}
	ring.Active = func() string { return n.replica.Machine().SecretsKey() }
	n.secrets = &secret.Store{Documents: n.server, Keys: ring, Log: n.log}
	return nil
}

// loadKeys reads the keys for secrets. It creates one if this node starts for the first time, and
// joins no others.
func (n *Node) loadKeys() (*keyring.Keyring, error) {
	newCluster := n.folder.Cluster() == peer.ClusterID{} && len(n.cfg.Join) == 0 && n.cfg.BootstrapExpect <= 1
	return keys.Load(n.folder.Path(), n.cfg.SecretsKeyFile, newCluster)
}

// sealer encrypts the secrets of settings and webhooks, and checks their addresses.
type sealer struct {
	server    *server.Server
	secrets   *secret.Store
	egress    egress.Guard
	runsTasks bool
}

// sealWithin limits the time in which a server learns the current key.
const sealWithin = 10 * time.Second

// Seal implements settings.Sealer. A server that has just joined does not know the current key yet,
// and would use an old one, which the others may have deleted.
func (s sealer) Seal(secret []byte, to ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), sealWithin)
	defer cancel()
	if err := s.server.CatchUp(ctx); err != nil {
		return "", err
	}
	return s.secrets.Seal(secret, to...)
}

// Unseal implements settings.Sealer.
func (s sealer) Unseal(sealed string, to ...string) ([]byte, error) {
	return s.secrets.Unseal(sealed, to...)
}

// Reachable implements settings.Backend.
func (s sealer) Reachable(u *url.URL) error { return s.egress.CheckTarget(u) }

// ReachableByTasks implements settings.Backend. This node's egress rules decide only if no other node runs tasks.
func (s sealer) ReachableByTasks(u *url.URL) error {
	isOtherNode := func(w queue.WorkerView) bool { return w.Worker != s.server.ID && len(server.ListenersOf(&w)) > 0 }
	if !s.runsTasks || slices.ContainsFunc(s.server.Workers(), isOtherNode) {
		return egress.CheckURL(u)
	}
	return s.Reachable(u)
}
