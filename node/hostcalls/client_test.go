package hostcalls

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/runtime/worker"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// fakeClient returns a client whose servers behave as their names say for the time of a gap. It records the keys of all tries.
func fakeClient(names string, gap time.Duration, keys map[string]bool) *Client {
	c := NewClient(nil, nil, func() []string { return strings.Fields(names) })
	back := time.Now().Add(gap)
	c.send = func(ctx context.Context, addr string, q *request) (capability.Reply, error) {
		keys[q.Key] = true
		takes := time.Duration(0)
		switch away := time.Now().Before(back); {
		case addr == "keyless":
			return capability.Reply{Code: abi.CodeRefused, Data: []byte(addr), LacksKey: true}, nil
		case addr == "dead" && away:
			return capability.Reply{}, peer.ErrUnreachable
		case addr == "paused" && away:
			takes = time.Hour
		case addr == "slow":
			takes = 10 * time.Second
		}
		select {
		case <-time.After(takes):
			return capability.Reply{Data: []byte(addr)}, nil
		case <-ctx.Done():
			return capability.Reply{}, ctx.Err()
		}
	}
	return c
}

func TestClient_waitsForAServerThatCanAnswer(t *testing.T) {
	for names, want := range map[string]string{
		"dead paused keyless healthy": "healthy",
		"dead":                        "dead",
		"paused":                      "paused",
		"slow":                        "slow",
		"keyless dead":                "dead",
		"keyless keyless":             "keyless",
		"":                            "no server has responded in time",
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			keys := map[string]bool{}
			reply := fakeClient(names, 15*time.Second, keys).call(ctx, &request{})
			if string(reply.Data) != want || len(keys) > 1 || keys[""] {
				t.Errorf("with the servers %q: %s, with the keys %v", names, reply.Data, keys)
			}
		})
	}
}

func TestClient_waitsForAPausedServerOnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys, began := map[string]bool{}, time.Now()
		c := fakeClient("paused healthy", time.Hour, keys)
		for range 10 {
			c.call(t.Context(), &request{})
		}
		if took := time.Since(began); took != firstTryWithin || len(keys) != 10 {
			t.Errorf("10 calls took %v, with %d keys", took, len(keys))
		}
	})
}

func TestClient_doesNotInterruptALongPoll(t *testing.T) {
	for _, query := range []string{"wait=10.000s", "a=b&wait"} {
		synctest.Test(t, func(t *testing.T) {
			q := &request{HostCall: worker.HostCall{Op: abi.OpAPI, Data: []byte("GET /v1/tasks/a?" + query + "\n")}}
			if reply := fakeClient("slow healthy", 0, map[string]bool{}).call(t.Context(), q); string(reply.Data) != "slow" {
				t.Errorf("?%s is answered by %s", query, reply.Data)
			}
		})
	}
}
