package replica

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/cluster/store"
	"github.com/windrow-dev/windrow/queue"
)

// visits is the limit of records that are read for one page. It bounds the time
// for a filter that matches nothing. The cursor continues after these records.
const visits = 20_000

// fewTasks is the number of unfinished tasks up to which they are listed from
// memory. Reading their records would be slower, because these are mixed with
// the deletion marks of recently finished tasks.
const fewTasks = 5000

// Tasks returns a page of tasks, newest first. next is the cursor for the next
// page, zero at the end. A page may be shorter than the limit even if next is
// set.
func (r *Replica) Tasks(ctx context.Context, f queue.Filter) (items []queue.View, next queue.ID, err error) {
	err = r.readInSteps(func(r reader) (err error) { items, next, err = r.tasks(ctx, f); return err })
	return items, next, err
}

func (r reader) tasks(ctx context.Context, f queue.Filter) (items []queue.View, next queue.ID, err error) {
	l := lister{r: r, f: f, found: map[queue.ID]queue.View{}, now: r.machine.Now()}
	switch {
	case onlyStates(&f, isAssigned):
		l.takeAll(r.machine.AssignedTasks(f.Namespace))
	case onlyStates(&f, isUnfinished):
		err = l.browse(ctx)
	case f.OnlyFailures():
		err = l.failures(ctx)
	case f.Text != "":
		err = l.search(ctx)
	default:
		err = l.browse(ctx)
	}
	if err != nil {
		return nil, next, err
	}
	return l.page()
}

// onlyStates reports whether a filter names states, and all of them are of one kind. It decides where a list
// need not look: a cluster can have millions of waiting tasks, and even more finished ones.
func onlyStates(f *queue.Filter, is func(queue.State) bool) bool {
	return len(f.States) > 0 && !slices.ContainsFunc(f.States, func(s queue.State) bool { return !is(s) })
}

func isAssigned(s queue.State) bool   { return s == queue.Received || s == queue.Started }
func isUnfinished(s queue.State) bool { return !s.Final() }

