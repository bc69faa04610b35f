// Package journal stores every committed transition as an event, in segment
// files on each node. Clients that follow the events can resume after the last
// event that they have seen.
//
// The journal is only a copy: the Raft log and the store hold the state. It
// keeps 24 hours or 256 MiB of events, and clients that ask for older ones must
// start over. Entries that are applied again after a restart are not stored
// twice. A power failure can lose events that are in the store but not yet in
// the journal. Clients then also have to start over.
package journal

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/internal/codec"
)

// Options configures a journal. Zero values select the defaults.
type Options struct {
	Dir     string
	Segment int64 // size of a file in bytes; default 8 MiB
	Keep    int64 // limit of all files together in bytes; default 256 MiB
	Age     int64 // age limit in nanoseconds of the machine's time; default 24 h
	Logger  *slog.Logger
}

// ErrGone reports that events after the given id are missing. The client must
// read the state again and follow from now on.
var ErrGone = errors.New("events after this id are no longer stored")

// Journal stores the events of one node.
type Journal struct {
	opt Options

	// Only the writer uses the following fields. Append runs in the applying
	// goroutine.
	in   chan batch
	done chan struct{}
	file *os.File
	buf  []byte

	mu       sync.Mutex
	segments []*segment // oldest first
	last     uint64     // index of the newest written batch
	seen     uint64     // index of the newest entry passed to Append
	queued   uint64     // index of the newest batch that is queued or written
	floor    ID         // events up to this id may be missing
	changed  chan struct{}
	pending  int // number of batches that are not written yet
	idle     sync.Cond
	closed   bool // accepts no more events
	failed   error
}

// lastOf is higher than the number of any event in an entry.
const lastOf = 1<<32 - 1

// pendingBatches is the limit of batches that wait for the disk. Append blocks
// when it is reached.
const pendingBatches = 4096

// Open opens or creates a journal. applied is the index of the node's store.
// Entries up to it will not be applied again.
func Open(opt Options, applied uint64) (*Journal, error) {
	opt.Segment = cmp.Or(opt.Segment, 8<<20)
	opt.Keep = cmp.Or(opt.Keep, 256<<20)
	opt.Age = cmp.Or(opt.Age, 24*3600e9)
	j := &Journal{opt: opt, in: make(chan batch, pendingBatches), done: make(chan struct{}), changed: make(chan struct{})}
	j.idle.L = &j.mu
	if err := j.load(); err != nil {
		return nil, fmt.Errorf("open the journal of events: %w", err)
	}
	j.begin(applied)
	go j.write()
	if applied == 0 && len(j.segments) == 0 { // record that a new node misses no events
		j.pending++
		j.in <- batch{}
	}
	return j, nil
}

// begin finds out which events may be missing, because the store is newer than
// the journal.
func (j *Journal) begin(applied uint64) {
	j.seen = max(applied, j.last)
	j.queued = j.last
	if len(j.segments) == 0 || j.last < applied {
		j.forget(max(applied, j.last))
		return
	}
	if first := j.segments[0].first; first > 0 {
		j.floor = ID{Index: first - 1, N: lastOf}
	}
}

