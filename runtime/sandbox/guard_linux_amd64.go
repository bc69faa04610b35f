package sandbox

import (
	"fmt"
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The address space around a guarded memory, in bytes.
const (
	// guardedSize covers the largest address with the largest offset and the largest value.
	guardedSize = 8<<30 + 64<<10
	// guardBelow is for a bug in the compiler that takes an address for a signed number.
	guardBelow = 2 << 30
)

// canGuard reports whether language runtimes can do without bounds checks. Compile children and run children must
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
	r.bytes, r.guarded = space[guardBelow:][:len(r.bytes):len(r.bytes)], true
	return nil
}

// dieOnFault lets an access to a guard page end the process with SIGSEGV. Go's handler would run on the guest's stack.
func dieOnFault() error {
	var action [4]uint64 // the default
	if _, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(unix.SIGSEGV), uintptr(unsafe.Pointer(&action)), 0, 8, 0, 0); errno != 0 {
		return fmt.Errorf("remove the handler for SIGSEGV: %w", errno)
	}
	return nil
}

// expose makes exactly the first bytes of a guarded memory accessible. The others keep their content.
func (r *region) expose(size int64) {
	if r.guarded {
		protect(r.bytes[size:], unix.PROT_NONE)
		protect(r.bytes[:size], unix.PROT_READ|unix.PROT_WRITE)
	}
}

// releaseFiles returns blocks without files to the kernel.
func (r *region) releaseFiles(from, to int64) { _ = unix.Madvise(r.files[from:to], unix.MADV_DONTNEED) } // they are zero anyway

func protect(part []byte, access int) {
	if err := unix.Mprotect(part, access); err != nil && len(part) > 0 {
		panic(fmt.Errorf("protect the memory: %w", err)) // the guest must not continue
	}
}
