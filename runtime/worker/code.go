package worker

import (
	"context"
	"time"

	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/recordkey"
)

// RecordWithin limits the time from the end of an attempt to a report of its record. Together with host.CodeAge, it must be shorter
// than the time for which servers keep a blob that nothing references.
const RecordWithin = 30 * time.Minute

// storeCode stores the code on which a script runs, and returns its blobs. It returns nil for other modules. Only the session
// remembers what is stored, because the next one can belong to a restored cluster.
func (w *Worker) storeCode(ctx context.Context, j *job, key *recordkey.Key) ([]string, error) {
	code := j.code.Load()
	if code == nil {
		return nil, nil
	}
	return j.session.code.Save(ctx, w.cfg.Blobs, key, code)
}

// loadCode returns a module that runs on the code of a record.
func (w *Worker) loadCode(ctx context.Context, m host.Module, code []string, key *recordkey.Key) (host.Module, error) {
	return w.code.Load(ctx, w.cfg.Blobs, key, m, code)
}

// dropOldRecord removes a record from the outcome if the servers may have deleted its blobs.
func (j *job) dropOldRecord() {
	o := j.outcome
	if o.Record == nil || time.Since(j.storedAt) < RecordWithin {
		return
	}
	if o.Record = nil; o.OK {
		o.Fail(unavailable("the function cannot wait: the cluster has not accepted its record for %.0f minutes", RecordWithin.Minutes()))
	}
}
