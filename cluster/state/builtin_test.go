package state

import (
	"testing"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/queue"
)

// builtin stores a revision of the built-in tasks.
func (r *rig) builtin(digest string, revision uint32) Applied {
	return r.entry(&command.PutDocument{Kind: command.KindModule, Name: queue.Builtin, Digest: digest,
		Attributes: command.Attributes{Tasks: []string{"sql"}, Revision: revision}})
}

// TestBuiltinTasks_runInEachNamespace checks that tasks of all namespaces use one module, and keep
// its version when it is upgraded. Nodes of workflows have no module, although they have the same name.
func TestBuiltinTasks_runInEachNamespace(t *testing.T) {
	r := newRig(t)
	call := func(n byte, task string) Applied {
		return r.in("other", n, func(s *queue.Spec, _ *command.Call) { s.Module, s.Task = queue.Builtin, task })
	}
	if x := call(1, "sql").Results[0]; x.Code != command.CodeModuleNotFound {
		t.Errorf("before they are stored: %+v", x)
	}
	r.builtin("sha256:01", 1)
	first := call(2, "sql")
	r.builtin("sha256:02", 2)
	if x := call(3, "approve").Results[0]; x.Code != command.CodeModuleNotFound {
		t.Errorf("a node of a workflow is called: %+v", x)
	}
	r.reload()
	r.worker("w", 2)
	second := call(4, "sql")
	if len(first.Effects.Assigned) != 0 || len(second.Effects.Assigned) != 1 || second.Effects.Assigned[0].Digest != "sha256:02" {
		t.Fatalf("assigned %+v, then %+v", first.Effects.Assigned, second.Effects.Assigned)
	}
	if v, ok := r.m.Task(id(2)); !ok || v.Spec.Version != 1 || v.Spec.Namespace != "other" {
		t.Errorf("the first task is %+v", v)
	}
	if x := r.entry(&command.DeleteDocument{Kind: command.KindModule, Name: queue.Builtin, Version: 1}).Results[0]; x.Code != command.CodeInUse {
		t.Errorf("a module in use is deleted: %+v", x)
	}
	for _, n := range r.m.Namespaces() {
		if n.Name == "" {
			t.Error("there is a namespace without a name")
		}
	}
	if r.m.documents.inUseBy[""] {
		t.Error("the built-in tasks take turns with namespaces")
	}
}
