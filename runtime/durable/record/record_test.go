package record

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/windrow-dev/windrow/runtime/frame"
)

func snapshotOf(memory, image []byte, limit int) (snapshot []byte, sum uint32) {
	var w Writer
	w.Begin(int64(len(memory)), []uint64{7, 1 << 63}, limit)
	for at := 0; at < len(memory); at += PageSize {
		w.Page(int64(at), (*[PageSize]byte)(memory[at:]), (*[PageSize]byte)(image[at:]))
	}
	sum = w.Sum()
	return w.Finish(), sum
}

func TestSnapshot_restoresEachByte(t *testing.T) {
	sums := map[uint32]bool{}
	for _, changes := range []int{0, 1, 2, 1000, 3 * chunkSize} {
		image := bytes.Repeat([]byte("abc"), chunkSize)
		memory := bytes.Clone(image)
		for range changes {
			memory[rand.N(len(memory))]++
		}
		snapshot, sum := snapshotOf(memory, image, 1<<30)
		if none, same := snapshotOf(memory, image, len(snapshot)/2); none != nil || same != sum || sums[sum] {
			t.Errorf("%d changes: %d bytes above the limit; checksums %x and %x", changes, len(none), sum, same)
		}
		sums[sum] = true
		err := Restore(snapshot, func(size uint64, globals []uint64) ([]byte, error) {
			if !slices.Equal(globals, []uint64{7, 1 << 63}) {
				t.Errorf("globals: %v", globals)
			}
			return image[:size], nil
		})
		if err != nil || !bytes.Equal(memory, image) {
			t.Errorf("%d changes are not restored: %v", changes, err)
		}
	}
}

func TestSnapshot_hasOnlyTheChangesSinceItsBase(t *testing.T) {
	image, memory := make([]byte, 3*chunkSize), make([]byte, 3*chunkSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(memory[PageSize:])
	base, _ := snapshotOf(memory, image, 1<<30)
	clear(memory[PageSize : 2*PageSize]) // as in the image again
	for range 100 {
		memory[rand.N(len(memory))]++
	}
	changesFrom := func(start int) []byte {
		var w Writer
		w.Begin(int64(len(memory)), nil, PageSize)
		w.Against(base)
		for at := start; at < len(memory); at += PageSize {
			w.Page(int64(at), (*[PageSize]byte)(memory[at:]), (*[PageSize]byte)(image[at:]))
		}
		return w.Finish()
	}
	if changesFrom(2*PageSize) != nil {
		t.Error("a snapshot has left out a page of its base")
	}
	first, rest := frame.SplitRecord((&Continuation{Origin: []byte("o"), Base: base, Snapshot: changesFrom(0)}).Append(nil))
	var c Continuation
	err := errors.Join(c.Decode(first), c.Decode(rest), c.Restore(func(uint64, []uint64) ([]byte, error) { return image, nil }))
	if err != nil || len(rest) > PageSize || !bytes.Equal(memory, image) {
		t.Errorf("the memory is not restored from %d further bytes: %v", len(rest), err)
	}
}

// play passes values through a log.
func play(l *Log, op int32, arg string, n int64) (got []any, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = p.(Diverged) // another panic fails the test
		}
	}()
	got = []any{l.Number(WallClock, n), l.Number(WallClock, -n), string(l.Bytes(Random, []byte{byte(n)}))}
	a := l.Call(op, []byte(arg), func() Answer { return Answer{-n, true, []byte{byte(n)}} })
	return append(got, a.Code, a.HasData, string(a.Data)), nil
}

func TestLog_replaysOnlyTheSameCalls(t *testing.T) {
	var l Log
	l.Reset(true)
	first, _ := play(&l, 1, "a", 5)
	stored, position := l.Compressed(), l.Len()
	second, _ := play(&l, 1, "a", 6)
	marker := l.Since(position, []byte("state"))
	start := func() {
		t.Helper()
		err := l.Start(stored)
		if data, more := l.Extend(marker); errors.Join(err, more) != nil || string(data) != "state" {
			t.Fatal(data, err, more)
		}
	}
	start()
	for _, want := range [][]any{first, second, {int64(9), int64(-9), "\t", int64(-9), true, "\t"}} {
		if got, err := play(&l, 1, "a", 9); !slices.Equal(got, want) {
			t.Errorf("got %v, %v, want %v", got, err, want)
		}
	}
	for op, arg := range map[int32]string{1: "b", 2: "a"} {
		start()
		if _, err := play(&l, op, arg, 5); err == nil {
			t.Errorf("operation %d with %q has an answer", op, arg)
		}
	}
	l.Reset(true)
	l.Bytes(Envelope, make([]byte, MaxLog))
	if l.Complete() || l.Len() > 0 {
		t.Error("the log has grown beyond its limit")
	}
}

func FuzzRecord(f *testing.F) {
	f.Add([]byte{64, 1, 7, 8, 2, 1, 2})
	f.Fuzz(func(_ *testing.T, b []byte) {
		_ = new(Continuation).Decode(b)
		for _, b := range [][]byte{b, compress(b)} {
			var l Log
			_ = Restore(b, func(uint64, []uint64) ([]byte, error) { return make([]byte, 64), nil })
			if l.Start(b) == nil {
				_, _ = l.Extend(b)
				_, _ = play(&l, 1, "a", 5)
			}
		}
	})
}

func TestLog_replaysUpToItsLimit(t *testing.T) {
	answer := bytes.Repeat([]byte("x"), MaxLog-100)
	var first, replay Log
	first.Reset(true)
	first.Bytes(Random, answer)
	if err := replay.Start(first.Compressed()); err != nil || !bytes.Equal(replay.Bytes(Random, nil), answer) {
		t.Errorf("a long log was not replayed: %v", err)
	}
}

// Sleeping functions have records that earlier versions have written.
func TestContinuation_keepsTheNumbersOfItsParts(t *testing.T) {
	r := Continuation{
		Origin: []byte("o"), Snapshot: []byte("s"), Frames: []byte("f"), Log: []byte("l"),
		ExternalState: []byte("e"), CommitMarkers: []byte("c"), Seed: []byte("r"), Base: []byte("b"),
	}
	const want = "\x07\x01b\x00\x01o\x01\x01s\x02\x01f\x03\x01l\x04\x01e\x05\x01c\x06\x01r"
	if got := r.Append(nil); string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
