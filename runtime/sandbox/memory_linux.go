package sandbox

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// region is the address space of a linear memory. The kernel allocates its
// pages when they are first used.
type region struct {
	bytes []byte
	// files has the blocks of files. It is the same as bytes, unless that is guarded.
	files   []byte
	guarded bool  // see guard
	exposed int64 // number of accessible bytes, if it is guarded
	// images contains the images that the memory starts with. Later ones cover
	// earlier ones.
	images []*storedImage
}

// mapImages makes the memory a private mapping of images. A guest that writes to it
// does not change their files. Other parts of the memory keep their content if the
// base image remains.
func (r *region) mapImages(images ...*storedImage) error {
	changed := changedParts(r.images, images)
	// A new mapping is accessible, so those beyond the memory's end must be protected again.
	defer r.expose(r.exposed)
	end := r.exposed
	for _, p := range changed {
		end = max(end, p.End)
	}
	r.expose(end)
	r.images = images
	_ = unix.Madvise(r.bytes, unix.MADV_NOHUGEPAGE) // also for the zeros between the parts, see type faults
	for _, p := range changed {
		for from := p.Start; from < p.End; {
			file, flags := -1, unix.MAP_PRIVATE|unix.MAP_ANON
			s, at, n := r.source(from, p.End)
			if s != nil {
				file, flags = s.file, unix.MAP_PRIVATE
			}
			part := r.bytes[from : from+n]
			if err := remap(part, file, at, flags); err != nil {
				return fmt.Errorf("map an image: %w", err)
			}
			_ = unix.Madvise(part, unix.MADV_NOHUGEPAGE) // see type faults; older kernels have no huge pages
			from += n
		}
	}
	return nil
}

func remap(memory []byte, file int, at int64, flags int) error {
	_, err := unix.MmapPtr(file, at, unsafe.Pointer(unsafe.SliceData(memory)), uintptr(len(memory)),
		unix.PROT_READ|unix.PROT_WRITE, flags|unix.MAP_FIXED|unix.MAP_NORESERVE)
	return err
}

// keepResident is the number of bytes of a region that are cleared by writing
// zeros, so that their pages stay allocated. For 128 KiB, writing takes 3 µs,
// and allocating the pages again takes 100 µs. The rest is returned to the
// kernel.
const keepResident = 256 << 10

func (r *region) reserve(size int64) error {
	if size <= int64(len(r.bytes)) {
		return nil
	}
	if r.images != nil {
		return fmt.Errorf("reserve %d bytes of memory: the limit is too high", size)
	}
	b, err := unix.Mmap(-1, 0, int(size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
	if err != nil {
		return fmt.Errorf("reserve %d bytes of memory: %w", size, err)
	}
	if r.files != nil {
		_ = unix.Munmap(r.files) // if this fails, the memory stays mapped until the process ends
	}
	r.files = b
	if r.guarded {
		r.bytes = r.bytes[:size]
	} else {
		r.bytes = b
	}
	return nil
}

// zeroPages clears a part of a region, which must consist of whole pages.
func zeroPages(part []byte) {
	if len(part) <= keepResident || unix.Madvise(part, unix.MADV_DONTNEED) != nil {
		clear(part)
	}
}

// clear brings the memory back to its images, or makes it zero if it has none.
func (r *region) clear(used int64) {
	if r.images != nil {
		if err := unix.Madvise(r.bytes[:used], unix.MADV_DONTNEED); err != nil && used > 0 {
			panic(err) // the next attempt would see the memory; the parent starts another process
		}
		return
	}
	clear(r.bytes[:min(used, keepResident)])
	if used > keepResident && unix.Madvise(r.bytes[keepResident:used], unix.MADV_DONTNEED) != nil {
		clear(r.bytes[keepResident:used])
	}
}
