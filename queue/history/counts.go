// Package history counts what tasks did, by minute and by hour. It uses only integers, so
// that all servers get the same numbers from the same log. It reads no clock.
package history

import (
	"cmp"
	"math/bits"
	"slices"
)

// Event is something that happens to a task.
type Event uint8

// Events of tasks. Their numbers are stored.
const (
	Submitted Event = iota
	Success
	Failure
	Revoked
	Retry // the attempt failed and the task is retried
	Dead  // the task became a dead letter; it also counts as Failure
	events
)

// Counts contains what the tasks of a series did in a period. The methods that count do
// nothing if it is nil.
type Counts struct {
	Events    [events]uint64
	Wait, Run Times
}

// Times describes how a duration is distributed.
type Times struct {
	Histogram Histogram
	Sum, Max  uint64 // in microseconds
}

// Count counts an event.
func (c *Counts) Count(e Event) {
	if c != nil {
		c.Events[e]++
	}
}

// Attempt counts the times of an attempt, in nanoseconds: how long the task waited for it,
// and how long it ran.
func (c *Counts) Attempt(waited, ran int64) {
	if c != nil {
		c.Wait.add(waited)
		c.Run.add(ran)
	}
}

// longest is the longest duration that is counted as it is, in microseconds: 50 days.
const longest = 1 << 42

func (t *Times) add(nanos int64) {
	micros := min(uint64(max(nanos, 0))/1000, longest)
	t.Histogram.add(binOf(micros), 1)
	t.Sum += micros
	t.Max = max(t.Max, micros)
}

// Merge adds the numbers of another period or series.
func (c *Counts) Merge(o *Counts) {
	for i := range c.Events {
		c.Events[i] += o.Events[i]
	}
	c.Wait.merge(&o.Wait)
	c.Run.merge(&o.Run)
}

func (t *Times) merge(o *Times) {
	for _, b := range o.Histogram {
		t.Histogram.add(b.At, b.N)
	}
	t.Sum += o.Sum
	t.Max = max(t.Max, o.Max)
}

// Total returns the number of counted events.
func (c *Counts) Total() (n uint64) {
	for _, e := range c.Events {
		n += e
	}
	return n
}

// Histogram counts durations in bins whose width grows with the duration. A percentile is
// off by at most 7 %. The bins are sorted, and none is empty.
type Histogram []Bin

// Bin counts the durations of one bin.
type Bin struct {
	At uint16
	N  uint32
}

// subBins is the number of bins between a power of two and the next, as a power of two.
const subBins = 3

// binOf returns the bin of a duration in microseconds.
func binOf(micros uint64) uint16 {
	if micros < 1<<subBins {
		return uint16(micros)
	}
	shift := bits.Len64(micros) - subBins - 1
	return uint16(shift<<subBins) + uint16(micros>>shift)
}

// middleOf returns the duration in the middle of a bin, in microseconds.
func middleOf(bin uint16) uint64 {
	if bin < 2<<subBins {
		return uint64(bin)
	}
	shift := bin>>subBins - 1
	return uint64(bin-shift<<subBins)<<shift + 1<<(shift-1)
}

// add counts n durations of one bin.
func (h *Histogram) add(bin uint16, n uint32) {
	at, found := slices.BinarySearchFunc(*h, bin, func(b Bin, at uint16) int { return cmp.Compare(b.At, at) })
	if !found {
		*h = slices.Insert(*h, at, Bin{At: bin})
	}
	b := &(*h)[at]
	b.N = uint32(min(uint64(b.N)+uint64(n), 1<<32-1))
}

// Quantile returns the duration in microseconds that a share of all durations does not
// exceed. The share is given in percent. It returns 0 if there are none.
func (h *Histogram) Quantile(percent uint64) uint64 {
	sum := uint64(0)
	for _, b := range *h {
		sum += uint64(b.N)
	}
	rest := max((sum*percent+99)/100, 1)
	for _, b := range *h {
		if uint64(b.N) >= rest {
			return middleOf(b.At)
		}
		rest -= uint64(b.N)
	}
	return 0
}
