package sandbox

import (
	"fmt"
	"slices"

	"golang.org/x/sys/unix"
)

// The address space around a guarded memory, in bytes.
const (
	// guardedSize covers the largest address with the largest offset and the largest value.
	guardedSize = 8<<30 + 64<<10
	// guardBelow is for a bug in the compiler that takes an address for a signed number.
	guardBelow = 2 << 30
)

// canGuard reports whether guests can do without bounds checks. Compile children and run children must
// get the same answer, so they ask before they limit their address space. If they differ, the code is compiled again.
func canGuard(skip []string) bool {
	if !Patched() || slices.Contains(skip, SkipGuardPages) {
		return false
	}
	space, err := reserveAddresses()
	return err == nil && unix.Munmap(space) == nil
}

func reserveAddresses() ([]byte, error) {
	return unix.Mmap(-1, 0, guardBelow+guardedSize, unix.PROT_NONE, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
}

// guard moves the linear memory to a place where nothing else is within the reach of a guest. Files stay at the old place.
// Call it once, after reserve.
func (r *region) guard() error {
	space, err := reserveAddresses()
	if err != nil {
		return fmt.Errorf("reserve guard pages: %w", err)
	}
	r.bytes, r.guarded = space[guardBelow:][:len(r.bytes)], true
	return nil
}

// expose makes exactly the first bytes of a guarded memory accessible. The others keep their content. Instances of the same
// size follow each other without a system call, which would take as long as a tiny attempt.
func (r *region) expose(size int64) {
	switch {
	case !r.guarded:
		return
	case size > r.exposed:
		protect(r.bytes[r.exposed:size], unix.PROT_READ|unix.PROT_WRITE)
	case size < r.exposed:
		protect(r.bytes[size:r.exposed], unix.PROT_NONE)
	}
	r.exposed = size
}

// releaseFiles returns blocks without files to the kernel.
func (r *region) releaseFiles(from, to int64) { _ = unix.Madvise(r.files[from:to], unix.MADV_DONTNEED) } // they are zero anyway

func protect(part []byte, access int) {
	if err := unix.Mprotect(part, access); err != nil {
		panic(fmt.Errorf("protect the memory: %w", err)) // the guest must not continue
	}
}
