package overview

import (
	"fmt"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// waitGroupOf converts a group of waiting tasks to the form that clients see.
func waitGroupOf(v *queue.WaitView) wire.WaitGroup {
	g := wire.WaitGroup{Reason: v.Reason, Name: v.Name, Queue: v.Queue, Count: v.Count, Since: endpoint.TimeAt(v.Since)}
	if v.Reason == queue.WaitsForRate && v.Rate.N > 0 {
		g.ClearsIn = timeFor(v.Count, v.Rate)
	}
	tasks, verb := fmt.Sprintf("%d tasks", v.Count), "wait"
	if v.Count == 1 {
		tasks, verb = "1 task", "waits"
	}
	in := ""
	if v.Queue != "" {
		in = " in queue " + v.Queue
	}
	switch v.Reason {
	case queue.WaitsForRate:
		what := "task " + v.Name
		if v.Name == v.Queue {
			what = "queue " + v.Name
		}
		rate := wire.Rate{N: v.Rate.N, Per: time.Duration(v.Rate.Per)}
		g.Text = fmt.Sprintf("%s %s for the rate limit of %s (%s), which takes about %s.", tasks, verb, what, rate, g.ClearsIn)
	case queue.WaitsForPool:
		g.Text = fmt.Sprintf("%s %s for a slot of pool %s.", tasks, verb, v.Name)
	case queue.WaitsForKey:
		g.Text = fmt.Sprintf("%s %s for other tasks with the concurrency key %s.", tasks, verb, v.Name)
	case queue.WaitsForRun:
		g.Text = fmt.Sprintf("%s %s for other tasks of run %s, because of max_active_tasks.", tasks, verb, wire.ShortID(v.Name))
	case queue.WaitsForModule:
		g.Text = fmt.Sprintf("%s %s because module %s is stopped.", tasks, verb, v.Name)
	case queue.WaitsForNamespace:
		g.Text = fmt.Sprintf("%s%s %s because the namespace is stopped.", tasks, in, verb)
	case queue.WaitsForCluster:
		g.Text = fmt.Sprintf("%s%s %s because the cluster is paused after a restore.", tasks, in, verb)
	case queue.WaitsForQueue:
		g.Text = fmt.Sprintf("%s %s because queue %s is paused.", tasks, verb, v.Queue)
	case queue.WaitsForWorker:
		g.Text = fmt.Sprintf("%s%s %s because no worker serves the queue.", tasks, in, verb)
	case queue.WaitsForTime:
		g.Text = fmt.Sprintf("%s%s %s for the start time.", tasks, in, verb)
	default:
		g.Text = fmt.Sprintf("%s%s %s for a free slot.", tasks, in, verb)
	}
	return g
}

// timeFor returns the time in which a rate starts n tasks, in full seconds or minutes.
func timeFor(n int, r queue.Rate) wire.Duration {
	d := time.Duration(float64(n) * float64(r.Per) / float64(r.N))
	unit := time.Second
	if d > 10*time.Minute {
		unit = time.Minute
	}
	return wire.Duration(min(max(d.Round(unit), time.Second), wire.MaxDuration.Std()))
}
