package python

import (
	"encoding/json"
	"fmt"
	"os"
	"testing"

	windrow "github.com/windrow-dev/windrow/sdk"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/test/testservice"
)

// connect creates a connection of a type, such as "postgres", to a database server.
func connect(t *testing.T, c *windrow.Client, name, kind string, db *testservice.Server) {
	t.Helper()
	authority, err := os.ReadFile(db.CAFile)
	if err != nil {
		t.Fatal(err)
	}
	settings := wire.ConnectionSettings{Type: kind, Host: db.Host, Port: uint32(db.Port), Login: db.Login, Password: &db.Password, Schema: db.Database,
		Extra: map[string]json.RawMessage{"tls": json.RawMessage(`"verify"`), "ca": fmt.Appendf(nil, "%q", authority)}}
	if _, err := c.Connections.Put(t.Context(), name, settings); err != nil {
		t.Fatal(err)
	}
}
