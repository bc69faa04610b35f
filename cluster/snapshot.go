package cluster

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/windrow-dev/windrow/internal/durable"
)

// snapshotMeta describes the node's only snapshot. It is stored in a file.
type snapshotMeta struct {
	ID                 string             `json:"id"`
	Index              uint64             `json:"index"`
	Term               uint64             `json:"term"`
	Configuration      raft.Configuration `json:"configuration"`
	ConfigurationIndex uint64             `json:"configuration_index"`
	// ShardIndex is the index that the shard must have at least. Otherwise the
	// log before Index cannot be deleted.
	ShardIndex uint64 `json:"shard_index"`
	// File is a received snapshot that the shard has not restored yet.
	File string `json:"file,omitempty"`
}

func (m *snapshotMeta) raft(size int64) *raft.SnapshotMeta {
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: m.ID, Index: m.Index, Term: m.Term,
		Configuration: m.Configuration, ConfigurationIndex: m.ConfigurationIndex, Size: size,
	}
}

// snapshotStore implements raft.SnapshotStore without copies of the state: the
// shard itself is the snapshot. A file is written only to send a snapshot to a
// follower. Its state may be newer than the snapshot's index, because a shard
// skips entries that it already has. A received snapshot is first written to a
// file, which is deleted once the shard has restored it.
type snapshotStore struct {
	ctx   context.Context // cancels writing when the node closes
	dir   string
	shard Shard

	mu   sync.Mutex
	meta *snapshotMeta // nil if there is none
}

const metaName = "snapshot.json"

func openSnapshots(ctx context.Context, dir string, shard Shard) (*snapshotStore, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create snapshot directory: %w", err)
	}
	s := &snapshotStore{ctx: ctx, dir: dir, shard: shard}
	b, err := os.ReadFile(filepath.Join(dir, metaName))
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return nil, fmt.Errorf("read snapshot: %w", err)
	default:
		s.meta = &snapshotMeta{}
		if err := json.Unmarshal(b, s.meta); err != nil {
			return nil, fmt.Errorf("read snapshot: %w", err)
		}
	}
	return s, s.sweep()
}

// sweep deletes files that remained after a crash.
func (s *snapshotStore) sweep() error {
	names, err := filepath.Glob(filepath.Join(s.dir, "*.data"))
	if err != nil {
		return err
	}
	for _, name := range names {
		if s.meta != nil && filepath.Base(name) == s.meta.File {
			continue
		}
		if err := os.Remove(name); err != nil {
			return fmt.Errorf("delete incomplete snapshot: %w", err)
		}
	}
	return nil
}

// recover completes a restore that a crash has interrupted. It returns an error
// if the shard lacks entries that the log no longer has.
func (s *snapshotStore) recover() error {
	if s.meta == nil {
		return nil
	}
	if s.meta.File != "" {
		f, err := os.Open(filepath.Join(s.dir, s.meta.File))
		if err != nil {
			return fmt.Errorf("open received snapshot: %w", err)
		}
		defer f.Close()
		if err := s.shard.Restore(bufio.NewReaderSize(f, 1<<20)); err != nil {
			return fmt.Errorf("restore received snapshot: %w", err)
		}
		return s.restored(s.shard.AppliedIndex())
	}
	if have := s.shard.AppliedIndex(); have < s.meta.ShardIndex {
		return fmt.Errorf("the store contains entries up to %d, but the log starts after %d: "+
			"the store's directory was lost or replaced; "+damagedAdvice, have, s.meta.ShardIndex)
	}
	return nil
}

// restored records that the shard contains the newest snapshot.
func (s *snapshotStore) restored(index uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.meta == nil || s.meta.File == "" {
		return nil
	}
	next := *s.meta
	file := next.File
	next.File, next.ShardIndex = "", index
	if err := s.commit(&next); err != nil {
		return err
	}
	return os.Remove(filepath.Join(s.dir, file))
}

// commit durably makes meta the node's snapshot. The caller holds s.mu.
func (s *snapshotStore) commit(meta *snapshotMeta) error {
	b, err := json.MarshalIndent(meta, "", "  ")
	if err != nil {
		return err
	}
	if err := durable.WriteFile(filepath.Join(s.dir, metaName), append(b, '\n')); err != nil {
		return fmt.Errorf("write snapshot: %w", err)
	}
	s.meta = meta
	return nil
}

// begin makes the shard's state the node's snapshot, as if the log had produced
// it.
func (s *snapshotStore) begin(index, term uint64, servers raft.Configuration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.commit(&snapshotMeta{
		ID: fmt.Sprintf("%d-%d-begin", term, index), Index: index, Term: term, ShardIndex: index,
		Configuration: servers, ConfigurationIndex: 1,
	})
}

// newest returns a copy of the node's snapshot metadata, or false if there is
// no snapshot.
func (s *snapshotStore) newest() (snapshotMeta, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.meta == nil {
		return snapshotMeta{}, false
	}
	return *s.meta, true
}

