package state

import (
	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// taskRecord is the stored form of a task: what readers see, and for an unfinished
// task also what Apply needs.
type taskRecord struct {
	queue.View
	// Only for unfinished tasks:
	seq          uint64
	retries      uint32
	flags        taskFlags
	where        match.Where
	by, from     limit.Kind
	due          int64
	timer        bool
	session      queue.Fence
	blobs        []string
	stage        queue.ID
	deferral     *deferral
	decision     *pendingDecision
	continuation *continuation
	since        int64 // time of the first call that this one replaces, by its debounce key
	size         uint32
	long         bool // only if assigned, see match.Item
	// Only for ended tasks: a result of up to inlineResult bytes.
	result []byte
}

const recordFormat = 1

const (
	recDead = 1 << iota
	recKeys
	recReplay
	recAssigned
	recError
	recMachine
	recResult
	recRan
	recRun
	recDefer
	recNamed
	recDecision
	recSized
	recLong
	recClient
	recFunction
)

func (r *taskRecord) flagsOf(live bool) uint64 {
	return flagIf(recDead, r.Dead) |
		flagIf(recKeys, r.FairnessKey != "" || r.UniqueKey != "" || r.ConcurrencyKey != "") |
		flagIf(recReplay, !r.ReplayOf.IsZero() || !r.ReplayedAs.IsZero()) |
		flagIf(recAssigned, !r.Fence.IsZero()) |
		flagIf(recError, r.Error != nil) |
		flagIf(recMachine, live) |
		flagIf(recResult, len(r.result) > 0) |
		flagIf(recRun, !r.Run.IsZero()) |
		flagIf(recDefer, r.Resumes > 0) |
		flagIf(recNamed, r.Shadow != "" || r.DebounceKey != "") |
		flagIf(recDecision, r.decision != nil) |
		flagIf(recFunction, r.continuation != nil) |
		flagIf(recSized, r.size > 0) |
		flagIf(recLong, r.long) |
		flagIf(recClient, r.Client != nil) |
		flagIf(recRan, r.StartedAt != 0 || r.FinishedAt != 0 || r.Worker != "")
}

func flagIf(flag uint64, set bool) uint64 {
	if set {
		return flag
	}
	return 0
}

func (r *taskRecord) append(dst []byte, live bool) []byte {
	flags := r.flagsOf(live)
	w := command.NewWriter(dst)
	w.Byte(recordFormat)
	w.Uint(flags)
	w.ID(r.ID)
	w.Byte(byte(r.State))
	command.WriteSpec(w, &r.Spec)
	w.Uint(uint64(r.Attempt))
	w.Uint(uint64(r.Delivery))
	w.Int(r.CreatedAt)
	w.Int(r.ReadyAt)
	w.Int(r.ExpiresAt)
	if flags&recRan != 0 {
		w.Int(r.StartedAt)
		w.Int(r.FinishedAt)
		w.Int(r.RemovedAt)
		w.String(r.Worker)
		w.Int(r.Usage.WallNanos)
		w.Int(r.Usage.CPUNanos)
		w.Int(r.Usage.MemoryBytes)
		w.Int(r.LogLen)
		w.String(r.ResultBlob)
	}
	if flags&recKeys != 0 {
		w.String(r.FairnessKey)
		w.String(r.UniqueKey)
		w.String(r.ConcurrencyKey)
		w.Uint(uint64(r.ConcurrencyLimit))
	}
	if flags&recReplay != 0 {
		w.ID(r.ReplayOf)
		w.ID(r.ReplayedAs)
	}
	if flags&recAssigned != 0 {
		w.Fence(r.Fence)
	}
	if flags&recError != 0 {
		command.WriteError(w, r.Error)
	}
	if flags&recRun != 0 {
		w.ID(r.Cause)
	}
	if flags&recDefer != 0 {
		r.appendDeferral(w)
	}
	if flags&recNamed != 0 {
		w.String(r.Shadow)
		w.String(r.DebounceKey)
		w.Int(r.since)
	}
	if flags&recDecision != 0 {
		r.appendDecision(w)
	}
	if flags&recFunction != 0 {
		r.continuation.write(w)
	}
	if live {
		r.appendMachine(w)
	}
	if flags&recSized != 0 {
		w.Uint(uint64(r.size))
	}
	if flags&recClient != 0 {
		command.WriteClientID(w, r.Client)
	}
	if flags&recResult != 0 {
		w.Bytes(r.result)
	}
	return w.Done()
}

func (r *taskRecord) appendDeferral(w *command.Writer) {
	w.Uint(uint64(r.Resumes))
	w.Bool(r.deferral != nil)
	if d := r.deferral; d != nil {
		w.IDs(d.wait)
		w.Bool(d.replace)
		w.Bool(d.decide)
		w.Int(d.until)
	}
}

func (r *taskRecord) readDeferral(rd *command.Reader) {
	r.Resumes = rd.Uint32()
	if rd.Bool() {
		r.deferral = &deferral{wait: rd.IDs(), replace: rd.Bool(), decide: rd.Bool(), until: rd.Int()}
	}
}

func (r *taskRecord) appendMachine(w *command.Writer) {
	w.Uint(r.seq)
	w.Uint(uint64(r.retries))
	w.Byte(byte(r.flags))
	w.Byte(byte(r.where))
	w.Byte(byte(r.by))
	w.Byte(byte(r.from))
	w.Bool(r.timer)
	w.Int(r.due)
	w.Fence(r.session)
	w.Strings(r.blobs)
	w.ID(r.stage)
}

func decodeRecord(b []byte) (*taskRecord, error) {
	rd := command.NewReader(b)
	if rd.Byte() != recordFormat {
		rd.Fail()
	}
	flags := rd.Uint()
	r := &taskRecord{}
	r.Dead, r.long = flags&recDead != 0, flags&recLong != 0
	r.ID, r.State = rd.ID(), queue.State(rd.Byte())
	command.ReadSpec(rd, &r.Spec)
	r.Attempt, r.Delivery = rd.Uint32(), rd.Uint32()
	r.CreatedAt, r.ReadyAt, r.ExpiresAt = rd.Int(), rd.Int(), rd.Int()
	if flags&recRan != 0 {
		r.StartedAt, r.FinishedAt, r.RemovedAt, r.Worker = rd.Int(), rd.Int(), rd.Int(), rd.String()
		r.Usage = queue.Usage{WallNanos: rd.Int(), CPUNanos: rd.Int(), MemoryBytes: rd.Int()}
		r.LogLen, r.ResultBlob = rd.Int(), rd.String()
	}
	if flags&recKeys != 0 {
		r.FairnessKey, r.UniqueKey, r.ConcurrencyKey, r.ConcurrencyLimit = rd.String(), rd.String(), rd.String(), rd.Uint32()
	}
	if flags&recReplay != 0 {
		r.ReplayOf, r.ReplayedAs = rd.ID(), rd.ID()
	}
	if flags&recAssigned != 0 {
		r.Fence = rd.Fence()
	}
	if flags&recError != 0 {
		r.Error = command.ReadError(rd)
	}
	if flags&recRun != 0 {
		r.Run, r.Cause = r.ID.Run(), rd.ID()
	}
	if flags&recDefer != 0 {
		r.readDeferral(rd)
	}
	if flags&recNamed != 0 {
		r.Shadow, r.DebounceKey, r.since = rd.String(), rd.String(), rd.Int()
	}
	if flags&recDecision != 0 {
		r.readDecision(rd)
	}
	if flags&recFunction != 0 {
		r.continuation = readContinuation(rd)
	}
	if flags&recMachine != 0 {
		r.readMachine(rd)
	}
	if flags&recSized != 0 {
		r.size = rd.Uint32()
	}
	if flags&recClient != 0 {
		r.Client = command.ReadClientID(rd)
	}
	if flags&recResult != 0 {
		r.result = rd.Bytes()
	}
	return r, rd.Err("task record")
}

func (r *taskRecord) readMachine(rd *command.Reader) {
	r.seq, r.retries = rd.Uint(), rd.Uint32()
	r.flags, r.where = taskFlags(rd.Byte()), match.Where(rd.Byte())
	r.by, r.from = limit.Kind(rd.Byte()), limit.Kind(rd.Byte())
	r.timer, r.due = rd.Bool(), rd.Int()
	r.session, r.blobs, r.stage = rd.Fence(), rd.Strings(), rd.ID()
}

// DecodeTask decodes a stored task, ended or not. The result is nil if it is
// stored under a key of its own; otherwise it aliases b.
func DecodeTask(b []byte) (queue.View, []byte, error) {
	r, err := decodeRecord(b)
	if err != nil {
		return queue.View{}, nil, err
	}
	return r.View, r.result, nil
}

// view returns the task as readers see it.
func (t *task) view() queue.View {
	v := queue.View{
		ID: t.id, Spec: t.spec.Spec, State: t.state, Dead: t.flags&flagDead != 0,
		Attempt: t.attempts(), Delivery: uint32(t.delivery),
		CreatedAt: t.created, ReadyAt: t.ready, ExpiresAt: t.expires, Retries: t.retries,
	}
	if t.flags&flagRun != 0 {
		v.Run = t.id.Run()
	}
	if x := t.extra; x != nil {
		v.FairnessKey, v.UniqueKey = x.fairness, x.unique
		v.ConcurrencyKey, v.ConcurrencyLimit = x.key, x.keyLimit
		v.ReplayOf, v.ReplayedAs = x.replayOf, x.replayedAs
		v.Error, v.Worker, v.StartedAt = x.lastError, x.worker, x.started
		v.FinishedAt, v.RemovedAt, v.Usage = x.finished, x.removedAt, x.usage
		v.Resumes = x.resumes
		if a := x.decision; a != nil {
			v.Decisions, v.Signal = a.decisions, a.signal
			if v.ResultPending = a.ran != nil; v.ResultPending {
				v.ResultBlob = a.ran.Blob
			}
		}
		v.Shadow, v.DebounceKey, v.Client = x.shadow, x.debounce, x.client
	}
	if t.assignment != nil {
		v.Fence, v.Worker = t.assignment.fence, t.assignment.session.worker
	}
	return v
}

// attemptRecord encodes an attempt for a task's history.
func attemptRecord(a *queue.Attempt) []byte {
	w := command.NewWriter(make([]byte, 0, 64+len(a.LogTail)))
	w.Uint(uint64(a.Number))
	w.String(a.Worker)
	w.Int(a.StartedAt)
	w.Int(a.FinishedAt)
	command.WriteOptionalError(w, a.Error)
	w.Int(a.Usage.WallNanos)
	w.Int(a.Usage.CPUNanos)
	w.Int(a.Usage.MemoryBytes)
	w.Int(a.LogLen)
	w.Bytes(a.LogTail)
	w.String(a.LogBlob)
	w.Bytes(a.Progress)
	return w.Done()
}

// DecodeAttempt decodes a stored attempt. Its log aliases b.
func DecodeAttempt(b []byte) (queue.Attempt, error) {
	r := command.NewReader(b)
	a := queue.Attempt{Number: r.Uint32(), Worker: r.String(), StartedAt: r.Int(), FinishedAt: r.Int()}
	a.Error = command.ReadOptionalError(r)
	a.Usage = queue.Usage{WallNanos: r.Int(), CPUNanos: r.Int(), MemoryBytes: r.Int()}
	a.LogLen, a.LogTail, a.LogBlob = r.Int(), r.Bytes(), r.String()
	a.Progress = r.Bytes()
	return a, r.Err("attempt record")
}

// HasError reports whether a stored task has an error, without decoding it.
func HasError(b []byte) bool {
	r := command.NewReader(b)
	r.Byte()
	return r.Uint()&recError != 0
}
