package workerstream

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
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
		h := &workerproto.Hello{Worker: rapid.String().Draw(t, "worker"), Incarnation: rapid.Uint64().Draw(t, "incarnation"),
			Queues: texts(t, "queues"), Labels: texts(t, "labels"), Session: fences.Draw(t, "session")}
		for range rapid.IntRange(0, 5).Draw(t, "held") {
			h.Held = append(h.Held, workerproto.HeldAssignment{ID: ids.Draw(t, "id"), Fence: fences.Draw(t, "fence"), Begun: rapid.Bool().Draw(t, "begun")})
		}
		got, can, err := decodeHello(encodeHello(h))
		same(t, got, h, err)
		same(t, can, skills{cpuTimeout: true, origin: true}, nil)
		a := workerproto.HelloReply{Session: fences.Draw(t, "attached"), Resumed: rapid.Bool().Draw(t, "resumed"), Concurrency: rapid.Uint32().Draw(t, "concurrency")}
		back, err := decodeAttached(encodeAttached(a))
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
		got, err := decodePush(encodePush(&p, skills{cpuTimeout: true, origin: true}))
		same(t, got, p, err)
	})
}

// Workers of earlier programs cannot read a spec with a CPUTimeout, or an origin.
func TestOldWorker_getsWhatItCanRead(t *testing.T) {
	w := begin(kindHello, 0) // as an earlier program encodes it
	w.Byte(protocol)
	w.String("w")
	w.Uint(1)
	w.Strings(nil)
	w.Strings([]string{"zone=a"})
	w.Fence(queue.Fence{})
	w.Uint(0)
	h, can, err := decodeHello(w.Done())
	if err != nil || can != (skills{}) || !slices.Equal(h.Labels, []string{"zone=a"}) {
		t.Fatalf("%+v, can %v, %v", h, can, err)
	}
	spec := queue.DefaultSpec("n", "m", "t")
	plain := encodePush(&workerproto.Push{Assignments: []workerproto.Assignment{{Spec: &spec}}}, skills{})
	limited := spec
	limited.CPUTimeout = 1
	p := &workerproto.Push{Assignments: []workerproto.Assignment{{Spec: &limited, Origin: workerproto.Origin{Retries: 1}}}}
	if !bytes.Equal(encodePush(p, skills{}), plain) || limited.CPUTimeout != 1 {
		t.Error("an old worker gets a CPUTimeout or an origin")
	}
	if got, err := decodePush(encodePush(p, skills{cpuTimeout: true})); err != nil || got.Assignments[0].Spec.CPUTimeout != 1 {
		t.Errorf("a new worker gets %+v, %v", got, err)
	}
}

func TestReportComesBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Uint64().Draw(t, "number")
		r := &workerproto.Report{Limit: workerproto.Limit{Seq: rapid.Uint64().Draw(t, "seq"), Running: rapid.Uint32().Draw(t, "running"),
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
		back, got, err := decodeReport(encodeReport(n, r))
		same(t, got, r, err)
		same(t, back, n, err)
	})
}

func TestSmallMessagesComeBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := rapid.Uint64().Draw(t, "number")
		b := workerproto.Heartbeat{Seq: rapid.Uint64().Draw(t, "seq")}
		for range rapid.IntRange(0, 4).Draw(t, "begun") {
			b.Begun = append(b.Begun, workerproto.Begun{ID: ids.Draw(t, "id"), Fence: fences.Draw(t, "fence"), At: rapid.Int64().Draw(t, "at"),
				Progress: rapid.SampledFrom([][]byte{nil, []byte("7")}).Draw(t, "progress")})
		}
		m, got, err := decodeBeat(encodeBeat(n, &b))
		same(t, got, b, err)
		same(t, m, n, err)
		list := rapid.SliceOfN(fences, 0, 4).Draw(t, "fences")
		m, begun, err := decodeEnd(encodeEnd(n, list))
		same(t, begun, list, err)
		same(t, m, n, err)
		m, a, err := decodeAnswer(encodeAnswer(n, workerproto.ReportReply{Refused: list, Later: list}))
		same(t, a, workerproto.ReportReply{Refused: list, Later: list}, err)
		same(t, m, n, err)
	})
}

