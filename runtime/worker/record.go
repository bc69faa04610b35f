package worker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/durable/recordkey"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// Host calls of the worker itself. No sandbox can make them.
const (
	OpRecordKey      int32 = 2000 + iota // returns the recordkey.Ring of the task's namespace
	OpSaveRecord                         // an encoded queue.OpaqueRecord: replaces that of the task, and returns the reply to frame.OpExtendRecord
	OpTestConnection                     // runs a builtin.ConnectionTest, and returns its result
	OpReserve                            // a Reservation: counts bytes that the worker is about to store, or refuses them with abi.CodeSize
)

const (
	// failedRecordWithin is the time for which the outcome of a failed attempt waits for its record.
	failedRecordWithin = 2 * time.Second
	// recordTries is the number of tries to store the record of a wait. Their pauses add up to about two minutes.
	recordTries = 18
	// keyTries is that number if the key is refused, which a server also does while it stops. They take about five seconds.
	keyTries = 7
)

// errNoKey reports that the servers have refused the key.
var errNoKey = errors.New("the key for the records of functions is not available")

// errNoAnswer reports that no server has answered the request for the key, as while the cluster has no leader.
var errNoAnswer = errors.New("no server has answered the request for the key of the records")

// recordStore encrypts, stores and loads the records of functions.
type recordStore struct {
	cfg  *Config
	slow *sync.WaitGroup // of the worker
	gaps *gaps
	code host.CodeStore // only loads. Each session stores its own, because the next one can belong to a restored cluster
	mu   sync.Mutex     // protects the keys of sessions

	accountOf func(*job) account
}

// storedBase is the base snapshot of the record from which a job continues. The task references its blob until the
// attempt has ended, so the next record can name it without storing it again.
type storedBase struct {
	plain  []byte
	digest string
}

// knownKeys returns the keys of a job's namespace that its session has fetched last, or nil. They are
// only for decrypting. The next session starts without any, because it can belong to a restored cluster.
func (rs *recordStore) knownKeys(j *job) recordkey.Ring {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	return j.session.keys[j.namespace]
}

// fetchKeys asks a server for the current keys of a job's namespace.
func (rs *recordStore) fetchKeys(ctx context.Context, j *job) (recordkey.Ring, error) {
	if rs.cfg.HostCalls == nil {
		return nil, errNoKey
	}
	ctx, cancel := context.WithTimeout(ctx, environmentWithin)
	defer cancel()
	code, data := rs.cfg.HostCalls.HandleHostCall(ctx, &HostCall{ID: j.id, Fence: j.fence, Op: OpRecordKey, Namespace: j.namespace})
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("%w: %w", errNoAnswer, ctx.Err())
	case code != 0 && rs.knownKeys(j) != nil: // the cluster has the keys, so this will pass
		return nil, fmt.Errorf("ask for the key of the records: %s", data)
	case code != 0:
		return nil, fmt.Errorf("%w: %s", errNoKey, data)
	}
	keys, err := recordkey.ParseRing(data)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoKey, err)
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	j.session.keys[j.namespace] = keys
	return keys, nil
}

// open lets an attempt continue from an encoded record, with its code and its secrets.
func (rs *recordStore) open(ctx context.Context, j *job, a *host.Attempt, encoded []byte) *fault {
	r, err := queue.DecodeRecord(encoded)
	if err == nil && r.Blob != "" {
		r.Data, err = rs.cfg.Blobs.Get(ctx, r.Blob)
	}
	var base []byte
	if err == nil && r.Base != "" {
		base, err = rs.cfg.Blobs.Get(ctx, r.Base)
	}
	if err != nil {
		return passing("fetch the record of the function: %v", err)
	}
	keys := rs.knownKeys(j)
	record, secrets, err := keys.OpenRecord(base, r.Data, j.call.String())
	if err != nil { // a newer generation may have encrypted it
		keys, err = rs.fetchKeys(ctx, j)
		if err != nil {
			return passing("%v", err)
		}
		record, secrets, err = keys.OpenRecord(base, r.Data, j.call.String())
	}
	if err != nil {
		return &fault{err: &queue.Error{Type: queue.ErrInputDamaged, Message: "cannot read the record of the function: " + err.Error()}}
	}
	a.Record = record
	j.recordBase.digest = r.Base
	j.recordBase.plain, _ = frame.SplitRecord(record)
	if a.Module, err = rs.code.Load(ctx, rs.cfg.Blobs, keys, a.Module, r.Code); err != nil {
		return passing("fetch the code of the function: %v", err)
	}
	j.recordCode = r.Code
	return j.addSecrets(nil, secrets)
}

