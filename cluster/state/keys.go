package state

import (
	"encoding/binary"
	"slices"

	"github.com/windrow-dev/windrow/cluster/catalog"
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
	"github.com/windrow-dev/windrow/workflow"
)

// A key in the store consists of the shard, a letter for the kind of record,
// and the rest. Load reads the kinds in liveKinds; other records are only read
// on demand.
const (
	kindMachine        = 'm' // time, version, counters
	kindLive           = 's' // unfinished task by id
	kindFinished       = 'f' // ended task by id
	kindInput          = 'i' // arguments by task id
	kindResult         = 'r' // result by task id
	kindAttempt        = 'a' // attempt by task id and number
	kindDocument       = 'd' // document by kind, namespace, name, version
	kindIdem           = 'k' // idempotency key by its hash
	kindThrottle       = 'x' // throttle by hash of namespace and key
	kindSession        = 'w' // open worker session by id
	kindQueue          = 'q' // fairness state of a queue
	kindFlow           = 'v' // fairness state of one key in a queue
	kindStage          = 'g' // stage of a large batch
	kindLimiter        = 'c' // limiter by namespace, name and kind
	kindBlob           = 'b' // blobs that an ended task references, by expiry and task id
	kindRun            = 'u' // unfinished run by id
	kindRevoked        = 'V' // tasks of a run that were revoked before they started, by run id
	kindEnded          = 'e' // ended run by id
	kindGraph          = 'p' // part of a run's graph by run and number
	kindResume         = 'y' // state of a deferred task for its next attempt, by task id
	kindNode           = 'n' // ended join or map by run and node
	kindSchedule       = 't' // state of a schedule, by namespace and name
	kindHook           = 'h' // state of a webhook, by namespace and name
	kindOutbox         = 'o' // pending event of a webhook, by namespace, name and number
	kindHookLog        = 'l' // delivery of a webhook, by namespace, name and place
	kindRunQueue       = 'j' // run queue by namespace, workflow and backfill
	kindReopened       = 'R' // when a reopened run ended last, by run id
	kindPast           = 'P' // final node states of a past run, by namespace, workflow, time and run
	kindAsset          = 'A' // event count of an asset, by namespace and name
	kindAssetEvent     = 'E' // event of an asset, by namespace, name and place
	kindTaskCheckpoint = 'K' // task checkpoint by task id
	kindDecisionState  = 'z' // decision state of a workflow node, by task id
	kindIsolated       = 'I' // isolated part of a log entry, by log index
	kindFamily         = 'F' // number of tasks that descend from a task or run, by its id
	kindBlobSize       = 'B' // size of a blob, by referencing namespace and digest
	kindStateKey       = 'S' // key of the key-value state, by namespace, task name and key
	kindStateValue     = 'L' // its value, if it is large
	kindAlias          = 'C' // task id by a hash of the id that a client chose
	kindHistory        = 'H' // what tasks did in a past minute or hour
	kindCurrentHistory = 'M' // the same for the current minute and hour
	kindLostWorker     = 'W' // worker that was lost, by its id
	kindFailure        = 'X' // failed task by id, and the task that ran it again
	KindAudit          = 'N' // entry of the audit log, by its number
	kindAuditHead      = 'Q' // state of the audit log
)

// liveKinds lists the kinds of records that Load reads, in this order.
const liveKinds = "mIdcgwqvjuFVPskbthxRABSMWQ"

// Prefix returns the common prefix of all keys of one kind.
func Prefix(shard uint16, kind byte) []byte {
	return append(binary.BigEndian.AppendUint16(nil, shard), kind)
}

// LoadPrefixes returns the key prefixes that Load reads, in order.
func LoadPrefixes(shard uint16) [][]byte {
	var p [][]byte
	for _, k := range []byte(liveKinds) {
		p = append(p, Prefix(shard, k))
	}
	return p
}

func idKey(shard uint16, kind byte, id queue.ID) []byte {
	k := make([]byte, 0, 19)
	k = binary.BigEndian.AppendUint16(k, shard)
	k = append(k, kind)
	return append(k, id[:]...)
}

// LiveKey returns the key of an unfinished task.
func LiveKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindLive, id) }

// FinishedKey returns the key of an ended task.
func FinishedKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindFinished, id) }

// InputKey returns the key of a task's arguments.
func InputKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindInput, id) }

// ResultKey returns the key of a task's result.
func ResultKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindResult, id) }

// AttemptKey returns the key of a task's nth attempt, or the prefix of all
// attempts if n is 0.
func AttemptKey(shard uint16, id queue.ID, n uint32) []byte {
	k := idKey(shard, kindAttempt, id)
	if n == 0 {
		return k
	}
	return binary.BigEndian.AppendUint32(k, n)
}

// TaskKeys returns every key that an ended task with this number of attempts
// can have. The expiry sweep deletes them. The id can also be that of an alias, or
// stand for a failure record.
func TaskKeys(shard uint16, id queue.ID, attempts uint32) [][]byte {
	if id.IsAlias() {
		return [][]byte{idKey(shard, kindAlias, id)}
	}
	if failed, ok := failureOf(id); ok {
		return [][]byte{FailureKey(shard, failed), RetriedKey(shard, failed)}
	}
	keys := [][]byte{FinishedKey(shard, id), InputKey(shard, id), ResultKey(shard, id)}
	for n := uint32(1); n <= attempts; n++ {
		keys = append(keys, AttemptKey(shard, id, n))
	}
	return keys
}

