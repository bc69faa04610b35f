package state

import (
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
)

// The machine of this test belongs to the next release, which supports one more version.
func TestSetVersion_isStoredAndRefusedByOlderPrograms(t *testing.T) {
	r := newRig(t)
	r.m.max.version = Version + 1
	for _, to := range []uint32{Version + 1, Version} { // it never goes back
		if got := r.do(&command.SetVersion{Version: to}).Results[0].Version; got != Version+1 {
			t.Errorf("SetVersion(%d) leads to version %d", to, got)
		}
	}
	r.reload()
	if r.m.Version() != Version+1 {
		t.Errorf("version %d after a restart", r.m.Version())
	}
	if err := New(r.sink).Load(scanOf(r.sink)); err == nil || !strings.Contains(err.Error(), "upgrade it") {
		t.Errorf("an older program loads it: %v", err)
	}
}