// seal encrypts a record, and stores the blobs that it needs. It fetches the keys each time: the
// attempt may have read a secret that was set after a rotation, which no earlier key may protect.
func (rs *recordStore) seal(ctx context.Context, j *job, plain []byte) (*queue.OpaqueRecord, error) {
	keys, err := rs.fetchKeys(ctx, j)
	if err != nil {
		return nil, err
	}
	base, rest := frame.SplitRecord(plain)
	r := &queue.OpaqueRecord{Data: keys.SealRecord(rest, j.secrets.Load().Secrets(), j.call.String()), Code: j.recordCode}
	if bytes.Equal(base, j.recordBase.plain) {
		r.Base = j.recordBase.digest
	} else if base != nil {
		if r.Base, err = rs.accountOf(j).Put(ctx, keys.SealBase(base, j.call.String())); err != nil {
			return nil, err
		}
	}
	if code := j.code.Load(); r.Code == nil && code != nil {
		if r.Code, err = j.session.code.Save(ctx, rs.accountOf(j), keys, code); err != nil {
			return nil, fmt.Errorf("store the code: %w", err)
		}
	}
	if len(r.Data) > queue.MaxInlineRecord {
		if r.Blob, err = rs.accountOf(j).Put(ctx, r.Data); err != nil {
			return nil, err
		}
		r.Data = nil
	}
	_, err = queue.DecodeRecord(r.Append(nil)) // the leader could not read a report that exceeds the limits
	return r, err
}

// sealWithRetries is seal for a record that the task needs. Tries during an outage of the cluster do not count:
// giving up would make the function repeat its side effects, and the failure could not be reported anyway.
func (rs *recordStore) sealWithRetries(ctx context.Context, j *job, plain []byte) (*queue.OpaqueRecord, error) {
	began := time.Now()
	for try := 1; ; try++ {
		r, err := rs.seal(ctx, j, plain)
		for errors.Is(err, errNoAnswer) && ctx.Err() == nil && time.Since(began) < RecordWithin {
			r, err = rs.seal(ctx, j, plain) // it has waited already
		}
		outOfTries := try == recordTries || try >= keyTries && errors.Is(err, errNoKey)
		permanent := errors.Is(err, host.ErrCodeLost) || quotaFailure(err) != nil || ctx.Err() != nil
		if err == nil || outOfTries || permanent {
			return r, err
		}
		rs.cfg.Logger.Warn("failed to store the record of a function, retrying", "task_id", j.id.String(), "error", err)
		pause(ctx, min(firstOffer<<(try-1), lastOffer))
	}
}

// store replaces the record in an outcome with an encrypted one. It returns false if ctx has ended. life is that of the worker.
func (rs *recordStore) store(ctx, life context.Context, j *job) bool {
	var err error
	switch o := j.outcome; {
	case o.Record == nil:
	case !o.OK:
		plain := o.Record.Data
		rs.gaps.outlast(ctx, func() bool {
			o.Record = rs.sealFailed(life, j, plain)
			return o.Record != nil
		})
	default:
		o.Record, err = rs.sealWithRetries(ctx, j, o.Record.Data)
		switch refused := quotaFailure(err); {
		case refused != nil:
			o.Fail(refused)
		case errors.Is(err, errNoKey): // no other worker would get one either
			o.Fail(unavailable("the function cannot wait: %v", err))
		case err != nil:
			o.Fail(recordLost(err.Error()))
		}
	}
	return err == nil || ctx.Err() == nil
}

// lateRecordWithin ends the storing of a record for which no task waits any more.
const lateRecordWithin = 30 * time.Second

// sealFailed returns the record of a failed attempt, or nil if that takes long. The code is then still stored, for later failures.
func (rs *recordStore) sealFailed(life context.Context, j *job, plain []byte) *queue.OpaqueRecord {
	sealed := make(chan *queue.OpaqueRecord, 1)
	rs.slow.Go(func() {
		ctx, cancel := context.WithTimeout(life, lateRecordWithin)
		defer cancel()
		r, err := rs.seal(ctx, j, plain)
		if err != nil {
			r = nil
			rs.cfg.Logger.Debug("dropped the record of a failed attempt", "task_id", j.id.String(), "error", err)
		}
		sealed <- r
	})
	select {
	case r := <-sealed:
		return r
	case <-time.After(failedRecordWithin):
		return nil
	}
}

// extend performs frame.OpExtendRecord.
func (rs *recordStore) extend(ctx context.Context, j *job, record []byte, more frame.RecordExtension) (code int64, data []byte) {
	if len(record)+len(more.Parts) > frame.MaxRecord {
		return abi.CodeSize, []byte("the record of the function is too large")
	}
	r, err := rs.sealWithRetries(ctx, j, slices.Concat(record, more.Parts))
	if err != nil {
		return abi.CodeRefused, []byte(err.Error())
	}
	r.Commits = more.Commits
	return rs.cfg.HostCalls.HandleHostCall(ctx, &HostCall{ID: j.id, Fence: j.fence, Op: OpSaveRecord, Data: r.Append(nil), Namespace: j.namespace})
}

// RecordWithin limits the time from the end of an attempt to a report of its record. Together with host.CodeAge, it must be shorter
// than the time for which servers keep a blob that nothing references.
const RecordWithin = 30 * time.Minute

// dropOldRecord removes a record from the outcome if the servers may have deleted its blobs.
func (j *job) dropOldRecord() {
	o := j.outcome
	if o.Record == nil || time.Since(j.storedAt) < RecordWithin {
		return
	}
	o.Record = nil
	if o.OK {
		o.Fail(recordLost(fmt.Sprintf("the cluster has not accepted it for %.0f minutes", RecordWithin.Minutes())))
	}
}

// recordLost returns the error of an attempt whose wait could not be stored. The function continues from its previous record.
func recordLost(why string) *queue.Error {
	return &queue.Error{Type: queue.ErrWorkerLost, Loss: queue.LossStorage, Message: "cannot store the record of the durable function: " + why}
}
