package guesttest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// SentSignal is a signal that a task has sent.
type SentSignal struct {
	To, Name string
	Value    json.RawMessage
}

// Spawned is a run that an attempt requested.
type Spawned struct {
	// Workflow and Params are set instead of Canvas for the run of a workflow.
	Workflow string
	Params   json.RawMessage

	ID     string
	Canvas wire.Canvas
}

// Waiting describes what a task waits for after an attempt that returned
// guest.Await or guest.Replace.
type Waiting struct {
	State json.RawMessage
	Runs  []string      // ids, including those of Spawned runs
	After time.Duration // 0 means no limit
	// Replaced reports whether the only run replaces the task.
	Replaced bool
}

// Success returns a successful run for [Resumed]. It panics if the result
// cannot be encoded as JSON.
func Success(id string, result any) guest.Run {
	b, err := json.Marshal(result)
	if err != nil {
		panic(fmt.Errorf("guesttest: cannot encode as JSON: %w", err))
	}
	return guest.Run{ID: id, State: wire.RunSuccess, Result: b}
}

// Failed returns a failed run for [Resumed], with the error of one of its
// tasks.
func Failed(id, kind, message string) guest.Run {
	return guest.Run{ID: id, State: wire.RunFailed, Error: &guest.RunError{Type: kind, Message: message}}
}

// Resumed makes the attempt continue after a wait. Pass the state from Waiting,
// or any value that can be encoded as JSON, and the runs in the order in which
// the task waited for them.
//
//	a := guesttest.Run(t, "total", order)
//	a = guesttest.Run(t, "total", order, guesttest.Resumed(a.Waiting.State, guesttest.Success(a.Spawned[0].ID, []int{3, 4})))
func Resumed(state any, runs ...guest.Run) Option {
	if runs == nil {
		runs = []guest.Run{}
	}
	for i := range runs {
		if runs[i].Result == nil {
			runs[i].Result = json.RawMessage("null")
		}
	}
	return func(h *host) { h.call["resume"] = map[string]any{"state": state, "runs": runs} }
}

// Ended ends the next wait with runs; see [Success] and [Failed]. Waits use these options in order. Without one, their time is over.
func Ended(runs ...guest.Run) Option { return resume("runs", runs) }

// Signal ends the next wait with a signal.
func Signal(name string, value any) Option {
	return resume("signal", map[string]any{"name": name, "value": value})
}

// Revoked ends the next wait with guest.ErrCancelled.
func Revoked() Option { return resume("cancelled", true) }

// Elapsed ends the next wait because its time is over.
func Elapsed() Option { return resume("runs", nil) }

func resume(name string, value any) Option {
	return func(h *host) { h.resumes = append(h.resumes, map[string]any{name: value}) }
}

func (h *host) wait(arg []byte) ([]byte, error) {
	h.call["resume"] = nil
	var asked struct {
		After, Cancel string
		Send          *SentSignal
	}
	switch err := json.Unmarshal(arg, &asked); {
	case err != nil:
		return nil, err
	case asked.Cancel != "":
		h.attempt.Revoked = append(h.attempt.Revoked, asked.Cancel)
	case asked.Send != nil:
		h.attempt.Signals = append(h.attempt.Signals, *asked.Send)
	case len(h.resumes) > 0:
		h.call["resume"], h.resumes = h.resumes[0], h.resumes[1:]
	case asked.After == "":
		return nil, fmt.Errorf("nothing in this test ends the wait %s: pass guesttest.Ended or guesttest.Signal", arg)
	}
	h.commit()
	number, _ := h.call["attempt"].(int)
	h.begun = time.Now()
	h.warned = false
	h.asked = 0
	h.call["attempt"], h.call["deadline"] = number+1, h.begun.Add(2*h.time)
	return json.Marshal(h.call)
}

// maxAsks limits the canvases and the state of an attempt together, in bytes.
const maxAsks = 64 << 20

// conclude stores the result, a child run or a wait of the attempt.
func (h *host) conclude(op int32, arg []byte) ([]byte, error) {
	if h.attempt.Waiting != nil {
		return nil, &guest.HostError{Code: abi.CodeMoment, Message: "this attempt has already deferred its task: return now"}
	}
	if op != guest.OpOutput && !h.warned && h.over() {
		return nil, guest.ErrSoftTimeout
	}
	h.asked += len(arg) + 64
	if op != guest.OpOutput && h.asked > maxAsks {
		return nil, guest.ErrTooLarge
	}
	switch op {
	case guest.OpSpawn, guest.OpStart, guest.OpReplace:
		var child Spawned
		var err error
		if bytes.HasPrefix(arg, []byte(`{"workflow"`)) {
			err = json.Unmarshal(arg, &child)
		} else {
			err = wire.DecodeNoCopy(bytes.Clone(arg), &child.Canvas)
		}
		h.wrong = cmp.Or(h.wrong, err, checkFirstCalls(child.Canvas)) // a node reports this error after the attempt has ended
		id := fmt.Sprintf("01940000-0000-7000-8000-%04x00000000", len(h.attempt.Spawned)+1)
		child.ID = id
		if err == nil {
			h.attempt.Spawned = append(h.attempt.Spawned, child)
		}
		if op == guest.OpReplace {
			h.attempt.Waiting = &Waiting{Runs: []string{id}, Replaced: true}
		}
		return []byte(id), nil
	case guest.OpDefer:
		return nil, h.pause(arg)
	}
	h.attempt.Output = append(json.RawMessage{}, arg...)
	return nil, nil
}

func (h *host) pause(arg []byte) error {
	var asked struct {
		State json.RawMessage `json:"state"`
		Wait  []string        `json:"wait"`
		After string          `json:"after"`
	}
	if err := json.Unmarshal(arg, &asked); err != nil {
		return &guest.HostError{Code: abi.CodeArgument, Message: err.Error()}
	}
	w := &Waiting{State: asked.State, Runs: asked.Wait}
	if asked.After != "" {
		var err error
		w.After, err = time.ParseDuration(asked.After)
		if err != nil || w.After < 0 {
			return &guest.HostError{Code: abi.CodeArgument, Message: "after must be a duration"}
		}
	}
	switch {
	case len(w.Runs) == 0 && w.After == 0:
		return &guest.HostError{Code: abi.CodeArgument, Message: "a task must wait for runs, for a duration, or for both"}
	case len(w.State) > 64<<10:
		return &guest.HostError{Code: abi.CodeArgument, Message: "a state can have at most 64 KiB"}
	}
	h.attempt.Waiting = w
	return nil
}

// checkFirstCalls validates the calls of a canvas that receive no result of another task.
func checkFirstCalls(c wire.Canvas) (err error) {
	if c.Call != nil {
		return guest.CheckCall(c.Call)
	}
	if len(c.Chain) > 0 {
		return checkFirstCalls(c.Chain[0])
	}
	for _, member := range c.Group {
		err = cmp.Or(err, checkFirstCalls(member))
	}
	return err
}
