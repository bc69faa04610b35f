package submit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/codec"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/canvas"
	"github.com/windrow-dev/windrow/workflow/definition"
)

// Workflow is a checked definition, which becomes a version of a workflow.
type Workflow struct {
	Name string
	Doc  WorkflowDoc
	// Schedule has the name of the workflow and runs it. It is nil if the definition has none.
	Schedule *Schedule

	graph   *Run
	options command.WorkflowOptions
	// ifVersion is the version of the stored workflow whose owner an upload has checked.
	ifVersion uint32
}

// DefinitionSize is the memory that a byte of a definition can need while it is checked, in bytes.
const DefinitionSize = 256

// Workflow checks a definition, and that everything it calls exists. text is the JSON that d
// was read from.
func (s *Submitter) Workflow(ctx context.Context, namespace, name string, text []byte, d *wire.WorkflowDefinition) (*Workflow, error) {
	return s.workflow(ctx, scope{namespace: namespace}, name, text, d)
}

func (s *Submitter) workflow(ctx context.Context, in scope, name string, text []byte, d *wire.WorkflowDefinition) (*Workflow, error) {
	w := &Workflow{Name: name, graph: s.newRun(in)}
	nodes, err := definition.Compile(ctx, d)
	if err == nil && !in.wasAccepted {
		err = definition.Lint(d, nodes)
	}
	if err != nil {
		return nil, err
	}
	for i := range nodes {
		if err := w.addNode(ctx, &nodes[i]); err != nil {
			return nil, inNode(&nodes[i], err)
		}
	}
	for i := range nodes {
		if err := w.addCallbacks(ctx, uint32(i), &nodes[i]); err != nil {
			return nil, inNode(&nodes[i], err)
		}
	}
	w.options = optionsOf(d)
	w.options.Plan = w.graph.ID
	w.Doc = WorkflowDoc{Description: d.Description, Tags: d.Tags, Params: d.Params, Tasks: uint32(len(d.Tasks)),
		Outlets: nodesByAsset(d, func(n *wire.WorkflowNode) []string { return n.Outlets }),
		Inlets:  nodesByAsset(d, func(n *wire.WorkflowNode) []string { return n.Inlets })}
	if err := w.Doc.setDefinition(text); err != nil {
		return nil, fmt.Errorf("compress the definition: %w", err)
	}
	if err := checkParams(d); err != nil {
		return nil, err
	}
	w.Schedule, err = s.workflowSchedule(ctx, in, name, d)
	return w, err
}

func optionsOf(d *wire.WorkflowDefinition) command.WorkflowOptions {
	o := command.WorkflowOptions{MaxRuns: uint32(d.MaxActiveRuns), MaxTasks: uint32(d.MaxActiveTasks), TTL: queue.DefaultRunTTL,
		PauseAfter: uint32(d.PauseAfterFailures), Leaves: d.RunState == "leaves", FailFast: d.FailFast, ShareFiles: d.ShareFiles}
	sum := sha256.Sum256(d.Params)
	o.ParamsDigest = [16]byte(sum[:])
	for _, x := range [...]struct {
		from *wire.Duration
		to   *int64
	}{{d.Timeout, &o.Timeout}, {d.Deadline, &o.Deadline}, {d.RunTTL, &o.TTL}} {
		if x.from != nil {
			*x.to = int64(*x.from)
		}
	}
	return o
}

// inNode adds the node to an error about one of its calls.
func inNode(n *definition.Node, err error) error {
	at := "tasks." + n.Name
	if name, i, ok := strings.Cut(n.Name, "-"); n.Rule >= workflow.RunSucceeded && ok {
		at = name + "[" + i + "]"
	}
	if n.Field != "" {
		at += "." + n.Field
	}
	if e, ok := errors.AsType[*refusal.Error](err); ok && e.Field != "" {
		own := *e
		own.Field = at + "." + e.Field
		own.Detail = own.Field + ": " + e.Detail
		return &own
	}
	return wire.InField(at, err)
}

