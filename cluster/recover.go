package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/cluster/peer"
	"github.com/windrow-dev/windrow/cluster/raftstore"
	"github.com/windrow-dev/windrow/internal/durable"
)

// recoveryName is a file in the raft folder. With it, an operator gives a
// cluster that has permanently lost its majority a new list of servers:
//
//	[{"id": "n1", "address": "10.0.0.1:8090"}, …]
//
// RecoverAlone writes it. The server keeps its whole log, including entries that were not
// acknowledged. So a command with an unknown outcome may take effect. An
// acknowledged command is kept if a survivor has it.
const recoveryName = "peers.json"

// RecoverAlone makes a stopped server the only one of its cluster when it starts
// next. addr is its Raft address.
func RecoverAlone(f *folder.Folder, addr string) error {
	b, err := json.Marshal([]map[string]string{{"id": f.NodeID(), "address": addr}})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(f.Path("raft"), 0o700); err != nil { // the state may be all that is left
		return err
	}
	return durable.WriteFile(f.Path("raft", recoveryName), append(b, '\n'))
}

// LastEntry returns the term and the index of the newest log entry of a stopped
// server. Both are 0 if it has no log.
func LastEntry(f *folder.Folder) (term, index uint64, err error) {
	return raftstore.LastEntry(f.Path("raft"))
}

// recoverServers applies the recovery file once.
func (n *Node) recoverServers(conf *raft.Config, machine *fsm) error {
	name := n.cfg.Folder.Path("raft", recoveryName)
	servers, err := raft.ReadConfigJSON(name)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	known, err := storedConfiguration(n.logs, n.snapshots)
	if err != nil {
		return err
	}
	addIncarnations(&servers, known, n.id)
	n.log.Warn("recovering the cluster with a new list of servers", "file", name, "servers", len(servers.Servers))
	if err := raft.RecoverCluster(conf, recovering{machine}, n.logs, n.disk, n.snapshots, n.transport, servers); err != nil {
		return fmt.Errorf("recover from %s: %w", name, err)
	}
	if machine.fault != nil {
		return fmt.Errorf("recover from %s: %w", name, machine.fault)
	}
	return os.Rename(name, name+".done")
}

// checkState refuses a state that is ahead of the log. In that case the log was
// lost or replaced, and the cluster may have replaced entries that the state
// contains.
func (n *Node) checkState() error {
	last, err := n.logs.LastIndex()
	if err != nil {
		return fmt.Errorf("read log: %w", err)
	}
	meta, _ := n.snapshots.Newest()
	have, known := n.state.AppliedIndex(), max(last, meta.Index, meta.StateIndex)
	if have <= known {
		return nil
	}
	if _, err := os.Stat(n.cfg.Folder.Path("raft", recoveryName)); err == nil {
		return n.recoverLog(have)
	}
	if conf, err := storedConfiguration(n.logs, n.snapshots); err != nil {
		return err
	} else if len(conf.Servers) == 1 && conf.Servers[0].ID == n.id {
		return nil // no other server can have replaced them
	}
	return fmt.Errorf("the state contains entries up to %d, but the log ends at %d: %s", have, known, raftstore.RebuildAdvice)
}

// recoverLog starts a new log after the state. The operator requests this with
// the file recoveryName if the state is all that is left of the cluster.
func (n *Node) recoverLog(applied uint64) error {
	n.log.Warn("start a new log after the state", "index", applied)
	term, err := n.disk.GetUint64([]byte("CurrentTerm")) // Raft's key
	if err != nil {
		return fmt.Errorf("read term: %w", err)
	}
	if err := n.state.Checkpoint(n.ctx); err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	known, err := storedConfiguration(n.logs, n.snapshots)
	if err != nil {
		return err
	}
	if n.cfg.Folder.Cluster() == (peer.ClusterID{}) {
		if err := n.adopt(peer.ClusterID(random(len(peer.ClusterID{})))); err != nil {
			return err
		}
	}
	if err := n.snapshots.Begin(applied, max(term, 1), known); err != nil {
		return err
	}
	n.admitted.Store(true)
	return n.alignLog()
}

// addIncarnations adds the incarnations to the operator's list of servers. They
// come from this server's folder and from the log.
func addIncarnations(list *raft.Configuration, known raft.Configuration, self raft.ServerID) {
	for i := range list.Servers {
		s := &list.Servers[i]
		for _, k := range known.Servers {
			if nodeOf(k.ID) == nodeOf(s.ID) {
				s.ID = k.ID
			}
		}
		if nodeOf(s.ID) == nodeOf(self) {
			s.ID = self
		}
	}
}

// storedConfiguration returns the newest list of servers on this server's disk,
// whether committed or not.
func storedConfiguration(logs raft.LogStore, snapshots *raftstore.Snapshots) (raft.Configuration, error) {
	first, err := logs.FirstIndex()
	if err != nil {
		return raft.Configuration{}, fmt.Errorf("read log: %w", err)
	}
	last, err := logs.LastIndex()
	if err != nil {
		return raft.Configuration{}, fmt.Errorf("read log: %w", err)
	}
	for i := last; i > 0 && i >= first; i-- {
		var l raft.Log
		if err := logs.GetLog(i, &l); err != nil {
			return raft.Configuration{}, fmt.Errorf("read log entry %d: %w", i, err)
		}
		if l.Type == raft.LogConfiguration {
			return raft.DecodeConfiguration(l.Data), nil
		}
	}
	meta, _ := snapshots.Newest()
	return meta.Configuration, nil
}

// recovering is an fsm that is its own newest snapshot.
type recovering struct{ *fsm }

// Restore implements raft.FSM. The state machine already has the state.
func (recovering) Restore(io.ReadCloser) error { return nil }
