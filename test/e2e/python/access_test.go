package python

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/cmd/windrow/project"
	"github.com/windrow-dev/windrow/internal/egress/egresstest"
	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/test/testnode/checkout"
	"github.com/windrow-dev/windrow/test/testnode/inprocess"
)

// TestAccess tests what tasks can ask for, on one node without options.
func TestAccess(t *testing.T) {
	checkout.NeedsMake(t)
	internet := egresstest.New(t)
	serveCustomer(internet)
	n := inprocess.New(t)
	n.Parts.Internet = internet.Network()
	n.Start()
	t.Run("secrets", func(t *testing.T) { checkSecrets(t, n) })
	t.Run("public", func(t *testing.T) { checkPublic(t, n) })
	t.Run("refusals", func(t *testing.T) { checkRefusals(t, n) })
	t.Run("logins", func(t *testing.T) { checkLogins(t, n) })
	t.Run("presigned", func(t *testing.T) { checkPresigned(t, n) })
}

// pushWithPackages uploads a Python file with the packages in its inline metadata.
func pushWithPackages(t *testing.T, c *windrow.Client, name, code string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "job.py")
	if err := os.WriteFile(file, []byte(code), 0o600); err != nil {
		t.Fatal(err)
	}
	archive := withPackages(t, file, project.Options{CacheDir: packageCache(t, name)})
	if _, _, err := c.Modules.Push(t.Context(), name, bytes.NewReader(archive.Bytes)); err != nil {
		t.Fatal(err)
	}
}
