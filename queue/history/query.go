package history

import (
	"cmp"
	"slices"
	"strings"
)

// Grouping selects what the groups of a query stand for.
type Grouping uint8

// Groupings.
const (
	Together Grouping = iota // one group for all tasks
	ByTask
	ByQueue
)

// Query selects the counts of a namespace. Times are Unix nanoseconds.
type Query struct {
	Namespace    string
	Since, Until int64
	Step         int64 // length of a bucket
	By           Grouping
	Task         string // name of a task, or of a module for all of its tasks
	Queue        string
}

// Group contains the counts of one task, of one queue, or of all tasks.
type Group struct {
	Name    string
	Total   Counts
	Buckets []Bucket // ascending, without empty ones
}

// Bucket contains the counts of a period that starts at a time.
type Bucket struct {
	At int64
	Counts
}

// maxGroups limits the groups of a result. The others are merged into the group Other.
const maxGroups = 200

// Result collects the counts that a query selects.
type Result struct {
	query  *Query
	groups map[string]*Group
}

// NewResult returns an empty result.
func NewResult(q *Query) *Result { return &Result{query: q, groups: map[string]*Group{}} }

// Add adds the counts of a period. Periods must be added in the order of time.
func (r *Result) Add(t *Table) {
	q := r.query
	at := t.Start - t.Start%q.Step
	t.Each(func(n Name, c *Counts) {
		queueMatches := q.Queue == "" || n.Queue == q.Queue
		taskMatches := q.Task == "" || n.Task == q.Task || strings.HasPrefix(n.Task, q.Task+".")
		if n.Namespace != q.Namespace || !queueMatches || !taskMatches {
			return
		}
		name := [...]string{"", n.Task, n.Queue}[q.By]
		g := r.groups[name]
		if g == nil {
			g = &Group{Name: name}
			r.groups[name] = g
		}
		g.Total.Merge(c)
		if last := len(g.Buckets) - 1; last < 0 || g.Buckets[last].At != at {
			g.Buckets = append(g.Buckets, Bucket{At: at})
		}
		g.Buckets[len(g.Buckets)-1].Merge(c)
	})
}

// Groups returns the groups in the order of their names.
func (r *Result) Groups() []Group {
	list := make([]*Group, 0, len(r.groups))
	for _, g := range r.groups { // order: sorted below
		list = append(list, g)
	}
	byName := func(a, b *Group) int { return cmp.Compare(a.Name, b.Name) }
	if len(list) > maxGroups {
		slices.SortFunc(list, func(a, b *Group) int { return cmp.Or(cmp.Compare(b.Total.Total(), a.Total.Total()), byName(a, b)) })
		list = append(list[:maxGroups-1], mergeGroups(list[maxGroups-1:]))
	}
	slices.SortFunc(list, byName)
	out := make([]Group, len(list))
	for i, g := range list {
		out[i] = *g
	}
	return out
}

func mergeGroups(list []*Group) *Group {
	out := &Group{Name: Other}
	at := map[int64]*Bucket{}
	for _, g := range list {
		out.Total.Merge(&g.Total)
		for i := range g.Buckets {
			b := &g.Buckets[i]
			if at[b.At] == nil {
				at[b.At] = &Bucket{At: b.At}
			}
			at[b.At].Merge(&b.Counts)
		}
	}
	for _, b := range at { // order: sorted below
		out.Buckets = append(out.Buckets, *b)
	}
	slices.SortFunc(out.Buckets, func(a, b Bucket) int { return cmp.Compare(a.At, b.At) })
	return out
}
