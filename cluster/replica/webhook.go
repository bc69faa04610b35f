package replica

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/outbox"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/internal/codec"
)

// Outgoing returns an event of a webhook's outbox. ok is false if the event is
// done.
func (r *Replica) Outgoing(namespace, name string, seq uint64) (o outbox.Event, ok bool, err error) {
	key := outbox.EventKey(namespace, name, seq)
	err = r.readInSteps(func(r reader) error {
		b, err := r.store.Get(key)
		if errors.Is(err, store.ErrNotFound) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read an event of an outbox: %w", err)
		}
		ok = true
		o, err = codec.Decode[outbox.Event](b)
		return err
	})
	return o, ok && err == nil, err
}

// Deliveries returns the stored delivery attempts of a webhook, newest first.
func (r *Replica) Deliveries(namespace, name string) (list []command.DeliveryAttempt, err error) {
	err = r.read(func(r reader) error {
		list = nil
		for _, key := range outbox.LogKeys(namespace, name) {
			b, err := r.store.Get(key)
			if errors.Is(err, store.ErrNotFound) {
				continue
			}
			if err != nil {
				return fmt.Errorf("read delivery attempts: %w", err)
			}
			a, err := codec.Decode[command.DeliveryAttempt](b)
			if err != nil {
				return err
			}
			list = append(list, a)
		}
		return nil
	})
	slices.SortStableFunc(list, func(a, b command.DeliveryAttempt) int {
		return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(b.Seq, a.Seq), cmp.Compare(b.Attempt, a.Attempt))
	})
	return list, err
}
