package submit

import (
	"cmp"
	"container/list"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/queue/schema"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// taskDefaults holds what a module declares for one task: the schema of its arguments and the
// default options of its calls. Nil declares nothing.
type taskDefaults struct {
	params             *schema.Schema
	defaults           *wire.Call
	onRetry, onFailure string
	// paramsText and resultText are the declared schemas, to compare versions.
	paramsText, resultText string
	startsWorkflows        bool // it has the capability "workflows"
	// unreadable is the refusal for new calls if this program cannot read the declaration, for example because a newer one
	// has stored it. Running them anyway would lose options such as ack and redact. Existing tasks can still finish.
	unreadable error
}

// options returns the default options, or nil.
func (d *taskDefaults) options() *wire.Call {
	if d == nil {
		return nil
	}
	return d.defaults
}

// refusal returns an error if no new call can be accepted.
func (d *taskDefaults) refusal() error {
	if d == nil {
		return nil
	}
	return d.unreadable
}

// apply fills in the options that a call does not have.
func (d *taskDefaults) apply(c *wire.Call) {
	if d != nil && d.defaults != nil {
		c.Fill(d.defaults)
	}
}

// checkTaskDefaults checks a declaration of an upload as strictly as the options of a call.
func checkTaskDefaults(t *wire.ModuleTask, l *Limits) error {
	d, err := parseTaskDefaults(t, "", l)
	if err != nil || d == nil || d.defaults == nil {
		return err
	}
	if err := checkOptions(*d.defaults, l); err != nil {
		return fmt.Errorf("task %q: defaults: %w", t.Name, err)
	}
	return nil
}

// parseTaskDefaults decodes a declaration. It does not compare the options with the node's limits, which can be lower
// than at the upload: each call is checked after its defaults are applied, and can override one that is too high.
func parseTaskDefaults(t *wire.ModuleTask, language string, l *Limits) (*taskDefaults, error) {
	d := &taskDefaults{
		onRetry: t.OnRetry, onFailure: t.OnFailure, paramsText: string(t.Params), resultText: string(t.Result),
		startsWorkflows: slices.Contains(t.Capabilities, "workflows"),
	}
	var err error
	if len(t.Params) > 0 && string(t.Params) != "null" {
		d.params, err = schema.Compile(t.Params)
		if err != nil {
			return nil, fmt.Errorf("task %q: params: %w", t.Name, err)
		}
	}
	if len(t.Defaults) > 0 && string(t.Defaults) != "null" {
		d.defaults, err = parseDefaults(t.Defaults)
		if err != nil {
			return nil, fmt.Errorf("task %q: defaults: %w", t.Name, err)
		}
	}
	if language == "python" {
		d.defaults = cmp.Or(d.defaults, &wire.Call{})
		d.defaults.Memory = cmp.Or(d.defaults.Memory, new(wire.Size(min(queue.DefaultPythonMemory, l.Memory))))
	}
	if *d == (taskDefaults{}) {
		return nil, nil
	}
	return d, nil
}

// maxDefaults limits the bytes of one task's default options.
const maxDefaults = 16 << 10

func parseDefaults(raw []byte) (*wire.Call, error) {
	if len(raw) > maxDefaults {
		return nil, fmt.Errorf("%d bytes; the limit is %d", len(raw), maxDefaults)
	}
	var d wire.TaskDefaults
	if err := wire.Decode(raw, &d); err != nil {
		return nil, err
	}
	return &d.Call, nil
}

// checkOptions checks options without a task.
func checkOptions(options wire.Call, l *Limits) error {
	options.Stdin = "" // depends on the input
	_, err := resolveOptions(taskName{}, &options, nil, l)
	return err
}

// maxManifest limits the bytes that a module declares for all of its tasks.
const maxManifest = queue.MaxModuleTasks

// checkDeclarations refuses a module whose tasks have invalid schemas or defaults.
func (s *Submitter) checkDeclarations(m *wire.Module) error {
	if err := wire.CheckNetwork(m.Network); err != nil {
		return refusal.New(wire.CodeInvalidModule, "network: %v", err)
	}
	size := 0
	for i := range m.Tasks {
		if err := wire.CheckNetwork(m.Tasks[i].Network()); err != nil {
			return refusal.New(wire.CodeInvalidModule, "task %q: network: %v", m.Tasks[i].Name, err)
		}
		size += len(m.Tasks[i].Description) + len(m.Tasks[i].Params) + len(m.Tasks[i].Result) + len(m.Tasks[i].Defaults)
		if err := checkTaskDefaults(&m.Tasks[i], &s.limits); err != nil {
			return refusal.New(wire.CodeInvalidModule, "%v", err)
		}
	}
	if size > maxManifest {
		return refusal.New(wire.CodeInvalidModule,
			"the descriptions, params and defaults of the module's tasks have %d bytes in total; the limit is %d", size, maxManifest)
	}
	return nil
}

// FailureCallback returns the task that a module has declared as a callback for an attempt that
// was ended from outside, such as ".alert", or "". retry says whether the task is tried again.
func (s *Submitter) FailureCallback(spec *queue.Spec, retry bool) (string, error) {
	d, err := s.findTaskDefaults(scope{namespace: spec.Namespace}, spec.Module, spec.Task, spec.Version)
	switch {
	case err != nil || d == nil:
		return "", err
	case retry:
		return d.onRetry, nil
	}
	return d.onFailure, nil
}

// findTaskDefaults returns what a module declares for a task.
func (s *Submitter) findTaskDefaults(in scope, module, task string, version uint32) (*taskDefaults, error) {
	if m := in.upload.module(module, version); m != nil {
		for i := range m.Tasks {
			if m.Tasks[i].Name == task {
				return parseTaskDefaults(&m.Tasks[i], m.Language, &s.limits)
			}
		}
		return nil, nil
	}
	d, ok := s.cluster.Document(command.KindModule, in.namespace, module, version)
	if !ok || !slices.Contains(d.Attributes.Tasks, task) {
		return nil, nil
	}
	k := taskDefaultsKey{in.namespace, module, d.Version, task}
	if t, ok := s.taskDefaults.get(k); ok {
		return t, nil
	}
	t, cost, err := s.loadTaskDefaults(&d, task)
	if err == nil {
		s.taskDefaults.put(k, t, cost)
	}
	return t, err
}

// loadTaskDefaults reads them from a module's document. cost is what they take in the cache.
func (s *Submitter) loadTaskDefaults(d *command.Document, task string) (t *taskDefaults, cost int, err error) {
	doc, err := ReadModule(d)
	if err != nil {
		return nil, 0, err
	}
	cost = entryCost
	for i := range doc.Tasks {
		x := &doc.Tasks[i]
		if x.Name != task {
			continue
		}
		cost += textCost*(len(x.Params)+len(x.Defaults)) + len(x.Result)
		if t, err = parseTaskDefaults(x, doc.Language, &s.limits); err != nil {
			s.log.Warn("calls are refused: the task's schema or defaults cannot be read", slog.String("module", d.Name), slog.Any("error", err))
			refusal := fieldError("task", fmt.Sprintf("this node cannot read module %s: %v: upgrade the node, or upload the module again", d.Name, err))
			t = &taskDefaults{onRetry: x.OnRetry, onFailure: x.OnFailure, unreadable: refusal}
		}
	}
	return t, cost, nil
}

// checkTask checks that a task exists. If this node does not know it, it catches up once.
func (s *Submitter) checkTask(ctx context.Context, in scope, spec *queue.Spec, field string) error {
	if m := in.upload.module(spec.Module, spec.Version); m != nil {
		if slices.ContainsFunc(m.Tasks, func(t wire.ModuleTask) bool { return t.Name == spec.Task }) {
			return nil
		}
		return &refusal.Error{Code: wire.CodeTaskNotFound, Field: field, Detail: "the module has no task " + spec.Task}
	}
	if spec.Module == queue.Builtin {
		if _, err := s.builtin(ctx, spec.Task); err != nil {
			return err
		}
	}
	look := func() (known, has bool) {
		d, ok := s.cluster.Document(command.KindModule, in.namespace, spec.Module, spec.Version)
		return ok, ok && slices.Contains(d.Attributes.Tasks, spec.Task)
	}
	if _, has := look(); has {
		return nil
	}
	if err := s.cluster.CatchUp(ctx); err != nil {
		return err
	}
	known, has := look()
	if has {
		return nil
	}
	e := &refusal.Error{Code: wire.CodeModuleNotFound, Field: field}
	switch {
	case known:
		e.Code = wire.CodeTaskNotFound
		e.Detail = "module " + spec.Module + " has no task " + spec.Task
	case spec.Version != 0:
		e.Detail = "module " + spec.Module + " does not have this version: leave out version to use the newest"
	default:
		e.Detail = "module " + spec.Module + " does not exist in namespace " + in.namespace + ": upload it with PUT /v1/modules/" + spec.Module
	}
	return e
}

// taskDefaultsCache keeps the task defaults that were used last. A module's version never
// changes, so they are never out of date.
type taskDefaultsCache struct {
	mu    sync.Mutex
	by    map[taskDefaultsKey]*list.Element
	order list.List // of *taskDefaultsEntry, the last used one first
	cost  int
}

type taskDefaultsKey struct {
	namespace, module string
	version           uint32
	task              string
}

type taskDefaultsEntry struct {
	key      taskDefaultsKey
	defaults *taskDefaults
	cost     int
}

// Limits of the cache, in bytes. A compiled schema takes about twenty times its text.
const (
	taskDefaultsCacheCost = 64 << 20
	entryCost             = 512
	textCost              = 20
)

func (c *taskDefaultsCache) get(k taskDefaultsKey) (*taskDefaults, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.by[k]
	if !ok {
		return nil, false
	}
	c.order.MoveToFront(e)
	return entryOf(e).defaults, true
}

func (c *taskDefaultsCache) put(k taskDefaultsKey, v *taskDefaults, cost int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, ok := c.by[k]; ok {
		return
	}
	if c.by == nil {
		c.by = map[taskDefaultsKey]*list.Element{}
	}
	c.by[k] = c.order.PushFront(&taskDefaultsEntry{k, v, cost})
	for c.cost += cost; c.cost > taskDefaultsCacheCost && c.order.Len() > 1; {
		last := c.order.Back()
		c.order.Remove(last)
		e := entryOf(last)
		delete(c.by, e.key)
		c.cost -= e.cost
	}
}

func entryOf(e *list.Element) *taskDefaultsEntry {
	return e.Value.(*taskDefaultsEntry) //nolint:forcetypeassert // only put adds elements
}
