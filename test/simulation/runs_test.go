package simulation

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/sdk/wire"
)

// randomCanvas returns a canvas, and the sum of its result if it receives given.
func (c *client) randomCanvas(depth, given int) (wire.Canvas, int) {
	members := func() (list []wire.Canvas, total int) {
		for range 1 + c.random.IntN(3) {
			member, result := c.randomCanvas(depth-1, given)
			list, total = append(list, member), total+result
		}
		return list, total
	}
	switch kind := c.random.IntN(4); {
	case depth > 0 && kind == 0:
		var chain []wire.Canvas
		for range 2 + c.random.IntN(2) {
			var step wire.Canvas
			step, given = c.randomCanvas(depth-1, given)
			chain = append(chain, step)
		}
		return wire.Canvas{Chain: chain}, given
	case depth > 0 && kind == 1:
		group, total := members()
		return wire.Canvas{Group: group}, total
	case depth > 0 && kind == 2:
		header, total := members()
		body, result := c.randomCanvas(0, total)
		return wire.Canvas{Chord: &wire.Chord{Header: header, Body: body}}, result
	}
	o := c.randomOrders()
	return wire.Canvas{Call: call(o)}, given + o.Add
}

// submitCanvas submits a canvas, and follows it to its end.
func (c *client) submitCanvas() {
	canvas, want := c.randomCanvas(2, 0)
	var started wire.Started
	c.insist(request{method: "POST", path: "/v1/canvas", body: canvas, key: c.newKey(), into: &started})
	c.count("canvases")
	final := c.followRun(started.ID, want, nil)
	c.checkOneModule(&final)
	c.atEnd(func(c *client) {
		if now := c.followRun(started.ID, want, nil); string(now.Result) != string(final.Result) {
			c.fail("run %s has two results:\n%.500s\n%.500s", started.ID, final.Result, now.Result)
		}
	})
}

// definition is a workflow with a diamond, an expression that the leader evaluates, and a map.
const definition = `{
	"params": {"type": "object", "properties": {"n": {"type": "integer"}, "ms": {"type": "integer"}}},
	"tasks": {
		"first": {"task": "sim.add", "max_deliveries": 1000, "kwargs": {"add": "${params.n}", "ms": "${params.ms}"}},
		"left":  {"task": "sim.add", "max_deliveries": 1000, "input": "${tasks.first.result}"},
		"never": {"task": "sim.add", "when": "tasks.first.result.sum < 0"},
		"right": {"map": {"over": [1, 2, 3], "do": {"task": "sim.add", "max_deliveries": 1000, "args": ["${item}", "${tasks.first.result.sum}"]}}},
		"last":  {"task": "sim.add", "max_deliveries": 1000, "args": ["${tasks.left.result}", "${tasks.right.result}"]}
	}
}`

// runWorkflow starts a workflow, and follows it to its end. It clears a step of some runs, before or after their end.
func (c *client) runWorkflow() {
	n := c.random.IntN(1000)
	want := 4*n + 6
	var started wire.Started
	start := wire.WorkflowStart{Params: encode(map[string]int{"n": n, "ms": c.randomOrders().Millis})}
	c.insist(request{method: "POST", path: "/v1/workflows/diamond/runs", body: start, key: c.newKey(), into: &started})
	c.count("workflow runs")
	var replaced []string // tasks that a clear has replaced
	for range c.random.IntN(3) {
		run := get[wire.Run](c, "/v1/runs/"+started.ID+c.sometimesWait())
		step := []string{"first", "left", "right", "last"}[c.random.IntN(4)]
		if run.Tasks[step].State != "success" {
			continue
		}
		q := request{method: "POST", path: "/v1/runs/" + run.ID + "/tasks/" + step + "/clear", body: wire.Clear{}, key: c.newKey()}
		q.refusals = []string{wire.CodeConflict, wire.CodeRunning}
		if c.insist(q) == done {
			replaced = append(replaced, run.Tasks[step].TaskID)
			c.count("clears")
		}
	}
	final := c.followRun(started.ID, want, replaced)
	if len(replaced) == 0 {
		c.checkOneModule(&final)
	}
	c.atEnd(func(c *client) { c.followRun(started.ID, want, replaced) })
}

