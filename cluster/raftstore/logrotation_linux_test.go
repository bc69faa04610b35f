package raftstore

import (
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/windrow-dev/windrow/test/testnode"
)

func TestOpenLog_continuesAfterARotationOnAFullDisk(t *testing.T) {
	const size = 4 << 20
	d := testnode.NewDisk(t, 32)
	w, err := openLog(d.Dir, size, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	d.Fill(size / 4)
	err = errors.Join(w.StoreLog(logEntryOf(1, size)), w.StoreLog(logEntryOf(2, 100))) // the second one needs a new file
	d.Free()
	if err := errors.Join(err, w.StoreLog(logEntryOf(3, size/2)), w.Close()); err != nil {
		t.Fatal(err)
	}
}
