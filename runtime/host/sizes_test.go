package host

import (
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
)

// TestSizes compares the size limits of a sandbox's messages with those of an
// outcome.
func TestSizes(t *testing.T) {
	const longer = 3 // an invalid byte becomes three bytes of UTF-8
	for _, c := range []struct {
		what     string
		min, max int
	}{
		{"the tail of a log", frame.MaxTail, queue.LogTail},
		{"deferral and state", frame.MaxRequests, queue.MaxRequests},
		{"canvases", frame.MaxChildBytes, queue.MaxChildBytes},
		{"the state of a deferral", frame.MaxState, queue.MaxInline},
		{"an error", longer*(frame.MaxMessage+frame.MaxTrace) + 300, queue.MaxError},
	} {
		if c.min > c.max {
			t.Errorf("%s: a sandbox may say %d bytes, an outcome has %d", c.what, c.min, c.max)
		}
	}
}
