package submit

import (
	"context"
	"iter"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// Call checks a call without callbacks and returns the command that creates its task.
func (s *Submitter) Call(ctx context.Context, namespace string, call *wire.Call) (*command.Submit, error) {
	b := s.newSubmission(scope{namespace: namespace, once: true})
	b.trace = tracing.Of(ctx)
	if err := b.add(ctx, call); err != nil {
		return nil, err
	}
	return &command.Submit{Namespace: namespace, Calls: b.calls}, nil
}

// Batch holds checked calls that are accepted together or not at all. A call with
// callbacks becomes a run, every other call a task.
type Batch struct {
	*submission
	runs   []*Run
	linked []bool // which of the calls have callbacks
	places []int  // of the calls in clients
}

// Batch reads and checks the calls of a batch.
func (s *Submitter) Batch(ctx context.Context, namespace string, body []byte) (*Batch, error) {
	b := &Batch{submission: s.newSubmission(scope{namespace: namespace, once: true})}
	b.trace = tracing.Of(ctx)
	err := wire.EachCall(body, func(call *wire.Call) error { return b.read(ctx, call) })
	if err == nil && len(b.linked) == 0 {
		err = Refuse(wire.CodeBadRequest, "the batch is empty: send calls, one per line or as a JSON array")
	}
	return b, err
}

func (b *Batch) read(ctx context.Context, call *wire.Call) error {
	if len(b.linked) == wire.MaxBatch {
		return Refuse(wire.CodeTooLarge, "a batch can have at most %d calls: split it", wire.MaxBatch)
	}
	if call.IdempotencyKey != "" {
		return fieldError("idempotency_key", "not allowed inside a batch: send one key for the whole batch in the header "+wire.HeaderIdempotencyKey)
	}
	b.linked = append(b.linked, Linked(call))
	b.places = append(b.places, len(b.clients))
	if !Linked(call) {
		return b.add(ctx, call)
	}
	run, err := b.submitter.singleCanvas(ctx, b.scope, &wire.Canvas{Call: call})
	if err == nil {
		b.runs = append(b.runs, run)
		b.clients, b.unnamed = append(b.clients, run.clients...), b.unnamed || run.unnamed
	}
	return err
}

// Earlier works like [Run.Earlier]. Its result has the order of the calls.
func (b *Batch) Earlier() ([]queue.ID, error) {
	all, err := b.submission.Earlier()
	if all == nil || err != nil {
		return nil, err
	}
	ids := make([]queue.ID, len(b.places))
	for i, at := range b.places {
		ids[i] = all[at]
	}
	return ids, nil
}

// Commands returns the commands that create the batch. Propose them one after the other:
// the first one that was replayed by its idempotency key, or else the last one, has the
// result. The sequence can be read once.
func (b *Batch) Commands(idem *command.Idempotency) iter.Seq2[command.Command, error] {
	parts, err := b.cut()
	whole := len(parts) == 1 && parts[0].fits()
	if err == nil && !whole && b.paced() {
		err = fieldError("debounce", "debounce and throttle work only in batches of up to 500 calls and 256 KiB: send smaller batches")
	}
	if err != nil {
		return func(yield func(command.Command, error) bool) { yield(nil, err) }
	}
	return commands(b.namespace, len(parts), whole, idem, func(n int) (batchPart, error) {
		part := parts[n]
		parts[n] = batchPart{}
		return part, nil
	})
}

// commands yields one Submit if everything fits it. Otherwise it yields a Stage for each part,
// and a SubmitStaged. Of the parts, only the first has the idempotency key.
func commands(namespace string, count int, whole bool, idem *command.Idempotency, part func(n int) (batchPart, error)) iter.Seq2[command.Command, error] {
	return func(yield func(command.Command, error) bool) {
		stage, key := NewID(), idem
		for n := range count {
			p, err := part(n)
			if err != nil {
				yield(nil, err)
				return
			}
			if whole {
				yield(&command.Submit{Namespace: namespace, Calls: p.calls, Runs: p.runs, Idem: idem}, nil)
				return
			}
			if !yield(&command.Stage{Namespace: namespace, Stage: stage, Part: uint32(n), Calls: p.calls, Runs: p.runs, Idem: key}, nil) {
				return
			}
			key = nil
		}
		yield(&command.SubmitStaged{Namespace: namespace, Stage: stage, Parts: uint32(count), Idem: idem}, nil)
	}
}

// IDs returns the ids of the tasks in the order of the calls. For a run, that is its first
// task.
func (b *Batch) IDs() []queue.ID {
	ids := make([]queue.ID, 0, len(b.calls.List)+len(b.runs))
	for i := range b.calls.List {
		ids = append(ids, b.calls.List[i].ID)
	}
	for _, r := range b.runs {
		ids = append(ids, r.ID)
	}
	return b.InOrder(ids)
}

// InOrder brings the ids that the state machine returned for the same batch into the order of
// the calls. The state machine lists tasks first, then runs.
func (b *Batch) InOrder(made []queue.ID) []queue.ID {
	if len(b.runs) == 0 {
		return made
	}
	tasks, runs := made[:min(len(b.calls.List), len(made))], made[min(len(b.calls.List), len(made)):]
	ids := make([]queue.ID, 0, len(made))
	for _, isRun := range b.linked {
		switch {
		case isRun && len(runs) > 0:
			ids = append(ids, runs[0].Plus(1))
			runs = runs[1:]
		case !isRun && len(tasks) > 0:
			ids = append(ids, tasks[0])
			tasks = tasks[1:]
		}
	}
	return ids
}
