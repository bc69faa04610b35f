package host

import (
	"context"
	"errors"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
)

// importSlots limits the imports that run at once. An import can sleep for minutes without reaching its limit of processor
// time. It then moves to a second set of slots, for which nobody waits, and stays there.
type importSlots struct{ computing, sleeping chan struct{} }

func newImportSlots(n int) importSlots {
	return importSlots{computing: make(chan struct{}, n), sleeping: make(chan struct{}, n)}
}

// importSlot is the place of one import.
type importSlot struct {
	all importSlots
	in  chan struct{}
}

// take waits for a slot, which the caller must release.
func (s importSlots) take(ctx context.Context) (*importSlot, error) {
	select {
	case s.computing <- struct{}{}:
		return &importSlot{all: s, in: s.computing}, nil
	case <-ctx.Done():
		return nil, ErrClosed
	}
}

func (s *importSlot) release() { <-s.in }

const (
	// longSleep is the total time of sleep after which an import makes room for another.
	longSleep = time.Second
	// sampleSleep is the interval at which the host looks whether it sleeps.
	sampleSleep = 50 * time.Millisecond
)

// errManySleep is no fault of the module alone, so it is not remembered.
var errManySleep = errors.New("the module sleeps while it is imported, and so do too many others: sleep only in tasks, or try again later")

// watch makes room for another import once the child with a status page has slept for long. It returns then, or when ctx ends.
// After an error, the import must end.
func (s *importSlot) watch(ctx context.Context, page *frame.StatusPage) error {
	if s.in == s.all.sleeping {
		return nil
	}
	tick := time.NewTicker(sampleSleep)
	defer tick.Stop()
	for slept := time.Duration(0); slept < longSleep; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		if page.Waiting() {
			slept += sampleSleep
		}
	}
	select {
	case s.all.sleeping <- struct{}{}:
		s.release()
		s.in = s.all.sleeping
		return nil
	default:
		return errManySleep
	}
}
