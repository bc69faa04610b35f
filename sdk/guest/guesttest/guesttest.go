// Package guesttest runs a module's tasks in unit tests as ordinary Go
// functions, without a node and Wasm.
//
//	func TestGreet(t *testing.T) {
//		a := guesttest.Run(t, "greet", Greeting{Name: "you"})
//		if got := guesttest.Output[string](t, a); got != "Hello, you" {
//			t.Errorf("got %q\n%s", got, a.Log)
//		}
//	}
//
// The input is checked as strictly as a node does at submission. The log has no
// times, so that tests can compare it. Some features of the sandbox are
// missing: the memory limit, the kill at the deadline, and a new instance for
// each attempt. So package variables keep their values between attempts here,
// but never on a node.
package guesttest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Attempt is a finished attempt.
type Attempt struct {
	// Output is the result as JSON; a task without a result has null. It is nil
	// after a failure and while the task waits.
	Output json.RawMessage
	// Failure describes why the attempt failed. It is nil after a success.
	Failure *guest.Failure
	// Log contains the messages that the attempt logged with its Context,
	// without times.
	Log string
	// Progress contains all progress reports of the attempt.
	Progress []json.RawMessage
	// Spawned lists the child runs that the attempt requested. They also start after a failure.
	Spawned []Spawned
	// Revoked lists the runs that the task has cancelled, and Signals the signals that it has sent.
	Revoked []string
	Signals []SentSignal
	// Waiting describes what the task waits for. It is nil if the task does not
	// wait.
	Waiting *Waiting
	// Checkpoint is the task's checkpoint for its next attempt. Pass it on with
	// [WithCheckpoint].
	Checkpoint json.RawMessage
	// State and Shared contain the key-value state after the attempt.
	State, Shared map[string]json.RawMessage
	// Events contains the data of the events that the attempt has emitted, by asset.
	Events map[string][]json.RawMessage
}

// Run runs one attempt at a task of the module that the test belongs to. The
// input is any value that can be encoded as JSON, or a json.RawMessage. Nil
// means a call without input, which can have Args and Kwargs. Run ends the test
// if the module is invalid or has no such task.
func Run(t testing.TB, task string, input any, options ...Option) *Attempt {
	t.Helper()
	manifest := Manifest(t)
	if manifest.Task(task) == nil {
		t.Fatalf("this module has no task %q; its tasks are %v", task, slices.Sorted(slices.Values(manifest.Names())))
	}
	h := &host{call: map[string]any{"task": task, "id": DefaultID, "attempt": 1}, time: DefaultTimeout}
	h.attempt.State, h.attempt.Shared = map[string]json.RawMessage{}, map[string]json.RawMessage{}
	h.events, h.attempt.Events = map[string][]json.RawMessage{}, map[string][]json.RawMessage{}
	h.capabilities, h.secrets, h.variables = manifest.Task(task).Capabilities, map[string]string{}, map[string]json.RawMessage{}
	if input != nil {
		h.call["input"] = input
	}
	h.serveStreams()
	for _, o := range options {
		o(h)
	}
	h.begun = time.Now()
	h.call["deadline"] = h.begun.Add(2 * h.time).UTC() // the soft time limit comes first
	var envelope bytes.Buffer
	e := json.NewEncoder(&envelope)
	e.SetEscapeHTML(false)
	if err := e.Encode(h.call); err != nil {
		t.Fatalf("the call is not valid JSON: %v", err)
	}
	code := guest.ServeStrictly(h, envelope.Bytes())
	h.streams.closeAll()
	h.classify(code)
	return &h.attempt
}

// classify determines the outcome of the attempt, as a node does.
func (h *host) classify(code int32) {
	a := &h.attempt
	switch {
	case a.Failure != nil && reserved[a.Failure.Type]:
		a.Failure.Message = a.Failure.Type + ": " + a.Failure.Message
		a.Failure.Type = "child_failed"
	case a.Failure != nil || code == 0:
	case h.left() == 0:
		a.Failure = &guest.Failure{Type: "soft_timeout", Message: "the task stopped after its soft timeout of " + h.time.String()}
	default:
		a.Failure = &guest.Failure{Type: "exit_code", Message: fmt.Sprintf("the task exited with code %d", code)}
	}
	if a.Failure == nil && h.wrong != nil {
		a.Failure = &guest.Failure{Type: guest.TypeInvalidCanvas, Message: h.wrong.Error()}
	}
	if a.Failure == nil {
		h.commit()
	}
	switch {
	case a.Failure != nil:
		a.Output, a.Waiting = nil, nil
	case a.Waiting != nil:
		a.Output = nil
	case a.Output == nil:
		a.Output = json.RawMessage("null")
	}
}

