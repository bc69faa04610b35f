package submit

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Module is a checked upload: a module with the workflows and schedules of its manifest.
type Module struct {
	Info wire.Module

	workflows []*Workflow
	schedules []*Schedule // including those of the workflows
	submitter *Submitter
	namespace string
	old       wire.Module // the newest version before; its version is 0 if there is none
}

// module returns the module if a task with this module name and version belongs to it. A nil
// Module has no tasks.
func (m *Module) module(name string, version uint32) *wire.Module {
	if m == nil || m.Info.Name != name || version != 0 {
		return nil
	}
	return &m.Info
}

// hasFullName reports whether the module has a task with this full name.
func (m *Module) hasFullName(name string) bool {
	return m != nil && slices.ContainsFunc(m.Info.Tasks, func(t wire.ModuleTask) bool { return t.FullName && t.Name == name })
}

// workflow returns a workflow of the module, or nil.
func (m *Module) workflow(name string) *Workflow {
	if m == nil {
		return nil
	}
	for _, w := range m.workflows {
		if w.Name == name {
			return w
		}
	}
	return nil
}

func (m *Module) hasSchedule(name string) bool {
	return slices.ContainsFunc(m.schedules, func(p *Schedule) bool { return p.Name == name })
}

// Module checks an upload. In the manifest, ".TASK" names a task of the same module.
func (s *Submitter) Module(ctx context.Context, namespace string, module *wire.Module) (*Module, error) {
	if err := s.checkDeclarations(module); err != nil {
		return nil, err
	}
	m := &Module{Info: *module, submitter: s, namespace: namespace}
	if d, ok := s.cluster.Document(command.KindModule, namespace, module.Name, 0); ok {
		var err error
		m.old, err = ReadModule(&d)
		if err != nil {
			return nil, err
		}
	}
	if err := m.addDefinitions(ctx, module); err != nil {
		return nil, err
	}
	if s.limits.TaskTimeout < defaultTaskTimeout && usesLongestTimeout(module) {
		m.Info.Warnings = append(slices.Clip(m.Info.Warnings),
			"tasks without a time limit end after "+wire.Duration(s.limits.TaskTimeout).String()+", which is the --max-timeout of the cluster")
	}
	m.Info.Warnings = append(slices.Clip(m.Info.Warnings), m.retryWarnings()...)
	return m, nil
}

// Limits of retryWarnings.
const maxCheckedConnections, maxNamedTasks = 1000, 10

// retryWarnings returns a warning for each exactly_once connection that tasks with a retry policy can use.
func (m *Module) retryWarnings() (warnings []string) {
	retrying := slices.DeleteFunc(slices.Clone(m.Info.Tasks), func(t wire.ModuleTask) bool { return !reliesOnRetryPolicy(&t) })
	if len(retrying) == 0 {
		return nil
	}
	for _, d := range m.submitter.cluster.Documents(command.KindConnection, m.namespace, "", maxCheckedConnections) {
		var c command.Connection
		if json.Unmarshal(d.Body, &c) != nil || string(c.Extra["exactly_once"]) != "true" {
			continue
		}
		var names []string
		for _, t := range retrying {
			if slices.Contains(t.Capabilities, "connection:"+d.Name) || slices.Contains(t.Capabilities, "connection:*") {
				names = append(names, t.Name)
			}
		}
		if len(names) > maxNamedTasks {
			names = append(names[:maxNamedTasks], "and others")
		}
		if len(names) > 0 {
			warnings = append(warnings, fmt.Sprintf("the retry policy of %s no longer applies after a commit on the exactly_once connection %s: "+
				"move the step that can fail into a task of its own, or raise Retry to repeat the commit too", strings.Join(names, ", "), d.Name))
		}
	}
	return warnings
}

// reliesOnRetryPolicy is false for Celery's tasks, which have full names. They ask for each retry explicitly.
func reliesOnRetryPolicy(t *wire.ModuleTask) bool {
	var defaults struct {
		Retry wire.Retry `json:"retry"`
	}
	return !t.FullName && json.Unmarshal(t.Defaults, &defaults) == nil && defaults.Retry.Max > 0
}

// definitionKind is the workflows or the schedules of a module.
type definitionKind struct {
	name     string // of the documents
	declared []wire.ModuleWorkflow
	old      []wire.ModuleWorkflow // of the version before
	stored   *[]wire.ModuleWorkflow
	add      func(context.Context, scope, *wire.ModuleWorkflow) error
}

