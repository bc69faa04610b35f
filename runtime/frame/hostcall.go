package frame

import (
	"encoding/binary"

	"github.com/windrow-dev/windrow/sdk/abi"
)

const (
	// MaxHostCall is the maximum length of a host call's data in bytes. A frame
	// with a host call is not longer than others.
	MaxHostCall = 192 << 10
	// MaxReply is the maximum length of a reply's data in bytes.
	MaxReply = 2 << 20
)

// OpExtendRecord is a host call of the sandbox itself, which no guest can make. It appends its data to the record with which the
// attempt has started, which may be empty. When it returns, all later attempts start with the longer record.
const OpExtendRecord int32 = 1000

// HostCall is a host call that the parent must answer. The attempt waits for
// the reply.
type HostCall struct {
	Seq uint64
	Op  int32
	// Stream is the number of the stream to open, from 1 to abi.MaxStreams. It is 0
	// for other calls. The descriptor of the stream arrives over FDPassed, before the
	// reply.
	Stream uint32
	Data   []byte
}

// Append adds the host call to a frame of kind KindMessages.
func (q *HostCall) Append(b []byte) []byte {
	b = append(b, answerQuestion)
	b = binary.AppendUvarint(b, q.Seq)
	b = appendInt(b, int64(q.Op))
	b = appendInt(b, int64(q.Stream))
	return appendBytes(b, q.Data)
}

func decodeQuestion(d *decoder) *HostCall {
	q := &HostCall{Seq: d.uint("question seq")}
	op := d.int("operation")
	if op > 1<<31-1 {
		d.fail("operation")
	}
	q.Op = int32(op)
	q.Stream = uint32(d.count("stream", abi.MaxStreams))
	q.Data = d.bytes("question", MaxHostCall)
	return q
}

// HostCallReply is the reply to a host call. If Code is not 0, it is a negative
// error code, and Data is an error message.
type HostCallReply struct {
	Seq  uint64
	Code int64
	Data []byte
}

// Append adds the reply to a frame of kind KindHostCallReply.
func (r *HostCallReply) Append(b []byte) []byte {
	b = binary.AppendUvarint(b, r.Seq)
	b = appendInt(b, -r.Code)
	return appendBytes(b, r.Data)
}

// DecodeReply decodes a reply of Append. The data alias the payload.
func DecodeReply(b []byte) (HostCallReply, error) {
	d := decoder{b: b}
	r := HostCallReply{Seq: d.uint("reply seq"), Code: -d.int("reply code")}
	r.Data = d.bytes("reply", MaxReply)
	return r, d.end()
}
