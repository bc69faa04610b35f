package queue

import (
	"errors"
	"strconv"
	"strings"

	"github.com/windrow-dev/windrow/internal/codec"
)

// Outcome is the outcome of an attempt, as reported by the worker.
type Outcome struct {
	OK     bool   `codec:"-"`
	Result []byte // one JSON text if OK; nil means null
	// Blob is the digest of the result if it is larger than MaxInline. Result
	// is nil then.
	Blob   string
	Error  *Error `codec:"unless=OK"` // set if not OK
	Usage  Usage
	Log    []byte // end of the attempt's log, at most LogTail bytes
	LogLen int64  // number of bytes that the guest wrote to its log
	// LogBlob is the digest of the whole log if it is longer than LogTail.
	LogBlob string
	// Progress is the last progress report, one JSON text of at most
	// MaxProgress bytes, or nil.
	Progress []byte
	// Children lists the child runs that the attempt has requested. They also start if it has failed.
	Children []ChildRun
	// ChildrenBlob is the digest of a ChildList that is too large for a report. Children is nil then.
	ChildrenBlob string
	// Defer is set if the task must wait.
	Defer *Deferral
	// Interruption is ErrRevoked or ErrTimeout if the cancellation was raised in the running code.
	Interruption string
	// Skip lists the downstream nodes that this branch has not chosen.
	Skip []uint32
	// State lists the changes of the key-value state that take effect if the attempt is
	// OK.
	State []StateChange
	// Layer is the digest of the attempt's changes of the files that its run shares. They
	// count if it is OK.
	Layer string
	// Record is set if the task's function waits, and continues from it. The record of a failed
	// attempt is only for a replay.
	Record *OpaqueRecord
	// Started and Finished are Unix nanoseconds of the worker's clock. They are
	// shown to people and never used for decisions.
	Started, Finished int64
	Artifacts         Artifacts
}

// FinishDecoding derives OK, so that no decoded outcome fails without an error.
func (o *Outcome) FinishDecoding() error {
	o.OK = o.Error == nil
	return nil
}

// OpaqueRecord holds the state of a durable function at the end of an attempt. Only a sandbox decodes it.
type OpaqueRecord struct {
	// Data is encrypted everywhere outside a worker.
	Data []byte
	// Blob is the digest of Data if that is large. Data is nil then.
	Blob string
	// Base is the digest of the record's beginning, if that is a large snapshot. Successive records share this blob.
	Base string
	// Commits counts the exactly_once commits since the last wait, including one that is about to be made. A running
	// attempt reports only its first commit, so there can be more.
	Commits uint32
	// Code lists the digests of the blobs with the language runtime and the images that the record needs.
	Code []string
}

// Usage is the resource usage of an attempt.
type Usage struct {
	WallNanos   int64
	CPUNanos    int64
	MemoryBytes int64 // largest size of the guest's linear memory
}

// Error is the error of a failed attempt. Type is one of the Err… constants
// below or a name that the guest chose.
type Error struct {
	Type    string `json:"type"`
	Message string `json:"message" codec:"unless=Reason"`
	// Reason is set for errors of the state machine and some of the leader. Message is then its
	// sentence, which is not stored.
	Reason Reason `json:"-"`
	// ExitCode is the guest's exit code if Type is exit_code.
	ExitCode int32 `json:"exit_code,omitempty"`
	// Trace is the guest's stack trace, if it sent one.
	Trace string `json:"trace,omitempty"`
	// Value is JSON that the guest has failed with, such as the err of a WIT result. It is shown among the details.
	Value string `json:"-"`
	// Retry overrides the retry policy if it is not nil.
	Retry *bool `json:"-"`
	// After is the delay in nanoseconds that the guest requested before the
	// next attempt. 0 leaves the delay to the policy.
	After int64 `json:"-"`
	// Restart allows a retry even if the call has waited or committed, so that it repeats finished work.
	Restart bool `json:"-"`
	// Loss is set if the worker has ended the attempt for a cause that Type does not name. See LossOf.
	Loss Loss `json:"-"`
	// NoSideEffects reports that a lost attempt is known to have affected nothing outside its sandbox.
	NoSideEffects bool `json:"-"`
}

