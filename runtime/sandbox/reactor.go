package sandbox

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/tetratelabs/wazero/api"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// hostState is the state of one reactor attempt in the host.
type hostState struct {
	waiting  []byte // bytes for windrow.read
	answered bool   // the last host call has replaced them
	failed   []byte // argument of FAIL
	archive  []byte // answer to the next FILES
	toldSoft bool   // the guest knows that the soft time limit has passed
	exitCode int32  // of a command that has succeeded
	requests sideRequests
	refusal  *refusal // the first one; it replaces any other outcome

	cancellation cancellation
}

// hostCall implements windrow.call(op, ptr, len) -> i64.
func (r *runner) hostCall(_ context.Context, mod api.Module, stack []uint64) {
	r.image.foreign = r.image.foreign || !r.image.begun
	op, ptr, n := int32(stack[0]), uint32(stack[1]), uint32(stack[2])
	arg, ok := mod.Memory().Read(ptr, n)
	if !ok {
		stack[0] = r.refuse(abi.CodePointer, "the bytes are not in the guest's memory")
		return
	}
	stack[0] = r.continuation.call(op, arg)
	r.garbage.call()
}

// operate performs an operation. arg is in the guest's memory, so copy what
// must be kept.
func (r *runner) operate(op int32, arg []byte) uint64 {
	switch op {
	case abi.OpOutput, abi.OpSpawn, abi.OpDefer, abi.OpReplace, abi.OpChange, abi.OpWait:
		return r.conclude(op, arg)
	case abi.OpFail:
		if len(arg) > frame.MaxMessage {
			return r.refuse(abi.CodeSize, "FAIL accepts at most 4096 bytes")
		}
		r.host.failed = append([]byte{}, arg...)
	case abi.OpRefuse:
		return r.answerRefuse(arg)
	case abi.OpLog:
		r.logLine(arg)
	case abi.OpProgress:
		if r.softPassed() {
			return r.refuse(abi.CodeSoft, "the soft timeout has passed")
		}
		if len(arg) > frame.MaxProgress {
			return r.refuse(abi.CodeSize, "PROGRESS accepts at most 65536 bytes")
		}
		if r.attempt.Progress {
			r.out.report(r.attempt.Seq, arg)
		}
	case abi.OpKeep, abi.OpKept, abi.OpHTTP, abi.OpDescribe, abi.OpEvents, abi.OpSecret, abi.OpVariable, abi.OpPresign, abi.OpAPI, abi.OpResolve:
		return r.ask(op, arg)
	case abi.OpRuns, abi.OpSteps, abi.OpResult, abi.OpSetVariable, abi.OpShared, abi.OpShare, abi.OpOffer, abi.OpMask:
		return r.ask(op, arg)
	case abi.OpEmit, abi.OpTrigger: // the id makes the call safe to repeat for the node
		return r.ask(op, append([]byte(runID(r.began).String()+"\n"), arg...))
	case abi.OpStart:
		if !r.host.toldSoft && r.softPassed() {
			return r.refuse(abi.CodeSoft, "the soft timeout has passed: finish now. You can still start what must run next")
		}
		return r.ask(op, append([]byte(runID(time.Now()).String()+"\n"), arg...))
	case abi.OpConnect:
		return r.connect(arg)
	case abi.OpSend, abi.OpTrySend, abi.OpReceive, abi.OpClose:
		return r.stream(op, arg)
	case abi.OpPoll:
		return r.pollStreams(arg)
	case abi.OpCompute:
		return r.compute(arg)
	case abi.OpCancelled:
		return r.cancelled(arg)
	case abi.OpGet:
		return r.readState(arg)
	case abi.OpCommit:
		return r.commitState()
	case abi.OpDiscard:
		r.host.requests.state = stateChanges{}
	case abi.OpDebug:
		return r.refuse(abi.CodeMoment, "available only in a replay")
	case abi.OpFiles:
		archive := r.host.archive
		r.host.archive = nil
		return r.answer(archive)
	case abi.OpEnv:
		if !r.attempt.Load {
			return r.refuse(abi.CodeMoment, "available only while the module is loaded")
		}
		return r.answer(r.attempt.Input)
	case abi.OpRemaining:
		// Rounded up, because 0 tells the guest that the limit has passed.
		return r.answer(strconv.AppendInt(nil, (r.remaining() + time.Millisecond - 1).Milliseconds(), 10))
	default:
		return r.refuse(abi.CodeUnknown, "unknown operation "+strconv.Itoa(int(op)))
	}
	// Operations without an answer keep the pending bytes, so that a guest can
	// log before it reads its envelope.
	return 0
}

