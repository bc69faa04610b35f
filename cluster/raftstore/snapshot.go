package raftstore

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

	"github.com/windrow-dev/windrow/cluster/folder"
	"github.com/windrow-dev/windrow/internal/durable"
)

// StateMachine is the state of which snapshots are taken. cluster.StateMachine describes the methods.
type StateMachine interface {
	AppliedIndex() uint64
	DurableIndex() uint64
	Checkpoint(ctx context.Context) error
	WriteSnapshot(ctx context.Context, w io.Writer) (index, term uint64, err error)
	Restore(r io.Reader) error
}

// SnapshotMeta describes the node's only snapshot. It is stored in a file.
type SnapshotMeta struct {
	ID                 string             `json:"id"`
	Index              uint64             `json:"index"`
	Term               uint64             `json:"term"`
	Configuration      raft.Configuration `json:"configuration"`
	ConfigurationIndex uint64             `json:"configuration_index"`
	// StateIndex is the index that the state machine must have at least. Otherwise the
	// log before Index cannot be deleted.
	StateIndex uint64 `json:"state_index"`
	// File is a received snapshot that the state machine has not restored yet.
	File string `json:"file,omitempty"`
}

func (m *SnapshotMeta) raft(size int64) *raft.SnapshotMeta {
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: m.ID, Index: m.Index, Term: m.Term,
		Configuration: m.Configuration, ConfigurationIndex: m.ConfigurationIndex, Size: size,
	}
}

// Snapshots implements raft.SnapshotStore without copies of the state: the
// state machine itself is the snapshot. A file is written only to send a snapshot to a
// follower. Its state may be newer than the snapshot's index, because a state machine
// skips entries that it already has. A received snapshot is first written to a
// file, which is deleted once the state machine has restored it.
type Snapshots struct {
	ctx   context.Context // cancels writing when the node closes
	dir   string
	state StateMachine

	mu   sync.Mutex
	meta *SnapshotMeta // nil if there is none
}

const metaName = "snapshot.json"

// OpenSnapshots opens a folder of snapshots, and creates it if necessary.
func OpenSnapshots(ctx context.Context, dir string, state StateMachine) (*Snapshots, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("create snapshot directory: %w", err)
	}
	s := &Snapshots{ctx: ctx, dir: dir, state: state}
	b, err := os.ReadFile(filepath.Join(dir, metaName))
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return nil, fmt.Errorf("read snapshot: %w", err)
	default:
		s.meta = &SnapshotMeta{}
		if err := json.Unmarshal(b, s.meta); err != nil {
			return nil, fmt.Errorf("read snapshot: %w", err)
		}
	}
	return s, s.sweep()
}

// sweep deletes files that remained after a crash.
func (s *Snapshots) sweep() error {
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

// Recover completes a restore that a crash has interrupted. It returns an error
// if the state machine lacks entries that the log no longer has.
func (s *Snapshots) Recover() error {
	if s.meta == nil {
		return nil
	}
	if s.meta.File != "" {
		f, err := os.Open(filepath.Join(s.dir, s.meta.File))
		if err != nil {
			return fmt.Errorf("open received snapshot: %w", err)
		}
		defer f.Close()
		if err := s.state.Restore(bufio.NewReaderSize(f, 1<<20)); err != nil {
			return fmt.Errorf("restore received snapshot: %w", err)
		}
		return s.Restored(s.state.AppliedIndex())
	}
	if have := s.state.AppliedIndex(); have < s.meta.StateIndex {
		return fmt.Errorf("the store contains entries up to %d, but the log starts after %d: "+
			"the store's directory was lost or replaced; %s", have, s.meta.StateIndex, folder.DamagedAdvice)
	}
	return nil
}

// Restored records that the state machine contains the newest snapshot.
func (s *Snapshots) Restored(index uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.meta == nil || s.meta.File == "" {
		return nil
	}
	next := *s.meta
	file := next.File
	next.File, next.StateIndex = "", index
	if err := s.commit(&next); err != nil {
		return err
	}
	return os.Remove(filepath.Join(s.dir, file))
}

// commit durably makes meta the node's snapshot. The caller holds s.mu.
func (s *Snapshots) commit(meta *SnapshotMeta) error {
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

// Begin makes the state the node's snapshot, as if the log had produced
// it.
func (s *Snapshots) Begin(index, term uint64, servers raft.Configuration) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.commit(&SnapshotMeta{
		ID: fmt.Sprintf("%d-%d-begin", term, index), Index: index, Term: term, StateIndex: index,
		Configuration: servers, ConfigurationIndex: 1,
	})
}

// Newest returns a copy of the node's snapshot metadata, or false if there is
// no snapshot.
func (s *Snapshots) Newest() (SnapshotMeta, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.meta == nil {
		return SnapshotMeta{}, false
	}
	return *s.meta, true
}

// Checkpoint makes the sink a local snapshot, once the state machine has stored everything up to index durably.
func (s *Snapshots) Checkpoint(sink raft.SnapshotSink, index uint64) error {
	own, ok := sink.(*snapshotSink)
	if !ok {
		return fmt.Errorf("unexpected snapshot sink %T", sink)
	}
	if err := s.state.Checkpoint(s.ctx); err != nil {
		return fmt.Errorf("checkpoint: %w", err)
	}
	if durable := s.state.DurableIndex(); durable < index {
		return fmt.Errorf("checkpoint contains entries up to %d instead of %d", durable, index)
	}
	own.meta.StateIndex = index
	own.local = true
	return nil
}

// List implements raft.SnapshotStore.
func (s *Snapshots) List() ([]*raft.SnapshotMeta, error) {
	m, ok := s.Newest()
	if !ok {
		return nil, nil
	}
	return []*raft.SnapshotMeta{m.raft(0)}, nil
}

// Create implements raft.SnapshotStore.
func (s *Snapshots) Create(_ raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &snapshotSink{store: s, meta: SnapshotMeta{
		ID:    fmt.Sprintf("%d-%d-%d", term, index, time.Now().UnixMilli()),
		Index: index, Term: term, Configuration: configuration, ConfigurationIndex: configurationIndex,
	}}, nil
}

// Open implements raft.SnapshotStore. A local snapshot is written on the first
// read, so its size is not known before.
func (s *Snapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	m, ok := s.Newest()
	if !ok || m.ID != id {
		return nil, nil, fmt.Errorf("open snapshot %s: deleted", id)
	}
	if m.File == "" {
		return m.raft(0), &LazySnapshot{store: s, atLeast: m.StateIndex}, nil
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

// LazySnapshot writes a consistent state to a temporary file on first use.
// Close deletes the file.
type LazySnapshot struct {
	store   *Snapshots
	atLeast uint64
	f       *os.File
}

// Prepare creates the file if necessary and returns its size.
func (z *LazySnapshot) Prepare() (int64, error) {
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

func (z *LazySnapshot) fill(f *os.File) error {
	w := bufio.NewWriterSize(f, 1<<20)
	index, _, err := z.store.state.WriteSnapshot(z.store.ctx, w)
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
func (z *LazySnapshot) Read(b []byte) (int, error) {
	if z.f == nil {
		if _, err := z.Prepare(); err != nil {
			return 0, err
		}
	}
	return z.f.Read(b)
}

// Close implements io.Closer.
func (z *LazySnapshot) Close() error {
	if z.f == nil {
		return nil
	}
	return errors.Join(z.f.Close(), os.Remove(z.f.Name()))
}

// snapshotSink receives either a local checkpoint, which has no data, or a
// snapshot from another server.
type snapshotSink struct {
	store *Snapshots
	meta  SnapshotMeta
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
