package component

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/frame"
	"github.com/windrow-dev/windrow/sdk/abi"
)

func (r *Runner) addDurable(all canon.Functions) {
	all.Add("windrow:task/durable#", canon.Functions{
		"spawn":          func(canvas string) (string, *taskError) { return r.call(abi.OpSpawn, []byte(canvas)) },
		"join":           r.join,
		"cancel":         func(run string) *taskError { return r.pause(waitRequest{Cancel: &run}, 0) },
		"sleep":          func(duration milliseconds) *taskError { return r.pause(waitRequest{}, duration) },
		"receive-signal": r.receiveSignal,
		"send-signal":    r.sendSignal,
	})
}

// waitRequest is the argument of WAIT.
type waitRequest struct {
	Runs      []string      `json:"runs,omitempty"`
	Signals   []string      `json:"signals,omitempty"`
	After     string        `json:"after,omitempty"`
	Cancelled bool          `json:"cancelled,omitempty"`
	Cancel    *string       `json:"cancel,omitempty"`
	Send      *frame.Signal `json:"send,omitempty"`
}

// childRun is a run that a wait has asked for.
type childRun struct {
	ID, State string
	Result    json.RawMessage
	Error     *childFailure
}

func (run childRun) hasEnded() bool { return run.State != "queued" && run.State != "running" }

// resumption says what has ended a wait.
type resumption struct {
	Runs      []childRun
	Signal    *frame.Signal
	Cancelled bool
	Refused   *struct{ Message string }
}

// wait ends the attempt. It returns in the next one, which replays the function up to here.
func (r *Runner) wait(request waitRequest, timeout canon.Option[milliseconds]) (*resumption, *taskError) {
	request.Cancelled = r.cancelled
	if timeout.IsSome {
		request.After = timeout.Value.String()
	}
	r.system.Flush()
	answer, failed := r.call(abi.OpWait, encode(request))
	if failed != nil {
		return nil, failed
	}
	var envelope struct {
		Inspect bool
		Attempt uint32
		Resume  resumption
	}
	if err := json.Unmarshal([]byte(answer), &envelope); err != nil {
		canon.Trapf("the outcome of the wait cannot be read: %v", err)
	}
	if envelope.Inspect {
		r.sandbox.Call(abi.OpOutput, []byte("[]")) // no stack, which needs files and lines. It ends this copy of the task
	}
	r.info.Attempt = envelope.Attempt
	for _, run := range envelope.Resume.Runs {
		if _, known := r.unread[run.ID]; run.hasEnded() && !known {
			r.unread[run.ID] = run
		}
	}
	switch resume := &envelope.Resume; {
	case resume.Cancelled && !r.cancelled:
		r.cancelled = true
		return nil, &taskError{Cancelled: true}
	case resume.Refused != nil:
		return nil, rejected(resume.Refused.Message)
	default:
		return resume, nil
	}
}

func (r *Runner) pause(request waitRequest, duration milliseconds) *taskError {
	_, err := r.wait(request, canon.Some(duration))
	return err
}

func (r *Runner) join(id string, timeout canon.Option[milliseconds]) (string, *taskError) {
	id = strings.ToLower(id)
	if _, err := r.wait(waitRequest{Runs: []string{id}}, timeout); err != nil {
		return "", err
	}
	run, ended := r.unread[id]
	delete(r.unread, id)
	switch {
	case !ended:
		return "", &taskError{TimedOut: true}
	case run.State == "success":
		return cmp.Or(string(run.Result), "null"), nil
	}
	return "", &taskError{ChildFailed: cmp.Or(run.Error, &childFailure{run.State, "the run is " + run.State})}
}

func (r *Runner) receiveSignal(name string, timeout canon.Option[milliseconds]) (string, *taskError) {
	resume, err := r.wait(waitRequest{Signals: []string{name}}, timeout)
	if err != nil {
		return "", err
	}
	if resume.Signal == nil {
		return "", &taskError{TimedOut: true}
	}
	return cmp.Or(string(resume.Signal.Value), "null"), nil
}

func (r *Runner) sendSignal(task, name, value string) *taskError {
	if !json.Valid([]byte(value)) {
		return rejected("the value of the signal is not valid JSON")
	}
	return r.pause(waitRequest{Send: &frame.Signal{To: task, Name: name, Value: json.RawMessage(value)}}, 0)
}
