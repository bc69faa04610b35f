package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/internal/durable"
)

// walSuffix is the suffix of Badger's memtable logs. Their names are numbers.
const walSuffix = ".mem"

// walFiles ensures that Badger never runs out of disk space in a memtable log.
// Badger writes these logs through a memory map of a sparse file. On a full
// disk this does not return an error but raises SIGBUS, which kills the
// process. So the disk space for each commit is allocated in advance, in the
// active log. If Badger may start the next log, space is allocated there, too.
// Badger finds this file empty and uses it.
type walFiles struct {
	dir      string
	memTable int64
	step     int64 // number of bytes that are allocated ahead
	active   int   // number of the active log
	// have is the number of allocated bytes in the active log, ahead that in
	// the next log. ahead is 0 while the next log is not prepared.
	have, ahead int64
	// written and filled are upper bounds for the content of the active log and
	// its memtable.
	written, filled int64
}

// newWalFiles reads the state of a database that Badger has just opened.
func newWalFiles(dir string, memTable int64) (*walFiles, error) {
	w := &walFiles{dir: dir, memTable: memTable, step: memTable / 4}
	found, err := filepath.Glob(filepath.Join(dir, "*"+walSuffix))
	if err != nil {
		return nil, err
	}
	for _, f := range found {
		n, err := strconv.Atoi(strings.TrimSuffix(filepath.Base(f), walSuffix))
		if err != nil {
			return nil, fmt.Errorf("%s is not a Badger file: %w", f, err)
		}
		w.active = max(w.active, n)
	}
	return w, nil
}

func (w *walFiles) path(n int) string {
	return filepath.Join(w.dir, fmt.Sprintf("%05d%s", n, walSuffix))
}

// Upper bounds for Badger's overhead per entry in a log and, on average, in a
// memtable.
const (
	walCost      = 40
	memtableCost = 64
)

// sizes returns upper bounds for the size of changes in a log and in a
// memtable.
func sizes(ops []mutation) (wal, mem int64) {
	for i := range ops {
		n := int64(len(ops[i].key) + len(ops[i].value))
		wal += n + walCost
		mem += n + memtableCost
	}
	return wal + 4096, mem
}

// mayRotate reports whether the next commit may make Badger start a new log.
func (w *walFiles) mayRotate() bool { return w.filled >= w.memTable }

// prepare allocates the disk space that a commit of this size may need.
func (w *walFiles) prepare(bytes int64) error {
	if need := w.written + bytes; need > w.have {
		if err := allocate(w.path(w.active), os.O_RDWR, need+w.step); err != nil {
			return err
		}
		w.have = need + w.step
	}
	if w.mayRotate() && bytes > w.ahead {
		next := w.path(w.active + 1)
		if err := allocate(next, os.O_RDWR|os.O_CREATE, bytes+w.step); err != nil {
			return errors.Join(err, os.Remove(next))
		}
		w.ahead = bytes + w.step
	}
	return nil
}

// committed records the size of a commit. If Badger has switched to the next
// log, the folder is synced to make the file's name durable.
func (w *walFiles) committed(wal, mem int64) error {
	st, err := os.Stat(w.path(w.active + 1))
	switch {
	case errors.Is(err, fs.ErrNotExist) && w.ahead == 0, err == nil && st.Size() == 0:
		w.written += wal
		w.filled += mem
		return nil
	case err != nil:
		return err
	}
	w.active++
	w.have, w.ahead = w.ahead, 0
	w.written, w.filled = wal, mem
	return durable.SyncFolder(w.dir)
}

// drop deletes the prepared log when the database closes.
func (w *walFiles) drop() error {
	if w.ahead == 0 {
		return nil
	}
	return os.Remove(w.path(w.active + 1))
}

// dropEmptyLogs deletes empty memtable logs. They were prepared for a rotation
// that did not happen, or a crash left them. Badger would refuse them.
func dropEmptyLogs(dir string) error {
	found, err := filepath.Glob(filepath.Join(dir, "*"+walSuffix))
	if err != nil {
		return err
	}
	for _, f := range found {
		st, err := os.Stat(f)
		if err != nil {
			return err
		}
		if st.Size() == 0 {
			if err := os.Remove(f); err != nil {
				return err
			}
		}
	}
	return nil
}

// replayBytes returns the size of the tables that opening a database may write.
func replayBytes(dir string) (n int64, err error) {
	found, err := filepath.Glob(filepath.Join(dir, "*"+walSuffix))
	for _, f := range found {
		b, err := allocatedBytes(f)
		if err != nil {
			return 0, err
		}
		n += b
	}
	return n, err
}
