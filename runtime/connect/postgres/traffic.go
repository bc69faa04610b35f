package postgres

import (
	"encoding/binary"
	"errors"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/windrow-dev/windrow/runtime/connect/relay"
)

// Types of messages. The server ends its answer to a query, a function call and a sync
// with readyForQuery.
const (
	query         = 'Q'
	functionCall  = 'F'
	syncSeries    = 'S' // ends a series of messages about prepared statements
	terminate     = 'X'
	copyData      = 'd'
	copyDone      = 'c'
	copyFail      = 'f'
	readyForQuery = 'Z'
	newParameter  = 'S' // from the server
)

const (
	// headerBytes is the size of the type and the length of a message.
	headerBytes = 5
	// idle is the status of a session without a transaction.
	idle = 'I'
	// maxParameter limits the parameters that the host stores, in bytes.
	maxParameter = 4 << 10
)

// traffic follows the messages between a guest and a server, to know whether they have
// finished. It reads only headers and parameters.
type traffic struct {
	unanswered atomic.Int64 // number of readyForQuery messages that are still to come
	// Only the goroutine that sends to the server uses these.
	unsynced   bool // a series has not ended
	terminated bool // the driver has said goodbye

	// Only the goroutine that receives from the server uses these.
	status byte                  // of the transaction, at the last readyForQuery
	header [headerBytes + 1]byte // of the message that arrives
	have   int                   // bytes of the header
	left   int                   // bytes of the message after the header
	broken bool
	// parameters contains what the server has reported last, for the greeting of the next driver.
	parameters map[string]string
	parameter  []byte // the message that arrives, if it reports one
}

// finished reports whether a server has answered all messages, and waits for nothing.
func (t *traffic) finished() bool {
	return t.unanswered.Load() == 0 && !t.unsynced && t.have == 0 && t.left == 0 && !t.broken
}

var errLength = errors.New("the task sent a message with a wrong length")

// forward sends the messages of a guest to a server, until the guest ends.
func (t *traffic) forward(r *relay.Relay) error {
	for {
		if more, err := r.Next(); !more {
			return err
		}
		header, err := r.In.Peek(headerBytes)
		if err != nil {
			return relay.ErrUnfinished
		}
		size := int64(binary.BigEndian.Uint32(header[1:]))
		if size < headerBytes-1 {
			return errLength
		}
		switch header[0] {
		case terminate: // not for the server, whose connection is kept
			t.terminated = true
			return nil
		case query, functionCall, syncSeries:
			t.unanswered.Add(1)
			t.unsynced = false
		case copyData, copyDone, copyFail:
		default:
			t.unsynced = true
		}
		if err := r.Copy(size + 1); err != nil {
			return err
		}
	}
}

// received reads the next bytes from a server.
func (t *traffic) received(p []byte) {
	for len(p) > 0 && !t.broken {
		if t.left > 0 {
			n := min(t.left, len(p))
			t.left -= n
			if t.header[0] == newParameter {
				t.receivedParameter(p[:n])
			}
			p = p[n:]
			continue
		}
		t.header[t.have] = p[0]
		need := headerBytes
		if t.header[0] == readyForQuery {
			need++ // its status
		}
		n := copy(t.header[t.have:need], p)
		t.have += n
		p = p[n:]
		if t.have < need {
			return
		}
		t.have = 0
		t.left = int(binary.BigEndian.Uint32(t.header[1:])) + 1 - need
		t.broken = t.left < 0
		if t.header[0] == readyForQuery {
			t.status = t.header[headerBytes]
			t.unanswered.Add(-1)
		}
	}
}

// receivedParameter reads the next part of a message that reports a parameter.
func (t *traffic) receivedParameter(p []byte) {
	t.parameter = append(t.parameter, p[:min(len(p), maxParameter-len(t.parameter))]...)
	if t.left > 0 {
		return
	}
	var m pgproto3.ParameterStatus
	if m.Decode(t.parameter) == nil { // it fails for one that was cut
		t.remember(&m)
	}
	t.parameter = t.parameter[:0]
}

// remember stores a changed parameter. It ignores new and very long ones, because a hostile server
// could send any number.
func (t *traffic) remember(m *pgproto3.ParameterStatus) {
	if _, known := t.parameters[m.Name]; known && len(m.Value) <= maxParameter {
		t.parameters[m.Name] = m.Value
	}
}
