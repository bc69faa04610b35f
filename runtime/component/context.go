package component

import (
	"encoding/json"
	"math"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/sdk/abi"
)

// This file and durable.go implement sdk/wit/task.wit, which documents the functions.

// TaskInfo identifies an attempt. Its JSON names are those of the envelope.
type TaskInfo struct {
	ID      string `json:"id"`
	Name    string `json:"task"`
	Attempt uint32 `json:"attempt"`
}

type taskError struct {
	canon.Variant
	Cancelled, TimedOut bool
	ChildFailed         *childFailure
	Rejected            *string
}

func (e *taskError) Error() string { return canon.CaseName(e) }

func rejected(message string) *taskError {
	return &taskError{Rejected: new(strings.ToValidUTF8(message, "\uFFFD"))}
}

type childFailure struct {
	Kind    string `json:"type"`
	Message string `json:"message"`
}

// milliseconds is a duration in windrow:task.
type milliseconds uint64

// String returns the duration as host calls take it. They read 0 as no duration at all.
func (ms milliseconds) String() string {
	const longest = math.MaxInt64 / milliseconds(time.Millisecond)
	return max(time.Duration(min(ms, longest))*time.Millisecond, time.Microsecond).String()
}

func (r *Runner) addContext(all canon.Functions) {
	all.Add("windrow:task/context#", canon.Functions{
		"current":  r.current,
		"progress": r.progress,
		"retry":    r.retry,
		"secret":   r.secret,
	})
}

func (r *Runner) call(op int32, arg []byte) (string, *taskError) {
	answer, code := r.sandbox.Call(op, arg)
	if code < 0 {
		return "", rejected(string(answer))
	}
	return string(answer), nil
}

func (r *Runner) current() TaskInfo {
	if r.info.ID == "" {
		canon.Trapf("there is no current task while the component is initialized or described")
	}
	return r.info
}

func (r *Runner) progress(value string) *taskError {
	if !json.Valid([]byte(value)) {
		return rejected("the progress is not valid JSON")
	}
	_, err := r.call(abi.OpProgress, []byte(value))
	return err
}

func (r *Runner) secret(name string) (string, *taskError) {
	value, err := r.call(abi.OpSecret, []byte(name))
	if err != nil { // the node's advice is for the SDKs
		*err.Rejected += ". A component declares its secrets with windrow push --secret NAME"
	}
	return value, err
}

func (r *Runner) retry(message string, after canon.Option[milliseconds]) {
	f := &failure{Type: "retry", Message: message, Retry: new(true), Restart: true}
	if after.IsSome {
		f.After = after.Value.String()
	}
	r.system.Flush()
	r.fail(f)
	r.sandbox.Exit(1)
}
