// Package server gives the other parts of a node their access to the cluster: they propose
// commands, wait until the state is new enough, and read it.
package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/node/workernode"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Config configures a Server. Its parts must stay open until the server has shut down.
type Config struct {
	ID      string // of the node
	Replica *replica.Replica
	Blobs   *blobs.Store
	Net     *peer.Net
	Disk    *resources.Disk
	Memory  *resources.Memory
	Guarded bool // whether the API needs tokens
	Log     *slog.Logger
}

// Server is a member of the cluster. Before Start, it can only read its own state.
type Server struct {
	Config
	State
	cluster *cluster.Node
	// lowFollower is set on the leader while another server is short of memory.
	lowFollower atomic.Pointer[serverHeap]
}

// New returns a server that has not joined its cluster yet.
func New(cfg Config) *Server { return &Server{Config: cfg, State: State{cfg.Replica}} }

// Start starts Raft, and answers other nodes from then on. It sets the fields of cfg that depend
// on the server's parts. The caller must shut down the result.
func (s *Server) Start(cfg cluster.Config) (_ *cluster.Node, err error) {
	cfg.Net = s.Net
	cfg.StateMachine = s.State.Replica
	cfg.Log = s.Log
	cfg.Check = s.check
	cfg.Version, cfg.Running = state.Version, func() uint32 { return s.Machine().Version() }
	cfg.Ready = func() bool { return len(s.MissingBlobs()) == 0 }
	cfg.NoSpace = func() { s.Store().ReleaseReserve() }
	if s.cluster, err = cluster.Start(cfg); err != nil {
		return nil, fmt.Errorf("start the cluster node: %w", err)
	}
	s.Net.Serve(peer.ToWorkers, workernode.CallServers)
	s.Net.HandleCall(workernode.CallServers, s.answerServers)
	s.Net.HandleCall(callLowDisk, s.answerLowDisk)
	return s.cluster, nil
}

// Cluster returns the Raft node.
func (s *Server) Cluster() *cluster.Node { return s.cluster }

// Index implements endpoint.Backend.
func (s *Server) Index() uint64 { return s.AppliedIndex() }

// Sync implements endpoint.Backend.
func (s *Server) Sync(ctx context.Context, minIndex uint64, level endpoint.Consistency) (uint64, error) {
	if err := s.cluster.Intact(); err != nil {
		return 0, fmt.Errorf("%w: %w", endpoint.ErrBusy, err)
	}
	if minIndex > s.AppliedIndex() {
		if err := s.cluster.WaitIndex(ctx, minIndex); err != nil {
			return 0, APIError(err)
		}
	}
	if level == endpoint.Linearizable {
		if _, err := s.cluster.ReadIndex(ctx); err != nil {
			return 0, APIError(err)
		}
	}
	return s.AppliedIndex(), nil
}

// CatchUp implements submit.Cluster.
func (s *Server) CatchUp(ctx context.Context) error {
	_, err := s.Sync(ctx, 0, endpoint.Linearizable)
	return err
}

// electionWithin is the time for which a server stays ready without a leader. An election takes about a second.
// If it made the servers unready, the loss of one would take all of them out of a load balancer.
const electionWithin = 10 * time.Second

// Ready implements api.Probes. A node is ready if it knows a leader, can write to its disk, and
// had all data once since it started.
func (s *Server) Ready() error {
	if l, _ := s.cluster.Leadership(); l.ID == "" && time.Since(l.LostAt) > electionWithin {
		return errors.New("no known leader")
	}
	if err := errors.Join(s.cluster.Health(), s.cluster.Intact(), s.complete()); err != nil {
		return err
	}
	return s.Store().Health()
}

// FetchMissingBlobs tries each blob once, because one that no server has must not keep this server from becoming ready.
func (s *Server) FetchMissingBlobs(ctx context.Context) {
	for _, digest := range s.MissingBlobs() {
		if err := s.Blobs.Fetch(ctx, digest); err != nil && ctx.Err() != nil {
			return
		}
	}
}

// complete returns an error until this server has all data.
func (s *Server) complete() error {
	err := s.cluster.Complete()
	if err == nil {
		return nil
	}
	if missing := s.MissingBlobs(); len(missing) > 0 {
		return fmt.Errorf("%w: it waits for %d blobs, such as %s; a backup names those that no server has", err, len(missing), missing[0])
	}
	return err
}

// LowDisk implements overview.StateReader.
func (s *Server) LowDisk() string { return s.Disk.LowDisk() }

// Referenced reports whether the state refers to a blob.
func (s *Server) Referenced(digest string) bool { return s.Machine().Referenced(digest) }

// MissingBlobs returns the blobs that this server must still fetch.
func (s *Server) MissingBlobs() []string { return s.Blobs.Missing(s.Referenced) }

// Put stores a blob from a client on a majority of the servers, unless a disk is low.
func (s *Server) Put(ctx context.Context, body io.Reader, want string) (string, int64, error) {
	if err := s.CheckSpaceForUpload(ctx); err != nil {
		return "", 0, err
	}
	return s.Blobs.Put(ctx, body, want)
}

// KeepBlob implements submit.Blobs.
func (s *Server) KeepBlob(ctx context.Context, digest string, replicate bool) (bool, error) {
	return s.Blobs.Keep(ctx, digest, replicate)
}

// Open reads a blob, from another server if necessary.
func (s *Server) Open(ctx context.Context, digest string) (io.ReadCloser, int64, error) {
	return s.Blobs.Open(ctx, digest)
}

// versionEvery is the interval at which the leader checks which versions of the state
// machine the servers support, while the cluster runs an old one.
const versionEvery = 2 * time.Second

// RaiseVersion raises the cluster's version of the state machine to the newest one that
// all servers support.
func (s *Server) RaiseVersion(ctx context.Context) {
	logged := ""
	for s.Machine().Version() < state.Version {
		to, waits := supported(s.cluster.Members(ctx))
		if to > s.Machine().Version() {
			if _, err := s.AsLeader().Propose(ctx, &command.SetVersion{Version: to}); err == nil {
				s.Log.Info("the state machine's version has changed", "version", to)
				continue
			}
		}
		if text := strings.Join(waits, ", "); text != logged {
			logged = text
			s.Log.Info("some servers do not support the newest version of the state machine: upgrade them", "version", state.Version, "servers", text)
		}
		select {
		case <-time.After(versionEvery):
		case <-ctx.Done():
			return
		}
	}
}

// supported returns the newest version that all servers support, and the servers that do
// not support the newest version of this program. A server that never responded counts
// as supporting none. For an unreachable one, its last response counts.
func supported(members []cluster.Member) (version uint32, less []string) {
	version = state.Version
	for _, m := range members {
		version = min(version, m.Version)
		if m.Version < state.Version {
			less = append(less, m.ID)
		}
	}
	return version, less
}

// CheckVersion refuses a command that some servers do not know yet.
func (s *Server) CheckVersion(c command.Command) command.Result {
	if need := command.Since(c); need > s.Machine().Version() {
		return command.Result{Code: wire.CodeConflict,
			Detail: fmt.Sprintf("nothing was changed: some servers run an older windrowd that does not support this. "+
				"Upgrade all servers first (required: state machine version %d, see windrow cluster status)", need)}
	}
	return command.Result{}
}
