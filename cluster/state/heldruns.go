package state

import (
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// heldRun is an ended run that does not expire yet, because the task that has started it can still ask for its result.
type heldRun struct {
	id, holder queue.ID
	due        int64 // its ordinary expiry
	tasks      uint32
}

// maxHeldRuns limits the runs that one task holds, because it may never ask for them. The oldest then expire as usual.
const maxHeldRuns = 10_000

// expireOrHold lets a run that has ended expire, unless its holder is unfinished.
func (r *run) expireOrHold(m *Machine, tasks uint32) {
	rs, t := &m.runs, m.tasks.byID[r.holder]
	if t == nil || t.flags&flagDead != 0 || rs.held[r.id] != nil {
		m.entry.ExpireRun(r.due, r.id, tasks)
		return
	}
	rs.addHeld(&heldRun{r.id, t.id, r.due, tasks})
	w := command.NewWriter(nil)
	w.ID(r.id)
	w.ID(t.id)
	w.Int(r.due)
	w.Uint(uint64(tasks))
	m.entry.Put(keys.ByID(m.entry.Shard, keys.KindHeldRun, r.id), w.Done())
	if list, wait := rs.heldBy[t.id], t.lastWait(); len(list) > maxHeldRuns {
		oldest := slices.IndexFunc(list, func(h *heldRun) bool { return wait == nil || !slices.Contains(wait.runs, h.id) })
		rs.release(list[max(oldest, 0)])
	}
}

func (rs *runs) placeOfHeld(h *heldRun) int {
	at, _ := slices.BinarySearchFunc(rs.heldBy[h.holder], h, func(a, b *heldRun) int { return a.id.Compare(b.id) })
	return at
}

func (rs *runs) addHeld(h *heldRun) {
	rs.held[h.id], rs.heldBy[h.holder] = h, slices.Insert(rs.heldBy[h.holder], rs.placeOfHeld(h), h)
}

// release lets a held run expire.
func (rs *runs) release(h *heldRun) {
	at := rs.placeOfHeld(h)
	if rs.heldBy[h.holder] = slices.Delete(rs.heldBy[h.holder], at, at+1); len(rs.heldBy[h.holder]) == 0 {
		delete(rs.heldBy, h.holder)
	}
	delete(rs.held, h.id)
	rs.entry.Delete(keys.ByID(rs.entry.Shard, keys.KindHeldRun, h.id))
	rs.entry.ExpireRun(max(h.due, rs.entry.Now), h.id, h.tasks)
}

func (rs *runs) releaseAll(holder queue.ID) {
	rs.entry.Charge(8 * len(rs.heldBy[holder]))
	for _, h := range slices.Backward(rs.heldBy[holder]) {
		rs.release(h)
	}
}

// holds reports whether the run of a task is held, or is about to be.
func (rs *runs) holds(id queue.ID) bool {
	r := rs.byID[id.Run()]
	return rs.held[id.Run()] != nil || r != nil && !r.holder.IsZero()
}

// HoldsRun reports whether an ended run stays although its time is over.
func (m *Machine) HoldsRun(id queue.ID) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.runs.holds(id)
}

func (rs *runs) loadHeldRun(_, value []byte) error {
	r := command.NewReader(value)
	rs.addHeld(&heldRun{r.ID(), r.ID(), r.Int(), r.Uint32()})
	return r.Err("held run")
}
