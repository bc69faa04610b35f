package decide

import (
	"encoding/json"
	"fmt"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
	"github.com/windrow-dev/windrow/workflow/expr"
)

// errLoop is the error type of a loop that reached its limit.
const errLoop = "loop_exhausted"

// loopState is the decision state of a loop. Index is the current iteration,
// counted from 0.
type loopState struct {
	Index uint32 `json:"index"`
}

// loop starts the next iteration, or ends the node with the result of the last
// one.
func (q *evaluation) loop(l *dag.Loop) (*Decision, error) {
	if q.State == nil {
		return q.turn(l, 0, nil)
	}
	var t loopState
	if err := json.Unmarshal(q.State, &t); err != nil {
		return nil, err
	}
	if len(q.Children) != 1 {
		return nil, fmt.Errorf("iteration %d of a loop has %d runs", t.Index, len(q.Children))
	}
	c := &q.Children[0]
	if c.State == workflow.Failed && c.Error != nil {
		e := queue.NewError(queue.ErrDependency, "iteration_failed", t.Index, c.Error.Clip(maxQuoted))
		return &Decision{Outcome: &queue.Outcome{Error: withTrace(e, c.Error)}}, nil
	}
	if c.State != workflow.Success {
		return failedRun(c, fmt.Sprintf("iteration %d of this loop", t.Index)), nil
	}
	all, err := q.Lookup.RunResult(c.ID)
	if err != nil {
		return nil, err
	}
	text, err := q.Lookup.Read(all)
	if err != nil {
		return nil, err
	}
	var results []json.RawMessage // result of its only task
	if json.Unmarshal(text, &results) != nil || len(results) != 1 {
		return nil, fmt.Errorf("iteration %d of a loop returned %s instead of a list with one result", t.Index, clip(text))
	}
	e, err := q.programs.expression(l.Until, expr.Scope{Field: "loop.until", Looped: true})
	if err != nil {
		return nil, err
	}
	over, err := e.EvalBool(q.ctx, q.values.At(results[0], int(t.Index)))
	switch {
	case err != nil:
		return nil, err
	case over:
		return ended(results[0]), nil
	case t.Index+1 >= max(l.Max, 1):
		return failed(errLoop, fmt.Sprintf("loop stopped after %d iterations (max) because its until condition is still false: %s", t.Index+1, l.Until)), nil
	}
	return q.turn(l, t.Index+1, results[0])
}

// turn starts the run of an iteration, which receives the result of the
// previous one.
func (q *evaluation) turn(l *dag.Loop, index uint32, before []byte) (*Decision, error) {
	note, err := json.Marshal(loopState{index})
	if err != nil {
		return nil, err
	}
	if before == nil {
		before = []byte("null")
	}
	s, err := q.spawn("loop.do", l.Do, []json.RawMessage{before}, int(index), expr.Scope{Looped: true})
	if err != nil {
		return nil, err
	}
	if index > 0 {
		s.Countdown = l.Every
	}
	return &Decision{Suspend: &Suspension{DecisionState: note}, MapRun: s}, nil
}