// conclude stores the result, or a request for a child run, a deferral or a change of the
// state. Only child runs count if the attempt fails. After the soft time limit, the result is
// still accepted. The first other request is refused if the guest does not know
// of the limit yet. It can then finish with a deferral or a child run.
func (r *runner) conclude(op int32, arg []byte) uint64 {
	switch a := &r.host.requests; {
	case a.wait != nil:
		return r.refuse(abi.CodeMoment, "this attempt has already deferred its task: return 0 now")
	case op == abi.OpOutput:
		r.stdout.set(arg)
		return 0
	case r.attempt.Describe, r.attempt.Load:
		return r.refuse(abi.CodeMoment, errNoTask)
	case !r.host.toldSoft && r.softPassed():
		return r.refuse(abi.CodeSoft, "the soft timeout has passed: finish now. You can still request what must run next")
	case len(arg) > frame.MaxRequests && op != abi.OpSpawn && op != abi.OpReplace:
		return r.refuse(abi.CodeSize, errAsks.Error())
	}
	var id string
	var err error
	switch op {
	case abi.OpSpawn:
		id, err = r.host.requests.spawn(arg)
	case abi.OpDefer:
		err = r.host.requests.pause(arg)
	case abi.OpWait:
		err = r.continuation.request(arg)
	case abi.OpReplace:
		id, err = r.host.requests.replace(arg)
	case abi.OpChange:
		err = r.host.requests.state.change(arg)
	}
	switch {
	case errors.Is(err, errAsks), errors.Is(err, errChildren), errors.Is(err, errStateSize):
		return r.refuse(abi.CodeSize, err.Error())
	case err != nil:
		return r.refuse(abi.CodeArgument, err.Error())
	case id == "":
		return 0
	}
	return r.answer([]byte(id))
}

// errNoTask refuses a host call that only a task can make.
const errNoTask = "not available while the module is loaded or described"

// answer stores bytes for windrow.read and returns their number.
func (r *runner) answer(b []byte) uint64 {
	r.host.waiting, r.host.answered = b, true
	return uint64(len(b))
}

// refuse stores a message for windrow.read and returns the code.
func (r *runner) refuse(code int64, message string) uint64 {
	r.answer([]byte(message))
	return uint64(code)
}

// hostRead implements windrow.read(ptr, cap) -> i32. If the buffer is outside
// the memory, it reads nothing and keeps the pending bytes.
func (r *runner) hostRead(_ context.Context, mod api.Module, stack []uint64) {
	r.image.foreign = r.image.foreign || !r.image.begun
	ptr, size := uint32(stack[0]), uint32(stack[1])
	n := min(uint64(size), uint64(len(r.host.waiting)))
	to, ok := mod.Memory().Read(ptr, uint32(n))
	if !ok {
		stack[0] = api.EncodeI32(abi.CodePointer)
		return
	}
	copy(to, r.host.waiting)
	r.host.waiting = r.host.waiting[n:]
	stack[0] = n
}

// logBuffer divides the sizes of the buffers in which guests collect their logs, in bytes.
const logBuffer = 4096

// logLine adds a line to the attempt's log. A full buffer ends anywhere, so it gets no line break: the worker would not
// recognize a secret with one in its middle.
func (r *runner) logLine(arg []byte) {
	_, _ = r.log.Write(arg) // never fails
	if n := len(arg); n%logBuffer != 0 && arg[n-1] != '\n' {
		_, _ = r.log.Write([]byte{'\n'})
	}
}

// softPassed reports whether the soft time limit has passed, and records that
// the guest knows it.
func (r *runner) softPassed() bool {
	if r.attempt.Soft == 0 || time.Since(r.began) < time.Duration(r.attempt.Soft) {
		return false
	}
	r.host.toldSoft = true
	return true
}

// remaining returns the time until the soft time limit, or until the deadline
// if there is none.
func (r *runner) remaining() time.Duration {
	limit := time.Duration(r.attempt.Timeout)
	if r.attempt.Soft > 0 {
		limit = min(limit, time.Duration(r.attempt.Soft))
	}
	left := max(0, limit-time.Since(r.began))
	r.softPassed() // after reading the clock, so that 0 always means that the guest has been told
	return left
}

