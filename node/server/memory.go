package server

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/cluster"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/node/resources"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// serverHeap is the heap of the server with an id.
type serverHeap struct {
	resources.Heap
	id string
}

// fullestHeap returns the heap that decides about new work: this server's, or that of a follower which is low.
func (s *Server) fullestHeap() serverHeap {
	own := serverHeap{s.Memory.Heap(), s.ID}
	if follower := s.lowFollower.Load(); follower != nil && !own.Exhausted() {
		return *follower
	}
	return own
}

// LowMemory returns why this server refuses new work for lack of memory, or nothing.
func (s *Server) LowMemory() string {
	h := s.fullestHeap()
	return h.Advice(h.id)
}

// checkMemory refuses a command with new work while the memory is low.
func (s *Server) checkMemory(c command.Command) command.Result {
	h := s.fullestHeap()
	if !h.Low() || (helpsAcceptedWork(c) && !h.Exhausted()) {
		return command.Result{}
	}
	return command.Result{Code: wire.CodeMemoryFull, Detail: "nothing was changed: " + h.Advice(h.id)}
}

// helpsAcceptedWork reports whether tasks may be unable to finish without a command. Only their end frees memory.
func helpsAcceptedWork(c command.Command) bool {
	switch c := c.(type) {
	case *command.Authorized:
		return helpsAcceptedWork(c.Command)
	case *command.Submit:
		return !c.Holder.IsZero()
	case *command.SubmitStaged:
		return true // its parts are in memory already
	case *command.Answer, *command.SignalTask, *command.RecordAssetEvent, *command.PutModule, *command.ChangeState:
		return true
	case *command.PutDocument:
		return command.IsSetting(c.Kind)
	}
	return false
}

// followerMemoryEvery is the interval at which the leader asks the other servers for their memory.
const followerMemoryEvery = time.Second

// WatchFollowerMemory lets the leader refuse new work while any server is short of memory, until ctx ends.
// All servers hold the same state, so the smallest one sets the limit.
func (s *Server) WatchFollowerMemory(ctx context.Context) {
	defer s.lowFollower.Store(nil)
	tick := time.NewTicker(followerMemoryEvery)
	defer tick.Stop()
	var askedAt uint64
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		if index := s.AppliedIndex(); index != askedAt || s.lowFollower.Load() != nil {
			askedAt = index
			s.lowFollower.Store(lowFollower(s.cluster.Members(ctx)))
		}
	}
}

// lowFollower returns the reachable follower that is shortest of memory, or nil if all have enough.
func lowFollower(members []cluster.Member) (low *serverHeap) {
	for i := range members {
		m := &members[i]
		h := resources.Heap{Live: m.Usage.HeapBytes, Limit: m.Usage.HeapLimit}
		if m.State == cluster.MemberFollower && h.Low() && (low == nil || h.Exhausted()) {
			low = &serverHeap{h, m.ID}
		}
	}
	return low
}
