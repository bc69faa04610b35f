package frame

import (
	"encoding/binary"
	"fmt"
)

// Image describes the linear memory of a language runtime, which is stored in a
// file. The parent passes the file to the child as a descriptor.
type Image struct {
	// Base reports that the image is complete. Otherwise, it has only the pages
	// that differ from the base image that the child already has.
	Base bool
	// Initialized reports that the memory is that of an initialized instance. If
	// not, the next attempt must call _initialize first.
	Initialized bool
	// Size is the size of the linear memory in bytes.
	Size int64
	// Clock is the time of the guest's monotonic clock in nanoseconds.
	Clock int64
	// Globals contains the values of the mutable globals.
	Globals []uint64
	// Parts lists the parts of the memory that are in the file, in order. They
	// follow each other in the file without gaps.
	Parts []Part
}

// Part is a range of a memory. It starts and ends at a multiple of ImagePage.
type Part struct{ Start, End int64 }

const (
	// ImagePage is the unit of parts in bytes.
	ImagePage = 4096
	// MaxParts limits the parts of an image. Each one is a mapping of the child.
	MaxParts   = 8192
	maxGlobals = 4096
	maxImage   = 4 << 30
)

const (
	imageBase = 1 << iota
	imageInitialized
	imageFlagsEnd
)

// Bytes returns the length of the image's file.
func (m *Image) Bytes() (n int64) {
	for _, p := range m.Parts {
		n += p.End - p.Start
	}
	return n
}

// Append adds the image to a frame of kind KindImage, or to the output of an
// attempt that creates an image.
func (m *Image) Append(b []byte) []byte {
	var flags byte
	if m.Base {
		flags |= imageBase
	}
	if m.Initialized {
		flags |= imageInitialized
	}
	b = append(b, flags)
	b = appendInt(b, m.Size)
	b = appendInt(b, m.Clock)
	b = binary.AppendUvarint(b, uint64(len(m.Globals)))
	for _, g := range m.Globals {
		b = binary.AppendUvarint(b, g)
	}
	b = binary.AppendUvarint(b, uint64(len(m.Parts)))
	at := int64(0)
	for _, p := range m.Parts {
		b = appendInt(b, (p.Start-at)/ImagePage)
		b = appendInt(b, (p.End-p.Start)/ImagePage)
		at = p.End
	}
	return b
}

// DecodeImage decodes an image of Append. It checks that the parts are in order
// and within the memory.
func DecodeImage(b []byte) (*Image, error) {
	d := decoder{b: b}
	flags := d.byte("image flags")
	if flags >= imageFlagsEnd {
		d.fail("image flags")
	}
	m := &Image{Base: flags&imageBase != 0, Initialized: flags&imageInitialized != 0}
	m.Size = d.int("image size")
	if m.Size > maxImage || m.Size%ImagePage != 0 {
		d.fail("image size")
	}
	m.Clock = d.int("image clock")
	for range d.count("image globals", maxGlobals) {
		m.Globals = append(m.Globals, d.uint("image global"))
	}
	at := int64(0)
	for range d.count("image parts", MaxParts) {
		start := d.pages("part start", m.Size-at)
		length := d.pages("part length", m.Size-at-start)
		if length == 0 {
			d.fail("empty part")
		}
		m.Parts = append(m.Parts, Part{at + start, at + start + length})
		at += start + length
	}
	if err := d.end(); err != nil {
		return nil, fmt.Errorf("decode an image: %w", err)
	}
	return m, nil
}

// pages decodes a number of pages and returns it in bytes, at most max.
func (d *decoder) pages(what string, max int64) int64 {
	n := d.uint(what)
	if n > uint64(max/ImagePage) {
		d.fail(what)
		return 0
	}
	return int64(n) * ImagePage
}

// count decodes a number of items.
func (d *decoder) count(what string, max int) int {
	n := d.uint(what)
	if n > uint64(max) {
		d.fail(what)
		return 0
	}
	return int(n)
}
