package state

import (
	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// This file declares the formats of the machine's records, except those of tasks (record_task.go) and runs
// (record_run.go). They are separate from the types in memory, which can therefore change freely, and which
// explain the fields. Package codec has the rule for adding a field.

type machineRecord struct {
	Version   uint32
	Now       int64
	Seq, Jobs uint64
	Virtual   int64
	Checksum  uint64
	StopOrder uint64
	StopNext  queue.Fence
}

type queueRecord struct {
	Virtual, RateNext, IdleAt      int64
	PurgeTo, PurgeDone, PurgeOrder uint64
}

func encodeQueue(ready *match.ReadyQueue, list *taskList) []byte {
	return codec.Encode(&queueRecord{
		Virtual: ready.Virtual, RateNext: ready.RateNext(), IdleAt: list.idleAt,
		PurgeTo: list.purge.to, PurgeDone: list.purge.done, PurgeOrder: list.purge.order,
	})
}

// fairnessRecord stores whose turn it is, for a namespace or a fairness key.
type fairnessRecord struct{ Tag int64 }

type limiterRecord struct {
	Limit uint32
	Rate  queue.Rate
	Next  int64
}

func encodeLimiter(l *limit.Limiter) []byte {
	return codec.Encode(&limiterRecord{Limit: l.Limit, Rate: l.Rate, Next: l.Next})
}

type lastVersionRecord struct {
	Version  uint32
	ForgetAt int64 // 0 while the document has versions
	Removed  *catalog.Position
}

type stageRecord struct {
	ID                queue.ID
	Namespace         string
	Parts             uint32
	Accepted, Dropped bool
	Expires           int64
	Order             uint64
	Key               [16]byte
}

func (g *stage) record() []byte {
	return codec.Encode(&stageRecord{
		ID: g.id, Namespace: g.namespace, Parts: g.parts, Accepted: g.accepted, Dropped: g.dropped,
		Expires: g.expires, Order: g.order, Key: g.key,
	})
}

type sessionRecord struct {
	ID                         queue.Fence
	Worker                     string
	Incarnation                uint64
	Queues, Labels, Namespaces []string
	Seq                        uint64
	Running, Prefetch          uint32
	Silent                     bool
	Opened                     int64
	Ending                     *endingRecord
	LockID                     string
	Timeout                    int64
}

type endingRecord struct {
	Order   uint64
	Begun   []queue.Fence // sorted
	Planned bool
}

func (s *session) record() []byte {
	record := sessionRecord{
		ID: s.id, Worker: s.worker, Incarnation: s.incarnation, Queues: s.queues, Labels: s.labels, Namespaces: s.Namespaces,
		Seq: s.seq, Running: s.running, Prefetch: s.prefetch, Silent: s.Silent, Opened: s.opened, LockID: s.lockID, Timeout: s.timeout,
	}
	if s.ending != nil {
		record.Ending = &endingRecord{Order: s.ending.order, Begun: sortedKeys(s.ending.begun, queue.Fence.Compare), Planned: s.ending.planned}
	}
	return codec.Encode(&record)
}

type scheduleRecord struct {
	Paused                         bool
	Next, Seen, Heard              int64
	LastRun                        queue.ID
	Fired, Skipped, Missed, Failed uint64
	Fault                          *queue.Error
	WantsNextTick                  bool
	NextTickRun                    queue.ID
	Buffered                       *bufferedTickRecord
}

type bufferedTickRecord struct {
	Tick  int64
	Run   queue.ID
	Meta  []byte
	After queue.ID
}

func (s *schedule) record() []byte {
	record := scheduleRecord{
		Paused: s.paused, Next: s.next, Seen: s.seen, Heard: s.heard, LastRun: s.last,
		Fired: s.fired, Skipped: s.skipped, Missed: s.missed, Failed: s.failed,
		Fault: s.fault, WantsNextTick: s.wants, NextTickRun: s.asked,
	}
	if b := s.buffered; b != nil {
		record.Buffered = &bufferedTickRecord{Tick: b.tick, Run: b.run, Meta: b.meta, After: b.after}
	}
	return codec.Encode(&record)
}
