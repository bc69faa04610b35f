package simulation

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/runtime/host"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// function is the record of a task whose orders have Waits. Each letter of these is one wait: for a child (c), a child
// with a short time limit (r), a signal (s), or a time (t).
type function struct {
	Orders    orders
	Step      int
	Attempt   int    // that has made the record
	Received  string // the values of children and signals
	Cancelled bool
	Padding   string
}

// continued is how the newest attempt of a function has started.
type continued struct {
	function
	answer string
}

// step runs a function up to its next wait. The caller holds the lock.
func (all *attempts) step(a *host.Attempt, o orders) queue.Outcome {
	f, last := function{Orders: o}, all.functions[a.ID]
	var input struct{ Resume json.RawMessage }
	var answer struct {
		Runs      []struct{ Result result }
		Signal    struct{ Value int }
		Cancelled bool
	}
	if a.Record != nil {
		must(json.Unmarshal(a.Record, &f))
		must(json.Unmarshal(a.Input, &input))
		must(json.Unmarshal(input.Resume, &answer))
	}
	switch {
	case a.Record != nil && o.Waits != "":
		all.fail("function %s gets its arguments after a wait", a.ID)
	case f.Step != last.Step && f.Step != last.Step+1, f.Step == last.Step && f.Attempt != last.Attempt:
		all.fail("function %s continues at step %d of attempt %d, after step %d of attempt %d", a.ID, f.Step, f.Attempt, last.Step, last.Attempt)
	case f.Step == last.Step && string(input.Resume) != last.answer && !answer.Cancelled:
		all.fail("a wait of function %s has two answers: %s and %s", a.ID, last.answer, input.Resume)
	}
	all.functions[a.ID] = continued{f, string(input.Resume)}
	switch {
	case f.Cancelled:
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrCancelled}}
	case answer.Cancelled:
		f.Cancelled = true
		return f.wait('c', all.count)
	case a.Number == 3 && f.Orders.Fails > 0: // an exception would end the call
		return queue.Outcome{Error: &queue.Error{Type: queue.ErrOutage}, Record: &queue.OpaqueRecord{Data: []byte("only for a replay")}}
	case f.Step == 0:
	case f.Orders.Waits[f.Step-1] == 'c':
		f.Received += fmt.Sprint(" ", answer.Runs[0].Result.Sum)
	case f.Orders.Waits[f.Step-1] == 's':
		f.Received += fmt.Sprint(" ", answer.Signal.Value)
	}
	if f.Step == len(f.Orders.Waits) {
		return queue.Outcome{OK: true, Result: encode(f.Received)}
	}
	return f.wait(f.Orders.Waits[f.Step], all.count)
}

func (f *function) wait(kind byte, attempt int) queue.Outcome {
	f.Step, f.Attempt, f.Padding = f.Step+1, attempt, strings.Repeat("x", 2*f.Orders.Size)
	o := queue.Outcome{OK: true, Defer: &queue.Deferral{Cancelled: f.Cancelled}, Record: &queue.OpaqueRecord{Data: encode(f)}}
	if kind == 'c' || kind == 'r' {
		child := call(orders{Add: f.Step, Millis: 20, Call: fmt.Sprint(f.Orders.Call, "/", f.Step)})
		child.ResultTTL = new(wire.Duration(1e9))
		o.Children = []queue.ChildRun{{ID: submit.NewRunID(), Canvas: encode(child)}}
		o.Defer.Wait = []queue.ID{o.Children[0].ID}
	}
	switch kind {
	case 'r', 't':
		o.Defer.After = 20e6
	case 's':
		o.Defer.Signals = []string{"go"}
	}
	return o
}

// runFunction submits a function, sends its signals, and follows it to its end. Some get a revoke instead of their last signal.
func (c *client) runFunction() {
	o := c.randomOrders()
	o.Call, o.Millis, o.Fails = c.newKey(), 0, c.random.IntN(2)
	for range 3 + c.random.IntN(5) {
		o.Waits += string("crst"[c.random.IntN(4)])
	}
	steps, revokes := o.Waits, c.random.IntN(4) == 0
	if revokes {
		o.Waits += "s"
	}
	id, ok := c.submit(call(o), o.Call)
	if !ok {
		return
	}
	c.count("functions")
	want := ""
	for i, kind := range steps {
		if kind == 's' {
			c.insist(request{method: "POST", path: "/v1/tasks/" + id + "/signals/go", body: i + 1, key: c.newKey()})
		}
		if kind == 's' || kind == 'c' {
			want += fmt.Sprint(" ", i+1)
		}
	}
	if revokes {
		c.revokeFunction(id)
	} else if final := c.followTask(id); string(final.Result) != string(encode(want)) {
		c.fail("function %s must return %q: %.900s", id, want, encode(final))
	}
	c.atEnd(func(c *client) {
		for step := range steps {
			if children := slices.Compact(c.attempts.tasksOf(fmt.Sprint(o.Call, "/", step+1))); len(children) > 1 {
				c.fail("one step of function %s has started several children: %v", id, children)
			}
		}
	})
}

func (c *client) revokeFunction(id string) {
	c.eventually("the first wait of function "+id, func() error {
		if task := get[wire.Task](c, "/v1/tasks/"+id); task.Resumes == 0 {
			return fmt.Errorf("%.500s", encode(task))
		}
		return nil
	})
	c.insist(request{method: "POST", path: "/v1/tasks/" + id + "/revoke", body: wire.Revoke{}, key: c.newKey()})
	final := c.followTask(id)
	task, err := queue.ParseID(id)
	must(err)
	c.attempts.mu.Lock()
	last := c.attempts.functions[task]
	c.attempts.mu.Unlock()
	if final.State != "revoked" || !last.Cancelled || !strings.Contains(last.answer, `"success"`) {
		c.fail("function %s has not cleaned up after its revoke: %s, %.900s", id, last.answer, encode(final))
	}
}
