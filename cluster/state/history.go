package state

import (
	"encoding/binary"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/history"
)

// The machine counts what tasks do, by minute and by hour. The current minute and hour are in
// memory. A finished period gets a record that replaces the one of two days, or 60 days,
// before. So nothing has to be deleted, and a cluster without tasks writes nothing.

const (
	historyMinute = int64(60e9)
	historyHour   = int64(3600e9)
	// HistoryMinutes and HistoryHours are the numbers of periods that are stored.
	HistoryMinutes = 2 * 24 * 60
	HistoryHours   = 60 * 24
)

// taskHistory holds the current periods.
type taskHistory struct {
	minute, hour *history.Table // hour does not contain minute
	dirty        bool           // minute has changed since it was written
	dirtyHour    bool
}

func newTaskHistory() taskHistory {
	return taskHistory{minute: history.NewTable(0), hour: history.NewTable(0)}
}

// HistoryMinuteKey returns the key of the record for the minute that contains a time. The
// record can also be that of an earlier minute: see history.Table.Start.
func HistoryMinuteKey(shard uint16, at int64) []byte {
	return historyKey(shard, 'm', at/historyMinute%HistoryMinutes)
}

// HistoryHourKey does the same for an hour.
func HistoryHourKey(shard uint16, at int64) []byte {
	return historyKey(shard, 'h', at/historyHour%HistoryHours)
}

func historyKey(shard uint16, period byte, slot int64) []byte {
	return binary.BigEndian.AppendUint16(append(Prefix(shard, kindHistory), period), uint16(slot))
}

func currentHistoryKey(shard uint16, period byte) []byte {
	return append(Prefix(shard, kindCurrentHistory), period)
}

// countsOf returns the counts of a task's series for the current minute, or nil if the task
// is not counted.
func (m *Machine) countsOf(t *task) *history.Counts {
	s := t.spec
	if s.IsNode() {
		return nil
	}
	h := &m.history
	if start := m.now - m.now%historyMinute; start != h.minute.Start {
		m.startMinute(start)
	}
	h.dirty = true
	if s.counts == nil || s.countedIn != h.minute.Start {
		s.counts, s.countedIn = h.minute.Counts(history.Name{Namespace: s.Namespace, Task: s.name, Queue: s.Queue}), h.minute.Start
	}
	return s.counts
}

// startMinute stores the finished minute, and with it a finished hour.
func (m *Machine) startMinute(start int64) {
	h := &m.history
	if h.minute.Len() > 0 {
		m.charge(h.minute.Len())
		m.sink.Put(HistoryMinuteKey(m.shard, h.minute.Start), h.minute.Append(nil))
		h.hour.Merge(h.minute)
	}
	if hour := start - start%historyHour; hour != h.hour.Start {
		if h.hour.Len() > 0 {
			m.sink.Put(HistoryHourKey(m.shard, h.hour.Start), h.hour.Append(nil))
		}
		h.hour = history.NewTable(hour)
	}
	h.minute = history.NewTable(start)
	h.dirty, h.dirtyHour = true, true
}

// countAttempt counts the times of an attempt that has ended.
func (m *Machine) countAttempt(t *task, o *queue.Outcome) {
	if o.Started != 0 && o.Finished >= o.Started {
		m.countsOf(t).Attempt(o.Started-t.ready, o.Finished-o.Started)
	}
}

// countEnd counts a task that has ended. Tasks that never ran count as nothing.
func (m *Machine) countEnd(t *task, state queue.State) {
	switch state { //nolint:exhaustive // see above
	case queue.Success:
		m.countsOf(t).Count(history.Success)
	case queue.Failure:
		m.countsOf(t).Count(history.Failure)
	case queue.Revoked:
		m.countsOf(t).Count(history.Revoked)
	}
}

// writeHistory writes the current periods.
func (m *Machine) writeHistory() {
	h := &m.history
	if h.dirty {
		m.sink.Put(currentHistoryKey(m.shard, 'm'), h.minute.Append(nil))
	}
	if h.dirtyHour {
		m.sink.Put(currentHistoryKey(m.shard, 'h'), h.hour.Append(nil))
	}
	h.dirty, h.dirtyHour = false, false
}

func (m *Machine) loadHistory(key, v []byte) error {
	t, err := history.Decode(v, "")
	switch {
	case err != nil:
		return err
	case key[len(key)-1] == 'm':
		m.history.minute = t
	default:
		m.history.hour = t
	}
	return nil
}

// History returns the counts of a namespace for the current minute, and for the current hour
// without this minute. The last minute and hour stay current until another task is counted.
func (m *Machine) History(namespace string) (minute, hour *history.Table) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.history.minute.Only(namespace), m.history.hour.Only(namespace)
}