// LiveRunKey returns the key of an unfinished run.
func LiveRunKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindRun, id) }

// EndedRunKey returns the key of an ended run.
func EndedRunKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindEnded, id) }

// GraphKey returns the key of one part of a run's graph.
func GraphKey(shard uint16, id queue.ID, part uint32) []byte {
	return binary.BigEndian.AppendUint32(idKey(shard, kindGraph, id), part)
}

// GraphPrefix returns the common prefix of the parts of a run's graph. The
// parts follow in order.
func GraphPrefix(shard uint16, id queue.ID) []byte { return idKey(shard, kindGraph, id) }

// NodeKey returns the key of an ended join or map.
func NodeKey(shard uint16, id queue.ID, node uint32) []byte {
	return binary.BigEndian.AppendUint32(idKey(shard, kindNode, id), node)
}

// ResumeKey returns the key of the state that a deferred task has saved for its
// next attempt.
func ResumeKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindResume, id) }

// DecisionStateKey returns the key of the decision state of a workflow node, by
// its task id. With a run's id it is the key of the note that users have
// attached to the run.
func DecisionStateKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindDecisionState, id) }

// TaskCheckpointKey returns the key of a task checkpoint.
func TaskCheckpointKey(shard uint16, id queue.ID) []byte { return idKey(shard, kindTaskCheckpoint, id) }

// RunKeys returns the key prefixes of all records of an ended run and its
// tasks, for the expiry sweep. Task ids share the first 12 bytes of the run's
// id.
func RunKeys(shard uint16, id queue.ID) (prefixes [][]byte) {
	for _, kind := range []byte{kindEnded, kindGraph, kindNode} {
		prefixes = append(prefixes, idKey(shard, kind, id))
	}
	for _, kind := range []byte{kindFinished, kindInput, kindResult, kindAttempt, kindDecisionState, kindFailure} {
		prefixes = append(prefixes, idKey(shard, kind, id)[:3+12])
	}
	return prefixes
}

// namedKey builds a key from names. Each name is preceded by its length, so
// that different lists of names never give the same key.
func namedKey(shard uint16, kind byte, names ...string) []byte {
	k := Prefix(shard, kind)
	for _, n := range names {
		k = binary.BigEndian.AppendUint16(k, uint16(len(n)))
		k = append(k, n...)
	}
	return k
}

// namesOf splits a key from namedKey into n names and the rest.
func namesOf(key []byte, n int) (names []string, rest []byte, ok bool) {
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

func documentKey(shard uint16, d *command.Document) []byte {
	return binary.BigEndian.AppendUint32(namedKey(shard, kindDocument, d.Kind, d.Namespace, d.Name), d.Version)
}

// lastVersionKey returns the key of a document's last version number. The next
// version must exceed it, even if all versions were deleted.
func lastVersionKey(shard uint16, k catalog.Key) []byte {
	return binary.BigEndian.AppendUint32(namedKey(shard, kindDocument, k.Kind, k.Namespace, k.Name), 0)
}

func sessionKey(shard uint16, id queue.Fence) []byte {
	k := binary.BigEndian.AppendUint64(Prefix(shard, kindSession), id.Index)
	return binary.BigEndian.AppendUint32(k, id.Ord)
}

func queueKey(shard uint16, namespace, queue string) []byte {
	return namedKey(shard, kindQueue, namespace, queue)
}

func flowKey(shard uint16, f *match.Flow) []byte {
	return namedKey(shard, kindFlow, f.ReadyQueue.Namespace.Name, f.ReadyQueue.Name, f.Key)
}

func scheduleKey(shard uint16, n workflow.ScheduleName) []byte {
	return namedKey(shard, kindSchedule, n.Namespace, n.Name)
}

func limiterKey(shard uint16, n limit.Name) []byte {
	return append(namedKey(shard, kindLimiter, n.Namespace, n.Name), byte(n.Kind))
}

func hookKey(shard uint16, namespace, name string) []byte {
	return namedKey(shard, kindHook, namespace, name)
}

// OutboxKey returns the key of a pending event of a webhook.
func OutboxKey(shard uint16, namespace, name string, seq uint64) []byte {
	return binary.BigEndian.AppendUint64(namedKey(shard, kindOutbox, namespace, name), seq)
}

// HookLogKeys returns the keys of the deliveries that are stored for a webhook.
func HookLogKeys(shard uint16, namespace, name string) (keys [][]byte) {
	for n := range uint64(hookLog) {
		keys = append(keys, hookLogKey(shard, namespace, name, n))
	}
	return keys
}

// StateKey returns the key of the record of a key in the key-value state. task is empty
// for a key that the tasks of the namespace share. With an empty key it returns the common
// prefix of all keys.
func StateKey(shard uint16, namespace, task, key string) []byte {
	return append(namedKey(shard, kindStateKey, namespace, task), key...)
}

// StatePrefix returns the common prefix of all keys of a namespace's key-value state.
func StatePrefix(shard uint16, namespace string) []byte {
	return namedKey(shard, kindStateKey, namespace)
}

// LargeStateKey returns the key of a value's own record.
func LargeStateKey(stored []byte) []byte {
	k := slices.Clone(stored)
	k[2] = kindStateValue
	return k
}

func hookLogKey(shard uint16, namespace, name string, n uint64) []byte {
	return append(namedKey(shard, kindHookLog, namespace, name), byte(n))
}
