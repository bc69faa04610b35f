package cluster

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// The leader compares the state checksums of all servers at the same log index.
// A server whose state differs from the majority's rebuilds its state from
// another server.

// compareEvery is the interval at which the leader checks for new entries to
// compare. An idle cluster compares nothing.
const compareEvery = 5 * time.Second

// checksumLimit is the time for a server to apply the entry and return its
// checksum.
const checksumLimit = 2 * time.Second

// checksumAt requests the checksum after an entry.
type checksumAt struct {
	Index uint64 `json:"index"`
}

type checksumAnswer struct {
	Checksum uint64 `json:"checksum"` // 0 if not known
}

// localChecksum waits until an entry is applied and returns the checksum after
// it.
func (n *Node) localChecksum(ctx context.Context, q checksumAt) (checksumAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, checksumLimit)
	defer cancel()
	if err := n.applied.wait(ctx, q.Index); err != nil {
		return checksumAnswer{}, err
	}
	return checksumAnswer{n.state.Checksum(q.Index)}, nil
}

// watchStates compares the states of all servers while this node leads.
func (n *Node) watchStates() {
	var compared uint64
	for n.ctx.Err() == nil {
		n.rest(n.cfg.compareEvery)
		index := n.state.AppliedIndex()
		if l, _ := n.Leadership(); !l.Self || index == compared {
			continue
		}
		if n.compareAt(index) {
			compared = index
		}
	}
}

// serverChecksum is the checksum of one server.
type serverChecksum struct {
	raft.Server
	sum uint64 // 0 if not known
}

// compareAt compares all servers at an entry. It returns true if all have
// answered and agree.
func (n *Node) compareAt(index uint64) bool {
	servers := n.servers()
	answers := make(chan serverChecksum, len(servers))
	for _, s := range servers {
		n.work.Go(func() {
			if s.ID == n.id {
				answers <- serverChecksum{s, n.state.Checksum(index)}
				return
			}
			ctx, cancel := context.WithTimeout(n.ctx, checksumLimit+time.Second)
			defer cancel()
			a, _ := ask[checksumAnswer](ctx, n, string(s.Address), callChecksum, checksumAt{index}) // 0 if the server does not answer
			answers <- serverChecksum{s, a.Checksum}
		})
	}
	var all []serverChecksum
	for range servers {
		all = append(all, <-answers)
	}
	right, differ, complete := majorityChecksum(all)
	if !differ {
		n.disputed.Store(nil)
		return complete
	}
	n.resolveDispute(index, all, right)
	return false
}

// majorityChecksum returns the checksum that a majority of the voters has, or
// 0.
func majorityChecksum(all []serverChecksum) (right uint64, differ, complete bool) {
	count := map[uint64]int{}
	voters := 0
	complete = true
	var first uint64
	for _, o := range all {
		if o.Suffrage == raft.Voter {
			voters++
			count[o.sum]++
		}
		switch {
		case o.sum == 0:
			complete = false
		case first == 0:
			first = o.sum
		case o.sum != first:
			differ = true
		}
	}
	for sum, k := range count {
		if sum != 0 && 2*k > voters {
			right = sum
		}
	}
	return right, differ, complete
}

// resolveDispute tells the servers with a wrong state to rebuild it. Without a
// majority nobody knows which state is right, so all keep theirs.
func (n *Node) resolveDispute(index uint64, all []serverChecksum, right uint64) {
	var good []string
	for _, o := range all {
		if right != 0 && o.sum == right {
			good = append(good, string(o.Address))
		}
	}
	if len(good) == 0 {
		text := fmt.Sprintf("the servers' states differ at log entry %d, and no state has a majority", index)
		if old := n.disputed.Swap(&text); old == nil {
			n.differences.Add(1)
			n.log.Error("the servers' states differ, and no state has a majority: the leader's is used. "+
				"Remove the wrong server from the cluster, then let it join with an empty data directory",
				"index", index, "checksums", fmt.Sprint(checksums(all)))
		}
		return
	}
	n.disputed.Store(nil)
	for _, o := range all {
		switch {
		case o.sum == 0 || o.sum == right:
		case o.ID == n.id:
			n.rebuildFrom(rebuildOrder{Index: index, From: good})
		default:
			n.log.Error("a server's state differs from the majority's; it rebuilds its state", "server", nodeOf(o.ID), "index", index)
			ctx, cancel := context.WithTimeout(n.ctx, checksumLimit)
			if _, err := ask[struct{}](ctx, n, string(o.Address), callRebuild, rebuildOrder{Index: index, From: good}); err != nil {
				n.log.Warn("failed to request a rebuild from a server, retrying", "server", nodeOf(o.ID), "error", err)
			}
			cancel()
		}
	}
}

func checksums(all []serverChecksum) map[string]string {
	out := map[string]string{}
	for _, o := range all {
		out[nodeOf(o.ID)] = fmt.Sprintf("%016x", o.sum)
	}
	return out
}
