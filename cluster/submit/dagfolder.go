package submit

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/windrow-dev/windrow/cluster/command"
	"github.com/windrow-dev/windrow/internal/refusal"
	"github.com/windrow-dev/windrow/sdk/wire"
)

// keepLastGood keeps the workflows or schedules whose files are broken now. Their calls name the last version of
// the module that has defined them.
func (m *Module) keepLastGood(ctx context.Context, in scope, kind *definitionKind) error {
	in.wasAccepted = true
	for _, x := range kind.old {
		i := slices.IndexFunc(m.Info.ImportErrors, func(e wire.ImportError) bool { return e.Workflow == x.Name || e.Workflow == "" && e.File == x.File })
		d, exists := m.submitter.cluster.Document(kind.name, m.namespace, x.Name, 0)
		if i < 0 || !exists || contains(*kind.stored, x.Name) {
			continue
		}
		x.ModuleVersion, x.Digest = cmp.Or(x.ModuleVersion, m.old.Version), ""
		var err error
		x.Definition, err = storedDefinition(&d)
		if err == nil {
			err = kind.add(ctx, in, &x)
		}
		switch e := &m.Info.ImportErrors[i]; {
		case err == nil:
			*kind.stored, e.Kept = append(*kind.stored, x), append(e.Kept, x.Name)
		case permanentError(err) == nil: // otherwise it cannot run any more, for example because that version was deleted
			return err
		}
	}
	return nil
}

// storedDefinition returns the definition in the document of a workflow or a schedule.
func storedDefinition(d *command.Document) (json.RawMessage, error) {
	if d.Kind == command.KindSchedule {
		return d.Body, nil
	}
	doc, err := ReadWorkflow(d)
	if err != nil {
		return nil, err
	}
	return doc.Definition()
}

// checkPools refuses a workflow whose pools are missing or too small. The state machine would refuse the whole module.
func (w *Workflow) checkPools() error {
	for i := range w.graph.parts.list {
		specs := w.graph.parts.list[i].Specs
		for j := range specs {
			name, slots := specs[j].Pool, specs[j].PoolSlots
			if name == "" {
				continue
			}
			if d, ok := w.graph.submitter.cluster.Document(command.KindPool, w.graph.namespace, name, 0); !ok || d.Attributes.PoolSlots < slots {
				return refusal.New(wire.CodePoolNotFound, "no pool %q with enough slots: create it with windrow queue pool set %s --slots %d, or more",
					name, name, max(slots, 1))
			}
		}
	}
	return nil
}
