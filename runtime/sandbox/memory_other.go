//go:build !linux

package sandbox

// region is a simple implementation for development on systems other than
// Linux.
type region struct {
	bytes, files []byte // as on Linux
	guarded      bool
	images       []*storedImage
}

// mapImages copies images to the memory.
func (r *region) mapImages(images ...*storedImage) error {
	clear(r.bytes)
	r.images = images
	r.clear(0)
	return nil
}

func (r *region) reserve(size int64) error {
	if size > int64(len(r.bytes)) {
		r.bytes = make([]byte, size)
		r.files = r.bytes
	}
	return nil
}

func zeroPages(part []byte) { clear(part) }

func (r *region) clear(used int64) {
	clear(r.bytes[:used])
	for _, m := range r.images {
		for _, p := range m.Parts {
			r.restore(p.Start, p.End)
		}
	}
}
