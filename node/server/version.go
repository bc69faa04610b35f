package server

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/sdk/wire"
)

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
