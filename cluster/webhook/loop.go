package webhook

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
)

const (
	// reach is the distance between the oldest pending event and the newest one
	// that may be sent, for webhooks with concurrent deliveries.
	reach = 1000
	// firstRest is the pause after the first failed attempt. It doubles up to
	// longRest.
	firstRest = time.Second
	longRest  = time.Hour
	// unreadyRest is the pause after an attempt that failed because of this
	// server.
	unreadyRest = 10 * time.Second
)

// webhookLoop delivers the events of one webhook. It starts them in order, up
// to the webhook's concurrency. With a concurrency of 1, each event is finished
// before the next one starts.
type webhookLoop struct {
	c       *Dispatcher
	name    hookName
	wake    chan struct{}
	ended   chan attemptResult
	stop    context.CancelFunc
	dropped uint64 // number of dropped events that were already logged; used by the dispatcher

	// Only the loop's goroutine uses the following fields.
	open     map[uint64]*pendingEvent // being sent, or waiting for another attempt
	finished map[uint64]bool          // finished, but the machine may not know it yet
	sifted   labelFilter
}

// pendingEvent is an event that is not finished yet.
type pendingEvent struct {
	seq    uint64
	tries  uint32
	flying bool
	again  time.Time // time of the next attempt, while it is not flying
}

// attemptResult is the result of a finished attempt.
type attemptResult struct {
	*pendingEvent
	event   outbox.Event
	hook    command.Webhook
	version uint32
	at      int64
	took    time.Duration
	receipt DeliveryResult
}

func newWebhookLoop(c *Dispatcher, name hookName) *webhookLoop {
	return &webhookLoop{c: c, name: name, wake: make(chan struct{}, 1),
		ended: make(chan attemptResult), open: map[uint64]*pendingEvent{}, finished: map[uint64]bool{}}
}

func (r *webhookLoop) run(ctx context.Context) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		timer.Reset(r.begin(ctx))
		select {
		case <-ctx.Done():
			return
		case <-r.wake:
		case <-timer.C:
		case o := <-r.ended:
			r.end(&o)
		}
	}
}

// begin sends all events that are due and returns the time until the next one
// is.
func (r *webhookLoop) begin(ctx context.Context) time.Duration {
	v, ok := r.c.cfg.Outboxes.Outbox(r.name.namespace, r.name.name)
	hook, version, there := r.c.cfg.Outboxes.Webhook(r.name.namespace, r.name.name)
	if !ok || !there || v.Paused || v.Disabled != "" {
		return time.Hour
	}
	done, tries := r.catchUp(&v)
	next := r.filterByLabels(&v, &hook, version, done)
	for seq := v.First; seq < r.sifted.until && len(r.open) < int(max(hook.Concurrency, 1)); seq++ {
		if !done[seq] && !r.finished[seq] && r.open[seq] == nil {
			r.open[seq] = &pendingEvent{seq: seq, tries: tries[seq]}
		}
	}
	now := time.Now()
	for _, seq := range slices.Sorted(maps.Keys(r.open)) {
		d := r.open[seq]
		switch rest := d.again.Sub(now); {
		case d.flying:
		case rest > 0:
			next = min(next, rest)
		default:
			r.send(ctx, d, hook, version)
		}
	}
	return next
}

// catchUp compares the loop's events with the machine's outbox. It removes
// those that are finished there, and returns the state of the others.
func (r *webhookLoop) catchUp(v *command.Outbox) (done map[uint64]bool, tries map[uint64]uint32) {
	done, tries = map[uint64]bool{}, map[uint64]uint32{}
	for _, s := range v.Slots {
		tries[s.Seq] = s.Tries
		if s.Done {
			done[s.Seq] = true
		}
	}
	maps.DeleteFunc(r.finished, func(seq uint64, _ bool) bool { return seq < v.First || done[seq] })
	for seq, d := range r.open {
		if !d.flying && (seq < v.First || done[seq]) { // finished or dropped by the machine
			delete(r.open, seq)
		}
	}
	return done, tries
}

// send starts an attempt. Its result arrives in r.ended.
func (r *webhookLoop) send(ctx context.Context, d *pendingEvent, hook command.Webhook, version uint32) {
	event, pending, err := r.c.cfg.Outboxes.Outgoing(r.name.namespace, r.name.name, d.seq)
	if err != nil || !pending {
		if err != nil {
			r.c.log.Warn("failed to read an event for a webhook, retrying", "webhook", r.name.name, "error", err)
		}
		d.again = time.Now().Add(firstRest) // by then the outbox shows whether the event is finished
		return
	}
	d.flying = true
	o := attemptResult{pendingEvent: d, event: event, hook: hook, version: version, at: r.c.cfg.Now()}
	p := &Delivery{Namespace: r.name.namespace, Name: r.name.name, Webhook: hook, Event: event, Attempt: d.tries + 1}
	begun := time.Now()
	r.c.work.Go(func() {
		within, cancel := context.WithTimeout(ctx, time.Duration(hook.Timeout))
		defer cancel()
		o.receipt = r.c.cfg.Sender.Send(within, p)
		o.took = time.Since(begun)
		select {
		case r.ended <- o:
		case <-ctx.Done():
		}
	})
}