// addDefinitions checks the workflows and schedules of a manifest. In a DAG folder, a refused one becomes an import error.
func (m *Module) addDefinitions(ctx context.Context, declared *wire.Module) error {
	in := scope{namespace: m.namespace, upload: m, inherited: &inheritance{}, wasAccepted: declared.RollbackOf != 0}
	m.Info.Workflows, m.Info.Schedules, m.Info.ImportErrors = []wire.ModuleWorkflow{}, nil, slices.Clone(declared.ImportErrors)
	for _, kind := range []definitionKind{
		{command.KindWorkflow, declared.Workflows, m.old.Workflows, &m.Info.Workflows, m.addWorkflow},
		{command.KindSchedule, declared.Schedules, m.old.Schedules, &m.Info.Schedules, m.addSchedule},
	} {
		for _, x := range kind.declared {
			err := kind.add(ctx, in, &x)
			switch refused := permanentError(err); {
			case err == nil:
				*kind.stored = append(*kind.stored, x)
			case refused == nil || x.File == "":
				return inManifest(kind.name, x.Name, err)
			default:
				m.Info.ImportErrors = append(m.Info.ImportErrors, wire.ImportError{File: x.File, Line: x.Line, Workflow: x.Name, Message: refused.Detail})
			}
		}
		if err := m.keepLastGood(ctx, in, &kind); err != nil {
			return err
		}
	}
	return nil
}

// longestTimeout matches the timeout of calls that run for as long as the cluster allows.
var longestTimeout = regexp.MustCompile(`"timeout":\s*"max"`)

func usesLongestTimeout(m *wire.Module) bool {
	return slices.ContainsFunc(m.Tasks, func(t wire.ModuleTask) bool { return longestTimeout.Match(t.Defaults) }) ||
		slices.ContainsFunc(m.Workflows, func(w wire.ModuleWorkflow) bool { return longestTimeout.Match(w.Definition) })
}

// inManifest adds the part of the manifest to an error that is the module's fault.
func inManifest(kind, name string, err error) error {
	e := permanentError(err)
	if e == nil || e.Code == wire.CodeNameTaken {
		return err
	}
	return refusal.New(wire.CodeInvalidModule, "%s %q: %s", kind, name, e.Detail)
}

func (m *Module) addWorkflow(ctx context.Context, in scope, x *wire.ModuleWorkflow) error {
	s := m.submitter
	if !IsName(x.Name) {
		return fieldError("name", "not a valid workflow name: "+NameRules["workflow"])
	}
	module := m.Info.Name
	var d wire.WorkflowDefinition
	if err := wire.DecodeNoCopy(x.Definition, &d); err != nil {
		return err
	}
	checked := s.newestVersion(command.KindWorkflow, in.namespace, x.Name)
	if old, ok := s.cluster.Document(command.KindWorkflow, in.namespace, x.Name, 0); ok {
		doc, err := ReadWorkflow(&old)
		if err != nil {
			return err
		}
		if doc.Module != module {
			return refusal.New(wire.CodeNameTaken,
				"workflow %q already exists and does not belong to module %s: delete it, or rename the module's workflow", x.Name, module)
		}
	}
	m.bindCalls(&d, x.ModuleVersion)
	text, err := json.Marshal(&d)
	if err != nil {
		return err
	}
	w, err := s.workflow(ctx, in, x.Name, text, &d)
	if err == nil && x.File != "" {
		err = w.checkPools()
	}
	if err != nil {
		return err
	}
	w.Doc.Module, w.ifVersion = module, checked
	m.workflows = append(m.workflows, w)
	if w.Schedule != nil {
		m.schedules = append(m.schedules, w.Schedule)
	}
	return nil
}

