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

// Kinds of records. A key consists of the character of its kind and the rest.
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
	KindStagedDocument = 'D' // workflow or schedule of a large upload, by its stage and number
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
	KindFailedCall     = 'T' // failed durable function that a person can resume, by the id of its call
	KindExpiring       = '+' // bytes of finished tasks and runs, by their expiry and namespace
	KindRefund         = '-' // deleted task or run whose bytes no longer count, by a number
)

// Prefix returns the common prefix of all keys of one kind.
func Prefix(kind byte) []byte { return []byte{kind} }

// ByID returns the key of a record that belongs to a task or a run.
func ByID(kind byte, id queue.ID) []byte {
	k := make([]byte, 0, 1+len(id))
	k = append(k, kind)
	return append(k, id[:]...)
}

// Live returns the key of an unfinished task.
func Live(id queue.ID) []byte { return ByID(KindLive, id) }

// Finished returns the key of an ended task.
func Finished(id queue.ID) []byte { return ByID(KindFinished, id) }

// Input returns the key of a task's arguments.
func Input(id queue.ID) []byte { return ByID(KindInput, id) }

// Result returns the key of a task's result.
func Result(id queue.ID) []byte { return ByID(KindResult, id) }

// Attempt returns the key of a task's nth attempt, or the prefix of all
// attempts if n is 0.
func Attempt(id queue.ID, n uint32) []byte {
	k := ByID(KindAttempt, id)
	if n == 0 {
		return k
	}
	return binary.BigEndian.AppendUint32(k, n)
}

// OfTask returns every key that an ended task with this number of attempts
// can have. The expiry sweep deletes them. The id can also be that of an alias, or
// stand for a failure record.
func OfTask(id queue.ID, attempts uint32) [][]byte {
	if id.IsAlias() {
		return [][]byte{ByID(KindAlias, id)}
	}
	if failed, ok := failureOf(id); ok {
		return [][]byte{Failure(failed), Retried(failed), Dismissed(failed)}
	}
	keys := [][]byte{Finished(id), Input(id), Result(id), ByID(KindFailedRecord, id)}
	for n := uint32(1); n <= attempts; n++ {
		keys = append(keys, Attempt(id, n))
	}
	return keys
}

// LiveRun returns the key of an unfinished run.
func LiveRun(id queue.ID) []byte { return ByID(KindRun, id) }

// EndedRun returns the key of an ended run.
func EndedRun(id queue.ID) []byte { return ByID(KindEnded, id) }

// ItemsOf returns the common prefix of the keys that name the runs of the maps and loops of an ended workflow run. Their ids follow.
func ItemsOf(id queue.ID) []byte { return ByID(KindItemsOf, id) }

// Graph returns the key of one part of a run's graph.
func Graph(id queue.ID, part uint32) []byte {
	return binary.BigEndian.AppendUint32(ByID(KindGraph, id), part)
}

// GraphPrefix returns the common prefix of the parts of a run's graph. The
// parts follow in order.
func GraphPrefix(id queue.ID) []byte { return ByID(KindGraph, id) }

// Node returns the key of an ended join or map.
func Node(id queue.ID, node uint32) []byte {
	return binary.BigEndian.AppendUint32(ByID(KindNode, id), node)
}

// Resume returns the key of the state that a deferred task has saved for its
// next attempt.
func Resume(id queue.ID) []byte { return ByID(KindResume, id) }

// DecisionState returns the key of the decision state of a workflow node, by
// its task id. With a run's id it is the key of the note that users have
// attached to the run.
func DecisionState(id queue.ID) []byte { return ByID(KindDecisionState, id) }

// TaskCheckpoint returns the key of a task checkpoint.
func TaskCheckpoint(id queue.ID) []byte { return ByID(KindTaskCheckpoint, id) }

// Signal returns the key of a signal in the inbox of a task.
func Signal(id queue.ID, n uint64) []byte {
	return binary.BigEndian.AppendUint64(ByID(KindSignal, id), n)
}

