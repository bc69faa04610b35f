// Package entry holds what all parts of the state machine share while they apply a log entry.
package entry

import (
	"encoding/binary"
	"hash/crc32"

	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// Entry is the log entry that is being applied. Records are written through it, so that they
// count for the checksum.
type Entry struct {
	Now    int64  // time of the newest entry, in Unix nanoseconds
	Index  uint64 // in the log
	Budget int    // transitions that are left
	// Notices is nil between entries. Records that are written then stay out of the checksum,
	// because each server writes its checkpoints at other entries.
	Notices *Notices

	sink keys.Sink
	ord  uint32 // of the next fence
	sum  uint64
}

// Notices lists the changes of an entry that the code around the machine must react to.
type Notices struct {
	Blobs   []string             // blobs that nothing referenced before
	Unsized bool                 // the leader must report the size of a blob
	Hooks   bool                 // a webhook has events to deliver, or its settings changed
	Assets  []workflow.AssetName // assets that have a new event
}

// New creates the Entry of a machine that has not applied any.
func New(sink keys.Sink) Entry { return Entry{sink: sink} }

// Begin starts the next entry.
func (e *Entry) Begin(index uint64, budget int, n *Notices) {
	e.Index = index
	e.Budget = budget
	e.Notices = n
	e.ord = 0
	e.sum = 0
}

// SmallSteps is the number of small operations that cost as much as one transition.
const SmallSteps = 64

// Spend subtracts one transition from the budget.
func (e *Entry) Spend() { e.Budget-- }

// Charge subtracts the cost of n small operations, such as a lookup, from the budget.
func (e *Entry) Charge(n int) { e.Budget -= n / SmallSteps }

// Fence returns the next fence of this entry.
func (e *Entry) Fence() queue.Fence {
	e.ord++
	return queue.Fence{Index: e.Index, Ord: e.ord - 1}
}

// After returns the time that is d nanoseconds after that of the entry.
func (e *Entry) After(d int64) int64 { return AddTime(e.Now, d) }

// AddTime adds without overflow: the result is at most the largest int64.
func AddTime(a, b int64) int64 {
	if b > 0 && a > (1<<63-1)-b {
		return 1<<63 - 1
	}
	return a + b
}

// Sum returns the checksum of the records that the entry has written, in any order.
func (e *Entry) Sum() uint64 { return e.sum }

// Put implements keys.Sink.
func (e *Entry) Put(key, value []byte) {
	if e.Notices != nil {
		e.sum += Mix(sumOf(key), sumOf(value)+1)
	}
	e.sink.Put(key, value)
}

// Delete implements keys.Sink.
func (e *Entry) Delete(key []byte) {
	if e.Notices != nil {
		e.sum += Mix(sumOf(key), 0)
	}
	e.sink.Delete(key)
}

// Expire works like that of keys.Sink.
func (e *Entry) Expire(at int64, id queue.ID, attempts uint32) {
	e.sum += Mix(IDSum(id), uint64(at)+uint64(attempts))
	e.sink.Expire(at, id, attempts)
}

// ExpireRun works like that of keys.Sink.
func (e *Entry) ExpireRun(at int64, id queue.ID, tasks uint32) {
	e.sum += Mix(IDSum(id), uint64(at)+uint64(tasks))
	e.sink.ExpireRun(at, id, tasks)
}

var sumTable = crc32.MakeTable(crc32.Castagnoli)

func sumOf(b []byte) uint64 { return uint64(len(b))<<32 | uint64(crc32.Checksum(b, sumTable)) }

// IDSum returns the checksum of an id.
func IDSum(id queue.ID) uint64 {
	return Mix(binary.LittleEndian.Uint64(id[:8]), binary.LittleEndian.Uint64(id[8:]))
}

// Mix combines two numbers into 64 well-distributed bits (the finalizer of
// SplitMix64).
func Mix(a, b uint64) uint64 {
	x := a*0x9e3779b97f4a7c15 + b
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Transition is a committed change of a task's state, a run's state or a
// schedule.
type Transition struct {
	ID        queue.ID
	Namespace string
	Queue     string
	Task      string // MODULE.TASK
	Shadow    string // display name, if set
	To        queue.State
	Attempt   uint32
	Error     string // error type
	Subject   string // question of an approval request
	InRun     bool   // the task belongs to the run ID.Run()
	Run       bool   // the transition is that of a run, and Task is the run's kind
	// Schedule is set for an event of a schedule. Task is then the schedule's
	// name, and ID the run it started, if any.
	Schedule ScheduleEvent
	// Repeats is set if the transition only repeats those of the items of a map or loop. Webhooks do not receive it.
	Repeats bool `codec:"-"`
}

// ScheduleEvent is the result of a schedule's tick.
type ScheduleEvent uint8

// The events of schedules.
const (
	EventFired   ScheduleEvent = iota + 1 // a run was started
	EventSkipped                          // the overlap policy allowed no run
	EventMissed                           // no leader was there in time
	EventFailed                           // the run could not start
)

var scheduleEvents = [...]string{"", "fired", "skipped", "missed", "failed"}

// String returns the event's name in the API.
func (e ScheduleEvent) String() string {
	return scheduleEvents[min(int(e), len(scheduleEvents)-1)]
}

// Type returns the transition's event type in the API, such as "task.failure"
// or "run.success".
func (mv *Transition) Type() string {
	switch {
	case mv.Schedule != 0:
		return "schedule." + mv.Schedule.String()
	case mv.Run:
		_, event := workflow.EventOf(mv.To)
		return "run." + event
	}
	return "task." + mv.To.String()
}
