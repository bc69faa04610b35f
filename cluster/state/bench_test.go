package state

import (
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state/keys"
	"github.com/windrow-dev/windrow/queue"
)

// nowhere is a keys.Sink that stores nothing. It refuses the same records as the
// store.
type nowhere struct{}

func (nowhere) Put(k, v []byte) {
	if err := keys.CheckRecord(k, v); err != nil {
		panic(err)
	}
}
func (nowhere) Delete([]byte)                     {}
func (nowhere) Expire(int64, queue.ID, uint32)    {}
func (nowhere) ExpireRun(int64, queue.ID, uint32) {}

// fillWith submits n tasks in entries of 500.
func fillWith(m *Machine, n int, countdown int64) (index uint64) {
	m.Apply(1, firstEntry(Version))
	index = 1
	base := queue.ID{0, 0, 0, 0, 0, 1, 0x70, 0, 0x80}
	payload := (&queue.Payload{Input: []byte(`{"n":1}`)}).Append(nil)
	for done := 0; done < n; {
		c := command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}
		for range min(command.MaxSubmit, n-done) {
			c.List = append(c.List, command.Call{ID: base.Plus(uint32(done)), Countdown: countdown, Payload: payload})
			done++
		}
		index++
		m.Apply(index, entryOf(1e18, &command.Submit{Namespace: "default", Calls: c}))
	}
	return index
}

// BenchmarkMillionTimersDue reports the longest Apply while a million scheduled
// tasks become ready.
func BenchmarkMillionTimersDue(b *testing.B) {
	for b.Loop() {
		b.StopTimer()
		m := New(nowhere{})
		index := fillWith(m, 1_000_000, 1e9)
		m.WriteChanges()
		b.StartTimer()
		var longest time.Duration
		entries := 0
		for {
			due, ok := m.Due()
			if !ok || due > 1e18+1e9 {
				break
			}
			index++
			entries++
			start := time.Now()
			m.Apply(index, entryOf(1e18+1e9, &command.Continue{}))
			longest = max(longest, time.Since(start))
			m.WriteChanges()
		}
		b.ReportMetric(float64(longest.Microseconds())/1000, "ms-longest-apply")
		b.ReportMetric(float64(entries), "entries")
	}
}

// BenchmarkWaitingTask reports the memory of one waiting task.
func BenchmarkWaitingTask(b *testing.B) {
	const n = 1_000_000
	for b.Loop() {
		var before, after runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&before)
		m := New(nowhere{})
		fillWith(m, n, 0)
		m.WriteChanges()
		runtime.GC()
		runtime.ReadMemStats(&after)
		b.ReportMetric(float64(after.HeapAlloc-before.HeapAlloc)/n, "B/task")
		runtime.KeepAlive(m)
	}
}

// BenchmarkApply measures the way of tasks through the machine: 64 submissions
// in one entry, and their 64 results in the next.
func BenchmarkApply(b *testing.B) {
	m := New(nowhere{})
	m.Apply(1, firstEntry(Version))
	s := m.Apply(2, entryOf(1e18, &command.OpenSession{Worker: "w"})).Effects.Opened[0]
	m.Apply(3, entryOf(1e18, &command.SetLimit{Session: s, Seq: 1, Running: 64}))
	id := queue.ID{0, 0, 0, 0, 0, 1, 0x70, 0, 0x80}
	payload := (&queue.Payload{Input: []byte(`{"n":1}`)}).Append(nil)
	index := uint64(3)
	b.ReportAllocs()
	n := 0
	for b.Loop() {
		n += 64
		submit := &command.Submit{Namespace: "default", Calls: command.Calls{Specs: []queue.Spec{queue.DefaultSpec("default", "mod", "main")}}}
		for range 64 {
			id = id.Plus(1)
			submit.Calls.List = append(submit.Calls.List, command.Call{ID: id, Payload: payload})
		}
		index++
		a := m.Apply(index, entryOf(1e18, submit))
		done := &command.Complete{Session: s}
		for _, x := range a.Effects.Assigned {
			done.Results = append(done.Results, command.TaskResult{ID: x.ID, Fence: x.Fence, Outcome: queue.Outcome{OK: true, Result: []byte("1")}})
		}
		index++
		m.Apply(index, entryOf(1e18, done))
		m.WriteChanges()
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(n), "ns/task")
}

// BenchmarkManyQueues reports the longest Apply and the cost of an assignment.
// It assigns one task from each of many queues with a rate limit.
func BenchmarkManyQueues(b *testing.B) {
	for _, queues := range []int{10, 1000, 10_000} {
		b.Run(strconv.Itoa(queues), func(b *testing.B) {
			var longest, all time.Duration
			assigned := 0
			for b.Loop() {
				b.StopTimer()
				m, index := rated(queues)
				b.StartTimer()
				for from := 0; from < queues; from += 100 {
					c := command.Calls{}
					for i := from; i < min(from+100, queues); i++ {
						s := queue.DefaultSpec("default", "mod", "main")
						s.Queue = strconv.Itoa(i)
						c.Specs = append(c.Specs, s)
						for range 2 {
							c.List = append(c.List, command.Call{ID: queue.ID{6: 0x70, 8: 0x80}.Plus(uint32(len(c.List) + 2*from + 1)), Spec: uint32(i - from),
								Payload: []byte{1, 0}})
						}
					}
					index++
					start := time.Now()
					a := m.Apply(index, entryOf(1e18, &command.Submit{Namespace: "default", Calls: c}))
					took := time.Since(start)
					longest, all = max(longest, took), all+took
					assigned += len(a.Effects.Assigned)
				}
			}
			b.ReportMetric(float64(longest.Microseconds())/1000, "ms-longest-apply")
			b.ReportMetric(float64(all.Nanoseconds())/float64(max(assigned, 1)), "ns/assignment")
		})
	}
}

// rated returns a machine whose queues allow one task per hour.
func rated(queues int) (*Machine, uint64) {
	m := New(nowhere{})
	m.Apply(1, firstEntry(Version))
	s := m.Apply(2, entryOf(1e18, &command.OpenSession{Worker: "w"})).Effects.Opened[0]
	m.Apply(3, entryOf(1e18, &command.SetLimit{Session: s, Seq: 1, Running: 1 << 20}))
	for i := range queues {
		m.Apply(uint64(4+i), entryOf(1e18, &command.PutDocument{Kind: command.KindQueue, Namespace: "default", Name: strconv.Itoa(i),
			Attributes: command.Attributes{RateN: 1, RatePer: 3600e9}}))
	}
	return m, uint64(4 + queues)
}
