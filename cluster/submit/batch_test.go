package submit

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
)

// A batch that fits one command also does so if its client records traces.
func TestTaskParts_traceDoesNotCount(t *testing.T) {
	at := tracing.Parse("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01", "a="+strings.Repeat("x", 250))
	for _, trace := range []tracing.Context{{}, at} {
		b := &Batch{submission: &submission{trace: trace}}
		b.calls.Specs = []queue.Spec{{}}
		for range 490 {
			b.calls.List = append(b.calls.List, command.Call{Payload: make([]byte, 450+trace.Size())})
		}
		if n := len(b.taskParts()); n != 1 {
			t.Errorf("a batch with %d bytes of traces has %d parts", trace.Size(), n)
		}
	}
}
