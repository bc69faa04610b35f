package cluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/cluster/clock"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// fakeFuture is an entry that a test commits or fails.
type fakeFuture struct {
	data []byte
	err  chan error
}

func (f *fakeFuture) Error() error  { return <-f.err }
func (f *fakeFuture) Index() uint64 { return 0 }
func (f *fakeFuture) Response() any { return nil }

// fakeLog receives entries in place of Raft.
type fakeLog struct {
	entries []*fakeFuture
	p       *proposer
}

func (l *fakeLog) apply(data []byte) raft.ApplyFuture {
	f := &fakeFuture{data: data, err: make(chan error, 1)}
	l.entries = append(l.entries, f)
	return f
}

// commit applies entry i like Raft.
func (l *fakeLog) commit(i int) {
	f := l.entries[i]
	_, cmds, err := splitBatch(f.data)
	if err != nil {
		panic(err)
	}
	results := make([]command.Result, len(cmds))
	for k := range cmds {
		results[k].Detail = string(cmds[k])
	}
	l.p.applied(&raft.Log{Index: uint64(i + 1), Term: 3, Data: f.data}, results)
	f.err <- nil
}

// withProposer runs a test with an open proposer and a fake log.
func withProposer(t *testing.T, test func(t *testing.T, p *proposer, l *fakeLog, propose func(ctx context.Context, text string) chan error)) {
	synctest.Test(t, func(t *testing.T) {
		l := &fakeLog{}
		p := newProposer(l.apply, clock.New(func() clock.Reading { return clock.Reading{Boot: 1, Wall: 1} }))
		l.p = p
		node := &Node{}
		ctx, cancel := context.WithCancel(t.Context())
		p.run(ctx, &node.work)
		p.open(3)
		test(t, p, l, func(ctx context.Context, text string) chan error {
			done := make(chan error, 1)
			go func() {
				c, err := newCall([][]byte{[]byte(text)})
				if err == nil {
					err = p.propose(ctx, c)
				}
				if err == nil && c.results[0].Detail != text {
					err = errors.New("got the result of " + c.results[0].Detail)
				}
				done <- err
			}()
			synctest.Wait()
			return done
		})
		cancel()
		node.work.Wait()
	})
}

// large is a command for which a second entry is worthwhile.
var large = strings.Repeat("x", secondBytes)

func TestLoneCommandLeavesAtOnce(t *testing.T) {
	withProposer(t, func(t *testing.T, _ *proposer, l *fakeLog, propose func(context.Context, string) chan error) {
		a := propose(t.Context(), "a")
		if len(l.entries) != 1 {
			t.Fatal("it waits for company")
		}
		l.commit(0)
		if err := <-a; err != nil {
			t.Fatal(err)
		}
	})
}

func TestEntriesFill(t *testing.T) {
	withProposer(t, func(t *testing.T, _ *proposer, l *fakeLog, propose func(context.Context, string) chan error) {
		var done []chan error
		for i := range 1 + secondCommands + 5 {
			done = append(done, propose(t.Context(), string(rune('a'+i))))
			want := 1
			if i >= secondCommands {
				want = 2 // enough is waiting for a second entry
			}
			if len(l.entries) != want {
				t.Fatalf("%d entries in flight for %d commands, want %d", len(l.entries), i+1, want)
			}
		}
		l.commit(1)
		synctest.Wait()
		if len(l.entries) != 2 {
			t.Fatal("a third left while one was in flight and little waited")
		}
		l.commit(0)
		synctest.Wait()
		if len(l.entries) != 3 {
			t.Fatalf("%d entries after the first two were done", len(l.entries))
		}
		if _, cmds, _ := splitBatch(l.entries[2].data); len(cmds) != 5 {
			t.Fatalf("the third carries %d commands", len(cmds))
		}
		l.commit(2)
		for _, d := range done {
			if err := <-d; err != nil {
				t.Fatal(err)
			}
		}
	})
}

