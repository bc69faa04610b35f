package submit

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/tracing"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/canvas"
)

// Run is a checked canvas, which becomes a run.
type Run struct {
	*submission
	ID     queue.ID
	kind   canvas.Kind
	leaves []leaf
	meta   RunMeta
	parts  partSplitter
}

// leaf is the call of a task, or of a map's tasks with their items.
type leaf struct {
	call  command.Call
	items []json.RawMessage
}

// RunMeta is stored with a run for its readers. The state machine does not look into it.
type RunMeta struct {
	Labels map[string]string `json:"labels,omitempty"`
	Calls  []string          `json:"calls,omitempty"`
	// Trace is the place in a trace that the run's tasks continue, as their headers have it.
	Trace json.RawMessage `json:"trace,omitempty"`

	// Starter is set if code has started the run, and no parent task tells which.
	Starter *Starter `json:"starter,omitempty"`

	// Schedule and Tick are set by calendar.Schedule's Stamp in runs of schedules.
	Schedule string    `json:"schedule,omitempty"`
	Tick     wire.Time `json:"tick,omitzero"`
}

// Starter is the code that has started a run. Built-in tasks of the run get only its connections.
type Starter struct {
	Module  string `json:"module"`
	Task    string `json:"task,omitempty"` // empty if the module's manifest has declared the run
	Version uint32 `json:"version,omitempty"`
}

// StarterOfRun returns the starter in a RunMeta, or nil.
func StarterOfRun(meta []byte) (*Starter, error) {
	var m RunMeta
	if err := json.Unmarshal(meta, &m); err != nil {
		return nil, fmt.Errorf("read the starter of a run: %w", err)
	}
	return m.Starter, nil
}

// LabelsOfRun returns the labels in a RunMeta.
func LabelsOfRun(meta []byte) (map[string]string, error) {
	var m RunMeta
	if err := json.Unmarshal(meta, &m); err != nil {
		return nil, fmt.Errorf("read the labels of a run: %w", err)
	}
	return m.Labels, nil
}

// maxCalls limits the task names in a RunMeta.
const maxCalls = 10

// Canvas checks a canvas.
func (s *Submitter) Canvas(ctx context.Context, namespace string, c *wire.Canvas) (*Run, error) {
	return s.singleCanvas(ctx, scope{namespace: namespace}, c)
}

// singleCanvas checks a canvas that runs once.
func (s *Submitter) singleCanvas(ctx context.Context, in scope, c *wire.Canvas) (*Run, error) {
	in.once = true
	r, err := s.canvas(ctx, in, c)
	if err == nil {
		r.meta.Trace = tracing.Of(ctx).Headers()
	}
	return r, err
}

func (s *Submitter) canvas(ctx context.Context, in scope, c *wire.Canvas) (*Run, error) {
	r := s.newRun(in)
	tree, err := r.tree(ctx, c, canvasScope{root: true})
	if err != nil {
		return nil, err
	}
	if in.upload != nil {
		r.meta.Starter = &Starter{Module: in.upload.Info.Name}
	}
	r.kind = tree.Kind
	r.meta.Labels = c.Labels
	if c.Call != nil {
		r.meta.Labels = c.Call.Labels
	}
	err = canvas.Compile(&tree, r.emit)
	if e, ok := errors.AsType[*canvas.Error](err); ok {
		return nil, fieldError(e.Path, e.Reason)
	}
	return r, err
}

func (s *Submitter) newRun(in scope) *Run {
	r := &Run{submission: s.newSubmission(in)}
	r.ID = r.first.Run()
	r.parts.specs = &r.calls
	return r
}

// canvasScope describes the place of a canvas within another one.
type canvasScope struct {
	labels map[string]string // of the enclosing canvases
	given  bool              // an upstream result comes in
	root   bool
}

// under returns the scope of what is inside a canvas with these labels.
func (at canvasScope) under(labels map[string]string) (canvasScope, error) {
	at.root = false
	if len(labels) == 0 {
		return at, nil
	}
	if len(at.labels) > 0 {
		all := make(map[string]string, len(at.labels)+len(labels))
		for _, from := range [...]map[string]string{at.labels, labels} {
			maps.Copy(all, from)
		}
		labels = all
	}
	at.labels = labels
	if len(labels) > MaxLabels {
		return at, fieldError("labels", "more than "+strconv.Itoa(MaxLabels)+", including those of the enclosing canvas")
	}
	return at, nil
}