// OfRun returns the key prefixes of all records of an ended run and its
// tasks, for the expiry sweep. Task ids share the first 12 bytes of the run's
// id.
func OfRun(id queue.ID) (prefixes [][]byte) {
	for _, kind := range []byte{KindEnded, KindGraph, KindNode, KindItemsOf} {
		prefixes = append(prefixes, ByID(kind, id))
	}
	for _, kind := range []byte{KindFinished, KindInput, KindResult, KindAttempt, KindDecisionState, KindFailure, KindFailedRecord} {
		prefixes = append(prefixes, ByID(kind, id)[:1+12])
	}
	return prefixes
}

// ByNames builds a key from names. Each name is preceded by its length, so
// that different lists of names never give the same key.
func ByNames(kind byte, names ...string) []byte {
	k := Prefix(kind)
	for _, n := range names {
		k = binary.BigEndian.AppendUint16(k, uint16(len(n)))
		k = append(k, n...)
	}
	return k
}

// Names splits a key from ByNames into n names and the rest.
func Names(key []byte, n int) (names []string, rest []byte, ok bool) {
	if len(key) == 0 {
		return nil, nil, false
	}
	rest = key[1:]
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
func Document(d *command.Document) []byte {
	return binary.BigEndian.AppendUint32(ByNames(KindDocument, d.Kind, d.Namespace, d.Name), d.Version)
}

// StagedDocument returns the key of the nth document of a stage.
func StagedDocument(stage queue.ID, n int) []byte {
	return binary.BigEndian.AppendUint32(ByID(KindStagedDocument, stage), uint32(n))
}

// LastVersion returns the key of a document's last version number. The next
// version must exceed it, even if all versions were deleted.
func LastVersion(k catalog.Key) []byte {
	return binary.BigEndian.AppendUint32(ByNames(KindDocument, k.Kind, k.Namespace, k.Name), 0)
}

// Session returns the key of a worker session.
func Session(id queue.Fence) []byte {
	k := binary.BigEndian.AppendUint64(Prefix(KindSession), id.Index)
	return binary.BigEndian.AppendUint32(k, id.Ord)
}

// Queue returns the key of a queue's record.
func Queue(namespace, queue string) []byte {
	return ByNames(KindQueue, namespace, queue)
}

// Flow returns the key of a fairness key.
func Flow(f *match.Flow) []byte {
	return ByNames(KindFlow, f.ReadyQueue.Namespace.Name, f.ReadyQueue.Name, f.Key)
}

// Schedule returns the key of a schedule's state.
func Schedule(n workflow.ScheduleName) []byte {
	return ByNames(KindSchedule, n.Namespace, n.Name)
}

// Limiter returns the key of a limiter.
func Limiter(n limit.Name) []byte {
	return append(ByNames(KindLimiter, n.Namespace, n.Name), byte(n.Kind))
}

// Failure returns the key of a failure's record.
func Failure(id queue.ID) []byte { return ByID(KindFailure, id) }

// Retried returns the key of the record with the id of the task that ran a failed one
// again. It follows that of the failure.
func Retried(id queue.ID) []byte { return append(Failure(id), 1) }

// Dismissed returns the key of the empty record that marks a failure as dismissed. It follows that of the retry.
func Dismissed(id queue.ID) []byte { return append(Failure(id), 2) }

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
	// Expire allows the sink to delete every key in OfTask(id,
	// attempts) once the machine's time has reached at. Readers ignore the keys
	// from then on.
	Expire(at int64, id queue.ID, attempts uint32)
	// ExpireRun does the same for a run: every key that starts with one of
	// OfRun(id) may be deleted.
	ExpireRun(at int64, id queue.ID, tasks uint32)
}

// CheckRecord returns an error if a record exceeds the limits of a sink. The store accepts
// larger values, so that none can stop a server. The sinks of tests refuse them.
func CheckRecord(key, value []byte) error {
	switch {
	case len(key) == 0 || len(key) > queue.MaxKey:
		return fmt.Errorf("a key of %d bytes", len(key))
	case len(value) > queue.MaxRecord:
		return fmt.Errorf("a value of %d bytes under kind %q", len(value), key[0])
	}
	return nil
}
