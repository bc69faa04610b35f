package decide

import (
	"slices"
	"strings"
	"testing"

	"github.com/windrow-dev/windrow/queue"
	"github.com/windrow-dev/windrow/workflow"
	"github.com/windrow-dev/windrow/workflow/dag"
)

const fourItems = `{"map":{"over":"${[0,1,2,3]}","do":{"task":"m.t"}}}`

// repeated decides about a cleared map. It returns the decision and its state.
func repeated(t *testing.T, w *world, rules string, r *dag.Repeat, before *PreviousMap) (string, []byte) {
	t.Helper()
	q := ask(w, rules)
	q.Repeat, q.Before = r, before
	a, err := Node(t.Context(), q, &Programs{})
	if err != nil {
		t.Fatal(err)
	}
	if a.Suspend == nil {
		return show(a), nil
	}
	text := show(a)
	return text[strings.Index(text, "s"):], a.Suspend.DecisionState // from "spawn" or "start" on
}

// A cleared map repeats only the selected items, and returns the results of
// all.
func TestMap_repeatsSomeItems(t *testing.T) {
	w := &world{items: map[queue.ID]string{id(7): "+-+-", id(8): "+-", id(9): "+"}}
	_, note := repeated(t, w, fourItems, nil, nil)
	first := Child{ID: id(7), State: workflow.Failed, Error: &queue.Error{Type: "trap"}}
	ends := func(note []byte, children ...Child) string {
		q := ask(w, fourItems)
		q.State, q.Children = note, children
		a, err := Node(t.Context(), q, &Programs{})
		if err != nil {
			t.Fatal(err)
		}
		if a.Outcome.OK {
			return string(a.Outcome.Result) + " ok"
		}
		return string(a.Outcome.Result) + " " + a.Outcome.Error.Message
	}
	if got := ends(note, first); !strings.HasPrefix(got, `["7.0",null,"7.2",null]`) || strings.Contains(got, "ok") {
		t.Errorf("a map with two failures gives %s", got)
	}
	got, note := repeated(t, w, fourItems, &dag.Repeat{FailedOnly: true}, &PreviousMap{note, []Child{first}})
	if !strings.Contains(got, `[{"input":1},{"input":3}]`) {
		t.Fatalf("the failed items alone are to run again: %s", got)
	}
	second := Child{ID: id(8), State: workflow.Failed}
	if got := ends(note, second, first); !strings.HasPrefix(got, `["7.0","8.0","7.2",null]`) {
		t.Errorf("after the second time: %s", got)
	}
	got, note = repeated(t, w, fourItems, &dag.Repeat{FailedOnly: true}, &PreviousMap{note, []Child{second, first}})
	if !strings.Contains(got, `[{"input":3}]`) {
		t.Fatalf("one is left: %s", got)
	}
	third := Child{ID: id(9), State: workflow.Success}
	if got := ends(note, third, second, first); !strings.HasPrefix(got, `["7.0","8.0","7.2","9.0"]`) || !strings.Contains(got, "ok") {
		t.Errorf("after the third time: %s", got)
	}
	all := &PreviousMap{note, []Child{third, second, first}}
	if got, _ := repeated(t, w, fourItems, &dag.Repeat{Items: []uint32{2}, Node: "self"}, all); !strings.Contains(got, `[{"input":2}]`) {
		t.Errorf("a single item: %s", got)
	}
	got, moved := repeated(t, w, strings.Replace(fourItems, "0,1,2,3", "3,0,2,1", 1), &dag.Repeat{FailedOnly: true}, all)
	if want := `["9.0","7.0","7.2","8.0"] ok`; strings.Contains(got, "input") || ends(moved, third, second, first) != want {
		t.Errorf("another order: %s, then %s", got, ends(moved, third, second, first))
	}
	for name, c := range map[string]struct {
		rules  string
		repeat *dag.Repeat
		before *PreviousMap
		want   string
	}{
		"an item that there is not":    {fourItems, &dag.Repeat{Items: []uint32{4}, Node: "self"}, all, "no item 4"},
		"items of another node":        {fourItems, &dag.Repeat{Items: []uint32{4}, Node: "a"}, all, `[{"input":0},{"input":1},{"input":2},{"input":3}]`},
		"failed items of another node": {fourItems, &dag.Repeat{FailedOnly: true, Node: "a"}, all, `[{"input":0},{"input":1},{"input":2},{"input":3}]`},
		"another list": {strings.Replace(fourItems, "0,", "5,", 1), &dag.Repeat{FailedOnly: true}, all,
			`[{"input":5}]`},
		"an item twice": {strings.Replace(fourItems, "0,", "3,3,2,", 1), &dag.Repeat{Node: "a", Others: true}, all,
			`[{"input":3},{"input":2},{"input":3}]`},
		"a run that is gone": {fourItems, &dag.Repeat{FailedOnly: true}, &PreviousMap{note, []Child{third, second, {ID: id(7)}}},
			"clear the step with all_items"},
	} {
		if got, _ := repeated(t, w, c.rules, c.repeat, c.before); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

// The same applies to a map that runs a workflow for each item.
func TestMap_repeatsSomeWorkflows(t *testing.T) {
	const rules = `{"map":{"over":"${[0,1,2]}","do":{"workflow":{"name":"sub","params":{"p":"${item}"}}}}}`
	w := &world{runs: map[queue.ID]string{id(1): `"a"`, id(2): `"b"`, id(3): `"c"`, id(4): `"d"`}}
	_, note := repeated(t, w, rules, nil, nil)
	before := &PreviousMap{note, []Child{{ID: id(1), State: workflow.Success}, {ID: id(2), State: workflow.Failed}, {ID: id(3), State: workflow.Success}}}
	got, note := repeated(t, w, rules, &dag.Repeat{FailedOnly: true}, before)
	if !strings.Contains(got, `[{"p":1}]`) {
		t.Fatalf("the failed one alone: %s", got)
	}
	q := ask(w, rules)
	q.State, q.Children = note, []Child{{ID: id(4), State: workflow.Success}, before.Children[0], before.Children[2]}
	a, err := Node(t.Context(), q, &Programs{})
	if err != nil || string(a.Outcome.Result) != `["a","d","c"]` {
		t.Errorf("%s, %v", show(a), err)
	}
	changed := strings.Replace(rules, "0,1,2", "2,1,7,0", 1)
	got, _ = repeated(t, w, changed, &dag.Repeat{FailedOnly: true}, &PreviousMap{note, q.Children})
	if !strings.Contains(got, `[{"p":7}]`) {
		t.Errorf("another list: %s", got)
	}
}

func TestMap_keepsItemsThatReturnToTheList(t *testing.T) {
	done := func(ids ...queue.ID) (children []Child) {
		for _, run := range ids {
			children = append(children, Child{ID: run, State: workflow.Success})
		}
		return children
	}
	w := &world{items: map[queue.ID]string{id(7): "++++"}, runs: map[queue.ID]string{id(1): `"7.0"`, id(2): `"7.1"`, id(3): `"7.2"`, id(4): `"7.3"`}}
	for rules, children := range map[string][]Child{
		fourItems: done(id(7)),
		`{"map":{"over":"${[0,1,2,3]}","do":{"workflow":{"name":"sub","params":{"p":"${item}"}}}}}`: done(id(1), id(2), id(3), id(4)),
	} {
		_, note := repeated(t, w, rules, nil, nil)
		for _, c := range [][2]string{{"2", `["7.2"]`}, {"2", `["7.2"]`}, {"3,0", `["7.3","7.0"]`}, {"0,1,2,3", `["7.0","7.1","7.2","7.3"]`}} {
			q := ask(w, strings.Replace(rules, "0,1,2,3", c[0], 1))
			q.Repeat, q.Before = &dag.Repeat{FailedOnly: true}, &PreviousMap{note, children}
			a, err := Node(t.Context(), q, &Programs{})
			if err != nil || a.Suspend == nil || a.MapRun != nil || a.WorkflowRuns != nil {
				t.Fatalf("items of %s run again: %s, %v", c[0], show(a), err)
			}
			note, children = a.Suspend.DecisionState, done(a.Suspend.Wait...)
			q.State, q.Children = note, children
			if a, err = Node(t.Context(), q, &Programs{}); err != nil || string(a.Outcome.Result) != c[1] {
				t.Fatalf("%s gives %s, %v", c[0], show(a), err)
			}
		}
	}
}

func TestWorkflowNode_usesOnlyARepairedRunAgain(t *testing.T) {
	const rules = `{"workflow":{"name":"sub"}}`
	_, note := repeated(t, &world{}, rules, nil, nil)
	_, other := repeated(t, &world{}, `{"workflow":{"name":"sub","params":{"p":1}}}`, nil, nil)
	failedOnly := &dag.Repeat{FailedOnly: true}
	for name, c := range map[string]struct {
		repeat *dag.Repeat
		note   []byte
		child  Child
		again  bool
	}{
		"repaired":           {failedOnly, note, Child{State: workflow.Success, Cleared: true}, true},
		"being repaired":     {failedOnly, note, Child{State: workflow.Running, Cleared: true}, true},
		"failed again":       {failedOnly, note, Child{State: workflow.Failed, Cleared: true}, false},
		"never failed":       {failedOnly, note, Child{State: workflow.Success}, false},
		"other parameters":   {failedOnly, other, Child{State: workflow.Success, Cleared: true}, false},
		"all items":          {nil, note, Child{State: workflow.Success, Cleared: true}, false},
		"downstream of node": {&dag.Repeat{FailedOnly: true, Node: "other"}, note, Child{State: workflow.Success, Cleared: true}, false},
	} {
		q := ask(&world{}, rules)
		q.Repeat, q.Before = c.repeat, &PreviousMap{c.note, []Child{c.child}}
		a, err := Node(t.Context(), q, &Programs{})
		if err != nil || (a.WorkflowRuns == nil) != c.again || (len(a.Suspend.Wait) == 1) != c.again {
			t.Errorf("%s: %s, %v", name, show(a), err)
		}
	}
}

func TestPlaces_ofTheLargestMapFitTheDecisionState(t *testing.T) {
	places, next := make([]place, MaxItems), [2]int{}
	for i := range places {
		run := int(keyOf([]byte{byte(i), byte(i >> 8), byte(i >> 16)})[0] % 2)
		places[i] = place{run, next[run]}
		next = [2]int{next[0] + 1 - run, i + 1} // the earlier run has all items
	}
	note := mapState{Items: len(places), Places: encodePlaces(places)}
	if got, err := note.places(2, false); err != nil || !slices.Equal(got, places) || len(note.Places) > maxPlaces {
		t.Errorf("%d bytes, %v", len(note.Places), err)
	}
}