// FinishDecoding puts the reason into the words of this program.
func (e *Error) FinishDecoding() error {
	if e.Reason.Code != "" {
		e.Message = e.Reason.String()
	}
	return nil
}

// ReservedErrors lists the error types that only the queue and the host can set. A
// guest could otherwise end its task as revoked, or report a worker as lost.
// The type fatal is not reserved.
var ReservedErrors = []string{
	ErrExitCode, ErrTrap, ErrTimeout, ErrSoftTimeout, ErrCPUTimeout, ErrOutOfMemory, ErrStackOverflow,
	ErrOutputTooLarge, ErrInputTooLarge, ErrInputDamaged, ErrInvalidOutput, ErrExpression, ErrCrashed, ErrWorkerLost,
	ErrExpired, ErrRevoked, ErrDependency, ErrUnavailable, ErrDiverged, ErrOutage,
}

// Error types of an attempt.
const (
	ErrExitCode       = "exit_code"            // a command ended with a code that does not mean success
	ErrTrap           = "trap"                 // unreachable, division by zero, out of bounds …
	ErrDiverged       = "diverged"             // a function cannot continue from its record
	ErrTimeout        = "timeout"              // ended at its deadline
	ErrCPUTimeout     = "cpu_timeout"          // ended at its limit of processor time
	ErrSoftTimeout    = "soft_timeout"         // a host call after the soft limit
	ErrOutOfMemory    = "out_of_memory"        // the guest gave up after it reached its memory limit
	ErrStackOverflow  = "stack_overflow"       //
	ErrOutputTooLarge = "output_too_large"     //
	ErrInputTooLarge  = "input_too_large"      //
	ErrInputDamaged   = "input_damaged"        // the stored arguments cannot be read
	ErrArguments      = "invalid_arguments"    // the arguments do not match the task's schema; guests use this type, too
	ErrInvalidOutput  = "invalid_output"       // stdout or OUTPUT does not have the requested format
	ErrExpression     = "expression_error"     //
	ErrCrashed        = "sandbox_crashed"      // the sandbox process died for another reason than its deadline
	ErrWorkerLost     = "worker_lost"          // the worker was lost during the attempt
	ErrExpired        = "expired"              // not started before its expiry
	ErrRevoked        = "revoked"              //
	ErrCancelled      = "cancelled"            // the guest has cleaned up after a revoke
	ErrReplaced       = "replaced"             // replaced by a newer call with the same debounce key
	ErrDependency     = "dependency"           // an upstream node failed
	ErrSkipped        = "skipped"              // not an error: the task asked to be skipped
	ErrStateConflict  = "state_conflict"       // another task has changed a state key that the attempt has read
	ErrMarked         = "marked"               // a user marked the node as failed
	ErrFatal          = "fatal"                // the guest ruled out a retry
	ErrUnavailable    = "module_unavailable"   // the worker could not load the module
	ErrOutage         = "database_unavailable" // an exactly_once database was lost or is unreachable
)

// fromOutside lists the errors that end an attempt from outside, so that its own code cannot
// handle them.
var fromOutside = map[string]bool{ErrTimeout: true, ErrCPUTimeout: true, ErrOutOfMemory: true, ErrStackOverflow: true, ErrTrap: true, ErrCrashed: true,
	ErrOutputTooLarge: true, ErrInputTooLarge: true, ErrInputDamaged: true, ErrInvalidOutput: true, ErrUnavailable: true, ErrOutage: true}

// IsFromOutside reports whether the error has ended an attempt from outside, so that the code of
// the task could not handle it. A timeout is an example.
func (e *Error) IsFromOutside() bool { return fromOutside[e.Type] && !e.Postpones() }

// Postpones reports whether a worker could not continue a function from its record. The next attempt then uses up no retry.
func (e *Error) Postpones() bool { return e.Type == ErrUnavailable && e.After > 0 }

// IsLoss reports whether the attempt was lost rather than failed. Repeating it uses up no retry.
func (e *Error) IsLoss() bool { return e.Loss != 0 || e.Type == ErrCrashed || e.Type == ErrWorkerLost }

// ExitTempFail is EX_TEMPFAIL, the exit code with which a command asks for a
// retry.
const ExitTempFail = 75

// PermanentError reports that retrying cannot help. An attempt that runs into
// it fails with Err.
type PermanentError struct{ Err *Error }

