package decide

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
)

// PreviousMap is the state of a map before it was cleared.
type PreviousMap struct {
	State    []byte
	Children []Child
}

// maxItemRuns limits the earlier runs whose tasks a repeated map keeps.
const maxItemRuns = 16

// mapState is the decision state of a map that waits for its items.
type mapState struct {
	Items  int    `json:"items,omitempty"`
	Digest string `json:"digest,omitempty"` // of the items' arguments
	// Keys identifies the parameters of each item of a map of workflows. Other maps have the arguments in their runs.
	Keys []string `json:"keys,omitempty"`
	// Places is set if the map keeps items from before a clear. See encodePlaces.
	Places []byte `json:"places,omitempty"`
	// Removed counts the successful items that a repair has taken out of the list. A later repair can bring them
	// back. They follow the others in Places and Keys.
	Removed int `json:"removed,omitempty"`
}

func digestOf(items []json.RawMessage) string {
	h := sha256.New()
	for _, x := range items {
		fmt.Fprintf(h, "%d:", len(x))
		h.Write(x)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

// keyOf identifies the arguments of an item, whatever the order of their members is.
func keyOf(arguments []byte) string {
	var value any
	d := json.NewDecoder(bytes.NewReader(arguments))
	d.UseNumber()
	if d.Decode(&value) == nil {
		arguments, _ = json.Marshal(value) // it was JSON before
	}
	return digestOf([]json.RawMessage{arguments})
}

// item is the run or task of a map's item. Maps of workflows have a run for
// each item, other maps a task.
type item struct {
	task  queue.ID
	child *Child
	ok    bool
	key   string // only in a map of workflows
}

// itemsOfRuns returns the task or run of each item of a map, including removed ones. gone is set if a
// run was deleted.
func (q *evaluation) itemsOfRuns(note *mapState, children []Child, workflows bool) (items []item, gone *Child, err error) {
	succeeded := make([][]bool, len(children))
	for k := range children {
		switch c := &children[k]; {
		case c.State == 0:
			return nil, c, nil
		case workflows:
			succeeded[k] = []bool{c.State == workflow.Success}
		default:
			if succeeded[k], err = q.Lookup.Succeeded(c.ID); err != nil {
				return nil, nil, err
			}
		}
	}
	places, err := note.places(len(children), workflows)
	items = make([]item, len(places))
	for i, p := range places {
		items[i] = item{child: &children[p.run], ok: p.index < len(succeeded[p.run]) && succeeded[p.run][p.index]}
		if !workflows {
			items[i].task = children[p.run].ID.Plus(uint32(p.index) + 1)
		} else if i < len(note.Keys) {
			items[i].key = note.Keys[i]
		}
	}
	return items, nil, err
}

// ItemTasks returns the tasks of a map's items, from its decision state and the runs that it has waited for.
func ItemTasks(state []byte, runs []queue.ID) []queue.ID {
	var note mapState
	if json.Unmarshal(state, &note) != nil {
		return nil // the map has not started
	}
	places, _ := note.places(len(runs), false) // without its runs, it has no items
	places = places[:min(len(places), note.Items)]
	tasks := make([]queue.ID, len(places))
	for i, p := range places {
		tasks[i] = runs[p.run].Plus(uint32(p.index) + 1)
	}
	return tasks
}

// keptItems returns for each item of a cleared map the earlier one whose result it keeps, or nil if it runs again.
// The removed items follow. The list is nil if all run again. values are the arguments of the items.
func (q *evaluation) keptItems(note *mapState, values []json.RawMessage, workflows bool) ([]*item, error) {
	if q.Repeat == nil || q.Before == nil {
		return nil, nil
	}
	name, err := q.Lookup.Name(q.Node)
	if err != nil {
		return nil, err
	}
	failedOnly, named := q.Repeat.Of(name)
	if !failedOnly && len(named) == 0 {
		return nil, nil
	}
	var was mapState
	if err := json.Unmarshal(q.Before.State, &was); err != nil {
		return nil, err
	}
	before, gone, err := q.itemsOfRuns(&was, q.Before.Children, workflows)
	switch changed := was.Digest != note.Digest; {
	case err != nil:
		return nil, err
	case gone != nil:
		return nil, notRepeatable(queue.ErrDependency, "the earlier results of this map are no longer stored")
	case changed && len(named) > 0:
		return nil, notRepeatable(queue.ErrExpression, "map.over has changed")
	case changed:
		return q.matchItems(before, values)
	}
	kept := make([]*item, len(before))
	for i := range before {
		if before[i].ok || !failedOnly {
			kept[i] = &before[i]
		}
	}
	for _, i := range named {
		if int(i) >= was.Items {
			return nil, fault("items", fmt.Sprintf("there is no item %d: the map has %d, counted from 0", i, was.Items))
		}
		kept[i] = nil
	}
	return kept, nil
}

func notRepeatable(kind, why string) error {
	return &queue.PermanentError{Err: &queue.Error{Type: kind, Message: why + ", so single items cannot run again: clear the step with all_items"}}
}

// matchItems finds the successful items that had the same arguments as those of a changed list. Each counts once.
func (q *evaluation) matchItems(before []item, values []json.RawMessage) (kept []*item, err error) {
	done := map[string][]*item{}
	arguments := map[queue.ID][][]byte{} // by run
	for i := range before {
		x := &before[i]
		if !x.ok {
			continue
		}
		if x.key != "" {
			done[x.key] = append(done[x.key], x)
			continue
		}
		run, at := x.child.ID, int(x.task.Ordinal())-1
		if arguments[run] == nil {
			if arguments[run], err = q.Lookup.Items(run); err != nil {
				return nil, err
			}
		}
		if at < 0 || at >= len(arguments[run]) {
			return nil, notRepeatable(queue.ErrDependency, "the earlier arguments of this map are no longer stored")
		}
		key := keyOf(arguments[run][at])
		done[key] = append(done[key], x)
	}
	kept = make([]*item, len(values))
	matched := map[*item]bool{}
	for i, v := range values {
		if key := keyOf(v); len(done[key]) > 0 {
			kept[i], done[key] = done[key][0], done[key][1:]
			matched[kept[i]] = true
		}
	}
	for i := range before {
		if x := &before[i]; x.ok && !matched[x] {
			kept = append(kept, x) //nolint:makezero // nil stands for an item that runs again
		}
	}
	return kept, nil
}

// startItems completes the decision that starts the items of a map. After a clear, it removes the items that keep their
// results from values.
func (q *evaluation) startItems(a *Decision, values *[]json.RawMessage) (*Decision, error) {
	workflows := a.WorkflowRuns != nil
	note := mapState{Items: len(*values), Digest: digestOf(*values)}
	for i := 0; workflows && i < note.Items; i++ {
		note.Keys = append(note.Keys, keyOf((*values)[i]))
	}
	kept, err := q.keptItems(&note, *values, workflows)
	if err != nil {
		return nil, err
	}
	a.Suspend = &Suspension{}
	if slices.ContainsFunc(kept, func(x *item) bool { return x != nil }) {
		var places []place
		*values, a.Suspend.Wait, places = arrange(*values, kept, q.Before.Children, workflows)
		note.Places, note.Removed = encodePlaces(places), len(kept)-note.Items
		for i := note.Items; workflows && i < len(kept); i++ {
			note.Keys = append(note.Keys, kept[i].key)
		}
		if len(note.Places) > maxPlaces || len(note.Keys) > 2*maxStarts || !workflows && len(a.Suspend.Wait) > maxItemRuns {
			return nil, notRepeatable(queue.ErrDependency, "the items of this map were cleared too often, or too many have moved")
		}
	}
	if len(*values) == 0 {
		a.MapRun, a.WorkflowRuns = nil, nil
	}
	a.Suspend.DecisionState, err = json.Marshal(&note)
	return a, err
}

// repairedRun returns the earlier run of a cleared workflow node if a user has
// repaired it, so that the node needs no new one. note is the node's new
// decision state, which differs from the earlier one if the parameters do.
func (q *evaluation) repairedRun(note []byte) ([]queue.ID, error) {
	if q.Repeat == nil || q.Before == nil || len(q.Before.Children) != 1 || !bytes.Equal(q.Before.State, note) {
		return nil, nil
	}
	c := &q.Before.Children[0]
	if !c.Cleared || c.State.Final() && c.State != workflow.Success {
		return nil, nil
	}
	if q.Repeat.Node != "" && !q.Repeat.Others {
		if name, err := q.Lookup.Name(q.Node); err != nil || name != q.Repeat.Node {
			return nil, err
		}
	}
	return []queue.ID{c.ID}, nil
}
