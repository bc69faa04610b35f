package submit

import (
	"slices"

	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// fieldError returns an error about one field.
func fieldError(field, why string) error { return &wire.FieldError{Field: field, Reason: why} }

// temporary lists the codes of errors that can be gone a moment later.
var temporary = []string{wire.CodeTimeout, wire.CodeQuota, wire.CodeIdempotencyFull, wire.CodeThrottleFull, wire.CodeInternal,
	wire.CodeBusy, wire.CodeNoLeader, wire.CodeUnknownOutcome, wire.CodeDiskFull, wire.CodeMemoryFull}

// permanentError converts an error like refusal.Of. It returns nil if the same request can succeed
// later.
func permanentError(err error) *refusal.Error {
	e := refusal.Of(err)
	if e == nil || slices.Contains(temporary, e.Code) {
		return nil
	}
	return e
}

// taskError converts an error about the request of a task. If the request itself is wrong,
// failed is the error of the task. Otherwise the caller tries again.
func taskError(kind string, err error) (failed *queue.Error, again error) {
	if e := permanentError(err); e != nil {
		return &queue.Error{Type: kind, Message: e.Detail}, nil //nolint:nilerr // it becomes the task's error
	}
	return nil, err
}
