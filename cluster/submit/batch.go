package submit

import (
	"context"
	"encoding/json"
	"iter"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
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
		err = refusal.New(wire.CodeBadRequest, "the batch is empty: send calls, one per line or as a JSON array")
	}
	return b, err
}

func (b *Batch) read(ctx context.Context, call *wire.Call) error {
	if len(b.linked) == wire.MaxBatch {
		return refusal.New(wire.CodeTooLarge, "a batch can have at most %d calls: split it", wire.MaxBatch)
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

// batchPart is the part of a batch that one command contains.
type batchPart struct {
	calls command.Calls
	runs  []command.NewRun
	count int // tasks, joins and items
	size  int // approximate bytes
}

// fits reports whether one command can create all of it.
func (p *batchPart) fits() bool { return p.count <= command.MaxSubmit }

// cut divides a batch into parts that each fit one command: first the tasks, then the runs.
// A large run has several parts.
func (b *Batch) cut() ([]batchPart, error) {
	list := b.taskParts()
	for _, r := range b.runs {
		for n := range r.parts.list {
			run, err := r.part(n)
			if err != nil {
				return nil, err
			}
			// All parts except the last are full.
			count, size := maxPart, command.MaxCommand
			if n == len(r.parts.list)-1 {
				count, size = r.parts.count, r.parts.size+len(run.Meta)
			}
			last := len(list) - 1
			if last < 0 || list[last].count+count > command.MaxSubmit || list[last].size+size > command.MaxCommand {
				list, last = append(list, batchPart{}), last+1
			}
			p := &list[last]
			p.runs, p.count, p.size = append(p.runs, run), p.count+count, p.size+size
		}
		r.parts.list = nil
	}
	return list, nil
}

// callOverhead is the size of a call in a command without its payload and keys.
const callOverhead = 64

func callSize(c *command.Call) int {
	client := 0
	if c.Client != nil {
		client = len(c.Client.Text) + len(c.Client.Call) + 2
	}
	return callOverhead + client + len(c.Payload) + len(c.UniqueKey) + len(c.FairnessKey) +
		len(c.ConcurrencyKey) + len(c.Shadow) + len(c.Debounce.Key) + len(c.Throttle.Key) + 72*len(c.Blobs)
}

// taskParts divides the tasks of a batch into parts that each fit one command. Each part has
// the specs of its tasks.
func (b *Batch) taskParts() []batchPart {
	var parts []batchPart
	list, traced := b.calls.List, b.trace.Size()
	for len(list) > 0 {
		n, size := 0, 0
		specs := map[uint32]bool{}
		for n < len(list) && n < command.MaxSubmit {
			more := callSize(&list[n]) - traced
			if at := list[n].Spec; !specs[at] {
				specs[at] = true
				more += len(codec.Encode(&b.calls.Specs[at]))
			}
			if n > 0 && size+more > command.MaxCommand {
				break
			}
			n, size = n+1, size+more
		}
		parts = append(parts, batchPart{calls: b.callsOf(list[:n:n], n == len(b.calls.List)), count: n, size: size})
		list = list[n:]
	}
	return parts
}

// callsOf returns some calls of the batch with their specs.
func (b *Batch) callsOf(list []command.Call, whole bool) command.Calls {
	if whole || len(b.calls.Specs) == 1 {
		return command.Calls{Specs: b.calls.Specs, List: list}
	}
	p := command.Calls{List: list}
	at := make(map[uint32]uint32)
	for i := range list {
		n, ok := at[list[i].Spec]
		if !ok {
			n = uint32(len(p.Specs))
			at[list[i].Spec] = n
			p.Specs = append(p.Specs, b.calls.Specs[list[i].Spec])
		}
		list[i].Spec = n
	}
	return p
}

// partSplitter cuts a graph into parts that each fit one command.
type partSplitter struct {
	specs *command.Calls // has the specs of all calls
	list  []command.GraphPart
	nodes uint32
	count int               // nodes and items in the last part
	size  int               // approximate bytes of the last part
	at    map[uint32]uint32 // index of a spec in the last part
}

// maxPart limits the nodes and items of a part. None of them is a task yet, so they cost the
// state machine less than calls.
const maxPart = 2000

// nodeOverhead is the size of a node in a command without its name, edges and call.
const nodeOverhead = 24

// last returns the part with room for this many bytes.
func (c *partSplitter) last(size int) *command.GraphPart {
	if len(c.list) == 0 || c.count == maxPart || c.count > 0 && c.size+size > command.MaxCommand {
		c.list = append(c.list, command.GraphPart{})
		c.count, c.size, c.at = 0, 0, map[uint32]uint32{}
	}
	c.count++
	c.size += size
	return &c.list[len(c.list)-1]
}

// node appends a node and returns its index.
func (c *partSplitter) node(g command.GraphNode) uint32 {
	call := &g.Call
	size := nodeOverhead + len(g.Name) + 3*len(g.Ups) + len(g.Logic) + len(g.Starts.Name) + 5*len(g.RequiredSetups) + callSize(call)
	for _, name := range slices.Concat(g.Outlets, g.Assignees) {
		size += len(name) + 2
	}
	p := c.last(size)
	if g.Kind != workflow.Join {
		call.Spec = c.spec(p, &c.specs.Specs[call.Spec], call.Spec)
	}
	p.Nodes = append(p.Nodes, g)
	c.nodes++
	return c.nodes - 1
}

func (c *partSplitter) spec(p *command.GraphPart, s *queue.Spec, global uint32) uint32 {
	n, ok := c.at[global]
	if !ok {
		n = uint32(len(p.Specs))
		c.at[global] = n
		p.Specs = append(p.Specs, *s)
		c.size += len(codec.Encode(s))
	}
	return n
}

// items appends the items of a map.
func (c *partSplitter) items(node uint32, items []json.RawMessage) {
	for i, item := range items {
		p := c.last(4 + len(item))
		if n := len(p.Items); n == 0 || p.Items[n-1].Node != node {
			p.Items = append(p.Items, command.GraphItems{Node: node, First: uint32(i)})
		}
		x := &p.Items[len(p.Items)-1]
		x.Values = append(x.Values, item)
	}
}

// small reports whether the graph fits one command that also creates its tasks.
func (c *partSplitter) small() bool { return len(c.list) == 1 && c.count <= command.MaxSubmit }