// addNode adds a node with the call of its task.
func (w *Workflow) addNode(ctx context.Context, s *definition.Node) error {
	known := argsComplete
	if s.Rendered {
		known = argsFromResult
	}
	call := s.Call
	if !s.Builtin {
		if _, err := w.checkTask(ctx, &call); err != nil {
			return err
		}
	}
	starts, err := w.startedBy(ctx, s)
	if err != nil {
		return err
	}
	g := w.graph
	at, err := g.addLeaf(ctx, &call, false, call.Labels, known, nil)
	if err != nil {
		return err
	}
	n := command.GraphNode{Node: s.Node, Call: g.leaves[at].call, Decide: s.Ask, Past: s.Past, Deadline: s.Deadline, Outlets: s.Outlets, Starts: starts}
	files, err := g.files.claim(ctx, s.Files)
	if err != nil {
		return err
	}
	n.Call.Blobs = append(n.Call.Blobs, files...)
	if s.Rules != nil {
		n.Logic, err = json.Marshal(s.Rules)
		if err != nil {
			return err
		}
		if s.Rules.Answer != nil {
			n.Assignees = s.Rules.Answer.Assignees
		}
	}
	g.parts.node(n)
	g.leaves = g.leaves[:at]
	return g.inherited.add(len(n.Logic))
}

// startedBy returns the module or the workflow of the runs that a node starts.
func (w *Workflow) startedBy(ctx context.Context, s *definition.Node) (command.DocumentVersion, error) {
	switch {
	case s.Repeats != nil:
		found, err := w.checkTask(ctx, s.Repeats)
		return command.DocumentVersion{Kind: command.KindModule, Name: found.module, Version: uint32(s.Repeats.Version)}, err
	case s.Child != nil:
		return command.DocumentVersion{Kind: command.KindWorkflow, Name: s.Child.Name, Version: uint32(s.Child.Version)}, nil
	}
	return command.DocumentVersion{}, nil
}

// checkTask checks that the task of a call exists, and returns it.
func (w *Workflow) checkTask(ctx context.Context, c *wire.Call) (taskName, error) {
	g := w.graph
	if c.Task == g.task {
		return g.found, nil
	}
	found, err := g.submitter.findTask(ctx, g.scope, c.Task, uint32(c.Version))
	if err != nil {
		return found, err
	}
	return found, g.submitter.checkTask(ctx, g.scope, &queue.Spec{Module: found.module, Task: found.task, Version: uint32(c.Version)}, "task")
}

// maxCallbacks limits the callbacks of all nodes. Defaults could multiply them.
const maxCallbacks = 2 * wire.MaxWorkflowNodes

// addCallbacks adds the link and link_error of a node. They are canvases after it.
func (w *Workflow) addCallbacks(ctx context.Context, node uint32, s *definition.Node) error {
	if s.Call.Link == nil && s.Call.LinkError == nil {
		return nil
	}
	tree := canvas.Tree{}
	if err := w.graph.links(ctx, &tree, s.Call.Link, s.Call.LinkError, canvasScope{given: true, labels: s.Call.Labels}); err != nil {
		return err
	}
	base, own := w.graph.parts.nodes, true
	place := func(n uint32) uint32 { // the compiler numbers the node itself as 0
		if n == 0 {
			return node
		}
		return base + n - 1
	}
	if len(w.graph.leaves) > maxCallbacks {
		return fieldError("link", fmt.Sprintf("the steps have more than %d callbacks in total, including those from defaults", maxCallbacks))
	}
	return canvas.Compile(&tree, func(leaf uint32, n *workflow.Node) error {
		if own {
			own = false
			return nil
		}
		if n.Kind != workflow.Task {
			return fieldError("link", "link and link_error of a step accept only calls and chains of calls: use steps of the workflow for more")
		}
		n.Name = s.Name + strings.TrimPrefix(n.Name, "task")
		for i, u := range n.Ups {
			n.Ups[i] = place(u)
		}
		if n.From != workflow.NoNode {
			n.From = place(n.From)
		}
		n.First = place(n.First)
		return w.graph.emit(leaf, n)
	})
}

