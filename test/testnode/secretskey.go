package testnode

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"testing"
)

// SecretsKey writes a key for --secrets-key-file and returns its path.
func SecretsKey(t testing.TB) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "key")
	key := base64.StdEncoding.EncodeToString([]byte("an e2e key of exactly 32 bytes !"))
	if err := os.WriteFile(name, []byte(key+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}
