package lead

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/workerproto"
)

// After this process was suspended, the silence of workers is measured from the
// start again.
func TestStandstill(t *testing.T) {
	tm := newTerm(context.Background(), &Config{Machine: state.New(nil), Logger: slog.New(slog.DiscardHandler)}, 1)
	began := time.Now()
	s := newSession(queue.WorkerView{Worker: "w", Timeout: int64(5 * time.Second)}, began)
	s.conn = newConn(tm, workerproto.HelloReply{})
	s.conn.sent(1)
	tm.sessions[s.id] = s
	late := began.Add(7 * time.Second)
	tm.excuse(late.Add(-100*time.Millisecond), late)
	if !s.heard.Equal(began) {
		t.Error("a wake-up that is a little late excused a silent worker")
	}
	tm.excuse(began.Add(time.Second), late)
	if next, some := tm.checkSessions(late); !some || !next.Equal(late.Add(silentAfter)) || s.acting {
		t.Errorf("after the standstill the next look is at %s", next.Sub(began))
	}
}

// noProposals fails all proposals.
type noProposals struct{}

func (noProposals) Propose(context.Context, ...command.Command) ([]command.Result, error) {
	return nil, errors.New("no")
}

// If the end of a session fails, its worker can attach again.
func TestEndThatFailed(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	tm := newTerm(ctx, &Config{Machine: state.New(nil), Logger: slog.New(slog.DiscardHandler), Proposer: noProposals{}}, 1)
	began := time.Now()
	v := queue.WorkerView{Worker: "w", Session: queue.Fence{Index: 1}}
	s := newSession(v, began)
	tm.sessions[s.id] = s
	tm.checkSessions(began.Add(s.timeout))
	tm.work.Wait()
	if err := tm.tie(newConn(tm, workerproto.HelloReply{}), v, &workerproto.Hello{}); err != nil {
		t.Errorf("the worker that is back: %v", err)
	}
}

// TestAssignmentIsPushedOnce checks an assignment that is reported twice: by
// the state machine when the worker attaches, and by the entry that contains
// it.
func TestAssignmentIsPushedOnce(t *testing.T) {
	c := newConn(nil, workerproto.HelloReply{})
	old := state.Assigned{Fence: queue.Fence{Index: 5, Ord: 1}}
	c.fill([]state.Assigned{old}, nil, nil)
	if taken, _ := c.takeAssigned(); len(taken) != 1 {
		t.Fatalf("took %+v", taken)
	}
	c.assign(&old)
	c.assign(&state.Assigned{Fence: queue.Fence{Index: 6}})
	if taken, _ := c.takeAssigned(); len(taken) != 1 || taken[0].Fence.Index != 6 {
		t.Errorf("pushed %+v", taken)
	}
}

func TestStandstill_silentWorkerGainsOnlyTheLostTime(t *testing.T) {
	tm := newTerm(t.Context(), &Config{Machine: state.New(nil), Logger: slog.New(slog.DiscardHandler)}, 1)
	began := time.Now()
	s := newSession(queue.WorkerView{Silent: true}, began)
	tm.sessions[s.id] = s
	tm.excuse(began.Add(20*time.Second), began.Add(21*time.Second))
	if gained := s.heard.Sub(began); gained != time.Second {
		t.Errorf("it has gained %s", gained)
	}
}
