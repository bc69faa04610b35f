package decide

import (
	"encoding/json"
	"fmt"
	"math"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

// wait suspends a node until a time.
func (q *evaluation) wait(w *dag.Wait) (*Decision, error) {
	until := later(q.Since, w.For)
	if w.Until != nil {
		made, err := q.render("wait.until", w.Until)
		if err != nil {
			return nil, err
		}
		if until, err = timeOf(made); err != nil {
			return nil, err
		}
	}
	over := ended(nil)
	if until <= q.Now {
		return over, nil
	}
	return &Decision{Suspend: &Suspension{Until: until, OnTimeout: over.Outcome}}, nil
}

// timeOf decodes a time that an expression returned.
func timeOf(b []byte) (int64, error) {
	var t time.Time
	err := json.Unmarshal(b, &t)
	if err != nil {
		t, err = time.Parse(`"`+time.DateOnly+`"`, string(b))
	}
	if err != nil || t.Year() < 1970 || t.Year() >= 2262 {
		return 0, fault("wait.until", "the result is "+clip(b)+"; it must be a time such as 2027-01-31T09:00:00Z")
	}
	return t.UnixNano(), nil
}

// later adds nanoseconds to a time without overflow.
func later(t, by int64) int64 {
	if by > math.MaxInt64-t {
		return math.MaxInt64
	}
	return t + by
}

// approvalRequest is the decision state of a node that waits for an answer.
type approvalRequest struct {
	Subject   json.RawMessage `json:"subject,omitempty"`
	Form      json.RawMessage `json:"form,omitempty"`
	Default   json.RawMessage `json:"default,omitempty"`
	Assignees []string        `json:"assignees,omitempty"`
}

// awaitAnswer suspends a node until it is answered or receives its signal.
func (q *evaluation) awaitAnswer(r *dag.ExternalInput) (*Decision, error) {
	subject, err := q.render("approve.subject", r.Subject)
	if err != nil {
		return nil, err
	}
	note, err := json.Marshal(&approvalRequest{subject, r.Form, r.Default, r.Assignees})
	if err != nil {
		return nil, err
	}
	if len(note) > queue.MaxDecisionState {
		return nil, fault("approve.subject",
			fmt.Sprintf("has %d KiB with the form; the limit is %d KiB: show a reference to large data", len(note)>>10, queue.MaxDecisionState>>10))
	}
	h := &Suspension{Open: true, Signal: r.Signal, DecisionState: note}
	if json.Unmarshal(subject, &h.Subject) != nil { // an expression can return any JSON
		h.Subject = string(subject)
	}
	h.Subject = queue.ClipText(h.Subject, workflow.MaxSubject)
	if r.Timeout > 0 {
		h.Until = later(q.Since, r.Timeout)
		h.OnTimeout = timeoutOutcome(r.Timeout, r.SoftFail, "nobody has answered")
		if r.Default != nil {
			h.OnTimeout = ended(r.Default).Outcome
		}
		if h.Until <= q.Now {
			return &Decision{Outcome: h.OnTimeout}, nil
		}
	}
	return &Decision{Suspend: h}, nil
}

// timeoutOutcome returns the outcome of a node that has timed out.
func timeoutOutcome(timeout int64, soft bool, what string) *queue.Outcome {
	kind := queue.ErrTimeout
	if soft {
		kind = queue.ErrSkipped
	}
	return failure(kind, fmt.Sprintf("%s within %s", what, time.Duration(timeout)))
}
