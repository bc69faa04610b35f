package lead

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/lead/poison"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/decide"
)

// Runs reads the runs that deferred tasks wait for.
type Runs interface {
	// Awaits returns the runs that a deferred task waits for.
	Awaits(task queue.ID) ([]queue.ID, error)
	Run(namespace string, id queue.ID) (workflow.View, bool, error)
	// RunResult returns the result of a successful run.
	RunResult(namespace string, id queue.ID) (workflow.Result, error)
}

// Values stores values that are too large for a command.
type Values interface {
	// Ensure returns when a majority of servers has a value that this server has.
	Ensure(ctx context.Context, digest string) error
	// OpenValue opens a value, and returns its size.
	OpenValue(ctx context.Context, digest string) (io.ReadCloser, int64, error)
	// KeepAll stores a value on a majority of servers.
	KeepAll(ctx context.Context, value []byte) (digest string, err error)
}

// decider makes the decisions that Apply cannot make: how a task ends that was replaced
// by a run, and what happens to the nodes of workflows. It makes several at the same
// time, so that a slow one does not delay the others. The state machine refuses repeated
// decisions.
type decider struct {
	cfg           *Config
	log           *slog.Logger
	wake          chan struct{}
	programs      decide.Programs
	assetNotifier *assetNotifier
	notifier      *runNotifier
	lists         chan struct{} // permits one large list of a map node
	work          sync.WaitGroup
	inherited     map[decisionKey]bool // open at the start of the term; it does not change afterwards

	mu           sync.Mutex
	drained      *sync.Cond // signals that prepared has room
	todo         []queue.View
	busy         map[decisionKey]bool // being decided or proposed
	delays       map[decisionKey]*retryDelay
	deciding     int                // goroutines in decide
	prepared     []preparedDecision // waiting for a log entry
	preparedSize int                // in bytes
	proposing    int                // those of them that are in propose
}

// preparedDecision is a decision with its size in the log, in bytes.
type preparedDecision struct {
	*command.Decide
	size int
}

// decisionKey identifies one decision about a task.
type decisionKey struct {
	id queue.ID
	n  uint32
}

// retryDelay is the pause before a failed decision is tried again.
type retryDelay struct {
	until  time.Time
	length time.Duration
}

const (
	// firstRetry is the pause after a failed decision. It doubles up to longRetry.
	firstRetry = 100 * time.Millisecond
	longRetry  = 10 * time.Second
	// Limits for the decisions in one log entry.
	decisions    = 64
	decisionSize = queue.CommandSize / 2
	// maxDeciding limits the concurrent decisions, and maxEntries the concurrent log
	// entries with them.
	maxDeciding = 16
	maxEntries  = 2
	// maxPrepared limits the decisions that wait for a log entry, in bytes.
	maxPrepared = 8 << 20
)

func newDecider(cfg *Config, log *slog.Logger) *decider {
	d := &decider{cfg: cfg, log: log, wake: make(chan struct{}, 1), assetNotifier: newAssetNotifier(cfg, log), notifier: newRunNotifier(cfg, log),
		lists: make(chan struct{}, 1), busy: map[decisionKey]bool{}, delays: map[decisionKey]*retryDelay{}}
	d.drained = sync.NewCond(&d.mu)
	d.wakeUp() // to continue the work of the previous leader
	return d
}

func (d *decider) wakeUp() {
	poke(d.wake)
}

func (d *decider) run(ctx context.Context) {
	defer d.work.Wait()
	d.inherited = map[decisionKey]bool{}
	for _, v := range d.cfg.Machine.Deciding() {
		d.inherited[decisionKeyOf(&v)] = true
	}
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-d.wake:
		case <-timer.C:
		}
		timer.Reset(d.startPending(ctx))
	}
}

// startPending starts the pending decisions and returns when to look again.
func (d *decider) startPending(ctx context.Context) time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.todo) > decisions {
		return firstRetry // all are busy; the next one that finishes wakes us
	}
	now, next := time.Now(), time.Hour
	delays := make(map[decisionKey]*retryDelay, len(d.delays))
	d.todo = d.todo[:0]
	for _, v := range d.cfg.Machine.Deciding() { // with the lock, so that none is decided twice
		key := decisionKeyOf(&v)
		if r := d.delays[key]; r != nil {
			delays[key] = r
			if left := r.until.Sub(now); left > 0 {
				next = min(next, left)
				continue
			}
		}
		if !d.busy[key] {
			d.todo = append(d.todo, v)
		}
	}
	d.delays = delays
	for range min(len(d.todo), maxDeciding-d.deciding) {
		d.deciding++
		d.work.Go(func() { d.decide(ctx) })
	}
	return next
}

