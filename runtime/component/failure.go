package component

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/component/witjson"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// failure is the argument of FAIL.
type failure struct {
	Type    string          `json:"type,omitempty"`
	Message string          `json:"message"`
	Value   json.RawMessage `json:"value,omitempty"`
	Retry   *bool           `json:"retry,omitempty"`
	After   string          `json:"after,omitempty"`
	Restart bool            `json:"restart,omitempty"`
}

// failureOf describes the payload of an err.
func (r *Runner) failureOf(payload canon.Value) (*failure, error) {
	if payload.Type == nil {
		return &failure{Message: "the function has returned an error"}, nil
	}
	f := &failure{}
	err := witjson.Encode(payload, func(piece []byte) {
		r.sandbox.Charge(2 * int64(len(piece))) // with the message
		f.Value = append(f.Value, piece...)
	})
	if err != nil {
		return nil, err
	}
	if kind := payload.Type.Kind; kind == wit.Variant || kind == wit.Enum {
		index, inner := payload.Case()
		f.Type, payload = r.errorType(witjson.Name(payload.Type.Fields[index].Name)), inner
	}
	switch {
	case payload.Type == nil:
		f.Message = "the function has returned the error " + string(f.Value)
	case payload.Type.Kind == wit.String:
		f.Message = string(payload.Bytes())
	default:
		f.Message = string(f.Value)
	}
	return f, nil
}

// errorType adds a prefix to a name that means something else to Windrow. For example, a case named skipped must still fail the task.
func (r *Runner) errorType(name string) string {
	special := []string{queue.ErrSkipped, queue.ErrStateConflict, queue.ErrReplaced, queue.ErrMarked}
	if slices.Contains(queue.ReservedErrors, name) || slices.Contains(special, name) || name == queue.ErrCancelled && !r.cancelled {
		return "guest_" + name
	}
	return name
}

// fail reports a failure. If that is too large for FAIL, the log gets the message. Cutting it could leave a part
// of a secret, which the worker would not recognize.
func (r *Runner) fail(f *failure) {
	const maxType = 65 // the host replaces a type of that length
	f.Type = queue.ClipText(f.Type, maxType)
	fits := func() bool {
		return len(f.Message)+len(f.Value) < frame.MaxMessage && len(encode(f)) <= frame.MaxMessage
	}
	if !fits() {
		r.sandbox.Call(abi.OpLog, []byte(f.Message))
		f.Message = "the error is too long for its message: see the log"
	}
	if !fits() {
		f.Value = nil
	}
	r.sandbox.Call(abi.OpFail, encode(f))
}

// encode returns the JSON of a value that has one.
func encode(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic(err)
	}
	return bytes.TrimSpace(b.Bytes())
}
