package webhook

import (
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
)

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
		if looked++; looked > filterBatch {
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
