package hostcalls

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"maps"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/state/idempotency"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/runtime/capability"
	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/wire"
)

const (
	// firstTryWithin is the time that a server has to answer. It doubles after each round in which
	// it was too short, so that a large call still succeeds on a slow link.
	firstTryWithin = 4 * time.Second
	// roundPause is the pause after all servers have failed.
	roundPause = 100 * time.Millisecond
	// avoidFor is the time for which a server that has failed is asked last.
	avoidFor = 30 * time.Second
)

// MaxOutage is the longest outage that an attempt may survive. Servers forget the idempotency key of a call after
// that time, so a later try could take effect a second time.
const MaxOutage = time.Duration(idempotency.BriefTTL)

// thisNode stands for the node's own Service in a list of Raft addresses.
const thisNode = ""

// Client sends host calls to the servers. It is safe for concurrent use.
type Client struct {
	servers func() []string // returns a new slice, in the order of preference
	send    func(ctx context.Context, addr string, q *request) (capability.Reply, error)

	mu       sync.Mutex
	failedAt map[string]time.Time // by address
}

// NewClient returns a client that prefers own, which is nil on a worker node. others returns the Raft addresses of the other servers.
func NewClient(own *Service, peers *peer.Net, others func() []string) *Client {
	c := &Client{servers: others, failedAt: map[string]time.Time{}}
	if own != nil {
		c.servers = func() []string { return append([]string{thisNode}, others()...) }
	}
	c.send = func(ctx context.Context, addr string, q *request) (capability.Reply, error) {
		if addr == thisNode {
			return own.answer(ctx, own.server.ID, q)
		}
		return sendTo(ctx, peers, addr, q)
	}
	return c
}

// sendTo sends a request to another node. It returns an error if the request must be repeated.
func sendTo(ctx context.Context, peers *peer.Net, addr string, q *request) (reply capability.Reply, err error) {
	q.Trace = tracing.Of(ctx).Headers()
	raw, _ := json.Marshal(q) // its fields always encode
	raw, err = peers.Call(ctx, addr, callHostCall, raw)
	if said, ok := errors.AsType[*peer.Error](err); ok && said.Code != codeRetry && said.Code != peer.CodeUnknownMethod {
		return capability.Refused("the cluster has rejected the call: " + said.Error()), nil
	}
	if err == nil {
		err = json.Unmarshal(raw, &reply)
	}
	return reply, err
}

// call tries the servers in rounds, until one answers or ctx ends. A missing key counts as an answer only if all servers lack it.
func (c *Client) call(ctx context.Context, q *request) capability.Reply {
	q.Key = rand.Text()
	for limit := firstTryWithin; ; {
		began := time.Now()
		if reply, ok := c.tryEach(ctx, q, limit); ok {
			return reply
		}
		if time.Since(began) >= limit {
			limit *= 2
		}
		select {
		case <-time.After(roundPause):
		case <-ctx.Done():
			return capability.Refused("no server has responded in time")
		}
	}
}

// tryEach performs one round, with a time limit for each server.
func (c *Client) tryEach(ctx context.Context, q *request, limit time.Duration) (capability.Reply, bool) {
	addrs, withoutKey := c.order(), 0
	for _, addr := range addrs {
		limited, cancel := context.WithTimeout(ctx, limit+requestedWait(q))
		reply, err := c.send(limited, addr, q)
		cancel()
		q.Repeated = true
		switch {
		case ctx.Err() != nil:
			return reply, false
		case err != nil:
			c.avoid(addr)
		case reply.LacksKey && withoutKey < len(addrs)-1:
			withoutKey++
		default:
			return reply, true
		}
	}
	return capability.Reply{}, false
}

// requestedWait returns an upper bound for the time that a call asks the API to wait, as in GET /v1/tasks/ID?wait=20s.
func requestedWait(q *request) time.Duration {
	if q.Op != abi.OpAPI {
		return 0
	}
	line, _, _ := bytes.Cut(q.Data, []byte("\n"))
	_, rawQuery, _ := bytes.Cut(line, []byte("?"))
	query, _ := url.ParseQuery(string(rawQuery)) // the API reports mistakes
	if !query.Has("wait") {
		return 0
	}
	wait, err := wire.ParseDuration(query.Get("wait"))
	if err != nil || wait < 0 { // without a value, the API chooses
		return endpoint.MaxWait
	}
	return min(wait.Std(), endpoint.MaxWait)
}

// order returns the addresses of the servers, with the most recent failure last.
func (c *Client) order() []string {
	addrs := c.servers()
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.failedAt, func(_ string, at time.Time) bool { return time.Since(at) > avoidFor })
	slices.SortStableFunc(addrs, func(a, b string) int { return c.failedAt[a].Compare(c.failedAt[b]) })
	return addrs
}

func (c *Client) avoid(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failedAt[addr] = time.Now()
}
