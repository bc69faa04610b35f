package guard

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/api/nodes"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/secretfile"
	"github.com/windrow-dev/windrow/queue"
)

// The administrator's token is valid on all nodes, because its hash is a document of
// the cluster. The first leader creates the token and writes it into its own data
// directory.

// clusterToken returns the administrator's token, if this node knows it.
func (g *Guard) clusterToken() (*auth.Token, bool) {
	d, ok := g.server.Document(command.KindToken, queue.DefaultNamespace, auth.AdminID, 0)
	if !ok {
		return nil, false
	}
	return tokenOf(&d)
}

// CreateAdminToken creates the administrator's token if the cluster has none. The leader
// calls it.
func (g *Guard) CreateAdminToken(ctx context.Context) error {
	if _, ok := g.clusterToken(); ok {
		return nil
	}
	token, source, err := g.firstAdminToken()
	if err != nil {
		return fmt.Errorf("read the administrator's token: %w", err)
	}
	r, _, err := g.server.Cluster().Propose(ctx, command.Encode(nodes.PutToken(token.Sum())))
	if err == nil && r.Code != command.OK {
		err = fmt.Errorf("rejected: %s: %s", r.Code, r.Detail)
	}
	if err != nil {
		return fmt.Errorf("store the administrator's token: %w", err)
	}
	g.server.Log.Info("stored the administrator's token", "source", source)
	return nil
}

// firstAdminToken returns the administrator's token for a new cluster, and where it comes
// from.
func (g *Guard) firstAdminToken() (t *auth.Token, source string, err error) {
	if g.adminHash != "" {
		t, err = auth.ParseSum(g.adminHash)
		return t, "--admin-token-hash", err
	}
	t, _, err = auth.Load(g.dataDir)
	return t, filepath.Join(g.dataDir, auth.FileName), err
}

// UpdateTokenFile writes a new administrator's token into the data directory of this
// node, if it had the old one.
func (g *Guard) UpdateTokenFile(token string) {
	g.server.Log.Warn("the administrator's token was replaced; the old one no longer works")
	name := filepath.Join(g.dataDir, auth.FileName)
	if _, err := os.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err := secretfile.Replace(name, token+"\n"); err != nil {
		g.server.Log.Error("failed to write the new token", "file", name, "err", err)
	}
}

// The token file is compared with the cluster's token at this interval, because another
// server may have replaced the token. The interval is shorter until a token is known.
const (
	compareTokenEvery = time.Minute
	awaitTokenEvery   = time.Second
)

// CompareTokenFile warns if the token in the data directory is outdated, once for each
// content of the file.
func (g *Guard) CompareTokenFile(ctx context.Context) {
	warned := ""
	for ctx.Err() == nil {
		pause := compareTokenEvery
		if _, ok := g.clusterToken(); !ok {
			pause = awaitTokenEvery
		}
		if text := g.outdatedToken(); text != warned && text != "" {
			g.server.Log.Warn("the token in the data directory is not the cluster's, so it does not work",
				"file", filepath.Join(g.dataDir, auth.FileName),
				"fix", "write the cluster's token to the file, or delete the file. To replace the cluster's token, run windrow auth token rotate")
			warned = text
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
		}
	}
}

// outdatedToken returns the token in the data directory if the cluster has another one.
func (g *Guard) outdatedToken() string {
	token, ok := g.clusterToken()
	text, err := os.ReadFile(filepath.Join(g.dataDir, auth.FileName))
	if !ok || err != nil || token.Allow(append([]byte("Bearer "), text...)) {
		return ""
	}
	return strings.TrimSpace(string(text))
}
