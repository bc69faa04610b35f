package component

import (
	"encoding/json"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/component/canon"
	"github.com/windrow-dev/windrow/runtime/component/wasi"
	"github.com/windrow-dev/windrow/runtime/component/wit"
	"github.com/windrow-dev/windrow/runtime/component/witjson"
)

// ReplayVersion is part of the record of each durable function. A replay runs this package and package wasi again, so increase it
// when they change the order or the arguments of their calls of wasi.System, and keep the old behaviour for old records.
const ReplayVersion = 1

// Sandbox runs the fused module.
type Sandbox interface {
	canon.Guest
	wasi.System
	// AppendOutput adds to the result of the attempt, and panics at its limit.
	AppendOutput(piece []byte)
}

// Runner runs the attempts of one component, one at a time. Like a guest, it reports their outcome through host calls.
// Its methods panic with whatever ends the guest.
type Runner struct {
	program  *Program
	sandbox  Sandbox
	instance *canon.Instance
	system   *wasi.Host

	info      TaskInfo
	cancelled bool // a wait has reported it
	// unread has the runs that had ended at a join which returned something else. The cluster no longer keeps them for this task.
	// They come from the record, whose size is limited.
	unread map[string]childRun
}

// NewRunner returns a runner for a program.
func NewRunner(p *Program, sandbox Sandbox, files wasi.FileSystem) *Runner {
	return &Runner{program: p, sandbox: sandbox, instance: canon.NewInstance(sandbox), system: wasi.NewHost(sandbox, files)}
}

func (r *Runner) functions() canon.Functions {
	all := r.system.Functions()
	r.addContext(all)
	r.addDurable(all)
	return all
}

// Imports returns the functions of canon.ImportModule by name.
func (r *Runner) Imports() (map[string]func(stack []uint64), error) {
	host, linked := r.functions(), map[string]func([]uint64){}
	for _, i := range r.program.Imports {
		function, err := r.instance.Link(i, host)
		if err != nil {
			return nil, err
		}
		linked[i.Core] = function
	}
	return linked, nil
}

// Reset begins an attempt, in a new instance or from the image.
func (r *Runner) Reset(fromImage bool) {
	r.info, r.cancelled, r.unread = TaskInfo{}, false, map[string]childRun{}
	r.system.Reset()
	r.instance.Reset(fromImage)
}

// Capture adds the runner's state to the image of an initialized instance. It returns false if that is not possible.
func (r *Runner) Capture() bool { return r.instance.Capture() }

func noArguments(canon.Value) error { return nil }

// RunMain runs a command, and ends with its exit code.
func (r *Runner) RunMain(info TaskInfo) {
	if r.program.Main == nil {
		canon.Trapf("the component is not a command")
	}
	r.info = info
	var code int
	_ = r.instance.Call(r.program.Main, noArguments, func(result canon.Value) error { // neither function fails
		code, _ = result.Case()
		return nil
	})
	r.system.Exit(uint8(code))
}

// RunTask calls the function that an envelope names. It returns an error if the result has no JSON form.
func (r *Runner) RunTask(envelope []byte) error {
	if json.Unmarshal(envelope, &r.info) != nil || r.program.Tasks[r.info.Name] == nil {
		canon.Trapf("the component has no task %q", r.info.Name)
	}
	var wrongArguments error
	var failed *failure
	err := r.instance.Call(r.program.Tasks[r.info.Name], func(params canon.Value) error {
		wrongArguments = witjson.DecodeCall(envelope, params)
		return wrongArguments
	}, func(result canon.Value) (err error) {
		failed, err = r.readResult(result)
		return err
	})
	r.system.Flush()
	switch {
	case wrongArguments != nil:
		r.fail(&failure{Type: queue.ErrArguments, Message: wrongArguments.Error(), Retry: new(false)})
	case failed != nil:
		r.fail(failed)
	default:
		return err
	}
	return nil
}

// readResult writes the output, or returns the failure for an err.
func (r *Runner) readResult(result canon.Value) (*failure, error) {
	if result.Type != nil && result.Type.Kind == wit.Result {
		index, payload := result.Case()
		if index == wit.Err {
			return r.failureOf(payload)
		}
		result = payload
	}
	return nil, witjson.Encode(result, func(piece []byte) {
		r.sandbox.AppendOutput(piece)
		r.sandbox.Charge(int64(len(piece)))
	})
}
