package keys

import (
	"context"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	askWithin = 3 * time.Second // limits the wait for one server
	askPause  = time.Second     // between two rounds of askMajority
)

// CatchUp fetches the keys that this server lacks from the data directories of the other voters, whose Raft addresses others returns.
// It leaves out keys that are only in a --secrets-key-file, because people use that to keep them apart from the data.
// It gives up on a key once a majority has answered: a lost key must not keep a server from becoming ready.
func (m *Manager) CatchUp(ctx context.Context, others func() []string) {
	askMajority(ctx, others, func(ctx context.Context, addr string) bool {
		err := m.fetchFrom(ctx, &wire.Node{RaftAddr: addr}, keyChange{OnlyStored: true})
		if err != nil {
			m.server.Log.Warn("failed to fetch keys for secrets", "from", addr, "err", err)
		}
		return err == nil
	})
	if lacks := m.missing(); len(lacks) > 0 && ctx.Err() == nil {
		m.server.Log.Error("this server lacks keys for secrets, so tasks depend on the other servers for them", "keys", lacks,
			"fix", "restart it with a --secrets-key-file that contains them, or run windrow cluster secrets-key rotate")
	}
}

// askMajority asks all other servers in rounds, until those that answer form a majority with this one, or until ctx ends.
func askMajority(ctx context.Context, others func() []string, ask func(ctx context.Context, addr string) (answered bool)) {
	for {
		addrs, answers := others(), 0
		for _, addr := range addrs {
			limited, cancel := context.WithTimeout(ctx, askWithin)
			if ask(limited, addr) {
				answers++
			}
			cancel()
		}
		if 2*answers >= len(addrs) {
			return
		}
		select {
		case <-time.After(askPause):
		case <-ctx.Done():
			return
		}
	}
}

// fetchKeys asks all servers for the keys that this one lacks, before a rotation. If no server has
// a key, it is lost, and the secrets must be set again. That needs a new key, so the rotation continues.
func (m *Manager) fetchKeys(ctx context.Context, servers []wire.Node) error {
	for i := range servers {
		if err := m.fetchFrom(ctx, &servers[i], keyChange{}); err != nil {
			return keyError(&servers[i], "pass on its keys", err)
		}
	}
	if lacks := m.missing(); len(lacks) > 0 {
		m.server.Log.Error("no server has some keys for secrets", "keys", lacks,
			"fix", "start a server with a --secrets-key-file that contains them, or set the secrets again")
	}
	return nil
}

// fetchFrom adds the missing keys to a request, and stores those that the server gives. It sends nothing if none is missing.
func (m *Manager) fetchFrom(ctx context.Context, from *wire.Node, request keyChange) error {
	request.Give = m.missing()
	if len(request.Give) == 0 {
		return nil
	}
	a, err := m.changeKeysOf(ctx, from, &request)
	if err != nil {
		return err
	}
	if _, err := m.changeKeys(&keyChange{Add: a.Given}); err != nil {
		return fmt.Errorf("on server %s: %w", m.server.ID, err)
	}
	return nil
}
