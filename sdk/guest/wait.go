package guest

import (
	"cmp"
	"encoding/json"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/sdk/abi"
	"github.com/windrow-dev/windrow/sdk/guest/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
)

var (
	// ErrCancelled means that the task was revoked, or has reached a time limit. A wait, Progress or an HTTP request returns it once.
	// The handler can then clean up and wait again, and should return it.
	ErrCancelled = Fatal(Errorf("cancelled", "the task was revoked"))
	// ErrWaitTimeout means that the time of a wait is over.
	ErrWaitTimeout = Errorf("wait_timeout", "the time of the wait is over")
)

// First is the signal or the run that has ended a wait.
type First struct {
	Signal string          `json:"name"`  // empty if a run has ended
	Value  json.RawMessage `json:"value"` // of the signal; true if it has no content
	Run    Run             `json:"-"`
}

// Get waits for a run, and returns its result like [ResultOf].
func Get[T any](c *Context, run string, timeout ...time.Duration) (v T, err error) {
	first, err := c.WaitAny([]string{run}, nil, timeout...)
	if err != nil {
		return v, err
	}
	return ResultOf[T](first.Run)
}

// WaitFor waits for a signal to this task, and returns its content. Earlier signals count, and each is received once, in order.
// One that does not fit the schema of T is skipped, with a line in the log.
func WaitFor[T any](c *Context, name string, timeout ...time.Duration) (T, error) {
	for {
		var v T
		began := time.Now()
		first, err := c.WaitAny(nil, []string{name}, timeout...)
		if err != nil {
			return v, err
		}
		if err = decodeSignal(first.Value, &v); err == nil {
			return v, nil
		}
		c.Log.Warn("skipped a signal that does not fit its type", "signal", name, "error", err)
		if len(timeout) > 0 {
			timeout = []time.Duration{slices.Min(timeout) - time.Since(began)}
		}
	}
}

// Sleep waits without a worker slot, for up to a year.
func (c *Context) Sleep(d time.Duration) error { return c.sleep(map[string]any{}, d) }

// SleepUntil waits without a worker slot until a time, which can be up to a year away.
func (c *Context) SleepUntil(t time.Time) error { return c.Sleep(time.Until(t)) }

// Revoke cancels a child run, which can clean up. [Get] waits for that. The call counts as a wait.
func (c *Context) Revoke(run string) error { return c.sleep(map[string]any{"cancel": run}, 0) }

// SendSignal sends a signal to another task, or to a run with a single task, exactly once. The call
// counts as a wait, and returns an error if that task has ended.
func (c *Context) SendSignal(id, name string, value any) error {
	return c.sleep(map[string]any{"send": map[string]any{"to": id, "name": name, "value": value}}, 0)
}

func (c *Context) sleep(request map[string]any, d time.Duration) error {
	if _, err := c.wait(request, d); err != ErrWaitTimeout { //nolint:errorlint // it is not wrapped
		return err
	}
	return nil
}

// WaitAny waits without a worker slot until one of the runs has ended or one of the signals has arrived.
// Like all waits, it works only in the goroutine of the handler, stops all others, and can return [ErrWaitTimeout] or [ErrCancelled].
// A wait also returns the error of a child that was spawned before it, and could not be created.
func (c *Context) WaitAny(runs, signals []string, timeout ...time.Duration) (First, error) {
	return c.wait(map[string]any{"runs": runs, "any": len(runs) > 1, "signals": signals}, timeout...)
}

func (c *Context) wait(request map[string]any, timeout ...time.Duration) (First, error) {
	stack := handlerStack()
	if stack == nil {
		return First{}, Fatal(Errorf("invalid_wait", "only the goroutine of the handler can wait: use WaitAny for the first of several events"))
	}
	request["cancelled"] = c.cancellation.received() != ""
	if len(timeout) > 0 {
		request["after"] = max(slices.Min(timeout), time.Microsecond).String()
	}
	var answer struct {
		Inspect, Redelivered       bool
		Attempt, Retries, Delivery int
		Deadline                   time.Time
		Resume                     struct {
			Runs      []Run
			Signal    *First
			Cancelled bool
			Refused   *struct{ Type, Message string }
		}
	}
	b, err := encode(request)
	if err != nil {
		return First{}, Fatal(Errorf("invalid_wait", "the signal: %w", err))
	}
	defer c.pause()()
	b, err = c.host.Call(OpWait, b)
	if err = cmp.Or(err, json.Unmarshal(b, &answer)); err != nil {
		return First{}, Fatal(Errorf("invalid_wait", "the task cannot wait: %w", err))
	}
	if answer.Inspect {
		b, _ = encode(stack)
		_, _ = c.host.Call(OpOutput, b) // ends this copy of the task
	}
	c.Call.Attempt, c.Call.Deadline, c.Call.Retries = answer.Attempt, answer.Deadline, answer.Retries
	c.Call.Delivery, c.Call.Redelivered = max(1, answer.Delivery), answer.Redelivered
	if c.unread == nil {
		c.unread = map[string]Run{}
	}
	for _, run := range answer.Resume.Runs {
		if wire.RunFinal(run.State) {
			c.unread[run.ID] = run
		}
	}
	if answer.Resume.Cancelled && c.cancellation.receive(abi.CancelledRevoked) {
		return First{}, ErrCancelled
	}
	if e := answer.Resume.Refused; e != nil {
		return First{}, Errorf(e.Type, "%s", e.Message)
	}
	if s := answer.Resume.Signal; s != nil {
		if s.Value == nil || string(s.Value) == "null" {
			s.Value = json.RawMessage("true")
		}
		return *s, nil
	}
	for _, run := range answer.Resume.Runs {
		if run.State != wire.RunQueued && run.State != wire.RunRunning {
			if kept, ok := c.unread[run.ID]; ok {
				run = kept
			}
			delete(c.unread, run.ID)
			return First{Run: run}, nil
		}
	}
	return First{}, ErrWaitTimeout
}

// handlerStack returns the calls from the handler to this package. In other goroutines it returns nil.
func handlerStack() []map[string]any {
	callers, stack := make([]uintptr, 32), []map[string]any{}
	for runtime.Callers(0, callers) == len(callers) {
		callers = make([]uintptr, 2*len(callers))
	}
	frames := runtime.CallersFrames(callers)
	for f, more := frames.Next(); more; f, more = frames.Next() {
		if _, name, own := strings.Cut(f.Function, "/windrow/sdk/guest."); name == "recovered" {
			slices.Reverse(stack)
			return stack
		} else if !own && !strings.HasPrefix(f.Function, "runtime.") {
			stack = append(stack, map[string]any{"file": f.File, "line": f.Line, "function": f.Function})
		}
	}
	return nil
}

// decodeSignal decodes the content of a signal. Like the input of a task, it must have all required fields.
func decodeSignal[T any](content []byte, to *T) error {
	if s, err := schema.Of(reflect.TypeFor[T](), schema.Options{Open: true}); err == nil {
		if faults := s.CheckValue(content, false); len(faults) > 0 {
			return join(faults)
		}
	}
	return json.Unmarshal(content, to)
}