// end handles the result of an attempt and decides about the next one.
func (r *webhookLoop) end(o *attemptResult) {
	d := o.pendingEvent
	d.flying = false
	if o.receipt.LocalFault {
		r.c.log.Warn("this node cannot deliver a webhook, retrying", "namespace", r.name.namespace, "webhook", r.name.name, "error", o.receipt.Err)
		d.again = time.Now().Add(unreadyRest)
		return
	}
	d.tries++
	a := command.DeliveryAttempt{Seq: d.seq, Index: o.event.Index, N: o.event.N, Type: o.event.Type(), Attempt: d.tries,
		At: o.at, Took: int64(o.took), Status: uint32(max(o.receipt.Status, 0)), Error: said(&o.receipt)}
	age := r.c.cfg.Now() - o.event.Time
	var disable string
	switch {
	case o.receipt.Err == nil && o.receipt.Status/100 == 2:
		a.End = command.DeliveryDone
	case o.receipt.Err == nil && o.receipt.Status == http.StatusGone:
		disable = "the receiver returned 410 Gone"
	case o.hook.MaxAttempts > 0 && d.tries >= o.hook.MaxAttempts, age >= o.hook.MaxAge:
		a.End = command.DeliveryGivenUp
	}
	r.c.queueReport(r.name, &a, o.version, disable)
	if r.c.cfg.Attempted != nil {
		r.c.cfg.Attempted(a.End, time.Duration(max(age, 0)))
	}
	switch {
	case a.End != command.DeliveryFailed:
		delete(r.open, d.seq)
		r.finished[d.seq] = true
	case disable != "":
		d.again = time.Now().Add(longRest)
	default:
		d.again = time.Now().Add(max(rest(d.tries), min(o.receipt.After, longRest)))
	}
}

// rest returns the pause after a number of failed attempts. It grows with each
// attempt and is partly random, so that receivers are not overloaded when they
// are back.
func rest(tries uint32) time.Duration {
	d := longRest
	if tries < 13 {
		d = min(firstRest<<(tries-1), longRest)
	}
	return d/2 + rand.N(d/2)
}

// said returns the error text for the delivery log.
func said(r *DeliveryResult) string {
	const limit = 300
	var text string
	switch {
	case errors.Is(r.Err, context.DeadlineExceeded):
		text = "no response in time"
	case r.Err != nil:
		text = r.Err.Error()
	case r.Status/100 == 3:
		text = fmt.Sprintf("returned %d: redirects are not followed. Use the final URL in the webhook", r.Status)
	case r.Status/100 != 2:
		text = fmt.Sprintf("returned %d", r.Status)
	}
	return text[:min(len(text), limit)]
}

// filterBatch is the number of events that are checked in a row before the
// matching ones are sent.
const filterBatch = command.MaxDelivered

// labelFilter stores which events were already compared with a webhook's
// labels. The machine cannot do this, because it does not hold labels in
// memory.
type labelFilter struct {
	until   uint64 // all events before this number are matching or finished
	version uint32 // version of the webhook whose labels were used
}

// filterByLabels finishes the events whose labels do not match. It checks events
// up to the end of the range that may be sent. It returns the time after which
// it must continue if it did not reach that end.
func (r *webhookLoop) filterByLabels(v *command.Outbox, hook *command.Webhook, version uint32, done map[uint64]bool) (rest time.Duration) {
	end := min(v.Next, v.First+reach)
	if len(hook.Labels) == 0 {
		r.sifted = labelFilter{until: end}
		return time.Hour
	}
	if r.sifted.version != version {
		r.sifted = labelFilter{version: version}
	}
	r.sifted.until = max(r.sifted.until, v.First)
	for looked := 0; r.sifted.until < end; r.sifted.until++ {
		seq := r.sifted.until
		if d := r.open[seq]; done[seq] || r.finished[seq] || d != nil && d.flying {
			continue
		}
		looked++
		if looked > filterBatch {
			return 0
		}
		wanted, err := r.wants(hook, seq)
		if err != nil {
			r.c.log.Warn("failed to read the labels of an event for a webhook, retrying", "webhook", r.name.name, "error", err)
			return firstRest
		}
		if !wanted {
			delete(r.open, seq)
			r.finished[seq] = true
			r.c.queueReport(r.name, &command.DeliveryAttempt{Seq: seq, End: command.DeliveryFiltered}, version, "")
		}
	}
	return time.Hour
}

// wants reports whether the task or run of an event has the webhook's labels.
func (r *webhookLoop) wants(hook *command.Webhook, seq uint64) (bool, error) {
	event, pending, err := r.c.cfg.Outboxes.Outgoing(r.name.namespace, r.name.name, seq)
	if err != nil || !pending || !labelled(&event) {
		return true, err
	}
	has, err := r.c.cfg.Outboxes.Labels(&event)
	if err != nil {
		return false, err
	}
	for name, value := range hook.Labels {
		if found, ok := has[name]; !ok || found != value {
			return false, nil
		}
	}
	return true, nil
}

// labelled reports whether the object of an event can have labels.
func labelled(e *outbox.Event) bool { return !e.Ping && e.Schedule == 0 }
