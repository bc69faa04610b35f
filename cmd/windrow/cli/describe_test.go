package cli

import (
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

func TestWaitText_knowsTheReasonsOfTheServer(t *testing.T) {
	for _, reason := range []string{queue.WaitsForSlot, queue.WaitsForWorker, queue.WaitsForRate, queue.WaitsForRun,
		queue.WaitsForQueue, queue.WaitsForNamespace, queue.WaitsForModule, queue.WaitsForDecision} {
		if waitTexts[reason] == "" {
			t.Errorf("%q has no text", reason)
		}
	}
}