// Error implements error.
func (l *PermanentError) Error() string { return l.Err.Type + ": " + l.Err.Message }

// Deferral ends an attempt but not its task. The task waits without a worker
// slot and continues in a new instance after the first of these events.
type Deferral struct {
	// State is passed to the next instance: one JSON text of at most MaxInline
	// bytes.
	State []byte
	// Wait lists the runs that must all have ended.
	Wait []ID
	// After is the longest wait in nanoseconds, 0 for no limit.
	After int64
	// Replace makes the result of the only run in Wait the task's own result,
	// as Celery's replace does. No further instance starts.
	Replace bool

	// The other fields are only for an outcome with a record, which has no State.

	// Any ends the wait with the first run in Wait that ends.
	Any bool
	// Restartable lets the retry policy start the call again despite this wait, as Airflow's tasks expect.
	Restartable bool
	// Signals lists the names of the signals that end the wait.
	Signals []string
	// Cancelled reports that the function knows of its revoke, and waits while it cleans up.
	Cancelled bool
	// CancelRun is a child run to cancel, and Send a signal to deliver. They take effect
	// together with the wait, and therefore exactly once.
	CancelRun ID
	Send      *Signal
}

// Signal is a signal that one task sends to another.
type Signal struct {
	To    ID // a task, or a run that has only one
	Name  string
	Value []byte // one JSON text
}

// ChildList is the format of Outcome.ChildrenBlob.
type ChildList struct{ Children []ChildRun }

// ChildRun is a canvas that a guest submits. Its run starts when the result of
// the attempt is accepted. If the result is refused, it never starts.
type ChildRun struct {
	ID     ID // id of the run, chosen by the worker
	Canvas []byte
}

// LogQuery selects the parts of a task's log.
type LogQuery struct {
	Attempt uint32 // 0 selects all attempts
	Follow  bool   // continue until the task has ended
	After   LogPosition
}

// LogPosition is a position in a task's log: after a number of bytes of an attempt's
// log. If another worker repeats the attempt, its log starts again.
type LogPosition struct {
	Attempt uint32 // 0 is the start of the log
	Offset  int64
	Worker  string
}

// String returns the position as the id of an event.
func (p LogPosition) String() string {
	return strconv.FormatUint(uint64(p.Attempt), 10) + "-" + strconv.FormatInt(p.Offset, 10) + "-" + p.Worker
}

// LogSink receives a task's log. An error ends it.
type LogSink interface {
	// Log receives the next bytes, which end at p.
	Log(p LogPosition, b []byte) error
	// Progress receives the newest progress of an attempt, one JSON text. It can skip
	// values that follow each other quickly.
	Progress(attempt uint32, b []byte) error
}

// Append appends the encoded record to dst.
func (r *OpaqueRecord) Append(dst []byte) []byte { return codec.Append(dst, r) }

// DecodeRecord decodes the result of Append, unless it exceeds a limit. Data aliases b.
func DecodeRecord(b []byte) (OpaqueRecord, error) { return codec.Decode[OpaqueRecord](b) }

// FinishDecoding checks the limits of a record.
func (r *OpaqueRecord) FinishDecoding() error {
	if len(r.Data) > MaxInlineRecord || len(r.Blob)+len(r.Base)+textsSize(r.Code) > MaxRecordDigests {
		return errors.New("the record of a function is too large")
	}
	return nil
}

// Blobs returns the digests of all blobs that a record needs. None contains a space. r can be nil.
func (r *OpaqueRecord) Blobs() []string {
	if r == nil {
		return nil
	}
	return strings.Fields(strings.Join(r.Code, " ") + " " + r.Blob + " " + r.Base)
}

// Waits reports whether the attempt has ended in a wait at which its function continues.
func (o *Outcome) Waits() bool { return o.OK && o.Record != nil && o.Defer != nil && !o.Defer.Replace }

// Fail turns a successful attempt into a failed one. Of its requests, only the child runs remain.
func (o *Outcome) Fail(e *Error) {
	o.OK = false
	o.Error = e
	o.Result = nil
	o.Blob = ""
	o.Artifacts.Files = nil
	if o.Artifacts.Stdout.NeedsResult() {
		o.Artifacts.DropStdout()
	}
	o.Defer = nil
	o.State = nil
	o.Record = nil
}
