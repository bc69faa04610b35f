package overview

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// steps are the possible lengths of a bucket.
var steps = []time.Duration{time.Minute, 5 * time.Minute, time.Hour, 6 * time.Hour, 24 * time.Hour}

// usualBuckets is the largest number of buckets, unless the request names a step.
const usualBuckets = 120

// groupings are the values of ?by=.
var groupings = map[string]history.Grouping{"": history.Together, "task": history.ByTask, "queue": history.ByQueue}

// getStats returns what tasks did over time.
func (h *Handlers) getStats(req *endpoint.Request) error {
	q, err := statsQuery(req, time.Now())
	if err != nil {
		return err
	}
	groups, err := h.backend.History(req.Context, &q)
	if err != nil {
		return err
	}
	out := wire.Stats{Since: endpoint.TimeAt(q.Since), Until: endpoint.TimeAt(q.Until), Step: wire.Duration(q.Step), Groups: make([]wire.StatsGroup, len(groups))}
	for i := range groups {
		g := &groups[i]
		out.Groups[i] = wire.StatsGroup{Name: g.Name, Total: bucketOf(&g.Total), Buckets: make([]wire.StatsBucket, len(g.Buckets))}
		for n := range g.Buckets {
			out.Groups[i].Buckets[n] = bucketOf(&g.Buckets[n].Counts)
			out.Groups[i].Buckets[n].At = endpoint.TimeAt(g.Buckets[n].At)
		}
	}
	return req.Send(http.StatusOK, &out)
}

func statsQuery(req *endpoint.Request, now time.Time) (q history.Query, err error) {
	q = history.Query{Namespace: req.Namespace, Task: req.Query("task"), Queue: req.Query("queue")}
	var ok bool
	q.By, ok = groupings[req.Query("by")]
	if !ok {
		return q, refusal.New(wire.CodeBadRequest, "invalid by %q: use task or queue", endpoint.Clip(req.Query("by")))
	}
	if q.Task != "" && !submit.IsTaskName(q.Task) {
		return q, refusal.New(wire.CodeBadRequest, "invalid task %q: use its name, or that of a module", endpoint.Clip(q.Task))
	}
	if q.Queue != "" && !submit.IsName(q.Queue) {
		return q, refusal.New(wire.CodeBadRequest, "invalid queue name %q: %s", endpoint.Clip(q.Queue), submit.NameRules["queue"])
	}
	q.Since, q.Until, err = rangeOf(req, now, time.Hour)
	if err != nil {
		return q, err
	}
	q.Step, err = stepOf(req, time.Duration(q.Until-q.Since))
	return q, err
}

// rangeOf reads ?since= and ?until=.
func rangeOf(req *endpoint.Request, now time.Time, usual time.Duration) (since, until int64, err error) {
	if since, err = req.Time("since"); err != nil {
		return 0, 0, err
	}
	if until, err = req.Time("until"); err != nil {
		return 0, 0, err
	}
	if until == 0 || until > now.UnixNano() {
		until = now.UnixNano()
	}
	since = cmp.Or(since, until-int64(usual))
	if since >= until {
		return 0, 0, refusal.New(wire.CodeBadRequest, "since must be before until")
	}
	return since, until, nil
}

// stepOf reads ?step=.
func stepOf(req *endpoint.Request, length time.Duration) (int64, error) {
	text := req.Query("step")
	if text == "" {
		for _, s := range steps {
			if length <= usualBuckets*s {
				return int64(s), nil
			}
		}
		return int64(steps[len(steps)-1]), nil
	}
	d, err := wire.ParseDuration(text)
	if err != nil || !slices.Contains(steps, d.Std()) {
		return 0, refusal.New(wire.CodeBadRequest, "invalid step %q: use %s", endpoint.Clip(text), strings.Join(Steps(), ", "))
	}
	return int64(d), nil
}

// Steps returns the possible values of ?step=.
func Steps() []string {
	names := make([]string, len(steps))
	for i, s := range steps {
		names[i] = wire.Duration(s).String()
	}
	return names
}

func bucketOf(c *history.Counts) wire.StatsBucket {
	n := func(e history.Event) int64 { return int64(c.Events[e]) }
	return wire.StatsBucket{Submitted: n(history.Submitted), Success: n(history.Success), Failure: n(history.Failure), Revoked: n(history.Revoked),
		Retries: n(history.Retry), Dead: n(history.Dead), WaitMS: timesOf(&c.Wait), RunMS: timesOf(&c.Run), BusyMS: millis(c.Run.Sum)}
}

// timesOf returns nil if no time was counted.
func timesOf(t *history.Times) *wire.StatsTimes {
	if len(t.Histogram) == 0 {
		return nil
	}
	at := func(percent uint64) float64 { return millis(min(t.Histogram.Quantile(percent), t.Max)) }
	return &wire.StatsTimes{P50: at(50), P95: at(95), Max: millis(t.Max)}
}

func millis(micros uint64) float64 { return float64(micros) / 1000 }
