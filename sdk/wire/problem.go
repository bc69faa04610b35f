package wire

import "fmt"

// Problem is an error response as defined by RFC 9457. Code is stable. Detail
// explains how to fix the problem.
type Problem struct {
	Type   string `json:"type,omitempty"` // "about:blank" if omitted
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail,omitempty"`
	Code   string `json:"code"`
	// Field is the path of the invalid field. Line is the number of the call in
	// a batch, counted from 1.
	Field string `json:"field,omitempty"`
	Line  int    `json:"line,omitempty"`
	// ID is the id of the existing task. Only the code "duplicate" has it.
	ID string `json:"id,omitempty"`
	// Missing lists the digests of the parts to send. Only the code "missing_parts" has it.
	Missing []string `json:"missing,omitempty"`
	// Incident identifies an internal error in the log of the node.
	Incident string `json:"incident,omitempty"`
}

// Error returns the detail, or the title if there is none, with the status and
// code.
func (p *Problem) Error() string {
	if p.Detail == "" {
		return fmt.Sprintf("%s (%d %s)", p.Title, p.Status, p.Code)
	}
	return fmt.Sprintf("%s (%d %s)", p.Detail, p.Status, p.Code)
}

// Codes of problems. Codes of refused commands come from the state machine.
const (
	CodeBadRequest       = "bad_request"      // the request is malformed
	CodeInvalidJSON      = "invalid_json"     //
	CodeInvalidField     = "invalid_field"    // one field is invalid; see field
	CodeUnauthorized     = "unauthorized"     //
	CodeForbidden        = "forbidden"        // the token lacks a right or the namespace
	CodeForbiddenOrigin  = "forbidden_origin" // a web page of another origin
	CodeForbiddenHost    = "forbidden_host"   // the Host header is not loopback
	CodeNotFound         = "not_found"        //
	CodeAmbiguousID      = "ambiguous_id"     // several tasks or runs have this short id
	CodeNoRoute          = "no_route"         //
	CodeMethodNotAllowed = "method_not_allowed"
	CodeTooLarge         = "too_large"
	CodeHeaderTooLarge   = "header_too_large"
	CodeUnsupportedType  = "unsupported_media_type"
	CodeUnsupported      = "unsupported" // known, but not supported by this version
	CodeModuleNotFound   = "module_not_found"
	CodeTaskNotFound     = "task_not_found"
	CodeInvalidModule    = "invalid_module"
	CodeModuleInUse      = "module_in_use"
	CodeIdempotency      = "idempotency_conflict"
	CodeIdempotencyFull  = "idempotency_full" // the limit of stored idempotency keys is reached
	CodeDuplicate        = "duplicate"
	CodeThrottled        = "throttled"     // a call with this throttle key was accepted recently
	CodeThrottleFull     = "throttle_full" // the limit of stored throttle keys is reached
	CodePoolNotFound     = "pool_not_found"
	CodePoolTooSmall     = "pool_too_small"
	CodeTooManyQueues    = "too_many_queues"
	CodeTooManySchedules = "too_many_schedules"
	CodeTooManyWebhooks  = "too_many_webhooks"
	CodeSettingsFull     = "settings_full"     // the limit of variables, secrets and connections, or of their size, is reached
	CodeQuota            = "quota_exceeded"    // the detail names the quota
	CodeNamespaceStopped = "namespace_stopped" // the namespace accepts no new work
	CodeModuleStopped    = "module_stopped"    // the module accepts no new calls
	CodeNoSecretsKey     = "no_secrets_key"
	CodeChoiceRequired   = "choice_required"
	CodeAlreadyEnded     = "already_ended"
	CodeRunning          = "running"
	CodeNameTaken        = "name_taken"
	CodeNotAssigned      = "not_assigned"
	CodeConflict         = "conflict"
	CodeNotNumber        = "not_a_number" // the state key has no whole number to add to
	CodeDigestMismatch   = "digest_mismatch"
	CodeMissingParts     = "missing_parts"   // the namespace lacks parts that an upload has left out
	CodeBusy             = "busy"            // try again soon
	CodeNoLeader         = "no_leader"       // try again soon
	CodeUnknownOutcome   = "unknown_outcome" // the request may or may not have taken effect
	CodeDiskFull         = "disk_full"
	CodeMemoryFull       = "memory_full"
	CodeTimeout          = "timeout"
	CodeInternal         = "internal"
	CodeSignInFailed     = "signin_failed"   // the detail tells the person what to do
	CodeProviderFailed   = "provider_failed" // the OpenID Connect provider does not work
	CodeNoRole           = "no_role"         // the person has signed in, but no rule gives a role
)
