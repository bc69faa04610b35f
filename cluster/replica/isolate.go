package replica

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/internal/durable"
)

// IsolatedEntry is a log entry that made the state machine panic. It is saved
// to a file for a bug report.
type IsolatedEntry struct {
	Index     uint64          `json:"index"`
	Term      uint64          `json:"term"`
	Found     time.Time       `json:"found"`
	Program   string          `json:"program"` // version of the program that panicked
	Isolation state.Isolation `json:"isolation"`
	Panics    []Panic         `json:"panics"`
	Entry     []byte          `json:"entry"` // base64 in the file

	File string `json:"-"` // full path; empty if it could not be written
}

// Panic is a panic of the state machine.
type Panic struct {
	Text  string `json:"text"`
	Stack string `json:"stack"`
	err   error  // the panic's value if it was an error
}

// newPanic returns a Panic for a value that recover has returned.
func newPanic(value any) *Panic {
	p := &Panic{Text: fmt.Sprint(value), Stack: string(debug.Stack())}
	p.err, _ = value.(error)
	return p
}

// maxIsolatedFiles is the limit of files. The oldest one is deleted.
const maxIsolatedFiles = 100

// isolatedEntries holds the entries that made this server panic. When a restart
// applies one of them again, it leaves out the same part immediately.
type isolatedEntries struct {
	dir string // empty: in memory only

	mu   sync.Mutex
	list []*IsolatedEntry // ordered by index
	// followed holds what other servers skip of entries that another program wrote.
	followed map[uint64]state.Isolation
	foreign  map[uint64]bool // the terms of these entries
}

func openIsolated(dir string) (*isolatedEntries, error) {
	x := &isolatedEntries{dir: dir, followed: map[uint64]state.Isolation{}, foreign: map[uint64]bool{}}
	if dir == "" {
		return x, nil
	}
	files, err := filepath.Glob(filepath.Join(dir, "entry-*.json"))
	if err != nil {
		return nil, err
	}
	for _, name := range files {
		b, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read isolated entry: %w", err)
		}
		e := &IsolatedEntry{File: name}
		if err := json.Unmarshal(b, e); err != nil {
			return nil, fmt.Errorf("read isolated entry %s: %w: move the file away", name, err)
		}
		x.list = append(x.list, e)
	}
	slices.SortFunc(x.list, func(a, b *IsolatedEntry) int { return cmp.Compare(a.Index, b.Index) })
	return x, nil
}

// of returns the part of an entry to leave out, or nil.
func (x *isolatedEntries) of(index uint64, entry []byte) *state.Isolation {
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, ok := x.followed[index]; ok {
		return new(x.followed[index])
	}
	for _, e := range x.list {
		if e.Index == index && bytes.Equal(e.Entry, entry) {
			return &e.Isolation
		}
	}
	return nil
}

// widen extends the isolated part of an entry with blame, and calls note to
// record the reason. It returns false if there is nothing to add.
func (x *isolatedEntries) widen(l logEntry, blame func(*state.Isolation) bool, note func(*IsolatedEntry)) (*IsolatedEntry, bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	i := slices.IndexFunc(x.list, func(e *IsolatedEntry) bool { return e.Index == l.index && bytes.Equal(e.Entry, l.data) })
	if i < 0 {
		i = sort.Search(len(x.list), func(i int) bool { return x.list[i].Index > l.index })
		x.list = slices.Insert(x.list, i, &IsolatedEntry{Index: l.index, Term: l.term, Found: time.Now().UTC(), Entry: bytes.Clone(l.data)})
	}
	e := x.list[i]
	if !blame(&e.Isolation) {
		return nil, false
	}
	note(e)
	return e, true
}

// save durably writes the file of an entry.
func (x *isolatedEntries) save(e *IsolatedEntry) error {
	if x.dir == "" {
		return nil
	}
	b, err := json.MarshalIndent(e, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(x.dir, 0o700); err != nil {
		return err
	}
	name := filepath.Join(x.dir, fmt.Sprintf("entry-%020d.json", e.Index))
	if err := durable.WriteFile(name, append(b, '\n')); err != nil {
		return err
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	e.File = name
	return nil
}

// trim deletes the oldest entries if there are too many. Those after the newest
// checkpoint stay, because each rebuild applies them again.
func (x *isolatedEntries) trim(checkpoint uint64) (err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for len(x.list) > maxIsolatedFiles && x.list[0].Index <= checkpoint {
		if file := x.list[0].File; file != "" {
			err = errors.Join(err, os.Remove(file))
		}
		x.list = slices.Delete(x.list, 0, 1)
	}
	return err
}

// Isolated returns the entries that made this server panic, oldest first.
func (r *Replica) Isolated() []IsolatedEntry {
	r.isolated.mu.Lock()
	defer r.isolated.mu.Unlock()
	list := make([]IsolatedEntry, len(r.isolated.list))
	for i, e := range r.isolated.list {
		list[i] = *e
	}
	return list
}

// Skips implements cluster.StateMachine.
func (r *Replica) Skips(from uint64) json.RawMessage {
	x, skips := r.isolated, map[uint64]state.Isolation{}
	for _, e := range r.Isolated() { // the machine lacks those after its checkpoint if it has just started
		skips[e.Index] = e.Isolation
	}
	x.mu.Lock()
	maps.Copy(skips, x.followed)
	x.mu.Unlock()
	for _, e := range r.Machine().Isolated() {
		skips[e.Index] = e.Isolation
	}
	maps.DeleteFunc(skips, func(index uint64, _ state.Isolation) bool { return index < from })
	b, _ := json.Marshal(skips) // cannot fail
	return b
}

// Follow implements cluster.StateMachine.
func (r *Replica) Follow(term uint64, skips ...json.RawMessage) (err error) {
	x, stored := r.isolated, r.DurableIndex()
	x.mu.Lock()
	defer x.mu.Unlock()
	x.foreign[term] = true
	maps.DeleteFunc(x.followed, func(index uint64, _ state.Isolation) bool { return index <= stored })
	for _, b := range skips {
		if len(b) > 0 && string(b) != "null" {
			err = errors.Join(err, json.Unmarshal(b, &x.followed))
		}
	}
	return err
}