// awaitsDecision reports whether a task is a workflow's node that was not replaced by a run.
func awaitsDecision(v *queue.View) bool { return v.WaitsFor == queue.WaitsForDecision }

func decisionKeyOf(v *queue.View) decisionKey {
	if awaitsDecision(v) {
		return decisionKey{v.ID, v.Decisions}
	}
	return decisionKey{v.ID, v.Resumes}
}

// decide makes decisions until none is pending. There is no separate goroutine for proposing: whoever finds fewer than
// maxEntries proposals under way sends all prepared decisions. A decision stays in busy from here until its result is
// known, so startPending does not start it again while the lock is released.
func (d *decider) decide(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(d.todo) > 0 && ctx.Err() == nil {
		v := d.todo[0]
		d.todo = d.todo[1:]
		key := decisionKeyOf(&v)
		d.busy[key] = true
		d.mu.Unlock()
		c, err := d.decision(ctx, &v)
		if err == nil {
			err = checkVersion(d.cfg.Machine, c)
		}
		d.mu.Lock()
		if err != nil {
			d.retryLater(ctx, key, err)
			continue
		}
		d.enqueue(limitSize(c))
		if d.proposing < maxEntries {
			d.propose(ctx)
		}
		for d.preparedSize > maxPrepared {
			d.drained.Wait()
		}
	}
	d.deciding--
	if len(d.todo) == 0 {
		d.todo = nil
		d.wakeUp() // there may be new decisions
	}
}

func (d *decider) decision(ctx context.Context, v *queue.View) (c *command.Decide, err error) {
	key := decisionKeyOf(v)
	err = d.cfg.Poison.Run(fmt.Sprintf("decision-%s-%d", key.id, key.n), d.inherited[key], func() (err error) {
		switch {
		case awaitsDecision(v):
			c, err = d.node(ctx, v)
		case v.WaitsFor == queue.WaitsForVersion:
			c, err = d.version(ctx, v)
		default:
			c, err = d.replaced(ctx, v)
		}
		return err
	})
	if errors.Is(err, poison.ErrPoison) {
		return &command.Decide{ID: key.id, Resumes: key.n, Outcome: queue.Outcome{Error: poisonError()}}, nil
	}
	return c, err
}

// enqueue adds a decision to those that wait for a log entry. The caller holds the lock.
func (d *decider) enqueue(m preparedDecision) {
	d.prepared = append(d.prepared, m)
	d.preparedSize += m.size
}

// propose proposes all prepared decisions. Decisions that are made meanwhile wait for
// the next log entry. The caller holds the lock.
func (d *decider) propose(ctx context.Context) {
	d.proposing++
	for len(d.prepared) > 0 {
		var cmds []command.Command
		size := 0
		for i, m := range d.prepared {
			if i == decisions || i > 0 && size+m.size > decisionSize {
				break
			}
			cmds = append(cmds, m.Decide)
			size += m.size
		}
		d.prepared = d.prepared[len(cmds):]
		d.preparedSize -= size
		d.mu.Unlock()
		results, err := d.cfg.Proposer.Propose(ctx, cmds...)
		d.mu.Lock()
		d.drained.Broadcast()
		d.handleResults(ctx, cmds, results, err)
	}
	d.prepared = nil
	d.proposing--
}

// handleResults handles the results of decisions. A refused decision was already made by a
// previous leader, or its task was revoked. Otherwise it is tried again.
func (d *decider) handleResults(ctx context.Context, cmds []command.Command, results []command.Result, err error) {
	for i, c := range cmds {
		c, ok := c.(*command.Decide)
		if !ok {
			continue
		}
		key := decisionKey{c.ID, c.Resumes}
		if err == nil && i < len(results) {
			if m, ok := failedDecision(c, &results[i]); ok {
				d.enqueue(m)
				continue
			}
		}
		if err != nil || i >= len(results) || results[i].Code != command.OK {
			d.retryLater(ctx, key, err)
			continue
		}
		delete(d.busy, key)
		delete(d.delays, key)
	}
}

