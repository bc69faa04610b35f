package frame

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/windrow-dev/windrow/sdk/abi"
)

const (
	// MaxHostCall is the maximum length of a host call's data in bytes. A frame
	// with a host call is not longer than others.
	MaxHostCall = 192 << 10
	// MaxReply is the maximum length of a reply's data in bytes.
	MaxReply = 2 << 20
)

// CodeNoConnection is the code of a reply that denies access to a host. The guest sees abi.CodeRefused instead, and
// the attempt fails even if the guest handles that error.
const CodeNoConnection = -1000

// OpKeepChildren is a host call of the sandbox itself, made before a commit. Its data continues a list of ChildRun objects that are
// separated by commas. The parent starts these children if it has to kill the attempt.
const OpKeepChildren int32 = 1001

// OpStreamRefusal is a host call of the sandbox itself, made when the status page shows a refusal on a stream.
// The reply has CodeNoConnection and the message.
const OpStreamRefusal int32 = 1002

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

func decodeHostCall(d *decoder) *HostCall {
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

// Requests contains the child runs, the deferral and the changes of the key-value state that
// an attempt requests.
// The parent must validate them like everything else from a child.
type Requests struct {
	Children []ChildRun `json:"children,omitempty"`
	Defer    *Deferral  `json:"defer,omitempty"`
	// State has the changes, a list of queue.StateChange.
	State json.RawMessage `json:"state,omitempty"`
	// Interruption is the answer of CANCELLED that the guest has acknowledged.
	Interruption string `json:"interruption,omitempty"`
}

// ChildRun is a canvas to run, with an id that the child created.
type ChildRun struct {
	ID     string          `json:"id"`
	Canvas json.RawMessage `json:"canvas"`
}

// Deferral ends the attempt and defers its task.
type Deferral struct {
	State   json.RawMessage `json:"state,omitempty"`
	Wait    []string        `json:"wait,omitempty"`    // ids of runs
	After   int64           `json:"after,omitempty"`   // in nanoseconds
	Replace bool            `json:"replace,omitempty"` // the result of the only run becomes the task's

	// These need a record. See queue.Deferral.
	Any         bool     `json:"any,omitempty"`
	Restartable bool     `json:"restartable,omitempty"`
	Signals     []string `json:"signals,omitempty"`
	Cancelled   bool     `json:"cancelled,omitempty"`
	Cancel      string   `json:"cancel,omitempty"` // id of a run
	Send        *Signal  `json:"send,omitempty"`
}

// Signal is a signal to another task.
type Signal struct {
	To    string          `json:"to"`
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value,omitempty"`
}

// Check returns an error if a task cannot wait in this way. With a record, its function continues where it is.
func (d *Deferral) Check(hasRecord bool) error {
	switch {
	case len(d.Wait) == 0 && d.After == 0 && len(d.Signals) == 0:
		return errors.New("a task needs runs to wait for, a signal or a duration")
	case d.After < 0 || d.After > MaxPause:
		return errors.New("a task can wait for up to one year at a time")
	case len(d.Wait) > MaxWait:
		return fmt.Errorf("a task can wait for at most %d runs: put them into one group", MaxWait)
	case len(d.Signals) > MaxSignals:
		return fmt.Errorf("a task can wait for at most %d signals at a time", MaxSignals)
	case len(d.State) > MaxState:
		return fmt.Errorf("the state is larger than %d KiB: store large data as a blob or outside Windrow", MaxState>>10)
	case hasRecord && (d.Replace || d.State != nil), // only DEFER has these
		!hasRecord && (d.Any || d.Restartable || d.Cancelled || d.Signals != nil || d.Cancel != "" || d.Send != nil): // only WAIT has these
		return errors.New("the wait mixes the arguments of DEFER and WAIT")
	}
	for _, name := range d.Signals {
		if err := abi.CheckSignal(name); err != nil {
			return err
		}
	}
	if d.Send == nil {
		return nil
	}
	if len(d.Send.Value) > MaxState {
		return fmt.Errorf("the signal is larger than %d KiB: send a reference to large data", MaxState>>10)
	}
	return abi.CheckSignal(d.Send.Name)
}

// MaxSignals is the maximum number of signals that a task can wait for.
const MaxSignals = 32

// MaxRecord is the maximum size of a record in bytes.
const MaxRecord = 48 << 20

// MaxWait is the maximum number of runs that a task can wait for.
const MaxWait = 1000

// MaxState is the maximum size of a deferred task's state in bytes.
const MaxState = 64 << 10

// MaxPause is the maximum duration of a deferral in nanoseconds: about a year.
const MaxPause = 366 * 24 * 3600 * 1e9
