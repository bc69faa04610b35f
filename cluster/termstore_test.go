package cluster

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
)

// fullTerms is a store of terms on a disk that can be full.
type fullTerms struct {
	raft.StableStore
	full    atomic.Bool
	refused atomic.Int32
}

func (d *fullTerms) SetUint64(key []byte, value uint64) error {
	if d.full.Load() {
		d.refused.Add(1)
		return fmt.Errorf("write: %w", syscall.ENOSPC)
	}
	return d.StableStore.SetUint64(key, value)
}

// TestTerms_fullDiskOnlyPausesTheServer fills the disk of one server of three,
// then lets the others elect a new leader. The server must not end. It says
// why it does not take part, and does so again once there is space.
func TestTerms_fullDiskOnlyPausesTheServer(t *testing.T) {
	t.Parallel()
	disks := map[string]*fullTerms{}
	cfg := Config{wrapTerms: func(id string, terms raft.StableStore) raft.StableStore {
		disks[id] = &fullTerms{StableStore: terms}
		return disks[id]
	}}
	c := mustCluster(t, 3, cfg)
	c[0].mustPropose("before")
	c.same()
	s := c.follower()
	disk := disks[s.ID()]
	disk.full.Store(true)
	c.leader().stop()
	eventually(t, "a term is refused", func() bool { return disk.refused.Load() > 0 })
	eventually(t, "the server says why", func() bool { return errors.Is(s.Health(), syscall.ENOSPC) })
	if err := s.Health(); !strings.Contains(err.Error(), "save Raft's term") {
		t.Errorf("health: %v", err)
	}
	if s.Err() != nil {
		t.Errorf("the server has given up: %v", s.Err())
	}
	disk.full.Store(false)
	eventually(t, "the server is healthy", func() bool { return s.Health() == nil })
	c.leader().mustPropose("after") // needs both servers that are left
}

// TestTerms_stopOnAFullDisk checks that a server stops and starts while its disk
// has no space for a term.
func TestTerms_stopOnAFullDisk(t *testing.T) {
	var disk *fullTerms
	full := false
	s := mustStart(t, t.TempDir(), Config{wrapTerms: func(_ string, terms raft.StableStore) raft.StableStore {
		disk = &fullTerms{StableStore: terms}
		disk.full.Store(full)
		return disk
	}})
	s.waitLead()
	s.mustPropose("x")
	s.stop()
	full = true
	s.mustRestart() // the election needs a new term
	eventually(t, "a term is refused", func() bool { return disk.refused.Load() > 0 })
	s.stop()
	full = false
	s.mustRestart()
	s.waitLead()
	s.mustPropose("y")
}
