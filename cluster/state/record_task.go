package state

import (
	"fmt"
	"unique"

	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/limit"
	"github.com/windrow-dev/windrow/queue/match"
)

// taskRecord is the stored form of a task: what readers see, and for an unfinished
// task also what Apply needs.
type taskRecord struct {
	HasError bool // the first field, so that a search finds it without decoding
	queue.View
	Result    []byte          // of an ended task, if it has at most inlineResult bytes
	Live      *liveTaskRecord // nil for an ended task
	Artifacts queue.Artifacts // of an ended task
}

type liveTaskRecord struct {
	Seq          uint64
	Retries      uint32
	Size         uint32
	Flags        taskFlags
	Where        match.Where
	By, From     limit.Kind
	Timer        bool
	Due          int64
	Session      queue.Fence
	Long         bool // only if assigned, see match.Item
	Blobs        []string
	CallBlobs    uint32
	Stage        queue.ID
	Since        int64 // time of the first call that this one replaces, by its debounce key
	Deferral     *deferralRecord
	Decision     *decisionRecord
	Continuation *continuationRecord
	TakesOver    bool
	Cancellation *cancellationRecord
	Sizes        recordSizes
}

// encode leaves out values that have no meaning without their key. A restart does not
// restore them, so the records of two servers would differ.
func (r *taskRecord) encode() []byte {
	r.HasError = r.Error != nil
	if r.ConcurrencyKey == "" {
		r.ConcurrencyLimit = 0
	}
	if r.DebounceKey == "" && r.Live != nil {
		r.Live.Since = 0
	}
	return codec.Append(make([]byte, 0, 192+len(r.Result)), r)
}

// FinishDecoding shows a pending decision to readers.
func (r *taskRecord) FinishDecoding() error {
	if r.Live == nil || r.Live.Decision == nil {
		return nil
	}
	d := r.Live.Decision
	if d.Suspended && r.Live.Deferral == nil {
		return fmt.Errorf("task %s is suspended, but not deferred", r.ID)
	}
	r.Decisions, r.Signal, r.ResultPending = d.Decisions, d.Signal, d.Ran != nil
	return nil
}

// needsExtra reports whether an unfinished task has one of the rare fields.
func (r *taskRecord) needsExtra() bool {
	hasKeys := r.FairnessKey != "" || r.UniqueKey != "" || r.ConcurrencyKey != "" || r.DebounceKey != ""
	hasNames := r.Shadow != "" || r.Client != nil
	hasLinks := len(r.Live.Blobs) > 0 || !r.Live.Stage.IsZero() || !r.RetryOf.IsZero() || !r.RetriedAs.IsZero()
	hasRun := r.Error != nil || r.Worker != "" || r.Resumes > 0 || !r.BegunBy.IsZero() || r.Repeats != nil || r.History != nil
	return hasKeys || hasNames || hasLinks || hasRun || r.Live.Decision != nil || r.Live.Sizes != recordSizes{}
}

// viewOf returns the view of a record with the given encoding. The stored charge lacks the size of the record itself,
// which would otherwise have to be encoded twice.
func (r *taskRecord) viewOf(encoded []byte) queue.View {
	v := r.View
	if v.Charge.Until != 0 {
		v.Charge.Bytes += int64(len(encoded))
	}
	return v
}

// DecodeTask decodes a stored task, ended or not. The result is nil if it is
// stored under a key of its own; otherwise it aliases b.
func DecodeTask(b []byte) (queue.View, []byte, error) {
	r, err := codec.Decode[taskRecord](b)
	return r.viewOf(b), r.Result, err
}

// DecodeDetail works like DecodeTask, and also returns the artifacts.
func DecodeDetail(b []byte) (queue.Detail, error) {
	r, err := codec.Decode[taskRecord](b)
	return queue.Detail{View: r.viewOf(b), Result: r.Result, Artifacts: r.Artifacts}, err
}

// HasError reports whether a stored task has an error, without decoding it.
func HasError(b []byte) bool { return codec.HasField(b, 0) }

type deferralRecord struct {
	Wait            []queue.ID
	Replace, Decide bool
	Until           int64
}

func (d *deferral) record() *deferralRecord {
	if d == nil {
		return nil
	}
	return &deferralRecord{Wait: d.wait, Replace: d.replace, Decide: d.decide, Until: d.until}
}

func (r *deferralRecord) restore() *deferral {
	if r == nil {
		return nil
	}
	return &deferral{wait: r.Wait, replace: r.Replace, decide: r.Decide, until: r.Until}
}

type decisionRecord struct {
	Decisions, EvaluatedAttempts uint32
	Ran, OnTimeout               *queue.Outcome
	Suspended, Past, Open        bool
	Signal, Request              string
	QuotaTasks, QuotaBytes       int64
}

func (d *pendingDecision) record() *decisionRecord {
	if d == nil {
		return nil
	}
	return &decisionRecord{
		Decisions: d.decisions, EvaluatedAttempts: d.evaluatedAttempts, Ran: d.ran, OnTimeout: d.onTimeout,
		Suspended: d.suspended, Past: d.past, Open: d.open, Signal: d.signal, Request: d.request,
		QuotaTasks: d.quota.tasks, QuotaBytes: d.quota.bytes,
	}
}

