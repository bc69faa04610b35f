package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/runtime/recordkey"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// Host calls of the worker itself. No sandbox can make them.
const (
	OpRecordKey  int32 = 2000 + iota // returns the recordkey.Key of the task's namespace
	OpSaveRecord                     // an encoded queue.Record: replaces that of the task
)

const (
	// failedRecordWithin is the time for which the outcome of a failed attempt waits for its record.
	failedRecordWithin = 2 * time.Second
	// recordTries is the number of tries to store the record of a wait. Their pauses add up to about two minutes.
	recordTries = 18
)

// errNoKey reports that the servers have refused the key, so that another try does not help.
var errNoKey = errors.New("the key for the records of functions is not available")

// recordKey returns the key of a job's namespace. A session remembers it; the next one can belong to a restored cluster.
func (w *Worker) recordKey(ctx context.Context, j *job) (*recordkey.Key, error) {
	w.mu.Lock()
	key := j.session.keys[j.namespace]
	w.mu.Unlock()
	if key != nil {
		return key, nil
	}
	if w.cfg.HostCalls == nil {
		return nil, errNoKey
	}
	ctx, cancel := context.WithTimeout(ctx, environmentWithin)
	defer cancel()
	code, data := w.cfg.HostCalls.HandleHostCall(ctx, &HostCall{ID: j.id, Fence: j.fence, Op: OpRecordKey, Namespace: j.namespace})
	switch {
	case ctx.Err() != nil:
		return nil, fmt.Errorf("ask for the key of the records: %w", ctx.Err())
	case code != 0:
		return nil, fmt.Errorf("%w: %s", errNoKey, data)
	case len(data) != len(key):
		return nil, errNoKey
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	j.session.keys[j.namespace] = (*recordkey.Key)(data)
	return j.session.keys[j.namespace], nil
}

// openRecord lets an attempt continue from an encoded record, with its code and its secrets.
func (w *Worker) openRecord(ctx context.Context, j *job, a *host.Attempt, encoded []byte) *fault {
	r, err := queue.DecodeRecord(encoded)
	if err == nil && r.Blob != "" {
		r.Data, err = w.cfg.Blobs.Get(ctx, r.Blob)
	}
	if err != nil {
		return passing("fetch the record of the function: %v", err)
	}
	key, err := w.recordKey(ctx, j)
	if err != nil {
		return passing("%v", err)
	}
	var secrets []string
	if a.Record, secrets, err = key.OpenRecord(r.Data, j.id.String()); err != nil {
		return &fault{err: &queue.Error{Type: queue.ErrInputDamaged, Message: "cannot read the record of the function: " + err.Error()}}
	}
	if a.Module, err = w.loadCode(ctx, a.Module, r.Code, key); err != nil {
		return passing("fetch the code of the function: %v", err)
	}
	j.recordCode = r.Code
	return j.addSecrets(nil, secrets)
}

// sealRecord encrypts a record, and stores the blobs that it needs.
func (w *Worker) sealRecord(ctx context.Context, j *job, plain []byte) (*queue.Record, error) {
	key, err := w.recordKey(ctx, j)
	if err != nil {
		return nil, err
	}
	r := &queue.Record{Data: key.SealRecord(plain, j.secrets.Load().Secrets(), j.id.String()), Code: j.recordCode}
	if r.Code == nil {
		if r.Code, err = w.storeCode(ctx, j, key); err != nil {
			return nil, fmt.Errorf("store the code: %w", err)
		}
	}
	if len(r.Data) > queue.MaxInlineRecord {
		if r.Blob, err = w.put(ctx, r.Data); err != nil {
			return nil, err
		}
		r.Data = nil
	}
	_, err = queue.DecodeRecord(r.Append(nil)) // the leader could not read a report that exceeds the limits
	return r, err
}

// sealWithRetries is sealRecord for a record that the task needs.
func (w *Worker) sealWithRetries(ctx context.Context, j *job, plain []byte) (*queue.Record, error) {
	for try := 1; ; try++ {
		r, err := w.sealRecord(ctx, j, plain)
		if err == nil || try == recordTries || errors.Is(err, errNoKey) || errors.Is(err, host.ErrCodeLost) || ctx.Err() != nil {
			return r, err
		}
		w.log.Warn("failed to store the record of a function, retrying", "task_id", j.id.String(), "error", err)
		pause(ctx, min(firstOffer<<(try-1), lastOffer))
	}
}

// storeRecord replaces the record in an outcome with an encrypted one. It returns false if ctx has ended.
func (w *Worker) storeRecord(ctx context.Context, j *job) bool {
	var err error
	switch o := j.outcome; {
	case o.Record == nil:
	case !o.OK:
		o.Record = w.sealFailed(j, o.Record.Data)
	default:
		if o.Record, err = w.sealWithRetries(ctx, j, o.Record.Data); err != nil {
			o.Fail(unavailable("the function cannot wait: %v", err))
		}
	}
	return err == nil || ctx.Err() == nil
}

// sealFailed returns the record of a failed attempt, or nil if that takes long. The code is then still stored, for later failures.
func (w *Worker) sealFailed(j *job, plain []byte) *queue.Record {
	sealed := make(chan *queue.Record, 1)
	w.slow.Go(func() {
		ctx, cancel := context.WithTimeout(w.ctx, storeWithin)
		defer cancel()
		r, err := w.sealRecord(ctx, j, plain)
		if err != nil {
			r = nil
			w.log.Debug("dropped the record of a failed attempt", "task_id", j.id.String(), "error", err)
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

// extendRecord performs frame.OpExtendRecord.
func (w *Worker) extendRecord(ctx context.Context, j *job, record, more []byte) (code int64, data []byte) {
	if len(record)+len(more) > frame.MaxRecord {
		return abi.CodeSize, []byte("the record of the function is too large")
	}
	r, err := w.sealWithRetries(ctx, j, slices.Concat(record, more))
	if err != nil {
		return abi.CodeRefused, []byte(err.Error())
	}
	return w.cfg.HostCalls.HandleHostCall(ctx, &HostCall{ID: j.id, Fence: j.fence, Op: OpSaveRecord, Data: r.Append(nil), Namespace: j.namespace})
}
