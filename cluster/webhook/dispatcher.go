// Package webhook delivers events to webhooks: by HTTP, by e-mail or as tasks. The
// leader runs its dispatcher.
package webhook

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/submit"
)

// Outboxes reads the outboxes of webhooks.
type Outboxes interface {
	Outboxes() []command.Outbox
	Outbox(namespace, name string) (command.Outbox, bool)
	// Webhook returns the body of a webhook's document and its version.
	Webhook(namespace, name string) (command.Webhook, uint32, bool)
	// Outgoing returns an event of an outbox. It returns false if the event is
	// finished.
	Outgoing(namespace, name string, seq uint64) (outbox.Event, bool, error)
	// Labels returns the labels of an event's task or run. It returns none if
	// the task or run was deleted.
	Labels(e *outbox.Event) (map[string]string, error)
}

// Sender makes one attempt to deliver an event. It must return soon after ctx
// ends.
type Sender interface {
	Send(ctx context.Context, p *Delivery) DeliveryResult
}

// Delivery is an attempt to deliver an event to a webhook's receiver.
type Delivery struct {
	Namespace string
	Name      string // of the webhook
	Webhook   command.Webhook
	Event     outbox.Event
	Attempt   uint32

	details EventDetails // of failures and approvals
	link    string       // to the web UI
}

// DeliveryResult is the result of an attempt: the receiver's status, or an
// error.
type DeliveryResult struct {
	Status int
	Err    error
	// After is the delay that the receiver asked for before the next attempt.
	After time.Duration
	// LocalFault reports that this server could not even try.
	LocalFault bool
}

const (
	// reportWithin is the longest time that results are collected before they
	// are written to the log. After a change of the leader, events delivered in
	// this time may be delivered again.
	reportWithin = time.Second
	// reportAt is the number of results that are written without further delay.
	reportAt = command.MaxDelivered
)

type hookName struct{ namespace, name string }

// Dispatcher delivers the events of webhooks. It runs a loop for each webhook
// that has events to deliver, and one goroutine that records the results.
type Dispatcher struct {
	cfg  *Config
	log  *slog.Logger
	wake chan struct{}
	work sync.WaitGroup

	loops map[hookName]*webhookLoop // used by Run's goroutine only

	mu      sync.Mutex
	reports map[hookName]*command.RecordDeliveries
	count   int // number of attempts in reports
	written chan struct{}
	full    chan struct{}
}

// NewDispatcher creates the dispatcher of a new leader.
func NewDispatcher(cfg *Config, log *slog.Logger) *Dispatcher {
	c := &Dispatcher{cfg: cfg, log: log, wake: make(chan struct{}, 1), loops: map[hookName]*webhookLoop{},
		reports: map[hookName]*command.RecordDeliveries{}, written: make(chan struct{}, 1), full: make(chan struct{}, 1)}
	c.WakeUp() // deliver what the previous leader left
	return c
}

// Applied receives the effects of each log entry. It does not block.
func (c *Dispatcher) Applied(e *state.Effects) {
	if e.Hooks {
		c.WakeUp()
	}
}

// WakeUp makes the dispatcher check which webhooks have events to deliver.
func (c *Dispatcher) WakeUp() { poke(c.wake) }

func poke(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Run delivers events until ctx ends.
func (c *Dispatcher) Run(ctx context.Context) {
	defer c.work.Wait()
	c.work.Go(func() { c.report(ctx) })
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
			c.syncLoops(ctx)
		}
	}
}