// retryLater schedules a retry of a decision. The caller holds the lock.
func (d *decider) retryLater(ctx context.Context, key decisionKey, err error) {
	delete(d.busy, key)
	if ctx.Err() != nil {
		return
	}
	r := d.delays[key]
	if r == nil {
		r = &retryDelay{}
		d.delays[key] = r
	}
	r.length = min(max(2*r.length, firstRetry), longRetry)
	r.until = time.Now().Add(r.length)
	if err != nil {
		level := slog.LevelWarn
		if r.length == firstRetry { // without this condition, a lost leader would log hundreds of lines
			level = slog.LevelDebug
		}
		d.log.Log(ctx, level, "failed to decide about a task, retrying", "task_id", key.id.String(), "error", err, "again_in", r.length)
	}
	d.wakeUp()
}

// limitSize returns a decision with its size in the log. If it is too large for a
// command, the task fails: the same decision would be refused again and again.
func limitSize(c *command.Decide) preparedDecision {
	size := command.SizeOf(c)
	if size > queue.MaxProposal {
		c = &command.Decide{ID: c.ID, Resumes: c.Resumes, Outcome: queue.Outcome{Error: &queue.Error{Type: queue.ErrOutputTooLarge,
			Message: fmt.Sprintf("the step needs a log entry of %d KiB; the limit is %d KiB: pass smaller values or references to them", size>>10,
				queue.MaxProposal>>10)}}}
		size = command.SizeOf(c)
	}
	return preparedDecision{c, size}
}

// version chooses the code with which a deferred task is called again. Apply cannot do this, because it does not see arguments.
func (d *decider) version(ctx context.Context, v *queue.View) (*command.Decide, error) {
	c := &command.Decide{ID: v.ID, Resumes: v.Resumes, Version: v.Spec.Version}
	encoded, _, err := d.cfg.Payloads.Payload(v.ID)
	if _, permanent := errors.AsType[*queue.PermanentError](err); err != nil && !permanent {
		return nil, err
	}
	payload, damaged := queue.DecodePayload(encoded)
	if err != nil || damaged != nil {
		return c, nil //nolint:nilerr // the attempt reports it
	}
	c.Version, err = d.cfg.Submitter.VersionAfterDefer(ctx, &v.Spec, &payload)
	return c, err
}

// replaced ends a task with the result of the run that replaces it. Apply cannot do
// this, because it does not see results.
func (d *decider) replaced(ctx context.Context, v *queue.View) (*command.Decide, error) {
	c := &command.Decide{ID: v.ID, Resumes: v.Resumes}
	runs, err := d.cfg.Runs.Awaits(v.ID)
	if err != nil {
		return nil, err
	}
	if len(runs) != 1 {
		return nil, fmt.Errorf("it is replaced by %d runs instead of one", len(runs))
	}
	run, ok, err := d.cfg.Runs.Run(v.Spec.Namespace, runs[0])
	switch {
	case err != nil:
		return nil, err
	case !ok:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_deleted", runs[0])
	case run.State == workflow.Success:
		return c, d.succeed(ctx, c, v, runs[0])
	case run.State == workflow.Cancelled:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_cancelled", runs[0])
	case run.State == workflow.Failed && run.Error == nil:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_failed_unexplained", runs[0])
	case run.State == workflow.Failed:
		c.Outcome.Error = queue.NewError(queue.ErrDependency, "replacement_failed", runs[0], run.Error)
		c.Outcome.Error.ExitCode, c.Outcome.Error.Trace, c.Outcome.Error.Value = run.Error.ExitCode, run.Error.Trace, run.Error.Value
	default:
		return nil, fmt.Errorf("the task waits for run %s, which is %s", runs[0], run.State)
	}
	return c, nil
}

// succeed sets the run's result as that of the task.
func (d *decider) succeed(ctx context.Context, c *command.Decide, v *queue.View, run queue.ID) error {
	c.Outcome.OK = true
	if v.Spec.IgnoreResult {
		return nil
	}
	result, err := d.cfg.Runs.RunResult(v.Spec.Namespace, run)
	switch {
	case err != nil:
		return err
	case result.TooLarge:
		c.Outcome = queue.Outcome{Error: queue.NewError(queue.ErrOutputTooLarge, "replacement_too_large", run)}
	case result.Blob != "":
		if err := d.cfg.Values.Ensure(ctx, result.Blob); err != nil {
			return fmt.Errorf("store the result: %w", err)
		}
		c.Outcome.Blob, c.Blobs = result.Blob, []string{result.Blob}
	default:
		c.Outcome.Result = result.JSON
	}
	return nil
}