// List implements raft.SnapshotStore.
func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	m, ok := s.newest()
	if !ok {
		return nil, nil
	}
	return []*raft.SnapshotMeta{m.raft(0)}, nil
}

// Create implements raft.SnapshotStore.
func (s *snapshotStore) Create(_ raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &snapshotSink{store: s, meta: snapshotMeta{
		ID:    fmt.Sprintf("%d-%d-%d", term, index, time.Now().UnixMilli()),
		Index: index, Term: term, Configuration: configuration, ConfigurationIndex: configurationIndex,
	}}, nil
}

// Open implements raft.SnapshotStore. A local snapshot is written on the first
// read, so its size is not known before.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	m, ok := s.newest()
	if !ok || m.ID != id {
		return nil, nil, fmt.Errorf("open snapshot %s: deleted", id)
	}
	if m.File == "" {
		return m.raft(0), &lazySnapshot{store: s, atLeast: m.ShardIndex}, nil
	}
	f, err := os.Open(filepath.Join(s.dir, m.File))
	if err != nil {
		return nil, nil, fmt.Errorf("open received snapshot: %w", err)
	}
	st, err := f.Stat()
	if err != nil {
		return nil, nil, errors.Join(err, f.Close())
	}
	return m.raft(st.Size()), f, nil
}

// lazySnapshot writes a consistent state to a temporary file on first use.
// Close deletes the file.
type lazySnapshot struct {
	store   *snapshotStore
	atLeast uint64
	f       *os.File
}

// write creates the file if necessary and returns its size.
func (z *lazySnapshot) write() (int64, error) {
	if z.f == nil {
		f, err := os.CreateTemp(z.store.dir, "send-*.data")
		if err != nil {
			return 0, fmt.Errorf("write snapshot: %w", err)
		}
		if err := z.fill(f); err != nil {
			return 0, errors.Join(fmt.Errorf("write snapshot: %w", err), f.Close(), os.Remove(f.Name()))
		}
		z.f = f
	}
	st, err := z.f.Stat()
	if err != nil {
		return 0, err
	}
	return st.Size(), nil
}

func (z *lazySnapshot) fill(f *os.File) error {
	w := bufio.NewWriterSize(f, 1<<20)
	index, _, err := z.store.shard.WriteSnapshot(z.store.ctx, w)
	if err != nil {
		return err
	}
	if index < z.atLeast {
		return fmt.Errorf("the state contains entries up to %d instead of %d", index, z.atLeast)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	_, err = f.Seek(0, io.SeekStart)
	return err
}

// Read implements io.Reader.
func (z *lazySnapshot) Read(b []byte) (int, error) {
	if z.f == nil {
		if _, err := z.write(); err != nil {
			return 0, err
		}
	}
	return z.f.Read(b)
}

// Close implements io.Closer.
func (z *lazySnapshot) Close() error {
	if z.f == nil {
		return nil
	}
	return errors.Join(z.f.Close(), os.Remove(z.f.Name()))
}

// snapshotSink receives either a local checkpoint, which has no data, or a
// snapshot from another server.
type snapshotSink struct {
	store *snapshotStore
	meta  snapshotMeta
	local bool
	f     *os.File
	ended bool
}

// ID implements raft.SnapshotSink.
func (k *snapshotSink) ID() string { return k.meta.ID }

// Write implements io.Writer.
func (k *snapshotSink) Write(b []byte) (int, error) {
	if k.f == nil {
		f, err := os.Create(filepath.Join(k.store.dir, "received-"+k.meta.ID+".data"))
		if err != nil {
			return 0, err
		}
		k.f = f
		k.meta.File = filepath.Base(f.Name())
	}
	return k.f.Write(b)
}

// Close implements io.Closer. It makes the snapshot the node's newest one.
func (k *snapshotSink) Close() error {
	if k.ended {
		return nil
	}
	if !k.local && k.f == nil {
		return errors.Join(errors.New("received snapshot is empty"), k.Cancel())
	}
	k.ended = true
	if k.f != nil {
		if err := errors.Join(k.f.Sync(), k.f.Close()); err != nil {
			return fmt.Errorf("write received snapshot: %w", err)
		}
	}
	k.store.mu.Lock()
	defer k.store.mu.Unlock()
	if newest := k.store.meta; k.local && newest != nil && newest.Index > k.meta.Index {
		return fmt.Errorf("a snapshot up to entry %d was received in the meantime", newest.Index)
	}
	return k.store.commit(&k.meta)
}

// Cancel implements raft.SnapshotSink.
func (k *snapshotSink) Cancel() error {
	if k.ended {
		return nil
	}
	k.ended = true
	if k.f == nil {
		return nil
	}
	return errors.Join(k.f.Close(), os.Remove(k.f.Name()))
}
