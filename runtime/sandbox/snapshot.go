package sandbox

import (
	"errors"
	"hash/crc32"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/durable/record"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// instanceState reads and restores the memory and the globals of an instance.
type instanceState struct {
	record.Writer
	// complete reports whether the Writer has all that the instance needs to continue, beside its stack.
	complete bool
	written  []frame.Part
	// changes is a snapshot that applies on top of the function's base snapshot. If it is set, the Writer is not needed.
	changes []byte
}

// maxRewritten limits the bytes of a log or a snapshot that are written again at each wait. A larger snapshot becomes the base
// of the following ones.
const maxRewritten = 512 << 10

// capture reads the instance at a wait, and returns its checksum. base is the function's base snapshot, or nil.
func (s *instanceState) capture(r *runner, mod api.Module, base []byte) int64 {
	s.changes = nil
	if base != nil && canSnapshot(r) {
		s.Begin(r.memory.size, globalValues(r, mod), maxRewritten)
		s.Against(base)
		s.compare(&r.image, r.memory.region.bytes[:r.memory.size])
		s.changes = s.Finish()
	}
	if s.changes == nil {
		return s.read(r, mod, frame.MaxRecord)
	}
	sum := s.read(r, mod, 0)
	s.complete = true
	return sum
}

// store puts what capture has read into a record. It returns false if that is too large.
func (s *instanceState) store(to *record.Continuation) bool {
	if s.changes != nil {
		to.Snapshot = s.changes
		return true
	}
	switch snapshot := s.Finish(); {
	case snapshot == nil:
		return false
	case len(snapshot) > maxRewritten:
		to.Base, to.Snapshot = snapshot, nil
	default:
		to.Base, to.Snapshot = nil, snapshot
	}
	return true
}

// canSnapshot reports whether memory, globals and stack are all that the instance needs to continue.
func canSnapshot(r *runner) bool {
	exchangesFiles := r.attempt.Shares || r.attempt.Files
	return r.script || r.resumes && r.image.reusable(nil) && r.descriptors.pristine() && !exchangesFiles
}

func globalValues(r *runner, mod api.Module) (values []uint64) {
	for _, g := range r.image.globalsOf(mod) {
		values = append(values, g.Get())
	}
	return values
}

var zeroPage [record.PageSize]byte

// read begins a snapshot of up to limit bytes, and returns a checksum of the instance.
func (s *instanceState) read(r *runner, mod api.Module, limit int) int64 {
	memory := r.memory.region.bytes[:r.memory.size]
	s.Begin(r.memory.size, globalValues(r, mod), limit)
	s.complete = r.script
	if r.script {
		s.compare(&r.image, memory)
		return int64(s.Sum())
	}
	// Another sandbox may have no image of this module, so the checksum cannot depend on one.
	sum := crc32.Update(s.Sum(), crc32.IEEETable, memory)
	s.complete = limit > 0 && canSnapshot(r)
	if s.complete {
		s.compare(&r.image, memory)
	}
	return int64(sum)
}

// compare adds the pages that can differ from the image.
func (s *instanceState) compare(m *image, memory []byte) {
	s.written = append(m.pages.written(memory[:m.size], s.written[:0]), frame.Part{Start: m.size, End: int64(len(memory))})
	for _, part := range s.written {
		for at := part.Start; at < part.End; at += record.PageSize {
			clean := &zeroPage
			if b := m.pages.initial(at); b != nil {
				clean = (*[record.PageSize]byte)(b)
			}
			s.Page(at, (*[record.PageSize]byte)(memory[at:]), clean)
		}
	}
}

// restore applies the snapshots of a record to an instance that has only been initialized.
func (*instanceState) restore(r *runner, mod api.Module, from *record.Continuation) error {
	return from.Restore(func(size uint64, values []uint64) ([]byte, error) {
		const wasmPage = 64 << 10
		globals := r.image.globalsOf(mod)
		if len(values) != len(globals) || size < uint64(r.memory.size) {
			return nil, record.ErrDamaged
		}
		for i, g := range globals {
			g.Set(values[i])
		}
		if _, ok := mod.Memory().Grow(uint32((size - uint64(r.memory.size)) / wasmPage)); !ok {
			return nil, errors.New("the memory of the durable function does not fit")
		}
		return r.memory.region.bytes[:r.memory.size], nil
	})
}
