package workerstream

import (
	"bytes"
	"errors"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/internal/peakmem"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

var fences = rapid.Custom(func(t *rapid.T) queue.Fence {
	return queue.Fence{Index: rapid.Uint64().Draw(t, "index"), Ord: rapid.Uint32().Draw(t, "ordinal")}
})

var ids = rapid.Custom(func(t *rapid.T) queue.ID {
	return queue.ID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "id"))
})

func texts(t *rapid.T, what string) []string {
	return rapid.SliceOfN(rapid.String(), 0, 4).Draw(t, what)
}

// same compares messages. An empty list equals nil.
func same[M any](t *rapid.T, got, want M, err error) {
	t.Helper()
	if err != nil {
		t.Fatalf("read what was written: %v", err)
	}
	noEmpty(reflect.ValueOf(&got))
	noEmpty(reflect.ValueOf(&want))
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("%+v came back as %+v", want, got)
	}
}

// noEmpty replaces empty lists by nil at any depth.
func noEmpty(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			noEmpty(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			noEmpty(v.Field(i))
		}
	case reflect.Slice:
		if v.Len() == 0 && v.CanSet() {
			v.SetZero()
		}
		for i := range v.Len() {
			noEmpty(v.Index(i))
		}
	default:
	}
}

func TestHelloComesBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := workerproto.Hello{Worker: rapid.String().Draw(t, "worker"), Incarnation: rapid.Uint64().Draw(t, "incarnation"),
			Queues: texts(t, "queues"), Labels: texts(t, "labels"), Session: fences.Draw(t, "session")}
		for range rapid.IntRange(0, 5).Draw(t, "held") {
			h.Held = append(h.Held, workerproto.HeldAssignment{ID: ids.Draw(t, "id"), Fence: fences.Draw(t, "fence"), Begun: rapid.Bool().Draw(t, "begun")})
		}
		got, err := decodeGreeting[workerproto.Hello](kindHello, encodeGreeting(kindHello, h))
		same(t, got, h, err)
		a := workerproto.HelloReply{Session: fences.Draw(t, "attached"), Resumed: rapid.Bool().Draw(t, "resumed"), Concurrency: rapid.Uint32().Draw(t, "concurrency")}
		back, err := decodeAttached(encodeGreeting(kindAttached, a))
		same(t, back, a, err)
	})
}

func TestPushComesBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		specs := []*queue.Spec{}
		for range rapid.IntRange(1, 3).Draw(t, "specs") {
			s := queue.DefaultSpec(rapid.String().Draw(t, "namespace"), rapid.String().Draw(t, "module"), "main")
			specs = append(specs, &s)
		}
		p := workerproto.Push{Seq: rapid.Uint64().Draw(t, "seq")}
		for range rapid.IntRange(0, 6).Draw(t, "assignments") {
			p.Assignments = append(p.Assignments, workerproto.Assignment{Fence: fences.Draw(t, "fence"), ID: ids.Draw(t, "id"),
				Spec: rapid.SampledFrom(specs).Draw(t, "spec"), Digest: rapid.String().Draw(t, "digest"),
				Attempt: rapid.Uint32().Draw(t, "attempt"), Delivery: rapid.Uint32().Draw(t, "delivery"),
				Payload: rapid.SliceOf(rapid.Byte()).Draw(t, "payload"), Fault: rapid.String().Draw(t, "fault")})
			if rapid.Bool().Draw(t, "has an origin") {
				p.Assignments[len(p.Assignments)-1].Origin = workerproto.Origin{ClientID: rapid.String().Draw(t, "client id"), Root: rapid.String().Draw(t, "root"),
					Parent: rapid.String().Draw(t, "parent"), Retries: rapid.Uint32().Draw(t, "retries")}
			}
		}
		for range rapid.IntRange(0, 3).Draw(t, "kills") {
			p.Kills = append(p.Kills, workerproto.Kill{ID: ids.Draw(t, "id"), Fence: fences.Draw(t, "fence"), Terminate: rapid.Bool().Draw(t, "terminate")})
		}
		if n := rapid.Uint32().Draw(t, "concurrency"); n%2 == 0 {
			p.Concurrency = &n
		}
		got, err := decodePush(encodePush(&p))
		same(t, got, p, err)
	})
}

func TestReportComesBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Uint64().Draw(t, "number")
		r := workerproto.Report{Limit: workerproto.Limit{Seq: rapid.Uint64().Draw(t, "seq"), Running: rapid.Uint32().Draw(t, "running"),
			Prefetch: rapid.Uint32().Draw(t, "prefetch")}}
		for range rapid.IntRange(0, 4).Draw(t, "backs") {
			r.HandBacks = append(r.HandBacks, queue.AssignmentRef{ID: ids.Draw(t, "id"), Fence: fences.Draw(t, "fence")})
		}
		for range rapid.IntRange(0, 4).Draw(t, "results") {
			x := workerproto.Result{ID: ids.Draw(t, "id"), Fence: fences.Draw(t, "fence"), Blobs: texts(t, "blobs")}
			x.Outcome = queue.Outcome{OK: rapid.Bool().Draw(t, "ok"), Log: rapid.SliceOf(rapid.Byte()).Draw(t, "log"), LogLen: rapid.Int64().Draw(t, "loglen")}
			if x.Outcome.OK {
				x.Outcome.Result = rapid.SliceOf(rapid.Byte()).Draw(t, "result")
			} else {
				x.Outcome.Error = &queue.Error{Type: rapid.String().Draw(t, "type"), Message: rapid.String().Draw(t, "message")}
			}
			r.Results = append(r.Results, x)
		}
		back, got, err := decodeNumbered[workerproto.Report](kindReport, encodeNumbered(kindReport, n, r))
		same(t, got, r, err)
		same(t, back, n, err)
	})
}

