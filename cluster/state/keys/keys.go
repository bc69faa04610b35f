// Package keys names the records of the state machine, and defines the Sink that stores them.
package keys

import (
	"encoding/binary"
	"fmt"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// Kinds of records. A key consists of the shard, the letter of its kind, and the rest.
const (
	KindMachine        = 'm' // time, version, counters
	KindLive           = 's' // unfinished task by id
	KindFinished       = 'f' // ended task by id
	KindInput          = 'i' // arguments by task id
	KindResult         = 'r' // result by task id
	KindAttempt        = 'a' // attempt by task id and number
	KindDocument       = 'd' // document by kind, namespace, name, version
	KindIdem           = 'k' // idempotency key by its hash
	KindThrottle       = 'x' // throttle by hash of namespace and key
	KindSession        = 'w' // open worker session by id
	KindQueue          = 'q' // fairness state of a queue
	KindFlow           = 'v' // fairness state of one key in a queue
	KindStage          = 'g' // stage of a large batch
	KindLimiter        = 'c' // limiter by namespace, name and kind
	KindBlob           = 'b' // blobs that an ended task references, by expiry and task id
	KindRun            = 'u' // unfinished run by id
	KindRevoked        = 'V' // tasks of a run that were revoked before they started, by run id
	KindEnded          = 'e' // ended run by id
	KindItems          = 'J' // ended run of a map or loop, by its id, until its workflow run ends
	KindItemsOf        = 'O' // the same after that end, by the ids of both runs
	KindGraph          = 'p' // part of a run's graph by run and number
	KindResume         = 'y' // state of a deferred task for its next attempt, by task id
	KindNode           = 'n' // ended join or map by run and node
	KindSchedule       = 't' // state of a schedule, by namespace and name
	KindHook           = 'h' // state of a webhook, by namespace and name
	KindOutbox         = 'o' // pending event of a webhook, by namespace, name and number
	KindHookLog        = 'l' // delivery of a webhook, by namespace, name and place
	KindRunQueue       = 'j' // run queue by namespace, workflow and backfill
	KindReopened       = 'R' // when a reopened run ended last, by run id
	KindPast           = 'P' // final node states of a past run, by namespace, workflow, time and run
	KindAsset          = 'A' // event count of an asset, by namespace and name
	KindAssetEvent     = 'E' // event of an asset, by namespace, name and place
	KindTaskCheckpoint = 'K' // task checkpoint by task id
	KindDecisionState  = 'z' // decision state of a workflow node, by task id
	KindIsolated       = 'I' // isolated part of a log entry, by log index
	KindFamily         = 'F' // number of tasks that descend from a task or run, by its id
	KindBlobSize       = 'B' // size of a blob, by referencing namespace and digest
	KindStateKey       = 'S' // key of the key-value state, by namespace, task name and key
	KindStateValue     = 'L' // its value, if it is large
	KindAlias          = 'C' // task id by a hash of the id that a client chose
	KindHistory        = 'H' // what tasks did in a past minute or hour
	KindCurrentHistory = 'M' // the same for the current minute and hour
	KindLostWorker     = 'W' // worker that was lost, by its id
	KindFailure        = 'X' // failed task by id, the task that ran it again, and its dismissal
	KindAudit          = 'N' // entry of the audit log, by its number
	KindAuditHead      = 'Q' // state of the audit log
	KindRecord         = 'Y' // record from which a function continues, by task id
	KindFailedRecord   = 'Z' // record of the last failed attempt, by task id
	KindSignal         = 'G' // value of a signal in an inbox, by task id and number
	KindHeldRun        = 'U' // ended run whose result a task can still ask for, by run id
)

// Prefix returns the common prefix of all keys of one kind.
func Prefix(shard uint16, kind byte) []byte {
	return append(binary.BigEndian.AppendUint16(nil, shard), kind)
}

// ByID returns the key of a record that belongs to a task or a run.
func ByID(shard uint16, kind byte, id queue.ID) []byte {
	k := make([]byte, 0, 19)
	k = binary.BigEndian.AppendUint16(k, shard)
	k = append(k, kind)
	return append(k, id[:]...)
}

// Live returns the key of an unfinished task.
func Live(shard uint16, id queue.ID) []byte { return ByID(shard, KindLive, id) }

// Finished returns the key of an ended task.
func Finished(shard uint16, id queue.ID) []byte { return ByID(shard, KindFinished, id) }

// Input returns the key of a task's arguments.
func Input(shard uint16, id queue.ID) []byte { return ByID(shard, KindInput, id) }

// Result returns the key of a task's result.
func Result(shard uint16, id queue.ID) []byte { return ByID(shard, KindResult, id) }

// Attempt returns the key of a task's nth attempt, or the prefix of all
// attempts if n is 0.
func Attempt(shard uint16, id queue.ID, n uint32) []byte {
	k := ByID(shard, KindAttempt, id)
	if n == 0 {
		return k
	}
	return binary.BigEndian.AppendUint32(k, n)
}

// OfTask returns every key that an ended task with this number of attempts
// can have. The expiry sweep deletes them. The id can also be that of an alias, or
// stand for a failure record.
func OfTask(shard uint16, id queue.ID, attempts uint32) [][]byte {
	if id.IsAlias() {
		return [][]byte{ByID(shard, KindAlias, id)}
	}
	if failed, ok := failureOf(id); ok {
		return [][]byte{Failure(shard, failed), Retried(shard, failed), Dismissed(shard, failed)}
	}
	keys := [][]byte{Finished(shard, id), Input(shard, id), Result(shard, id), ByID(shard, KindFailedRecord, id)}
	for n := uint32(1); n <= attempts; n++ {
		keys = append(keys, Attempt(shard, id, n))
	}
	return keys
}

// LiveRun returns the key of an unfinished run.
func LiveRun(shard uint16, id queue.ID) []byte { return ByID(shard, KindRun, id) }

// EndedRun returns the key of an ended run.
func EndedRun(shard uint16, id queue.ID) []byte { return ByID(shard, KindEnded, id) }

// ItemsOf returns the common prefix of the keys that name the runs of the maps and loops of an ended workflow run. Their ids follow.
func ItemsOf(shard uint16, id queue.ID) []byte { return ByID(shard, KindItemsOf, id) }

// Graph returns the key of one part of a run's graph.
func Graph(shard uint16, id queue.ID, part uint32) []byte {
	return binary.BigEndian.AppendUint32(ByID(shard, KindGraph, id), part)
}

// GraphPrefix returns the common prefix of the parts of a run's graph. The
// parts follow in order.
func GraphPrefix(shard uint16, id queue.ID) []byte { return ByID(shard, KindGraph, id) }

// Node returns the key of an ended join or map.
func Node(shard uint16, id queue.ID, node uint32) []byte {
	return binary.BigEndian.AppendUint32(ByID(shard, KindNode, id), node)
}

// Resume returns the key of the state that a deferred task has saved for its
// next attempt.
func Resume(shard uint16, id queue.ID) []byte { return ByID(shard, KindResume, id) }

// DecisionState returns the key of the decision state of a workflow node, by
// its task id. With a run's id it is the key of the note that users have
// attached to the run.
func DecisionState(shard uint16, id queue.ID) []byte { return ByID(shard, KindDecisionState, id) }

// TaskCheckpoint returns the key of a task checkpoint.
func TaskCheckpoint(shard uint16, id queue.ID) []byte { return ByID(shard, KindTaskCheckpoint, id) }

// Signal returns the key of a signal in the inbox of a task.
func Signal(shard uint16, id queue.ID, n uint64) []byte {
	return binary.BigEndian.AppendUint64(ByID(shard, KindSignal, id), n)
}

// OfRun returns the key prefixes of all records of an ended run and its
// tasks, for the expiry sweep. Task ids share the first 12 bytes of the run's
// id.
func OfRun(shard uint16, id queue.ID) (prefixes [][]byte) {
	for _, kind := range []byte{KindEnded, KindGraph, KindNode, KindItemsOf} {
		prefixes = append(prefixes, ByID(shard, kind, id))
	}
	for _, kind := range []byte{KindFinished, KindInput, KindResult, KindAttempt, KindDecisionState, KindFailure, KindFailedRecord} {
		prefixes = append(prefixes, ByID(shard, kind, id)[:3+12])
	}
	return prefixes
}

// ByNames builds a key from names. Each name is preceded by its length, so
// that different lists of names never give the same key.
func ByNames(shard uint16, kind byte, names ...string) []byte {
	k := Prefix(shard, kind)
	for _, n := range names {
		k = binary.BigEndian.AppendUint16(k, uint16(len(n)))
		k = append(k, n...)
	}
	return k
}

// Names splits a key from ByNames into n names and the rest.
func Names(key []byte, n int) (names []string, rest []byte, ok bool) {
	if len(key) < 3 {
		return nil, nil, false
	}
	rest = key[3:]
	for range n {
		if len(rest) < 2 {
			return nil, nil, false
		}
		size := int(binary.BigEndian.Uint16(rest))
		if len(rest) < 2+size {
			return nil, nil, false
		}
		names = append(names, string(rest[2:2+size]))
		rest = rest[2+size:]
	}
	return names, rest, true
}

// Document returns the key of a version of a document.
func Document(shard uint16, d *command.Document) []byte {
	return binary.BigEndian.AppendUint32(ByNames(shard, KindDocument, d.Kind, d.Namespace, d.Name), d.Version)
}

// LastVersion returns the key of a document's last version number. The next
// version must exceed it, even if all versions were deleted.
func LastVersion(shard uint16, k catalog.Key) []byte {
	return binary.BigEndian.AppendUint32(ByNames(shard, KindDocument, k.Kind, k.Namespace, k.Name), 0)
}

// Session returns the key of a worker session.
func Session(shard uint16, id queue.Fence) []byte {
	k := binary.BigEndian.AppendUint64(Prefix(shard, KindSession), id.Index)
	return binary.BigEndian.AppendUint32(k, id.Ord)
}

// Queue returns the key of a queue's record.
func Queue(shard uint16, namespace, queue string) []byte {
	return ByNames(shard, KindQueue, namespace, queue)
}

// Flow returns the key of a fairness key.
func Flow(shard uint16, f *match.Flow) []byte {
	return ByNames(shard, KindFlow, f.ReadyQueue.Namespace.Name, f.ReadyQueue.Name, f.Key)
}

// Schedule returns the key of a schedule's state.
func Schedule(shard uint16, n workflow.ScheduleName) []byte {
	return ByNames(shard, KindSchedule, n.Namespace, n.Name)
}

// Limiter returns the key of a limiter.
func Limiter(shard uint16, n limit.Name) []byte {
	return append(ByNames(shard, KindLimiter, n.Namespace, n.Name), byte(n.Kind))
}

// Failure returns the key of a failure's record.
func Failure(shard uint16, id queue.ID) []byte { return ByID(shard, KindFailure, id) }

// Retried returns the key of the record with the id of the task that ran a failed one
// again. It follows that of the failure.
func Retried(shard uint16, id queue.ID) []byte { return append(Failure(shard, id), 1) }

// Dismissed returns the key of the empty record that marks a failure as dismissed. It follows that of the retry.
func Dismissed(shard uint16, id queue.ID) []byte { return append(Failure(shard, id), 2) }

// failureVersion is the UUID version of the ids that stand for failure records in lists of
// expiring tasks.
const failureVersion = 9

// FailureMark returns the id that stands for the failure record of a task.
func FailureMark(id queue.ID) queue.ID {
	id[6] = id[6]&0x0f | failureVersion<<4
	return id
}

// failureOf undoes FailureMark. It returns false for other ids.
func failureOf(mark queue.ID) (queue.ID, bool) {
	if mark[6]>>4 != failureVersion {
		return mark, false
	}
	mark[6] = mark[6]&0x0f | 7<<4
	return mark, true
}

// Sink stores the machine's records. The goroutine that applies the log calls
// it in log order. Its records reach the disk together with the applied index,
// or not at all. Callers must not change keys and values afterwards.
type Sink interface {
	Put(key, value []byte)
	Delete(key []byte)
	// Expire allows the sink to delete every key in OfTask(shard, id,
	// attempts) once the machine's time has reached at. Readers ignore the keys
	// from then on.
	Expire(shard uint16, at int64, id queue.ID, attempts uint32)
	// ExpireRun does the same for a run: every key that starts with one of
	// OfRun(shard, id) may be deleted.
	ExpireRun(shard uint16, at int64, id queue.ID, tasks uint32)
}

// CheckRecord returns an error if a record exceeds the limits of a sink. The store accepts
// larger values, so that none can stop a server. The sinks of tests refuse them.
func CheckRecord(key, value []byte) error {
	switch {
	case len(key) < 3 || len(key) > queue.MaxKey:
		return fmt.Errorf("a key of %d bytes", len(key))
	case len(value) > queue.MaxRecord:
		return fmt.Errorf("a value of %d bytes under kind %q", len(value), key[2])
	}
	return nil
}
