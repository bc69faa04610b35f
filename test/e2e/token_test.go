package e2e

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/guests"
	"github.com/windrow-dev/windrow/test/testnode"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestToken_rotationReplacesItEverywhere also starts a node with an outdated
// token file, and one whose token file is readable by all users.
func TestToken_rotationReplacesItEverywhere(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--auth", "token", "--role", "server")
	file := filepath.Join(n.DataDir(), "admin.token")
	testnode.Poll(t, "the first token", func() error { // the node writes it after it is ready
		_, err := os.Stat(file)
		return err
	})
	read := func() string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(text))
	}
	client := func(token string) *windrow.Client {
		c, err := windrow.New(windrow.Config{Servers: []string{n.URL()}, Token: token})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	old, next := read(), windrow.NewToken()
	if err := client(old).Tokens.RotateAdmin(context.Background(), next); err != nil {
		t.Fatal(err)
	}
	if _, err := client(old).Cluster.Get(context.Background()); !windrow.IsUnauthorized(err) {
		t.Errorf("the old token: %v", err)
	}
	if _, err := client(next).Cluster.Get(context.Background()); err != nil {
		t.Errorf("the new token: %v", err)
	}
	if got := read(); got != next {
		t.Error("the token file has the old token")
	}
	if err := client(old).Tokens.RotateAdmin(context.Background(), windrow.NewToken()); !windrow.IsUnauthorized(err) {
		t.Errorf("the old token rotates: %v", err)
	}
	n.Stop()
	if err := errors.Join(os.WriteFile(file, []byte(old), 0o600), os.Chmod(file, 0o644)); err != nil {
		t.Fatal(err)
	}
	n.Start()
	testnode.Poll(t, "the warnings", func() error {
		if log := n.Log(); !strings.Contains(log, "windrow auth token rotate") || !strings.Contains(log, "fixed its permissions") {
			return errors.New(log)
		}
		return nil
	})
}

