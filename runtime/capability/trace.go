package capability

import (
	"context"

	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// spanNames has the names of the spans of host calls. An HTTP request has a span of its own.
var spanNames = map[int32]string{
	abi.OpKeep: "save checkpoint", abi.OpKept: "read checkpoint", abi.OpDescribe: "describe connection",
	abi.OpEmit: "emit asset event", abi.OpStart: "start run", abi.OpEvents: "read asset events", abi.OpGet: "read state", abi.OpCommit: "change state",
	abi.OpSecret: "read secret", abi.OpVariable: "read variable", abi.OpPresign: "presign URL", abi.OpSetVariable: "set variable",
	abi.OpRuns: "read runs", abi.OpSteps: "read steps", abi.OpResult: "read result", abi.OpTrigger: "start workflow", abi.OpAPI: "call API",
}

// startSpan starts the span of a host call.
func startSpan(ctx context.Context, operation int32) (context.Context, *tracing.Span) {
	name := spanNames[operation]
	if name == "" {
		return ctx, nil
	}
	return tracing.Start(ctx, tracing.Internal, name)
}

// errorType returns the type of an error for a trace.
func errorType(code int64) string {
	switch code {
	case abi.CodeConflict:
		return "conflict"
	case abi.CodeRefused:
		return "refused"
	default:
		return "invalid_argument"
	}
}