func (m *Module) addSchedule(ctx context.Context, in scope, x *wire.ModuleWorkflow) error {
	s := m.submitter
	if !IsName(x.Name) {
		return fieldError("name", "not a valid schedule name: "+NameRules["schedule"])
	}
	if m.hasSchedule(x.Name) {
		return fieldError("name", "used by the schedule of a workflow of the module: rename one of them")
	}
	module := m.Info.Name
	checked := s.newestVersion(command.KindSchedule, in.namespace, x.Name)
	if _, exists := s.cluster.Schedule(workflow.ScheduleName{Namespace: in.namespace, Name: x.Name}); exists && !contains(m.old.Schedules, x.Name) {
		return refusal.New(wire.CodeNameTaken,
			"schedule %q already exists and does not belong to module %s: delete it, or rename the module's schedule", x.Name, module)
	}
	var d wire.ScheduleDefinition
	if err := wire.DecodeNoCopy(x.Definition, &d); err != nil {
		return err
	}
	m.bindCalls(&d, x.ModuleVersion)
	p, err := s.schedule(ctx, in, x.Name, &d)
	if err == nil {
		p.ifVersion = checked
		m.schedules = append(m.schedules, p)
	}
	return err
}

// bindCalls gives the calls of the module's own tasks their full names, and a version of the module. 0 is the newest.
func (m *Module) bindCalls(definition any, version uint32) {
	qualify := qualifier(m.Info.Name)
	changeCalls(definition, func(call *wire.Call) {
		qualify(call)
		if call.Version == 0 && strings.HasPrefix(call.Task, m.Info.Name+".") {
			call.Version = int(version)
		}
	})
}

func contains(list []wire.ModuleWorkflow, name string) bool {
	return slices.ContainsFunc(list, func(w wire.ModuleWorkflow) bool { return w.Name == name })
}

// moduleDoc is the body of a module's document.
type moduleDoc struct {
	wire.Module
	// PackedTasks replaces a long list of tasks by its JSON in gzip. The thousands of tasks of a DAG folder differ in little but their names.
	PackedTasks []byte `json:"packed_tasks,omitempty"`
}

func encodeModule(m *wire.Module) ([]byte, error) {
	doc := moduleDoc{Module: *m}
	tasks, err := json.Marshal(m.Tasks)
	if len(tasks) > queue.MaxModuleTasks {
		return nil, refusal.New(wire.CodeTooLarge, "the manifest is too large: its %d tasks need %d KiB; the limit is %d KiB. Split the module",
			len(m.Tasks), len(tasks)>>10, queue.MaxModuleTasks>>10)
	}
	if len(tasks) > command.MaxCommand {
		doc.Tasks = nil
		doc.PackedTasks, err = compress(tasks)
	}
	if err != nil {
		return nil, fmt.Errorf("write module document: %w", err)
	}
	return json.Marshal(&doc)
}

func decodeModule(body []byte) (wire.Module, error) {
	var doc moduleDoc
	if err := json.Unmarshal(body, &doc); err != nil || doc.PackedTasks == nil {
		return doc.Module, err
	}
	tasks, err := decompress(doc.PackedTasks)
	if err == nil {
		err = json.Unmarshal(tasks, &doc.Tasks)
	}
	return doc.Module, err
}

// MaxModuleSize returns an upper bound for the size of a module's document after ReadModule has decompressed it.
func MaxModuleSize(d *command.Document) int {
	if bytes.Contains(d.Body, []byte(`"packed_tasks":`)) {
		return len(d.Body) + queue.MaxModuleTasks
	}
	return len(d.Body)
}

// ReadModule decodes the document of a module.
func ReadModule(d *command.Document) (wire.Module, error) {
	m, err := decodeModule(d.Body)
	if err != nil {
		return m, fmt.Errorf("read document of module %s version %d: %w", d.Name, d.Version, err)
	}
	m.Name = d.Name
	m.Version = d.Version
	m.Digest = d.Digest
	m.InUseBy = d.Live
	m.CreatedAt = wire.At(d.CreatedAt)
	if m.Tasks == nil {
		m.Tasks = []wire.ModuleTask{}
	}
	if m.Workflows == nil {
		m.Workflows = []wire.ModuleWorkflow{}
	}
	return m, nil
}

// FindModule returns a version of a module, 0 being the newest.
func (s *Submitter) FindModule(namespace, name string, version uint32) (command.Document, error) {
	d, ok := s.cluster.Document(command.KindModule, namespace, name, version)
	switch {
	case ok:
		return d, nil
	case version == 0:
		return d, refusal.New(wire.CodeModuleNotFound, "no module %q in namespace %q: upload it with PUT /v1/modules/%s", name, namespace, name)
	}
	return d, refusal.New(wire.CodeModuleNotFound,
		"module %q in namespace %q has no version %d: GET /v1/modules/%s lists its versions", name, namespace, version, name)
}