// tree checks a canvas. Its calls become leaves.
func (r *Run) tree(ctx context.Context, c *wire.Canvas, at canvasScope) (canvas.Tree, error) {
	if c.Call != nil {
		return r.signature(ctx, c.Call, at)
	}
	at, err := at.under(c.Labels)
	if err != nil {
		return canvas.Tree{}, err
	}
	var t canvas.Tree
	switch {
	case c.Chain != nil:
		t.Kind = canvas.Chain
		t.Of, err = r.trees(ctx, "chain", c.Chain, at, true)
	case c.Group != nil:
		t.Kind = canvas.Group
		t.Of, err = r.trees(ctx, "group", c.Group, at, false)
	case c.Chord != nil:
		t, err = r.chord(ctx, c.Chord, at)
	case c.Map != nil:
		t, err = r.mapped(ctx, canvas.Map, c.Map, at)
	case c.Starmap != nil:
		t, err = r.mapped(ctx, canvas.Starmap, c.Starmap, at)
	case c.Chunks != nil:
		t, err = r.mapped(ctx, canvas.Chunks, c.Chunks, at)
	}
	if err == nil {
		err = r.links(ctx, &t, c.Link, c.LinkError, at)
	}
	return t, err
}

// trees checks a list of canvases. If row is set, each receives the result of the one
// before.
func (r *Run) trees(ctx context.Context, field string, list []wire.Canvas, at canvasScope, row bool) ([]canvas.Tree, error) {
	if len(list) == 0 {
		return nil, nil
	}
	out := make([]canvas.Tree, len(list))
	for i := range list {
		var err error
		out[i], err = r.tree(ctx, &list[i], at)
		if err != nil {
			return nil, wire.InField(field, wire.InField("["+strconv.Itoa(i)+"]", err))
		}
		at.given = at.given || row
	}
	return out, nil
}

func (r *Run) chord(ctx context.Context, c *wire.Chord, at canvasScope) (canvas.Tree, error) {
	t := canvas.Tree{Kind: canvas.Chord}
	var err error
	t.Of, err = r.trees(ctx, "header", c.Header, at, false)
	if err != nil {
		return t, wire.InField("chord", err)
	}
	at.given = true
	body, err := r.tree(ctx, &c.Body, at)
	t.Body = &body
	return t, wire.InField("chord", wire.InField("body", err))
}

func (r *Run) links(ctx context.Context, t *canvas.Tree, link, failed []wire.Canvas, at canvasScope) (err error) {
	at.given = true
	t.Link, err = r.trees(ctx, "link", link, at, false)
	if err != nil {
		return err
	}
	t.LinkError, err = r.trees(ctx, "link_error", failed, at, false)
	return err
}

// takes returns how a signature uses the upstream result.
func takes(c *wire.Call) canvas.ResultUse {
	switch {
	case c.Immutable || c.Input != nil:
		return canvas.TakesNone
	case c.Args != nil || c.Kwargs != nil:
		return canvas.TakesFirst
	}
	return canvas.TakesInput
}

// signature checks a call with its callbacks.
func (r *Run) signature(ctx context.Context, c *wire.Call, at canvasScope) (canvas.Tree, error) {
	t := canvas.Tree{ResultUse: takes(c)}
	own, err := at.under(c.Labels)
	if err != nil {
		return t, err
	}
	link, failed := c.Link, c.LinkError
	how := argsComplete
	switch {
	case at.given && t.ResultUse == canvas.TakesFirst:
		how = argsPartial
	case at.given && t.ResultUse == canvas.TakesInput:
		how = argsFromResult
	}
	if how != argsComplete && hasStdinFile(c) {
		return t, fieldError("files.stdin", `would replace the previous result: set "immutable": true to ignore that result, or rename the file`)
	}
	t.Leaf, err = r.addLeaf(ctx, c, at.root, own.labels, how, nil)
	if err != nil {
		return t, err
	}
	return t, r.links(ctx, &t, link, failed, own)
}

// addLeaf checks a call and returns the index of its leaf.
func (r *Run) addLeaf(ctx context.Context, c *wire.Call, root bool, labels map[string]string, how argsKnown, items []json.RawMessage) (uint32, error) {
	if c.IdempotencyKey != "" && !root {
		return 0, fieldError("idempotency_key", "not allowed inside a canvas: send one key for the whole canvas in the header "+wire.HeaderIdempotencyKey)
	}
	if c.Debounce != nil || c.Throttle != nil {
		return 0, fieldError("debounce", "debounce and throttle work only for single calls without callbacks: use unique_key instead")
	}
	c.Labels = labels
	call, err := r.resolve(ctx, c, how)
	if err != nil {
		return 0, err
	}
	r.leaves = append(r.leaves, leaf{call, items})
	if len(r.meta.Calls) < maxCalls && !slices.Contains(r.meta.Calls, c.Task) {
		r.meta.Calls = append(r.meta.Calls, c.Task)
	}
	return uint32(len(r.leaves) - 1), nil
}

