package command

import "github.com/windrow-dev/windrow/queue"

// Code is the reason why the machine refused a command, or empty if it accepted
// it. A refusal is a normal result and is the same on every server.
type Code string

// Codes. The API returns them to users unchanged.
const (
	OK                   Code = ""
	CodeNotFound         Code = "not_found"
	CodeModuleNotFound   Code = "module_not_found"
	CodeTaskNotFound     Code = "task_not_found"
	CodeIdempotency      Code = "idempotency_conflict"
	CodeIdempotencyFull  Code = "idempotency_full"
	CodeDuplicate        Code = "duplicate"
	CodeThrottled        Code = "throttled"
	CodeThrottleFull     Code = "throttle_full"
	CodeExists           Code = "exists"
	CodeInUse            Code = "module_in_use"
	CodePoolNotFound     Code = "pool_not_found"
	CodePoolTooSmall     Code = "pool_too_small"
	CodeTooManyQueues    Code = "too_many_queues"
	CodeTooManySchedules Code = "too_many_schedules"
	CodeNextTick         Code = "next_tick"
	CodeConflict         Code = "conflict"
	CodeNameTaken        Code = "name_taken"
	CodeStage            Code = "stage_expired"
	CodeEnded            Code = "already_ended"
	CodeRunning          Code = "running"
	CodeSession          Code = "session_ended"
	CodeVersion          Code = "version"
	CodeTooManyWebhooks  Code = "too_many_webhooks"
	CodeSettingsFull     Code = "settings_full"
	CodeTooLarge         Code = "too_large"
	CodeQuota            Code = "quota_exceeded"
	CodeNamespaceStop    Code = "namespace_stopped"
	CodeModuleStop       Code = "module_stopped"
	CodeNotAssigned      Code = "not_assigned"
	CodeUnauthorized     Code = "unauthorized"
	CodeNotNumber        Code = "not_a_number"
	// CodeIsolated reports that the command made the state machine panic. It
	// changed nothing.
	CodeIsolated Code = "internal"
)

// Result is the result of a command.
type Result struct {
	Code   Code
	Detail string // for people
	// Reason is the cause of a refusal by the machine, which may store it. It is not encoded.
	Reason queue.Reason `codec:"-"`
	// Replayed reports that the idempotency key was known. IDs are those of the
	// first request.
	Replayed bool
	// IDs lists the created tasks. With CodeDuplicate or CodeThrottled it has
	// the id of the existing task.
	IDs []queue.ID
	// Session is the id of the opened session.
	Session queue.Fence
	// Version is the version of a stored document. Created reports whether it
	// is new.
	Version uint32
	Created bool
	// Refused lists the indexes of the command's items that were refused, such
	// as results with a stale fence.
	Refused []uint32
}

// Refuse returns the result of a refused command. See queue.NewReason for reason and details.
func Refuse(code Code, reason string, details ...any) *Result {
	return RefuseFor(code, queue.NewReason(reason, details...))
}

// VersionConflict returns the result of a command that expected another version of a document, or none.
func VersionConflict(name string, expected uint32) *Result {
	if expected == NoVersion {
		return Refuse(CodeConflict, "document_exists", name)
	}
	return Refuse(CodeConflict, "version_outdated", expected)
}

// RefuseFor works like Refuse for an existing reason.
func RefuseFor(code Code, why queue.Reason) *Result {
	return &Result{Code: code, Detail: why.String(), Reason: why}
}

// About adds the ids of the tasks or runs that cause a refusal.
func (x *Result) About(ids ...queue.ID) *Result {
	x.IDs = ids
	return x
}

// Because adds the text of an error, if there is one, for the proposer. It is never stored.
func (x *Result) Because(err error) *Result {
	if err != nil {
		x.Detail += ": " + err.Error()
	}
	return x
}

// AsError returns a refusal as the error of a task or a schedule.
func (x *Result) AsError() *queue.Error {
	return &queue.Error{Type: string(x.Code), Message: x.Detail, Reason: x.Reason}
}