// syncLoops starts loops for webhooks with pending events and wakes the running
// ones. It stops the loops of webhooks that were deleted, paused or disabled.
func (c *Dispatcher) syncLoops(ctx context.Context) {
	there := map[hookName]bool{}
	for _, v := range c.cfg.Outboxes.Outboxes() {
		if v.Paused || v.Disabled != "" {
			continue
		}
		name := hookName{v.Namespace, v.Name}
		there[name] = true
		r := c.loops[name]
		if r == nil && v.Pending == 0 {
			continue
		}
		if r == nil {
			r = newWebhookLoop(c, name)
			inner, stop := context.WithCancel(ctx)
			r.stop = stop
			c.loops[name] = r
			c.work.Go(func() { r.run(inner) })
		}
		if v.Dropped > r.dropped {
			c.log.Warn("a webhook has too many pending events; the oldest ones are dropped", "namespace", name.namespace, "webhook", name.name, "dropped", v.Dropped)
			r.dropped = v.Dropped
		}
		poke(r.wake)
	}
	for name, r := range c.loops {
		if !there[name] {
			r.stop()
			delete(c.loops, name)
		}
	}
}

// queueReport queues the result of an attempt for the next report.
func (c *Dispatcher) queueReport(name hookName, a *command.DeliveryAttempt, version uint32, disable string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.reports[name]
	if r == nil {
		r = &command.RecordDeliveries{Namespace: name.namespace, Name: name.name}
		c.reports[name] = r
	}
	r.Attempts = append(r.Attempts, *a)
	c.count++
	if disable != "" {
		r.Disable, r.Version = disable, version
	}
	poke(c.written)
	if c.count >= reportAt || disable != "" {
		poke(c.full)
	}
}

// report records the queued results, at most once a second unless there are
// many.
func (c *Dispatcher) report(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.written:
		}
		select {
		case <-time.After(reportWithin):
		case <-c.full:
		case <-ctx.Done():
			return
		}
		for c.propose(ctx) {
		}
	}
}

// propose records a limited number of results. It reports whether there are so
// many left that it should be called again immediately.
func (c *Dispatcher) propose(ctx context.Context) (more bool) {
	cmds := c.take()
	if len(cmds) == 0 {
		return false
	}
	list := make([]command.Command, len(cmds))
	for i := range cmds {
		list[i] = cmds[i]
	}
	// the command is refused only if the webhook was deleted
	_, err := submit.ProposeAll(ctx, c.cfg.Proposer, list)
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		if ctx.Err() == nil {
			c.log.Warn("failed to record webhook deliveries, retrying", "error", err)
		}
		c.putBack(cmds)
		poke(c.written)
		return false
	}
	if c.count > 0 {
		poke(c.written)
	}
	return c.count >= reportAt
}

// take removes the next results from the queue and returns them.
func (c *Dispatcher) take() (cmds []*command.RecordDeliveries) {
	c.mu.Lock()
	defer c.mu.Unlock()
	remaining := 4 * reportAt
	for name, r := range c.reports {
		if len(r.Attempts) <= min(remaining, reportAt) {
			delete(c.reports, name)
			cmds = append(cmds, r)
		} else {
			n := min(remaining, reportAt)
			part := *r
			part.Attempts = r.Attempts[:n:n]
			r.Attempts, r.Disable = r.Attempts[n:], ""
			cmds = append(cmds, &part)
		}
		n := len(cmds[len(cmds)-1].Attempts)
		c.count -= n
		remaining -= n
		if remaining == 0 {
			break
		}
	}
	return cmds
}

// putBack returns results to the queue that could not be recorded. The caller
// holds c.mu.
func (c *Dispatcher) putBack(cmds []*command.RecordDeliveries) {
	for _, r := range cmds {
		name := hookName{r.Namespace, r.Name}
		c.count += len(r.Attempts)
		if later := c.reports[name]; later != nil {
			r.Attempts = append(r.Attempts, later.Attempts...)
			if later.Disable != "" {
				r.Disable, r.Version = later.Disable, later.Version
			}
		}
		c.reports[name] = r
	}
}

// Config holds the dependencies of a Dispatcher.
type Config struct {
	Outboxes Outboxes
	Sender   Sender
	Proposer submit.Proposer
	// Attempted is called with the result of each attempt and the age of the
	// event. It may be nil.
	Attempted func(end command.DeliveryOutcome, age time.Duration)
	Now       func() int64
}
