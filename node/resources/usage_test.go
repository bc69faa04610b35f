package resources

import "testing"

func TestCPUTicks_countsIdleAndWaitingAsFree(t *testing.T) {
	if busy, all := cpuTicks("cpu  10 1 5 100 20 2 3 4 7 0\ncpu0 1 1 1 1\n"); busy != 25 || all != 145 {
		t.Errorf("%d of %d ticks are busy, want 25 of 145", busy, all)
	}
	if busy, all := cpuTicks(""); busy != 0 || all != 0 {
		t.Errorf("an empty file has %d of %d ticks", busy, all)
	}
}
