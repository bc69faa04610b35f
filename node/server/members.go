package server

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/replica"
	"github.com/windrow-dev/windrow/node/workernode"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Status implements nodes.Backend.
func (s *Server) Status(ctx context.Context) (wire.Cluster, error) {
	l, _ := s.cluster.Leadership()
	out := wire.Cluster{Leader: l.ID, Term: l.Term, Index: s.AppliedIndex(), Node: s.cluster.ID(), IsolatedEntries: s.isolatedEntries(),
		StateMachineVersion: s.Machine().Version()}
	for _, m := range s.cluster.Members(ctx) {
		out.Nodes = append(out.Nodes, wire.Node{ID: m.ID, Role: m.Role, State: string(m.State), Voter: m.Voter,
			HTTPAddr: m.HTTPAddr, RaftAddr: m.RaftAddr, Version: m.Program, StateMachineVersion: m.Version, Index: m.Applied, Problem: m.Problem,
			MachineUsage: wire.MachineUsage{CPUPercent: m.Usage.CPUPercent, MemoryBytes: m.Usage.MemoryBytes,
				DiskFreeBytes: m.Usage.DiskFree, DiskTotalBytes: m.Usage.DiskTotal}})
	}
	return out, nil
}

// isolatedEntries returns the log entries that the state machine has isolated, with the
// panics that this node has seen.
func (s *Server) isolatedEntries() []wire.IsolatedEntry {
	here := map[uint64]replica.IsolatedEntry{}
	for _, e := range s.Isolated() {
		here[e.Index] = e
	}
	var out []wire.IsolatedEntry
	for _, e := range s.Machine().Isolated() {
		x := wire.IsolatedEntry{Index: e.Index, At: wire.Time{Time: time.Unix(0, e.At)}}
		if h, ok := here[e.Index]; ok && len(h.Panics) > 0 {
			x.Panic, x.File = h.Panics[0].Text, h.File
		}
		out = append(out, x)
	}
	return out
}

// Join implements nodes.Backend.
func (s *Server) Join(ctx context.Context, j wire.Join) (wire.Cluster, error) {
	if err := s.cluster.Admit(ctx, cluster.Member{ID: j.ID, RaftAddr: j.RaftAddr, HTTPAddr: j.HTTPAddr, Role: j.Role}); err != nil {
		return wire.Cluster{}, APIError(err)
	}
	return s.Status(ctx)
}

// Transfer implements nodes.Backend.
func (s *Server) Transfer(ctx context.Context, to string) error {
	return APIError(s.cluster.Transfer(ctx, to))
}

// Remove implements nodes.Backend.
func (s *Server) Remove(ctx context.Context, id string) error {
	return APIError(s.cluster.Remove(ctx, id))
}

// answerServers returns the list of servers to a worker node.
func (s *Server) answerServers(ctx context.Context, _ []byte) ([]byte, error) {
	l, _ := s.cluster.Leadership()
	out := workernode.ServerList{Guarded: s.Guarded}
	if len(s.cluster.Voters()) == 0 { // this server has no cluster yet
		return json.Marshal(out)
	}
	for _, m := range s.cluster.Members(ctx) {
		out.Servers = append(out.Servers, workernode.Server{ID: m.ID, RaftAddr: m.RaftAddr, HTTPAddr: m.HTTPAddr, Leader: m.ID == l.ID})
	}
	return json.Marshal(out)
}

// AddrLabel is the label with the Raft address of a worker's node.
const AddrLabel = "windrow/raft-addr="

// HTTPLabel is the label with the HTTP address of a worker node.
const HTTPLabel = "windrow/http-addr="

// FromLabel is the label with the IP address from which a worker has connected. The leader sets it
// if the worker's certificate is limited, because its other labels cannot be trusted then.
const FromLabel = "windrow/from="

// ListenersOf returns the addresses on which the node of a worker listens.
func ListenersOf(w *queue.WorkerView) (addrs []string) {
	for _, name := range [...]string{AddrLabel, HTTPLabel} {
		if host, port, err := net.SplitHostPort(LabelOf(w, name)); err == nil {
			addrs = append(addrs, net.JoinHostPort(cmp.Or(LabelOf(w, FromLabel), host), port))
		}
	}
	return addrs
}

// WorkerListeners returns the addresses on which the nodes of all workers listen.
func (s *Server) WorkerListeners() (addrs []string) {
	for _, w := range s.Workers() {
		addrs = append(addrs, ListenersOf(&w)...)
	}
	return addrs
}

// AddrOf returns the address of a worker's node, empty if it is unknown.
func (s *Server) AddrOf(worker string) string {
	for _, w := range s.Workers() {
		if w.Worker == worker {
			return LabelOf(&w, AddrLabel)
		}
	}
	return ""
}

// LabelOf returns the value of a worker's label, empty if it has none.
func LabelOf(w *queue.WorkerView, name string) string {
	for _, l := range w.Labels {
		if value, ok := strings.CutPrefix(l, name); ok {
			return value
		}
	}
	return ""
}
