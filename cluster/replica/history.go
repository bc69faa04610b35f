package replica

import (
	"context"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/state/stats"
	"github.com/windrow-dev/windrow/queue/history"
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
	return p.stored(stats.MinuteKey(p.r.opt.Shard, at), at)
}

func (p *periods) hourAt(at int64) (*history.Table, error) {
	if at != p.hour.Start {
		return p.stored(stats.HourKey(p.r.opt.Shard, at), at)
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