// Commands returns the commands that create the version. The last one stores the workflow with
// its schedule, or nothing, and has the result. Those before it bring a large graph. If
// ifVersion is not 0, it must be the newest version.
func (w *Workflow) Commands(ifVersion uint32) iter.Seq2[command.Command, error] {
	return func(yield func(command.Command, error) bool) {
		put, stage, err := w.put(ifVersion, true)
		if err != nil {
			yield(nil, err)
			return
		}
		for _, part := range stage {
			if !yield(part, nil) {
				return
			}
		}
		schedule, exists := w.storedSchedule()
		switch {
		case w.Schedule != nil:
			yield(&command.PutWorkflow{Workflow: *put, Schedule: w.Schedule.Command(schedule.LastTick)}, nil)
		case exists:
			yield(&command.PutWorkflow{Workflow: *put}, nil)
		default:
			yield(put, nil)
		}
	}
}

// storedSchedule returns the present schedule of the workflow. It returns false if there is none
// or if it runs something else.
func (w *Workflow) storedSchedule() (workflow.ScheduleView, bool) {
	v, ok := w.graph.submitter.cluster.Schedule(workflow.ScheduleName{Namespace: w.graph.namespace, Name: w.Name})
	return v, ok && BelongsToWorkflow(&v)
}

// Outdated reports whether the schedule had a tick since the commands were built. If so, a
// conflict may be gone after checking the definition again.
func (w *Workflow) Outdated() bool {
	return w.Schedule != nil && w.Schedule.outdated(w.graph.submitter)
}

// put returns the command for the version. If the graph does not fit it, or inline is false,
// stage has the commands that bring the graph before.
func (w *Workflow) put(ifVersion uint32, inline bool) (put *command.PutDocument, stage []*command.Stage, err error) {
	body, err := json.Marshal(&w.Doc)
	if err != nil {
		return nil, nil, err
	}
	if len(body) > command.MaxCommand {
		return nil, nil, refusal.New(wire.CodeTooLarge, "the definition is too large: %d KiB compressed; the limit is %d. "+
			"Move parts into workflows of their own (steps of kind workflow), and pass large inputs as references", len(body)>>10, command.MaxCommand>>10)
	}
	g := w.graph
	put = &command.PutDocument{Kind: command.KindWorkflow, Namespace: g.namespace, Name: w.Name,
		Body: body, Digest: w.digest(body), IfVersion: ifVersion, Workflow: &w.options}
	if inline && g.parts.small() && g.parts.size+len(body) <= command.MaxCommand {
		put.Graph = &g.parts.list[0]
		return put, nil, nil
	}
	put.Stage, put.Parts = NewID(), uint32(len(g.parts.list))
	for n := range g.parts.list {
		run := command.NewRun{ID: g.ID, Kind: command.KindWorkflow, Part: g.parts.list[n]}
		stage = append(stage, &command.Stage{Namespace: g.namespace, Stage: put.Stage, Part: uint32(n), Runs: []command.NewRun{run}})
	}
	return put, stage, nil
}

// digest identifies the definition and everything that was compiled from it.
func (w *Workflow) digest(body []byte) string {
	sum := sha256.New()
	sum.Write(body)
	for i := range w.graph.parts.list {
		sum.Write(codec.Encode(&w.graph.parts.list[i]))
	}
	own := w.options
	own.Plan = queue.ID{}
	fmt.Fprintf(sum, "%+v", own)
	return "sha256:" + hex.EncodeToString(sum.Sum(nil))
}

// FindWorkflow returns a version of a workflow, 0 being the newest.
func (s *Submitter) FindWorkflow(namespace, name string, version uint32) (command.Document, error) {
	d, ok := s.cluster.Document(command.KindWorkflow, namespace, name, version)
	switch {
	case ok:
		return d, nil
	case version == 0:
		return d, s.noWorkflow(namespace, name)
	}
	return d, refusal.New(wire.CodeNotFound,
		"workflow %q in namespace %q has no version %d: GET /v1/workflows/%s lists its versions", name, namespace, version, name)
}

// noWorkflow returns the error for a missing workflow. Its name may be written like a task's, as MODULE.NAME.
func (s *Submitter) noWorkflow(namespace, name string) error {
	_, own, _ := strings.Cut(name, ".")
	if _, ok := s.cluster.Document(command.KindWorkflow, namespace, own, 0); ok {
		return refusal.New(wire.CodeNotFound, "no workflow %q in namespace %q: use %q, because the name of a workflow does not include its module",
			name, namespace, own)
	}
	return refusal.New(wire.CodeNotFound, "no workflow %q in namespace %q: create it with PUT /v1/workflows/%s", name, namespace, name)
}
