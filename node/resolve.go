package node

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// resolve returns the Raft address of the node at an HTTP URL.
func (n *Node) resolve(ctx context.Context, target string) (string, error) {
	t, err := n.transport()
	if err != nil {
		return "", err
	}
	defer t.CloseIdleConnections()
	c := &http.Client{Transport: t, Timeout: 5 * time.Second}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(target, "/")+"/v1/cluster", nil)
	if err != nil {
		return "", fmt.Errorf("--join %q: use a URL such as http://10.0.0.1:8080, or a Raft address: %w", target, err)
	}
	if token := os.Getenv("WINDROW_TOKEN"); token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := c.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	var status wire.Cluster
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s returned %s: with --auth token, set the token in WINDROW_TOKEN, or join with Raft addresses", target, resp.Status)
	}
	if err := json.NewDecoder(resp.Body).Decode(&status); err != nil {
		return "", fmt.Errorf("%s did not return its cluster: %w", target, err)
	}
	for _, m := range status.Nodes {
		if m.ID == status.Node {
			return m.RaftAddr, nil
		}
	}
	return "", fmt.Errorf("%s does not know its own Raft address yet", target)
}

// explain returns a hint if an address for --join is an HTTP address.
func (n *Node) explain(ctx context.Context, target string) string {
	if strings.Contains(target, "://") {
		return ""
	}
	t, err := n.transport()
	if err != nil {
		return ""
	}
	defer t.CloseIdleConnections()
	url := n.cfg.scheme() + "://" + target
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/healthz", nil)
	if err != nil {
		return ""
	}
	resp, err := (&http.Client{Transport: t}).Do(req)
	if err != nil {
		return ""
	}
	_ = resp.Body.Close()
	return fmt.Sprintf("; this is an HTTP address: use --join %s, or the server's Raft address", url)
}
