package store

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/ristretto/v2/z"
)

// badgerOptions returns the options for all databases. DESIGN.md explains them.
func badgerOptions(dir string, o *Options) badger.Options {
	return badger.DefaultOptions(dir).
		WithSyncWrites(!o.nosync).
		WithBypassLockGuard(true). // the data directory is locked; Badger's lock would outlast Close while a sandbox starts
		WithDetectConflicts(false).
		WithNumVersionsToKeep(1).
		WithCompression(options.None).
		WithChecksumVerificationMode(options.OnBlockRead).
		WithVerifyValueChecksum(true).
		WithValueThreshold(1 << 20).
		WithValueLogFileSize(1 << 20). // always empty, but maps twice its size
		WithMemTableSize(o.MemTable).
		WithNumMemtables(2).
		WithNumCompactors(2).
		WithBlockCacheSize(0). // blocks are memory-mapped, and a cache would count each as a whole table
		WithMetricsEnabled(false).
		WithLogger(badgerLog{o.Logger})
}

// openFiles finds and opens the database and reads its state.
func (s *Store) openFiles() error {
	p, err := findPlace(s.opt.Dir)
	if err != nil {
		return err
	}
	if err := p.tidy(s.opt.Dir); err != nil {
		return err
	}
	dir := filepath.Join(s.opt.Dir, p.name())
	if err := s.openBadger(dir); err != nil {
		return err
	}
	err = s.readState()
	if err == nil && p.empty {
		p.empty = false
		err = p.write(s.opt.Dir)
	}
	if err != nil {
		err = errors.Join(err, s.closeFiles())
	}
	return err
}

func (s *Store) openBadger(dir string) error {
	if err := dropEmptyLogs(dir); err != nil {
		return err
	}
	if err := s.spaceToOpen(dir); err != nil {
		return err
	}
	// If the memtable starts in memory that was used before, Go clears all 52 MiB of it, which
	// takes up to 100 ms. A new process has freed less than 4 MiB, so this slice occupies them.
	filler := make([]byte, 4<<20)
	db, err := badger.OpenManaged(badgerOptions(dir, &s.opt))
	runtime.KeepAlive(filler)
	if err != nil {
		return damaged(s.opt.Dir, err)
	}
	s.db = db
	if s.wal, err = newWalFiles(dir, s.opt.MemTable); err != nil {
		return errors.Join(err, db.Close())
	}
	s.refill()
	return nil
}

// readState reads the applied index and completes interrupted changes.
func (s *Store) readState() error {
	lsm, _ := s.db.Size()
	if s.opt.VerifyLimit >= 0 && lsm <= s.opt.VerifyLimit {
		if err := verify(s.db); err != nil {
			return damaged(s.opt.Dir, err)
		}
	}
	s.version = s.db.MaxVersion()
	if err := s.recoverLarge(); err != nil {
		return damaged(s.opt.Dir, err)
	}
	s.db.SetDiscardTs(s.version)
	m, err := s.readMeta(s.version)
	if err == nil {
		err = s.readSweep()
	}
	if err == nil {
		err = s.readLarge()
	}
	if err != nil {
		return damaged(s.opt.Dir, err)
	}
	if m.index < s.opt.MinIndex {
		return damaged(s.opt.Dir, fmt.Errorf("its applied index is %d, but the log starts later, at %d", m.index, s.opt.MinIndex))
	}
	s.applied.Store(m.index)
	s.appliedTerm.Store(m.term)
	s.durable.Store(m.index)
	s.last = m
	s.appliedTime.Store(m.time)
	s.trimOrWarn() // verification has read all pages
	return nil
}

// trimOrWarn removes pages from the resident memory if the system supports it.
func (s *Store) trimOrWarn() {
	if err := s.trimPages(); err != nil {
		s.log.Warn("failed to release database pages from memory", "dir", s.opt.Dir, "error", err)
	}
}

// verify verifies the checksum of every block.
func verify(db *badger.DB) error {
	err := caught(db.VerifyChecksum)
	if err == nil {
		return nil
	}
	tables, globErr := filepath.Glob(filepath.Join(db.Opts().Dir, "*.sst"))
	for _, path := range tables {
		if err := caught(func() error { return verifyTable(path) }); err != nil {
			return fmt.Errorf("table %s is damaged: %w", path, err)
		}
	}
	return errors.Join(err, globErr)
}