// browse reads tasks from the newest on. It takes the unfinished ones from memory if they are few.
func (l *lister) browse(ctx context.Context) error {
	ranges := []store.Range{l.r.newestFirst(keys.Live, l.f.Before)}
	if !onlyStates(&l.f, isUnfinished) {
		ranges = append(ranges, l.r.newestFirst(keys.Finished, l.f.Before))
	}
	var live []queue.View
	var all bool
	scans, done, err := l.r.openScans(func(r reader) error {
		live, all = r.machine.TasksIfFew(l.f.Namespace, l.f.Queue, fewTasks)
		if !all {
			live = r.machine.Unwritten()
		}
		return nil
	}, ranges...)
	defer done()
	if err != nil {
		return err
	}
	l.takeAll(live)
	if all {
		scans = scans[1:]
	}
	for _, s := range scans {
		if err := l.scan(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// takeAll adds the matching tasks among those from memory.
func (l *lister) takeAll(tasks []queue.View) {
	for _, v := range tasks {
		if l.inRange(v.ID) {
			l.take(v)
		}
	}
}

// newestFirst returns the range of the records whose keys end with an id. It starts at from, unless that is zero.
func (r reader) newestFirst(key func(queue.ID) []byte, from queue.ID) store.Range {
	start := key(from)
	in := store.Range{Prefix: slices.Clip(start[:len(start)-len(from)]), Reverse: true}
	if !from.IsZero() {
		in.From = start
	}
	return in
}

// lister builds a page from the tasks in memory and from both kinds of records.
type lister struct {
	failedRuns map[queue.ID]failedRun
	r          reader
	f          queue.Filter
	now        int64
	found      map[queue.ID]queue.View
	// floor is the lowest id down to which all sources were read.
	floor queue.ID
}

// inRange reports whether an id belongs to the page according to the cursor.
func (l *lister) inRange(id queue.ID) bool {
	return l.f.Before.IsZero() || id.Compare(l.f.Before) < 0
}

func (l *lister) scan(ctx context.Context, records *store.Scanner) error {
	seen, hits := 0, 0
	var last queue.ID
	stopped := false
	err := records.Each(func(k, v []byte) bool {
		id := queue.ID(k[len(k)-len(queue.ID{}):])
		if !l.inRange(id) {
			return true
		}
		last = id
		seen++
		if l.consider(id, v) {
			hits++
		}
		stopped = hits > l.f.Limit || seen >= visits || ctx.Err() != nil
		return !stopped
	})
	if stopped && last.Compare(l.floor) > 0 {
		l.floor = last
	}
	if err == nil {
		err = ctx.Err()
	}
	return err
}

// consider adds the task of a stored record if it matches. For an unfinished
// task it uses the current state from memory.
func (l *lister) consider(id queue.ID, raw []byte) bool {
	if _, known := l.found[id]; known {
		return true
	}
	v, _, err := state.DecodeTask(raw)
	if err != nil || v.Spec.Namespace != l.f.Namespace {
		return false
	}
	if !v.State.Final() || v.Dead && v.RemovedAt == 0 {
		fresh, _, ok, err := l.r.find(id)
		if !ok || err != nil {
			return false
		}
		v = fresh
	}
	return l.take(v)
}

// failures finds failed tasks by their own records, because the tasks of other states can
// be a hundred times as many.
func (l *lister) failures(ctx context.Context) error {
	f := queue.FailureFilter{Namespace: l.f.Namespace, Task: l.f.Task, Queue: l.f.Queue, Cause: l.f.Cause, Text: l.f.Error, Before: l.f.Before,
		Open: l.f.Open}
	hits, seen := 0, 0
	var bad error
	floor, err := l.r.failures(ctx, f, func(x *queue.FailedTask) bool {
		v, _, ok, err := l.r.find(x.ID)
		if err != nil {
			bad = err
			return false
		}
		if ok && l.take(v) {
			hits++
		}
		seen++
		return hits <= l.f.Limit && seen < visits
	})
	l.floor = floor
	return errors.Join(err, bad)
}

func (l *lister) take(v queue.View) bool {
	if !l.matches(&v) || l.r.addRetry(&v, &l.failedRuns) != nil {
		return false
	}
	l.found[v.ID] = v
	return true
}

func (l *lister) matches(v *queue.View) bool {
	f := &l.f
	if !takesSpec(f, &v.Spec) || f.Worker != "" && v.Worker != f.Worker {
		return false
	}
	if f.Since != 0 && v.CreatedAt < f.Since || f.Until != 0 && v.CreatedAt >= f.Until {
		return false
	}
	if (v.RemovedAt != 0 && v.RemovedAt <= l.now) || (f.Open && v.State != queue.Failure) {
		return false
	}
	if len(f.States) > 0 && !slices.Contains(f.States, v.State) {
		return false
	}
	if !f.TakesError(v) || f.MinDuration != 0 && v.Duration(l.now) < f.MinDuration {
		return false
	}
	return (len(f.Labels) == 0 || l.labelled(v.ID)) && (f.Text == "" || l.contains(v, f.Text))
}

// takesSpec reports whether tasks with a spec can match a filter.
func takesSpec(f *queue.Filter, s *queue.Spec) bool {
	if s.Namespace != f.Namespace || f.Queue != "" && s.Queue != f.Queue || f.Version != 0 && s.Version != f.Version {
		return false
	}
	return f.Task == "" || s.IsNamed(f.Task)
}

// UpcomingTasks returns tasks of unfinished runs that do not exist yet. It
// filters them by queue, name and labels, and starts at the id next. The
// returned cursor is zero at the end.
func (r *Replica) UpcomingTasks(ctx context.Context, f queue.Filter, next queue.ID) (list []queue.Range, rest queue.ID, err error) {
	err = r.readInSteps(func(r reader) error {
		var found []queue.Range
		found, rest = r.machine.UpcomingTasks(f.Namespace, next, func(s *queue.Spec) bool { return takesSpec(&f, s) })
		l := lister{r: r, f: f}
		list = slices.DeleteFunc(found, func(x queue.Range) bool { return len(f.Labels) > 0 && (ctx.Err() != nil || !l.labelled(x.First)) })
		return ctx.Err()
	})
	return list, rest, err
}

// contains reports whether a task has a text, or each NAME=VALUE of it, in its name, its call, its error, a label or its id.
func (l *lister) contains(v *queue.View, text string) bool {
	pairs := severalPairs.FindStringSubmatch(text)
	if v.Contains(text) || pairs != nil && l.contains(v, pairs[2]) && l.contains(v, pairs[1]) {
		return true
	}
	p := l.r.knownArguments(v.ID)
	var labels map[string]string
	if p.Labels != nil && json.Unmarshal(p.Labels, &labels) == nil {
		for name, value := range labels { // order: any match counts
			if queue.Finds(text, value) || strings.EqualFold(text, name+"="+value) {
				return true
			}
		}
	}
	return l.f.Arguments != nil && !v.Spec.IsNode() && queue.Finds(text, v.Spec.Name()+"("+l.f.Arguments(&v.Spec, &p)+")")
}

func (l *lister) labelsOf(id queue.ID) (labels map[string]string) {
	p, err := l.r.storedCall(id)
	if err != nil || p.Labels == nil || json.Unmarshal(p.Labels, &labels) != nil {
		return nil
	}
	return labels
}

// labelled reports whether a task has all labels of the filter.
func (l *lister) labelled(id queue.ID) bool {
	labels := l.labelsOf(id)
	for name, value := range l.f.Labels {
		if has, ok := labels[name]; !ok || has != value {
			return false
		}
	}
	return true
}

// page returns the tasks down to the floor, up to the limit.
func (l *lister) page() (items []queue.View, next queue.ID, err error) {
	for id, v := range l.found {
		if id.Compare(l.floor) >= 0 {
			items = append(items, v)
		}
	}
	slices.SortFunc(items, func(a, b queue.View) int { return b.ID.Compare(a.ID) })
	if len(items) > l.f.Limit {
		items = items[:l.f.Limit]
		return items, items[len(items)-1].ID, nil
	}
	return items, l.floor, nil
}

// keptLists is the limit of cached lists. A thousand tasks that receive the
// same list then share the same bytes.
const keptLists = 64

// listCache caches the values of nodes that are assembled from several results.
// They never change. Values larger than queue.MaxInline are blobs.
type listCache struct {
	mu    sync.Mutex
	of    map[nodeName]*cachedList
	order []nodeName // oldest first
}

type nodeName struct {
	run  queue.ID
	node uint32
}

// errUnmade is returned to callers that waited for a value whose assembly
// panicked.
var errUnmade = errors.New("the value was not combined")

// cachedList is a cached value. v and err are valid once done is closed.
type cachedList struct {
	done chan struct{}
	v    value
	err  error
}

// get returns a cached value, or lets one of the concurrent callers build it.
// Values that failed with a temporary error are built again.
func (c *listCache) get(name nodeName, has func(digest string) bool, build func() (value, error)) (value, error) {
	for {
		x, mine := c.find(name)
		if mine {
			x.make(build)
		}
		<-x.done
		if x.err != nil && !errors.As(x.err, new(*queue.PermanentError)) {
			c.forget(name, x)
		}
		if !mine && x.err == nil && x.v.blob != "" && !has(x.v.blob) {
			c.forget(name, x)
			continue
		}
		return x.v, x.err
	}
}

// make builds the value. Waiting callers are woken even after a panic.
func (x *cachedList) make(value func() (value, error)) {
	x.err = errUnmade
	defer close(x.done)
	x.v, x.err = value()
}

// find returns the cached entry, or a new one that the caller must build.
func (c *listCache) find(name nodeName) (x *cachedList, mine bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if x := c.of[name]; x != nil {
		return x, false
	}
	if c.of == nil {
		c.of = map[nodeName]*cachedList{}
	}
	x = &cachedList{done: make(chan struct{})}
	c.of[name] = x
	c.order = append(c.order, name)
	for len(c.order) > keptLists {
		delete(c.of, c.order[0])
		c.order = c.order[1:]
	}
	return x, true
}

func (c *listCache) forget(name nodeName, x *cachedList) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of[name] == x {
		delete(c.of, name)
	}
}