func (j *Journal) load() error {
	if err := os.MkdirAll(j.opt.Dir, 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(j.opt.Dir)
	if err != nil {
		return err
	}
	var names []string // sorted by name, and so by index
	for _, e := range entries {
		if isSegment(e.Name()) {
			names = append(names, filepath.Join(j.opt.Dir, e.Name()))
		}
	}
	for i, name := range names {
		open := headOf
		if i == len(names)-1 {
			open = openSegment
		}
		s, err := open(name)
		if err != nil {
			return err
		}
		if s.size == 0 {
			if err := os.Remove(s.path); err != nil {
				return err
			}
			continue
		}
		if n := len(j.segments); n > 0 {
			j.segments[n-1].last = s.first - 1
		}
		j.segments = append(j.segments, s)
		j.last = s.last
	}
	return nil
}

// Append stores the transitions of an entry, in log order. It blocks only if
// the disk is far behind. After Close it does nothing, and the next Open
// detects the missing events from the store's index.
func (j *Journal) Append(index uint64, now int64, moves []entry.Transition) {
	j.mu.Lock()
	if index <= j.seen || j.closed {
		j.mu.Unlock()
		return
	}
	j.seen = index
	if len(moves) == 0 {
		j.mu.Unlock()
		return
	}
	j.pending++
	j.queued = index
	j.mu.Unlock()
	j.in <- batch{index, now, moves}
}

// Checkpoint returns once the files cover every entry so far, including entries
// without transitions. The store calls it before it makes an index durable. So
// the journal is never behind the store after a crash.
func (j *Journal) Checkpoint() {
	j.mu.Lock()
	mark := j.queued < j.seen && !j.closed
	if mark {
		j.pending++
		j.queued = j.seen
	}
	index := j.seen
	j.mu.Unlock()
	if mark {
		j.in <- batch{Index: index}
	}
	j.Flush()
}

// Restart deletes all events, because another node's state at index has
// replaced this node's. Like Append, only the applying goroutine may call it.
func (j *Journal) Restart(index uint64) {
	j.Flush()
	j.mu.Lock()
	defer j.mu.Unlock()
	j.seen = max(j.seen, index)
	j.queued = max(j.queued, j.seen)
	j.forget(index)
	j.wake()
}

// forget deletes the events before a gap. After a restart nothing else would
// inform readers about the gap. The caller holds j.mu, and no batches are queued.
func (j *Journal) forget(index uint64) {
	j.floor = ID{}
	if index > 0 { // otherwise the node is new and nothing is missing
		j.floor = ID{Index: index, N: lastOf}
	}
	for len(j.segments) > 0 {
		if err := os.Remove(j.segments[0].path); err != nil {
			j.opt.Logger.Warn("deleted events before a gap", "err", err)
			break
		}
		j.segments = slices.Delete(j.segments, 0, 1)
	}
	if j.file != nil { // new events go to a new file
		_ = j.file.Close()
		j.file = nil
	}
}

// Flush returns once all appended events are in the files.
func (j *Journal) Flush() {
	j.mu.Lock()
	defer j.mu.Unlock()
	for j.pending > 0 && j.failed == nil {
		j.idle.Wait()
	}
}

// Close writes the remaining events. The store may still be writing a
// checkpoint at the same time.
func (j *Journal) Close() error {
	j.mu.Lock()
	if j.closed {
		j.mu.Unlock()
		return nil
	}
	j.closed = true
	for j.pending > 0 { // callers that are about to send have already counted themselves
		j.idle.Wait()
	}
	j.mu.Unlock()
	close(j.in)
	<-j.done
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.file != nil {
		return errors.Join(j.failed, j.file.Close())
	}
	return j.failed
}

// write writes the queued batches to the files until Close.
func (j *Journal) write() {
	defer close(j.done)
	for b := range j.in {
		list := append([]batch(nil), b)
		for len(list) < 256 && len(j.in) > 0 {
			list = append(list, <-j.in)
		}
		err := j.put(list)
		if err != nil {
			j.opt.Logger.Error("failed to write the event journal; followers miss events until this works again", "err", err)
		}
		j.mu.Lock()
		j.pending -= len(list)
		if err != nil {
			j.floor = ID{Index: list[len(list)-1].Index, N: lastOf}
		}
		j.idle.Broadcast()
		j.wake()
		j.mu.Unlock()
	}
}

// wake wakes the followers. The caller holds j.mu.
func (j *Journal) wake() {
	close(j.changed)
	j.changed = make(chan struct{})
}

// put writes batches to the newest segment, or to a new one if that is full.
func (j *Journal) put(list []batch) error {
	s, err := j.current(&list[0])
	if err != nil {
		return err
	}
	j.buf = j.buf[:0]
	var raw []byte
	for i := range list {
		raw = codec.Append(raw[:0], &list[i])
		j.buf = appendFramed(j.buf, raw)
	}
	if _, err := j.file.WriteAt(j.buf, s.size); err != nil {
		return err
	}
	if cap(j.buf) > 4<<20 {
		j.buf = nil
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	s.size += int64(len(j.buf))
	s.last = list[len(list)-1].Index
	j.last = s.last
	return nil
}

// current returns the segment to write to.
func (j *Journal) current(b *batch) (*segment, error) {
	j.mu.Lock()
	n := len(j.segments)
	if n > 0 && j.file != nil && j.segments[n-1].size < j.opt.Segment {
		defer j.mu.Unlock()
		return j.segments[n-1], nil
	}
	j.mu.Unlock()
	f, err := os.OpenFile(segmentPath(j.opt.Dir, b.Index), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	if j.file != nil {
		_ = j.file.Close()
	}
	j.file = f
	s := &segment{path: f.Name(), first: b.Index, last: b.Index, begun: b.Time}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.segments = append(j.segments, s)
	return s, j.retire(b.Time)
}

// retire deletes the oldest segments if the age or size limit is exceeded. The
// caller holds j.mu.
func (j *Journal) retire(now int64) error {
	var sum int64
	for _, s := range j.segments {
		sum += s.size
	}
	var faults error
	for len(j.segments) > 1 && (sum > j.opt.Keep || j.segments[1].begun < now-j.opt.Age) {
		old := j.segments[0]
		sum -= old.size
		j.segments = slices.Delete(j.segments, 0, 1)
		if floor := (ID{Index: old.last, N: lastOf}); floor.after(j.floor) {
			j.floor = floor
		}
		faults = errors.Join(faults, os.Remove(old.path))
	}
	return faults
}

// Newest returns the id after which a follower receives only new events.
func (j *Journal) Newest() ID {
	j.Flush()
	j.mu.Lock()
	defer j.mu.Unlock()
	return ID{Index: j.seen, N: lastOf}
}

// Follow calls fn for every event after an id, in order, and then for new
// events. It returns when ctx ends or fn fails. It returns ErrGone if events
// after the id are missing. Whenever there are no more events for now, it calls
// idle, which may be nil.
func (j *Journal) Follow(ctx context.Context, after ID, fn func(*Event) error, idle func() error) error {
	r := reader{j: j, after: after}
	for {
		more, changed, err := r.step(fn)
		if err != nil {
			return err
		}
		if more {
			continue
		}
		if idle != nil {
			if err := idle(); err != nil {
				return err
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
