package host

import (
	"os"
	"slices"

	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// handleHostCall forwards a host call of the running attempt. It returns false
// if an honest child could not have made the call.
func (l *loop) handleHostCall(c *child, q *frame.HostCall) bool {
	j := c.at(q.Seq)
	if j == nil || q.Seq != c.first || c.asking != 0 || j.a.OnHostCall == nil || (q.Op == abi.OpConnect) != (q.Stream > 0) {
		return false
	}
	c.asking = q.Seq
	if c.evicted && !isReadOnly(q.Op) { // it may have been chosen because it had no side effects
		return true
	}
	j.sideEffects = j.sideEffects || !isReadOnly(q.Op)
	h := l.h
	if q.Stream > 0 {
		r := &streamRequest{h: h, c: c, call: q}
		if j.a.OnStream == nil {
			r.Refuse(abi.CodeRefused, "this node opens no streams")
		} else {
			j.a.OnStream(r)
		}
		return true
	}
	if q.Op == frame.OpStreamRefusal {
		message := c.streamRefusal.Load()
		if message == nil {
			return false
		}
		c.reply = &frame.HostCallReply{Seq: q.Seq, Code: frame.CodeNoConnection, Data: []byte(*message)}
		l.sendReply(c)
		return true
	}
	if q.Op == frame.OpKeepChildren {
		c.reply = &frame.HostCallReply{Seq: q.Seq}
		l.sendReply(c)
		return c.kept.add(q.Seq, q.Data)
	}
	if q.Op == frame.OpExtendRecord && !j.extended { // if the job runs again here, it must find its marks
		longer := *j.a
		longer.Record = slices.Concat(longer.Record, frame.DecodeRecordExtension(q.Data).Parts)
		j.a, j.extended = &longer, true
	}
	if q.Op == frame.OpExtendRecord {
		c.reportCode(j)
	}
	j.a.OnHostCall(q.Op, q.Data, func(code int64, data []byte) {
		if len(data) > frame.MaxReply {
			code, data = abi.CodeRefused, []byte("the response is too large")
		}
		h.post(replyEvent{c: c, r: &frame.HostCallReply{Seq: q.Seq, Code: min(code, 0), Data: data}})
	})
	return true
}

// isReadOnly reports whether a host call changes nothing outside the sandbox, unless the attempt's result is accepted.
func isReadOnly(op int32) bool {
	switch op {
	case abi.OpKept, abi.OpGet, abi.OpDescribe, abi.OpEvents, abi.OpSecret, abi.OpVariable, abi.OpPresign, abi.OpRuns, abi.OpSteps,
		abi.OpResult, abi.OpResolve, abi.OpShared, abi.OpShare, abi.OpOffer, frame.OpKeepChildren:
		return true
	}
	return false
}

// replyEvent is the reply to a host call. If the call opens a stream, it contains both
// ends.
type replyEvent struct {
	c      *child
	r      *frame.HostCallReply
	stream *stream
	theirs *os.File
}

func (e replyEvent) apply(l *loop) {
	if e.theirs != nil {
		defer e.theirs.Close() // the sandbox has its own copy
	}
	if e.c.asking != e.r.Seq || e.c.reply != nil || e.c.dying != "" {
		return // killed, or already answered
	}
	if e.stream != nil {
		if err := e.c.openStream(e.stream, e.theirs); err != nil {
			l.kill(e.c, errCrashed, err.Error())
			return
		}
	}
	e.c.reply = e.r
	l.sendReply(e.c)
}

// sendReply sends a reply as soon as the pipe is free.
func (l *loop) sendReply(c *child) {
	if c.reply == nil || c.writes || c.dying != "" {
		return
	}
	c.out = frame.End(c.reply.Append(frame.Begin(c.out, frame.KindHostCallReply)))
	c.reply, c.asking = nil, 0
	c.write(l.h)
}

// endHostCall ends the host call of an attempt that has reached its deadline, so
// that the child can end the attempt. It ignores the real reply later.
func (l *loop) endHostCall(c *child) {
	if c.asking == 0 || c.asking != c.began || c.reply != nil {
		return
	}
	c.reply = &frame.HostCallReply{Seq: c.asking, Code: abi.CodeRefused, Data: []byte("the attempt has reached its deadline")}
	l.sendReply(c)
}