// mapped checks a map, starmap or chunks.
func (r *Run) mapped(ctx context.Context, kind canvas.Kind, m *wire.Mapped, at canvasScope) (canvas.Tree, error) {
	t := canvas.Tree{Kind: kind, ResultUse: takes(&m.Task), Size: uint32(len(m.Items)), Chunk: uint32(m.Size)}
	in := func(field string, err error) error { return wire.InField(kind.String(), wire.InField(field, err)) }
	if len(m.Task.Link)+len(m.Task.LinkError) > 0 {
		return t, in("task", fieldError("link", "set link and link_error on the "+kind.String()+" itself: they run once, after all of its tasks"))
	}
	if m.Task.ID != "" {
		return t, in("task", fieldError("id", "not allowed, because the call starts several tasks"))
	}
	how := argsComplete
	switch {
	case kind != canvas.Map && m.Task.Input != nil:
		return t, in("task", fieldError("input", "not allowed, because each item is a list of arguments: use args or kwargs, or a map"))
	case kind != canvas.Map || t.ResultUse == canvas.TakesFirst:
		how = argsPartial
	case t.ResultUse == canvas.TakesInput:
		how = argsFromResult
	}
	if how != argsComplete && hasStdinFile(&m.Task) {
		return t, in("task", fieldError("files.stdin", "would replace each item: rename the file, and pass its name in argv"))
	}
	for i, item := range m.Items {
		if len(item) > queue.MaxInline {
			return t, in("items", fieldError("["+strconv.Itoa(i)+"]", "larger than 64 KiB: pass a reference to large data, such as a URL"))
		}
		if kind != canvas.Map && item[0] != '[' {
			return t, in("items", fieldError("["+strconv.Itoa(i)+"]", "must be a list of arguments"))
		}
	}
	own, err := at.under(m.Task.Labels)
	if err != nil {
		return t, in("task", err)
	}
	t.Leaf, err = r.addLeaf(ctx, &m.Task, false, own.labels, how, m.Items)
	if err != nil {
		return t, in("task", err)
	}
	return t, in("items", r.checkItems(ctx, &t, &m.Task, m.Items))
}

// emit receives a node from the canvas compiler.
func (r *Run) emit(at uint32, n *workflow.Node) error {
	if at == canvas.NoLeaf {
		r.parts.node(command.GraphNode{Node: *n})
		return nil
	}
	l := &r.leaves[at]
	node := r.parts.node(command.GraphNode{Node: *n, Call: l.call})
	if n.Kind == workflow.Map {
		r.parts.items(node, l.items)
	}
	*l = leaf{}
	return nil
}

// part returns the run with one part of its graph. The first part also has everything
// that belongs to the whole run.
func (r *Run) part(n int) (command.NewRun, error) {
	run := command.NewRun{ID: r.ID, Part: r.parts.list[n]}
	if n > 0 {
		return run, nil
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(&r.meta)
	run.Kind, run.Meta = r.Kind(), bytes.TrimSpace(b.Bytes())
	for i := range r.calls.Specs {
		run.TTL = max(run.TTL, r.calls.Specs[i].ResultTTL)
	}
	run.TTL = cmp.Or(run.TTL, queue.DefaultResultTTL)
	return run, err
}

// Kind returns the kind of the canvas, such as "chain".
func (r *Run) Kind() string { return r.kind.String() }

// FirstSpec returns the options of the first call.
func (r *Run) FirstSpec() *queue.Spec { return &r.calls.Specs[0] }

// Commands returns the commands that create the run. See Batch.Commands.
func (r *Run) Commands(idem *command.Idempotency) iter.Seq2[command.Command, error] {
	return commands(r.namespace, len(r.parts.list), r.parts.small(), idem, func(n int) (batchPart, error) {
		run, err := r.part(n)
		r.parts.list[n] = command.GraphPart{}
		return batchPart{runs: []command.NewRun{run}}, err
	})
}

// Linked reports whether a call has callbacks. Such a call becomes a run.
func Linked(c *wire.Call) bool { return len(c.Link)+len(c.LinkError) > 0 }
