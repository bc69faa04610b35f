package match

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/windrow-dev/windrow/queue/limit"
)

// naivePool runs tasks in the order of their ranks. Each time it takes the
// first one that fits, unless an older one has waited much longer.
type naivePool struct {
	slots   uint32
	waiting []*Item
	running []*Item
}

func (p *naivePool) used() (n uint32) {
	for _, i := range p.running {
		n += i.Claim.PoolSlots
	}
	return n
}

func (p *naivePool) next() *Item {
	slices.SortFunc(p.waiting, func(a, b *Item) int {
		if a.Before(b) {
			return -1
		}
		return 1
	})
	var oldest *Item
	for _, i := range p.waiting {
		switch need := i.Claim.PoolSlots; {
		case i.ReadyQueue.Paused || need > p.slots:
		case oldest != nil && i.Rank-oldest.Rank >= Patience:
			return nil
		case p.used()+need <= p.slots:
			return i
		case oldest == nil:
			oldest = i
		}
	}
	return nil
}

func (p *naivePool) drain() (order []string) {
	for i := p.next(); i != nil; i = p.next() {
		order = append(order, fmt.Sprint(i.Owner))
		p.waiting = slices.DeleteFunc(p.waiting, func(o *Item) bool { return o == i })
		p.running = append(p.running, i)
	}
	return order
}

// A pool assigns its slots like a naive model, whatever tasks end, arrive or
// leave, and whatever its size is.
func TestPool_likeNaiveModel(t *testing.T) {
	defer func(was int) { maxBlock = was }(maxBlock)
	maxBlock = 2
	rapid.Check(t, func(t *rapid.T) {
		b := newBench()
		b.session(1, 1000)
		pool := &limit.Limiter{Name: limit.Name{Kind: limit.Pool, Name: "p"}, Limit: 3, Place: -1}
		model := &naivePool{slots: 3}
		rank := int64(0)
		for n := range rapid.IntRange(1, 40).Draw(t, "steps") {
			switch what := rapid.SampledFrom([]string{"push", "push", "push", "end", "end", "remove", "resize"}).Draw(t, "what"); {
			case what == "push":
				rank += rapid.Int64Range(-1, 6).Draw(t, "later") * 1e9
				need := uint32(rapid.IntRange(1, 4).Draw(t, "slots"))
				model.waiting = append(model.waiting, b.push(fmt.Sprint(n), "n", "q", "", rank, &limit.Claim{Pool: pool, PoolSlots: need}))
			case what == "end" && len(model.running) > 0:
				at := rapid.IntRange(0, len(model.running)-1).Draw(t, "ended")
				b.x.GiveBack(model.running[at].Claim)
				model.running = slices.Delete(model.running, at, at+1)
			case what == "remove" && len(model.waiting) > 0:
				at := rapid.IntRange(0, len(model.waiting)-1).Draw(t, "removed")
				b.x.Remove(model.waiting[at], 0)
				model.waiting = slices.Delete(model.waiting, at, at+1)
			case what == "resize":
				model.slots = uint32(rapid.IntRange(0, 5).Draw(t, "size"))
				pool.Limit = model.slots
				b.x.Wake(pool)
			}
			got, want := b.drain(), model.drain()
			if !slices.Equal(got, want) {
				t.Fatalf("step %d: tasks %v began, want %v", n, got, want)
			}
			if pool.Used != model.used() || pool.Woken != 0 {
				t.Fatalf("step %d: %d slots used and %d reserved, want %d and 0", n, pool.Used, pool.Woken, model.used())
			}
		}
	})
}

// A paused queue does not reserve slots of a pool.
func TestPool_pausedQueueHoldsNothing(t *testing.T) {
	b := newBench()
	s := b.session(1, 1)
	pool := &limit.Limiter{Name: limit.Name{Kind: limit.Pool, Name: "p"}, Limit: 1, Place: -1}
	claim := &limit.Claim{Pool: pool, PoolSlots: 1}
	b.push("first", "n", "other", "", -1e9, claim)
	expect(t, b.drain(), "first")
	s.Running = 2
	b.x.Update(s)
	b.push("paused", "n", "q", "", 0, claim)
	b.push("next", "n", "other", "", 1, claim)
	b.push("last", "n", "other", "", 2, claim)
	b.drain() // all wait for the pool
	s.Running = 1
	b.x.Update(s)
	b.x.GiveBack(claim)
	b.drain() // the slot is reserved, but the worker has none
	line := b.x.ReadyQueue("n", "q")
	line.Paused = true
	b.x.Refresh(line, 0)
	s.Running = 10
	b.x.Update(s)
	expect(t, b.drain(), "next")
	line.Paused = false
	b.x.Refresh(line, 0)
	b.x.GiveBack(claim)
	expect(t, b.drain(), "paused")
}

// Small tasks can overtake a large one only for a while.
func TestPool_largeTaskRuns(t *testing.T) {
	b := newBench()
	b.session(1, 100)
	pool := &limit.Limiter{Name: limit.Name{Kind: limit.Pool, Name: "p"}, Limit: 2, Place: -1}
	small := &limit.Claim{Pool: pool, PoolSlots: 1}
	b.push("s", "n", "q", "", 0, small)
	b.drain()
	b.push("large", "n", "q", "", 1, &limit.Claim{Pool: pool, PoolSlots: 2})
	for second := range int64(60) { // each small task ends after the next one has started
		b.push("s", "n", "q", "", second*1e9, small)
		order := b.drain()
		b.x.GiveBack(small)
		order = append(order, b.drain()...)
		if slices.Contains(order, "large") {
			return
		}
	}
	t.Error("a task of two slots is passed by all of one slot")
}
