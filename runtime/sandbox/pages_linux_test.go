package sandbox

import (
	"testing"
	"time"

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

func TestPages_keepsManyOnlyAfterLongAttempts(t *testing.T) {
	p := openPages(true)
	defer p.close()
	if err := p.reserve(); err != nil {
		t.Fatal(err)
	}
	memory, err := unix.Mmap(p.file, 0, maxImage, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(memory) //nolint:errcheck // the test is over
	if p.scan(memory, func([]pageRange) {}) != nil {
		t.Skip("this system cannot list written pages")
	}
	const many = 2 * minKeptPages
	for _, c := range []struct {
		name          string
		written, kept int
		cpu           time.Duration
		idle          bool
	}{
		{name: "a long attempt", written: many, cpu: time.Second, kept: many},
		{name: "a short one after it", written: 1},
		{name: "an idle process", written: many, cpu: time.Second, idle: true},
		{name: "a short attempt", written: 1, idle: true, kept: 1},
	} {
		for i := range c.written {
			memory[i*blockSize] = 1
		}
		if err := p.reset(memory, c.cpu); err != nil {
			t.Fatal(err)
		}
		if c.idle {
			p.trim(memory)
		}
		kept := 0
		for _, part := range p.written(memory, nil) {
			kept += int(part.End-part.Start) / blockSize
		}
		if kept != c.kept || memory[(c.written-1)*blockSize] != 0 {
			t.Errorf("%s: kept %d pages, want %d with the content of the image", c.name, kept, c.kept)
		}
	}
}
