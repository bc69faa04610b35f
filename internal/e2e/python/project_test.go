package python

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/windrow-dev/windrow/internal/testservice"
	"github.com/windrow-dev/windrow/runtime/source/project"
	windrow "github.com/windrow-dev/windrow/sdk"
)

// withPackages packs a project with its dependencies, which stay in a cache for later tests. It
// skips the test if they cannot be installed.
func withPackages(t *testing.T, path, cache string) *project.Archive {
	t.Helper()
	base, err := os.UserCacheDir()
	if err != nil {
		t.Skip(err)
	}
	archive, err := project.Build(t.Context(), path, project.Options{CacheDir: filepath.Join(base, "windrow-tests", cache)})
	if err != nil {
		t.Skipf("the dependencies of %s cannot be installed: %v", cache, err)
	}
	return archive
}

// connect creates a connection of a type, such as "postgres", to a database server.
func connect(t *testing.T, c *windrow.Client, name, kind string, db *testservice.Server) {
	t.Helper()
	authority, err := os.ReadFile(db.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	settings := windrow.ConnectionSettings{Type: kind, Host: db.Host, Port: uint32(db.Port), Login: db.Login, Password: &db.Password, Schema: db.Database,
		Extra: map[string]json.RawMessage{"tls": json.RawMessage(`"verify"`), "ca": fmt.Appendf(nil, "%q", authority)}}
	if _, err := c.PutConnection(t.Context(), name, settings); err != nil {
		t.Fatal(err)
	}
}
