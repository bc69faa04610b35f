package workerstream

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// protocol is the version of the protocol. It is the first byte of a hello and
// of its answer.
const protocol = 3

// Labels of workers that can read a spec with a CPUTimeout, and the Origin of an
// assignment. They are labels because older leaders accept no other new field in a hello.
const (
	cpuTimeoutLabel = "windrow.cpu_timeout=true"
	originLabel     = "windrow.origin=true"
)

// skills are the parts of a push that a worker can read.
type skills struct{ cpuTimeout, origin bool }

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

func begin(k kind, size int) *command.Writer {
	w := command.NewWriter(make([]byte, 0, size))
	w.Byte(byte(k))
	return w
}

// open checks the kind of a frame and returns a reader for the rest.
func open(frame []byte, want kind) *command.Reader {
	r := command.NewReader(frame)
	if kind(r.Byte()) != want {
		r.Fail()
	}
	return r
}

func finish(r *command.Reader, what string) error {
	if r.HasMore() {
		r.Fail()
	}
	if err := r.Err(what); err != nil {
		return fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	return nil
}

func encodeHello(h *workerproto.Hello) []byte {
	w := begin(kindHello, 128+32*len(h.Held))
	w.Byte(protocol)
	w.String(h.Worker)
	w.Uint(h.Incarnation)
	w.Strings(h.Queues)
	w.Strings(append(slices.Clip(h.Labels), cpuTimeoutLabel, originLabel))
	w.Fence(h.Session)
	w.Uint(uint64(len(h.Held)))
	for _, x := range h.Held {
		w.ID(x.ID)
		w.Fence(x.Fence)
		w.Bool(x.Begun)
	}
	if len(h.Namespaces) > 0 {
		w.Strings(h.Namespaces)
	}
	return w.Done()
}

// decodeHello decodes a hello, and says what the worker can read.
func decodeHello(frame []byte) (h *workerproto.Hello, can skills, err error) {
	r := open(frame, kindHello)
	if p := r.Byte(); p != protocol {
		return nil, can, fmt.Errorf("%w: protocol %d, but this node supports %d", ErrProtocol, p, protocol)
	}
	h = &workerproto.Hello{Worker: r.String(), Incarnation: r.Uint(), Queues: r.Strings(), Labels: r.Strings(), Session: r.Fence()}
	for range r.Count(19) {
		h.Held = append(h.Held, workerproto.HeldAssignment{ID: r.ID(), Fence: r.Fence(), Begun: r.Bool()})
	}
	if r.HasMore() {
		h.Namespaces = r.Strings()
	}
	can = skills{cpuTimeout: slices.Contains(h.Labels, cpuTimeoutLabel), origin: slices.Contains(h.Labels, originLabel)}
	h.Labels = slices.DeleteFunc(h.Labels, func(l string) bool { return l == cpuTimeoutLabel || l == originLabel })
	return h, can, finish(r, "hello")
}

func encodeAttached(a workerproto.HelloReply) []byte {
	w := begin(kindAttached, 32)
	w.Byte(protocol)
	w.Fence(a.Session)
	w.Bool(a.Resumed)
	if a.Concurrency > 0 {
		w.Uint(uint64(a.Concurrency))
	}
	return w.Done()
}

func encodeRefused(reason string) []byte {
	w := begin(kindRefused, 64)
	w.String(reason)
	return w.Done()
}

// decodeAttached decodes the answer to a hello. If the leader refused the
// worker, it returns an error.
func decodeAttached(frame []byte) (workerproto.HelloReply, error) {
	if len(frame) > 0 && kind(frame[0]) == kindRefused {
		r := open(frame, kindRefused)
		reason := r.String()
		if err := finish(r, "refusal"); err != nil {
			return workerproto.HelloReply{}, err
		}
		return workerproto.HelloReply{}, fmt.Errorf("the leader rejected this worker: %s", reason)
	}
	r := open(frame, kindAttached)
	if p := r.Byte(); p != protocol {
		return workerproto.HelloReply{}, fmt.Errorf("%w: protocol %d, but this node supports %d", ErrProtocol, p, protocol)
	}
	a := workerproto.HelloReply{Session: r.Fence(), Resumed: r.Bool()}
	if r.HasMore() {
		a.Concurrency = r.Uint32()
	}
	return a, finish(r, "response to hello")
}

// encodePush encodes each distinct spec once. Assignments refer to it by its
// index. It leaves out what the worker cannot read.
func encodePush(p *workerproto.Push, can skills) []byte {
	size := 64
	var specs []*queue.Spec
	places := map[*queue.Spec]int{}
	for i := range p.Assignments {
		a := &p.Assignments[i]
		size += 96 + len(a.Payload)
		if _, known := places[a.Spec]; !known {
			places[a.Spec] = len(specs)
			specs = append(specs, a.Spec)
		}
	}
	w := begin(kindPush, size+256*len(specs))
	w.Uint(p.Seq)
	w.Uint(uint64(len(specs)))
	for _, s := range specs {
		if !can.cpuTimeout && s.CPUTimeout != 0 {
			unlimited := *s
			unlimited.CPUTimeout = 0
			s = &unlimited
		}
		command.WriteSpec(w, s)
	}
	w.Uint(uint64(len(p.Assignments)))
	for i := range p.Assignments {
		a := &p.Assignments[i]
		w.Uint(uint64(places[a.Spec]))
		w.Fence(a.Fence)
		w.ID(a.ID)
		w.String(a.Digest)
		w.Uint(uint64(a.Attempt))
		w.Uint(uint64(a.Delivery))
		w.Bytes(a.Payload)
		w.String(a.Fault)
		w.String(a.FaultType)
	}
	w.Uint(uint64(len(p.Kills)))
	for _, k := range p.Kills {
		w.ID(k.ID)
		w.Fence(k.Fence)
		w.Bool(k.Terminate)
	}
	origins := can.origin && slices.ContainsFunc(p.Assignments, func(a workerproto.Assignment) bool { return a.Origin != workerproto.Origin{} })
	if p.Concurrency != nil {
		w.Uint(uint64(*p.Concurrency))
	} else if origins {
		w.Uint(sameConcurrency)
	}
	if origins {
		writeOrigins(w, p.Assignments)
	}
	return w.Done()
}

// sameConcurrency is sent in a push with origins that does not change the concurrency.
const sameConcurrency = 1 << 32

// writeOrigins encodes the origins that are not empty, each with the index of its assignment.
func writeOrigins(w *command.Writer, list []workerproto.Assignment) {
	for i := range list {
		if o := &list[i].Origin; *o != (workerproto.Origin{}) {
			w.Uint(uint64(i))
			w.String(o.ClientID)
			w.String(o.Root)
			w.String(o.Parent)
			w.Uint(uint64(o.Retries))
		}
	}
}

func readOrigins(r *command.Reader, list []workerproto.Assignment) {
	for r.HasMore() {
		i := r.Uint()
		if i >= uint64(len(list)) {
			r.Fail()
			return
		}
		list[i].Origin = workerproto.Origin{ClientID: r.String(), Root: r.String(), Parent: r.String(), Retries: r.Uint32()}
	}
}

// minSpec is the smallest size of an encoded spec in bytes.
const minSpec = 20

// decodePush decodes a push. Payloads share memory with the frame.
func decodePush(frame []byte) (workerproto.Push, error) {
	r := open(frame, kindPush)
	p := workerproto.Push{Seq: r.Uint()}
	specs := make([]*queue.Spec, r.Count(minSpec))
	for i := range specs {
		specs[i] = &queue.Spec{}
		command.ReadSpec(r, specs[i])
	}
	if n := r.Count(24); n > 0 {
		p.Assignments = make([]workerproto.Assignment, n)
	}
	for i := range p.Assignments {
		place := r.Uint()
		if place >= uint64(len(specs)) {
			r.Fail()
			break
		}
		p.Assignments[i] = workerproto.Assignment{Spec: specs[place], Fence: r.Fence(), ID: r.ID(), Digest: r.String(),
			Attempt: r.Uint32(), Delivery: r.Uint32(), Payload: r.Bytes(), Fault: r.String(), FaultType: r.String()}
	}
	for range r.Count(19) {
		p.Kills = append(p.Kills, workerproto.Kill{ID: r.ID(), Fence: r.Fence(), Terminate: r.Bool()})
	}
	if r.HasMore() {
		switch n := r.Uint(); {
		case n < sameConcurrency:
			p.Concurrency = new(uint32(n))
		case n > sameConcurrency:
			r.Fail()
		}
	}
	readOrigins(r, p.Assignments)
	return p, finish(r, "push")
}

// encodeBeat encodes a heartbeat with a number. The answer contains the same
// number. encodeReport and encodeEnd do the same.
func encodeBeat(n uint64, b *workerproto.Heartbeat) []byte {
	w := begin(kindBeat, 32+40*len(b.Begun))
	w.Uint(n)
	w.Uint(b.Seq)
	w.Uint(uint64(len(b.Begun)))
	for _, x := range b.Begun {
		w.ID(x.ID)
		w.Fence(x.Fence)
		w.Int(x.At)
		w.Bytes(x.Progress)
	}
	return w.Done()
}

func decodeBeat(frame []byte) (uint64, workerproto.Heartbeat, error) {
	r := open(frame, kindBeat)
	n := r.Uint()
	b := workerproto.Heartbeat{Seq: r.Uint()}
	for range r.Count(20) {
		b.Begun = append(b.Begun, workerproto.Begun{ID: r.ID(), Fence: r.Fence(), At: r.Int(), Progress: r.Bytes()})
	}
	return n, b, finish(r, "beat")
}

// encodeReport encodes results in the same form as the commands that contain
// them.
func encodeReport(n uint64, x *workerproto.Report) []byte {
	w := begin(kindReport, 64)
	w.Uint(n)
	w.Uint(x.Limit.Seq)
	w.Uint(uint64(x.Limit.Running))
	w.Uint(uint64(x.Limit.Prefetch))
	w.Bytes(command.Encode(0, &command.HandBack{Items: x.HandBacks}))
	done := &command.Complete{Results: make([]command.TaskResult, len(x.Results))}
	for i := range x.Results {
		r := &x.Results[i]
		done.Results[i] = command.TaskResult{ID: r.ID, Fence: r.Fence, Outcome: r.Outcome, Blobs: r.Blobs}
	}
	w.Bytes(command.Encode(0, done))
	return w.Done()
}

// decodeReport decodes a report. Its results share memory with the frame.
func decodeReport(frame []byte) (uint64, *workerproto.Report, error) {
	r := open(frame, kindReport)
	n := r.Uint()
	x := &workerproto.Report{Limit: workerproto.Limit{Seq: r.Uint(), Running: r.Uint32(), Prefetch: r.Uint32()}}
	back, done := r.Bytes(), r.Bytes()
	if err := finish(r, "report"); err != nil {
		return 0, nil, err
	}
	b, err := decodeCommand[*command.HandBack](back)
	if err != nil {
		return 0, nil, err
	}
	d, err := decodeCommand[*command.Complete](done)
	if err != nil {
		return 0, nil, err
	}
	x.HandBacks = b.Items
	for i := range d.Results {
		r := &d.Results[i]
		x.Results = append(x.Results, workerproto.Result{ID: r.ID, Fence: r.Fence, Outcome: r.Outcome, Blobs: r.Blobs})
	}
	return n, x, nil
}

func decodeCommand[C command.Command](b []byte) (C, error) {
	c, err := command.Decode(b)
	if err != nil {
		var none C
		return none, fmt.Errorf("%w: report: %w", ErrProtocol, err)
	}
	own, ok := c.(C)
	if !ok {
		return own, fmt.Errorf("%w: report: %T", ErrProtocol, c)
	}
	return own, nil
}

func encodeEnd(n uint64, begun []queue.Fence) []byte {
	w := begin(kindEnd, 16+12*len(begun))
	w.Uint(n)
	w.Fences(begun)
	return w.Done()
}

func decodeEnd(frame []byte) (uint64, []queue.Fence, error) {
	r := open(frame, kindEnd)
	n, begun := r.Uint(), r.Fences()
	return n, begun, finish(r, "end")
}

// encodeAnswer encodes the answer to the heartbeat, report or end with the
// number n.
func encodeAnswer(n uint64, a workerproto.ReportReply) []byte {
	w := begin(kindAnswer, 16+12*len(a.Refused))
	w.Uint(n)
	w.Fences(a.Refused)
	w.Fences(a.Later)
	return w.Done()
}

func decodeAnswer(frame []byte) (uint64, workerproto.ReportReply, error) {
	r := open(frame, kindAnswer)
	n := r.Uint()
	a := workerproto.ReportReply{Refused: r.Fences(), Later: r.Fences()}
	return n, a, finish(r, "answer")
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
