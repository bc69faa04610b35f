package match

import (
	"github.com/windrow-dev/windrow/queue/heap"
	"github.com/windrow-dev/windrow/queue/limit"
)

// Ageing is the waiting time in nanoseconds that makes up for one level of
// priority. All tasks age alike, so the order of two tasks never changes and a
// fixed rank can express it.
const Ageing = int64(60e9)

// Where is an item's place. It is stored with the task, so that a rebuilt index
// is equal to the old one.
type Where uint8

// Places of an item.
const (
	Out    Where = iota // does not wait for a slot
	Ready               // in its ready queue
	Parked              // waits for the limiter By
	Held                // set aside by Pair, until the caller pushes it again
)

// Item is a task's entry in the index. The state machine embeds one in each
// task and stores the exported fields.
type Item struct {
	Owner      any    // the task
	Seq        uint64 // order of acceptance; decides between equal ranks
	Rank       int64  // lower ranks run first; see RankOf
	ReadyQueue *ReadyQueue
	Claim      *limit.Claim // nil if the task has no limits
	flow       *Flow
	pos        int32
	woken      int32 // its place in ReadyQueue.woken
	Where      Where
	By         limit.Kind // the limiter that it waits for
	From       limit.Kind // the limiter that woke it and has reserved slots for it
	// LongTimeout reports whether the item's timeout is at least Long. The limit of
	// Pace is 1 if the last attempt of a task with this name was quick. The
	// assignment sets Long from both.
	LongTimeout, Long bool
	Pace              *limit.Limiter
}

// RankOf computes a rank from the priority and the time at which the task
// became ready.
func RankOf(ready int64, priority uint8) int64 { return ready - int64(priority)*Ageing }

// Before orders the tasks of one fairness key.
func (i *Item) Before(o *Item) bool {
	if i.Rank != o.Rank {
		return i.Rank < o.Rank
	}
	return i.Seq < o.Seq
}

// limits reports whether the item must not be prefetched. A task that holds a
// limit must run, not wait at a worker.
func (i *Item) limits() bool {
	return i.Claim != nil && i.Claim.Bounded() || i.ReadyQueue.rate.Rate.N > 0
}

func itemPlace(i *Item) *int32 { return &i.pos }

func newItemHeap() heap.Heap[*Item] {
	return heap.New((*Item).Before, itemPlace)
}
