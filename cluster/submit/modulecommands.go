package submit

import (
	"bytes"
	"context"
	"encoding/json"
	"iter"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/sdk/wire"
	"github.com/windrow-dev/windrow/workflow"
)

// Commands returns the commands that upload the module. Only the last one changes anything that
// users see: it stores the module with all of its workflows and schedules, or nothing. Those
// before it bring large graphs, and the documents of a large upload.
func (m *Module) Commands() iter.Seq2[command.Command, error] {
	return func(yield func(command.Command, error) bool) {
		upload, stages, err := m.command()
		if err != nil {
			yield(nil, err)
			return
		}
		if command.SizeOf(upload) > maxUpload {
			stages = append(stages, stageDocuments(upload)...)
		}
		for _, stage := range stages {
			if !yield(stage, nil) {
				return
			}
		}
		if len(upload.Workflows)+len(upload.Schedules)+len(upload.Delete) == 0 && upload.Parts == 0 {
			yield(&upload.Module, nil)
			return
		}
		yield(upload, nil)
	}
}

// stageDocuments moves the workflows and schedules of an upload to the parts of a stage.
func stageDocuments(upload *command.PutModule) (parts []*command.Stage) {
	upload.Stage = NewID()
	var part *command.Stage
	size := 0
	for _, d := range slices.Concat(upload.Workflows, upload.Schedules) {
		more := command.SizeOf(&d)
		if part == nil || size+more > command.MaxCommand {
			part = &command.Stage{Namespace: upload.Module.Namespace, Stage: upload.Stage, Part: uint32(len(parts))}
			parts, size = append(parts, part), 0
		}
		part.Documents = append(part.Documents, d)
		size += more
	}
	upload.Workflows, upload.Schedules, upload.Parts = nil, nil, uint32(len(parts))
	return parts
}

// Effects returns all that the upload stores and deletes, as one command. It can be too large for the log.
func (m *Module) Effects() (*command.PutModule, error) {
	upload, _, err := m.command()
	return upload, err
}

// CheckModule returns what an upload would store, without a version.
func (s *Submitter) CheckModule(ctx context.Context, namespace string, module *wire.Module) (wire.Module, error) {
	m, err := s.Module(ctx, namespace, module)
	if err != nil {
		return wire.Module{}, err
	}
	_, _, err = m.command()
	return m.Stored(), err
}

// Stored returns the module without the definitions of its workflows and schedules.
func (m *Module) Stored() wire.Module {
	info := m.Info
	info.Workflows, info.Schedules = namesOf(info.Workflows), namesOf(info.Schedules)
	return info
}

func (m *Module) command() (upload *command.PutModule, stages []*command.Stage, err error) {
	upload = &command.PutModule{Previous: m.old.Version}
	upload.Module, err = m.document()
	if err != nil {
		return nil, nil, err
	}
	graphs := 0 // bytes of the graphs in the command
	for _, w := range m.workflows {
		size := w.graph.parts.size
		put, stage, err := w.put(w.ifVersion, graphs+size <= command.MaxCommand)
		if err != nil {
			return nil, nil, err
		}
		if put.Graph != nil {
			graphs += size
		}
		upload.Workflows, stages = append(upload.Workflows, *put), append(stages, stage...)
	}
	for _, p := range m.schedules {
		v, _ := m.storedSchedule(p.Name)
		upload.Schedules = append(upload.Schedules, *p.Command(v.LastTick))
	}
	upload.Delete = m.dropped()
	return upload, stages, checkUploadSize(upload)
}

// checkUploadSize refuses an upload that is too large even if its documents are staged.
func checkUploadSize(upload *command.PutModule) error {
	if size := command.SizeOf(upload); size > queue.MaxStagedDocuments {
		return refusal.New(wire.CodeTooLarge, "the manifest is too large: its %d workflows and %d schedules need %d KiB; the limit is %d KiB. Split the module",
			len(upload.Workflows), len(upload.Schedules), size>>10, queue.MaxStagedDocuments>>10)
	}
	last := &command.PutModule{Module: upload.Module, Delete: upload.Delete}
	if upload.Module.Size() > queue.MaxDocument || command.SizeOf(last) > maxUpload {
		return refusal.New(wire.CodeTooLarge,
			"the manifest is too large: the list of its %d tasks and %d workflows needs %d KiB; the limit is %d KiB. Split the module",
			len(upload.Module.Attributes.Tasks), len(upload.Workflows), command.SizeOf(last)>>10, queue.MaxDocument>>10)
	}
	return nil
}

// maxUpload is the limit for the last command of an upload. It leaves room for its envelope in the log.
const maxUpload = queue.MaxProposal - 1<<10