func TestReport_cannotForgeAReason(t *testing.T) {
	forged := queue.Outcome{Error: queue.NewError(queue.ErrExpired, "expired")}
	frame := encodeNumbered(kindReport, 1, workerproto.Report{Results: []workerproto.Result{{Outcome: forged}}})
	if _, _, err := decodeNumbered[workerproto.Report](kindReport, frame); !errors.Is(err, ErrProtocol) {
		t.Errorf("got %v", err)
	}
}

func TestSmallMessagesComeBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Uint64().Draw(t, "number")
		b := workerproto.Heartbeat{Seq: rapid.Uint64().Draw(t, "seq")}
		for range rapid.IntRange(0, 4).Draw(t, "begun") {
			b.Begun = append(b.Begun, workerproto.Begun{ID: ids.Draw(t, "id"), Fence: fences.Draw(t, "fence"), At: rapid.Int64().Draw(t, "at"),
				Progress: rapid.SampledFrom([][]byte{nil, []byte("7")}).Draw(t, "progress")})
		}
		m, got, err := decodeNumbered[workerproto.Heartbeat](kindBeat, encodeNumbered(kindBeat, n, b))
		same(t, got, b, err)
		same(t, m, n, err)
		list := rapid.SliceOfN(fences, 0, 4).Draw(t, "fences")
		m, begun, err := decodeNumbered[[]queue.Fence](kindEnd, encodeNumbered(kindEnd, n, list))
		same(t, begun, list, err)
		same(t, m, n, err)
		m, a, err := decodeNumbered[workerproto.ReportReply](kindAnswer, encodeNumbered(kindAnswer, n, workerproto.ReportReply{Refused: list, Later: list}))
		same(t, a, workerproto.ReportReply{Refused: list, Later: list}, err)
		same(t, m, n, err)
	})
}

func TestRefusalIsAnError(t *testing.T) {
	_, err := decodeAttached(encode(kindRefused, new("no room")))
	if err == nil || errors.Is(err, ErrProtocol) {
		t.Errorf("a refusal reads as %v", err)
	}
}

// FuzzDecode decodes any frame as each type of message. No frame causes a
// panic, and a decoded message remains the same when it is encoded and decoded
// again.
func FuzzDecode(f *testing.F) {
	spec := queue.DefaultSpec("default", "mod", "main")
	f.Add(encodeGreeting(kindHello, workerproto.Hello{Worker: "w", Incarnation: 7, Queues: []string{"a"}, Held: []workerproto.HeldAssignment{{Begun: true}}}))
	f.Add(encodeGreeting(kindAttached, workerproto.HelloReply{Session: queue.Fence{Index: 1}, Resumed: true}))
	f.Add(encode(kindRefused, new("why")))
	f.Add(encodePush(&workerproto.Push{Seq: 1, Assignments: []workerproto.Assignment{{Spec: &spec, Payload: []byte("p"),
		Origin: workerproto.Origin{Retries: 1}}}, Kills: []workerproto.Kill{{}}}))
	f.Add(encodeNumbered(kindBeat, 1, workerproto.Heartbeat{Seq: 2, Begun: []workerproto.Begun{{At: 3}}}))
	f.Add(encodeNumbered(kindReport, 1, workerproto.Report{Limit: workerproto.Limit{Seq: 1}, HandBacks: []queue.AssignmentRef{{}},
		Results: []workerproto.Result{{Outcome: queue.Outcome{OK: true}}}}))
	f.Add(encodeNumbered(kindEnd, 1, []queue.Fence{{Index: 5}}))
	f.Add(encodeNumbered(kindAnswer, 1, workerproto.ReportReply{Refused: []queue.Fence{{Index: 5}}}))
	f.Add(encodeNumbered(kindReport, 1, workerproto.Report{Results: make([]workerproto.Result, 10_000)}))
	f.Fuzz(func(t *testing.T, frame []byte) {
		peakmem.Check(t, 1<<20+queue.DecodedSize*int64(len(frame)), func() { // a tenant can control a worker
			_, _ = decodeGreeting[workerproto.Hello](kindHello, frame)
			_, _, _ = decodeNumbered[workerproto.Heartbeat](kindBeat, frame)
			_, _, _ = decodeNumbered[workerproto.Report](kindReport, frame)
			_, _, _ = decodeNumbered[[]queue.Fence](kindEnd, frame)
		})
		canonical[greeting[workerproto.Hello]](t, kindHello, frame)
		canonical[greeting[workerproto.HelloReply]](t, kindAttached, frame)
		canonical[encodedPush](t, kindPush, frame)
		canonical[numbered[workerproto.Heartbeat]](t, kindBeat, frame)
		canonical[numbered[workerproto.Report]](t, kindReport, frame)
		canonical[numbered[[]queue.Fence]](t, kindEnd, frame)
		canonical[numbered[workerproto.ReportReply]](t, kindAnswer, frame)
	})
}

// canonical checks that a valid frame is the only encoding of its message.
func canonical[M any](t *testing.T, k kind, frame []byte) {
	t.Helper()
	if m, err := decode[M](k, frame); err == nil && !bytes.Equal(encode(k, &m), frame) {
		t.Fatalf("%x became %x", frame, encode(k, &m))
	}
}
