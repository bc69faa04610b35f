package state

import (
	"cmp"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// maxRunCode limits the modules and workflows that one run can reach, because its record lists them.
const maxRunCode = 1000

// runCode holds the versions of all modules and workflows that a workflow run and its descendants
// can call without naming a version, ordered by kind and name. They are chosen when the run is
// created, again when it begins or is cleared, and cannot be deleted before it ends.
type runCode []*command.Document

// version returns the version of a module or a workflow, or 0 if the run does not keep it.
func (c runCode) version(kind, name string) uint32 {
	if i, ok := slices.BinarySearchFunc(c, &command.Document{Kind: kind, Name: name}, byKindAndName); ok {
		return c[i].Version
	}
	return 0
}

func byKindAndName(a, b *command.Document) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
}

// apply returns the specs with the versions of their modules.
func (c runCode) apply(specs []queue.Spec) []queue.Spec {
	if len(c) == 0 {
		return specs
	}
	specs = slices.Clone(specs)
	for i := range specs {
		specs[i].Version = cmp.Or(specs[i].Version, c.version(command.KindModule, specs[i].Module))
	}
	return specs
}

func (c runCode) retain() {
	for _, d := range c {
		d.Live++
	}
}

func (c runCode) release() {
	for _, d := range c {
		d.Live--
	}
}

func documentVersion(d *command.Document) command.DocumentVersion {
	return command.DocumentVersion{Kind: d.Kind, Name: d.Name, Version: d.Version}
}

// use notes that the nodes of a workflow call a module or start a workflow. The built-in tasks are
// part of the cluster, not of the code of a run.
func (p *plan) use(v command.DocumentVersion) {
	if v.Kind == "" || v.Kind == command.KindModule && v.Name == queue.Builtin {
		return
	}
	i, found := slices.BinarySearchFunc(p.uses, v, func(a, b command.DocumentVersion) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Version, b.Version))
	})
	if !found {
		p.uses = slices.Insert(p.uses, i, v)
	}
}

// chooseCode returns the code for a new run of a plan: the versions of its parent run, or else the
// newest. It follows child workflows at any depth, and leaves out what does not exist.
func (ws *workflows) chooseCode(namespace string, p *plan, parent runCode) (code runCode, refused *command.Result) {
	seen := map[command.DocumentVersion]bool{}
	for plans := []*plan{p}; len(plans) > 0; plans = plans[1:] {
		ws.entry.Charge(len(plans[0].uses))
		for _, v := range plans[0].uses {
			if seen[v] {
				continue
			}
			seen[v] = true
			if len(seen) > maxRunCode {
				return nil, command.Refuse(command.CodeTooLarge, "too_much_code", maxRunCode)
			}
			d := ws.catalog.Get(documentName(v.Kind, namespace, v.Name)).Version(cmp.Or(v.Version, parent.version(v.Kind, v.Name)))
			if d != nil && v.Version == 0 {
				code = append(code, d)
			}
			if d != nil && d.Workflow != nil {
				plans = append(plans, ws.runTable.plans[d.Workflow.Plan])
			}
		}
	}
	slices.SortFunc(code, byKindAndName)
	return code, nil
}

// repairCode returns the code and the specs with which a run continues after a clear: the named versions, or else the newest.
func (ws *workflows) repairCode(namespace string, p *plan, named command.Versions) (runCode, []queue.Spec, *command.Result) {
	var chosen runCode
	for _, v := range named {
		d := ws.catalog.Get(documentName(v.Kind, namespace, v.Name)).Version(v.Version)
		if d == nil {
			return nil, nil, command.Refuse(command.CodeModuleNotFound, "no_module_version", v.Version, v.Name, namespace)
		}
		chosen = append(chosen, d)
	}
	slices.SortFunc(chosen, byKindAndName)
	code, refused := ws.chooseCode(namespace, p, chosen)
	return code, chosen.apply(p.specs), refused
}

// renewCode changes the code of an unfinished run. Its tasks that exist keep their versions.
func (ws *workflows) renewCode(r *run, named command.Versions) *command.Result {
	code, specs, refused := ws.repairCode(r.namespace, r.plan, named)
	if refused != nil || slices.Equal(code, r.workflow.code) {
		return refused
	}
	if refused := ws.admission.admitSpecs(specs); refused != nil {
		return refused
	}
	ws.entry.Charge(len(specs))
	ws.runs.unpin(r)
	r.specs, r.workflow.code = nil, code
	code.retain()
	ws.runs.pin(r, specs)
	return nil
}

// takeCurrentCode moves a run that is about to begin to the newest versions of its workflow and its
// modules. Graph and modules were written for each other, so if one of them does not fit, the run keeps both.
func (ws *workflows) takeCurrentCode(r *run) {
	w := r.workflow
	doc := ws.versionOf(r.namespace, w.doc.Name, 0)
	if w.keepsCode || doc == nil || doc.Workflow.ParamsDigest != w.doc.Workflow.ParamsDigest {
		return
	}
	p := ws.runTable.plans[doc.Workflow.Plan]
	tiedToGraph := len(r.revoked)+len(r.early) > 0 || p.dependsOnPast != r.plan.dependsOnPast
	if doc != w.doc && tiedToGraph {
		return
	}
	code, refused := ws.chooseCode(r.namespace, p, nil)
	if refused != nil || doc == w.doc && slices.Equal(code, w.code) {
		return
	}
	moreTasks := max(int64(p.build.Tasks())-r.tasks, 0)
	if ws.admission.admitSpecs(p.specs) != nil || ws.admission.admitTasks(r.namespace, moreTasks, 0) != nil {
		return
	}

	ws.entry.Charge(len(p.specs))
	ws.runs.unpin(r)
	w.doc.Live--
	doc.Live++
	code.retain()
	w.doc, w.code = doc, code
	r.plan, r.specs = p, nil
	ws.admission.measureRun(r)
	ws.runs.pin(r, p.specs)
}

// workflowAbove returns the closest unfinished workflow run that a task belongs to or descends from, or nil.
func workflowAbove(tt *taskTable, rt *runTable, t taskRef) *workflowRun {
	for range maxDepth + 1 {
		r := rt.runOf(t)
		if r == nil {
			return nil
		}
		parent := tt.byID[r.parent]
		if r.workflow != nil || parent == nil {
			return r.workflow
		}
		t = parent.ref()
	}
	return nil
}
