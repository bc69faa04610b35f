package replica

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/cluster/state/asset"
	"github.com/windrow-dev/windrow/cluster/state/audit"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue/history"
	"github.com/windrow-dev/windrow/workflow"
)

const (
	minute = int64(60e9)
	hour   = 60 * minute
)

// History returns what tasks did. Single minutes are stored for 2 days, so an older query gets
// a step of at least an hour, which it changes.
func (r *Replica) History(ctx context.Context, q *history.Query) (groups []history.Group, err error) {
	err = r.readInSteps(func(r reader) (err error) { groups, err = r.history(ctx, q); return err })
	return groups, err
}

func (r reader) history(ctx context.Context, q *history.Query) ([]history.Group, error) {
	p := periods{r: r, namespace: q.Namespace}
	var now int64 // the records of earlier periods no longer change
	if err := r.atOneIndex(func(r reader) error {
		now = r.machine.Now()
		p.minute, p.hour = r.machine.History(q.Namespace)
		return nil
	}); err != nil {
		return nil, err
	}
	firstMinute := now - (stats.Minutes-1)*minute
	if q.Since < firstMinute && q.Step < hour {
		q.Step = hour
	}
	q.Since = max(q.Since, now-(stats.Hours-1)*hour)
	out := history.NewResult(q)
	for at := q.Since - q.Since%minute; at < q.Until && at <= now; {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		start := at - at%hour
		whole := start == at && start+hour <= q.Until || start < firstMinute
		length, read := minute, p.minuteAt
		if whole && q.Step >= hour {
			at, length, read = start, hour, p.hourAt
		}
		t, err := read(at)
		if err != nil {
			return nil, err
		}
		if t != nil {
			out.Add(t)
		}
		at += length
	}
	return out.Groups(), nil
}

// periods reads the minutes and hours of a namespace. The current ones are in memory.
type periods struct {
	r            reader
	namespace    string
	minute, hour *history.Table
}

func (p *periods) minuteAt(at int64) (*history.Table, error) {
	if at == p.minute.Start {
		return p.minute, nil
	}
	return p.stored(stats.MinuteKey(at), at)
}

func (p *periods) hourAt(at int64) (*history.Table, error) {
	if at != p.hour.Start {
		return p.stored(stats.HourKey(at), at)
	}
	whole := history.NewTable(at)
	whole.Merge(p.hour)
	whole.Merge(p.minute)
	return whole, nil
}

// stored returns the table in a record, or nil if the record is that of an earlier period.
func (p *periods) stored(key []byte, start int64) (*history.Table, error) {
	raw, err := p.r.get(key)
	if raw == nil || err != nil {
		return nil, err
	}
	t, err := history.Decode(raw, p.namespace)
	if err != nil {
		return nil, fmt.Errorf("read %x: %w", key, err)
	}
	if t.Start != start {
		return nil, nil //nolint:nilnil // nothing happened in the period
	}
	return t, nil
}

// AssetEvents returns up to limit events of an asset, newest first.
func (r *Replica) AssetEvents(name workflow.AssetName, limit int) (events []workflow.AssetEvent, err error) {
	err = r.read(func(r reader) error {
		a, _ := r.machine.Asset(name)
		events = nil
		for n := a.Events; n > 0 && len(events) < limit; n-- {
			raw, err := r.get(asset.EventKey(name, asset.Place(n)))
			if err != nil || raw == nil {
				return err
			}
			e, err := codec.Decode[workflow.AssetEvent](slices.Clone(raw))
			if err != nil {
				return err
			}
			if e.Number != n { // overwritten by a newer event
				return nil
			}
			events = append(events, e)
		}
		return nil
	})
	return events, err
}

// Audit calls take for the entries of the audit log before the given number, newest first,
// until take returns false. The slices are valid only during the call.
func (r *Replica) Audit(before uint64, take func(number uint64, hash, text []byte) bool) error {
	more := true
	return r.readInSteps(func(r reader) error {
		if !more {
			return nil
		}
		var bad error
		err := r.store.Scan(keys.Prefix(keys.KindAudit), audit.Key(before), true, func(k, v []byte) bool {
			number, hash, text, err := audit.Decode(bytes.Clone(k), v)
			if err != nil {
				bad = err
				return false
			}
			if number < before { // after a restore, it continues with the next entry
				before, more = number, take(number, hash, text)
			}
			return more
		})
		return errors.Join(err, bad)
	})
}