func TestLossOfLeadership(t *testing.T) {
	withProposer(t, func(t *testing.T, p *proposer, l *fakeLog, propose func(context.Context, string) chan error) {
		inLog, refused := propose(t.Context(), "in the log"), propose(t.Context(), large)
		queued := propose(t.Context(), "queued")
		p.close()
		if err := <-queued; !errors.Is(err, ErrNotLeader) {
			t.Errorf("queued: %v", err)
		}
		l.entries[0].err <- raft.ErrLeadershipLost
		l.entries[1].err <- raft.ErrNotLeader
		if err := <-inLog; !errors.Is(err, command.ErrUnknownOutcome) {
			t.Errorf("in the log: %v", err)
		}
		if err := <-refused; !errors.Is(err, ErrNotLeader) {
			t.Errorf("refused: %v", err)
		}
		if err := <-propose(t.Context(), "later"); !errors.Is(err, ErrNotLeader) {
			t.Errorf("later: %v", err)
		}
	})
}

func TestGivingUp(t *testing.T) {
	withProposer(t, func(t *testing.T, _ *proposer, l *fakeLog, propose func(context.Context, string) chan error) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		a, b := propose(ctx, "a"), propose(t.Context(), large)
		c, d := propose(ctx, "c"), propose(t.Context(), "d")
		<-ctx.Done()
		synctest.Wait()
		if err := <-a; !errors.Is(err, command.ErrUnknownOutcome) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("in flight: %v", err)
		}
		if err := <-c; !errors.Is(err, ErrNotLeader) {
			t.Errorf("queued: %v", err)
		}
		l.commit(0)
		l.commit(1)
		synctest.Wait()
		if _, cmds, _ := splitBatch(l.entries[2].data); len(cmds) != 1 || string(cmds[0]) != "d" {
			t.Errorf("the third entry carries %q", cmds)
		}
		l.commit(2)
		if err := errors.Join(<-b, <-d); err != nil {
			t.Error(err)
		}
	})
}

func TestTooLarge(t *testing.T) {
	if _, err := newCall([][]byte{make([]byte, queue.MaxProposal)}); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a command of %d bytes: %v", queue.MaxProposal, err)
	}
}

// TestCallQueue compares random operations on the queue with a plain list.
func TestCallQueue(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var q callQueue
		var model []*call
		steps := rapid.IntRange(1, 200).Draw(t, "steps")
		for range steps {
			switch rapid.IntRange(0, 3).Draw(t, "what") {
			case 0, 1:
				c, err := newCall(make([][]byte, rapid.IntRange(1, 5).Draw(t, "commands")))
				if err != nil {
					t.Fatal(err)
				}
				c.size = rapid.IntRange(1, 100).Draw(t, "size")
				q.push(c)
				model = append(model, c)
			case 2:
				if len(model) > 0 {
					i := rapid.IntRange(0, len(model)-1).Draw(t, "who")
					model[i].state = callAbandoned
					q.abandon(model[i])
					model = slices.Delete(model, i, i+1)
				}
			case 3:
				model = checkTake(t, &q, model)
			}
			count, bytes := 0, 0
			for _, c := range model {
				count += len(c.cmds)
				bytes += c.size
			}
			if q.count != count || q.bytes != bytes {
				t.Fatalf("queue counts %d commands of %d bytes, want %d of %d", q.count, q.bytes, count, bytes)
			}
		}
		for len(model) > 0 {
			model = checkTake(t, &q, model)
		}
		if c := q.pop(); c != nil {
			t.Fatal("something is left")
		}
	})
}

// checkTake takes calls from the queue and returns the calls that must remain.
func checkTake(t *rapid.T, q *callQueue, model []*call) []*call {
	const maxCount, maxBytes = 8, 120
	calls, count, size := q.take(maxCount, maxBytes)
	if len(model) == 0 {
		if len(calls) != 0 {
			t.Fatal("took from an empty queue")
		}
		return model
	}
	if len(calls) == 0 || !slices.Equal(calls, model[:len(calls)]) {
		t.Fatalf("took %d calls that are not the oldest", len(calls))
	}
	if len(calls) > 1 && (count > maxCount || size > maxBytes) {
		t.Fatalf("took %d commands of %d bytes", count, size)
	}
	rest := model[len(calls):]
	if len(rest) > 0 && count+len(rest[0].cmds) <= maxCount && size+rest[0].size <= maxBytes {
		t.Fatal("left a call that would have fitted")
	}
	return rest
}
