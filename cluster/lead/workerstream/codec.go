package workerstream

import (
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// protocol is the version of the protocol. A hello and its answer contain it.
const protocol = 5

// ErrProtocol reports an invalid message from the other side.
var ErrProtocol = errors.New("damaged message on a worker connection")

// kind identifies the type of a frame by its first byte.
type kind byte

const (
	kindHello    kind = iota + 1 // worker
	kindAttached                 // leader
	kindRefused                  // leader; ends the stream
	kindPush                     // leader
	kindBeat                     // worker
	kindReport                   // worker
	kindEnd                      // worker
	kindAnswer                   // leader, for a heartbeat, a report or an end
)

// A frame is its kind, followed by one of these messages. That of kindRefused is a string with the reason.
type (
	// greeting is a hello or its answer.
	greeting[M any] struct {
		Protocol uint8
		Message  M
	}
	// numbered is a heartbeat, a report, an end, or the answer to the one with the same number.
	numbered[M any] struct {
		Number  uint64
		Message M
	}
	// encodedPush contains each distinct spec once.
	encodedPush struct {
		Push   workerproto.Push
		Specs  []queue.Spec
		SpecOf []uint32 // index into Specs for each assignment
	}
)

func encode(k kind, message any) []byte {
	return codec.Append(append(make([]byte, 0, 256), byte(k)), message)
}

// decode returns a message whose byte slices alias the frame. It limits the memory, because a tenant can control a worker.
func decode[M any](k kind, frame []byte) (message M, err error) {
	if len(frame) == 0 || kind(frame[0]) != k {
		return message, fmt.Errorf("%w: expected kind %d", ErrProtocol, k)
	}
	message, err = codec.DecodeLimited[M](frame[1:], 64<<10+queue.DecodedSize*int64(len(frame)))
	if err != nil {
		return message, fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	return message, nil
}

func encodeGreeting[M any](k kind, message M) []byte {
	return encode(k, &greeting[M]{Protocol: protocol, Message: message})
}

func decodeGreeting[M any](k kind, frame []byte) (M, error) {
	g, err := decode[greeting[M]](k, frame)
	if err == nil && g.Protocol != protocol {
		err = fmt.Errorf("%w: protocol %d, but this node supports %d", ErrProtocol, g.Protocol, protocol)
	}
	return g.Message, err
}

// decodeAttached decodes the answer to a hello. If the leader refused the
// worker, it returns an error.
func decodeAttached(frame []byte) (workerproto.HelloReply, error) {
	if reason, err := decode[string](kindRefused, frame); err == nil {
		if reason == workerproto.ErrIDInUse.Error() {
			return workerproto.HelloReply{}, workerproto.ErrIDInUse
		}
		return workerproto.HelloReply{}, fmt.Errorf("the leader rejected this worker: %s", reason)
	}
	return decodeGreeting[workerproto.HelloReply](kindAttached, frame)
}

func encodeNumbered[M any](k kind, n uint64, message M) []byte {
	return encode(k, &numbered[M]{Number: n, Message: message})
}

func decodeNumbered[M any](k kind, frame []byte) (uint64, M, error) {
	m, err := decode[numbered[M]](k, frame)
	return m.Number, m.Message, err
}

func encodePush(p *workerproto.Push) []byte {
	out := encodedPush{Push: *p, SpecOf: make([]uint32, len(p.Assignments))}
	places := map[*queue.Spec]uint32{}
	size := 256
	for i := range p.Assignments {
		a := &p.Assignments[i]
		if _, known := places[a.Spec]; !known {
			places[a.Spec] = uint32(len(out.Specs))
			out.Specs = append(out.Specs, *a.Spec)
		}
		out.SpecOf[i] = places[a.Spec]
		size += 128 + len(a.Payload)
	}
	return codec.Append(append(make([]byte, 0, size), byte(kindPush)), &out)
}

func decodePush(frame []byte) (workerproto.Push, error) {
	p, err := decode[encodedPush](kindPush, frame)
	return p.Push, err
}

// FinishDecoding gives each assignment its spec.
func (p *encodedPush) FinishDecoding() error {
	if len(p.SpecOf) != len(p.Push.Assignments) {
		return errors.New("each assignment needs one spec")
	}
	for i, place := range p.SpecOf {
		if int(place) >= len(p.Specs) {
			return fmt.Errorf("assignment %d has no spec", i)
		}
		p.Push.Assignments[i].Spec = &p.Specs[place]
	}
	return nil
}

// Kind is the kind of stream between nodes that uses this protocol.
const Kind = "worker"

// Stream transfers frames in both directions. Frames arrive complete and in
// order, or the stream fails permanently. A frame has at most 4 MiB. Several
// goroutines may call Send, but only one may call Recv. After Close both return
// errors.
type Stream interface {
	Send(frame []byte) error
	Recv() ([]byte, error)
	SetReadDeadline(t time.Time) error
	Close() error
}

// helloWithin is the time limit for the first message of the other side. The
// leader's answer needs a commit.
const helloWithin = 5 * time.Second
