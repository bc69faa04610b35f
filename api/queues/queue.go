package queues

import (
	"cmp"
	"net/http"
	"time"

	"github.com/windrow-dev/windrow/api/endpoint"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// queueOf converts a queue to the form that clients see.
func (h *Handlers) queueOf(v *queue.QueueView, now time.Time) wire.Queue {
	q := wire.Queue{Name: v.Name, Pending: v.Pending, Scheduled: v.Scheduled, Running: v.Running, Dead: v.Dead, Paused: v.Paused,
		DeadLetterTTL: wire.Duration(cmp.Or(v.DeadTTL, queue.DefaultDeadTTL)),
		ResultTTL:     cmp.Or(h.submitter.QueueOptions(v.Namespace, v.Name).ResultTTL, wire.Duration(queue.DefaultResultTTL))}
	if v.OldestReadyAt > 0 {
		q.OldestSeconds = max(now.Sub(time.Unix(0, v.OldestReadyAt)).Seconds(), 0)
	}
	if v.Rate.N > 0 {
		q.RateLimit = &wire.Rate{N: v.Rate.N, Per: time.Duration(v.Rate.Per)}
	}
	return q
}

// listQueues lists the queues of a namespace by name.
func (h *Handlers) listQueues(req *endpoint.Request) error {
	return endpoint.SendList(req, h.backend.Queues(req.Namespace), func(v *queue.QueueView) (string, wire.Queue) {
		return v.Name, h.queueOf(v, time.Now())
	})
}

// getQueue returns a queue.
func (h *Handlers) getQueue(req *endpoint.Request) error {
	return h.sendQueue(req, req.Namespace, req.Name, nil)
}

// sendQueue returns a queue. If its settings were just changed, the answer
// contains the new ones.
func (h *Handlers) sendQueue(req *endpoint.Request, namespace, name string, set *command.PutDocument) error {
	v, ok := h.backend.Queue(namespace, name)
	if set != nil {
		a := &set.Attributes
		v.Paused, v.Rate, v.DeadTTL = a.Paused, queue.Rate{N: a.RateN, Per: a.RatePer}, a.DeadTTL
	} else if !ok && name != queue.DefaultQueue {
		return refusal.New(wire.CodeNotFound, "no queue %q in namespace %q: a queue is created by its first task, or with PUT /v1/queues/%s", name, namespace, name)
	}
	v.Name = name
	q := h.queueOf(&v, time.Now())
	if set != nil {
		q.ResultTTL = cmp.Or(submit.ReadQueueOptions(set.Body).ResultTTL, wire.Duration(queue.DefaultResultTTL))
	}
	return req.Send(http.StatusOK, &q)
}

// putQueue changes the settings that the body contains. The others stay
// unchanged.
func (h *Handlers) putQueue(req *endpoint.Request) error {
	var ask wire.QueueSettings
	if err := req.Decode(&ask); err != nil {
		return err
	}
	if ask.ResultTTL != nil && *ask.ResultTTL != 0 && ask.ResultTTL.Std() < submit.MinTTL {
		return endpoint.FieldError("result_ttl", "must be at least 1s, or 0 for the default")
	}
	var rate *queue.Rate
	if ask.RateLimit != nil {
		rate = &queue.Rate{}
		if *ask.RateLimit != "" {
			r, err := wire.ParseRate(*ask.RateLimit)
			if err != nil {
				return wire.InField("rate_limit", err)
			}
			rate.N, rate.Per = r.N, int64(r.Per)
		}
	}
	set, err := req.Change(command.KindQueue, req.Name, func(d *command.PutDocument) {
		a := &d.Attributes
		if ask.Paused != nil {
			a.Paused = *ask.Paused
		}
		if rate != nil {
			a.RateN, a.RatePer = rate.N, rate.Per
		}
		if ask.DeadLetterTTL != nil {
			a.DeadTTL = int64(*ask.DeadLetterTTL)
		}
		if ask.ResultTTL != nil {
			d.Body = submit.QueueOptions{ResultTTL: *ask.ResultTTL}.JSON()
		}
	})
	if err != nil {
		return err
	}
	return h.sendQueue(req, req.Namespace, req.Name, set)
}

// pauseQueue pauses a queue. No more of its tasks start.
func (h *Handlers) pauseQueue(req *endpoint.Request) error { return h.setPaused(req, true) }

// resumeQueue resumes a queue.
func (h *Handlers) resumeQueue(req *endpoint.Request) error { return h.setPaused(req, false) }

// setPaused pauses or resumes a queue.
func (h *Handlers) setPaused(req *endpoint.Request, paused bool) error {
	set, err := req.Change(command.KindQueue, req.Name, func(d *command.PutDocument) { d.Attributes.Paused = paused })
	if err != nil {
		return err
	}
	return h.sendQueue(req, req.Namespace, req.Name, set)
}

// purgeQueue revokes all tasks that wait in a queue. A repeated request with
// the same key does not revoke newer tasks.
func (h *Handlers) purgeQueue(req *endpoint.Request) error {
	_, index, err := req.Propose(&command.Purge{Namespace: req.Namespace, Queue: req.Name, Idem: req.Idempotency})
	if err != nil {
		return err
	}
	req.CatchUp(index)
	return h.sendQueue(req, req.Namespace, req.Name, nil)
}
