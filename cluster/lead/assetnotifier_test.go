package lead

import (
	"testing"

	"github.com/windrow-dev/windrow/queue"
)

// Tasks that wait for an event that never comes are removed after their end.
func TestWaitingSensors_forgetEndedTasks(t *testing.T) {
	var w waitingSensors[int, bool]
	for n := range uint32(20 * leastPrune) {
		w.add(int(n)%50_000, queue.ID{1}.Plus(n), true, func(queue.ID) bool { return false })
	}
	if w.size > leastPrune || len(w.of) > leastPrune {
		t.Errorf("%d tasks under %d names are kept", w.size, len(w.of))
	}
	w.drop(int(20*leastPrune-1), queue.ID{1}.Plus(20*leastPrune-1))
	size := w.size
	w.add(-1, queue.ID{2}, true, nil)
	if got := w.take(-1); len(got) != 1 || w.size != size {
		t.Errorf("%v, %d left of %d", got, w.size, size)
	}
}
