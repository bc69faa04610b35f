package e2e

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testnode"
)

// TestSettingsOutliveAKill creates a variable, a secret and a connection, and
// kills the node. All must still exist, and no file of the node may contain a
// secret in plain text.
func TestSettingsOutliveAKill(t *testing.T) {
	t.Parallel()
	const secret = "hunter2-is-not-to-be-found"
	n := testnode.Start(t, "--secrets-key-file", hookKey(t))
	c, ctx := n.Client(), t.Context()
	if _, err := c.Variables.Put(ctx, "limits", wire.VariableSettings{Value: json.RawMessage(`{"rows":"findable"}`)}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Secrets.Put(ctx, "key", wire.SecretSettings{Value: secret}); err != nil {
		t.Fatal(err)
	}
	token := secret
	if _, err := c.Connections.Put(ctx, "api", wire.ConnectionSettings{BaseURL: "https://example.com", Token: &token, Headers: map[string]string{"X-Key": secret}}); err != nil {
		t.Fatal(err)
	}
	n.Kill()
	n.Start()
	if v, err := c.Variables.Get(ctx, "limits"); err != nil || string(v.Value) != `{"rows":"findable"}` {
		t.Errorf("%+v, %v", v, err)
	}
	if got, err := c.Connections.Get(ctx, "api"); err != nil || got.Token != "***" || got.Headers["X-Key"] != "***" {
		t.Errorf("%+v, %v", got, err)
	}
	found := false
	err := filepath.WalkDir(n.Dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		raw, err := os.ReadFile(path)
		if bytes.Contains(raw, []byte(secret)) {
			t.Errorf("%s holds the secret", path)
		}
		found = found || bytes.Contains(raw, []byte("findable"))
		return err
	})
	if err != nil || !found {
		t.Errorf("the variable is in no file either, so this test sees nothing: %v", err)
	}
}
