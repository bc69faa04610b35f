package worker

import "time"

// RecordWithin limits the time from the end of an attempt to a report of its record. Together with host.CodeAge, it must be shorter
// than the time for which servers keep a blob that nothing references.
const RecordWithin = 30 * time.Minute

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
