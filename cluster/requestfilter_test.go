package cluster

import (
	"errors"
	"io"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// TestRaft_forgedRequestsAreRefused checks that no Raft request can stop this
// server, even if the sender has a valid secret or certificate.
func TestRaft_forgedRequestsAreRefused(t *testing.T) {
	s := mustStart(t, t.TempDir(), Config{})
	_, index := s.mustPropose("kept")
	term := s.raft.CurrentTerm()
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("x"), Addr: []byte("127.0.0.1:1")}
	target := raft.ServerAddress(s.Node.cfg.RaftAddr)
	entries := func(q raft.AppendEntriesRequest) func() error {
		q.RPCHeader = header
		return func() error {
			return s.transport.AppendEntries(s.id, target, &q, &raft.AppendEntriesResponse{})
		}
	}
	for name, send := range map[string]func() error{
		"greatest term":          entries(raft.AppendEntriesRequest{Term: math.MaxUint64}),
		"greatest term, entries": entries(raft.AppendEntriesRequest{Term: math.MaxUint64, PrevLogEntry: index, PrevLogTerm: term}),
		"greatest term, vote": func() error {
			return s.transport.RequestVote(s.id, target, &raft.RequestVoteRequest{RPCHeader: header, Term: math.MaxUint64}, &raft.RequestVoteResponse{})
		},
		"in place of a committed entry": entries(raft.AppendEntriesRequest{Term: term + 2, PrevLogEntry: index - 1, PrevLogTerm: term,
			Entries: []*raft.Log{{Index: index, Term: term + 1, Data: []byte("forged")}}}),
		"gap": entries(raft.AppendEntriesRequest{Term: term + 2, PrevLogEntry: index, PrevLogTerm: term,
			Entries: []*raft.Log{{Index: math.MaxUint64 - 1, Term: term + 1}}}),
	} {
		if err := send(); err == nil || !strings.Contains(err.Error(), "rejected") {
			t.Errorf("%s: %v", name, err)
		}
	}
	if now := s.raft.CurrentTerm(); now != term {
		t.Errorf("term %d became %d", term, now)
	}
	s.mustPropose("goes on")
	if got := s.state.all(); len(got) != 2 {
		t.Errorf("the log has %q", got)
	}
}

// A snapshot can arrive long after it was sent, or be meant for an earlier server at the same address.
func TestRaft_lateSnapshotDeletesNoEntries(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, Config{})
	leader, follower := c.leader(), c.follower()
	_, early := leader.mustPropose("early")
	var entry raft.Log
	if err := leader.logs.GetLog(early, &entry); err != nil {
		t.Fatal(err)
	}
	_, last := leader.mustPropose("acknowledged")
	c.same()
	const data = "not even a snapshot"
	request := &raft.InstallSnapshotRequest{
		RPCHeader:       raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(leader.id), Addr: []byte(leader.Node.cfg.RaftAddr)},
		SnapshotVersion: raft.SnapshotVersionMax, Term: follower.raft.CurrentTerm(), LastLogIndex: early, LastLogTerm: entry.Term, Size: int64(len(data)),
		Configuration: raft.EncodeConfiguration(leader.raft.GetConfiguration().Configuration()),
	}
	var response raft.InstallSnapshotResponse
	err := leader.transport.InstallSnapshot(follower.id, raft.ServerAddress(follower.Node.cfg.RaftAddr), request, &response, strings.NewReader(data))
	if err != nil || !response.Success {
		t.Fatalf("%+v, %v", response, err)
	}
	if err := follower.logs.GetLog(last, &entry); err != nil {
		t.Errorf("the follower has lost entry %d: %v", last, err)
	}
	c.leader().mustPropose("later")
	c.same()
}

func TestRaft_lateSnapshotConfirmsNoFormerLeader(t *testing.T) {
	t.Parallel()
	s := mustCluster(t, 1, Config{}).leader()
	_, index := s.mustPropose("kept")
	term := s.raft.CurrentTerm()
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("x"), Addr: []byte("127.0.0.1:1")}
	data, sender := io.Pipe()
	response := make(chan raft.RPCResponse, 1)
	request := &raft.InstallSnapshotRequest{RPCHeader: header, Term: term, LastLogIndex: index, LastLogTerm: term}
	if !s.transport.guard.answerIfRedundant(raft.RPC{Reader: data, RespChan: response}, request) {
		t.Fatal("the snapshot is not redundant")
	}
	if err := errors.Join(s.transport.toSelf(&raft.AppendEntriesRequest{RPCHeader: header, Term: term + 1}), sender.Close()); err != nil {
		t.Fatal(err)
	}
	if got := (<-response).Response.(*raft.InstallSnapshotResponse); got.Term <= term {
		t.Errorf("confirmed term %d after a later one had begun", got.Term)
	}
}

// A former leader can have uncommitted entries beyond the end of the snapshot that it receives.
func TestRaft_snapshotReplacesALongerLog(t *testing.T) {
	t.Parallel()
	c := mustCluster(t, 3, small())
	c.leader().mustPropose("before")
	c.same()
	behind := c.follower()
	others := slices.DeleteFunc(slices.Clone(c), func(s *server) bool { return s == behind })
	term := behind.raft.CurrentTerm()
	behind.stop()
	old := others.leader()
	old.stop()
	old.mustRestart()
	others.leader().fill("a", 100, 40<<10)
	for _, s := range others {
		eventually(t, "the log has been cut", func() bool { first, err := s.logs.FirstIndex(); return err == nil && first > 40 })
	}
	for _, s := range others {
		s.stop()
	}
	behind.mustRestart()
	last := behind.raft.LastIndex()
	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("x"), Addr: []byte("127.0.0.1:1")}
	tail := &raft.AppendEntriesRequest{RPCHeader: header, Term: term, PrevLogEntry: last, PrevLogTerm: term}
	for i := range uint64(500) {
		tail.Entries = append(tail.Entries, &raft.Log{Index: last + 1 + i, Term: term, Type: raft.LogNoop})
	}
	eventually(t, "the tail is stored", func() bool { return behind.transport.toSelf(tail) == nil && behind.raft.LastIndex() == last+500 })
	for _, s := range others {
		s.mustRestart()
	}
	others.leader().mustPropose("after")
	c.same()
}

func TestSkipSnapshot_leavesTheEntriesAfterIt(t *testing.T) {
	for name, c := range map[string]struct {
		previous, entries, wantPrevious, wantCommit uint64
		want                                        []uint64
	}{
		"after the snapshot":  {11, 2, 11, 99, []uint64{12, 13}},
		"right after it":      {10, 2, 0, 99, []uint64{11, 12}},
		"across its end":      {8, 3, 0, 99, []uint64{11}},
		"inside of it":        {3, 2, 0, 0, nil},
		"without any entries": {10, 0, 10, 99, nil},
	} {
		a := &raft.AppendEntriesRequest{PrevLogEntry: c.previous, LeaderCommitIndex: 99}
		for i := range c.entries {
			a.Entries = append(a.Entries, &raft.Log{Index: c.previous + 1 + i})
		}
		skipSnapshot(a, 10)
		var got []uint64
		for _, e := range a.Entries {
			got = append(got, e.Index)
		}
		if a.PrevLogEntry != c.wantPrevious || a.LeaderCommitIndex != c.wantCommit || !slices.Equal(got, c.want) {
			t.Errorf("%s: entries %v after %d, commit %d", name, got, a.PrevLogEntry, a.LeaderCommitIndex)
		}
	}
}
