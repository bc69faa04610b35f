package connect_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/runtime/connect"
)

func TestBudget_neverGivesEverythingToOne(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const limit = 1000
		b := connect.NewBudget(limit)
		held, used := map[string]int64{}, int64(0)
		for range rapid.IntRange(1, 100).Draw(t, "steps") {
			who := rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "namespace")
			if held[who] > 0 && rapid.Bool().Draw(t, "give") {
				n := rapid.Int64Range(1, held[who]).Draw(t, "n")
				b.Give(who, n)
				held[who] -= n
				used -= n
				continue
			}
			n := rapid.Int64Range(1, limit).Draw(t, "n")
			taken, fair := b.Take(who, n), held[who]+n <= 3*(limit-used-n)
			if taken != fair {
				t.Fatalf("%s has %d, and gets %d of %d: %v", who, held[who], n, limit-used, taken)
			}
			if taken {
				held[who] += n
				used += n
			}
		}
		for who, n := range held {
			b.Give(who, n)
		}
		if !b.Take("a", limit*3/4) {
			t.Fatal("something was not given back")
		}
	})
}

// TestBudget_largeBodiesWait reads bodies of one namespace until a body has to wait.
func TestBudget_largeBodiesWait(t *testing.T) {
	const size = 1 << 20
	synctest.Test(t, func(t *testing.T) {
		b := connect.NewBudget(4 * size)
		read := func(namespace string) (func(), error) {
			body, free, err := b.ReadAll(t.Context(), namespace, strings.NewReader(strings.Repeat("x", size)), size)
			if err == nil && len(body) != size {
				err = fmt.Errorf("got %d bytes", len(body))
			}
			return free, err
		}
		var frees []func()
		for range 3 {
			free, err := read("a")
			if err != nil {
				t.Fatal(err)
			}
			frees = append(frees, free)
		}
		if _, err := read("a"); !errors.Is(err, connect.ErrBusy) {
			t.Errorf("without memory: %v", err)
		}
		if body, free, err := b.ReadAll(t.Context(), "a", strings.NewReader("small"), size); err != nil || string(body) != "small" {
			t.Errorf("a small body: %q %v", body, err)
		} else {
			free()
		}
		late := make(chan error)
		go func() {
			_, err := read("a")
			late <- err
		}()
		synctest.Wait()
		frees[0]()
		frees[0]() // has no effect
		if err := <-late; err != nil {
			t.Errorf("after a body was freed: %v", err)
		}
		if _, err := read("a"); !errors.Is(err, connect.ErrBusy) {
			t.Errorf("one body was freed twice: %v", err)
		}
	})
}

func TestBudget_readsUpToItsLimit(t *testing.T) {
	b := connect.NewBudget(1 << 20)
	for _, size := range []int{0, 1, connect.SmallBody - 1, connect.SmallBody, connect.SmallBody + 1, 200_000} {
		for _, limit := range []int{1, connect.SmallBody, 100_000, 200_000} {
			text := bytes.Repeat([]byte("x"), size)
			body, free, err := b.ReadAll(t.Context(), "a", iotest.HalfReader(bytes.NewReader(text)), int64(limit))
			free()
			if err != nil || !bytes.Equal(body, text[:min(size, limit)]) {
				t.Errorf("%d bytes with the limit %d: got %d, %v", size, limit, len(body), err)
			}
		}
	}
	lost := io.MultiReader(strings.NewReader(strings.Repeat("x", 100_000)), iotest.ErrReader(io.ErrUnexpectedEOF))
	_, free, err := b.ReadAll(t.Context(), "a", lost, 1<<19)
	free()
	if !errors.Is(err, io.ErrUnexpectedEOF) || !b.Take("a", 700_000) {
		t.Errorf("a lost body: %v", err)
	}
}

// TestLimit_leavesSessionsToOtherNamespaces opens as many sessions as one namespace can have.
func TestLimit_leavesSessionsToOtherNamespaces(t *testing.T) {
	l := connect.NewLimit(100)
	open := func() (connect.Session, error) { return protocol{}, nil }
	var greedy []connect.Session
	for {
		s, err := l.Open("greedy", open)
		if err != nil {
			if e := connect.Explain(err); e.Kind != connect.Unreachable || !strings.Contains(e.Message, "namespace greedy") {
				t.Errorf("one too many: %v", err)
			}
			break
		}
		greedy = append(greedy, s)
	}
	if len(greedy) != 75 {
		t.Errorf("one namespace has %d of 100 sessions", len(greedy))
	}
	for range 15 {
		if s, err := l.Open("modest", open); err != nil || !connect.IsSecure(s) {
			t.Fatal(s, err)
		}
	}
	if _, err := l.Open("greedy", open); err == nil {
		t.Error("the greedy namespace gets more although others need sessions")
	}
	for _, s := range greedy {
		if err := s.Serve(t.Context(), nil); err != nil {
			t.Fatal(err)
		}
	}
	failed := errors.New("failed")
	for range 200 {
		if _, err := l.Open("greedy", func() (connect.Session, error) { return nil, failed }); !errors.Is(err, failed) {
			t.Fatalf("after its sessions have ended: %v", err)
		}
	}
}
