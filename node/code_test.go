package node

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/node/blobs"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/worker"
)

func TestBlobs_outlastTheReportOfARecord(t *testing.T) {
	if left := blobs.KeepUnused - host.CodeAge - worker.RecordWithin; left < 10*time.Minute {
		t.Errorf("%s remain to commit a record before its code is deleted", left)
	}
}
