package cluster

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cluster/peer"
)

// maxVoters is the limit of voting servers. Further servers follow without a
// vote, and one of them gets a vote when a voter is removed.
const maxVoters = 5

// joinRequest asks the leader to add a server or to give it a vote.
type joinRequest struct {
	Member
	Fresh bool `json:"fresh"` // the server has no log
	Vote  bool `json:"vote"`  // the server has caught up and asks for a vote
	Hops  int  `json:"hops"`
}

type joinResponse struct {
	Cluster string `json:"cluster"` // cluster id in hex
	Leader  string `json:"leader"`  // Raft address of the leader
	Server  string `json:"server"`  // the server's id in Raft's configuration
}

// joinPause is the pause before a node repeats its request.
const joinPause = 200 * time.Millisecond

// ensureMembership makes this node a voting member and keeps it one. A server
// that rejoins may read in the old log entries that it still has the vote from
// before its removal, so the loop keeps checking.
func (n *Node) ensureMembership() {
	if n.admitted.Load() {
		n.electAlone()
	} else if err := n.joinOrBootstrap(); err != nil {
		n.fail(err)
		return
	}
	for n.ctx.Err() == nil {
		if s, ok := n.find(n.ID()); ok && s == n.server(raft.Voter) {
			n.rest(lonelyEvery)
			continue
		}
		pause := joinPause
		switch err := n.askToVote(); {
		case refused(err):
			n.fail(err)
			return
		case err != nil:
			n.log.Debug("request a vote in elections", "error", err)
		default:
			pause = time.Second // there are enough voters, or the change is not visible yet
		}
		n.rest(pause)
	}
}

// refused reports whether a leader has refused the request permanently. Only
// errors of a leader count, because a server of another cluster may have taken
// over a member's address.
func refused(err error) bool {
	var answer *peer.Error
	return errors.As(err, &answer) && answer.Code == codeRefused
}

func (n *Node) rest(d time.Duration) {
	select {
	case <-time.After(d):
	case <-n.ctx.Done():
	}
}

// A removed server does not reliably learn of its removal from Raft. If it had
// no leader for lonelyTicks checks, one every lonelyEvery, it asks the others
// whether it is still a member.
const (
	lonelyEvery = time.Second
	lonelyTicks = 3
)

// watchMembership stops the node once it was removed from the cluster. It also
// logs why an admitted node has no leader.
func (n *Node) watchMembership() {
	lonely := 0
	why := NewWarningThrottle()
	for n.ctx.Err() == nil {
		n.rest(lonelyEvery)
		if l, _ := n.Leadership(); l.ID != "" || !n.admitted.Load() {
			lonely, why = 0, NewWarningThrottle()
			continue
		}
		lonely++
		if lonely%lonelyTicks != 0 {
			continue
		}
		if err := n.askOthers(); err != nil {
			n.fail(err)
			return
		}
		if len(n.servers()) == 0 && why.Due("") {
			n.log.Warn("joined the cluster, but the leader has not connected to this server", "raft_addr", n.cfg.RaftAddr,
				"fix", "check that the other servers can reach this address: see --advertise-raft and the firewall")
		}
		if reason := n.missing(); reason != "" && why.Due(reason) {
			n.log.Warn("no leader: a majority of the servers is missing", "missing", reason,
				"fix", "start the missing servers; if their data is lost, see \"Recover a lost majority\" in docs/guides/cluster.md")
		}
	}
}

// missing returns the voters that cannot take part in an election. It is empty
// if the others form a majority.
func (n *Node) missing() string {
	var list []string
	voters := 0
	for _, m := range n.Members(n.ctx) {
		if !m.Voter {
			continue
		}
		voters++
		switch m.State { //nolint:exhaustive // the others vote
		case MemberUnreachable:
			list = append(list, m.ID+" does not respond")
		case MemberJoining:
			list = append(list, m.ID+" has an empty data directory")
		}
	}
	if voters-len(list) > voters/2 {
		return ""
	}
	return strings.Join(list, ", ")
}

// askOthers asks the other servers whether this node is still a member. Only a
// leader can deny it.
func (n *Node) askOthers() error {
	for _, s := range n.servers() {
		if s.ID == n.id || n.ctx.Err() != nil {
			continue
		}
		ctx, cancel := context.WithTimeout(n.ctx, time.Second)
		_, err := ask[joinResponse](ctx, n, string(s.Address), callJoin, joinRequest{Member: n.self(), Vote: true})
		cancel()
		if refused(err) {
			return err
		}
	}
	return nil
}

