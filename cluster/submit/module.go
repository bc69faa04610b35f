package submit

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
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
		if m.old, err = ReadModule(&d); err != nil {
			return nil, err
		}
	}
	in := scope{namespace: namespace, upload: m, inherited: &inheritance{}}
	for i := range module.Workflows {
		w, err := s.manifestWorkflow(ctx, in, &module.Workflows[i])
		if err != nil {
			return nil, inManifest("workflow", module.Workflows[i].Name, err)
		}
		m.workflows = append(m.workflows, w)
		if w.Schedule != nil {
			m.schedules = append(m.schedules, w.Schedule)
		}
	}
	for i := range module.Schedules {
		p, err := s.manifestSchedule(ctx, in, &module.Schedules[i])
		if err != nil {
			return nil, inManifest("schedule", module.Schedules[i].Name, err)
		}
		m.schedules = append(m.schedules, p)
	}
	if s.limits.TaskTimeout < defaultTaskTimeout && usesLongestTimeout(module) {
		m.Info.Warnings = append(slices.Clip(m.Info.Warnings),
			"tasks without a time limit end after "+wire.Duration(s.limits.TaskTimeout).String()+", which is the --max-timeout of the cluster")
	}
	return m, nil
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
	return Refuse(wire.CodeInvalidModule, "%s %q: %s", kind, name, e.Detail)
}

func (s *Submitter) manifestWorkflow(ctx context.Context, in scope, x *wire.ModuleWorkflow) (*Workflow, error) {
	if !IsName(x.Name) {
		return nil, fieldError("name", "not a valid workflow name: "+NameRules["workflow"])
	}
	module := in.upload.Info.Name
	var d wire.WorkflowDefinition
	if err := wire.DecodeWorkflow(x.Definition, &d); err != nil {
		return nil, err
	}
	checked := s.newestVersion(command.KindWorkflow, in.namespace, x.Name)
	if old, ok := s.cluster.Document(command.KindWorkflow, in.namespace, x.Name, 0); ok {
		doc, err := ReadWorkflow(&old)
		if err != nil {
			return nil, err
		}
		if doc.Module != module {
			return nil, Refuse(wire.CodeNameTaken,
				"workflow %q already exists and does not belong to module %s: delete it, or rename the module's workflow", x.Name, module)
		}
	}
	qualifyDefinition(&d, module+".")
	text, err := json.Marshal(&d)
	if err != nil {
		return nil, err
	}
	w, err := s.workflow(ctx, in, x.Name, text, &d)
	if err == nil {
		w.Doc.Module, w.ifVersion = module, checked
	}
	return w, err
}

func (s *Submitter) manifestSchedule(ctx context.Context, in scope, x *wire.ModuleWorkflow) (*Schedule, error) {
	if !IsName(x.Name) {
		return nil, fieldError("name", "not a valid schedule name: "+NameRules["schedule"])
	}
	if in.upload.hasSchedule(x.Name) {
		return nil, fieldError("name", "used by the schedule of a workflow of the module: rename one of them")
	}
	module := in.upload.Info.Name
	checked := s.newestVersion(command.KindSchedule, in.namespace, x.Name)
	if _, exists := s.cluster.Schedule(workflow.ScheduleName{Namespace: in.namespace, Name: x.Name}); exists && !contains(in.upload.old.Schedules, x.Name) {
		return nil, Refuse(wire.CodeNameTaken,
			"schedule %q already exists and does not belong to module %s: delete it, or rename the module's schedule", x.Name, module)
	}
	var d wire.ScheduleDefinition
	if err := wire.DecodeSchedule(x.Definition, &d); err != nil {
		return nil, err
	}
	qualifyDefinition(&d, module+".")
	p, err := s.schedule(ctx, in, x.Name, &d)
	if err == nil {
		p.ifVersion = checked
	}
	return p, err
}

func contains(list []wire.ModuleWorkflow, name string) bool {
	return slices.ContainsFunc(list, func(w wire.ModuleWorkflow) bool { return w.Name == name })
}

// ReadModule decodes the document of a module.
func ReadModule(d *command.Document) (wire.Module, error) {
	var m wire.Module
	if err := json.Unmarshal(d.Body, &m); err != nil {
		return m, fmt.Errorf("read document of module %s version %d: %w", d.Name, d.Version, err)
	}
	m.Name, m.Version, m.Digest, m.InUseBy, m.CreatedAt = d.Name, d.Version, d.Digest, d.Live, wire.At(d.CreatedAt)
	if m.Tasks == nil {
		m.Tasks = []wire.ModuleTask{}
	}
	if m.Workflows == nil {
		m.Workflows = []wire.ModuleWorkflow{}
	}
	return m, nil
}
