package worker

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// outage is a cluster that answers no request for the record keys before a certain time.
type outage struct{ until time.Time }

func (o outage) HandleHostCall(ctx context.Context, _ *HostCall) (int64, []byte) {
	pause(ctx, time.Until(o.until))
	if ctx.Err() != nil {
		return abi.CodeRefused, []byte("no server responds")
	}
	return 0, recordkey.Ring{{1}}.Bytes()
}

func TestSealWithRetries_outlastsAnOutage(t *testing.T) {
	for length, wantRecord := range map[time.Duration]bool{RecordWithin - time.Minute: true, RecordWithin + 10*time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			rs := &recordStore{cfg: &Config{HostCalls: outage{time.Now().Add(length)}, Logger: slog.New(slog.DiscardHandler)}}
			_, err := rs.sealWithRetries(t.Context(), &job{session: newSession(queue.Fence{})}, []byte("record"))
			if (err == nil) != wantRecord {
				t.Errorf("after an outage of %s, the error is %v", length, err)
			}
		})
	}
}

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
