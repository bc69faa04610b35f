package sandbox

import (
	"testing"

	"golang.org/x/sys/unix"
)

// Snapshots and their checksums need this. The kernel collects 512 ranges at a time.
func TestPages_listsEachWrittenPageOnceAndInOrder(t *testing.T) {
	p := openPages(true)
	defer p.close()
	memory, err := unix.Mmap(p.file, 0, maxImage, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(memory) //nolint:errcheck // the test is over
	for _, count := range []int{100, 512, 600, maxRanges, maxRanges + 600} {
		for i := range count {
			memory[2*i*blockSize] = 1
		}
		found, end := 0, int64(0)
		for _, part := range p.written(memory, nil) {
			if part.Start < end {
				t.Fatalf("with %d pages, %v follows %d", count, part, end)
			}
			for end = part.Start; end < part.End; end += blockSize {
				found += int(memory[end])
			}
		}
		if found != count {
			t.Errorf("found %d of %d pages", found, count)
		}
	}
}
