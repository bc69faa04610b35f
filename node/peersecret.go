package node

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/windrow-dev/windrow/api/auth"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/internal/secretfile"
	"github.com/windrow-dev/windrow/node/keys"
)

// peerSecretName is the name of the file with the peer secret. It is in the folder
// windrow of the user's configuration, or in the data directory.
const peerSecretName = "peer.secret"

// peerSecrets returns the secrets with which nodes authenticate each other without TLS.
// Without --peer-secret-file, all nodes of a user on one machine share a file, which the
// first node creates.
func (n *Node) peerSecrets() (func() [][]byte, error) {
	if n.cfg.TLSCert != "" {
		return nil, nil // certificates authenticate the nodes
	}
	name := n.cfg.PeerSecretFile
	text, err := os.ReadFile(name)
	if name == "" {
		name, text, err = n.ownPeerSecret()
	}
	if err != nil {
		return nil, fmt.Errorf("read the peer secret: %w", err)
	}
	if err := n.protect(name); err != nil {
		return nil, err
	}
	list := parsePeerSecrets(text)
	if list == nil {
		return nil, fmt.Errorf(
			"each line of %s must be a peer secret of at least %d characters: create one with `head -c 32 /dev/urandom | base64 > FILE`", name, peer.MinSecret)
	}
	f := &peerSecretFile{name: name, last: list}
	return f.read, nil
}

// peerSecretFile reads a file again for each connection, so that people can replace the
// secret while the cluster runs.
type peerSecretFile struct {
	name string
	mu   sync.Mutex
	last [][]byte // those that were valid last
}

func (f *peerSecretFile) read() [][]byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	if text, err := os.ReadFile(f.name); err == nil {
		if list := parsePeerSecrets(text); list != nil {
			f.last = list
		}
	}
	return f.last
}

// parsePeerSecrets returns the secrets in a file, which has one per line. It returns nothing
// if a secret is too short.
func parsePeerSecrets(text []byte) (list [][]byte) {
	for line := range bytes.Lines(text) {
		line = bytes.TrimSpace(line)
		switch {
		case len(line) >= peer.MinSecret:
			list = append(list, line)
		case len(line) > 0:
			return nil
		}
	}
	return list
}

// ownPeerSecret returns the file of this node's user. Services and containers often have
// no home directory, so their file is in the data directory.
func (n *Node) ownPeerSecret() (name string, secret []byte, err error) {
	folder, err := os.UserConfigDir()
	if err == nil {
		name = filepath.Join(folder, "windrow", peerSecretName)
		if secret, err = secretfile.Ensure(name); err == nil {
			return name, secret, nil
		}
		if _, there := os.Lstat(name); there == nil {
			return name, nil, fmt.Errorf("%w: let this node's user read it, or set --peer-secret-file", err)
		}
	}
	n.log.Info("created a peer secret in the data directory; other nodes on this machine need the same --peer-secret-file", "reason", err)
	name = n.folder.Path(peerSecretName)
	secret, err = secretfile.Ensure(name)
	return name, secret, err
}

// protectSecrets makes files with secrets unreadable for other users of the machine. It
// warns if a token would be sent without encryption.
func (n *Node) protectSecrets() error {
	if n.cfg.Auth == "token" && n.cfg.TLSCert == "" && !loopback(n.cfg.HTTPAddr) {
		n.log.Warn("the administrator's token is sent unencrypted: everyone on the network can read it",
			"http_addr", n.cfg.HTTPAddr, "fix", "set --tls-cert, --tls-key and --tls-ca")
	}
	for _, name := range []string{n.cfg.TLSKey, n.cfg.SecretsKeyFile, n.cfg.MetricsTokenFile,
		n.cfg.OIDCSecretFile, n.folder.Path(keys.FileName), n.folder.Path(auth.FileName)} {
		if name == "" {
			continue
		}
		if err := n.protect(name); err != nil {
			return err
		}
	}
	return nil
}

// protect makes a file unreadable for other users, if it exists.
func (n *Node) protect(name string) error {
	changed, err := secretfile.Protect(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // reading it will report the error
	}
	if changed {
		n.log.Warn("all users of this machine could read a secret file; fixed its permissions",
			"file", name, "fix", "replace the secret if other people use this machine")
	}
	return err
}
