package hostcalls

import (
	"log/slog"
	"testing"

	"github.com/windrow-dev/windrow/runtime/connect"
	"github.com/windrow-dev/windrow/sdk/wire"
)

func TestProtocols_matchConnectionTypes(t *testing.T) {
	all := protocols(connect.Options{Log: slog.New(slog.DiscardHandler)}, nil)
	for _, c := range wire.ConnectionTypes() {
		if _, ok := all[c.Name].(connect.Tester); !ok {
			t.Errorf("connection type %s has no protocol that implements connect.Tester: add it to protocols in handler.go", c.Name)
		}
	}
	for name, protocol := range all {
		if wire.ConnectionTypeOf(name).Name != name {
			t.Errorf("protocol %s has no connection type: add it to sdk/wire/connectiontype.go", name)
		}
		if name != wire.ConnectionAWS { // which is nil here
			_ = protocol.Close()
		}
	}
}
