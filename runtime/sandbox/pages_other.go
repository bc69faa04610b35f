//go:build !linux

package sandbox

import (
	"errors"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// pages only supports images from the parent on this system. Other modules have
// a new instance for each attempt.
type pages struct{ stored *region }

func openPages(bool) *pages { return &pages{} }

var errNoImages = errors.New("images need Linux")

func (*pages) reserve() error        { return errNoImages }
func (p *pages) useStored(r *region) { p.stored = r }
func (*pages) forget()               {}
func (*pages) begin()                {}
func (*pages) end()                  {}
func (*pages) close()                {}
func (*pages) capture([]byte) error  { return errNoImages }
func (*pages) release([]byte) error  { return nil }
func (*pages) trim([]byte)           {}

func (p *pages) reset(memory []byte, _ time.Duration) error {
	p.stored.clear(int64(len(memory)))
	return nil
}

func (*pages) written(memory []byte, parts []frame.Part) []frame.Part {
	return append(parts, frame.Part{End: int64(len(memory))})
}

func (p *pages) initial(at int64) []byte {
	b, _ := p.stored.initial(at, at+frame.ImagePage)
	return b
}
