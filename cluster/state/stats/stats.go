// Package stats is the part of the state machine that counts what tasks do, by minute and by hour.
//
// The current minute and hour are in memory. A finished period gets a record that replaces the
// one of two days, or 60 days, before. So nothing has to be deleted, and a cluster without tasks
// writes nothing.
package stats

import (
	"encoding/binary"
	"sync"

	"github.com/windrow-dev/windrow/cluster/state/entry"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue/history"
)

// Lengths of the periods in nanoseconds.
const (
	Minute = int64(60e9)
	Hour   = int64(3600e9)
	// Minutes and Hours are the numbers of periods that are stored.
	Minutes = 2 * 24 * 60
	Hours   = 60 * 24
)

// Periods holds the current periods.
type Periods struct {
	entry        *entry.Entry
	minute, hour *history.Table // hour does not contain minute
	dirty        bool           // minute has changed since it was written
	dirtyHour    bool
}

// New creates empty periods.
func New(e *entry.Entry) Periods {
	return Periods{entry: e, minute: history.NewTable(0), hour: history.NewTable(0)}
}

// Series names the tasks that are counted together, and caches their counts.
type Series struct {
	Name   history.Name
	counts *history.Counts
	minute int64 // of counts
}

// Counts returns the counts of a series for the current minute. The caller may change them.
func (x *Periods) Counts(s *Series) *history.Counts {
	if start := x.entry.Now - x.entry.Now%Minute; start != x.minute.Start {
		x.startMinute(start)
	}
	x.dirty = true
	if s.counts == nil || s.minute != x.minute.Start {
		s.counts, s.minute = x.minute.Counts(s.Name), x.minute.Start
	}
	return s.counts
}

// MinuteKey returns the key of the record for the minute that contains a time. The
// record can also be that of an earlier minute: see history.Table.Start.
func MinuteKey(at int64) []byte {
	return periodKey('m', at/Minute%Minutes)
}

// HourKey does the same for an hour.
func HourKey(at int64) []byte {
	return periodKey('h', at/Hour%Hours)
}

func periodKey(period byte, slot int64) []byte {
	return binary.BigEndian.AppendUint16(append(keys.Prefix(keys.KindHistory), period), uint16(slot))
}

func currentKey(period byte) []byte {
	return append(keys.Prefix(keys.KindCurrentHistory), period)
}

// startMinute stores the finished minute, and with it a finished hour.
func (x *Periods) startMinute(start int64) {
	if x.minute.Len() > 0 {
		x.entry.Charge(x.minute.Len())
		x.entry.Put(MinuteKey(x.minute.Start), x.minute.Append(nil))
		x.hour.Merge(x.minute)
	}
	if hour := start - start%Hour; hour != x.hour.Start {
		if x.hour.Len() > 0 {
			x.entry.Put(HourKey(x.hour.Start), x.hour.Append(nil))
		}
		x.hour = history.NewTable(hour)
	}
	x.minute = history.NewTable(start)
	x.dirty, x.dirtyHour = true, true
}

// WriteChanges writes the current periods.
func (x *Periods) WriteChanges() {
	if x.dirty {
		x.entry.Put(currentKey('m'), x.minute.Append(nil))
	}
	if x.dirtyHour {
		x.entry.Put(currentKey('h'), x.hour.Append(nil))
	}
	x.dirty, x.dirtyHour = false, false
}

// Load restores a current period from its record.
func (x *Periods) Load(key, v []byte) error {
	t, err := history.Decode(v, "")
	switch {
	case err != nil:
		return err
	case key[len(key)-1] == 'm':
		x.minute = t
	default:
		x.hour = t
	}
	return nil
}

// PeriodReader has the methods that are safe for concurrent use.
type PeriodReader struct {
	mu *sync.RWMutex
	of *Periods
}

// NewReader creates a PeriodReader. Whoever changes of must hold mu.
func NewReader(mu *sync.RWMutex, of *Periods) PeriodReader { return PeriodReader{mu, of} }

// History returns the counts of a namespace for the current minute, and for the current hour
// without this minute. The last minute and hour stay current until another task is counted.
func (r PeriodReader) History(namespace string) (minute, hour *history.Table) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.of.minute.Only(namespace), r.of.hour.Only(namespace)
}
