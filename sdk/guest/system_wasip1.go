package guest

import (
	"context"
	"errors"
	"net"
	_ "time/tzdata" // a sandbox has no files with time zones

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest/internal/running"
)

const bypassed = "the task used Go's own dialer or resolver, which cannot reach the network: " +
	"give the client ctx.DialContext and guest.Lookup, or import sdk/guest/nethttp for http.DefaultClient"

// Go simulates a network for WASI, in which every server is down. A task must not take that for an answer. Looking up
// a name is the only step that Go lets us see, so windrow push also warns of code that dials.
func init() { //nolint:gochecknoinits // it must precede the module's own code
	net.DefaultResolver.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
		if attempt, err := running.Find(ctx); err == nil {
			_, _ = attempt.HostCall(abi.OpRefuse, []byte(`{"type":"no_connection","message":"`+bypassed+`"}`))
		}
		return nil, errors.New(bypassed)
	}
}
