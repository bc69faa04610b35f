package guest

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/sdk/guest/internal/scan"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Spawn requests a child run of a canvas and returns its id. Use package canvas
// to build the canvas. A task named ".TASK" belongs to this module. The run starts
// once, when the task waits or ends, even if it ends with an error.
// [Get] returns its result. After the soft time limit, the first Spawn of a
// handler that has not noticed it returns [ErrSoftTimeout]. Later calls
// succeed, so that the handler can start follow-up work.
func (c *Context) Spawn(canvas wire.Canvas) (runID string, err error) { return c.spawn(canvas) }

// SpawnWorkflow works like [Context.Spawn] for a run of a workflow. A workflow of another module needs the capability "workflows".
func (c *Context) SpawnWorkflow(name string, params any) (runID string, err error) {
	return c.spawn(struct {
		Workflow string `json:"workflow"`
		Params   any    `json:"params,omitempty"`
	}{name, params})
}

func (c *Context) spawn(request any) (runID string, err error) {
	b, err := encode(request)
	if err != nil {
		return "", Fatal(Errorf(TypeInvalidCanvas, "the canvas: %w", err))
	}
	if c.knows() {
		_, _ = c.askRemaining() // tells the host that the handler knows of the soft time limit
	}
	id, err := c.host.Call(OpSpawn, b)
	return string(id), err
}

// TypeInvalidCanvas is the error type of an attempt that spawns an invalid
// canvas. The node uses the same type.
const TypeInvalidCanvas = "invalid_canvas"

// waiting is the error with which a handler defers its task.
type waiting struct {
	state   any
	wait    []string
	after   time.Duration
	replace json.RawMessage // a canvas, encoded early so that modules without Replace do not link the encoder
	err     error           // error while encoding the canvas
}

// Error explains the value to code that handles it as an error.
func (*waiting) Error() string { return "the task must wait: its handler must return this error" }

// Event is a condition that a deferred task waits for.
type Event func(*waiting)

// Runs returns an event that happens when all runs have ended, with success or
// not. An unknown run counts as ended.
func Runs(ids ...string) Event { return func(w *waiting) { w.wait = append(w.wait, ids...) } }

// After returns an event that happens after a duration.
func After(d time.Duration) Event { return func(w *waiting) { w.after = d } }

// Await ends the attempt and defers the task until the first of the events,
// without using a worker slot. The handler is then called again in a new
// instance. It finds the state and the results of the runs in [Context.Resume].
// Return the value of Await as the handler's error:
//
//	return Report{}, guest.Await(state, guest.Runs(id), guest.After(time.Hour))
func Await(state any, events ...Event) error {
	w := &waiting{state: state}
	for _, e := range events {
		e(w)
	}
	return w
}

// Replace ends the attempt and replaces the task with a canvas. The result or
// the failure of the canvas becomes that of the task, and the handler is not
// called again. Return the value of Replace as the handler's error.
func Replace(canvas wire.Canvas) error {
	b, err := encode(canvas)
	return &waiting{replace: b, err: err}
}

// Resumed contains the state and the results with which a task continues after
// [Await].
type Resumed struct {
	State json.RawMessage
	Runs  []Run // in the order of the arguments of Runs
}

// Run is the state of a run that the task has waited for.
type Run struct {
	ID string `json:"id"`
	// State is wire.RunSuccess, RunFailed or RunCancelled. If a time limit
	// ended the wait, it can be RunQueued or RunRunning. It is "unknown" if the
	// run has been deleted.
	State  string          `json:"state"`
	Result json.RawMessage `json:"result"`
	Error  *RunError       `json:"error"`
}

// RunError is the error of the first task that failed in a run.
type RunError struct {
	Type    string `json:"type"`
	Message string `json:"message"`
}

// Error returns the type and the message.
func (e *RunError) Error() string { return e.Type + ": " + e.Message }

// Resume returns the results of the last wait, or nil if the task has not
// waited. It contains only the runs of that wait. To wait for an earlier run
// again, keep its id in the state.
func (c *Context) Resume() *Resumed { return c.Call.Resume }

// Load decodes the state into v, a pointer.
func (r *Resumed) Load(v any) error {
	if err := json.Unmarshal(r.State, v); err != nil {
		return fmt.Errorf("the state of the task: %w", err)
	}
	return nil
}

// ResultOf decodes the result of a successful run. For any other run it returns
// an error, which is a *RunError if a task failed.
func ResultOf[T any](r Run) (T, error) {
	var v T
	switch {
	case r.Error != nil:
		return v, fmt.Errorf("run %s: %w", r.ID, r.Error)
	case r.State != wire.RunSuccess:
		return v, fmt.Errorf("run %s is %s", r.ID, r.State)
	}
	if err := json.Unmarshal(r.Result, &v); err != nil {
		return v, fmt.Errorf("cannot decode the result of run %s as %T: %w", r.ID, v, err)
	}
	return v, nil
}

// readResume decodes the member resume of the envelope without copying results.
func readResume(text []byte) (*Resumed, error) {
	if string(scan.Trim(text)) == "null" {
		return nil, nil //nolint:nilnil // none is no error
	}
	r := &Resumed{State: json.RawMessage("null")}
	for name, value := range scan.Members(text) {
		switch name {
		case "state":
			r.State = value
		case "runs":
			for _, of := range scan.Elements(value) {
				var run Run
				for name, value := range scan.Members(of) {
					switch name {
					case "id":
						run.ID = scan.String(value)
					case "state":
						run.State = scan.String(value)
					case "result":
						run.Result = value
					case "error":
						if err := json.Unmarshal(value, &run.Error); err != nil {
							return nil, err
						}
					}
				}
				r.Runs = append(r.Runs, run)
			}
		}
	}
	return r, nil
}

// report reports to the host what the task waits for.
func (w *waiting) report(h Host) error {
	// The handler has returned, so the soft time limit cannot interrupt it. The
	// host still refuses a guest that has not asked for the remaining time.
	_, _ = h.Call(OpRemaining, nil)
	if w.replace != nil || w.err != nil {
		err := w.err
		if err == nil {
			_, err = h.Call(OpReplace, w.replace)
		}
		if err != nil {
			return Fatal(Errorf(TypeInvalidCanvas, "the canvas that replaces the task: %w", err))
		}
		return nil
	}
	b, err := encode(struct {
		State any      `json:"state"`
		Wait  []string `json:"wait,omitempty"`
		After string   `json:"after,omitempty"`
	}{w.state, w.wait, duration(w.after)})
	if err == nil {
		_, err = h.Call(OpDefer, b)
	}
	if err != nil {
		return Fatal(Errorf("invalid_wait", "the task cannot wait: %w", err))
	}
	return nil
}

func duration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return d.String()
}

// waits returns the wait in a handler's error, or nil.
func waits(err error) *waiting {
	var w *waiting
	errors.As(err, &w)
	return w
}