// envelope returns the bytes that a reactor can read when it starts. The host's
// members follow those of the call. So a decoder that keeps the last of two
// equal names uses the host's value.
func (r *runner) envelope() []byte {
	a := r.attempt
	body := bytes.TrimSpace(a.Input)
	b := slices.Grow(r.text[:0], len(body)+len(a.Task)+192)
	if inner, ok := bytes.CutPrefix(body, []byte{'{'}); ok {
		inner = bytes.TrimSpace(bytes.TrimSuffix(inner, []byte{'}'}))
		b = append(append(b, '{'), inner...)
		if len(inner) > 0 {
			b = append(b, ',')
		}
	} else {
		b = append(b, '{')
	}
	b = append(b, `"task":`...)
	b = strconv.AppendQuote(b, a.Task) // names only contain ASCII letters, digits and _.-
	b = append(b, `,"id":"`...)
	b = append(b, queue.ID(a.ID).String()...)
	b = append(b, `","attempt":`...)
	b = strconv.AppendInt(b, a.Number, 10)
	b = append(b, `,"memory":`...)
	b = strconv.AppendInt(b, a.Memory, 10)
	if a.Soft > 0 {
		b = append(b, `,"soft_deadline":"`...)
		b = append(r.began.Add(time.Duration(a.Soft)).UTC().AppendFormat(b, time.RFC3339Nano), '"')
	}
	b = append(b, `,"deadline":"`...)
	b = r.began.Add(time.Duration(a.Timeout)).UTC().AppendFormat(b, time.RFC3339Nano)
	b = append(b, '"')
	if a.Files {
		b = append(b, `,"files":true`...)
	}
	if a.Shares {
		b = append(b, `,"share_files":true`...) // Python expects both at the end
	}
	b = append(b, '}')
	r.text = b
	if cap(b) > keepOutput {
		r.text = nil
	}
	return b
}

// ask forwards a host call to the parent and waits for the reply. The time and
// the deadline of the attempt continue.
func (r *runner) ask(op int32, arg []byte) uint64 {
	return r.askFor(&frame.HostCall{Op: op, Data: arg})
}

// askQuietly makes a host call of which the guest learns nothing.
func (r *runner) askQuietly(q *frame.HostCall) (answer []byte, err error) {
	pending, answered := r.host.waiting, r.host.answered
	code := int64(r.askFor(q))
	if code == frame.CodeNoConnection {
		r.recordRefusal(noConnection(r.host.waiting))
	}
	if code < 0 {
		err = errors.New(string(r.host.waiting))
	} else {
		answer = bytes.Clone(r.host.waiting)
	}
	r.host.waiting, r.host.answered = pending, answered
	return answer, err
}

// askFor is like ask. If the call opens a stream, it also receives the descriptor.
func (r *runner) askFor(q *frame.HostCall) uint64 {
	switch {
	case r.host.requests.wait != nil && q.Op == abi.OpOffer: // only the last attempt of a task has outputs
		return r.answer([]byte("false"))
	case r.host.requests.wait != nil && q.Op != abi.OpShare:
		return r.refuse(abi.CodeMoment, "this attempt has already deferred its task: return 0 now")
	case r.attempt.Describe, r.attempt.Load:
		return r.refuse(abi.CodeMoment, errNoTask)
	case !r.attempt.Answered || r.in == nil:
		return r.refuse(abi.CodeRefused, "available only on a node of a cluster")
	case len(q.Data) > frame.MaxHostCall:
		return r.refuse(abi.CodeSize, "an operation accepts at most 196608 bytes")
	}
	q.Seq = r.attempt.Seq
	if err := r.out.ask(q); err != nil {
		return r.refuse(abi.CodeRefused, "the node has stopped")
	}
	r.page.SetWaiting(true)
	reply, err := r.in.reply(q.Seq)
	r.page.SetWaiting(false)
	if err == nil && reply.Code == 0 && q.Stream > 0 {
		err = r.receiveStream(q.Stream)
	}
	r.stop.check()
	switch {
	case err != nil:
		return r.refuse(abi.CodeRefused, "the node has stopped")
	case reply.Code < 0:
		return r.refuse(reply.Code, string(reply.Data))
	}
	return r.answer(reply.Data)
}
