package windrow

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// BatchError reports that [TaskService.SubmitBatch] had to send several batches and
// that only the first ones were accepted.
type BatchError struct {
	Accepted int // number of calls that became tasks, counted from the start of the list
	Err      error
}

// Error returns the number of accepted calls and why the next batch failed.
func (e *BatchError) Error() string {
	return fmt.Sprintf("after %d calls were accepted: %v", e.Accepted, e.Err)
}

// Unwrap returns the error of the first batch that failed.
func (e *BatchError) Unwrap() error { return e.Err }

// SubmitBatch submits many calls and returns the task ids in the same order.
//
// Up to 10,000 calls are accepted as a whole or not at all. A longer list is
// sent in batches of 10,000. If a later batch fails, the ids of the earlier
// ones are returned together with a *[BatchError].
//
// An [IdempotencyKey] applies to the first batch; the later ones use keys
// derived from it. Calls are encoded while they are sent, so a batch is never
// copied in memory.
func (s *TaskService) SubmitBatch(ctx context.Context, calls []wire.Call, options ...SubmitOption) ([]string, error) {
	ids := make([]string, 0, len(calls))
	for n := 0; len(ids) < len(calls); n++ {
		part := calls[len(ids):min(len(ids)+wire.MaxBatch, len(calls))]
		r := &request{method: http.MethodPost, path: "/tasks/batch", slow: true, body: callsBody(part)}
		for _, o := range options {
			o(r)
		}
		if r.key != "" && n > 0 {
			r.key = fmt.Sprintf("%s-%d", r.key, n)
		}
		var batch wire.Batch
		_, err := s.client.do(ctx, r, &batch)
		if err == nil && len(batch.IDs) != len(part) {
			err = fmt.Errorf("the server returned %d ids for %d calls", len(batch.IDs), len(part))
		}
		if refused, ok := errors.AsType[*APIError](err); ok && refused.Line > 0 {
			refused.Line += len(ids)
		}
		if err != nil && n > 0 {
			return ids, &BatchError{Accepted: len(ids), Err: err}
		}
		if err != nil {
			return nil, err
		}
		ids = append(ids, batch.IDs...)
	}
	return ids, nil
}

// callsBody encodes calls as newline-delimited JSON, one at a time.
func callsBody(calls []wire.Call) *body {
	return &body{
		open:        func() (io.ReadCloser, error) { return io.NopCloser(&callReader{rest: calls}), nil },
		size:        -1,
		contentType: wire.TypeNDJSON,
	}
}

type callReader struct {
	rest []wire.Call
	n    int
	buf  bytes.Buffer
}

func (r *callReader) Read(p []byte) (int, error) {
	for r.buf.Len() < len(p) && len(r.rest) > 0 {
		b, err := encode(&r.rest[0])
		if err != nil {
			return 0, fmt.Errorf("encode call %d: %w", r.n, err)
		}
		r.buf.Write(b)
		r.buf.WriteByte('\n')
		r.rest = r.rest[1:]
		r.n++
	}
	return r.buf.Read(p)
}
