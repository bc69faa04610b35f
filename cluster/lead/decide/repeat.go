package decide

import (
	"bytes"
	"cmp"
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

// maxLayers is the limit of partial repetitions of a map.
const maxLayers = 16

// mapState is the decision state of a map that waits for its items. Layers has
// a bitmap for each run, newest first, which selects the items of that run. An
// empty bitmap selects all. A map of workflows has one run for each item. Its
// first layer selects the items that started now, and their runs are the first
// children.
type mapState struct {
	Items  int      `json:"items,omitempty"`
	Digest string   `json:"digest,omitempty"` // of the items' arguments
	Layers [][]byte `json:"layers,omitempty"`
}

func digestOf(items []json.RawMessage) string {
	h := sha256.New()
	for _, x := range items {
		fmt.Fprintf(h, "%d:", len(x))
		h.Write(x)
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

func has(layer []byte, i int) bool {
	return len(layer) == 0 || i/8 < len(layer) && layer[i/8]&(1<<(i%8)) != 0
}

// bits encodes a layer.
func bits(some []bool) []byte {
	b := make([]byte, (len(some)+7)/8)
	for i, in := range some {
		if in {
			b[i/8] |= 1 << (i % 8)
		}
	}
	return b
}

// item is the run or task of a map's item. Maps of workflows have a run for
// each item, other maps a task.
type item struct {
	task  queue.ID
	child *Child
	ok    bool
}

// itemsOfRuns returns the task or run of each item of a map. gone is set if a
// run was deleted.
func (q *evaluation) itemsOfRuns(note *mapState, children []Child, workflows bool) (items []item, gone *Child, err error) {
	for i := range children {
		if children[i].State == 0 {
			return nil, &children[i], nil
		}
	}
	if workflows {
		return workflowItems(note, children), nil, nil
	}
	runs := make([]queue.ID, len(children))
	succeeded := make([][]bool, len(children))
	for k := range children {
		runs[k] = children[k].ID
		if succeeded[k], err = q.Lookup.Succeeded(runs[k]); err != nil {
			return nil, nil, err
		}
	}
	items = make([]item, note.Items)
	for i, task := range note.tasks(runs) {
		if k := slices.Index(runs, task.Run()); k >= 0 {
			at := int(task.Ordinal()) - 1
			items[i] = item{task: task, child: &children[k], ok: at < len(succeeded[k]) && succeeded[k][at]}
		}
	}
	return items, nil, nil
}

// ItemTasks returns the tasks of a map's items, from its decision state and the runs that it has waited for.
func ItemTasks(state []byte, runs []queue.ID) []queue.ID {
	var note mapState
	if json.Unmarshal(state, &note) != nil {
		return nil // the map has not started
	}
	return note.tasks(runs)
}

func (note *mapState) tasks(runs []queue.ID) []queue.ID {
	tasks := make([]queue.ID, note.Items)
	for k, run := range runs {
		at := uint32(0)
		for i := range tasks {
			if k >= len(note.Layers) || has(note.Layers[k], i) {
				at++
				tasks[i] = cmp.Or(tasks[i], run.Plus(at))
			}
		}
	}
	return tasks
}

func workflowItems(note *mapState, children []Child) []item {
	var layer []byte
	if len(note.Layers) > 0 {
		layer = note.Layers[0]
	}
	begun := 0
	for i := range children {
		if has(layer, i) {
			begun++
		}
	}
	items := make([]item, len(children))
	first, rest := 0, begun
	for i := range items {
		at := &rest
		if has(layer, i) {
			at = &first
		}
		c := &children[*at]
		*at++
		items[i] = item{child: c, ok: c.State == workflow.Success}
	}
	return items
}

// itemsToRepeat reports which items of a cleared map run again. nil means all.
// before holds the earlier tasks or runs of all items. a is set if the
// repetition is impossible, and contains the error.
func (q *evaluation) itemsToRepeat(note *mapState, workflows bool) (again []bool, before []item, a *Decision, err error) {
	r := q.Repeat
	if r == nil || q.Before == nil {
		return nil, nil, nil, nil
	}
	if r.Node != "" {
		if name, err := q.Lookup.Name(q.Node); err != nil || name != r.Node {
			return nil, nil, nil, err
		}
	}
	var was mapState
	if err := json.Unmarshal(q.Before.State, &was); err != nil {
		return nil, nil, nil, err
	}
	switch same := was.Items == note.Items && was.Digest == note.Digest; {
	case !same && len(r.Items) > 0:
		return nil, nil, failed(queue.ErrExpression, "map.over has changed, so single items cannot run again: clear the node with all_items"), nil
	case !same:
		return nil, nil, nil, nil
	case len(was.Layers) >= maxLayers:
		return nil, nil, failed(queue.ErrDependency,
			fmt.Sprintf("items of this map were cleared %d times, which is the limit: clear the node with all_items", maxLayers)), nil
	}
	before, gone, err := q.itemsOfRuns(&was, q.Before.Children, workflows)
	if err != nil {
		return nil, nil, nil, err
	}
	if gone != nil {
		return nil, nil, failed(queue.ErrDependency,
			"the earlier results of this map are no longer stored, so single items cannot run again: clear the node with all_items"), nil
	}
	again = make([]bool, len(before))
	for i := range before {
		again[i] = r.FailedOnly && !before[i].ok
	}
	for _, i := range r.Items {
		if int(i) >= len(again) {
			return nil, nil, failed(queue.ErrExpression, fmt.Sprintf("there is no item %d: the map has %d, counted from 0", i, len(again))), nil
		}
		again[i] = true
	}
	if note.Layers = append([][]byte{bits(again)}, was.Layers...); len(was.Layers) == 0 {
		note.Layers = append(note.Layers, nil)
	}
	return again, before, nil, nil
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
	if q.Repeat.Node != "" {
		if name, err := q.Lookup.Name(q.Node); err != nil || name != q.Repeat.Node {
			return nil, err
		}
	}
	return []queue.ID{c.ID}, nil
}

// itemsRepeated returns the values of the items that run again.
func itemsRepeated(values []json.RawMessage, again []bool) (some []json.RawMessage) {
	for i, v := range values {
		if again[i] {
			some = append(some, v)
		}
	}
	return some
}

func countOf(again []bool) (n int) {
	for _, x := range again {
		if x {
			n++
		}
	}
	return n
}
