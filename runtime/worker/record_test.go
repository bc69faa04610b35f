package worker

import (
	"testing"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

func TestReport_hasNoRecordWhoseBlobsMayBeGone(t *testing.T) {
	for age, waits := range map[time.Duration]bool{time.Minute: true, RecordWithin: false} {
		j := &job{storedAt: time.Now().Add(-age), outcome: &queue.Outcome{OK: true, Defer: &queue.Deferral{After: 1}, Record: &queue.OpaqueRecord{}}}
		var r workerproto.Report
		(&session{out: []*job{j}}).takeOut(&r)
		if o := r.Results[0].Outcome; o.Waits() != waits || o.OK != waits {
			t.Errorf("after %s: %+v", age, o)
		}
	}
}
