package endpoint

import (
	"context"
	"errors"

	"github.com/gofiber/fiber/v2"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// FieldError returns an error in one field of the request.
func FieldError(field, why string) error { return &wire.FieldError{Field: field, Reason: why} }

// Problem defines the HTTP status and the title of a code.
type Problem struct {
	Status int
	Title  string
}

// Problems lists all codes. Codes of the state machine keep their names.
var Problems = map[string]Problem{
	wire.CodeBadRequest:       {400, "Invalid request"},
	wire.CodeInvalidJSON:      {400, "Invalid JSON"},
	wire.CodeInvalidField:     {400, "Invalid field"},
	wire.CodeDigestMismatch:   {400, "Digest mismatch"},
	wire.CodeUnauthorized:     {401, "Token required"},
	wire.CodeSignInFailed:     {400, "Sign-in failed"},
	wire.CodeProviderFailed:   {502, "The provider of the sign-in does not work"},
	wire.CodeNoRole:           {403, "No role in this cluster"},
	wire.CodeForbidden:        {403, "Not allowed with this token"},
	wire.CodeForbiddenOrigin:  {403, "Cross-origin request refused"},
	wire.CodeForbiddenHost:    {403, "Unknown Host header"},
	wire.CodeNotAssigned:      {403, "You are not an assignee"},
	wire.CodeNotFound:         {404, "Not found"},
	wire.CodeNoRoute:          {404, "No such endpoint"},
	wire.CodeModuleNotFound:   {404, "Module not found"},
	wire.CodeTaskNotFound:     {404, "Task not found in the module"},
	wire.CodePoolNotFound:     {404, "Pool not found"},
	wire.CodeMethodNotAllowed: {405, "Method not allowed"},
	wire.CodeTimeout:          {408, "Request timed out"},
	wire.CodeAmbiguousID:      {409, "Ambiguous short id"},
	wire.CodeModuleInUse:      {409, "Module in use"},
	wire.CodeIdempotency:      {409, "Idempotency key already used for another request"},
	wire.CodeDuplicate:        {409, "An unfinished task has this unique key"},
	wire.CodeThrottled:        {409, "Throttled"},
	wire.CodePoolTooSmall:     {409, "Pool too small"},
	wire.CodeTooManyQueues:    {409, "Too many queues"},
	wire.CodeTooManySchedules: {409, "Too many schedules"},
	wire.CodeTooManyWebhooks:  {409, "Too many webhooks"},
	wire.CodeSettingsFull:     {409, "Too many settings"},
	wire.CodeNamespaceStopped: {409, "Namespace stopped"},
	wire.CodeModuleStopped:    {409, "Module stopped"},
	wire.CodeQuota:            {429, "Quota of the namespace used up"},
	wire.CodeNoSecretsKey:     {422, "No key for secrets"},
	wire.CodeChoiceRequired:   {409, "Choose resume or from_start"},
	wire.CodeAlreadyEnded:     {409, "Already finished"},
	wire.CodeRunning:          {409, "Still running"},
	wire.CodeNameTaken:        {409, "Name already in use"},
	wire.CodeMissingParts:     {409, "Parts of the module are missing"},
	wire.CodeConflict:         {409, "Conflict with the current state"},
	wire.CodeNotNumber:        {409, "Not a whole number"},
	"exists":                  {409, "Already exists"},
	"stage_expired":           {409, "The batch arrived too slowly"},
	"session_ended":           {409, "Worker session ended"},
	"version":                 {409, "The cluster runs another version"},
	wire.CodeTooLarge:         {413, "Too large"},
	wire.CodeUnsupportedType:  {415, "Unsupported content type"},
	wire.CodeInvalidModule:    {422, "Invalid module"},
	wire.CodeUnsupported:      {422, "Not supported by this version"},
	wire.CodeIdempotencyFull:  {429, "Too many idempotency keys"},
	wire.CodeThrottleFull:     {429, "Too many throttle keys"},
	wire.CodeHeaderTooLarge:   {431, "Header too large"},
	wire.CodeInternal:         {500, "Internal error"},
	wire.CodeBusy:             {503, "Node busy"},
	wire.CodeNoLeader:         {503, "The cluster has no leader"},
	wire.CodeUnknownOutcome:   {504, "Unknown outcome"},
	wire.CodeDiskFull:         {507, "Disk full"},
	wire.CodeMemoryFull:       {507, "Memory full"},
}

// ProblemOf returns what the client sees of an error. An error that is not meant for
// clients becomes an internal error without its text.
func ProblemOf(err error) wire.Problem {
	e := asError(err)
	p, ok := Problems[e.Code]
	if !ok {
		p = Problem{500, "Internal error"}
	}
	return wire.Problem{Title: p.Title, Status: p.Status, Detail: e.Detail, Code: e.Code, Field: e.Field, Line: e.Line, ID: e.ID, Missing: e.Missing}
}

func asError(err error) *refusal.Error {
	if e := refusal.Of(err); e != nil {
		return e
	}
	if e, ok := errors.AsType[*fiber.Error](err); ok {
		return ofFiber(e)
	}
	return ofNode(err)
}

func ofNode(err error) *refusal.Error {
	switch {
	case errors.Is(err, command.ErrUnknownOutcome):
		return refusal.New(wire.CodeUnknownOutcome, "the request may have taken effect: repeat it with the same Idempotency-Key, or check the result")
	case errors.Is(err, command.ErrNoLeader):
		return refusal.New(wire.CodeNoLeader, "nothing was changed: try again in a few seconds. If this continues, see GET /v1/cluster")
	case errors.Is(err, ErrDiskFull):
		return refusal.New(wire.CodeDiskFull, "nothing was changed: free disk space in the data directory of this node, and try again")
	case errors.Is(err, ErrBusy):
		return refusal.New(wire.CodeBusy, "nothing was changed: try again in a few seconds, or send smaller requests")
	case errors.Is(err, ErrNotFound):
		return refusal.New(wire.CodeNotFound, "the requested object does not exist")
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return refusal.New(wire.CodeBusy, "the node did not respond in time, or is shutting down: try again, or use another node")
	}
	return &refusal.Error{Code: wire.CodeInternal}
}

// ofFiber converts errors of Fiber and fasthttp.
func ofFiber(e *fiber.Error) *refusal.Error {
	switch e.Code {
	case fiber.StatusNotFound:
		return refusal.New(wire.CodeNoRoute, "no endpoint has this path: GET /docs lists all endpoints")
	case fiber.StatusMethodNotAllowed:
		return refusal.New(wire.CodeMethodNotAllowed, "the Allow header lists the methods of this endpoint")
	case fiber.StatusRequestEntityTooLarge:
		return refusal.New(wire.CodeTooLarge, "the body is larger than any endpoint accepts: send less, or raise --max-files, --max-value or --max-module")
	case fiber.StatusRequestHeaderFieldsTooLarge:
		return refusal.New(wire.CodeHeaderTooLarge, "the request line and headers are too large: the limit is %d bytes", HeaderLimit)
	case fiber.StatusRequestTimeout, fiber.StatusBadGateway:
		return refusal.New(wire.CodeTimeout, "the request arrived too slowly: send it again, or in smaller parts")
	case fiber.StatusInternalServerError:
		return &refusal.Error{Code: wire.CodeInternal}
	}
	return refusal.New(wire.CodeBadRequest, "not a valid HTTP/1.1 request: check the method, path and headers")
}

// Refused turns a refusal of the state machine into an Error. It returns nil if the
// command was accepted.
func Refused(r *command.Result) error {
	if r.Code == command.OK {
		return nil
	}
	e := &refusal.Error{Code: string(r.Code), Detail: r.Detail}
	if len(r.IDs) > 0 {
		e.ID = r.IDs[0].String()
	}
	return e
}
