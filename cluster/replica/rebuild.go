package replica

import (
	"errors"
	"fmt"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
)

// ReadLog returns the commands of a log entry, or nil for one of Raft's own
// entries.
type ReadLog func(index uint64) (entry []byte, term uint64, err error)

// UseLog implements cluster.StateMachine.
func (r *Replica) UseLog(read func(index uint64) (entry []byte, term uint64, err error)) {
	r.log = read
}

// applyEntry applies an entry to the machine and the store. If the machine
// panics, it is rebuilt from the newest checkpoint and the log, and the entry
// is tried again. If it panics again, the responsible part of the entry is
// isolated. applyEntry itself panics if the server must stop.
func (r *Replica) applyEntry(g *generation, index, term uint64, entry []byte) (out state.Applied, rewritten bool) {
	r.gate.close()
	defer r.gate.open()
	g.store.Begin()
	fault := writeFault(g)
	if fault == nil {
		out, fault = r.try(g, index, entry)
	}
	if fault != nil && fault.isVersion() {
		g.store.Abort()
		panic(fault.err)
	}
	if fault != nil {
		var err error
		if out, rewritten, err = r.rebuild(g, index, term, entry, fault); err != nil {
			g.store.Abort()
			panic(fmt.Errorf("apply log entry %d of term %d: %w", index, term, err))
		}
	}
	if rewritten {
		r.checksums.restart(index, g.machine.Checksum())
		r.dates.missed()
	} else {
		r.checksums.add(index, g.machine.Checksum())
		r.dates.applied(out.Effects.Transitions) // before a reader can miss an ended run in memory
	}
	g.store.Publish(index, term, g.machine.Now())
	return out, rewritten
}

// writeFault returns a panic that happened while the machine's records were
// written, or nil.
func writeFault(g *generation) *Panic {
	if err := g.store.WriteChangesFailed(); err != nil {
		return &Panic{Text: err.Error(), err: err}
	}
	return nil
}

func (r *Replica) try(g *generation, index uint64, entry []byte) (out state.Applied, fault *Panic) {
	defer func() {
		if p := recover(); p != nil {
			fault = newPanic(p)
		}
	}()
	return g.machine.ApplyWithout(index, entry, r.isolated.of(index, entry)), nil
}

// rebuild rebuilds the state up to and including an entry. rewritten reports
// that an earlier entry was isolated whose effects the observers had already
// seen.
func (r *Replica) rebuild(g *generation, index, term uint64, entry []byte, first *Panic) (out state.Applied, rewritten bool, err error) {
	r.panics.Add(1)
	r.opt.Logger.Error("the state machine panicked, rebuilding it from the newest checkpoint", "index", index, "panic", first.Text, "stack", first.Stack)
	if r.log == nil {
		return out, false, fmt.Errorf("%s\n%s", first.Text, first.Stack)
	}
	if err := r.isolated.trim(g.store.DurableIndex()); err != nil {
		r.opt.Logger.Warn("failed to delete the file of an isolated log entry", "err", err)
	}
	b := g.machine.Rebuild()
	defer b.End()
	for {
		at, fault, err := r.replay(g, b, logEntry{index, term, entry}, &out)
		switch {
		case err != nil:
			return out, rewritten, err
		case fault == nil:
			r.opt.Logger.Info("rebuilt the state machine", "index", index)
			return out, rewritten, nil
		case fault.isVersion():
			return out, rewritten, fault.err
		}
		if err := r.isolate(b, at, fault); err != nil {
			return out, rewritten, err
		}
		rewritten = rewritten || at.index < index
	}
}

// isolate extends the isolated part of an entry.
func (r *Replica) isolate(b state.Rebuild, at logEntry, fault *Panic) error {
	if r.isolated.foreign[at.term] { // only this goroutine changes it
		return fmt.Errorf("log entry %d makes this windrowd panic, but another version wrote it and does not skip it: "+
			"start this server with that version. Please report this: %s\n%s", at.index, fault.Text, fault.Stack)
	}
	e, ok := r.isolated.widen(at, b.Blame, func(e *IsolatedEntry) {
		e.Program, e.Panics = r.opt.Program, append(e.Panics, *fault)
	})
	if !ok {
		return fmt.Errorf("the state machine still panics without the entry: %s\n%s", fault.Text, fault.Stack)
	}
	if err := r.isolated.save(e); err != nil { // a restart detects the panic again
		r.opt.Logger.Warn("failed to save an isolated log entry", "index", at.index, "err", err)
	}
	r.opt.Logger.Error("isolated a log entry: the part that panics is skipped. Please report this with the file",
		"index", at.index, "file", e.File, "panic", fault.Text)
	return nil
}

type logEntry struct {
	index, term uint64
	data        []byte
}

// replay loads the newest checkpoint and applies the log up to and including
// last. If an entry panics, it returns this entry.
func (r *Replica) replay(g *generation, b state.Rebuild, last logEntry, out *state.Applied) (at logEntry, fault *Panic, err error) {
	from, err := g.store.Rewind()
	if err != nil {
		return at, nil, err
	}
	scan := func(prefix []byte, fn func(key, value []byte) error) error { return g.store.Load([][]byte{prefix}, fn) }
	if err := b.Load(scan); err != nil {
		return at, nil, fmt.Errorf("load the state machine: %w", err)
	}
	for i := from + 1; i <= last.index; i++ {
		at = last
		if i < last.index {
			at.index = i
			if at.data, at.term, err = r.log(i); err != nil {
				return at, nil, fmt.Errorf("read log entry %d: %w", i, err)
			}
		}
		if at.data == nil {
			continue
		}
		*out, fault = r.reapply(b, at)
		if fault != nil {
			return at, fault, nil
		}
	}
	return at, nil, nil
}

// reapply applies an entry during a rebuild. It writes the machine's records
// immediately, so that a panic while writing is attributed to the right entry.
func (r *Replica) reapply(b state.Rebuild, e logEntry) (out state.Applied, fault *Panic) {
	defer func() {
		if p := recover(); p != nil {
			fault = newPanic(p)
		}
	}()
	out = b.Apply(e.index, e.data, r.isolated.of(e.index, e.data))
	b.WriteChanges()
	return out, nil
}

// Panics returns how many times the state machine has panicked since the start.
func (r *Replica) Panics() uint64 { return r.panics.Load() }

// isVersion reports whether the entry belongs to a version that this program does not support.
// The server must then stop instead of isolating it.
func (p *Panic) isVersion() bool {
	return errors.Is(p.err, command.ErrNewer)
}

// recentChecksums is the number of newest entries whose checksums are stored.
// It is enough for servers that are a second behind each other.
const recentChecksums = 4096

// checksums holds the checksums after the newest entries.
type checksums struct {
	mu   sync.Mutex
	ring [recentChecksums]struct{ index, sum uint64 }
	next int
}

func (c *checksums) add(index, sum uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ring[c.next].index, c.ring[c.next].sum = index, sum
	c.next = (c.next + 1) % len(c.ring)
}

// restart deletes all checksums and adds the current one.
func (c *checksums) restart(index, sum uint64) {
	c.mu.Lock()
	clear(c.ring[:])
	c.mu.Unlock()
	c.add(index, sum)
}

// Checksum implements cluster.StateMachine.
func (r *Replica) Checksum(index uint64) uint64 {
	c := &r.checksums
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.ring { // newest first
		if x := &c.ring[(c.next-1-i+2*len(c.ring))%len(c.ring)]; x.index == index {
			return x.sum
		}
	}
	return 0
}
