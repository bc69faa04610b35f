package history

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/windrow-dev/windrow/internal/codec"
)

// Name identifies a series: the tasks with one name in one queue.
type Name struct{ Namespace, Task, Queue string }

func (n Name) compare(o Name) int {
	return cmp.Or(cmp.Compare(n.Namespace, o.Namespace), cmp.Compare(n.Task, o.Task), cmp.Compare(n.Queue, o.Queue))
}

// Other is the name of the task and the queue of the series that counts what exceeds the
// limits.
const Other = "(other)"

// Limits of a table. A series takes 100 to 600 bytes, so that a table fits into one record.
const (
	maxSeries     = 500 // of a namespace
	maxAll        = 800 // of all namespaces, without Other
	maxNamespaces = 400 // with a series Other
	maxName       = 200 // bytes of the name of a task or queue
)

// Table contains the counts of all series in a period.
type Table struct {
	Start  int64 // in Unix nanoseconds
	series map[Name]*Counts
	of     map[string]int // number of series by namespace
	others int            // number of series Other
}

// NewTable returns an empty table for the period that starts at a time.
func NewTable(start int64) *Table {
	return &Table{Start: start, series: map[Name]*Counts{}, of: map[string]int{}}
}

// Len returns the number of series.
func (t *Table) Len() int { return len(t.series) }

// Counts returns the counts of a series, to which the caller may add. If there are too many
// series, it returns those of Other, or nil.
func (t *Table) Counts(n Name) *Counts {
	n.Task, n.Queue = n.Task[:min(len(n.Task), maxName)], n.Queue[:min(len(n.Queue), maxName)]
	if c := t.series[n]; c != nil {
		return c
	}
	if n.Task != Other && t.of[n.Namespace] < maxSeries && len(t.series)-t.others < maxAll {
		t.of[n.Namespace]++
		return t.add(n)
	}
	n.Task, n.Queue = Other, Other
	if c := t.series[n]; c != nil || t.others == maxNamespaces {
		return c
	}
	t.others++
	return t.add(n)
}

func (t *Table) add(n Name) *Counts {
	c := &Counts{}
	t.series[n] = c
	return c
}

// Each calls fn for all series in the order of their names.
func (t *Table) Each(fn func(n Name, c *Counts)) {
	names := make([]Name, 0, len(t.series))
	for n := range t.series { // order: sorted below
		names = append(names, n)
	}
	slices.SortFunc(names, Name.compare)
	for _, n := range names {
		fn(n, t.series[n])
	}
}

// Only returns a copy with the series of one namespace.
func (t *Table) Only(namespace string) *Table {
	out := NewTable(t.Start)
	for n, c := range t.series { // order: a table is a set
		if n.Namespace == namespace {
			out.Counts(n).Merge(c)
		}
	}
	return out
}

// Merge adds the counts of a shorter period.
func (t *Table) Merge(o *Table) {
	o.Each(func(n Name, c *Counts) {
		if to := t.Counts(n); to != nil {
			to.Merge(c)
		}
	})
}

// tableRecord is the stored form of a table.
type tableRecord struct {
	Start  int64
	Series []seriesRecord
}

type seriesRecord struct {
	Name   Name
	Counts []byte // an encoded countsRecord, so that a reader can skip other namespaces
}

type countsRecord struct {
	Events    [events]uint64
	Wait, Run timesRecord
}

// timesRecord stores a histogram in two lists of small numbers. A list of bins would be twice as large.
type timesRecord struct {
	Sum, Max uint64
	Steps    []uint16 // distance of each bin from the one before
	Counts   []uint32
}

// Append encodes a table.
func (t *Table) Append(b []byte) []byte {
	record := tableRecord{Start: t.Start}
	t.Each(func(n Name, c *Counts) {
		counts := codec.Encode(&countsRecord{Events: c.Events, Wait: c.Wait.record(), Run: c.Run.record()})
		record.Series = append(record.Series, seriesRecord{Name: n, Counts: counts})
	})
	return codec.Append(b, &record)
}

// Decode decodes a table, or only the series of one namespace if that is not empty.
func Decode(b []byte, namespace string) (*Table, error) {
	record, err := codec.Decode[tableRecord](b)
	if err != nil {
		return nil, err
	}
	t := NewTable(record.Start)
	for _, series := range record.Series {
		if namespace != "" && series.Name.Namespace != namespace {
			continue
		}
		counts, err := codec.Decode[countsRecord](series.Counts)
		if err != nil {
			return nil, err
		}
		c := t.Counts(series.Name)
		if c == nil {
			return nil, fmt.Errorf("%w: the task history has too many series", codec.ErrDamaged)
		}
		*c = Counts{Events: counts.Events, Wait: counts.Wait.times(), Run: counts.Run.times()}
	}
	return t, nil
}

func (t *Times) record() timesRecord {
	r := timesRecord{Sum: t.Sum, Max: t.Max, Steps: make([]uint16, len(t.Histogram)), Counts: make([]uint32, len(t.Histogram))}
	var last uint16
	for i, bin := range t.Histogram {
		r.Steps[i], r.Counts[i] = bin.At-last, bin.N
		last = bin.At
	}
	return r
}

func (r *timesRecord) times() Times {
	t := Times{Sum: r.Sum, Max: r.Max, Histogram: slices.Grow(Histogram(nil), len(r.Steps))}
	var at uint16
	for i, step := range r.Steps {
		at += step
		t.Histogram = append(t.Histogram, Bin{At: at, N: r.Counts[i]})
	}
	return t
}

// FinishDecoding checks that the bins are sorted and that none is empty.
func (r *timesRecord) FinishDecoding() error {
	if len(r.Steps) != len(r.Counts) || slices.Contains(r.Counts, 0) {
		return errors.New("a bin has no count")
	}
	at := 0
	for i, step := range r.Steps {
		at += int(step)
		if at > math.MaxUint16 || i > 0 && step == 0 {
			return errors.New("the bins are not sorted")
		}
	}
	return nil
}
