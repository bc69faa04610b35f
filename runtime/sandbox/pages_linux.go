package sandbox

import (
	"bytes"
	"fmt"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// pages stores the image of a linear memory in a file without a name. The
// memory is a private mapping of that file, so the kernel knows which pages the
// guest has written: they no longer belong to the file.
type pages struct {
	file    int
	pagemap int    // descriptor of /proc/self/pagemap, or -1
	clean   []byte // shared mapping of the file
	used    int    // bytes of the file that an image has used
	kept    int    // number of written pages that are still allocated after the last reset
	found   []pageRange
	// stored is the memory if it starts with images from the parent. The file is
	// then not used.
	stored *region
	faults faults
}

// A reset copies written pages back, and keeps them allocated unless there are too many. A page that is returned
// to the kernel takes 3 µs when it is used again, and copying one takes 0.2 µs. But each page that was ever
// written is copied again, so short attempts must not inherit the pages of long ones.
const (
	// minKeptPages is the number of pages that are kept after any attempt.
	minKeptPages = 768
	// maxKeptPages is the number that are kept after a long one, until the process is idle.
	maxKeptPages = 4096
	// cpuPerKeptPage is the CPU time that an attempt must have used for each kept page.
	cpuPerKeptPage = 4 * time.Microsecond
)

// maxRanges is the number of ranges of written pages that one system call can list. An
// attempt in Python writes to about 150.
const maxRanges = 1024

// openPages opens what images need. It must run before the process gives up its
// rights. Without scan, the written pages are found in another way.
func openPages(scan bool) *pages {
	file, err := unix.MemfdCreate("image", unix.MFD_CLOEXEC)
	if err == nil {
		err = unix.Ftruncate(file, maxImage)
	}
	if err != nil {
		_ = unix.Close(file)
		file = -1 // reserve reports it
	}
	pagemap, err := unix.Open("/proc/self/pagemap", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil || !scan {
		_ = unix.Close(pagemap)
		pagemap = -1
	}
	return &pages{file: file, pagemap: pagemap, found: make([]pageRange, maxRanges)}
}

// maxImage is the size in bytes of the largest memory that can have an image. The
// file can use as much memory again, in addition to the limit of the attempt. So
// it must fit into what the parent reserves for the process itself, 32 MiB.
const maxImage = 16 << 20

// reserve maps the file. It must run before the address space is limited.
func (p *pages) reserve() error {
	b, err := unix.Mmap(p.file, 0, maxImage, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_NORESERVE)
	if err != nil {
		return fmt.Errorf("map the image: %w", err)
	}
	p.clean = b
	return nil
}

// useStored makes the pages those of a memory that starts with images from the
// parent.
func (p *pages) useStored(r *region) {
	_ = unix.Close(p.file)
	p.file, p.stored = -1, r
}

// forget drops the list of written pages. The caller has mapped other images.
func (p *pages) forget() { p.faults.written = nil }

func (p *pages) close() {
	_ = unix.Munmap(p.clean)
	_ = unix.Close(p.file)
	_ = unix.Close(p.pagemap)
}

// capture stores the memory and makes it a private mapping of the image.
func (p *pages) capture(memory []byte) error {
	if len(memory) > len(p.clean) {
		return unix.EFBIG
	}
	if p.used > 0 {
		if err := unix.Madvise(p.clean[:p.used], unix.MADV_REMOVE); err != nil {
			return err
		}
	}
	p.used = len(memory)
	p.faults.written = nil
	var zero [blockSize]byte
	for at := 0; at < len(memory); at += blockSize {
		if page := memory[at : at+blockSize]; !bytes.Equal(page, zero[:]) {
			copy(p.clean[at:], page)
		}
	}
	return remap(memory, p.file, 0, unix.MAP_PRIVATE)
}

// release makes the memory ordinary memory again, which is zero. Images from the
// parent remain.
func (p *pages) release(memory []byte) error {
	p.faults.written = nil
	if p.stored != nil {
		return nil
	}
	return remap(memory, -1, 0, unix.MAP_PRIVATE|unix.MAP_ANON)
}

// begin starts a sequence of attempts. The caller stays on its thread until it calls end.
func (p *pages) begin() { p.faults.begin() }

// end ends a sequence of attempts.
func (p *pages) end() { p.faults.end() }

// reset copies back all pages that were written, after an attempt that has used the given CPU time.
func (p *pages) reset(memory []byte, cpu time.Duration) error {
	var err error
	if p.faults.none() {
		p.kept = p.copyBack(memory, p.faults.written)
	} else {
		p.kept = 0
		err = p.scan(memory, func(list []pageRange) { p.kept += p.copyBack(memory, list) })
	}
	if err != nil && p.stored != nil {
		return p.discard(memory)
	}
	if err != nil {
		p.compare(memory)
		return nil //nolint:nilerr // comparing has the same effect
	}
	if p.kept > min(max(minKeptPages, int(cpu/cpuPerKeptPage)), maxKeptPages) {
		return p.discard(memory)
	}
	return nil
}

// trim discards the pages that the last reset has kept, if there are many.
func (p *pages) trim(memory []byte) {
	if p.kept > minKeptPages {
		_ = p.discard(memory) // they already have the content of the image
	}
}

// discard returns all written pages to the kernel. The memory then shows the image again.
func (p *pages) discard(memory []byte) error {
	p.faults.written, p.kept = nil, 0
	return unix.Madvise(memory, unix.MADV_DONTNEED)
}

// compare copies back all pages that differ. It is for kernels that cannot list
// the written ones.
func (p *pages) compare(memory []byte) {
	for at := 0; at < len(memory); at += blockSize {
		if page, clean := memory[at:at+blockSize], p.clean[at:at+blockSize]; !bytes.Equal(page, clean) {
			copy(page, clean)
		}
	}
}

// Arguments of the PAGEMAP_SCAN ioctl (Linux 6.7), as in linux/fs.h.
type (
	pageScan struct {
		size, flags, start, end, walkEnd, list, listLen, maxPages, inverted, mask, anyOf, result uint64
	}
	pageRange struct{ start, end, categories uint64 }
)

const (
	pagemapScan = 0xC0606610
	pageIsFile  = 1 << 2
	pagePresent = 1 << 3
	pageSwapped = 1 << 4
)

// written appends the parts of the memory that the guest can have written.
func (p *pages) written(memory []byte, parts []frame.Part) []frame.Part {
	base := uint64(uintptr(unsafe.Pointer(unsafe.SliceData(memory))))
	add := func(list []pageRange) {
		for _, r := range list {
			parts = append(parts, frame.Part{Start: int64(r.start - base), End: int64(r.end - base)})
		}
	}
	if p.faults.none() {
		add(p.faults.written)
		return parts
	}
	defer p.forget() // so that reset counts them
	if p.scan(memory, add) != nil {
		return []frame.Part{{End: int64(len(memory))}}
	}
	return parts
}

// initial returns the page of the image at an offset, or nil for zeros.
func (p *pages) initial(at int64) (b []byte) {
	if p.stored != nil {
		b, _ = p.stored.initial(at, at+frame.ImagePage)
	} else if at < int64(p.used) {
		b = p.clean[at:]
	}
	return b
}

// scan passes on the written pages that the kernel lists.
func (p *pages) scan(memory []byte, use func([]pageRange)) error {
	if p.pagemap < 0 {
		return unix.ENOSYS
	}
	base := uint64(uintptr(unsafe.Pointer(unsafe.SliceData(memory))))
	end := base + uint64(len(memory))
	for at := base; at < end; {
		arg := pageScan{
			start: at, end: end, list: uint64(uintptr(unsafe.Pointer(unsafe.SliceData(p.found)))), listLen: uint64(len(p.found)),
			inverted: pageIsFile, mask: pageIsFile, anyOf: pagePresent | pageSwapped, result: pagePresent,
		}
		arg.size = uint64(unsafe.Sizeof(arg))
		n, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(p.pagemap), pagemapScan, uintptr(unsafe.Pointer(&arg)))
		if errno != 0 {
			return errno
		}
		use(p.found[:n])
		if n > 0 { // with more than 512 ranges, Linux can report an earlier end of its walk
			arg.walkEnd = max(arg.walkEnd, p.found[n-1].end)
		}
		if at == base && arg.walkEnd >= end {
			p.faults.written = p.found[:n] // the complete list
		}
		at = arg.walkEnd
	}
	return nil
}

// copyBack copies pages from the image to the memory, and returns their number.
func (p *pages) copyBack(memory []byte, list []pageRange) (written int) {
	base := uint64(uintptr(unsafe.Pointer(unsafe.SliceData(memory))))
	for _, r := range list {
		if p.stored != nil {
			p.stored.restore(int64(r.start-base), int64(r.end-base))
		} else {
			copy(memory[r.start-base:r.end-base], p.clean[r.start-base:])
		}
		written += int(r.end-r.start) / blockSize
	}
	return written
}
