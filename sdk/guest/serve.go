package guest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"runtime/debug"
	"strings"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest/internal/running"
)

// defaultMemory is the default memory limit of an attempt in bytes.
const defaultMemory = 64 << 20

// Serve runs one attempt. It finds the task named in the envelope, runs it and
// reports the outcome to the host. It returns 0 after success and 1 after a
// failure. The entry point of the module calls it.
func Serve(h Host, envelope []byte) int32 { return serveChecked(h, envelope, false) }

// ServeStrictly works like Serve, but refuses unknown properties in the input.
// Package guesttest uses it, because a node does this check at submission.
func ServeStrictly(h Host, envelope []byte) int32 { return serveChecked(h, envelope, true) }

func serveChecked(h Host, envelope []byte, strict bool) int32 {
	if !json.Valid(envelope) {
		return fail(h, &Failure{Type: "invalid_envelope", Message: fmt.Sprintf("the input of the attempt is not valid JSON: %.80q", envelope), Retry: new(bool)})
	}
	return serve(h, envelope, strict)
}

// serve runs an attempt whose envelope is valid JSON.
func serve(h Host, envelope []byte, strict bool) int32 {
	call, err := readCall(envelope)
	if err != nil {
		return fail(h, &Failure{Type: "invalid_envelope", Message: err.Error(), Retry: new(bool)})
	}
	t := find(call.Task)
	if t == nil {
		return fail(h, &Failure{Type: "unknown_task", Message: fmt.Sprintf("this module has no task %q", call.Task), Retry: new(bool)})
	}
	call.strict = strict
	declared, _ := t.settings().defaults["memory"].(int64)
	if memory := cmp.Or(call.Memory, declared, defaultMemory); memory != defaultMemory {
		limitMemory(memory)
	}
	ctx := &Context{Call: call, host: h}
	defer ctx.close()
	running.Add(ctx)
	defer running.Remove(ctx)
	ctx.Log = newLogger(h, t.settings().level)
	out, err := recovered(t, ctx)
	if w := waits(err); w != nil {
		if err = w.report(h); err == nil {
			return 0
		}
	}
	if err != nil {
		if stopped(ctx, err) {
			return stop(ctx, err)
		}
		f := failure(ctx, err)
		if f.Trace != "" {
			_, _ = h.Call(OpLog, []byte(f.Message+"\n"+f.Trace))
		}
		return fail(h, f)
	}
	if out != nil {
		if _, err := h.Call(OpOutput, out); err != nil {
			return fail(h, &Failure{Type: TypeInvalidResult, Message: err.Error(), Retry: new(bool)})
		}
	}
	return 0
}

func fail(h Host, f *Failure) int32 {
	if _, err := h.Call(OpFail, f.text()); err != nil {
		_, _ = h.Call(OpLog, []byte(f.Type+": "+f.Message+" (the host did not accept it: "+err.Error()+")"))
	}
	return 1
}

// stop ends an attempt without reporting a failure. If the guest knows of its
// soft time limit, the host records the type soft_timeout.
func stop(ctx *Context, err error) int32 {
	_, _ = ctx.askRemaining() // tells the host that the guest knows of the limit
	_, _ = ctx.host.Call(OpLog, []byte(err.Error()))
	return 1
}

// crash is a panic in a handler.
type crash struct {
	value any
	stack string
}

// Error returns the value of the panic.
func (c *crash) Error() string { return fmt.Sprint(c.value) }

// recovered runs a task and converts a panic to an error.
func recovered(t handler, ctx *Context) (out []byte, err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &crash{value: v, stack: userStack(string(debug.Stack()))}
		}
	}()
	out, err = t.invoke(ctx)
	if !ctx.cancellation.explains(err) {
		return out, err
	}
	if others := ctx.cancellation.otherErrors(err); others != nil {
		return nil, others
	}
	if ctx.cancellation.received() != abi.CancelledTimeout {
		_ = ctx.Sleep(0) // stores the clean-up's changes of the state, which a failure would drop
	}
	return nil, ErrCancelled
}

// userStack removes the frames above the panic and below the handler, which are
// the same in every trace.
func userStack(stack string) string {
	_, s, found := strings.Cut(stack, "\npanic(")
	if !found {
		return stack
	}
	lines := strings.Split(s, "\n")
	if len(lines) < 3 {
		return stack
	}
	lines = lines[2:] // second line of the call to panic
	for i, line := range lines {
		if strings.Contains(line, "/sdk/guest.(*Task[") {
			lines = lines[:i]
			break
		}
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}