// resolve converts an element of Join to a Raft address.
func (n *Node) resolve(ctx context.Context, target string) (string, error) {
	if !strings.Contains(target, "://") {
		if _, _, err := net.SplitHostPort(target); err == nil {
			return target, nil
		}
	}
	if n.cfg.Resolve == nil {
		return "", fmt.Errorf("--join %q: use the Raft address of a node, HOST:PORT", target)
	}
	return n.cfg.Resolve(ctx, target)
}

// askToVote asks for a vote once this node has caught up with the leader and is
// ready.
func (n *Node) askToVote() error {
	ctx, cancel := context.WithTimeout(n.ctx, changeLimit)
	defer cancel()
	if _, err := n.ReadIndex(ctx); err != nil {
		return err
	}
	if !n.cfg.Ready() {
		return errors.New("not ready yet")
	}
	_, err := throughLeader(ctx, n, callJoin, joinRequest{Member: n.self(), Vote: true}, n.admit)
	return err
}

// admit adds a server or gives a member a vote. Only the leader can do this;
// other nodes forward the request.
func (n *Node) admit(ctx context.Context, q joinRequest) (joinResponse, error) {
	l, _ := n.Leadership()
	if !l.Self {
		if l.Addr == "" || q.Hops > 0 {
			return joinResponse{}, ErrNotLeader
		}
		q.Hops++
		return ask[joinResponse](ctx, n, l.Addr, callJoin, q)
	}
	if _, err := n.confirms.once(ctx); err != nil {
		return joinResponse{}, err
	}
	// Raft reports its newest configuration, without its index. It may still be rolled back.
	awaitCommit := func() error { return n.awaitChange(n.raft.Barrier(changeLimit)) }
	if refusal := n.admissible(q); refusal != nil {
		return joinResponse{}, cmp.Or(awaitCommit(), refusal)
	}
	if err := n.freeAddress(ctx, q); err != nil {
		return joinResponse{}, err
	}
	want := raft.Server{ID: memberID(q.ID, q.Incarnation), Address: raft.ServerAddress(q.RaftAddr), Suffrage: raft.Nonvoter}
	if old, ok := n.find(q.ID); ok && !q.Fresh && !q.Vote {
		want.ID = old.ID // another node sent the request for this server
	} else if ok && old.ID != want.ID {
		if err := n.removeOldServer(ctx, old, q); err != nil {
			return joinResponse{}, err
		}
	}
	add := n.raft.AddNonvoter
	if q.Vote && n.mayVote(q.ID) {
		want.Suffrage, add = raft.Voter, n.raft.AddVoter
	}
	if s, ok := n.find(q.ID); !ok || s != want {
		if err := n.awaitChange(add(want.ID, want.Address, 0, changeLimit)); err != nil {
			return joinResponse{}, err
		}
		n.log.Info("server admitted", "id", q.ID, "raft_addr", q.RaftAddr, "suffrage", want.Suffrage.String())
	} else if err := awaitCommit(); err != nil {
		return joinResponse{}, err
	}
	cluster := n.cfg.Folder.Cluster()
	return joinResponse{Cluster: hex.EncodeToString(cluster[:]), Leader: n.cfg.RaftAddr, Server: string(want.ID)}, nil
}

// admissible refuses requests that would harm the cluster.
func (n *Node) admissible(q joinRequest) error {
	if !folder.ValidNodeID(q.ID) {
		return refuse("node id %q", q.ID)
	}
	if _, _, err := net.SplitHostPort(q.RaftAddr); err != nil {
		return refuse("raft address %q: %v", q.RaftAddr, err)
	}
	if runs := n.cfg.Running(); q.Version < runs {
		return refuse("server %q is too old: its windrowd supports version %d of the state machine, but the cluster runs version %d. Upgrade it to %s or newer",
			q.ID, q.Version, runs, n.cfg.Program)
	}
	old, ok := n.find(q.ID)
	switch own := memberID(q.ID, q.Incarnation); {
	case !ok && q.Vote:
		return refuse("server %q was removed from the cluster: empty its data directory to let it join again", q.ID)
	case ok && q.Vote && old.ID != own:
		return refuse("server %q was replaced by one with another data directory: empty this one, or set another --node-id", q.ID)
	case ok && q.Fresh && old.ID == own && old.Suffrage == raft.Voter:
		return refuse("server %q is already a member, but its data directory is empty: remove it from the cluster, then start it again", q.ID)
	}
	return nil
}

func (n *Node) mayVote(id string) bool {
	voters := 0
	for _, s := range n.servers() {
		if nodeOf(s.ID) == id && s.Suffrage == raft.Voter {
			return true
		}
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters < maxVoters
}