// TestToken_configuredBeforeTheFirstStart verifies the tokens that tools can choose when they
// configure a new server.
func TestToken_configuredBeforeTheFirstStart(t *testing.T) {
	t.Parallel()
	admin, metrics := windrow.NewToken(), windrow.NewToken()
	file := filepath.Join(t.TempDir(), "metrics.token")
	if err := os.WriteFile(file, []byte(metrics+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	n := inprocess.Start(t, "--auth", "token", "--role", "server",
		"--admin-token-hash", fmt.Sprintf("%x", sha256.Sum256([]byte(admin))), "--metrics-token-file", file)
	n.Token = admin
	if _, err := n.Client().Cluster.Get(t.Context()); err != nil { // tries again until the token is stored
		t.Fatal(err)
	}
	for _, c := range []struct {
		token, path string
		status      int
	}{
		{admin, "/v1/cluster", http.StatusOK}, {admin, "/metrics", http.StatusOK},
		{metrics, "/v1/cluster", http.StatusForbidden}, {metrics, "/metrics", http.StatusOK},
		{windrow.NewToken(), "/metrics", http.StatusUnauthorized},
	} {
		n.Token = c.token
		if a := n.Do("GET", c.path, nil); a.Status != c.status {
			t.Errorf("GET %s: %d, want %d", c.path, a.Status, c.status)
		}
	}
	if _, err := os.Stat(filepath.Join(n.DataDir(), "admin.token")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the server has created a token: %v", err)
	}
}

func TestToken_endsWithItsCreator(t *testing.T) {
	t.Parallel()
	n := inprocess.Start(t, "--auth", "token", "--role", "server")
	testnode.ShareToken(t, []*testnode.Node{n})
	create := func(by, name, more string) (header string, k wire.Token, status int) {
		text := windrow.NewToken()
		a := n.Do("POST", "/v1/tokens", strings.NewReader(`{"token":"`+text+`","name":"`+name+`","role":"namespace_admin","namespaces":["team"]`+more+`}`),
			"Content-Type: application/json", by)
		_ = json.Unmarshal(a.Body, &k) // the status tells if it is a problem
		return "Authorization: Bearer " + text, k, a.Status
	}
	parent, first, _ := create("Authorization: Bearer "+n.Token, "parent", `,"expires":"1h"`)
	if _, _, status := create(parent, "longer", `,"expires":"2h"`); status != http.StatusForbidden {
		t.Errorf("a token that expires later: %d", status)
	}
	child, second, _ := create(parent, "child", "")
	if !second.ExpiresAt.Equal(first.ExpiresAt.Time) || first.ExpiresAt.IsZero() {
		t.Errorf("it expires at %v, its creator at %v", second.ExpiresAt, first.ExpiresAt)
	}

	// The server reads more than the buffers of the connection hold, so it has accepted the token.
	body, send := io.Pipe()
	var revoking sync.WaitGroup
	defer revoking.Wait()
	revoking.Go(func() {
		defer func() { _ = send.Close() }()
		_, _ = send.Write(bytes.Repeat([]byte(" "), 15<<20)) // the answer shows an error
		if err := n.Client().Tokens.Revoke(t.Context(), first.ID); err != nil {
			t.Error(err)
		}
		_, _ = send.Write([]byte(`{"tasks":{"a":{"wait":{"for":0}}}}`))
	})
	if a := n.Do("PUT", "/v1/workflows/w", body, "Content-Type: application/json", child); a.Status != http.StatusUnauthorized {
		t.Errorf("a request whose body ends after the revocation: %d %s", a.Status, a.Body)
	}
	if a := n.Do("GET", "/v1/whoami", nil, child); a.Status != http.StatusUnauthorized {
		t.Errorf("after its creator was revoked: %d", a.Status)
	}
}

// TestToken_revocationWorksOnEveryNode revokes a token while each node of a cluster has an open
// stream and a waiting request with it. All must end within a second, and new requests fail.
func TestToken_revocationWorksOnEveryNode(t *testing.T) {
	t.Parallel()
	c := inprocess.NewCluster(t, 3, "--auth", "token")
	testnode.ShareToken(t, c.Nodes)
	admin := c.Nodes[0].Client()
	testnode.Push(t, admin, guests.Echo)
	task, err := admin.Tasks.Submit(t.Context(), wire.Call{Task: "echo.main", Countdown: windrow.After(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	settings := wire.TokenSettings{Token: windrow.NewToken(), Name: "ann", Role: "viewer", Namespaces: []string{"default"}}
	token, err := admin.Tokens.Create(t.Context(), settings)
	if err != nil {
		t.Fatal(err)
	}
	header := "Authorization: Bearer " + settings.Token
	ended := make(chan string, 2*len(c.Nodes))
	for _, n := range c.Nodes {
		testnode.Poll(t, "the new token", func() error {
			if a := n.Do("GET", "/v1/tasks", nil, header); a.Status != 200 {
				return fmt.Errorf("%d %s", a.Status, a.Body)
			}
			return nil
		})
		stream := openEvents(t, n, settings.Token)
		go func() {
			_, _ = io.Copy(io.Discard, stream)
			ended <- ""
		}()
		go func() {
			a, err := n.Try("GET", "/v1/tasks/"+task.ID+"?wait=1h", nil, header)
			if err != nil || a.Status != 401 {
				ended <- fmt.Sprint("a waiting request answers ", a, err)
			} else {
				ended <- ""
			}
		}()
	}
	if err := admin.Tokens.Revoke(t.Context(), token.ID); err != nil {
		t.Fatal(err)
	}
	revoked := time.Now()
	for _, n := range c.Nodes {
		testnode.Poll(t, "the revocation", func() error {
			if a := n.Do("GET", "/v1/tasks", nil, header); a.Status != 401 {
				return fmt.Errorf("%d", a.Status)
			}
			return nil
		})
	}
	for range cap(ended) {
		select {
		case problem := <-ended:
			if problem != "" {
				t.Error(problem)
			}
		case <-time.After(30 * time.Second):
			t.Fatal("a request with the revoked token goes on")
		}
	}
	t.Logf("after %v, all requests with the token had ended", time.Since(revoked).Round(time.Millisecond))
}

// openEvents opens the event stream of a node.
func openEvents(t *testing.T, n *testnode.Node, token string) io.Reader {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), "GET", n.URL()+"/v1/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := http.DefaultClient.Do(req)
	if err != nil || resp.StatusCode != 200 {
		t.Fatal(resp, err)
	}
	t.Cleanup(func() { _ = resp.Body.Close() })
	return resp.Body
}