// reserved lists the error types of a node.
var reserved = map[string]bool{
	"exit_code": true, "trap": true, "timeout": true, "soft_timeout": true, "cpu_timeout": true, "out_of_memory": true, "stack_overflow": true,
	"output_too_large": true, "input_too_large": true, "input_damaged": true, "invalid_output": true, "expression_error": true, "sandbox_crashed": true,
	"database_unavailable": true, "worker_lost": true, "expired": true, "revoked": true, "dependency": true, "module_unavailable": true,
}

// Output decodes the output of an attempt. It ends the test if the attempt
// failed.
func Output[T any](t testing.TB, a *Attempt) T {
	t.Helper()
	var v T
	if a.Failure != nil {
		t.Fatalf("the attempt failed: %s: %s\n%s\n%s", a.Failure.Type, a.Failure.Message, a.Failure.Trace, a.Log)
	}
	if err := json.Unmarshal(a.Output, &v); err != nil {
		t.Fatalf("cannot decode the output as %T: %v\n%s", v, err, a.Output)
	}
	return v
}

// FailedWith reports whether the attempt failed with this error type.
func (a *Attempt) FailedWith(kind string) bool { return a.Failure != nil && a.Failure.Type == kind }

// Retried reports whether the attempt asked for another one.
func (a *Attempt) Retried() bool {
	return a.Failure != nil && a.Failure.Retry != nil && *a.Failure.Retry
}

// Fatal reports whether the attempt failed with a permanent error.
func (a *Attempt) Fatal() bool {
	return a.Failure != nil && a.Failure.Retry != nil && !*a.Failure.Retry
}

// Default id and time limit of a call.
const (
	DefaultID      = "01940000-0000-7000-8000-000000000000"
	DefaultTimeout = 5 * time.Minute
)

// Option changes a call.
type Option func(*host)

// Args sets the positional arguments of the call. The input of Run must be nil.
func Args(values ...any) Option {
	if values == nil {
		values = []any{}
	}
	return func(h *host) { h.call["args"] = values }
}

// Kwargs sets the named arguments of the call. The input of Run must be nil.
func Kwargs(values map[string]any) Option { return func(h *host) { h.call["kwargs"] = values } }

// Number sets the number of the attempt, from 1. The default is 1.
func Number(n int) Option { return func(h *host) { h.call["attempt"] = n } }

// WithCheckpoint sets the checkpoint that an earlier attempt saved.
func WithCheckpoint(kept json.RawMessage) Option {
	return func(h *host) { h.attempt.Checkpoint = kept }
}

// ID sets the id of the task.
func ID(id string) Option { return func(h *host) { h.call["id"] = id } }

// Timeout sets the soft time limit, at which the attempt's Context ends.
// Nothing kills an attempt that continues.
func Timeout(d time.Duration) Option { return func(h *host) { h.time = d } }

// Answer replaces an operation of the host, which a task calls with
// Context.HostCall or with another method of the SDK.
func Answer(op int32, answer func(arg []byte) ([]byte, error)) Option {
	return func(h *host) {
		if h.answers == nil {
			h.answers = map[int32]func([]byte) ([]byte, error){}
		}
		h.answers[op] = answer
	}
}

// host is the host of an attempt in a test.
type host struct {
	call    map[string]any
	time    time.Duration
	begun   time.Time
	answers map[int32]func([]byte) ([]byte, error)
	attempt Attempt
	asked   int   // size of the canvases and the state in bytes
	wrong   error // error in a canvas
	warned  bool  // the guest knows that the soft time limit has passed
	streams *streams
	resumes []any // answers to the next waits

	changes []stateChange
	events  map[string][]json.RawMessage // extra data by asset

	capabilities []string // of the task
	secrets      map[string]string
	variables    map[string]json.RawMessage
}

// Limits of the operations, the same as on a node.
const (
	maxFailure  = 4 << 10
	maxProgress = 64 << 10
	maxKept     = 64 << 10
)

