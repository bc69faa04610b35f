// Package workernode has what a node with the role worker does differently. It has no state: it
// finds the servers of the cluster, gets its work from their leader, and forwards HTTP requests
// to them.
package workernode

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/lead/workerstream"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// CallServers requests the list of servers.
const CallServers = "node.servers"

// Server describes a server for worker nodes.
type Server struct {
	ID       string `json:"id"`
	RaftAddr string `json:"raft_addr"`
	HTTPAddr string `json:"http_addr"`
	Leader   bool   `json:"leader"`
}

// ServerList is the response to CallServers.
type ServerList struct {
	Servers []Server `json:"servers"`
	// Guarded reports whether the HTTP API needs a token.
	Guarded bool `json:"guarded"`
}

// Config describes how a worker node reaches its servers.
type Config struct {
	Net *peer.Net
	Log *slog.Logger
	// Join lists the first servers: Raft addresses, or targets for Resolve.
	Join []string
	// Resolve returns the Raft address of a URL or of a name without a port.
	Resolve func(ctx context.Context, target string) (string, error)
	// Explain returns a hint for the log why an address does not respond, or nothing.
	Explain func(ctx context.Context, target string) string
}

// Servers is the list of servers on a worker node. It starts with those of Config.Join and
// learns the others from them. The leader comes first.
type Servers struct {
	cfg Config
	why *cluster.WarningThrottle // for Connect

	mu     sync.Mutex
	known  []Server
	guards bool      // according to the last response
	asked  time.Time // last call of RefreshSoon
}

// NewServers returns a list that is empty until Refresh.
func NewServers(cfg Config) *Servers {
	return &Servers{cfg: cfg, why: cluster.NewWarningThrottle()}
}

// Guarded reports whether the servers ask for a token.
func (s *Servers) Guarded() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.guards
}

// refreshEvery is the shortest time between two calls of Refresh by RefreshSoon.
const refreshEvery = time.Second

// RefreshSoon is like Refresh, for functions that are called often.
func (s *Servers) RefreshSoon(ctx context.Context) error {
	s.mu.Lock()
	now := time.Now()
	recent := now.Sub(s.asked) < refreshEvery
	if !recent {
		s.asked = now
	}
	heard := len(s.known) > 0
	s.mu.Unlock()
	switch {
	case !recent:
		return s.Refresh(ctx)
	case !heard:
		return errors.New("no server of --join responds")
	}
	return nil
}

// followEvery is the interval at which Follow updates the list.
const followEvery = 10 * time.Second

// Follow keeps the list current until ctx ends, so that the worker can use new servers, and its tasks cannot reach them.
func (s *Servers) Follow(ctx context.Context) {
	for {
		select {
		case <-time.After(followEvery):
			_ = s.RefreshSoon(ctx) // Connect logs why no server responds
		case <-ctx.Done():
			return
		}
	}
}

// List returns the known servers.
func (s *Servers) List() []Server {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.known)
}

// refreshWithin limits the wait for one server, so that a silent one does not keep the worker from the others.
const refreshWithin = 3 * time.Second

// Refresh updates the list. If no server responds, the list stays the same.
func (s *Servers) Refresh(ctx context.Context) error {
	addrs, faults := s.addresses(ctx)
	for _, addr := range addrs {
		limited, cancel := context.WithTimeout(ctx, refreshWithin)
		raw, err := s.cfg.Net.Call(limited, addr, CallServers, nil)
		cancel()
		var answer ServerList
		if err == nil {
			err = json.Unmarshal(raw, &answer)
		}
		found := answer.Servers
		if err != nil || len(found) == 0 {
			if err == nil {
				err = errors.New("it has no cluster yet")
			}
			faults = append(faults, unreached{addr, err})
			continue
		}
		slices.SortStableFunc(found, func(a, b Server) int {
			switch {
			case a.Leader == b.Leader:
				return 0
			case a.Leader:
				return -1
			}
			return 1
		})
		s.mu.Lock()
		s.known, s.guards = found, answer.Guarded
		s.mu.Unlock()
		return nil
	}
	return faults
}

// unanswered is the error of servers that did not respond.
type unanswered []unreached

type unreached struct {
	addr string
	err  error
}

// Error implements error.
func (u unanswered) Error() string {
	var text strings.Builder
	text.WriteString("no server of --join responds")
	for _, f := range u {
		text.WriteString("; " + f.addr + ": " + cluster.Brief(f.err))
	}
	return text.String()
}

// logNoServer logs why this worker has no server, first immediately and then rarely.
func (s *Servers) logNoServer(ctx context.Context, err error) {
	if !s.why.Due(err.Error()) {
		return
	}
	var hints strings.Builder
	if faults, ok := errors.AsType[unanswered](err); ok {
		for _, f := range faults {
			hints.WriteString(s.cfg.Explain(ctx, f.addr))
		}
	}
	s.cfg.Log.Warn("waiting for the cluster", "err", err.Error()+hints.String())
}

// addresses returns the Raft addresses to ask, the known servers first. faults lists
// addresses that could not be resolved.
func (s *Servers) addresses(ctx context.Context) (out []string, faults unanswered) {
	for _, k := range s.List() {
		if k.RaftAddr != "" {
			out = append(out, k.RaftAddr)
		}
	}
	for _, target := range s.cfg.Join {
		addr := target
		if _, _, err := net.SplitHostPort(target); err != nil || strings.Contains(target, "://") {
			if addr, err = s.cfg.Resolve(ctx, target); err != nil {
				faults = append(faults, unreached{target, err})
				continue
			}
		}
		if !slices.Contains(out, addr) {
			out = append(out, addr)
		}
	}
	return out, faults
}

// Connect implements workerproto.Connector. It tries the leader first, then the servers
// that may have replaced it.
func (s *Servers) Connect(ctx context.Context, h *workerproto.Hello) (workerproto.Conn, error) {
	if err := s.Refresh(ctx); err != nil {
		s.logNoServer(ctx, err)
		return nil, err
	}
	s.why = cluster.NewWarningThrottle()
	var faults error
	for _, k := range s.List() {
		c := workerstream.Client{Dial: func(ctx context.Context) (workerstream.Stream, error) {
			return s.cfg.Net.Dial(ctx, k.RaftAddr, workerstream.Kind)
		}}
		conn, err := c.Connect(ctx, h)
		if err == nil {
			return conn, nil
		}
		faults = errors.Join(faults, fmt.Errorf("%s: %w", k.ID, err))
	}
	return nil, faults
}

// RaftAddrs returns the Raft addresses of the servers.
func (s *Servers) RaftAddrs() []string {
	var out []string
	for _, k := range s.List() {
		out = append(out, k.RaftAddr)
	}
	return out
}

// httpAddr returns the HTTP address of the leader, or of another server.
func (s *Servers) httpAddr() string {
	for _, k := range s.List() {
		if k.HTTPAddr != "" {
			return k.HTTPAddr
		}
	}
	return "no-server.invalid"
}
