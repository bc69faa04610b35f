package sandbox

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// refusalGrace is how long a guest can continue after a refusal, to release its locks and report the failure.
const refusalGrace = 10 * time.Second

// refusal records that an attempt needed something that the sandbox does not provide, such as a host without a connection.
//
// To the guest, this looks like an outage, and real code handles outages: it logs the error and returns. The task
// would then succeed with its work undone. So the first refusal decides the outcome, whatever the guest does afterwards.
type refusal struct {
	Type    string `json:"type"`
	Message string `json:"message"`
}

// noConnection returns the refusal for a reply with frame.CodeNoConnection.
func noConnection(message []byte) *refusal {
	return &refusal{Type: "no_connection", Message: string(message)}
}

// decodeRefusal returns nil unless arg describes a refusal.
func decodeRefusal(arg []byte) *refusal {
	var f refusal
	if len(arg) > frame.MaxMessage || json.Unmarshal(arg, &f) != nil || f.Message == "" {
		return nil
	}
	return &f
}

// failure returns the refusal in the format of FAIL. It keeps the trace of the guest's own failure if there is room for it.
func (f *refusal) failure(ofGuest []byte) []byte {
	var own struct {
		Trace string `json:"trace"`
	}
	_ = json.Unmarshal(ofGuest, &own) // the guest need not have failed
	// JSON needs up to six bytes for a character, so these lengths always fit.
	fields := map[string]any{"type": fmt.Sprintf("%.64s", f.Type), "message": fmt.Sprintf("%.600s", f.Message), "retry": false}
	short, _ := json.Marshal(fields) // strings and booleans cannot fail
	fields["message"], fields["trace"] = f.Message, own.Trace
	if whole, _ := json.Marshal(fields); len(whole) <= frame.MaxMessage {
		return whole
	}
	return short
}

// answerRefuse validates and answers REFUSE. The refusal takes effect in continuation.call, which also sees replayed calls.
func (r *runner) answerRefuse(arg []byte) uint64 {
	switch {
	case r.attempt.Describe, r.attempt.Load:
		return r.refuse(abi.CodeMoment, errNoTask)
	case len(arg) > 0 && decodeRefusal(arg) == nil:
		return r.refuse(abi.CodeArgument, "REFUSE accepts {type, message}, with at most 4096 bytes")
	case len(arg) == 0 && r.host.refusal != nil:
		return r.answer(r.host.refusal.failure(nil))
	}
	return 0
}

// recordRefusal keeps the attempt's first refusal, and starts the grace period.
func (r *runner) recordRefusal(f *refusal) {
	if r.host.refusal != nil {
		return
	}
	r.host.refusal = f
	if !r.attempt.Inspect { // a person in a debugger needs more time
		r.stop.shorten(refusalGrace)
	}
}
