package simulation

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// randomOrders returns orders for a task that is usually short and small.
func (c *client) randomOrders() orders {
	o := orders{Add: c.random.IntN(1000), Millis: c.random.IntN(50)}
	switch c.random.IntN(20) {
	case 0:
		o.Millis = c.random.IntN(9000) // longer than a silent worker keeps its session
	case 1, 2:
		o.Size = 3000 // a record of its own
	case 3:
		o.Size = queue.MaxInline // a blob
	case 4:
		o.Fails = 1
	}
	return o
}

// call returns a call that succeeds in the end, however many workers are lost.
func call(o orders) *wire.Call {
	return &wire.Call{Task: "sim.add", Kwargs: encode(o), MaxDeliveries: new(1000), Retry: &wire.Retry{Max: 1}}
}

// submitTask submits a task, and follows it to its end.
func (c *client) submitTask() {
	o := c.randomOrders()
	o.Call = c.newKey()
	task, want := call(o), o.Add
	switch c.random.IntN(10) {
	case 0:
		task.Args, want = encode([]any{5, strings.Repeat("y", queue.MaxInline)}), want+5
	case 1:
		task.Countdown = new(wire.Duration(between(c.random, 0, 5*time.Second)))
	case 2:
		o.Fails = 0
		task.Kwargs, task.Ack, task.Retry = encode(o), "early", nil
	}
	id, ok := c.submit(task, o.Call)
	if !ok {
		return
	}
	c.count("tasks")
	final := c.followTask(id)
	began := c.attempts.tasksOf(o.Call)
	if task.Ack == "early" && final.State == "failure" && final.Error.Type == queue.ErrWorkerLost {
		c.count("lost with ack early")
	} else if final.State != "success" || c.sumOf(final.Result, final.ResultDigest) != want {
		c.fail("task %s must return %d: %.500s", id, want, encode(final))
	}
	c.atEnd(func(c *client) {
		if now := c.followTask(id); !sameEnd(&now, &final) {
			c.fail("task %s has changed after its end:\n%.500s\n%.500s", id, encode(final), encode(now))
		}
		began = c.attempts.tasksOf(o.Call)
		if task.Ack == "early" && len(began) > 1 {
			c.fail("task %s with ack early has run %d times", id, len(began))
		}
		if causes := o.Fails + int(final.RepeatCount); len(began) > 1+causes {
			c.fail("task %s has started %d times, but has only %d causes for a repeat: %s", id, len(began), causes, encode(final.Repeats))
		}
		if len(began) > 1+o.Fails {
			c.count("repeated tasks")
		}
		if slices.ContainsFunc(began, func(other queue.ID) bool { return other.String() != id }) {
			c.fail("the call %s has created several tasks: %v", o.Call, began)
		}
	})
}

// submit sends a call until it is accepted, with an idempotency key. Some calls are sent only once
// and without one.
func (c *client) submit(task *wire.Call, key string) (id string, ok bool) {
	var accepted, again wire.Submitted
	q := request{method: "POST", path: "/v1/tasks", body: task, into: &accepted}
	if c.random.IntN(3) == 0 {
		result := c.once(q)
		c.atEnd(func(c *client) {
			if began := c.attempts.tasksOf(key); result == notDone && len(began) > 0 {
				c.fail("task %s has run, although the response said that nothing was done", began[0])
			}
		})
		return accepted.ID, result == done
	}
	q.key = key
	c.insist(q)
	q.into = &again
	if c.random.IntN(10) == 0 && c.once(q) == done && again.ID != accepted.ID {
		c.fail("the idempotency key %s has created the tasks %s and %s", key, accepted.ID, again.ID)
	}
	return accepted.ID, true
}

// followTask reads a task from random nodes until it has finished. The next read must show the same end.
func (c *client) followTask(id string) (final wire.Task) {
	c.eventually("the end of task "+id, func() error {
		final = get[wire.Task](c, "/v1/tasks/"+id+c.sometimesWait())
		if final.FinishedAt.IsZero() {
			return fmt.Errorf("%.500s", encode(final))
		}
		return nil
	})
	if now := get[wire.Task](c, "/v1/tasks/"+id); !sameEnd(&now, &final) {
		c.fail("task %s has two ends:\n%.500s\n%.500s", id, encode(final), encode(now))
	}
	return final
}

func (c *client) sometimesWait() string {
	if c.random.IntN(4) == 0 {
		return ""
	}
	return "?wait=2s"
}

func sameEnd(a, b *wire.Task) bool {
	return a.State == b.State && a.FinishedAt.Equal(b.FinishedAt.Time) && string(a.Result) == string(b.Result) && a.ResultDigest == b.ResultDigest
}

// sumOf returns the sum of the numbers in a result. It is -1 for a result without any.
func (c *client) sumOf(result json.RawMessage, digest string) int {
	var value any
	if result == nil && digest != "" {
		value = get[any](c, "/v1/blobs/"+digest)
	} else if json.Unmarshal(result, &value) != nil || value == nil {
		return -1
	}
	return sum(value)
}
