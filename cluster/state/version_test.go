package state

import (
	"errors"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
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
	if r.reload(); r.m.Version() != Version+1 {
		t.Errorf("version %d after a restart", r.m.Version())
	}
	if err := New(0, r.sink).Load(scanOf(r.sink)); err == nil || !strings.Contains(err.Error(), "upgrade it") {
		t.Errorf("an older program loads it: %v", err)
	}
}

func TestLoad_refusesDevelopmentVersions(t *testing.T) {
	for version, record := range map[int][]byte{1: command.Ints(1e18, 0, 0, 1, 0), 2: command.Ints(1e18, 0, 0, 2, 0, 77)} {
		sink := memory{string(keys.Prefix(0, keys.KindMachine)): record}
		if err := New(0, sink).Load(scanOf(sink)); !errors.Is(err, command.ErrOlder) {
			t.Errorf("version %d: %v", version, err)
		}
	}
}