func TestRefusalIsAnError(t *testing.T) {
	_, err := decodeAttached(encodeRefused("no room"))
	if err == nil || errors.Is(err, ErrProtocol) {
		t.Errorf("a refusal reads as %v", err)
	}
}

// FuzzDecode decodes any frame as each type of message. No frame causes a
// panic, and a decoded message remains the same when it is encoded and decoded
// again.
func FuzzDecode(f *testing.F) {
	spec := queue.DefaultSpec("default", "mod", "main")
	f.Add(encodeHello(&workerproto.Hello{Worker: "w", Incarnation: 7, Queues: []string{"a"}, Held: []workerproto.HeldAssignment{{Begun: true}}}))
	f.Add(encodeAttached(workerproto.HelloReply{Session: queue.Fence{Index: 1}, Resumed: true}))
	f.Add(encodeRefused("why"))
	f.Add(encodePush(&workerproto.Push{Seq: 1, Assignments: []workerproto.Assignment{{Spec: &spec, Payload: []byte("p"),
		Origin: workerproto.Origin{Retries: 1}}}, Kills: []workerproto.Kill{{}}}, skills{origin: true}))
	f.Add(encodeBeat(1, &workerproto.Heartbeat{Seq: 2, Begun: []workerproto.Begun{{At: 3}}}))
	f.Add(encodeReport(1, &workerproto.Report{Limit: workerproto.Limit{Seq: 1}, HandBacks: []queue.AssignmentRef{{}},
		Results: []workerproto.Result{{Outcome: queue.Outcome{OK: true}}}}))
	f.Add(encodeEnd(1, []queue.Fence{{Index: 5}}))
	f.Add(encodeAnswer(1, workerproto.ReportReply{Refused: []queue.Fence{{Index: 5}}}))
	f.Fuzz(func(t *testing.T, frame []byte) {
		peakmem.Check(t, 1<<20+queue.DecodedSize*int64(len(frame)), func() { // a tenant can control a worker
			_, _, _ = decodeHello(frame)
			_, _, _ = decodeBeat(frame)
			_, _, _ = decodeReport(frame)
			_, _, _ = decodeEnd(frame)
		})
		stable(t, frame, func(frame []byte) (*workerproto.Hello, error) { h, _, err := decodeHello(frame); return h, err }, encodeHello)
		stable(t, frame, decodeAttached, encodeAttached)
		stable(t, frame, decodePush, func(p workerproto.Push) []byte { return encodePush(&p, skills{cpuTimeout: true, origin: true}) })
		type numbered[M any] struct {
			n uint64
			m M
		}
		stable(t, frame, func(b []byte) (x numbered[workerproto.Heartbeat], err error) {
			x.n, x.m, err = decodeBeat(b)
			return x, err
		},
			func(x numbered[workerproto.Heartbeat]) []byte { return encodeBeat(x.n, &x.m) })
		stable(t, frame, func(b []byte) (x numbered[*workerproto.Report], err error) {
			x.n, x.m, err = decodeReport(b)
			return x, err
		},
			func(x numbered[*workerproto.Report]) []byte { return encodeReport(x.n, x.m) })
		stable(t, frame, func(b []byte) (x numbered[[]queue.Fence], err error) { x.n, x.m, err = decodeEnd(b); return x, err },
			func(x numbered[[]queue.Fence]) []byte { return encodeEnd(x.n, x.m) })
		stable(t, frame, func(b []byte) (x numbered[workerproto.ReportReply], err error) {
			x.n, x.m, err = decodeAnswer(b)
			return x, err
		},
			func(x numbered[workerproto.ReportReply]) []byte { return encodeAnswer(x.n, x.m) })
	})
}

// stable checks that encoding and decoding again gives the same bytes.
func stable[M any](t *testing.T, frame []byte, decode func([]byte) (M, error), encode func(M) []byte) {
	t.Helper()
	m, err := decode(frame)
	if err != nil {
		return
	}
	once := encode(m)
	again, err := decode(once)
	if err != nil {
		t.Fatalf("%x was read, its rewriting %x was not: %v", frame, once, err)
	}
	if twice := encode(again); string(once) != string(twice) {
		t.Fatalf("%x became %x", once, twice)
	}
}