// verifyTable verifies a single table, to find out which one is damaged.
func verifyTable(path string) error {
	f, err := z.OpenMmapFile(path, os.O_RDONLY, 0)
	if err != nil {
		return err
	}
	t, err := table.OpenTable(f, table.Options{ReadOnly: true, ChkMode: options.OnTableAndBlockRead})
	if err != nil {
		return errors.Join(err, f.Close(-1))
	}
	return t.Close(-1)
}

// caught converts a panic to an error. Badger panics on many damaged blocks.
func caught(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("a checksum is wrong (%v)", p)
		}
	}()
	return f()
}

// closeFiles closes Badger, which first writes its memtable to a table. If
// there is no space for this, the files stay as after a crash.
func (s *Store) closeFiles() error {
	need := s.wal.filled + openCost
	free, _, err := diskSpace(s.opt.Dir)
	if err == nil && free < need && s.reserve.release() {
		free, _, err = diskSpace(s.opt.Dir)
	}
	if err == nil && free < need {
		return fmt.Errorf("%w: closing needs %d MiB, but only %d are free; the next start replays the logs", ErrNoSpace, need>>20, free>>20)
	}
	return errors.Join(err, s.db.Close(), s.wal.drop())
}

// damaged returns an error that tells how to replace an unreadable database.
func damaged(dir string, err error) error {
	return fmt.Errorf("the database cannot be used: %w: move the directory %s away. "+
		"A node of a cluster then gets a snapshot; for a single node, restore a backup", err, dir)
}

// meta is the metadata of a checkpoint.
type meta struct {
	index, term uint64
	time        int64
}

// readMeta reads the metadata of a version.
func (s *Store) readMeta(version uint64) (meta, error) {
	txn := s.db.NewTransactionAt(version, false)
	defer txn.Discard()
	item, err := txn.Get(ownKey(ownMeta))
	if errors.Is(err, badger.ErrKeyNotFound) {
		return meta{}, nil
	}
	if err != nil {
		return meta{}, err
	}
	var m meta
	err = item.Value(func(b []byte) error {
		m, err = decodeMeta(b)
		return err
	})
	return m, err
}

// readSweep reads the progress of sweeps and the minute of the next list.
func (s *Store) readSweep() error {
	s.sweep.next.Store(never)
	b, err := s.Get(ownKey(ownHead))
	if err == nil {
		s.sweep.head, err = decodeHead(b)
	} else if errors.Is(err, ErrNotFound) {
		err = nil
	}
	if err != nil {
		return err
	}
	it := s.iterate(s.version, bounds{prefix: ownKey(ownExpiry), from: s.sweep.head.at.key()})
	defer it.Close()
	if !it.Valid() {
		return nil
	}
	at, err := parseListKey(it.Item().Key())
	s.sweep.next.Store(at.minute)
	return err
}

// badgerLog writes Badger's messages to the store's log.
type badgerLog struct{ log *slog.Logger }

func (l badgerLog) Errorf(f string, a ...any)   { l.log.Error("badger", "says", line(f, a)) }
func (l badgerLog) Warningf(f string, a ...any) { l.log.Warn("badger", "says", line(f, a)) }
func (l badgerLog) Infof(f string, a ...any)    { l.log.Debug("badger", "says", line(f, a)) }
func (badgerLog) Debugf(string, ...any)         {}

func line(f string, a []any) string { return strings.TrimSpace(fmt.Sprintf(f, a...)) }

// compactAfter is the number of deleted tasks from which Compact is worthwhile.
var compactAfter = int64(50_000)

// Compact merges the tables of an idle store if many tasks were deleted since
// the last call. Badger itself does this only while more data is written, so an
// idle node would not free the disk space. Compact returns immediately, and
// writes continue in the meantime. Close waits for the end.
func (s *Store) Compact() {
	if s.deleted.Load() < compactAfter || !s.compacting.CompareAndSwap(false, true) {
		return
	}
	if !s.life.enter() {
		return
	}
	s.deleted.Store(0)
	go func() {
		defer s.life.leave()
		defer s.compacting.Store(false)
		if err := s.db.Flatten(1); err != nil {
			s.log.Warn("failed to compact the database", "dir", s.opt.Dir, "error", err)
		}
	}()
}
