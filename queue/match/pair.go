package match

import "github.com/windrow-dev/windrow/queue/limit"

// Pairing is the result of one step of Pair.
type Pairing struct {
	Item    *Item // nil if nothing can be paired
	Session *Session
	// Parked reports that the item was not assigned. It is held, or waits for
	// the limiter that refused it.
	Parked bool
}

// Pair assigns the best ready task to a free session that serves it. It claims
// the task's limits and increases the session's Outstanding. Classes are
// checked in the order of their queues' names; the first with a task and a free
// session is served.
//
// If hold reports true for the task, Pair sets it aside as Held instead.
func (x *Index) Pair(now int64, hold func(*Item) bool) Pairing {
	for _, c := range x.classes {
		l := c.best()
		if l == nil {
			continue
		}
		i := l.head()
		s := c.session(i)
		if s == nil {
			continue
		}
		if hold(i) {
			x.Remove(i, now)
			i.Where = Held
			return Pairing{Item: i, Parked: true}
		}
		return x.pair(i, s, now)
	}
	return Pairing{}
}

func (x *Index) pair(i *Item, s *Session, now int64) Pairing {
	if i.Claim != nil {
		from := i.From
		if from != 0 {
			x.unreserve(i)
		}
		refused := i.Claim.Pool
		if refused == nil || from == limit.Pool || !x.blocks(refused, i) {
			refused = i.Claim.Take(now)
		}
		if refused != nil {
			x.leave(i, now)
			x.park(i, refused)
			if from != 0 {
				x.Wake(i.Claim.Of(from))
			}
			return Pairing{Item: i, Parked: true}
		}
		if i.Claim.Rate != nil {
			x.changes.LimiterChanged(i.Claim.Rate)
		}
	}
	i.Long = s.class.countsAsLong(i)
	x.Assign(s, i)
	x.dispatch(i, now)
	s.class.sessions.Fix(s)
	return Pairing{Item: i, Session: s}
}

// dispatch removes an assigned item and advances the turns of its flow and its
// namespace.
func (x *Index) dispatch(i *Item, now int64) {
	f, l, ns := i.flow, i.ReadyQueue, i.ReadyQueue.Namespace
	i.Where = Out
	x.changes.ItemChanged(i)
	if l.rate.Rate.N > 0 {
		l.rate.Spend(now)
	}
	f.items.Remove(i)
	l.Virtual = max(f.Tag, l.Virtual)
	f.Tag = l.Virtual + unit
	if f.items.Len() == 0 {
		l.active.Remove(f)
	} else {
		l.active.Fix(f)
	}
	x.changes.FlowChanged(f)
	x.changes.ReadyQueueChanged(l)
	x.forget(l)
	x.Virtual = max(ns.Tag, x.Virtual)
	ns.Tag = x.Virtual + unit
	x.changes.NamespaceChanged(ns)
	x.refresh(l, now)
	x.reconsider(ns)
}