// restore copies the outcomes, because the record's bytes are reused.
func (r *decisionRecord) restore() *pendingDecision {
	if r == nil {
		return nil
	}
	return &pendingDecision{
		decisions: r.Decisions, evaluatedAttempts: r.EvaluatedAttempts, ran: cloneOutcome(r.Ran), onTimeout: cloneOutcome(r.OnTimeout),
		suspended: r.Suspended, past: r.Past, open: r.Open, signal: r.Signal, request: r.Request,
		quota: quotaShare{tasks: r.QuotaTasks, bytes: r.QuotaBytes},
	}
}

type continuationRecord struct {
	Log, FailedLog                  replayLogRecord
	Wait                            *waitRecord
	Inbox                           []signalRecord
	Skipped                         uint32
	Series, Commits, MostCommits    uint32
	MarkerID                        queue.ID
	Children                        uint32
	StartedChildren, HadDurableCall bool
	Outages                         uint32
}

type waitRecord struct {
	Runs             []queue.ID
	Signals          []string
	Any, Shielded    bool
	Open             []queue.ID
	Signal           uint64
	Cancelled, Fixed bool
	Restartable      bool
	Refusal          *queue.Error
}

func (c *continuation) toRecord() *continuationRecord {
	if c == nil {
		return nil
	}
	r := &continuationRecord{Log: c.record.record(), FailedLog: c.failed.record(), Skipped: c.skipped}
	r.Series, r.Commits, r.MostCommits = c.commits.series, c.commits.current, c.commits.highest
	r.MarkerID, r.Outages = c.markerID, c.outages
	r.Children, r.StartedChildren, r.HadDurableCall = c.children, c.startedChildren, c.hadDurableCall
	for _, s := range c.inbox {
		r.Inbox = append(r.Inbox, s.record())
	}
	if w := c.wait; w != nil {
		r.Wait = &waitRecord{
			Runs: w.runs, Signals: w.signals, Any: w.any, Shielded: w.shielded, Restartable: w.restartable,
			Open: w.open, Signal: w.signal, Cancelled: w.cancelled, Fixed: w.fixed, Refusal: w.refusal,
		}
	}
	return r
}

func (r *continuationRecord) restore() *continuation {
	c := &continuation{record: r.Log.restore(), failed: r.FailedLog.restore(), skipped: r.Skipped}
	c.commits = commitCount{series: r.Series, current: r.Commits, highest: r.MostCommits}
	c.markerID, c.outages = r.MarkerID, r.Outages
	c.children, c.startedChildren, c.hadDurableCall = r.Children, r.StartedChildren, r.HadDurableCall
	for _, s := range r.Inbox {
		c.inbox = append(c.inbox, s.restore())
	}
	if w := r.Wait; w != nil {
		c.wait = &lastWait{
			runs: w.Runs, signals: w.Signals, any: w.Any, shielded: w.Shielded, restartable: w.Restartable,
			open: w.Open, signal: w.Signal, cancelled: w.Cancelled, fixed: w.Fixed, refusal: w.Refusal,
		}
	}
	return c
}

type cancellationRecord struct {
	Phase   cancelPhase
	Mode    cancelMode
	Timeout *queue.Error
	Due     int64
}

func (c *cancellation) record() *cancellationRecord {
	if c == nil {
		return nil
	}
	return &cancellationRecord{Phase: c.phase, Mode: c.mode, Timeout: c.timeout, Due: c.due}
}

type replayLogRecord struct {
	Size  uint32
	Blobs string // digests, separated by spaces
}

func (s *storedReplayLog) record() replayLogRecord {
	if s.size == 0 {
		return replayLogRecord{}
	}
	return replayLogRecord{Size: s.size, Blobs: s.blobs.Value()}
}

func (r replayLogRecord) restore() storedReplayLog {
	if r.Size == 0 {
		return storedReplayLog{}
	}
	return storedReplayLog{size: r.Size, blobs: unique.Make(r.Blobs)}
}

type signalRecord struct {
	Name   string
	Number uint64
	Size   int64
}

func (s taskSignal) record() signalRecord {
	return signalRecord{Name: s.name, Number: s.number, Size: s.size}
}

func (r signalRecord) restore() taskSignal {
	return taskSignal{name: r.Name, number: r.Number, size: r.Size}
}

// resumeRecord is what a deferred task keeps for its next attempt, or a suspended node for its next decision.
type resumeRecord struct {
	State []byte
	Wait  []queue.ID
}

// aliasRecord names the task that has the id which a client chose.
type aliasRecord struct {
	Task      queue.ID
	RemovedAt int64
}

type failureRecord struct {
	Namespace, Module, Task string
	FullName                bool
	Queue                   string
	At, RemovedAt           int64
	Expected, Consequence   bool
	Error                   queue.Error
}
