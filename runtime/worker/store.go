package worker

import (
	"context"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
)

const (
	// The pause before a failed attempt is repeated grows from firstOffer to the last
	// value.
	firstOffer = 100 * time.Millisecond
	lastOffer  = 10 * time.Second
)

// store stores values that are too large for an outcome as blobs. It tries as long as
// the session lives. After that the result would be refused, and the task runs again on
// another worker.
func (w *Worker) store(j *job) {
	ctx, cancel := context.WithCancel(w.ctx)
	defer cancel()
	defer j.files.Close()
	defer j.release()
	stop := context.AfterFunc(j.session.live, cancel)
	defer stop()
	if !w.storeChildren(ctx, j) || !w.storeFiles(ctx, j) || !w.storeStdout(ctx, j) || !w.storeResult(ctx, j) || !w.records.store(ctx, w.ctx, j) {
		w.mu.Lock()
		defer w.mu.Unlock()
		j.phase, j.outcome, j.log = lost, nil, nil
		return
	}
	w.storeLog(ctx, j)
	w.mu.Lock()
	defer w.mu.Unlock()
	j.session.answer(j)
	signal(w.work)
}

// storeChildren stores a long list of child runs as a blob. Only the leader reads it, so no task references it.
// It returns false if ctx has ended.
func (w *Worker) storeChildren(ctx context.Context, j *job) (ok bool) {
	o := j.outcome
	if queue.ChildrenSize(o.Children) <= queue.MaxInline {
		return true
	}
	list := codec.Encode(&queue.ChildList{Children: o.Children})
	o.Children = nil
	if limit := w.cfg.MaxResult; limit > 0 && int64(len(list)) > limit {
		o.Fail(&queue.Error{Type: queue.ErrOutputTooLarge,
			Message: fmt.Sprintf("no child has started, because their calls have more than %d bytes in total: call sleep(0) in between", limit)})
		return true
	}
	o.ChildrenBlob, ok = w.putWithRetries(ctx, j, list)
	return ok
}

// storeResult stores a large result as a blob. It returns false if ctx has ended.
func (w *Worker) storeResult(ctx context.Context, j *job) bool {
	if len(j.outcome.Result) <= queue.MaxInline {
		return true
	}
	digest, ok := w.putWithRetries(ctx, j, j.outcome.Result)
	if digest != "" {
		j.outcome.Result, j.outcome.Blob, j.blobs = nil, digest, append(j.blobs, digest)
	}
	return ok
}

// putWithRetries stores a value of a job, and tries until ctx ends. If the namespace has no room, the attempt fails,
// and the digest is empty.
func (w *Worker) putWithRetries(ctx context.Context, j *job, value []byte) (digest string, ok bool) {
	ok = w.retryStore(ctx, j, func() (err error) {
		digest, err = w.accountOf(j).Put(ctx, value)
		if refused := quotaFailure(err); refused != nil {
			j.outcome.Fail(refused)
			return nil
		}
		return err
	})
	return digest, ok
}

// retryStore calls store until it succeeds. It returns false if ctx has ended.
func (w *Worker) retryStore(ctx context.Context, j *job, store func() error) bool {
	for wait := firstOffer; ; wait = min(2*wait, lastOffer) {
		err := store()
		if err == nil {
			return true
		}
		if ctx.Err() != nil {
			w.log.Error("lost a large result because its session has ended", "task_id", j.id.String(), "error", err)
			return false
		}
		w.log.Warn("failed to store a large result, retrying", "task_id", j.id.String(), "error", err, "again_in", wait)
		pause(ctx, wait)
	}
}

// storeLog stores a long log as a blob. If that fails, the outcome only contains the end
// of the log.
func (w *Worker) storeLog(ctx context.Context, j *job) {
	if !j.longLog() {
		return
	}
	var digest string
	var err error
	w.gaps.outlast(ctx, func() bool {
		digest, err = w.accountOf(j).Put(ctx, j.log)
		return err == nil
	})
	if quotaFailure(err) != nil {
		return
	}
	if err != nil {
		w.log.Warn("failed to store a long log", "task_id", j.id.String(), "error", err)
		return
	}
	j.outcome.LogBlob = digest
	j.blobs = append(j.blobs, digest)
}
