package sandbox

import (
	"errors"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// ask forwards a host call to the parent and waits for the reply. The time and
// the deadline of the attempt continue.
func (r *runner) ask(op int32, arg []byte) uint64 {
	return r.askFor(&frame.HostCall{Op: op, Data: arg})
}

// askQuietly makes a host call of which the guest learns nothing.
func (r *runner) askQuietly(q *frame.HostCall) (err error) {
	pending, answered := r.host.waiting, r.host.answered
	if int64(r.askFor(q)) < 0 {
		err = errors.New(string(r.host.waiting))
	}
	r.host.waiting, r.host.answered = pending, answered
	return err
}

// askFor is like ask. If the call opens a stream, it also receives the descriptor.
func (r *runner) askFor(q *frame.HostCall) uint64 {
	switch {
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
