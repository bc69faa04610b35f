package scheduler

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"time"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/cluster/state"
	"github.com/windrow-dev/windrow/cluster/submit"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/calendar"
)

// Backfiller starts the runs of backfills. The state machine limits how many of them run
// concurrently. A backfill's progress is in its document, which changes in the same log
// entry that starts the runs.
type Backfiller struct {
	cfg  *Config
	log  *slog.Logger
	wake chan struct{}
}

const (
	// maxBackfillRuns and maxBackfillMeta limit the runs that one log entry starts, and
	// the bytes of their metadata.
	maxBackfillRuns = 100
	maxBackfillMeta = queue.CommandSize
	// backfillTTL is the age at which a finished backfill is deleted.
	backfillTTL = 90 * 24 * time.Hour
	// backfillPage is the number of documents that are read at a time.
	backfillPage = 100
)

// NewBackfiller creates the backfiller of a new leader.
func NewBackfiller(cfg *Config, log *slog.Logger) *Backfiller {
	b := &Backfiller{cfg: cfg, log: log, wake: make(chan struct{}, 1)}
	b.WakeUp() // to continue the work of the previous leader
	return b
}

// Applied receives the effects of each log entry. It does not block.
func (b *Backfiller) Applied(e *state.Effects) {
	if e.Backfill {
		b.WakeUp()
	}
}

// WakeUp makes the backfiller check all backfills.
func (b *Backfiller) WakeUp() { wakeUp(b.wake) }

// Run starts runs until ctx ends.
func (b *Backfiller) Run(ctx context.Context) {
	const first, longest = 100 * time.Millisecond, 10 * time.Second
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for pause := first; ; {
		select {
		case <-ctx.Done():
			return
		case <-b.wake:
		case <-timer.C:
		}
		if b.advanceAll(ctx) {
			pause = first
			timer.Reset(time.Hour)
			continue
		}
		timer.Reset(pause)
		pause = min(2*pause, longest)
	}
}

// advanceAll advances all backfills, and reports whether that succeeded.
func (b *Backfiller) advanceAll(ctx context.Context) bool {
	succeeded := true
	for after := ""; ; {
		docs := b.cfg.Machine.Documents(command.KindBackfill, "", after, backfillPage)
		for i := range docs {
			if err := b.advance(ctx, docs[i].Name); err != nil {
				if ctx.Err() != nil {
					return false
				}
				if !errors.Is(err, submit.ErrNoRoom) { // the node logs that itself
					b.log.Warn("failed to start the runs of a backfill, retrying", "backfill", docs[i].Name, "error", err)
				}
				succeeded = false
			}
			after = docs[i].Name
		}
		if len(docs) < backfillPage {
			return succeeded
		}
	}
}

// advance starts the remaining runs of a backfill.
func (b *Backfiller) advance(ctx context.Context, name string) error {
	var past map[int64]workflow.RunState // the workflow's runs before this backfill
	var own map[int64]bool               // runs of this backfill that its document lacks
	for raced := false; ctx.Err() == nil; {
		doc, ok := b.cfg.Machine.Document(command.KindBackfill, "", name, 0)
		if !ok {
			return nil
		}
		var f calendar.Backfill
		if err := json.Unmarshal(doc.Body, &f); err != nil {
			return err
		}
		switch {
		case f.Done() && time.Unix(0, b.cfg.Now()).Sub(f.CreatedAt) > backfillTTL:
			_, err := b.cfg.Proposer.Propose(ctx, &command.DeleteDocument{Kind: command.KindBackfill, Name: name})
			return err
		case f.Done() || f.Paused:
			return b.applyState(ctx, &f, name, raced)
		}
		if past == nil {
			var err error
			if past, err = b.cfg.Runs.RunStates(f.Namespace, f.Workflow); err != nil {
				return err
			}
			if own, err = b.cfg.Runs.BackfillDates(f.Namespace, f.Workflow, name); err != nil {
				return err
			}
		}
		cmds, err := nextRuns(&f, &doc, past, own)
		if err != nil {
			return err
		}
		end := traceRuns(b.cfg.Tracer, cmds)
		results, err := b.cfg.Proposer.Propose(ctx, cmds...)
		end()
		if err != nil {
			return err
		}
		last := len(results) - 1
		raced = last >= 0 && results[last].Code != command.OK
		if last > 0 && !raced {
			if err := b.countRefused(ctx, &f, name, results); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// countRefused records in a backfill's document how many runs could not start, and why.
func (b *Backfiller) countRefused(ctx context.Context, f *calendar.Backfill, name string, results []command.Result) error {
	last := len(results) - 1
	before := f.Refused
	for _, r := range results[:last] {
		if r.Code != command.OK {
			f.Refused++
			f.Fault = string(r.Code) + ": " + r.Detail
		}
	}
	if f.Refused == before {
		return nil
	}
	body, err := json.Marshal(f)
	if err != nil {
		return err
	}
	// If a user changes the backfill at the same time, the count is lost.
	_, err = b.cfg.Proposer.Propose(ctx, &command.PutDocument{Kind: command.KindBackfill, Name: name, Body: body, IfVersion: results[last].Version})
	return err
}

// applyState pauses or cancels the runs that started while a user paused or cancelled
// their backfill. raced reports whether there are any.
func (b *Backfiller) applyState(ctx context.Context, f *calendar.Backfill, name string, raced bool) error {
	if !raced {
		return nil
	}
	do := command.ActionPause
	if f.Cancelled {
		do = command.ActionCancel
	}
	_, err := b.cfg.Proposer.Propose(ctx, &command.ControlWorkflowRuns{Namespace: f.Namespace, Workflow: f.Workflow, Backfill: name, Action: do})
	return err
}

// nextRuns returns the commands that start the next runs of a backfill. The last one
// updates its document. Each run has an idempotency key, so that no tick gets two.
func nextRuns(f *calendar.Backfill, doc *command.Document, past map[int64]workflow.RunState, own map[int64]bool) ([]command.Command, error) {
	rule, err := calendar.Parse(f.Rule)
	if err != nil {
		return nil, err
	}
	var cmds []command.Command
	size := 0
	ticks := f.Next(rule, maxBackfillRuns)
	if len(ticks) == 0 {
		f.Skipped = f.Ticks - f.Begun // the calendar of another version of this program has fewer ticks
	}
	for _, tick := range ticks {
		if size > maxBackfillMeta {
			break
		}
		at := tick.UnixNano()
		f.Cursor = tick.UTC()
		if own[at] {
			f.Begun++
			continue
		}
		if f.Skips(past[at]) {
			f.Skipped++
			continue
		}
		f.Begun++
		c := &command.StartRun{Namespace: f.Namespace, Workflow: f.Workflow, ID: submit.NewRunID(), LogicalDate: at, Backfill: doc.Name, BackfillRuns: f.MaxRuns,
			Alone: f.Begun == 1, // Airflow's ignore_first_depends_on_past
			Meta:  rule.Stamp(f.Meta, f.Schedule, at, at),
			Idem:  &command.Idempotency{Route: "backfills/" + doc.Name, Key: tick.UTC().Format(time.RFC3339Nano), Brief: true}}
		size += len(c.Meta)
		cmds = append(cmds, c)
	}
	body, err := json.Marshal(f)
	return append(cmds, &command.PutDocument{Kind: command.KindBackfill, Name: doc.Name, Body: body, IfVersion: doc.Version}), err
}
