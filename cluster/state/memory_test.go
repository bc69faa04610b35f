package state

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// memoryOf describes the memory state on which decisions depend, besides the
// records. A reloaded machine must have the same.
func memoryOf(m *Machine) string {
	var b strings.Builder
	fmt.Fprintf(&b, "checksum %x\n", m.sum)
	fmt.Fprintf(&b, "now %d seq %d jobs %d virtual %d more %v\n", m.entry.Now, m.seq, m.jobs, m.queues.matching.Virtual, m.work.pending())
	for _, j := range m.work.jobs {
		fmt.Fprintf(&b, "job %T %d\n", j, j.place())
	}
	for _, n := range m.taskTable.queueNames() {
		l := m.queues.matching.ReadyQueue(n.namespace, n.name)
		q := m.taskTable.queues[n]
		fmt.Fprintf(&b, "queue %v tag %d virtual %d next %d: %d %d %d %d\n", n, l.Namespace.Tag, l.Virtual, l.RateNext(), q.pending, q.scheduled, q.running, q.dead)
		fmt.Fprintf(&b, "idle since %d, %d deferred, %d parked, first %v\n", q.idleAt, q.deferred, l.Parked(), q.first != nil)
		if q.purge.to > 0 {
			fmt.Fprintf(&b, "purge to %d done %d at the end %v\n", q.purge.to, q.purge.done, q.purge.next == nil || q.purge.next.Seq > q.purge.to)
		}
		for t := q.head; t != nil; t = t.next {
			rank, due := t.Rank, t.due
			if t.Where == match.Out { // set when the task becomes ready
				rank = 0
			}
			if t.timerPos < 0 {
				due = 0
			}
			fmt.Fprintf(&b, "  %s %s where %d by %d from %d rank %d tag %d due %d timer %v\n", t.id, t.state, t.Where, t.By, t.From, rank, m.queues.flowOf(t).Tag, due,
				t.timerPos >= 0)
			if x := t.extra; x != nil {
				fmt.Fprintf(&b, "    shadow %q debounce %q since %d\n", x.shadow, x.debounce.get().key, x.debounce.get().since)
			}
			if f := t.extra.continuationOrNil(); f != nil {
				fmt.Fprintf(&b, "    function %v %v %v %x\n", f.record.digests(), f.failed.digests(), f.inbox, codec.Encode(f.toRecord()))
			}
			if x := t.extra; x != nil && x.cancellation != nil {
				fmt.Fprintf(&b, "    cancellation %x timer %v\n", codec.Encode(x.cancellation.record()), x.cancellation.pos >= 0)
			}
			for _, h := range m.runTable.heldBy[t.ref().call] {
				fmt.Fprintf(&b, "    holds %+v\n", h)
			}
			if c := t.Claim; c != nil {
				for _, l := range []*limit.Limiter{c.Key, c.Pool, c.Rate, c.Run, c.Module} {
					if l != nil {
						shown := *l
						shown.Place = min(l.Place, 0) // its position in the heap does not matter
						fmt.Fprintf(&b, "    %+v\n", shown)
					}
				}
			}
		}
	}
	for _, s := range m.sessions.inOrder() {
		if s.ending != nil { // it gets no more tasks
			fmt.Fprintf(&b, "session %s ends with %d\n", s.id, s.Outstanding)
			continue
		}
		fmt.Fprintf(&b, "session %s %d/%d+%d held %v\n", s.id, s.Outstanding, s.Running, s.Prefetch, s.Silent)
	}
	for _, v := range slices.Concat(m.taskTable.approvalsOf("default"), m.taskTable.approvalsOf("other")) {
		fmt.Fprintf(&b, "approval %+v\n", v)
	}
	fmt.Fprintf(&b, "tied %v, %d cancel timers\n", m.runTable.tied, m.timers.cancellations.Len())
	for _, id := range slices.SortedFunc(maps.Keys(m.failedCalls.byOwner), queue.ID.Compare) {
		c := m.failedCalls.byOwner[id]
		fmt.Fprintf(&b, "failed call %s of %s until %d %v %v\n", c.id, id, c.due, c.continuation.inbox, c.continuation.commits)
	}
	fmt.Fprintf(&b, "resumed calls %v\n", slices.SortedFunc(maps.Keys(m.taskTable.resumers), queue.ID.Compare))
	debouncesOf(m, &b)
	spacesOf(m, &b)
	runsOf(m, &b)
	schedulesOf(m, &b)
	flowsShown(m, &b)
	partsOf(m, &b)
	return b.String()
}