// Call implements guest.Host.
func (h *host) Call(op int32, arg []byte) ([]byte, error) {
	if answer := h.answers[op]; answer != nil {
		return answer(arg)
	}
	switch op {
	case guest.OpOutput, guest.OpSpawn, guest.OpStart, guest.OpDefer, guest.OpReplace:
		return h.conclude(op, arg)
	case guest.OpWait:
		return h.wait(arg)
	case guest.OpFail:
		if len(arg) > maxFailure {
			return nil, &guest.HostError{Code: abi.CodeSize, Message: "FAIL accepts at most 4096 bytes"}
		}
		h.attempt.Failure = &guest.Failure{}
		return nil, json.Unmarshal(arg, h.attempt.Failure)
	case guest.OpLog:
		h.attempt.Log += string(withoutTime(arg)) + "\n"
	case guest.OpProgress:
		switch {
		case h.over():
			return nil, guest.ErrSoftTimeout
		case len(arg) > maxProgress:
			return nil, &guest.HostError{Code: abi.CodeSize, Message: "PROGRESS accepts at most 65536 bytes"}
		}
		h.attempt.Progress = append(h.attempt.Progress, bytes.Clone(arg))
	case guest.OpKeep:
		if len(arg) > maxKept {
			return nil, &guest.HostError{Code: abi.CodeSize, Message: "KEEP accepts at most 65536 bytes"}
		}
		h.attempt.Checkpoint = bytes.Clone(arg)
	case guest.OpKept:
		return bytes.Clone(h.attempt.Checkpoint), nil
	case guest.OpGet, guest.OpChange:
		return h.state(op, arg)
	case guest.OpCommit:
		h.commit()
	case guest.OpEmit, guest.OpEvents:
		return h.asset(op, arg)
	case guest.OpSecret:
		return h.secret(string(arg))
	case guest.OpVariable:
		return bytes.Clone(h.variables[string(arg)]), nil
	case guest.OpCancelled: // only waits return it here
	case guest.OpDiscard:
		h.changes = nil
	case guest.OpDescribe:
		return nil, &guest.HostError{Code: abi.CodeRefused, Message: "this test has no connection " + string(arg) + ": answer guest.OpDescribe with guesttest.Answer"}
	case guest.OpPresign:
		return nil, &guest.HostError{Code: abi.CodeRefused, Message: "this test has no key: answer guest.OpPresign with guesttest.Answer"}
	case guest.OpRemaining:
		h.over()
		return fmt.Append(nil, h.left().Milliseconds()), nil
	default:
		return nil, guest.ErrUnknownOp
	}
	return nil, nil
}

func (h *host) left() time.Duration { return max(0, h.time-time.Since(h.begun)) }

// over reports whether the soft time limit has passed, and records that the
// guest knows it.
func (h *host) over() bool {
	over := h.left() == 0
	h.warned = h.warned || over
	return over
}

// withoutTime removes the time at the beginning of a line, and the line break.
func withoutTime(line []byte) []byte {
	line = bytes.TrimSuffix(line, []byte("\n"))
	if bytes.HasPrefix(line, []byte("time=")) {
		if _, rest, ok := bytes.Cut(line, []byte(" ")); ok {
			return rest
		}
	}
	return line
}

// WithEvents adds events of an asset, with their extra data.
func WithEvents(asset string, extra ...any) Option {
	return func(h *host) {
		for _, one := range extra {
			h.events[asset] = append(h.events[asset], mustJSON(one))
		}
	}
}

// asset reports or reads events of assets.
func (h *host) asset(op int32, arg []byte) ([]byte, error) {
	if op == guest.OpEmit {
		var event struct {
			Asset string          `json:"asset"`
			Extra json.RawMessage `json:"extra"`
		}
		err := json.Unmarshal(arg, &event)
		h.attempt.Events[event.Asset] = append(h.attempt.Events[event.Asset], event.Extra)
		h.events[event.Asset] = append(h.events[event.Asset], event.Extra)
		return nil, err
	}
	events := []wire.AssetEvent{}
	for i, extra := range h.events[string(arg)] {
		events = append(events, wire.AssetEvent{Number: uint64(i) + 1, Extra: extra})
	}
	return json.Marshal(events)
}

// WithSecret sets a secret of the namespace.
func WithSecret(name, value string) Option { return func(h *host) { h.secrets[name] = value } }

// WithVariable sets a variable of the namespace.
func WithVariable(name string, value any) Option {
	return func(h *host) { h.variables[name] = mustJSON(value) }
}

// secret returns a secret that the task declares.
func (h *host) secret(name string) ([]byte, error) {
	value, ok := h.secrets[name]
	switch {
	case !slices.Contains(h.capabilities, "secret:"+name):
		return nil, &guest.HostError{Code: abi.CodeRefused, Message: fmt.Sprintf("the task does not name secret %q: add guest.Secrets(%q) to it", name, name)}
	case !ok:
		return nil, &guest.HostError{Code: abi.CodeRefused, Message: "this test has no secret " + name + ": add guesttest.WithSecret"}
	}
	return []byte(value), nil
}
