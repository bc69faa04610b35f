package module

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/runtime/wasm"
)

// maxGap is the most zeros that joinData puts between two segments. The engine needs about as many bytes for the
// segment that they replace, so joining cannot make a module much more expensive.
const maxGap = 128

// joinData joins data segments that are close together. Go leaves out each run of zeros, so even a small program has tens of
// thousands, and the engine evaluates each one's offset for every instance.
//
// The initial memory stays the same. So nothing changes if the order of the segments matters because they overlap, if the
// code can refer to them by number, or if imports decide where they are or what is between them.
func joinData(m *wasm.Module) {
	if m.DataCount || m.Imported(wasm.KindMemory) > 0 || m.Imported(wasm.KindGlobal) > 0 {
		return
	}
	type segment struct {
		*wasm.Data
		start int
	}
	segments := make([]segment, len(m.Data))
	for i := range m.Data {
		start, active := segmentStart(m.Data[i].Offset)
		if !active {
			return
		}
		segments[i] = segment{&m.Data[i], start}
	}
	slices.SortStableFunc(segments, func(a, b segment) int { return cmp.Compare(a.start, b.start) })

	var joined []wasm.Data
	end := 0
	for _, s := range segments {
		switch gap := s.start - end; {
		case gap < 0:
			return
		case gap > maxGap || joined == nil:
			joined = append(joined, wasm.Data{Offset: s.Offset, Bytes: slices.Clip(s.Bytes)}) // appending must not change the input
		default:
			last := &joined[len(joined)-1]
			last.Bytes = append(last.Bytes, make([]byte, gap)...)
			last.Bytes = append(last.Bytes, s.Bytes...)
		}
		end = s.start + len(s.Bytes)
	}
	m.Data = joined
}
