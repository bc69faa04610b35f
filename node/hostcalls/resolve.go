package hostcalls

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/netip"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/secret"
	"github.com/windrow-dev/windrow/internal/egress"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// lookup is the answer to RESOLVE. As with streams, a server decides whether the task may reach the host. The node
// that runs the task then asks DNS, because only that node needs access to the internet.
type lookup struct {
	Host string `json:"host"`
	// Hidden is set for the host of a connection and for a private address. Nothing is looked up for them.
	Hidden bool `json:"hidden"`
	// ByName is set if the task may reach only listed hosts, so that CONNECT needs the name and not an address.
	ByName bool `json:"by_name"`
	// Found contains the addresses of a name, or the names of an address.
	Found []string `json:"found"`
}

// CheckLookup implements capability.Settings.
func (c clusterCalls) CheckLookup(ctx context.Context, task queue.ID, fence queue.Fence, request []byte) ([]byte, error) {
	var to destination
	if json.Unmarshal(request, &to) != nil || to.Host == "" {
		return nil, errors.New(`RESOLVE accepts {"host": NAME, "port": NUMBER}`)
	}
	spec, err := c.specOf(ctx, task, fence, endpoint.Stale)
	if err != nil {
		return nil, err
	}
	const https = 443 // connections to AWS match by port, too
	_, err = c.secrets.ForStream(spec, to.Host, cmp.Or(to.Port, https))
	switch {
	case err == nil, to.Port == 0 && c.secrets.HasConnection(spec, to.Host):
		return json.Marshal(lookup{Host: to.Host, Hidden: true})
	case !errors.Is(err, secret.ErrPublic):
		return nil, c.denial(spec, to.Host, err)
	}
	host, err := egress.CanonicalHost(to.Host) // the spelling that ForStream has checked
	if err != nil {
		return nil, err
	}
	return json.Marshal(lookup{Host: host, ByName: !c.secrets.ReachesAllPublic(spec)})
}

// resolve completes the lookup that a server has allowed.
func resolve(ctx context.Context, guard *egress.Guard, allowed []byte) capability.Reply {
	var l lookup
	err := json.Unmarshal(allowed, &l)
	if err != nil || l.Hidden {
		return capability.Reply{Data: allowed}
	}
	if address, invalid := netip.ParseAddr(l.Host); invalid == nil {
		l.Found, err = guard.Names(ctx, address)
	} else {
		l.Found, err = guard.Addresses(ctx, l.Host)
	}
	l.Hidden = errors.Is(err, egress.ErrRefused)
	if err != nil && !l.Hidden { // the error contains the address of the DNS server
		return capability.Reply{Code: abi.CodeUnreachable, Data: []byte("the DNS server has not answered")}
	}
	answer, _ := json.Marshal(l) // strings and booleans cannot fail
	return capability.Reply{Data: answer}
}