// document returns the command for the module itself.
func (m *Module) document() (put command.PutDocument, err error) {
	info := m.Stored()
	body, err := encodeModule(&info)
	if err != nil {
		return put, err
	}
	put = command.PutDocument{Kind: command.KindModule, Namespace: m.namespace, Name: info.Name, Digest: info.Digest, Body: body, Blobs: []string{info.Digest}}
	put.Attributes.SDK = info.SDK
	for _, p := range info.Parts {
		put.Attributes.Parts = append(put.Attributes.Parts, p.Digest)
	}
	for _, t := range info.Tasks {
		put.Attributes.Tasks = append(put.Attributes.Tasks, t.Name)
		if t.FullName {
			put.Attributes.FullNames = append(put.Attributes.FullNames, t.Name)
		}
	}
	slices.Sort(put.Attributes.Tasks)
	slices.Sort(put.Attributes.FullNames)
	if m.changesDefaults() || m.changesDeclarations() {
		put.IfVersion = m.old.Version // creates a new version although the bytes are the same
	}
	return put, nil
}

// namesOf returns a copy of a manifest's list without the definitions.
func namesOf(list []wire.ModuleWorkflow) []wire.ModuleWorkflow {
	out := slices.Clone(list)
	for i := range out {
		out[i].Definition = nil
	}
	return out
}

// Kinds of modules that differ from others.
const (
	KindCommand = "command" // has one task, main
	KindScript  = "script"  // is a source archive
)

// changesDeclarations reports whether a script has the same bytes as the newest version, but has another SDK or
// declares something else. This happens after an upgrade of windrowd, and if DAG files read variables.
// The same holds for a component that is uploaded with other access.
func (m *Module) changesDeclarations() bool {
	if m.old.Digest != m.Info.Digest || m.Info.Kind != KindScript && !m.Info.Component {
		return false
	}
	declarations := func(x *wire.Module) ([]byte, error) {
		list := []any{x.SDK, append([]wire.ModuleTask{}, x.Tasks...)}
		if x.Import != nil {
			list = append(list, namesOf(slices.Concat(x.Workflows, x.Schedules)), x.ImportErrors, x.Warnings, x.Import.Variables, x.Import.Connections)
		}
		return json.Marshal(list)
	}
	before, err1 := declarations(&m.old)
	after, err2 := declarations(&m.Info)
	return err1 == nil && err2 == nil && !bytes.Equal(before, after)
}

// changesDefaults reports whether the upload has the same bytes as the newest version, but other
// default arguments. Only commands can: the bytes of other modules contain all defaults.
func (m *Module) changesDefaults() bool {
	a, b := &m.old, &m.Info
	return a.Digest == b.Digest && a.Kind == KindCommand && b.Kind == KindCommand && len(a.Tasks) == 1 && len(b.Tasks) == 1 &&
		!bytes.Equal(a.Tasks[0].Defaults, b.Tasks[0].Defaults)
}

func (m *Module) storedSchedule(name string) (workflow.ScheduleView, bool) {
	return m.submitter.cluster.Schedule(workflow.ScheduleName{Namespace: m.namespace, Name: name})
}

// dropped returns the workflows and schedules that the previous version has declared and this
// one does not.
func (m *Module) dropped() (list []command.DeleteDocument) {
	drop := func(kind, name string) {
		list = append(list, command.DeleteDocument{Kind: kind, Namespace: m.namespace, Name: name})
	}
	for _, x := range m.old.Schedules {
		if !m.hasSchedule(x.Name) {
			drop(command.KindSchedule, x.Name)
		}
	}
	dropOwn := func(workflow string) {
		if v, ok := m.storedSchedule(workflow); ok && BelongsToWorkflow(&v) && !m.hasSchedule(workflow) && !contains(m.old.Schedules, workflow) {
			drop(command.KindSchedule, workflow)
		}
	}
	for _, w := range m.workflows {
		dropOwn(w.Name)
	}
	for _, x := range m.old.Workflows {
		if m.workflow(x.Name) == nil {
			dropOwn(x.Name)
			drop(command.KindWorkflow, x.Name)
		}
	}
	return list
}

// Outdated reports whether the module, or one of its workflows and schedules, has changed since the
// upload was checked. If so, a conflict may be gone after checking it again.
func (m *Module) Outdated() bool {
	s := m.submitter
	d, _ := s.cluster.Document(command.KindModule, m.namespace, m.Info.Name, 0)
	return d.Version != m.old.Version || slices.ContainsFunc(m.schedules, func(p *Schedule) bool { return p.outdated(s) }) ||
		slices.ContainsFunc(m.workflows, func(w *Workflow) bool {
			return w.ifVersion != s.newestVersion(command.KindWorkflow, m.namespace, w.Name)
		})
}
