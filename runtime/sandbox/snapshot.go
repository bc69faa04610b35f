package sandbox

import (
	"errors"
	"hash/crc32"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/record"
)

// instanceState reads and restores the memory and the globals of an instance.
type instanceState struct {
	record.Writer
	// complete reports whether the Writer has all that the instance needs to continue, beside its stack.
	complete bool
	written  []frame.Part
}

var zeroPage [record.PageSize]byte

// read begins a snapshot of up to limit bytes, and returns a checksum of the instance.
func (s *instanceState) read(r *runner, mod api.Module, limit int) int64 {
	var globals []uint64
	for _, g := range r.image.globalsOf(mod) {
		globals = append(globals, g.Get())
	}
	memory := r.memory.region.bytes[:r.memory.size]
	s.Begin(r.memory.size, globals, limit)
	s.complete = r.script
	if r.script {
		s.compare(&r.image, memory)
		return int64(s.Sum())
	}
	// Another sandbox may have no image of this module, so the checksum cannot depend on one.
	sum := crc32.Update(s.Sum(), crc32.IEEETable, memory)
	s.complete = limit > 0 && r.resumes && r.image.reusable(nil) && !r.files.dirty && !r.attempt.Shares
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

// restore applies a snapshot to an instance that has only been initialized.
func (*instanceState) restore(r *runner, mod api.Module, snapshot []byte) error {
	return record.Restore(snapshot, func(size uint64, values []uint64) ([]byte, error) {
		const wasmPage = 64 << 10
		globals := r.image.globalsOf(mod)
		if len(values) != len(globals) || size < uint64(r.memory.size) {
			return nil, record.ErrDamaged
		}
		for i, g := range globals {
			g.Set(values[i])
		}
		if _, ok := mod.Memory().Grow(uint32((size - uint64(r.memory.size)) / wasmPage)); !ok {
			return nil, errors.New("the memory of the waiting function does not fit")
		}
		return r.memory.region.bytes[:r.memory.size], nil
	})
}
