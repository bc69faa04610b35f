package history

import (
	"cmp"
	"encoding/binary"
	"errors"
	"slices"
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

// tableFormat is the first byte of an encoded table.
const tableFormat = 1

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

// Append encodes a table.
func (t *Table) Append(b []byte) []byte {
	b = binary.AppendVarint(append(b, tableFormat), t.Start)
	b = binary.AppendUvarint(b, uint64(len(t.series)))
	t.Each(func(n Name, c *Counts) {
		body := c.append(nil)
		for _, text := range [...]string{n.Namespace, n.Task, n.Queue, string(body)} {
			b = append(binary.AppendUvarint(b, uint64(len(text))), text...)
		}
	})
	return b
}

func (c *Counts) append(b []byte) []byte {
	for _, n := range c.Events {
		b = binary.AppendUvarint(b, n)
	}
	for _, t := range [...]*Times{&c.Wait, &c.Run} {
		b = binary.AppendUvarint(b, t.Sum)
		b = binary.AppendUvarint(b, t.Max)
		b = binary.AppendUvarint(b, uint64(len(t.Histogram)))
		last := uint16(0)
		for _, bin := range t.Histogram {
			b = binary.AppendUvarint(b, uint64(bin.At-last))
			b = binary.AppendUvarint(b, uint64(bin.N))
			last = bin.At
		}
	}
	return b
}

var errDamaged = errors.New("damaged task history")

// Decode decodes a table, or only the series of one namespace if that is not empty.
func Decode(b []byte, namespace string) (*Table, error) {
	r := reader{b: b}
	if r.byte() != tableFormat {
		return nil, errDamaged
	}
	t := NewTable(r.int())
	for n := r.uint(); n > 0 && !r.bad; n-- {
		name := Name{Namespace: string(r.bytes())}
		task, queue, body := r.bytes(), r.bytes(), r.bytes()
		if r.bad || namespace != "" && name.Namespace != namespace {
			continue
		}
		name.Task, name.Queue = string(task), string(queue)
		c := t.Counts(name)
		if c == nil || !c.decode(body) {
			return nil, errDamaged
		}
	}
	if r.bad || len(r.b) > 0 {
		return nil, errDamaged
	}
	return t, nil
}

func (c *Counts) decode(b []byte) bool {
	r := reader{b: b}
	for i := range c.Events {
		c.Events[i] = r.uint()
	}
	for _, t := range [...]*Times{&c.Wait, &c.Run} {
		t.Sum, t.Max = r.uint(), r.uint()
		at := uint64(0)
		n := r.uint()
		if n > uint64(len(r.b)/2) {
			return false
		}
		if n > 0 {
			t.Histogram = make(Histogram, 0, n)
		}
		for i := range n {
			step := r.uint()
			at += step
			count := r.uint()
			if step > 1<<16 || at >= 1<<16 || i > 0 && step == 0 || count == 0 || count >= 1<<32 {
				return false
			}
			t.Histogram = append(t.Histogram, Bin{At: uint16(at), N: uint32(count)})
		}
	}
	return !r.bad && len(r.b) == 0
}

// reader reads the parts of an encoded table. After damaged data, bad is set and all
// results are zero.
type reader struct {
	b   []byte
	bad bool
}

func (r *reader) byte() byte {
	if len(r.b) == 0 {
		r.bad = true
		return 0
	}
	c := r.b[0]
	r.b = r.b[1:]
	return c
}

func (r *reader) uint() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.bad, r.b = true, nil
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *reader) int() int64 {
	v := r.uint()
	return int64(v>>1) ^ -int64(v&1) // as binary.Varint
}

func (r *reader) bytes() []byte {
	n := r.uint()
	if n > uint64(len(r.b)) {
		r.bad, r.b = true, nil
		return nil
	}
	v := r.b[:n]
	r.b = r.b[n:]
	return v
}