// followRun reads a run from random nodes until it has succeeded with a result whose numbers add up to want.
// No response may show a state that never existed, or a task that was replaced.
func (c *client) followRun(id string, want int, replaced []string) (run wire.Run) {
	c.eventually("the end of run "+id, func() error {
		run = get[wire.Run](c, "/v1/runs/"+id+c.sometimesWait())
		for name, t := range run.Tasks {
			switch {
			case slices.Contains(replaced, t.TaskID):
				c.fail("run %s went back to the time before the clear of %s", id, name)
			case t.State == "success" && t.ResultDigest == "" && c.sumOf(t.Result, "") < 0:
				c.fail("task %s of run %s has succeeded without a result", name, id)
			case run.State == "success" && t.State != "success" && name != "never":
				c.fail("run %s has succeeded, but its task %s is %s", id, name, t.State)
			}
		}
		if run.FinishedAt.IsZero() {
			return fmt.Errorf("%.3000s", encode(run))
		}
		return nil
	})
	if run.State != "success" || c.sumOf(run.Result, "") != want {
		c.fail("run %s must return %d, but is %s with %.300s and %.1000s", id, want, run.State, run.Result, encode(run.Error))
	}
	return run
}

// checkOneModule checks that all tasks of a run have used the same version of the module.
func (c *client) checkOneModule(run *wire.Run) {
	modules := map[string]bool{}
	for _, t := range run.Tasks {
		results := make([]result, 1)
		if json.Unmarshal(t.Result, &results[0]) != nil && json.Unmarshal(t.Result, &results) != nil {
			continue // a blob
		}
		for _, r := range results {
			modules[r.Module] = true
		}
	}
	if len(modules) > 1 {
		c.fail("the tasks of run %s have used %d versions of the module", run.ID, len(modules))
	}
}

// tickEvery is the interval of the schedule.
const tickEvery = 2 * time.Second

var schedule = wire.ScheduleDefinition{Every: new(wire.Duration(tickEvery)), Misfire: "all", Call: call(orders{Add: 7})}

// checkSchedule pauses the schedule, and checks that each of its ticks has exactly one run.
func (c *client) checkSchedule() {
	c.eventually("the schedule to catch up", func() error {
		s := get[wire.Schedule](c, "/v1/schedules/tick")
		if now := time.Unix(0, c.leader().process.Load().Server().Cluster().Clock().Now()); now.Sub(s.LastTick.Time) > 2*tickEvery {
			return fmt.Errorf("it is %s, and the last tick was %s", now, s.LastTick)
		}
		return nil
	})
	c.insist(request{method: "POST", path: "/v1/schedules/tick/pause"})
	s := get[wire.Schedule](c, "/v1/schedules/tick")
	var ticks []time.Time
	for cursor := ""; ; {
		page := get[struct {
			Items []wire.Run
			Next  string `json:"next_cursor"`
		}](c, "/v1/runs?consistency=linearizable&limit=100&cursor="+url.QueryEscape(cursor))
		for _, run := range page.Items {
			if run.Schedule == "tick" {
				ticks = append(ticks, run.Tick.Time)
				c.followRun(run.ID, 7, nil)
			}
		}
		cursor = page.Next
		if cursor == "" {
			break
		}
	}
	slices.SortFunc(ticks, time.Time.Compare)
	for i := 1; i < len(ticks); i++ {
		if ticks[i].Sub(ticks[i-1]) != tickEvery {
			c.fail("the schedule has runs for %s and %s, and none between them", ticks[i-1], ticks[i])
		}
	}
	if len(ticks) == 0 || int(s.Fired) != len(ticks) || s.Missed+s.Failed+s.Skipped > 0 {
		c.fail("the schedule has %d runs: %s", len(ticks), encode(s))
	}
}
