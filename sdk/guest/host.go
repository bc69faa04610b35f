package guest

import (
	"fmt"

	"github.com/windrow-dev/windrow/sdk/abi"
)

// Operations of a host in version 1 of the ABI. A host can support more.
const (
	OpOutput    = abi.OpOutput
	OpFail      = abi.OpFail
	OpLog       = abi.OpLog
	OpProgress  = abi.OpProgress
	OpRemaining = abi.OpRemaining
	OpSpawn     = abi.OpSpawn
	OpDefer     = abi.OpDefer
	OpReplace   = abi.OpReplace
	OpKeep      = abi.OpKeep
	OpKept      = abi.OpKept
	OpHTTP      = abi.OpHTTP
	OpConnect   = abi.OpConnect
	OpSend      = abi.OpSend
	OpReceive   = abi.OpReceive
	OpClose     = abi.OpClose
	OpPoll      = abi.OpPoll
	OpTrySend   = abi.OpTrySend
	OpGet       = abi.OpGet
	OpChange    = abi.OpChange
	OpCommit    = abi.OpCommit
	OpDiscard   = abi.OpDiscard
	OpDescribe  = abi.OpDescribe
	OpEmit      = abi.OpEmit
	OpEvents    = abi.OpEvents
	OpStart     = abi.OpStart
	OpSecret    = abi.OpSecret
	OpVariable  = abi.OpVariable
	OpPresign   = abi.OpPresign
	OpWait      = abi.OpWait
	OpCancelled = abi.OpCancelled
)

// Host is the environment of an attempt: the sandbox of a node, or a test.
type Host interface {
	// Call performs an operation. It does not retain the argument, and the
	// caller owns the answer. If the host refuses the operation, the error is a
	// *HostError.
	Call(op int32, arg []byte) (answer []byte, err error)
}

// HostError reports that the host refused an operation.
type HostError struct {
	Code    int64 // negative
	Message string
}

// Error returns the message of the host.
func (e *HostError) Error() string {
	if e.Message == "" {
		return fmt.Sprintf("the host returned error code %d", e.Code)
	}
	return e.Message
}

// Is compares the codes, so that errors.Is matches the variables below.
func (e *HostError) Is(target error) bool {
	t, ok := target.(*HostError)
	return ok && t.Code == e.Code
}

// Errors that a handler can receive from the host.
var (
	// ErrUnknownOp means that the host does not support the operation.
	ErrUnknownOp error = &HostError{Code: abi.CodeUnknown, Message: "the host does not support this operation"}
	// ErrSoftTimeout means that the soft time limit has passed and the handler
	// must finish.
	ErrSoftTimeout error = &HostError{Code: abi.CodeSoft, Message: "the soft timeout has passed"}
	// ErrRefused means that the cluster refused the operation. The message has
	// the reason.
	ErrRefused error = &HostError{Code: abi.CodeRefused, Message: "rejected by the cluster"}
	// ErrConflict means that another task has changed a state key that the attempt has
	// read. The changes of the attempt are discarded.
	ErrConflict error = &HostError{Code: abi.CodeConflict, Message: "the state was changed in the meantime"}
	// ErrTooLarge means that the argument exceeds the limit of the operation.
	ErrTooLarge error = &HostError{Code: abi.CodeSize, Message: "too many bytes for the operation"}
)
