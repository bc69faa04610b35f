package raftstore

import (
	"errors"
	"testing"

	"github.com/windrow-dev/windrow/test/testnode"
)

func TestDisk_continuesAfterAFullDisk(t *testing.T) {
	const size = 4 << 20
	device := testnode.NewDisk(t, 32)
	d := mustOpen(t, device.Dir)
	must(t, d.StoreLog(logEntryOf(1, 100)))
	device.Fill(size / 4)
	if err := d.StoreLog(logEntryOf(2, size)); !isFull(err) || errors.Is(err, errUnsynced) {
		t.Fatalf("a write to a full disk returns %v", err)
	}
	must(t, errors.Join(d.StoreLog(logEntryOf(2, 100)), d.Close()))
	d = mustOpen(t, device.Dir) // a start needs no space
	device.Free()
	must(t, errors.Join(d.StoreLog(logEntryOf(3, size)), d.Close()))
}
